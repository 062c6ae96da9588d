// A group changes its kind while it lives: a classic one when the first member of the consumer protocol joins, a
// consumer group when the last of them goes (KIP-848, group.consumer.migration.policy).
#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/mark.h>

#include "group/consumer/consumer_groups.h"
#include "group/consumer/embedded_protocol.h"
#include "group/record_codec.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

PartitionEpochs with_epoch(const Partitions& partitions, std::int32_t epoch) {
  PartitionEpochs out;
  for (const auto& [topic, numbers] : partitions) {
    for (const std::int32_t partition : numbers) out[topic].emplace(partition, epoch);
  }
  return out;
}

std::unexpected<GroupError> not_upgraded(std::string_view group, std::string_view why) {
  return refuse(ErrorCode::kGroupIdNotFound,
                fmt::format("Cannot upgrade classic group {} to consumer group because {}", group, why));
}

}  // namespace

GroupResult<> ConsumerGroups::upgrade(ClassicGroup& classic, Change& change) const {
  const std::string& id = classic.id();
  if (!config_.consumer.may_upgrade) return not_upgraded(id, "online upgrade is disabled.");
  if (!classic.uses_consumer_protocol()) {
    return not_upgraded(id, "the group does not use the consumer embedded protocol.");
  }
  if (classic.members().size() > static_cast<std::size_t>(config_.consumer.max_size)) {
    return not_upgraded(id, "the group size exceeds the consumer group maximum size.");
  }
  UndoLog none;
  none.set_recording(false);
  auto group = std::make_unique<ConsumerGroup>(id);
  const std::int32_t generation = classic.generation();
  const std::string protocol = classic.protocol_name() ? *classic.protocol_name() : classic.select_protocol();
  for (const auto& [member_id, from] : classic.members()) {
    const ByteVector* metadata = from.metadata(protocol);
    const auto subscription = read_subscription(metadata == nullptr ? Bytes() : Bytes(*metadata), metadata_);
    const auto assigned = read_assignment(from.assignment, metadata_);
    if (!subscription || (!assigned && assigned.error().code != Errc::kUnsupported)) {
      return not_upgraded(id, "the embedded consumer protocol is malformed.");
    }
    if (!assigned) {
      return not_upgraded(id,
                          "an unsupported custom assignor is in use. Please refer to the documentation or switch to a "
                          "default assignor before re-attempting the upgrade.");
    }
    ConsumerMember member;
    member.id = member_id;
    member.epoch = member.previous_epoch = generation;
    member.instance_id = from.instance_id;
    member.rack_id = subscription->rack;
    member.rebalance_timeout_ms = from.rebalance_timeout_ms;
    member.client_id = from.client_id;
    member.client_host = from.client_host;
    member.topics = SharedTopicNames(subscription->topics);
    member.assigned = with_epoch(*assigned, generation);
    member.classic = ClassicSide{from.session_timeout_ms, from.protocols};
    group->put_target(member_id, std::make_shared<const Partitions>(*assigned), none);
    group->put_member(std::move(member), none);
  }
  group->set_epoch(generation, metadata_hash(group->subscriptions(), metadata_), none);
  group->set_assignment_epoch(generation, 0, none);
  change.records.push_back(group_tombstone(id));
  add_group_records(*group, change.records);
  change.made = std::move(group);
  change.upgraded = &classic;
  DOHLE_MARK("coordinator.group_upgraded");
  return {};
}

bool ConsumerGroups::may_downgrade(const ConsumerGroup& group, const std::vector<MemberRef>& leaving,
                                   std::size_t joining) const {
  const auto classic = static_cast<std::size_t>(
      std::ranges::count_if(leaving, [](const MemberRef& member) { return member->classic.has_value(); }));
  const std::size_t left = group.members().size() - leaving.size();
  return group.classic_members() - classic == left && left + joining > 0 && config_.consumer.may_downgrade &&
         left + joining <= static_cast<std::size_t>(config_.max_size);
}

std::unique_ptr<ClassicGroup> ConsumerGroups::to_classic(const Turn& turn, const ConsumerGroup& group,
                                                         const std::vector<MemberRef>& leaving,
                                                         const ConsumerMember* joining) const {
  auto classic = std::make_unique<ClassicGroup>(group.id(), true, group.epoch(), std::string(kConsumerProtocolType),
                                                std::nullopt, std::nullopt, turn.wall_ms());
  const auto add = [&](const ConsumerMember& member) {
    return classic->add({.id = member.id,
                         .instance_id = member.instance_id,
                         .client_id = member.client_id,
                         .client_host = member.client_host,
                         .rebalance_timeout_ms = member.rebalance_timeout_ms,
                         .session_timeout_ms = member.classic->session_timeout_ms,
                         .protocol_type = std::string(kConsumerProtocolType),
                         .protocols = member.classic->protocols});
  };
  for (const auto& [id, member] : group.members()) {
    if (std::ranges::find(leaving, member) != leaving.end()) continue;
    if (!add(*member)) return nullptr;
  }
  if (joining != nullptr && !add(*joining)) return nullptr;
  // What a log says may have nothing in common.
  if (!classic->supports(kConsumerProtocolType, classic->members().begin()->second.protocols)) return nullptr;
  classic->choose_protocol();
  for (auto& [id, member] : classic->members()) {
    const ConsumerMember* source = joining != nullptr && id == joining->id ? joining : group.find(id).get();
    auto assignment =
        write_assignment(*group.target_of(*source), *member.metadata(*classic->protocol_name()), metadata_);
    if (!assignment) return nullptr;
    member.assignment = std::move(*assignment);
  }
  return classic;
}

void ConsumerGroups::downgrade(Turn& turn, ConsumerGroup& group, std::unique_ptr<ClassicGroup> classic,
                               const ConsumerMember* joining, const std::optional<std::string>& rebalance_reason) {
  DOHLE_MARK("coordinator.group_downgraded");
  log::info("coordinator", "group {}: converted from a consumer group to a classic group", group.id());
  std::vector<std::string> members = map_keys(group.members());
  const MemberRef replaced = joining == nullptr ? nullptr : group.find_static(*joining->instance_id);
  if (replaced != nullptr) std::ranges::replace(members, replaced->id, joining->id);
  add_group_tombstones(group, members, turn.records());
  turn.add(group_record(*classic));
  for (const auto& [id, member] : group.members()) cancel_timers(turn, group.id(), id);
  classic_.adopt(turn, std::move(classic), rebalance_reason);
  turn.already_applied();
}

}  // namespace dohle::coordinator
