// GroupMachine: the groups and offsets of one partition of __consumer_offsets. Sans-I/O. Model: Kafka's
// GroupCoordinatorShard and OffsetMetadataManager.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <coordinator/core/partition_runtime.h>
#include <coordinator/core/state_machine.h>
#include <coordinator/group/group_config.h>
#include <coordinator/group/metadata_view.h>
#include <coordinator/group/request_context.h>
#include <protocol/messages/describe_groups_response.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/messages/offset_delete_request.h>
#include <protocol/messages/offset_fetch_request.h>
#include <protocol/messages/txn_offset_commit_request.h>

#include "group/classic_groups.h"
#include "group/consumer/consumer_groups.h"
#include "group/group_map.h"
#include "group/machine/added_partitions.h"
#include "group/machine/truncated_offsets.h"
#include "group/offset_store.h"
#include "group/share/share_groups.h"
#include "group/streams/streams_groups.h"

namespace dohle::coordinator {

class GroupMachine final : public StateMachine {
 public:
  // All must outlive this object.
  GroupMachine(const GroupConfig& config, runtime::Random& random, const MetadataView& metadata)
      : config_(config),
        metadata_(metadata),
        classic_(groups_, config, random),
        consumer_(groups_, classic_, config, random, metadata),
        share_(groups_, config, metadata),
        streams_(groups_, config, metadata) {}

  // StateMachine
  [[nodiscard]] Result<> replay(const ReplayedRecord& record, UndoLog& undo) override;
  void replay_transaction_end(ProducerId producer_id, bool committed, UndoLog& undo) override;
  void on_loaded(Turn& turn) override;
  void on_unloaded() override { classic_.on_unloaded(); }

  [[nodiscard]] ConsumerGroups& consumer() { return consumer_; }
  [[nodiscard]] share::ShareGroups& share() { return share_; }
  [[nodiscard]] streams::StreamsGroups& streams() { return streams_; }
  [[nodiscard]] AddedPartitions& added_partitions() { return added_partitions_; }
  [[nodiscard]] TruncatedOffsets& truncated_offsets() { return truncated_offsets_; }

  // group_requests.cc: requests of the classic protocol, for either kind of group.
  void join(Turn& turn, const RequestContext& context, const protocol::JoinGroupRequest& request, JoinReply reply);
  void sync(Turn& turn, const protocol::SyncGroupRequest& request, SyncReply reply);
  [[nodiscard]] protocol::ErrorCode heartbeat(Turn& turn, const protocol::HeartbeatRequest& request);
  void leave(Turn& turn, const protocol::LeaveGroupRequest& request, protocol::LeaveGroupResponse& response);

  // offset_operations.cc
  [[nodiscard]] Decision<protocol::OffsetCommitResponse> commit_offsets(Turn& turn, const RequestContext& context,
                                                                        const protocol::OffsetCommitRequest& request);
  // They are pending until their transaction ends.
  [[nodiscard]] Decision<protocol::TxnOffsetCommitResponse> commit_in_transaction(
      Turn& turn, const RequestContext& context, const protocol::TxnOffsetCommitRequest& request);
  [[nodiscard]] Decision<protocol::OffsetFetchResponse::OffsetFetchResponseGroup> fetch_offsets(
      const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable);
  [[nodiscard]] Decision<protocol::OffsetDeleteResponse> delete_offsets(Turn& turn,
                                                                        const protocol::OffsetDeleteRequest& request);
  // Tombstones for offsets past their retention, then for empty groups without offsets.
  void expire(Turn& turn);
  void topics_deleted(Turn& turn, const std::vector<DeletedTopic>& topics);

  // group_admin.cc
  [[nodiscard]] std::vector<protocol::DescribeGroupsResponse::DescribedGroup> describe(
      const std::vector<std::string>& group_ids, std::int16_t api_version);
  void list(const protocol::ListGroupsRequest& filter, std::vector<protocol::ListGroupsResponse::ListedGroup>& out);
  // Deletes the group and its offsets, but not its share state.
  [[nodiscard]] protocol::ErrorCode delete_group(Turn& turn, std::string_view group_id);

  [[nodiscard]] GroupMap& groups() { return groups_; }
  [[nodiscard]] const GroupMap& groups() const { return groups_; }
  [[nodiscard]] const OffsetStore& offsets() const { return offsets_; }

 private:
  [[nodiscard]] Result<> replay_offset(const ReplayedRecord& record, Reader& key, UndoLog& undo);
  [[nodiscard]] Result<> replay_group(const ReplayedRecord& record, Reader& key, UndoLog& undo);

  // `no_group` is the error for a commit that names a generation of a group that does not exist.
  [[nodiscard]] CommitValidation validate_commit(std::string_view group_id, const Committer& committer,
                                                 protocol::ErrorCode no_group) const;
  // True when nothing is left of the group's offsets.
  [[nodiscard]] bool expire_offsets(Turn& turn, const Group& group);
  [[nodiscard]] bool is_due(const Turn& turn, const CommittedOffset& committed, std::int64_t since_ms) const;

  const GroupConfig& config_;
  const MetadataView& metadata_;
  GroupMap groups_;
  OffsetStore offsets_;
  ClassicGroups classic_;
  ConsumerGroups consumer_;
  share::ShareGroups share_;
  streams::StreamsGroups streams_;
  AddedPartitions added_partitions_{groups_, offsets_, metadata_};
  TruncatedOffsets truncated_offsets_{offsets_, metadata_};
};

}  // namespace dohle::coordinator
