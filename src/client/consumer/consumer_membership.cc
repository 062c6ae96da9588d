#include "consumer/consumer_membership.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <client/requests.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

MemberState::Config config_of(const ConsumerConfig& config, const ClientConfig& client) {
  MemberState::Config out;
  out.group_id = *config.group_id;
  out.group_instance_id = config.group_instance_id;
  if (!client.client_rack.empty()) out.rack = client.client_rack;
  out.server_assignor = config.group_remote_assignor;
  out.rebalance_timeout_ms = config.max_poll_interval_ms;
  return out;
}

}  // namespace

ConsumerMembership::ConsumerMembership(Cluster& cluster, const ConsumerConfig& config, std::function<void()> wake)
    : cluster_(cluster),
      group_id_(*config.group_id),
      max_poll_interval_ms_(config.max_poll_interval_ms),
      wake_(std::move(wake)),
      state_(config_of(config, cluster.config()), cluster.shard().random().uuid().to_string()),
      backoff_(retry_backoff(cluster)),
      last_poll_(cluster.now()) {}

ConsumerMembership::~ConsumerMembership() { DOHLE_CHECK(gate_.count() == 0); }

void ConsumerMembership::subscribe(std::set<std::string> topics, std::optional<std::string> pattern) {
  state_.subscribe(std::move(topics), std::move(pattern));
  if (!std::exchange(running_, true)) runtime::spawn(run());
  alarm_.ring();
}

void ConsumerMembership::reconciled(MemberState::Partitions partitions) {
  state_.reconciled(std::move(partitions));
  alarm_.ring();
}

void ConsumerMembership::rejoin() {
  state_.rejoin();
  alarm_.ring();
}

void ConsumerMembership::note_error(ErrorCode code) {
  if (code == ErrorCode::kUnknownMemberId || code == ErrorCode::kFencedMemberEpoch) {
    (void)state_.fail({code, std::string(protocol::message(code))});
    wake_();
  }
  if (code == ErrorCode::kStaleMemberEpoch) next_ = {};  // the next heartbeat brings the epoch
  alarm_.ring();
}

runtime::Duration ConsumerMembership::time_to_next() const {
  constexpr auto kLongest = std::chrono::minutes(1);
  if (!state_.beats()) return kLongest;
  if (state_.has_news() && !backs_off_) return runtime::Duration{0};
  return std::clamp<runtime::Duration>(next_ - cluster_.now(), runtime::Duration{0}, kLongest);
}

Task<void> ConsumerMembership::run() {
  const auto pass = gate_.enter();
  while (!stopped_ && !cluster_.closed()) {
    const runtime::Duration nap = time_to_next();
    if (nap > runtime::Duration{0}) {
      co_await alarm_.wait(cluster_.shard().executor(), nap);
      continue;
    }
    beating_ = true;
    if (cluster_.now() - last_poll_ > std::chrono::milliseconds(max_poll_interval_ms_)) {
      co_await expire();
    } else {
      co_await beat();
    }
    beating_ = false;
  }
  running_ = false;
}

Task<Answer<Reply<protocol::ConsumerGroupHeartbeatResponse>>> ConsumerMembership::ask(
    protocol::ConsumerGroupHeartbeatRequest request) {
  const std::uint64_t life = state_.life();
  DOHLE_CO_ASSIGN(const std::int32_t coordinator, co_await cluster_.coordinator(CoordinatorType::kGroup, group_id_));
  // The farewell may have overtaken this lookup. A join after it would add a member that never heartbeats.
  if (request.member_epoch >= 0 && state_.life() != life) co_return failure(ErrorCode::kUnknownMemberId);
  const std::int16_t min_version = request.subscribed_topic_regex ? 1 : 0;
  auto reply = co_await cluster_.send(coordinator, std::move(request), {.min_version = min_version});
  if (reply) DOHLE_CO_TRY(outcome_of(reply->body));
  co_return reply;
}

Task<void> ConsumerMembership::beat() {
  const auto before = state_.phase();
  auto heartbeat = state_.heartbeat();
  const std::uint64_t life = state_.life();
  const auto reply = co_await ask(std::move(heartbeat));
  if (state_.life() != life) co_return;
  if (reply) {
    state_.take(reply->body);
    backoff_.reset();
    backs_off_ = false;
    next_ = cluster_.now() + std::chrono::milliseconds(std::max(reply->body.heartbeat_interval_ms, 1));
  } else {
    const auto next = state_.fail(reply.error());
    if (next == MemberState::Next::kFindCoordinator) cluster_.forget_coordinator(CoordinatorType::kGroup, group_id_);
    backs_off_ = next != MemberState::Next::kStop;
    next_ = cluster_.now() + std::chrono::milliseconds(backoff_.next_ms());
  }
  if (!reply || state_.phase() != before) wake_();
}

// poll() is not called any more. It takes the member in again when it is.
Task<void> ConsumerMembership::expire() {
  log::warn("client",
            "Group {}: poll() was not called for max.poll.interval.ms ({}): leaving the group. Processing records may "
            "be taking too long.",
            group_id_, max_poll_interval_ms_);
  auto farewell = state_.farewell();
  state_.expire();
  (void)co_await ask(std::move(farewell));
}

Task<void> ConsumerMembership::leave() {
  const auto pass = gate_.enter();
  // What joins is a member as soon as the coordinator has read that. A farewell does not overtake it.
  const bool may_be_known = state_.is_member() || (state_.beats() && beating_);
  auto farewell = state_.farewell();
  state_.left();
  if (may_be_known) (void)co_await ask(std::move(farewell));
}

Task<void> ConsumerMembership::stop() {
  stopped_ = true;
  alarm_.ring();
  co_await gate_.wait_empty();
}

}  // namespace dohle::client
