#include "worker/work_sharing.h"

#include <algorithm>

#include <connect/json_text.h>

namespace dohle::connect {

TasksByMember share(const std::set<TaskId>& tasks, const TasksByMember& held) {
  TasksByMember out;
  if (held.empty()) return out;
  const std::size_t most = (tasks.size() + held.size() - 1) / held.size();
  std::set<TaskId> taken;
  for (const auto& [member, running] : held) {
    auto& own = out[member];
    for (const TaskId& task : running) {
      if (!tasks.contains(task) || !taken.insert(task).second) continue;
      if (own.size() < most) own.insert(task);
    }
  }
  for (const TaskId& task : tasks) {
    if (taken.contains(task)) continue;
    std::ranges::min_element(out, {}, [](const auto& entry) { return entry.second.size(); })->second.insert(task);
  }
  return out;
}

std::string to_text(const std::set<TaskId>& tasks) {
  Value::List list;
  for (const TaskId& task : tasks) list.emplace_back(Value::List{task.connector, task.task});
  return to_json(object({{"tasks", std::move(list)}}));
}

Result<std::set<TaskId>> tasks_of(std::string_view text) {
  DOHLE_ASSIGN(const Value json, parse_json(text));
  const Value* tasks = json.find("tasks");
  const auto* list = tasks == nullptr ? nullptr : tasks->as<Value::List>();
  if (list == nullptr) return fail(Errc::kMalformed, "a worker's metadata has no task list");
  std::set<TaskId> out;
  for (const Value& one : *list) {
    const auto* parts = one.as<Value::List>();
    const bool is_pair = parts != nullptr && parts->size() == 2;
    const auto* connector = is_pair ? parts->front().as<std::string>() : nullptr;
    const auto* task = is_pair ? parts->back().as<std::int64_t>() : nullptr;
    if (connector == nullptr || task == nullptr)
      return fail(Errc::kMalformed, "a worker reported a task without an id");
    out.insert({*connector, static_cast<std::int32_t>(*task)});
  }
  return out;
}

}  // namespace dohle::connect
