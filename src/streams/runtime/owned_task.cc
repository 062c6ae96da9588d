#include "runtime/owned_task.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {

Result<> OwnedTask::open(Instance& instance) {
  const TaskOffsets& known = **offsets;
  // The stores of a running instance do not change, so a changelog has another topic id.
  if (instance.directory.take_change(id.to_string(), known.fingerprint)) {
    return Error{ErrorCode::kInconsistentTopicId,
                 fmt::format("A changelog of task {} was deleted while the application ran, so its state is lost. A "
                             "restart continues without that state; reset the application to compute it again",
                             id.to_string()),
                 true};
  }
  state = instance.directory.acquire(id.to_string(), known.fingerprint);
  if (!state) return {};
  auto opened = Task::open(known.plan, id, std::span(&id.subtopology, 1), instance.config.task,
                           {state.get(), instance.global_backend, nullptr, &instance.budget});
  if (!opened) return opened.error();
  task = std::move(*opened);
  for (StateStore* store : task->stores()) {
    if (!store->definition().has_changelog()) continue;
    const Partition partition{store->changelog_topic(), id.partition};
    const OffsetRange range = known.changelogs.at(partition);
    // A suppression buffer keeps nothing in the backend.
    const bool is_buffer = store->definition().kind == StoreKind::kSuppressionBuffer;
    const std::int64_t offset =
        is_buffer ? range.start : state->committed_offset(store->definition().name).value_or(range.start);
    if (!range.contains(offset)) {
      log::warn("streams", "Store {} of task {} is at offset {}, outside its changelog; rebuilding it",
                store->definition().name, id.to_string(), offset);
      Result<> deleted = close(instance, StateDirectory::Release::kInvalid);
      phase = Phase::kLookingUp;
      return deleted;
    }
    changelogs.push_back({store, partition, offset, offset, range.end});
  }
  for (const std::string& topic : task->input_topics()) inputs.push_back({topic, id.partition});
  phase = Phase::kRestoring;
  return {};
}

bool OwnedTask::is_restored() const {
  return std::ranges::all_of(changelogs, [](const Changelog& one) { return one.next_offset >= one.end_offset; });
}

Result<> OwnedTask::commit_state() const {
  std::map<std::string, std::int64_t> next_offsets;
  for (const Changelog& changelog : changelogs)
    next_offsets[changelog.store->definition().name] = changelog.next_offset;
  return state->commit(next_offsets);
}

Result<> OwnedTask::close(Instance& instance, StateDirectory::Release how) {
  phase = Phase::kClosed;
  changelogs.clear();
  inputs.clear();
  if (!state) return {};
  Result<> result;
  if (task && how == StateDirectory::Release::kCommitted) {
    result = state->checkpoint();
    // What a processor writes while it closes belongs to no commit.
    task->mark_committed();
    task->close();
    if (!result || task->is_commit_needed()) how = StateDirectory::Release::kUncommitted;
  }
  task.reset();
  Result<> released = instance.directory.release(id.to_string(), std::move(state), how);
  return result ? released : result;
}

}  // namespace dohle::v1::streams::detail
