#include "share_membership.h"

#include <algorithm>
#include <chrono>
#include <limits>

#include <base/log.h>
#include <client/requests.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;
using std::chrono::milliseconds;

namespace {

constexpr std::int32_t kShareLeaveEpoch = -1;

}  // namespace

ShareMembership::ShareMembership(Cluster& cluster, const ShareConsumerConfig& config, std::function<void()> wake)
    : cluster_(cluster),
      config_(config),
      wake_(std::move(wake)),
      member_id_(cluster.shard().random().uuid().to_string()),
      retry_backoff_(retry_backoff(cluster)),
      startup_backoff_(std::max<std::int64_t>(cluster.config().retry_backoff_ms, 1),
                       std::numeric_limits<std::int32_t>::max(), cluster.shard().random()) {}

ShareMembership::~ShareMembership() { DOHLE_CHECK(gate_.count() == 0); }

void ShareMembership::subscribe(std::set<std::string> topics) {
  if (topics == topics_) return;
  topics_ = std::move(topics);
  sends_subscription_ = true;
  startup_backoff_.reset();
  next_heartbeat_ = {};
  alarm_.ring();
}

void ShareMembership::on_poll() {
  last_poll_ = cluster_.now();
  if (!topics_.empty() && !std::exchange(running_, true)) runtime::spawn(run());
}

runtime::MonotonicTime ShareMembership::poll_deadline() const {
  return last_poll_ + milliseconds(config_.max_poll_interval_ms);
}

Task<void> ShareMembership::run() {
  const auto pass = gate_.enter();
  while (!topics_.empty() && !cluster_.closed() && cluster_.now() < poll_deadline()) {
    if (cluster_.now() >= next_heartbeat_) {
      co_await heartbeat();
    } else {
      co_await alarm_.wait(cluster_.shard().executor(), std::min(next_heartbeat_, poll_deadline()) - cluster_.now());
    }
  }
  if (!topics_.empty() && !cluster_.closed()) {
    log::warn("client", "Share group {}: poll() was not called for max.poll.interval.ms ({}); leaving the group",
              config_.group_id, config_.max_poll_interval_ms);
  }
  assignment_.clear();
  epoch_ = 0;
  next_heartbeat_ = {};
  // If this fails, the session times out.
  if (std::exchange(may_be_member_, false)) static_cast<void>(co_await send(kShareLeaveEpoch, false));
  running_ = false;
}

Task<Answer<Reply<ShareMembership::Response>>> ShareMembership::send(std::int32_t epoch, bool with_subscription) {
  protocol::ShareGroupHeartbeatRequest request;
  request.group_id = Text(config_.group_id);
  request.member_id = Text(member_id_);
  request.member_epoch = epoch;
  if (with_subscription) {
    request.subscribed_topic_names.emplace(topics_.begin(), topics_.end());
    if (!cluster_.config().client_rack.empty()) request.rack_id = Text(cluster_.config().client_rack);
  }
  DOHLE_CO_ASSIGN(const std::int32_t coordinator,
                  co_await cluster_.coordinator(CoordinatorType::kGroup, config_.group_id));
  if (epoch != kShareLeaveEpoch) may_be_member_ = true;
  auto reply = co_await cluster_.send(coordinator, std::move(request));
  if (reply) DOHLE_CO_TRY(outcome_of(reply->body));
  co_return reply;
}

Task<void> ShareMembership::heartbeat() {
  const bool with_subscription = std::exchange(sends_subscription_, false) || epoch_ == 0;
  const auto reply = co_await send(epoch_, with_subscription);
  reply ? on_response(reply->body) : on_failure(reply.error());
}

void ShareMembership::on_response(const Response& response) {
  epoch_ = std::max(response.member_epoch, 0);
  error_.reset();
  retry_backoff_.reset();
  if (response.assignment) {
    std::set<TopicIdPartition> assigned;
    for (const auto& topic : response.assignment->topic_partitions) {
      for (const std::int32_t index : topic.partitions) assigned.insert({TopicId{topic.topic_id}, index});
    }
    if (assigned != assignment_) ++rebalances_;
    assignment_ = std::move(assigned);
    wake_();
  }
  std::int64_t pause_ms = std::max(response.heartbeat_interval_ms, 1);
  // The coordinator assigns partitions once their state is initialized, which takes far less than a heartbeat interval.
  if (assignment_.empty()) pause_ms = std::min(pause_ms, startup_backoff_.next_ms());
  next_heartbeat_ = cluster_.now() + milliseconds(sends_subscription_ ? 0 : pause_ms);
}

void ShareMembership::on_failure(const KafkaError& error) {
  sends_subscription_ = true;
  next_heartbeat_ = cluster_.now() + milliseconds(retry_backoff_.next_ms());
  if (error.code == ErrorCode::kUnknownMemberId || error.code == ErrorCode::kFencedMemberEpoch) {
    epoch_ = 0;
    assignment_.clear();
    startup_backoff_.reset();
  } else if (error.is_retriable()) {
    cluster_.forget_coordinator(CoordinatorType::kGroup, config_.group_id);
  } else {
    error_ = error;
    if (error.code == ErrorCode::kUnsupportedVersion) {
      error_->message = "The cluster does not support share groups, or share.version is 0: " + error.message;
    }
    wake_();
  }
}

Task<void> ShareMembership::leave() {
  topics_.clear();
  alarm_.ring();
  co_await gate_.wait_empty();
  error_.reset();
}

}  // namespace dohle::client
