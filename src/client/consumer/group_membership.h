// GroupMembership: a member's place in a classic group: joining, syncing, leading when asked to, heartbeats, leaving.
// Works in the background; a consumer takes what came of it inside poll().
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <client/cluster.h>
#include <client/group_protocol.h>
#include <protocol/messages/join_group_request.h>
#include <protocol/messages/sync_group_request.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::client {

class GroupMembership {
 public:
  // `wake` is called whenever there is something to look at. `cluster` and `protocol` outlive the membership.
  GroupMembership(Cluster& cluster, GroupConfig config, GroupProtocol& protocol, std::function<void()> wake);
  ~GroupMembership();
  GroupMembership(const GroupMembership&) = delete;
  GroupMembership& operator=(const GroupMembership&) = delete;

  [[nodiscard]] bool needs_join() const { return needs_join_; }
  [[nodiscard]] bool is_joining() const { return joining_; }
  void request_join(std::string reason);
  // Starts to join with what the protocol offers now.
  void start_join();
  // What a join came to: the bytes assigned, or why it cannot be. Once per join.
  using Outcome = Answer<std::vector<std::uint8_t>>;
  [[nodiscard]] std::optional<Outcome> take_outcome() { return std::exchange(outcome_, std::nullopt); }
  // True once after the group dropped this member: what it owned belongs to others.
  [[nodiscard]] bool take_expelled() { return std::exchange(expelled_, false); }

  // `listener` gets the send time of each join, sync and heartbeat request that the coordinator has accepted.
  void on_confirmed(std::function<void(runtime::MonotonicTime)> listener) { confirmed_ = std::move(listener); }

  // The member lives: called by poll().
  void heard() { last_poll_ = cluster_.now(); }
  [[nodiscard]] const GroupIdentity& identity() const { return identity_; }
  // A commit was refused with this code: the member may be none any more.
  void note_error(protocol::ErrorCode code);

  // Leaves (static members stay until their session ends) and forgets; a join under way is dropped.
  [[nodiscard]] runtime::Task<void> leave(std::string reason);
  // Waits until nothing runs. After leave().
  [[nodiscard]] runtime::Task<void> stop();

 private:
  enum class Step : std::uint8_t { kDone, kAgain, kAgainAfterBackoff };
  runtime::Task<void> run_join(std::uint64_t ticket);
  runtime::Task<Answer<Step>> join_once(std::uint64_t ticket);
  runtime::Task<Answer<Step>> sync(std::uint64_t ticket, std::int32_t coordinator,
                                   const protocol::JoinGroupResponse& joined);
  runtime::Task<Answer<GroupProtocol::Assignments>> lead(const protocol::JoinGroupResponse& joined);
  // A request with the ids of the group and the member.
  template <typename Request>
  [[nodiscard]] Request member_request() const {
    return {.group_id = config_.group_id,
            .member_id = identity_.member_id,
            .group_instance_id = config_.group_instance_id};
  }
  [[nodiscard]] protocol::JoinGroupRequest join_request() const;
  [[nodiscard]] CallOptions patient_options() const;
  [[nodiscard]] Answer<Step> step_after(protocol::ErrorCode code);
  runtime::Task<void> beat(std::uint64_t ticket);
  runtime::Task<bool> beat_once(std::uint64_t ticket);
  // Ends what runs in the background.
  void outdate();
  void forget_member();
  void forget_coordinator();

  Cluster& cluster_;
  GroupConfig config_;
  GroupProtocol& protocol_;
  std::function<void()> wake_;
  std::function<void(runtime::MonotonicTime)> confirmed_ = [](runtime::MonotonicTime) {};
  GroupIdentity identity_;
  std::int32_t last_generation_ = -1;
  std::string reason_;
  bool needs_join_ = true;
  bool joining_ = false;
  std::optional<std::int32_t> joins_at_;  // the way that the last join went
  bool expelled_ = false;
  std::uint64_t ticket_ = 0;  // changes when what runs in the background is outdated
  std::optional<Outcome> outcome_;
  runtime::MonotonicTime last_poll_;
  std::shared_ptr<runtime::StopSource> naps_;  // of the current ticket; sleepers hold it
  runtime::Gate gate_;
};

}  // namespace dohle::client
