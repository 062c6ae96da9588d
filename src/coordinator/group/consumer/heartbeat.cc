// ConsumerGroupHeartbeat: members join, tell what they want and have, and leave.
#include <algorithm>
#include <utility>

#include <base/log.h>

#include "group/consumer/consumer_groups.h"
#include "group/record_codec.h"

namespace dohle::coordinator {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;
using protocol::ErrorCode;

namespace {

std::optional<Partitions> owned_by(const ConsumerGroupHeartbeatRequest& request) {
  if (!request.topic_partitions) return std::nullopt;
  Partitions out = partitions_of(*request.topic_partitions);
  std::erase_if(out, [](const auto& topic) { return topic.second.empty(); });
  return out;
}

bool is_part_of(const Partitions& some, const PartitionEpochs& all) {
  return std::ranges::all_of(some, [&](const auto& topic) {
    return std::ranges::all_of(topic.second,
                               [&](std::int32_t partition) { return holds(all, topic.first, partition); });
  });
}

// As most heartbeats do.
bool says_nothing_new(const ConsumerMember& member, const RequestContext& context,
                      const ConsumerGroupHeartbeatRequest& request) {
  return !request.rack_id && request.rebalance_timeout_ms == -1 && !request.subscribed_topic_names &&
         !request.subscribed_topic_regex && !request.server_assignor && !member.classic &&
         (!request.instance_id || member.instance_id == request.instance_id->get()) &&
         member.client_id == context.client_id && member.client_host == context.client_host;
}

// The same member when nothing changes.
MemberRef updated(const MemberRef& before, const RequestContext& context,
                  const ConsumerGroupHeartbeatRequest& request) {
  if (says_nothing_new(*before, context, request)) return before;
  ConsumerMember after = *before;
  if (request.instance_id) after.instance_id = request.instance_id->str();
  if (request.rack_id) after.rack_id = request.rack_id->str();
  if (request.rebalance_timeout_ms != -1) after.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.server_assignor) after.assignor = request.server_assignor->str();
  if (request.subscribed_topic_names) after.topics = SharedTopicNames(topic_names(*request.subscribed_topic_names));
  if (request.subscribed_topic_regex) after.pattern = request.subscribed_topic_regex->str();
  after.client_id = context.client_id;
  after.client_host = context.client_host;
  after.classic.reset();
  return after == *before ? before : std::make_shared<const ConsumerMember>(std::move(after));
}

}  // namespace

GroupResult<ConsumerGroupHeartbeatResponse> ConsumerGroups::heartbeat(Turn& turn, const RequestContext& context,
                                                                      const ConsumerGroupHeartbeatRequest& request) {
  if (request.member_epoch == kLeavingEpoch || request.member_epoch == kStaticLeavingEpoch) return leave(turn, request);
  const bool joins = request.member_epoch == kJoiningEpoch;
  const auto owned = owned_by(request);
  Change change;
  DOHLE_TRY(open(request.group_id, joins, change));
  const std::optional<std::string_view> instance_id = request.instance_id;
  DOHLE_TRY(change.group->check_capacity(request.member_id, instance_id, config_.consumer.max_size));
  const std::string member_id = request.member_id.empty() ? random_.uuid().to_string() : request.member_id.str();
  const Identity identity{member_id, instance_id, joins, false, request.member_epoch, &owned};
  DOHLE_TRY(find_member(identity, change));
  change.after = updated(change.before, context, request);
  const MemberRef asked = change.after;

  bool changed = note_member(change);
  DOHLE_ASSIGN(const auto pattern, update_pattern(turn, context, change));
  const bool subscription_changed = changed || pattern != PatternChange::kNone;
  changed |= pattern == PatternChange::kResolved;
  if (asked->assignor != change.before->assignor) {
    const std::string& usual = config_.consumer.assignors.front();
    changed |= change.group->wanted_assignor(nullptr, nullptr).value_or(usual) !=
               change.group->wanted_assignor(change.before.get(), asked.get()).value_or(usual);
  }
  const Target target = update_target(turn, change, next_epoch(turn, change, changed));
  DOHLE_TRY(reconcile(turn, change, target, subscription_changed, owned));
  finish(turn, change);
  const std::string group_id = request.group_id.str();
  start_session(turn, group_id, member_id, session_timeout_ms(group_id));

  ConsumerGroupHeartbeatResponse response;
  response.member_id = Text(member_id);
  response.member_epoch = change.after->epoch;
  response.heartbeat_interval_ms =
      metadata_.overrides(group_id).consumer_heartbeat_interval_ms.value_or(config_.consumer.heartbeat_interval_ms);
  // Who tells everything about itself has lost its connection, and may have missed its assignment.
  const bool tells_all =
      request.rebalance_timeout_ms != -1 && owned && (request.subscribed_topic_names || request.subscribed_topic_regex);
  if (joins || tells_all || change.after->assigned != change.before->assigned) {
    add_partition_rows(without_epochs(change.after->assigned), response.assignment.emplace().topic_partitions);
  }
  return response;
}

