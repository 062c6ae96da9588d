#include "state/status_state.h"

#include <fmt/format.h>

#include <connect/json_text.h>

#include "api/lossless_offset.h"
#include "data/json_members.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kTask = "status-task-";
constexpr std::string_view kConnector = "status-connector-";
constexpr std::string_view kTopic = "status-topic-";
constexpr std::string_view kOfConnector = ":connector-";

std::optional<TaskId> id_of(std::string_view key) {
  if (key.starts_with(kConnector)) return TaskId{std::string(key.substr(kConnector.size())), StatusState::kConnector};
  return key.starts_with(kTask) ? TaskId::parse(key.substr(kTask.size())) : std::nullopt;
}

}  // namespace

void StatusState::apply(const StateRecord& record) {
  const std::string_view key = record.key;
  if (key.starts_with(kTopic)) {
    const auto at = key.find(kOfConnector);
    if (at == std::string_view::npos) return;
    const std::string connector(key.substr(at + kOfConnector.size()));
    const std::string topic(key.substr(kTopic.size(), at - kTopic.size()));
    if (record.value) {
      topics_[connector].insert(topic);
      const auto value = parse_json(*record.value);
      if (value && value->find(kLosslessMark) == nullptr) inherited_topics_[connector].insert(topic);
    } else {
      topics_[connector].erase(topic);
      inherited_topics_[connector].erase(topic);
    }
    return;
  }
  const auto id = id_of(key);
  if (!id) return;
  if (!record.value) {
    statuses_.erase(*id);
  } else if (const auto value = parse_json(*record.value)) {
    statuses_[*id] = {std::string(value->text_at("state")), std::string(value->text_at("trace")),
                      std::string(value->text_at("worker_id")), json_member(*value, "progress"),
                      json_integer(*value, "reported_ms").value_or(0)};
  }
}

std::map<TaskId, Status> StatusState::all(const std::string& connector) const {
  return {statuses_.lower_bound({connector, kConnector}), statuses_.upper_bound({connector, INT32_MAX})};
}

const std::set<std::string>& StatusState::topics(const std::string& connector) const {
  static const std::set<std::string> kNone;
  const auto at = topics_.find(connector);
  return at == topics_.end() ? kNone : at->second;
}

StateRecord StatusState::record(const TaskId& id, const std::optional<Status>& status) {
  const std::string key = id.task == StatusState::kConnector ? std::string(dohle::connect::kConnector) + id.connector
                                                             : fmt::format("{}{}-{}", kTask, id.connector, id.task);
  if (!status) return {key, std::nullopt};
  Value::Map value{{"state", status->state},
                   {"trace", status->trace.empty() ? Value() : Value(status->trace)},
                   {"worker_id", status->worker_id},
                   {"generation", 0}};
  if (!status->progress.is_null()) value.push_back({"progress", status->progress});
  if (status->reported_ms > 0) value.push_back({"reported_ms", status->reported_ms});
  return {key, to_json(std::move(value))};
}

StateRecord StatusState::topic_record(const TaskId& id, const std::string& topic, std::int64_t now_ms) {
  const Value::Map use{{"name", topic}, {"connector", id.connector}, {"task", id.task}, {"discoverTimestamp", now_ms}};
  return {topic_removal(id.connector, topic).key, to_json(object({{"topic", use}, {kLosslessMark, true}}))};
}

StateRecord StatusState::topic_removal(const std::string& connector, const std::string& topic) {
  return {fmt::format("{}{}{}{}", kTopic, topic, kOfConnector, connector), std::nullopt};
}

}  // namespace dohle::connect
