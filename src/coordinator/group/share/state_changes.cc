// Which share partitions have state, and the first and last step of each operation that changes that.
#include <map>

#include <base/mark.h>

#include "group/share/share_groups.h"
#include "group/share/share_records.h"

namespace dohle::coordinator::share {

using protocol::ErrorCode;

namespace {

// The partition's leader applies share.auto.offset.reset.
constexpr std::int64_t kUnsetStartOffset = -1;

bool lists(const StatePartitions::Topics& topics, const Uuid& topic, std::int32_t partition) {
  const auto at = topics.find(topic);
  return at != topics.end() && at->second.partitions.contains(partition);
}

void add_partition(StatePartitions::Topics& topics, const GroupTopic& topic, std::int32_t partition) {
  auto& entry = topics[topic.id];
  entry.name = topic.name;
  entry.partitions.insert(partition);
}

void remove_partition(StatePartitions::Topics& topics, const Uuid& topic, std::int32_t partition) {
  const auto at = topics.find(topic);
  if (at == topics.end()) return;
  at->second.partitions.erase(partition);
  if (at->second.partitions.empty()) topics.erase(at);
}

// The partitions in the metadata that are initialized.
void add_initialized(const StatePartitions& state, const GroupTopic& topic, Partitions& out) {
  const auto at = state.initialized.find(topic.id);
  if (at == state.initialized.end()) return;
  for (const std::int32_t partition : at->second.partitions) {
    if (partition >= 0 && partition < topic.partitions) out[topic.id].insert(partition);
  }
}

// Deleting the state of a partition that has none succeeds, so the request names all partitions.
void mark_deleting(const GroupTopic& topic, StatePartitions& state, DeleteRequest& request) {
  state.initializing.erase(topic.id);
  state.initialized.erase(topic.id);
  state.deleting[topic.id] = topic.name;
  auto& row = request.topics.emplace_back();
  row.topic_id = topic.id;
  for (std::int32_t partition = 0; partition < topic.partitions; ++partition) row.partitions.push_back({partition});
}

void write_state(Turn& turn, const ShareGroup& group, const StatePartitions& state) {
  if (state != group.state()) turn.add(state_record(group.id(), state));
}

}  // namespace

Partitions ShareGroups::assignable(const ShareGroup& group, const std::vector<std::string_view>& topics) const {
  Partitions out;
  for (const std::string_view name : topics) {
    if (const auto topic = metadata_.find_topic(name)) add_initialized(group.state(), *topic, out);
  }
  return out;
}

Partitions ShareGroups::initialized_partitions(std::string_view group_id) const {
  Partitions out;
  const auto* group = groups_.find_as<ShareGroup>(group_id);
  if (group == nullptr) return out;
  for (const auto& [id, entry] : group->state().initialized) {
    if (const auto topic = metadata_.find_topic(id)) add_initialized(group->state(), *topic, out);
  }
  return out;
}

StatePartitions::Topics ShareGroups::uninitialized(const ShareGroup& group, const std::vector<std::string_view>& topics,
                                                   bool with_pending) const {
  StatePartitions::Topics out;
  for (const std::string_view name : topics) {
    const auto topic = metadata_.find_topic(name);
    if (!topic || (!with_pending && group.state().deleting.contains(topic->id))) continue;
    for (std::int32_t partition = 0; partition < topic->partitions; ++partition) {
      if (lists(group.state().initialized, topic->id, partition)) continue;
      if (!with_pending && lists(group.state().initializing, topic->id, partition)) continue;
      add_partition(out, *topic, partition);
    }
  }
  return out;
}

GroupResult<ShareGroup*> ShareGroups::require_empty(std::string_view group_id) const {
  DOHLE_ASSIGN(auto* group, groups_.require<ShareGroup>(group_id));
  if (!group->is_empty()) return refuse(ErrorCode::kNonEmptyGroup);
  return group;
}

InitializeRequest ShareGroups::begin_initialization(Turn& turn, std::string_view group_id) {
  InitializeRequest request;
  request.group_id = Text(group_id);
  auto* group = groups_.find_as<ShareGroup>(group_id);
  if (group == nullptr) return request;
  const auto missing = uninitialized(*group, subscribed_topics(group->members()), may_retry_initialization_);
  if (missing.empty()) return request;

  // An earlier attempt may still arrive, after this one has succeeded and records were consumed. It would reset the
  // partition unless a greater state epoch fences it.
  std::int32_t epoch = group->epoch();
  if (epoch <= group->last_state_epoch()) {
    DOHLE_MARK("coordinator.share_initialization_retried");
    epoch = epoch_after(epoch);
    turn.add(epoch_record(group_id, epoch, group->metadata_hash()));
  }
  group->set_last_state_epoch(epoch);

  StatePartitions state = group->state();
  for (const auto& [id, topic] : missing) {
    // Partitions that were added to a topic start at their first record, whatever share.auto.offset.reset says.
    const std::int64_t start_offset = state.initialized.contains(id) ? 0 : kUnsetStartOffset;
    auto& row = request.topics.emplace_back();
    row.topic_id = id;
    for (const std::int32_t partition : topic.partitions) {
      row.partitions.push_back({.partition = partition, .state_epoch = epoch, .start_offset = start_offset});
      add_partition(state.initializing, {id, topic.name}, partition);
    }
    state.deleting.erase(id);
  }
  write_state(turn, *group, state);
  return request;
}

GroupResult<OffsetAlteration> ShareGroups::begin_alteration(Turn& turn,
                                                            const protocol::AlterShareGroupOffsetsRequest& request) {
  ShareGroup created(request.group_id.str());
  DOHLE_ASSIGN(const auto found,
               groups_.find_any(request.group_id) == nullptr ? &created : require_empty(request.group_id));
  ShareGroup& group = *found;

  OffsetAlteration out;
  StatePartitions state = group.state();
  std::map<Uuid, std::map<std::int32_t, std::int64_t>> offsets;
  for (const auto& asked : request.topics) {
    const auto topic = metadata_.find_topic(asked.topic_name.get());
    auto& topic_out = out.response.responses.emplace_back();
    topic_out.topic_name = Text(asked.topic_name.get());
    if (topic) topic_out.topic_id = topic->id;
    for (const auto& partition : asked.partitions) {
      auto& row = topic_out.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      if (!topic || partition.partition_index >= topic->partitions) {
        row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
        row.error_message = Text(protocol::message(ErrorCode::kUnknownTopicOrPartition));
        continue;
      }
      if (partition.partition_index < 0) {
        return refuse(ErrorCode::kUnknownServerError, "A partition index is negative.");  // Kafka's error code
      }
      offsets[topic->id][partition.partition_index] = partition.start_offset;
      add_partition(state.initializing, *topic, partition.partition_index);
      state.deleting.erase(topic->id);
    }
  }

  out.request.group_id = Text(group.id());
  for (const auto& [id, by_partition] : offsets) {
    auto& row = out.request.topics.emplace_back();
    row.topic_id = id;
    for (const auto& [partition, offset] : by_partition) {
      row.partitions.push_back({.partition = partition, .state_epoch = group.epoch(), .start_offset = offset});
    }
  }
  group.set_last_state_epoch(group.epoch());
  write_state(turn, group, state);
  return out;
}

void ShareGroups::finish_initialization(Turn& turn, const InitializeRequest& request,
                                        const Partitions& succeeded) const {
  const auto* group = groups_.find_as<ShareGroup>(request.group_id);
  if (group == nullptr) return;
  StatePartitions state = group->state();
  for (const auto& topic : request.topics) {
    for (const auto& row : topic.partitions) remove_partition(state.initializing, topic.topic_id, row.partition);
  }
  for (const auto& [id, partitions] : succeeded) {
    const auto topic = metadata_.find_topic(id);
    if (!topic) continue;  // deleted meanwhile
    for (const std::int32_t partition : partitions) add_partition(state.initialized, *topic, partition);
  }
  write_state(turn, *group, state);
}

GroupResult<OffsetDeletion> ShareGroups::begin_offset_deletion(
    Turn& turn, const protocol::DeleteShareGroupOffsetsRequest& request) const {
  DOHLE_ASSIGN(const auto found, require_empty(request.group_id));
  const ShareGroup& group = *found;
  OffsetDeletion out;
  if (!group.has_state_record()) return out;

  out.request.group_id = Text(group.id());
  StatePartitions state = group.state();
  for (const auto& asked : request.topics) {
    const auto topic = metadata_.find_topic(asked.topic_name.get());
    if (topic && (state.initialized.contains(topic->id) || state.deleting.contains(topic->id))) {
      if (out.names.emplace(topic->id, topic->name).second) mark_deleting(*topic, state, out.request);
      continue;
    }
    auto& row = out.response.responses.emplace_back();
    row.topic_name = Text(asked.topic_name.get());
    row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
    row.error_message = topic ? Text("The group has no offsets for this topic.")
                              : Text(protocol::message(ErrorCode::kUnknownTopicOrPartition));
  }
  write_state(turn, group, state);
  return out;
}

void ShareGroups::finish_offset_deletion(Turn& turn, std::string_view group_id, const std::set<Uuid>& succeeded) const {
  const auto* group = groups_.find_as<ShareGroup>(group_id);
  if (group == nullptr) return;
  StatePartitions state = group->state();
  for (const Uuid& topic : succeeded) state.deleting.erase(topic);
  write_state(turn, *group, state);
}

GroupResult<DeleteRequest> ShareGroups::begin_group_deletion(Turn& turn, std::string_view group_id) const {
  DOHLE_ASSIGN(const auto found, require_empty(group_id));
  const ShareGroup& group = *found;
  std::set<Uuid> ids;
  for (const auto& [id, topic] : group.state().initializing) ids.insert(id);
  for (const auto& [id, topic] : group.state().initialized) ids.insert(id);
  for (const auto& [id, name] : group.state().deleting) ids.insert(id);

  DeleteRequest request;
  request.group_id = Text(group_id);
  StatePartitions state;
  for (const Uuid& id : ids) {
    if (const auto topic = metadata_.find_topic(id)) mark_deleting(*topic, state, request);
  }
  write_state(turn, group, state);
  return request;
}

void ShareGroups::topics_deleted(Turn& turn, const std::vector<DeletedTopic>& topics) const {
  for (const ShareGroup* group : groups_.all_of<ShareGroup>()) {
    StatePartitions state = group->state();
    for (const DeletedTopic& topic : topics) {
      state.initializing.erase(topic.id.uuid);
      state.initialized.erase(topic.id.uuid);
      state.deleting.erase(topic.id.uuid);
    }
    write_state(turn, *group, state);
  }
}

}  // namespace dohle::coordinator::share
