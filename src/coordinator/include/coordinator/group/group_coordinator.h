// GroupCoordinator: the group coordinator of one runtime shard. It leads the groups of those partitions of
// __consumer_offsets that live on this shard; Router finds the right one for a group.
//
// Requests are passed by reference and must stay alive until the task ends. Answers own what they hold, so they may
// cross shards. JoinGroup and SyncGroup are parked for as long as a rebalance takes.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/ids.h>
#include <coordinator/core/partition_table.h>
#include <coordinator/core/turn.h>
#include <coordinator/group/group_config.h>
#include <coordinator/group/metadata_view.h>
#include <coordinator/group/request_context.h>
#include <coordinator/group/share_state_persister.h>
#include <coordinator/group/streams_results.h>
#include <coordinator/partition_writer.h>
#include <protocol/error_code.h>
#include <protocol/messages/alter_share_group_offsets_request.h>
#include <protocol/messages/consumer_group_describe_response.h>
#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/delete_groups_response.h>
#include <protocol/messages/delete_share_group_offsets_request.h>
#include <protocol/messages/describe_groups_response.h>
#include <protocol/messages/describe_share_group_offsets_request.h>
#include <protocol/messages/heartbeat_request.h>
#include <protocol/messages/join_group_request.h>
#include <protocol/messages/leave_group_request.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/messages/offset_delete_request.h>
#include <protocol/messages/offset_fetch_request.h>
#include <protocol/messages/share_group_describe_response.h>
#include <protocol/messages/share_group_heartbeat_request.h>
#include <protocol/messages/streams_group_heartbeat_request.h>
#include <protocol/messages/sync_group_request.h>
#include <protocol/messages/txn_offset_commit_request.h>
#include <runtime/settled_clock.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::coordinator {

struct GroupPartition;

using DescribedGroups = std::vector<protocol::DescribeGroupsResponse::DescribedGroup>;
using DescribedConsumerGroups = std::vector<protocol::ConsumerGroupDescribeResponse::DescribedGroup>;
using DescribedShareGroups = std::vector<protocol::ShareGroupDescribeResponse::DescribedGroup>;
using DeletedGroups = std::vector<protocol::DeleteGroupsResponse::DeletableGroupResult>;
using FetchGroup = protocol::OffsetFetchRequest::OffsetFetchRequestGroup;
using FetchedGroup = protocol::OffsetFetchResponse::OffsetFetchResponseGroup;
using ShareOffsetsGroup = protocol::DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
// Partitions by topic id.
using SharePartitionList = std::expected<std::map<Uuid, std::set<std::int32_t>>, protocol::ErrorCode>;

// What a group has committed for a partition.
struct CommittedPosition {
  std::string group;
  TopicPartition partition;
  std::int64_t offset = -1;
};

// Of the groups that are led here.
struct GroupCounts {
  using ByState = std::map<std::string, std::uint64_t, std::less<>>;  // as ListGroups names the states
  ByState classic;
  ByState consumer;
  ByState share;
  ByState streams;
  std::uint64_t consumer_rebalances = 0;  // ever since they are led here
  std::uint64_t share_rebalances = 0;
  std::uint64_t streams_rebalances = 0;
};

class GroupCoordinator {
 public:
  // On `shard`, which runs everything; the other references must outlive this object. Call stop() before destroying it.
  GroupCoordinator(runtime::Shard& shard, PartitionWriter& writer, ShareStatePersister& persister,
                   runtime::SettledClock& clock, const MetadataView& metadata, GroupConfig config);
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // This node leads `partition` from now on: loads it, and answers COORDINATOR_LOAD_IN_PROGRESS meanwhile. Older epochs
  // than the present one are ignored.
  void elected(std::int32_t partition, LeaderEpoch epoch);
  // It leads no more (in `epoch`, when known: older ones are ignored): everyone gets NOT_COORDINATOR.
  void resigned(std::int32_t partition, std::optional<LeaderEpoch> epoch);
  // Removes the offsets and the share partitions of these topics.
  void topics_deleted(const std::vector<DeletedTopic>& topics);
  // These adjust the offsets of the loaded partitions. One that loads later finds the change in the MetadataView.
  void partitions_added(const TopicGrowth& growth);
  void logs_truncated(const std::set<TopicIdPartition>& partitions);
  // The truncated partitions whose offsets wait for verify_offsets(). No value if there are none and nothing is loading.
  [[nodiscard]] std::optional<std::set<TopicIdPartition>> unverified_partitions() const;
  // `ends` has the first offset after each truncation. After a failed write, the partitions are unverified again.
  [[nodiscard]] runtime::Task<void> verify_offsets(std::map<TopicIdPartition, std::int64_t> ends);
  // Unloads all partitions and waits until nothing runs. Requests get COORDINATOR_NOT_AVAILABLE from then on.
  [[nodiscard]] runtime::Task<void> stop();
  // Whether `partition` is loaded and serving.
  [[nodiscard]] bool is_active(std::int32_t partition) const;
  // Of the groups of `partition`, in order; none unless it is active.
  [[nodiscard]] std::vector<CommittedPosition> committed_positions(std::int32_t partition) const;

