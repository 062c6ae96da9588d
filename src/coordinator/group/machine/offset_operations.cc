// OffsetCommit, OffsetFetch, OffsetDelete, and the expiry of offsets.
#include <limits>
#include <map>
#include <set>

#include <coordinator/group/java_string.h>

#include <base/log.h>

#include "group/machine/group_machine.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

constexpr std::int16_t kFirstVersionWithMemberEpochs = 9;  // of OffsetCommit

template <typename Request>
Committer committer_of(const Request& request) {
  return {.member_id = request.member_id,
          .instance_id = request.group_instance_id,
          .epoch = request.generation_id_or_member_epoch};
}

// Producers that are older than member epochs know generations.
ErrorCode for_transactions(ErrorCode error, std::int16_t api_version) {
  constexpr std::int16_t kFirstVersionWithStaleEpochs = 6;
  return error == ErrorCode::kStaleMemberEpoch && api_version < kFirstVersionWithStaleEpochs
             ? ErrorCode::kIllegalGeneration
             : error;
}

// What a request commits, in a transaction or not; `committed` holds what all of it have in common. One partition that
// is not the member's refuses all. A repeated partition gets one record, with its last offset.
template <typename Response, typename Request>
Decision<Response> add_offsets(Turn& turn, const Request& request, CommittedOffset committed, const GroupConfig& config,
                               const PartitionCheck& check) {
  Response response;
  Records records;
  std::map<std::string_view, std::map<std::int32_t, std::size_t>> indexes_by_topic;
  for (const auto& topic : request.topics) {
    auto& indexes = indexes_by_topic[topic.name.get()];
    auto& topic_out = response.topics.emplace_back();
    topic_out.name = Text(topic.name.get());
    topic_out.topic_id = topic.topic_id;
    committed.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& out = topic_out.partitions.emplace_back();
      out.partition_index = partition.partition_index;
      const std::string_view metadata = partition.committed_metadata ? partition.committed_metadata->get() : "";
      if (utf16_length(metadata) > static_cast<std::size_t>(config.offset_metadata_max_bytes)) {
        out.error_code = number(ErrorCode::kOffsetMetadataTooLarge);
        continue;
      }
      const ErrorCode error = check ? check(topic.name, topic.topic_id, partition.partition_index) : ErrorCode::kNone;
      if (error != ErrorCode::kNone) return std::unexpected(error);
      committed.offset = partition.committed_offset;
      committed.leader_epoch = partition.committed_leader_epoch;
      committed.metadata = metadata;
      const auto [at, is_new] = indexes.try_emplace(partition.partition_index, records.size());
      if (is_new) records.emplace_back();
      records[at->second] = offset_record(request.group_id, topic.name, partition.partition_index, committed);
    }
  }
  for (auto& record : records) turn.add(std::move(record));
  return response;
}

using FetchedPartition = protocol::OffsetFetchResponse::OffsetFetchResponsePartitions;

FetchedPartition fetched(std::int32_t partition, const CommittedOffset* committed, bool unstable) {
  FetchedPartition out;
  out.partition_index = partition;
  out.committed_offset = -1;
  if (unstable) {
    out.error_code = number(ErrorCode::kUnstableOffsetCommit);
  } else if (committed != nullptr) {
    out.committed_offset = committed->offset;
    out.committed_leader_epoch = committed->leader_epoch;
    out.metadata = Text(committed->metadata);
  }
  return out;
}

// Zero if there is no such topic. A coordinator that was down or loading when a topic was deleted still has its
// offsets.
Uuid present_topic_id(const MetadataView& metadata, std::string_view name) {
  const auto topic = metadata.find_topic(name);
  return topic ? topic->id : Uuid{};
}

}  // namespace

CommitValidation GroupMachine::validate_commit(std::string_view group_id, const Committer& committer,
                                               ErrorCode no_group) const {
  if (const Group* group = groups_.find_any(group_id)) return group->validate_commit(committer);
  // Without a generation: an administrator, or a consumer that manages its partitions itself. It needs no group.
  if (committer.epoch < 0) return PartitionCheck{};
  return std::unexpected(no_group);
}

