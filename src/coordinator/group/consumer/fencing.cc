// How members go: by themselves, or because they are not heard any more or do not give up what they shall.
#include <utility>

#include "group/consumer/consumer_groups.h"

namespace dohle::coordinator {
namespace {

constexpr std::string_view kRejoin = "consumer-rejoin";
constexpr std::string_view kSync = "consumer-sync";

}  // namespace

std::int32_t ConsumerGroups::session_timeout_ms(std::string_view group_id) const {
  return metadata_.overrides(group_id).consumer_session_timeout_ms.value_or(config_.consumer.session_timeout_ms);
}

void ConsumerGroups::expect_rejoin(Turn& turn, const std::string& group_id, const ConsumerMember& member) {
  const std::string key = member_timer_key(kRejoin, group_id, member.id);
  // It is told with each heartbeat; the time counts from the first.
  if (!rejoining_.insert(key).second) return;
  schedule_removal(turn, key, member.rebalance_timeout_ms, [this, key, group_id, member_id = member.id](Turn& later) {
    rejoining_.erase(key);
    later.undo().push([this, key] { rejoining_.insert(key); });  // the timer runs again then
    expire(later, group_id, member_id, "it did not rejoin within the rebalance timeout");
  });
}

void ConsumerGroups::has_rejoined(Turn& turn, const std::string& group_id, const std::string& member_id) {
  const std::string key = member_timer_key(kRejoin, group_id, member_id);
  if (rejoining_.erase(key) > 0) turn.timers().cancel(key);
}

void ConsumerGroups::expect_sync(Turn& turn, const std::string& group_id, const std::string& member_id,
                                 std::int32_t timeout_ms) {
  schedule_removal(turn, member_timer_key(kSync, group_id, member_id), timeout_ms, [this, group_id, member_id](Turn& later) {
    expire(later, group_id, member_id, "it did not send SyncGroup in time");
  });
}

void ConsumerGroups::has_synced(Turn& turn, const std::string& group_id, const std::string& member_id) {
  turn.timers().cancel(member_timer_key(kSync, group_id, member_id));
}

// The session and revocation timers keep running: the member is back if its removal cannot be written, and if it is
// gone they do nothing.
void ConsumerGroups::cancel_timers(Turn& turn, const std::string& group_id, const std::string& member_id) {
  has_rejoined(turn, group_id, member_id);
  has_synced(turn, group_id, member_id);
}

void ConsumerGroups::remove_member(Turn& turn, ConsumerGroup& group, std::string_view member_id) {
  remove_members(turn, group, {group.find(member_id)});
}

void ConsumerGroups::remove_members(Turn& turn, ConsumerGroup& group, const std::vector<MemberRef>& members) {
  if (members.empty()) return;
  if (may_downgrade(group, members)) {
    if (auto classic = to_classic(turn, group, members, nullptr)) {
      downgrade(turn, group, std::move(classic), nullptr, "members of the consumer protocol are gone");
      return;
    }
  }
  Subscriptions left = group.subscriptions();
  for (const auto& member : members) {
    add_member_tombstones(group.id(), member->id, turn.records());
    left.count(*member, -1);
  }
  for (const auto& [pattern, resolved] : group.patterns()) {
    if (left.patterns.contains(pattern)) continue;
    turn.add(pattern_tombstone(group.id(), pattern));
    left.count(resolved, -1);
  }
  const std::int32_t epoch = epoch_after(group.epoch());
  turn.add(epoch_record(group.id(), epoch, metadata_hash(left, metadata_)));
  // An empty group needs no assignment, and whoever comes next does not wait for one.
  if (group.members().size() == members.size()) turn.add(assignment_epoch_record(group.id(), epoch, 0));
  for (const auto& member : members) cancel_timers(turn, group.id(), member->id);
}

}  // namespace dohle::coordinator
