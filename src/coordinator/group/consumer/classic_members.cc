// Members that speak the classic protocol in a consumer group: what they ask for is translated. Their generation is
// their member epoch; a rebalance is for each of them to join again, at its own time.
#include <algorithm>
#include <memory>
#include <utility>

#include <base/log.h>
#include <coordinator/core/partition_runtime.h>

#include "group/consumer/consumer_groups.h"
#include "group/consumer/embedded_protocol.h"
#include "group/request_text.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

constexpr std::int16_t kFirstVersionWithKnownIds = 4;

// The sender of a SyncGroup or Heartbeat request.
GroupResult<MemberRef> classic_member(const ConsumerGroup& group, const auto& request) {
  DOHLE_ASSIGN(MemberRef member, group.require(request.member_id, request.group_instance_id));
  if (!member->classic) return refuse(ErrorCode::kUnknownMemberId);
  if (member->epoch != request.generation_id) return refuse(ErrorCode::kIllegalGeneration);
  return member;
}

MemberRef updated(const MemberRef& before, const RequestContext& context, const protocol::JoinGroupRequest& request,
                  std::vector<MemberProtocol> protocols, const ClassicSubscription& subscription) {
  ConsumerMember after = *before;
  if (request.group_instance_id) after.instance_id = request.group_instance_id->str();
  if (subscription.rack) after.rack_id = subscription.rack;
  if (request.rebalance_timeout_ms != -1) after.rebalance_timeout_ms = request.rebalance_timeout_ms;
  after.topics = SharedTopicNames(subscription.topics);
  after.pattern.clear();
  after.client_id = context.client_id;
  after.client_host = context.client_host;
  after.classic = ClassicSide{request.session_timeout_ms, std::move(protocols)};
  return after == *before ? before : std::make_shared<const ConsumerMember>(std::move(after));
}

}  // namespace

void ConsumerGroups::join(Turn& turn, ConsumerGroup& group, const RequestContext& context,
                          const protocol::JoinGroupRequest& request, JoinReply reply) {
  auto joined = join_member(turn, group, context, request);
  if (!joined) {
    reply(join_error("", joined.error().code));
    return;
  }
  if (joined->needs_id) {
    reply(join_error(joined->member_id, ErrorCode::kMemberIdRequired));
    return;
  }
  // Not only in the outcome: records that time out may still be committed, and then the member needs a session.
  if (!joined->downgraded) start_session(turn, group.id(), joined->member_id, request.session_timeout_ms);
  turn.on_outcome([this, group_id = group.id(), session_ms = request.session_timeout_ms,
                   rebalance_ms = request.rebalance_timeout_ms, joined = std::move(*joined),
                   answer = std::make_shared<JoinReply>(std::move(reply))](Turn& later, ErrorCode error) {
    if (error != ErrorCode::kNone) return (*answer)(join_error("", operation_error(error)));
    if (!joined.downgraded) {
      has_rejoined(later, group_id, joined.member_id);
      start_session(later, group_id, joined.member_id, session_ms);
      expect_sync(later, group_id, joined.member_id, rebalance_ms);
    }
    // Nobody leads: the assignment is the coordinator's.
    protocol::JoinGroupResponse response;
    response.member_id = Text(joined.member_id);
    response.generation_id = joined.generation;
    response.protocol_type = Text(kConsumerProtocolType);
    response.protocol_name = Text(joined.protocol);
    (*answer)(std::move(response));
  });
}

GroupResult<ConsumerGroups::Joined> ConsumerGroups::join_member(Turn& turn, ConsumerGroup& group,
                                                                const RequestContext& context,
                                                                const protocol::JoinGroupRequest& request) {
  if (!config_.consumer.may_upgrade && !config_.consumer.may_downgrade) {
    return refuse(ErrorCode::kInconsistentGroupProtocol);
  }
  const bool is_new = request.member_id.empty();
  const std::optional<std::string_view> instance_id = request.group_instance_id;
  const std::string member_id = is_new ? random_.uuid().to_string() : request.member_id.str();
  DOHLE_TRY(group.check_capacity(member_id, instance_id, config_.consumer.max_size));
  auto protocols = protocols_of(request.protocols);
  if (!group.supports(request.protocol_type, protocols)) return refuse(ErrorCode::kInconsistentGroupProtocol);
  if (is_new && !instance_id && context.api_version >= kFirstVersionWithKnownIds) {
    return Joined{.member_id = member_id, .needs_id = true};
  }
  const auto subscription = read_subscription(protocols.front().metadata, metadata_);
  if (!subscription) return refuse(ErrorCode::kInconsistentGroupProtocol);

  Change change;
  change.group = &group;
  const Identity identity{member_id, instance_id, !instance_id || is_new, true, 0, nullptr};
  DOHLE_TRY(find_member(identity, change));
  // The last member of the consumer protocol may go with this one, which takes its place.
  const MemberRef replaced = instance_id ? group.find_static(*instance_id) : nullptr;
  const bool downgrades = replaced != nullptr && !replaced->classic && may_downgrade(group, {replaced}, 1);
  change.after = updated(change.before, context, request, std::move(protocols), *subscription);

  bool changed = note_member(change);
  DOHLE_ASSIGN(const auto pattern, update_pattern(turn, context, change));
  changed |= pattern != PatternChange::kNone;
  const std::int32_t epoch = next_epoch(turn, change, changed);
  const bool stale = downgrades && group.assignment_epoch() < epoch;
  if (!stale) {
    const Target target = downgrades ? Target{group.assignment_epoch(), group.target_of(*change.after)}
                                     : update_target(turn, change, epoch);
    DOHLE_TRY(reconcile(turn, change, target, changed, subscription->owned));
  }
  finish(turn, change);
  const ConsumerMember& member = *change.after;
  Joined joined{.member_id = member.id, .generation = member.epoch, .protocol = member.classic->protocols.front().name};
  if (downgrades) {
    if (auto classic = to_classic(turn, group, {replaced}, &member)) {
      joined.downgraded = true;
      downgrade(turn, group, std::move(classic), &member,
                stale ? std::optional<std::string>("its assignment is stale") : std::nullopt);
    }
  }
  return joined;
}