Decision<protocol::TxnOffsetCommitResponse> GroupMachine::commit_in_transaction(
    Turn& turn, const RequestContext& context, const protocol::TxnOffsetCommitRequest& request) {
  if (request.group_id.empty()) return std::unexpected(ErrorCode::kInvalidGroupId);
  constexpr std::int16_t kFirstVersionWithGroupErrors = 6;
  Committer committer = committer_of(request);
  committer.transactional = true;
  const auto right = validate_commit(request.group_id, committer,
                                     context.api_version >= kFirstVersionWithGroupErrors
                                         ? ErrorCode::kGroupIdNotFound
                                         : ErrorCode::kIllegalGeneration);
  if (!right) return std::unexpected(for_transactions(right.error(), context.api_version));
  CommittedOffset committed;
  committed.commit_timestamp_ms = turn.wall_ms();
  auto response = add_offsets<protocol::TxnOffsetCommitResponse>(turn, request, committed, config_, *right);
  if (!response) return std::unexpected(for_transactions(response.error(), context.api_version));
  return response;
}

Decision<protocol::OffsetCommitResponse> GroupMachine::commit_offsets(Turn& turn, const RequestContext& context,
                                                                      const protocol::OffsetCommitRequest& request) {
  Committer committer = committer_of(request);
  committer.knows_member_epochs = context.api_version >= kFirstVersionWithMemberEpochs;
  const ErrorCode no_group = committer.knows_member_epochs ? ErrorCode::kGroupIdNotFound : ErrorCode::kIllegalGeneration;
  DOHLE_ASSIGN(const auto right, validate_commit(request.group_id, committer, no_group));
  if (ClassicGroup* group = groups_.find(request.group_id)) {
    if (ClassicMember* member = group->find(request.member_id)) classic_.touch(turn, *group, *member);
  }
  CommittedOffset committed;
  committed.commit_timestamp_ms = turn.wall_ms();
  if (request.retention_time_ms != -1) {
    // Whoever asks for the end of time gets it.
    constexpr auto kEndOfTime = std::numeric_limits<std::int64_t>::max();
    const std::int64_t now = turn.wall_ms();
    committed.expire_timestamp_ms =
        request.retention_time_ms > kEndOfTime - now ? kEndOfTime : now + request.retention_time_ms;
  }
  turn.may_split();
  return add_offsets<protocol::OffsetCommitResponse>(turn, request, committed, config_, right);
}

Decision<protocol::OffsetFetchResponse::OffsetFetchResponseGroup> GroupMachine::fetch_offsets(
    const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable) {
  const Group* found = groups_.find_any(request.group_id);
  if (found != nullptr) {
    const ErrorCode error = found->validate_fetch(request.member_id, request.member_epoch);
    if (error != ErrorCode::kNone) return std::unexpected(error);
  }
  protocol::OffsetFetchResponse::OffsetFetchResponseGroup response;
  response.group_id = Text(request.group_id.get());
  const std::string_view group = request.group_id;
  if (request.topics) {
    const CommittedOffset first_record{.offset = 0};
    for (const auto& topic : *request.topics) {
      auto& topic_out = response.topics.emplace_back();
      topic_out.name = Text(topic.name.get());
      topic_out.topic_id = topic.topic_id;
      const Uuid id = topic.topic_id.is_zero() ? present_topic_id(metadata_, topic.name) : topic.topic_id;
      for (const std::int32_t partition : topic.partition_indexes) {
        // Every client retries this error. Tools, which ask for all topics, get the offset as it was committed.
        if (truncated_offsets_.is_unverified(group, topic.name, partition)) {
          return std::unexpected(ErrorCode::kCoordinatorLoadInProgress);
        }
        const CommittedOffset* committed = offsets_.find(group, topic.name, partition);
        if (committed != nullptr && !is_of_topic(*committed, id)) committed = nullptr;
        if (committed == nullptr && found != nullptr && config_.adjusts_offsets &&
            added_partitions_.starts_at_zero(*found, topic.name, partition)) {
          committed = &first_record;
        }
        const bool unstable = require_stable && offsets_.has_pending(group, topic.name, partition);
        topic_out.partitions.push_back(fetched(partition, committed, unstable));
      }
    }
    return response;
  }
  const auto* by_topic = offsets_.find(group);
  if (by_topic == nullptr) return response;
  for (const auto& [topic, by_partition] : *by_topic) {
    auto& topic_out = response.topics.emplace_back();
    topic_out.name = Text(topic);
    const Uuid id = present_topic_id(metadata_, topic);
    for (const auto& [partition, committed] : by_partition) {
      if (!is_of_topic(committed, id)) continue;
      const bool unstable = require_stable && offsets_.has_pending(group, topic, partition);
      topic_out.partitions.push_back(fetched(partition, &committed, unstable));
    }
    if (topic_out.partitions.empty()) response.topics.pop_back();
  }
  return response;
}

