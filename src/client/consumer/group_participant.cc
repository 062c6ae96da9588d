#include <client/group_participant.h>

#include <chrono>
#include <utility>

#include <client/requests.h>

#include "consumer/group_membership.h"
#include "core/alarm.h"

namespace dohle::client {

using runtime::Task;

class GroupParticipant::Impl {
 public:
  Impl(Cluster& cluster, GroupConfig config, GroupProtocol& protocol, Listener listener)
      : cluster_(cluster),
        listener_(std::move(listener)),
        backoff_(retry_backoff(cluster)),
        group_(cluster, std::move(config), protocol, [this] { alarm_.ring(); }) {
    group_.on_confirmed([this](runtime::MonotonicTime sent) { listener_.confirmed(group_.identity(), sent); });
    runtime::spawn(run());
  }

  [[nodiscard]] GroupMembership& group() { return group_; }

  Task<void> close() {
    closed_ = true;
    alarm_.ring();
    co_await group_.leave("the member is being closed");
    co_await group_.stop();
    co_await gate_.wait_empty();
  }

 private:
  // How often the group is told that this member lives.
  static constexpr auto kLongestNap = std::chrono::seconds(1);

  Task<void> run() {
    const auto pass = gate_.enter();
    while (!closed_) {
      group_.heard();
      if (group_.take_expelled()) listener_.lost();
      if (const auto outcome = group_.take_outcome()) take(*outcome);
      const bool may_join = cluster_.now() >= not_before_;
      if (group_.needs_join() && !group_.is_joining() && may_join && !closed_) {
        listener_.rebalancing();
        group_.start_join();
      }
      const runtime::Duration nap = may_join ? kLongestNap : not_before_ - cluster_.now();
      co_await alarm_.wait(cluster_.shard().executor(), nap);
    }
  }

  void take(const GroupMembership::Outcome& outcome) {
    if (outcome) {
      backoff_.reset();
      return listener_.assigned(group_.identity(), *outcome);
    }
    listener_.refused(outcome.error());
    not_before_ = cluster_.now() + std::chrono::milliseconds(backoff_.next_ms());
    group_.request_join("the last attempt failed");
  }

  Cluster& cluster_;
  Listener listener_;
  Backoff backoff_;
  Alarm alarm_;
  GroupMembership group_;
  runtime::MonotonicTime not_before_{};
  bool closed_ = false;
  runtime::Gate gate_;
};

GroupParticipant::GroupParticipant(Cluster& cluster, GroupConfig config, GroupProtocol& protocol, Listener listener)
    : impl_(std::make_unique<Impl>(cluster, std::move(config), protocol, std::move(listener))) {}
GroupParticipant::~GroupParticipant() = default;
void GroupParticipant::rejoin(std::string reason) { impl_->group().request_join(std::move(reason)); }
GroupIdentity GroupParticipant::identity() const { return impl_->group().identity(); }
Task<void> GroupParticipant::close() { return impl_->close(); }

}  // namespace dohle::client