void ConsumerGroups::sync(Turn& turn, const ConsumerGroup& group, const protocol::SyncGroupRequest& request,
                          SyncReply reply) {
  const auto found = classic_member(group, request);
  if (!found) return reply(sync_error(found.error().code));
  const ConsumerMember& member = **found;
  const MemberProtocol& protocol = member.classic->protocols.front();
  if ((request.protocol_type && request.protocol_type->get() != kConsumerProtocolType) ||
      (request.protocol_name && request.protocol_name->get() != protocol.name)) {
    return reply(sync_error(ErrorCode::kInconsistentGroupProtocol));
  }
  if (group.assignment_epoch() > member.epoch && member.state != MemberState::kUnrevokedPartitions) {
    expect_rejoin(turn, group.id(), member);
    return reply(sync_error(ErrorCode::kRebalanceInProgress));
  }
  auto assignment = write_assignment(without_epochs(member.assigned), protocol.metadata, metadata_);
  if (!assignment) return reply(sync_error(ErrorCode::kUnknownServerError));
  protocol::SyncGroupResponse response;
  response.protocol_type = optional_string(request.protocol_type);
  response.protocol_name = optional_string(request.protocol_name);
  response.assignment = Blob(std::move(*assignment));
  turn.on_outcome([this, group_id = group.id(), member_id = member.id, session_ms = member.classic->session_timeout_ms,
                   response = std::move(response),
                   answer = std::make_shared<SyncReply>(std::move(reply))](Turn& later, ErrorCode error) {
    if (error != ErrorCode::kNone) return (*answer)(sync_error(operation_error(error)));
    has_synced(later, group_id, member_id);
    start_session(later, group_id, member_id, session_ms);
    (*answer)(response);
  });
}

ErrorCode ConsumerGroups::heartbeat(Turn& turn, const ConsumerGroup& group, const protocol::HeartbeatRequest& request) {
  const auto found = classic_member(group, request);
  if (!found) return found.error().code;
  const ConsumerMember& member = **found;
  start_session(turn, group.id(), member.id, member.classic->session_timeout_ms);
  const auto can_get_more = [&] {
    const Partitions& target = *group.target_of(member);
    return std::ranges::none_of(target, [&](const auto& topic) {
      return std::ranges::any_of(topic.second, [&](std::int32_t partition) {
        return !holds(member.assigned, topic.first, partition) && group.is_owned(topic.first, partition);
      });
    });
  };
  const bool must_rejoin = member.epoch < group.assignment_epoch() ||
                           member.state == MemberState::kUnrevokedPartitions ||
                           (member.state == MemberState::kUnreleasedPartitions && can_get_more());
  if (!must_rejoin) return ErrorCode::kNone;
  expect_rejoin(turn, group.id(), member);
  return ErrorCode::kRebalanceInProgress;
}

void ConsumerGroups::leave(Turn& turn, ConsumerGroup& group, const protocol::LeaveGroupRequest& request,
                           protocol::LeaveGroupResponse& response) {
  std::vector<MemberRef> leaving;
  for (const auto& row : request.members) {
    const MemberRef member =
        row.group_instance_id ? group.find_static(*row.group_instance_id) : group.find(row.member_id);
    ErrorCode error = ErrorCode::kNone;
    if (member == nullptr) {
      error = ErrorCode::kUnknownMemberId;
    } else if (row.group_instance_id && !row.member_id.empty() && member->id != row.member_id.get()) {
      error = ErrorCode::kFencedInstanceId;
    } else if (std::ranges::find(leaving, member) == leaving.end()) {
      log::info("coordinator", "group {}: member {} leaves", group.id(), member->id);
      leaving.push_back(member);
    }
    response.members.push_back({row.member_id.str(), optional_string(row.group_instance_id), number(error)});
  }
  remove_members(turn, group, leaving);
}

}  // namespace dohle::coordinator
