// Membership: heartbeats, assignment, sessions and ShareGroupDescribe.
#include "group/share/share_groups.h"

#include <memory>
#include <utility>

#include <base/log.h>

#include "group/metadata_hash.h"
#include "group/request_text.h"
#include "group/share/share_records.h"
#include "group/share/simple_assignor.h"

namespace dohle::coordinator::share {

using protocol::ErrorCode;

namespace {

// Whether the target assignment covers exactly the assignable partitions of each topic that has any.
bool is_fully_assigned(const ShareGroup& group, const Partitions& assignable) {
  Partitions assigned;
  for (const auto& [member_id, target] : group.targets()) {
    for (const auto& [topic, numbers] : *target) {
      if (assignable.contains(topic)) assigned[topic].insert(numbers.begin(), numbers.end());
    }
  }
  return assigned == assignable;
}

}  // namespace

GroupResult<> check_heartbeat(const HeartbeatRequest& request) {
  if (is_blank(request.member_id.get())) return invalid_request("MemberId can't be empty.");
  if (is_blank(request.group_id.get())) return invalid_request("GroupId can't be empty.");
  if (is_blank(request.rack_id)) return invalid_request("RackId can't be empty.");
  if (request.member_epoch < kLeavingEpoch) return invalid_request("MemberEpoch is invalid.");
  const auto& topics = request.subscribed_topic_names;
  if (request.member_epoch == kJoiningEpoch && (!topics || topics->empty())) {
    return invalid_request("SubscribedTopicNames must be set in first request.");
  }
  return {};
}

// State shared by the steps of one heartbeat. The group does not change until the turn's records are replayed.
struct ShareGroups::Heartbeat {
  const HeartbeatRequest& request;
  std::unique_ptr<ShareGroup> created{};  // stands in for a group that this heartbeat's records create
  ShareGroup* group = nullptr;
  ShareGroup::Ref before{};  // null for a new member
  ShareGroup::Ref after{};
  std::int32_t group_epoch = 0;
  std::int32_t target_epoch = 0;
  ShareGroup::TargetRef target{};
  bool needs_initialization = false;

