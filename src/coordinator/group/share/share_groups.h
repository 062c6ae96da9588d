// ShareGroups: decides the requests about share groups (KIP-932). Sans-I/O: time comes with the turn, records and
// timers leave with it. Model: Kafka's GroupMetadataManager.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <protocol/messages/alter_share_group_offsets_request.h>
#include <protocol/messages/delete_share_group_offsets_request.h>
#include <protocol/messages/delete_share_group_state_request.h>
#include <protocol/messages/initialize_share_group_state_request.h>
#include <protocol/messages/share_group_describe_response.h>
#include <protocol/messages/share_group_heartbeat_request.h>

#include "group/group_error.h"
#include "group/reconciled_groups.h"
#include "group/share/share_group.h"

namespace dohle::coordinator::share {

using HeartbeatRequest = protocol::ShareGroupHeartbeatRequest;
using InitializeRequest = protocol::InitializeShareGroupStateRequest;
using DeleteRequest = protocol::DeleteShareGroupStateRequest;

// The checks that need no state.
[[nodiscard]] GroupResult<> check_heartbeat(const HeartbeatRequest& request);

struct HeartbeatResult {
  protocol::ShareGroupHeartbeatResponse response;
  bool needs_initialization = false;  // the caller is to call begin_initialization()
};

// The first step of an operation on offsets: the response so far, and the request for the share coordinators.
struct OffsetAlteration {
  protocol::AlterShareGroupOffsetsResponse response;
  InitializeRequest request;
};
struct OffsetDeletion {
  protocol::DeleteShareGroupOffsetsResponse response;  // the topics that are not in `request`
  DeleteRequest request;
  std::map<Uuid, std::string> names;  // of the topics in `request`
};

class ShareGroups final : public ReconciledGroups<ShareGroup> {
 public:
  using ReconciledGroups::ReconciledGroups;

  // The request must have passed check_heartbeat(). After an error the turn has no records.
  [[nodiscard]] GroupResult<HeartbeatResult> heartbeat(Turn& turn, const RequestContext& context,
                                                       const HeartbeatRequest& request);
  [[nodiscard]] protocol::ShareGroupDescribeResponse::DescribedGroup describe(const ShareGroup& group) const;
  void on_loaded(Turn& turn) override;

  // state_changes.cc. A begin_ function records an operation on share state and returns its request, which has no
  // topics if there is nothing to do. The caller sends it once the turn is committed, and reports the result to the
  // finish_ function. It runs one operation of a group at a time.

  // For subscribed partitions that have no share state.
  [[nodiscard]] InitializeRequest begin_initialization(Turn& turn, std::string_view group_id);
  // Creates the group if it does not exist.
  [[nodiscard]] GroupResult<OffsetAlteration> begin_alteration(Turn& turn,
                                                               const protocol::AlterShareGroupOffsetsRequest& request);
  // Ends either of them. `succeeded` is a subset of the partitions of `request`.
  void finish_initialization(Turn& turn, const InitializeRequest& request, const Partitions& succeeded) const;
  [[nodiscard]] GroupResult<OffsetDeletion> begin_offset_deletion(
      Turn& turn, const protocol::DeleteShareGroupOffsetsRequest& request) const;
  void finish_offset_deletion(Turn& turn, std::string_view group_id, const std::set<Uuid>& succeeded) const;
  // For all share state of the group. Deleting the group finishes it.
  [[nodiscard]] GroupResult<DeleteRequest> begin_group_deletion(Turn& turn, std::string_view group_id) const;
  // The share coordinators drop the state of deleted topics themselves.
  void topics_deleted(Turn& turn, const std::vector<DeletedTopic>& topics) const;
  // Of the topics that exist; empty if there is no such share group.
  [[nodiscard]] Partitions initialized_partitions(std::string_view group_id) const;

 private:
  struct Heartbeat;

  // The steps of a heartbeat, in order.
  [[nodiscard]] GroupResult<> find_member(Heartbeat& beat) const;
  static void update_member(Turn& turn, Heartbeat& beat, const RequestContext& context);
  void update_epoch(Turn& turn, Heartbeat& beat);
  void update_target(Turn& turn, Heartbeat& beat) const;
  void reconcile(Turn& turn, Heartbeat& beat) const;

  [[nodiscard]] GroupResult<HeartbeatResult> leave(Turn& turn, const HeartbeatRequest& request);
  [[nodiscard]] std::int32_t session_timeout_ms(std::string_view group_id) const override;
  void remove_member(Turn& turn, ShareGroup& group, std::string_view member_id) override;

  // The union of the members' subscriptions, sorted. It points into the members.
  [[nodiscard]] static std::vector<std::string_view> subscribed_topics(const ShareGroup::Members& members);
  // The partitions of `topics` that are initialized.
  [[nodiscard]] Partitions assignable(const ShareGroup& group, const std::vector<std::string_view>& topics) const;
  // The partitions of `topics` that are not. Those that are initializing or deleting count only `with_pending`.
  [[nodiscard]] StatePartitions::Topics uninitialized(const ShareGroup& group,
                                                      const std::vector<std::string_view>& topics,
                                                      bool with_pending) const;
  // GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP.
  [[nodiscard]] GroupResult<ShareGroup*> require_empty(std::string_view group_id) const;

  // False for one retry interval after loading, while requests of the previous coordinator may be in flight.
  bool may_retry_initialization_ = true;
};

}  // namespace dohle::coordinator::share
