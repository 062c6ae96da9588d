// StreamsGroups: decides StreamsGroupHeartbeat and StreamsGroupDescribe (KIP-1071). Sans-I/O: time comes with the turn,
// records and timers leave with it. Model: Kafka's GroupMetadataManager.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <coordinator/core/turn.h>
#include <coordinator/group/group_config.h>
#include <coordinator/group/metadata_view.h>
#include <coordinator/group/request_context.h>
#include <coordinator/group/streams_results.h>

#include "group/group_error.h"
#include "group/group_map.h"
#include "group/member_timers.h"
#include "group/streams/heartbeat_request.h"
#include "group/streams/streams_group.h"

namespace dohle::coordinator::streams {

class StreamsGroups {
 public:
  // The arguments must outlive this object.
  StreamsGroups(GroupMap& groups, const StreamsGroupConfig& config, const MetadataView& metadata);

  // The request must have passed check_heartbeat(). After an error the turn has no records.
  [[nodiscard]] GroupResult<StreamsHeartbeatResult> heartbeat(Turn& turn, const RequestContext& context,
                                                              const HeartbeatRequest& request);
  [[nodiscard]] static DescribedStreamsGroups::value_type describe(const StreamsGroup& group);

  // Starts the timers of all members.
  void on_loaded(Turn& turn);
  // The number of group epochs that heartbeats have started.
  [[nodiscard]] std::uint64_t rebalances() const { return rebalances_; }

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
  void expire(Turn& turn, const std::string& group_id, const std::string& member_id, std::string_view reason);
  void delay_first_assignment(Turn& turn, const std::string& group_id, std::int32_t delay_ms);
  void assign_after_delay(Turn& turn, const std::string& group_id);

  GroupMap& groups_;
  const StreamsGroupConfig& config_;
  const MetadataView& metadata_;
  MemberTimers timers_;
  std::set<std::string, std::less<>> delayed_;  // groups in their initial rebalance delay
  std::uint64_t rebalances_ = 0;
};

}  // namespace dohle::coordinator::streams