  [[nodiscard]] bool joins() const { return request.member_epoch == kJoiningEpoch; }
  [[nodiscard]] bool changes_subscription() const { return before == nullptr || before->topics != after->topics; }
  [[nodiscard]] ShareGroup::Members members() const {
    ShareGroup::Members members = group->members();
    members[after->id] = after;
    return members;
  }
};

GroupResult<HeartbeatResult> ShareGroups::heartbeat(Turn& turn, const RequestContext& context,
                                                    const HeartbeatRequest& request) {
  if (request.member_epoch == kLeavingEpoch) return leave(turn, request);
  Heartbeat beat{request};
  DOHLE_TRY(find_member(beat));
  update_member(turn, beat, context);
  update_epoch(turn, beat);
  update_target(turn, beat);
  reconcile(turn, beat);

  const std::string& group_id = beat.group->id();
  const Member& member = *beat.after;
  start_session(turn, group_id, member.id, session_timeout_ms(group_id));
  HeartbeatResult result{.response = {}, .needs_initialization = beat.needs_initialization};
  result.response.member_id = Text(member.id);
  result.response.member_epoch = member.epoch;
  result.response.heartbeat_interval_ms =
      metadata_.overrides(group_id).share_heartbeat_interval_ms.value_or(config_.share.heartbeat_interval_ms);
  // A member sends its subscription again after a failed heartbeat, whose response may have had an assignment.
  if (beat.joins() || request.subscribed_topic_names || member.assigned != beat.before->assigned) {
    add_partition_rows(member.assigned, result.response.assignment.emplace().topic_partitions);
  }
  return result;
}

GroupResult<> ShareGroups::find_member(Heartbeat& beat) const {
  const HeartbeatRequest& request = beat.request;
  const std::string_view group_id = request.group_id;
  beat.group = groups_.find_as<ShareGroup>(group_id);
  if (beat.group == nullptr) {
    if (groups_.find_any(group_id) != nullptr) {
      return refuse(ErrorCode::kGroupIdNotFound, groups_.not_found_message(group_id, GroupType::kShare));
    }
    if (!beat.joins()) return refuse(ErrorCode::kGroupIdNotFound, fmt::format("Share group {} not found.", group_id));
    beat.created = std::make_unique<ShareGroup>(std::string(group_id));
    beat.group = beat.created.get();
  }
  if (auto fits = beat.group->check_capacity(request.member_id, std::nullopt, config_.share.max_size); !fits)
    return fits;
  beat.before = beat.group->find(request.member_id);
  if (beat.before != nullptr) {
    return check_member_epoch(GroupType::kShare, *beat.before, request.member_epoch, [] { return true; });
  }
  if (!beat.joins()) return std::unexpected(beat.group->require(request.member_id, std::nullopt).error());
  log::info("coordinator", "share group {}: member {} joins", group_id, request.member_id.get());
  return {};
}

void ShareGroups::update_member(Turn& turn, Heartbeat& beat, const RequestContext& context) {
  const HeartbeatRequest& request = beat.request;
  beat.after = beat.before;
  if (beat.before != nullptr && !request.rack_id && !request.subscribed_topic_names &&
      beat.before->client_id == context.client_id && beat.before->client_host == context.client_host) {
    return;
  }
  Member member = beat.group->copy_of(request.member_id);
  member.client_id = context.client_id;
  member.client_host = context.client_host;
  if (request.rack_id) member.rack_id = request.rack_id->str();
  if (request.subscribed_topic_names) member.topics = topic_names(*request.subscribed_topic_names);
  if (beat.before != nullptr && member == *beat.before) return;
  turn.add(metadata_record(beat.group->id(), member));
  beat.after = std::make_shared<const Member>(std::move(member));
}

void ShareGroups::update_epoch(Turn& turn, Heartbeat& beat) {
  ShareGroup& group = *beat.group;
  beat.group_epoch = group.epoch();
  const std::int64_t metadata_version = metadata_.topics_changed_at();
  if (!beat.changes_subscription() && group.is_settled(metadata_version)) return;

  const auto topics = subscribed_topics(beat.members());
  beat.needs_initialization = !uninitialized(group, topics, may_retry_initialization_).empty();
  const std::int64_t hash = hash_of_topics(topics, metadata_);
  const bool is_assigned = group.assignment_epoch() >= group.epoch();
  if (beat.changes_subscription() || hash != group.metadata_hash() ||
      (is_assigned && !is_fully_assigned(group, assignable(group, topics)))) {
    beat.group_epoch = epoch_after(group.epoch());
    turn.add(epoch_record(group.id(), beat.group_epoch, hash));
    ++rebalances_;
  } else if (is_assigned && uninitialized(group, topics, /*with_pending=*/true).empty()) {
    group.mark_settled(metadata_version, turn.undo());
  }
}

void ShareGroups::update_target(Turn& turn, Heartbeat& beat) const {
  const ShareGroup& group = *beat.group;
  beat.target_epoch = group.assignment_epoch();
  beat.target = group.target(beat.after->id);
  if (group.assignment_epoch() >= beat.group_epoch) return;
  const std::int32_t interval_ms =
      metadata_.overrides(group.id()).share_assignment_interval_ms.value_or(config_.share.assignment_interval_ms);
  if (group.was_assigned_within(interval_ms, turn.wall_ms())) return;

  const ShareGroup::Members members = beat.members();
  std::vector<Subscriber> subscribers;
  for (const auto& [id, member] : members)
    subscribers.push_back({topic_ids(member->topics, metadata_), group.target(id).get()});
  std::vector<Partitions> targets = assign_simply(subscribers, assignable(group, subscribed_topics(members)));
  auto target = targets.begin();
  for (const auto& [id, member] : members) {
    if (!group.targets().contains(id) || *group.target(id) != *target) turn.add(target_record(group.id(), id, *target));
    if (member == beat.after) beat.target = std::make_shared<const Partitions>(std::move(*target));
    ++target;
  }
  beat.target_epoch = beat.group_epoch;
  turn.add(target_epoch_record(group.id(), beat.target_epoch, turn.wall_ms()));
  log::info("coordinator", "share group {}: assigned epoch {} to {} members", group.id(), beat.target_epoch,
            members.size());
}

void ShareGroups::reconcile(Turn& turn, Heartbeat& beat) const {
  if (beat.after->has_reached(beat.target_epoch) && beat.group_epoch == beat.group->epoch()) return;
  Member member = *beat.after;
  // The target may be older than the subscription.
  const std::set<Uuid> subscribed = topic_ids(member.topics, metadata_);
  member.assigned = *beat.target;
  std::erase_if(member.assigned, [&](const auto& topic) { return !subscribed.contains(topic.first); });
  if (member.epoch != beat.target_epoch) member.previous_epoch = std::exchange(member.epoch, beat.target_epoch);
  if (member == *beat.after) return;
  turn.add(assignment_record(beat.group->id(), member));
  beat.after = std::make_shared<const Member>(std::move(member));
}

GroupResult<HeartbeatResult> ShareGroups::leave(Turn& turn, const HeartbeatRequest& request) {
  DOHLE_ASSIGN(auto* group, groups_.require<ShareGroup>(request.group_id));
  DOHLE_ASSIGN(const auto member, group->require(request.member_id, std::nullopt));
  log::info("coordinator", "share group {}: member {} left", group->id(), member->id);
  remove_member(turn, *group, member->id);
  return HeartbeatResult{.response = {.member_id = member->id, .member_epoch = kLeavingEpoch}};
}

void ShareGroups::remove_member(Turn& turn, ShareGroup& group, std::string_view member_id) {
  ShareGroup::Members others = group.members();
  others.erase(others.find(member_id));
  add_removal_records(group.id(), member_id, turn.records());
  const std::int32_t epoch = epoch_after(group.epoch());
  turn.add(epoch_record(group.id(), epoch, hash_of_topics(subscribed_topics(others), metadata_)));
  // An empty group needs no assignment, and its next member does not wait for the assignment interval.
  if (others.empty()) turn.add(target_epoch_record(group.id(), epoch, 0));
}

std::int32_t ShareGroups::session_timeout_ms(std::string_view group_id) const {
  return metadata_.overrides(group_id).share_session_timeout_ms.value_or(config_.share.session_timeout_ms);
}

void ShareGroups::on_loaded(Turn& turn) {
  ReconciledGroups::on_loaded(turn);
  for (ShareGroup* group : groups_.all_of<ShareGroup>()) {
    group->set_last_state_epoch(group->epoch());
    if (!group->state().initializing.empty() || !group->state().deleting.empty()) may_retry_initialization_ = false;
  }
  if (may_retry_initialization_) return;
  turn.timers().schedule("share-initialize-retry", config_.share.initialize_retry_interval_ms,
                         [this](Turn& /*later*/) { may_retry_initialization_ = true; });
}

std::vector<std::string_view> ShareGroups::subscribed_topics(const ShareGroup::Members& members) {
  std::set<std::string_view> topics;
  for (const auto& [id, member] : members) topics.insert(member->topics.begin(), member->topics.end());
  return {topics.begin(), topics.end()};
}

protocol::ShareGroupDescribeResponse::DescribedGroup ShareGroups::describe(const ShareGroup& group) const {
  protocol::ShareGroupDescribeResponse::DescribedGroup out;
  out.group_id = Text(group.id());
  out.group_state = Text(group.state_name());
  out.group_epoch = group.epoch();
  out.assignment_epoch = group.assignment_epoch();
  out.assignor_name = Text(kSimpleAssignor);
  for (const auto& [id, member] : group.members()) {
    auto& row = out.members.emplace_back();
    row.member_id = Text(id);
    row.rack_id = member->rack_id;
    row.member_epoch = member->epoch;
    row.client_id = Text(member->client_id);
    row.client_host = Text(member->client_host);
    row.subscribed_topic_names.assign(member->topics.begin(), member->topics.end());
    add_named_rows(member->assigned, metadata_, row.assignment.topic_partitions);
  }
  return out;
}

}  // namespace dohle::coordinator::share
