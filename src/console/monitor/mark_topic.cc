#include "monitor/mark_topic.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <base/collections.h>
#include <base/json.h>
#include <client/producer.h>
#include <fmt/format.h>
#include <protocol/messages/create_topics_request.h>

#include "core/requests.h"
#include "monitor/collector.h"
#include "records/partition_fetch.h"

namespace dohle::console {
namespace {

using client::Answer;
using protocol::ErrorCode;
using runtime::Task;

constexpr int kMarkVersion = 1;
// A nightly job may miss one run.
constexpr std::int64_t kDefaultBatchLagMs = 2 * std::int64_t{86'400'000};

// A retired group that has members, or has committed since, is running again. The coordinator itself commits
// offset 0 on a partition that is added.
bool mark_applies(const GroupMark& mark, const GroupState& group) {
  const auto is_unchanged = [&mark](const auto& entry) {
    return entry.second.committed < 0 || entry.second.committed == find_or(mark.offsets, entry.first, 0);
  };
  return !mark.is_retired || (group.members.empty() && std::ranges::all_of(group.offsets, is_unchanged));
}

Task<Answer<>> read_new_marks(client::Cluster& cluster, const TopicState& topic, GroupMarks& marks) {
  constexpr std::int32_t kFetchBytes = 1 << 20;
  if (!includes(topic.operations, AclOperation::kRead)) co_return client::failure(ErrorCode::kTopicAuthorizationFailed);
  const PartitionState& state = topic.partitions.front();
  if (state.start_offset < 0 || state.end_offset < 0) co_return client::failure(ErrorCode::kLeaderNotAvailable);
  const TopicPartition partition{std::string(kGroupMarksTopic), 0};
  marks.next_offset = std::max(marks.next_offset, state.start_offset);
  while (marks.next_offset < state.end_offset) {
    std::map<TopicPartition, std::int64_t> offsets{{partition, marks.next_offset}};
    DOHLE_CO_ASSIGN(auto fetched, co_await fetch_partitions(cluster, state.leader, std::move(offsets),
                                                            {kFetchBytes, client::IsolationLevel::kReadUncommitted}));
    if (fetched.empty()) co_return client::failure(ErrorCode::kLeaderNotAvailable);
    DOHLE_CO_ASSIGN(const FetchedPartition data, std::move(fetched.begin()->second));
    client::ConsumerRecords records;
    DOHLE_CO_TRY(data.records->take(SIZE_MAX, records));
    for (const client::ConsumerRecord& record : records) {
      const std::string id(as_text(record.key.value_or(Bytes())));
      marks.by_group.erase(id);
      if (auto mark = parse_group_mark(as_text(record.value.value_or(Bytes())))) marks.by_group[id] = std::move(*mark);
    }
    if (data.records->position() <= marks.next_offset) co_return client::failure(ErrorCode::kOffsetNotAvailable);
    marks.next_offset = data.records->position();
  }
  co_return Answer<>{};
}

// Empty for a tombstone.
Answer<std::string> mark_value(const Snapshot& snapshot, const MarkRequest& request) {
  if (request.mark != "batch" && request.mark != "retired" && request.mark != "none")
    return client::failure(ErrorCode::kInvalidRequest, "The mark must be batch, retired or none.");
  if (request.max_lag_ms && request.mark != "batch")
    return client::failure(ErrorCode::kInvalidRequest, "Only a batch group has a maximum lag.");
  DOHLE_ASSIGN(const GroupState group, find_group(snapshot, request.group));
  if (group.is_hidden)
    return client::failure(ErrorCode::kGroupAuthorizationFailed, "The group's members or offsets cannot be read.");
  if (request.mark == "none") return std::string();
  Json value = Json::object({{"version", kMarkVersion}, {"mark", request.mark}});
  if (request.mark == "batch") return value.add("max_lag_ms", request.max_lag_ms.value_or(kDefaultBatchLagMs)).dump();
  if (!group.members.empty())
    return client::failure(ErrorCode::kNonEmptyGroup, "The group has members. Stop its consumers first.");
  Json offsets = Json::array();
  for (const auto& [id, offset] : group.offsets) {
    if (offset.committed < 0) continue;
    offsets.add(Json::object({{"topic", id.topic}, {"partition", id.partition}, {"offset", offset.committed}}));
  }
  return value.add("offsets", std::move(offsets)).dump();
}

Task<Answer<>> create_mark_topic(client::Admin& admin, const Snapshot& snapshot) {
  constexpr std::size_t kMaxReplicas = 3;
  const auto replicas = static_cast<std::int16_t>(std::min(snapshot.live_brokers().size(), kMaxReplicas));
  protocol::CreateTopicsRequest request{.timeout_ms = collect_timeout_ms(admin.cluster())};
  request.topics.push_back({std::string(kGroupMarksTopic), 1, replicas});
  request.topics.back().configs.push_back({.name = "cleanup.policy", .value = "compact"});
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  const Answer<> created = client::check_items(reply->topics);
  co_return created || created.error().code == ErrorCode::kTopicAlreadyExists ? Answer<>{} : created;
}

Task<Answer<>> store_mark(client::Admin& admin, const Snapshot& snapshot, std::string_view id, std::string_view value) {
  if (!snapshot.topics.contains(kGroupMarksTopic)) DOHLE_CO_TRY(co_await create_mark_topic(admin, snapshot));
  client::ProducerRecord record{.topic = kGroupMarksTopic, .key = as_bytes(id)};
  record.partition = 0;
  if (!value.empty()) record.value = as_bytes(value);
  client::ProducerConfig config;
  config.linger_ms = 0;
  config.max_block_ms = config.delivery_timeout_ms = admin.cluster().config().default_api_timeout_ms;
  client::Producer producer(admin.cluster(), std::move(config));
  const auto sent = co_await producer.send_and_wait(record);
  co_await producer.close(0);
  if (!sent) co_return std::unexpected(sent.error());
  co_return Answer<>{};
}

}  // namespace

std::optional<GroupMark> parse_group_mark(std::string_view value) {
  const Json json = parse_json(value).value_or(Json());
  const std::string name = json.text_of("mark");
  if (json.integer_of("version", 0) != kMarkVersion || (name != "batch" && name != "retired")) return std::nullopt;
  GroupMark mark{.is_retired = name == "retired", .max_lag_ms = json.integer_of("max_lag_ms", 0)};
  for (const Json& row : json.member("offsets").items()) {
    const TopicPartition id{row.text_of("topic"), static_cast<std::int32_t>(row.integer_of("partition", -1))};
    mark.offsets[id] = row.integer_of("offset", kUnknown);
  }
  return mark;
}

Task<void> collect_group_marks(client::Cluster& cluster, const Snapshot* previous, Snapshot& snapshot) {
  const TopicState* topic = find_or_null(snapshot.topics, kGroupMarksTopic);
  if (topic == nullptr) co_return;
  if (previous != nullptr && previous->marks.topic_id == topic->id) snapshot.marks = previous->marks;
  snapshot.marks.topic_id = topic->id;
  if (const auto read = co_await read_new_marks(cluster, *topic, snapshot.marks); !read)
    snapshot.add_gap("group_marks", -1, read.error());
  for (auto& [id, group] : snapshot.groups) {
    const GroupMark* mark = find_or_null(snapshot.marks.by_group, id);
    if (mark != nullptr && mark_applies(*mark, group)) group.mark = *mark;
  }
}

Task<Answer<>> write_group_mark(client::Admin& admin, const Snapshot& snapshot, MarkRequest request) {
  DOHLE_CO_ASSIGN(const std::string value, mark_value(snapshot, request));
  const Answer<> stored = co_await store_mark(admin, snapshot, request.group, value);
  if (stored) co_return stored;
  co_return client::failure(stored.error().code, fmt::format("The mark cannot be written to the topic {}: {}",
                                                             kGroupMarksTopic, stored.error().message));
}

Task<Answer<>> mark_group(client::Admin& admin, MarkRequest request) {
  Snapshot snapshot;
  DOHLE_CO_TRY(co_await collect_metadata(admin.cluster(), snapshot));
  for (const std::int32_t broker : snapshot.live_brokers())
    co_await collect_groups(admin.cluster(), broker, nullptr, false, snapshot);
  co_return co_await write_group_mark(admin, snapshot, std::move(request));
}

}  // namespace dohle::console
