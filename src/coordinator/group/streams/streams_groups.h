// StreamsGroups: decides StreamsGroupHeartbeat and StreamsGroupDescribe (KIP-1071). Sans-I/O: time comes with the turn,
// records and timers leave with it. Model: Kafka's GroupMetadataManager.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include <coordinator/group/streams_results.h>

#include "group/group_error.h"
#include "group/reconciled_groups.h"
#include "group/streams/heartbeat_request.h"
#include "group/streams/streams_group.h"

namespace dohle::coordinator::streams {

class StreamsGroups final : public ReconciledGroups<StreamsGroup> {
 public:
  using ReconciledGroups::ReconciledGroups;

  // The request must have passed check_heartbeat(). After an error the turn has no records.
  [[nodiscard]] GroupResult<StreamsHeartbeatResult> heartbeat(Turn& turn, const RequestContext& context,
                                                              const HeartbeatRequest& request);
  [[nodiscard]] static DescribedStreamsGroups::value_type describe(const StreamsGroup& group);

 private:
  struct Heartbeat;

  // heartbeat.cc: the steps of a heartbeat, in order.
  [[nodiscard]] GroupResult<> open_group(Heartbeat& beat) const;
  [[nodiscard]] GroupResult<> find_member(Heartbeat& beat) const;
  [[nodiscard]] static GroupResult<> update_topology(Heartbeat& beat);
  [[nodiscard]] GroupResult<> configure_topology(Heartbeat& beat) const;
  void update_epoch(Heartbeat& beat);
  void update_target(Turn& turn, Heartbeat& beat);
  [[nodiscard]] GroupResult<> reconcile(Turn& turn, Heartbeat& beat);
  void add_endpoints(Heartbeat& beat) const;
  static void add_statuses(Heartbeat& beat);

  // streams_groups.cc
  // The broker's settings with the group's overrides applied.
  [[nodiscard]] StreamsGroupConfig config_of(std::string_view group_id) const;
  [[nodiscard]] GroupResult<StreamsHeartbeatResult> leave(Turn& turn, const HeartbeatRequest& request);
  [[nodiscard]] std::int32_t session_timeout_ms(std::string_view group_id) const override;
  void remove_member(Turn& turn, StreamsGroup& group, std::string_view member_id) override;
  void delay_first_assignment(Turn& turn, const std::string& group_id, std::int32_t delay_ms);
  void assign_after_delay(Turn& turn, const std::string& group_id);

  std::set<std::string, std::less<>> delayed_;  // groups in their initial rebalance delay
};

}  // namespace dohle::coordinator::streams
