// Settings, timers, and the removal of members.
#include "group/streams/streams_groups.h"

#include <base/log.h>

#include "group/streams/streams_records.h"
#include "group/streams/target_assignment.h"

namespace dohle::coordinator::streams {

void StreamsGroups::remove_member(Turn& turn, StreamsGroup& group, std::string_view member_id) {
  add_removal_records(group.id(), member_id, turn.records());
  const std::int32_t epoch = epoch_after(group.epoch());
  turn.add(epoch_record(group.id(), epoch, group.metadata_hash(), group.details()));
  // An empty group needs no assignment, and its next member does not wait for the assignment interval.
  if (group.members().size() == 1) turn.add(target_epoch_record(group.id(), epoch, 0));
}

std::int32_t StreamsGroups::session_timeout_ms(std::string_view group_id) const {
  return config_of(group_id).session_timeout_ms;
}

StreamsGroupConfig StreamsGroups::config_of(std::string_view group_id) const {
  const GroupOverrides overrides = metadata_.overrides(group_id);
  StreamsGroupConfig config = config_.streams;
  const auto set = [](auto& setting, const auto& value) {
    if (value) setting = *value;
  };
  set(config.session_timeout_ms, overrides.streams_session_timeout_ms);
  set(config.heartbeat_interval_ms, overrides.streams_heartbeat_interval_ms);
  set(config.assignment_interval_ms, overrides.streams_assignment_interval_ms);
  set(config.initial_rebalance_delay_ms, overrides.streams_initial_rebalance_delay_ms);
  set(config.standby_replicas, overrides.streams_standby_replicas);
  set(config.task_offset_interval_ms, overrides.streams_task_offset_interval_ms);
  set(config.acceptable_recovery_lag, overrides.streams_acceptable_recovery_lag);
  set(config.rack_aware_tags, overrides.streams_rack_aware_tags);
  return config;
}

GroupResult<StreamsHeartbeatResult> StreamsGroups::leave(Turn& turn, const HeartbeatRequest& request) {
  DOHLE_ASSIGN(auto* group, groups_.require<StreamsGroup>(request.group_id));
  // A member that has been fenced may still shut the application down.
  if (request.shutdown_application && !group->is_empty() && !group->soft().shutdown_requested_by) {
    group->soft().shutdown_requested_by = request.member_id.str();
  }
  DOHLE_ASSIGN(const auto member, group->require(request.member_id, request.instance_id));
  if (request.member_epoch == kStaticLeavingEpoch) {
    log::info("coordinator", "streams group {}: static member {} left temporarily", group->id(), member->id);
    // It keeps its tasks until its session expires. Its successor starts at epoch 0 and may commit for them at once.
    Member away = *member;
    away.epoch = kStaticLeavingEpoch;
    away.revoking.clear();
    for (auto& [task, holding] : away.assigned) holding.since_epoch = 0;
    turn.add(assignment_record(group->id(), away));
  } else {
    log::info("coordinator", "streams group {}: member {} left", group->id(), member->id);
    remove_member(turn, *group, member->id);
  }
  return StreamsHeartbeatResult{.response = {.member_id = member->id, .member_epoch = request.member_epoch}};
}

void StreamsGroups::delay_first_assignment(Turn& turn, const std::string& group_id, std::int32_t delay_ms) {
  if (delay_ms <= 0 || !delayed_.insert(group_id).second) return;
  schedule_with_retry(turn.timers(), member_timer_key("streams-initial-delay", group_id, ""), delay_ms,
                      [this, group_id](Turn& later) { assign_after_delay(later, group_id); });
}

void StreamsGroups::assign_after_delay(Turn& turn, const std::string& group_id) {
  delayed_.erase(group_id);
  const auto* group = groups_.find_as<StreamsGroup>(group_id);
  if (group == nullptr || group->is_empty() || group->assignment_epoch() >= group->epoch()) return;
  // Without a configuration that matches the group epoch, the next heartbeat computes the assignment.
  const auto& configured = group->soft().configured;
  if (configured == nullptr || configured->metadata_hash != group->metadata_hash()) return;
  const TargetAssignment assignment{*group, *group->topology(), *configured, config_of(group_id).standby_replicas};
  assignment.compute(group->epoch(), turn.wall_ms(), turn.records());
}

}  // namespace dohle::coordinator::streams