GroupResult<> ConsumerGroups::open(std::string_view group_id, bool joins, Change& change) {
  change.group = groups_.find_as<ConsumerGroup>(group_id);
  if (change.group != nullptr) return {};
  ClassicGroup* classic = groups_.find(group_id);
  const bool exists = groups_.find_any(group_id) != nullptr;
  if (!joins || (exists && classic == nullptr)) {
    return refuse(ErrorCode::kGroupIdNotFound, exists ? fmt::format("Group {} is not a consumer group.", group_id)
                                                      : fmt::format("Consumer group {} not found.", group_id));
  }
  if (classic != nullptr && !classic->is(GroupState::kEmpty)) {
    if (auto done = upgrade(*classic, change); !done) return done;
  } else {
    if (classic != nullptr) change.records.push_back(group_tombstone(group_id));
    change.made = std::make_unique<ConsumerGroup>(std::string(group_id));
  }
  change.group = change.made.get();
  return {};
}

GroupResult<> ConsumerGroups::find_member(const Identity& identity, Change& change) const {
  const ConsumerGroup& group = *change.group;
  if (!identity.joins) {
    DOHLE_ASSIGN(change.before, group.require(identity.id, identity.instance_id));
    if (identity.classic) return {};
    return check_member_epoch(GroupType::kConsumer, *change.before, identity.epoch,
                              [&] { return *identity.owned && is_part_of(**identity.owned, change.before->assigned); });
  }
  const MemberRef existing = identity.instance_id ? group.find_static(*identity.instance_id) : nullptr;
  if (existing == nullptr) {
    change.before = group.find(identity.id);
    if (change.before != nullptr) return {};
    change.before = std::make_shared<const ConsumerMember>(ConsumerMember{.id = identity.id});
    log::info("coordinator", "group {}: member {} joins", group.id(), identity.id);
    return {};
  }
  if (!identity.classic && !existing->classic) DOHLE_TRY(check_instance_released(*existing, identity.id));
  ConsumerMember member = *existing;
  member.id = identity.id;
  member.epoch = member.previous_epoch = 0;
  log::info("coordinator", "group {}: static member {} rejoins as {} in place of {}", group.id(), *identity.instance_id,
            identity.id, existing->id);
  add_member_tombstones(group.id(), existing->id, change.records);
  change.records.push_back(member_record(group.id(), member));
  change.records.push_back(target_record(group.id(), member.id, *group.target_of(*existing)));
  change.records.push_back(current_assignment_record(group.id(), member));
  change.before = std::make_shared<const ConsumerMember>(std::move(member));
  return {};
}

bool ConsumerGroups::note_member(Change& change) {
  if (change.after == change.before) return false;
  change.records.push_back(member_record(change.group->id(), *change.after));
  return change.after->topics != change.before->topics;
}

void ConsumerGroups::finish(Turn& turn, Change& change) {
  for (auto& record : change.records) turn.add(std::move(record));
  if (change.upgraded == nullptr) return;
  const std::string& id = change.group->id();
  log::info("coordinator", "group {}: converted from a classic group to a consumer group", id);
  change.upgraded->fail_all_parked(ErrorCode::kRebalanceInProgress);
  for (const auto& [member, ref] : change.group->members()) {
    start_session(turn, id, member, ref->classic->session_timeout_ms);
  }
}

GroupResult<ConsumerGroupHeartbeatResponse> ConsumerGroups::leave(Turn& turn,
                                                                  const ConsumerGroupHeartbeatRequest& request) {
  DOHLE_ASSIGN(auto* group, groups_.require<ConsumerGroup>(request.group_id));
  ConsumerGroupHeartbeatResponse response;
  response.member_id = Text(request.member_id.str());
  response.member_epoch = request.member_epoch;
  DOHLE_ASSIGN(const MemberRef member, group->require(request.member_id, request.instance_id));
  if (request.member_epoch != kStaticLeavingEpoch || !request.instance_id) {
    log::info("coordinator", "group {}: member {} leaves", group->id(), member->id);
    remove_members(turn, *group, {member});
    return response;
  }
  // It keeps its place, and its session goes on: who comes back in time finds its partitions.
  log::info("coordinator", "group {}: static member {} leaves temporarily", group->id(), member->id);
  ConsumerMember away = *member;
  away.epoch = kStaticLeavingEpoch;
  away.revoking.clear();
  for (auto& [topic, epochs] : away.assigned) {
    for (auto& [partition, epoch] : epochs) epoch = 0;
  }
  turn.add(current_assignment_record(group->id(), away));
  return response;
}

}  // namespace dohle::coordinator