  [[nodiscard]] GroupCounts counts() const;

  // `partition` is the one of the request's group. Answers as Kafka's handlers give them, in the context's version.
  [[nodiscard]] runtime::Task<protocol::JoinGroupResponse> join_group(std::int32_t partition, RequestContext context,
                                                                      const protocol::JoinGroupRequest& request);
  [[nodiscard]] runtime::Task<protocol::SyncGroupResponse> sync_group(std::int32_t partition, RequestContext context,
                                                                      const protocol::SyncGroupRequest& request);
  [[nodiscard]] runtime::Task<protocol::HeartbeatResponse> heartbeat(std::int32_t partition, RequestContext context,
                                                                     const protocol::HeartbeatRequest& request);
  [[nodiscard]] runtime::Task<protocol::LeaveGroupResponse> leave_group(std::int32_t partition, RequestContext context,
                                                                        const protocol::LeaveGroupRequest& request);
  [[nodiscard]] runtime::Task<protocol::ConsumerGroupHeartbeatResponse> consumer_heartbeat(
      std::int32_t partition, RequestContext context, const protocol::ConsumerGroupHeartbeatRequest& request);
  [[nodiscard]] runtime::Task<StreamsHeartbeatResult> streams_heartbeat(
      std::int32_t partition, RequestContext context, const protocol::StreamsGroupHeartbeatRequest& request);
  // Starts to initialize the group's share partitions if necessary, and does not wait for that.
  [[nodiscard]] runtime::Task<protocol::ShareGroupHeartbeatResponse> share_heartbeat(
      std::int32_t partition, RequestContext context, const protocol::ShareGroupHeartbeatRequest& request);
  // The initialized share partitions of the request's group; none if it is not a share group.
  [[nodiscard]] runtime::Task<SharePartitionList> list_share_partitions(std::int32_t partition, RequestContext context,
                                                                        const ShareOffsetsGroup& request);
  [[nodiscard]] runtime::Task<protocol::AlterShareGroupOffsetsResponse> alter_share_offsets(
      std::int32_t partition, RequestContext context, const protocol::AlterShareGroupOffsetsRequest& request);
  [[nodiscard]] runtime::Task<protocol::DeleteShareGroupOffsetsResponse> delete_share_offsets(
      std::int32_t partition, RequestContext context, const protocol::DeleteShareGroupOffsetsRequest& request);
  // Topics carry their names, and their ids where known, in every version.
  [[nodiscard]] runtime::Task<protocol::OffsetCommitResponse> commit_offsets(
      std::int32_t partition, RequestContext context, const protocol::OffsetCommitRequest& request);
  // The same as part of a transaction, which its coordinator has confirmed with `guard` at hand (KIP-890).
  [[nodiscard]] runtime::Task<protocol::TxnOffsetCommitResponse> commit_in_transaction(
      std::int32_t partition, RequestContext context, const protocol::TxnOffsetCommitRequest& request,
      std::uint64_t guard);
  // A transaction with offsets in this partition has ended. Answers once that is committed.
  [[nodiscard]] runtime::Task<protocol::ErrorCode> end_transaction(std::int32_t partition, TransactionEnd end);
  [[nodiscard]] runtime::Task<FetchedGroup> fetch_offsets(std::int32_t partition, RequestContext context,
                                                          const FetchGroup& request, bool require_stable);
  [[nodiscard]] runtime::Task<protocol::OffsetDeleteResponse> delete_offsets(
      std::int32_t partition, RequestContext context, const protocol::OffsetDeleteRequest& request);
  // Groups of one partition.
  [[nodiscard]] runtime::Task<DescribedGroups> describe_groups(std::int32_t partition, RequestContext context,
                                                               std::vector<std::string> group_ids);
  [[nodiscard]] runtime::Task<DescribedConsumerGroups> describe_consumer_groups(std::int32_t partition,
                                                                                RequestContext context,
                                                                                std::vector<std::string> group_ids);
  [[nodiscard]] runtime::Task<DescribedStreamsGroups> describe_streams_groups(std::int32_t partition,
                                                                              RequestContext context,
                                                                              std::vector<std::string> group_ids);
  [[nodiscard]] runtime::Task<DescribedShareGroups> describe_share_groups(std::int32_t partition,
                                                                          RequestContext context,
                                                                          std::vector<std::string> group_ids);
  [[nodiscard]] runtime::Task<DeletedGroups> delete_groups(std::int32_t partition, RequestContext context,
                                                           std::vector<std::string> group_ids);
  // Groups of all partitions of this shard.
  [[nodiscard]] runtime::Task<protocol::ListGroupsResponse> list_groups(const protocol::ListGroupsRequest& request);

 private:
  runtime::Shard& shard_;
  PartitionWriter& writer_;
  ShareStatePersister& persister_;
  runtime::SettledClock& clock_;
  const MetadataView& metadata_;
  const GroupConfig config_;
  PartitionTable<GroupPartition> partitions_;
};

}  // namespace dohle::coordinator
