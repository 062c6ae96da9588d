// ReconciledGroups: the base of the decision logic for consumer, share and streams groups. It fences members by timer.
// The timers are not cancelled when a member leaves: that may be undone, and a timer without a member has no effect.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/log.h>
#include <base/mark.h>
#include <coordinator/group/group_config.h>
#include <coordinator/group/metadata_view.h>
#include <coordinator/group/request_context.h>

#include "group/group_map.h"
#include "group/member_timers.h"

namespace dohle::coordinator {

template <typename G>
class ReconciledGroups {
 public:
  // The arguments must outlive this object.
  ReconciledGroups(GroupMap& groups, const GroupConfig& config, const MetadataView& metadata)
      : groups_(groups), config_(config), metadata_(metadata) {}
  virtual ~ReconciledGroups() = default;

  // Starts the timers of all members.
  virtual void on_loaded(Turn& turn) {
    for (const G* group : groups_.all_of<G>()) {
      const std::int32_t timeout_ms = session_timeout_ms(group->id());
      for (const auto& [id, member] : group->members()) {
        start_session(turn, group->id(), id, timeout_ms);
        if constexpr (requires { member->is_revoking(); }) {
          if (member->is_revoking() && !group->is_classic(*member)) start_revocation(turn, group->id(), *member);
        }
      }
    }
  }
  // The number of group epochs that heartbeats have started.
  [[nodiscard]] std::uint64_t rebalances() const { return rebalances_; }

 protected:
  [[nodiscard]] virtual std::int32_t session_timeout_ms(std::string_view group_id) const = 0;
  virtual void remove_member(Turn& turn, G& group, std::string_view member_id) = 0;

  // Removes the member, if it still exists.
  void expire(Turn& turn, const std::string& group_id, const std::string& member_id, std::string_view reason) {
    G* group = groups_.find_as<G>(group_id);
    if (group == nullptr || group->find(member_id) == nullptr) return;
    log::info("coordinator", "{} group {}: removed member {}: {}", to_string(G::kType), group_id, member_id, reason);
    remove_member(turn, *group, member_id);
  }

  // Both restart a running timer.
  void start_session(Turn& turn, const std::string& group_id, const std::string& id, std::int32_t timeout_ms) {
    schedule_removal(turn, member_timer_key(session_, group_id, id), timeout_ms, [this, group_id, id](Turn& later) {
      DOHLE_MARK("coordinator.consumer_session_expired");
      expire(later, group_id, id, "no heartbeat within its session timeout");
    });
  }
  void start_revocation(Turn& turn, const std::string& group_id, const auto& member) {
    const auto on_timeout = [this, group_id, id = member.id, epoch = member.epoch](Turn& later) {
      const G* group = groups_.find_as<G>(group_id);
      const auto found = group == nullptr ? nullptr : group->find(id);
      if (found == nullptr || found->epoch != epoch || !found->is_revoking()) return;
      DOHLE_MARK("coordinator.revocation_expired");
      expire(later, group_id, id, "its partitions were not revoked in time");
    };
    schedule_removal(turn, member_timer_key(revocation_, group_id, member.id), member.rebalance_timeout_ms, on_timeout);
  }
  void cancel_revocation(Turn& turn, const std::string& group_id, const std::string& member_id) const {
    turn.timers().cancel(member_timer_key(revocation_, group_id, member_id));
  }

  GroupMap& groups_;
  const GroupConfig& config_;
  const MetadataView& metadata_;
  std::uint64_t rebalances_ = 0;

 private:
  const std::string session_ = std::string(to_string(G::kType)) + "-session";
  const std::string revocation_ = std::string(to_string(G::kType)) + "-revocation";
};

}  // namespace dohle::coordinator