Decision<protocol::OffsetDeleteResponse> GroupMachine::delete_offsets(Turn& turn,
                                                                      const protocol::OffsetDeleteRequest& request) {
  const Group* group = groups_.find_any(request.group_id);
  const ErrorCode error = group == nullptr ? ErrorCode::kGroupIdNotFound : group->validate_offset_delete();
  if (error != ErrorCode::kNone) return std::unexpected(error);
  const std::string_view group_id = request.group_id;
  turn.may_split();
  protocol::OffsetDeleteResponse response;
  std::map<std::string_view, std::set<std::int32_t>> deleted_by_topic;
  for (const auto& topic : request.topics) {
    auto& deleted = deleted_by_topic[topic.name.get()];
    auto& topic_out = response.topics.emplace_back();
    topic_out.name = Text(topic.name.get());
    const bool subscribed = group->is_subscribed(topic.name);
    for (const auto& partition : topic.partitions) {
      auto& out = topic_out.partitions.emplace_back();
      out.partition_index = partition.partition_index;
      if (subscribed) {
        out.error_code = number(ErrorCode::kGroupSubscribedToTopic);
      } else if (offsets_.find(group_id, topic.name, partition.partition_index) != nullptr ||
                 offsets_.has_pending(group_id, topic.name, partition.partition_index)) {
        const bool is_new = deleted.insert(partition.partition_index).second;
        if (is_new) turn.add(offset_tombstone(group_id, topic.name, partition.partition_index));
      }
    }
  }
  return response;
}

void GroupMachine::expire(Turn& turn) {
  turn.may_split();
  Records of_groups;
  for (const auto& [id, group] : groups_.all()) {
    const std::size_t before = turn.records().size();
    if (expire_offsets(turn, *group) && group->may_expire()) group->add_tombstones(of_groups);
    if (const std::size_t expired = turn.records().size() - before; expired > 0) {
      log::info("coordinator", "Deleting {} expired offsets of group {} (offsets.retention.minutes)", expired, id);
    }
  }
  for (auto& record : of_groups) turn.add(std::move(record));
}

bool GroupMachine::is_due(const Turn& turn, const CommittedOffset& committed, std::int64_t since_ms) const {
  return committed.expire_timestamp_ms ? turn.settled_wall_ms() >= *committed.expire_timestamp_ms
                                       : since_ms <= turn.settled_wall_ms() - config_.offsets_retention_ms;
}

bool GroupMachine::expire_offsets(Turn& turn, const Group& group) {
  const bool open_transaction = offsets_.has_pending(group.id());
  const auto* by_topic = offsets_.find(group.id());
  if (by_topic == nullptr) return !open_transaction;
  const OffsetExpiry expiry = group.offset_expiry();
  if (!expiry.enabled) return false;
  bool all_expired = true;
  for (const auto& [topic, by_partition] : *by_topic) {
    const bool subscribed = group.is_subscribed(topic);
    for (const auto& [partition, committed] : by_partition) {
      if (!subscribed && is_due(turn, committed, expiry.since_ms.value_or(committed.commit_timestamp_ms)) &&
          !offsets_.has_pending(group.id(), topic, partition)) {
        turn.add(offset_tombstone(group.id(), topic, partition));
      } else {
        all_expired = false;
      }
    }
  }
  return all_expired && !open_transaction;
}

void GroupMachine::topics_deleted(Turn& turn, const std::vector<DeletedTopic>& topics) {
  turn.may_split();
  const auto sweep = [&](const OffsetStore::ByGroup& offsets) {
    for (const auto& [group, by_topic] : offsets) {
      for (const auto& deleted : topics) {
        const auto at = by_topic.find(deleted.name);
        if (at == by_topic.end()) continue;
        for (const auto& [partition, committed] : at->second) {
          if (!is_of_topic(committed, deleted.id.uuid)) continue;
          turn.add(offset_tombstone(group, deleted.name, partition));
        }
      }
    }
  };
  sweep(offsets_.all());
  for (const auto& [producer, offsets] : offsets_.pending()) sweep(offsets);
  share_.topics_deleted(turn, topics);
}

}  // namespace dohle::coordinator
