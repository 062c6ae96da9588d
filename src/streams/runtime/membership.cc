#include "runtime/membership.h"

#include <chrono>
#include <utility>

#include <base/log.h>
#include <client/requests.h>
#include <fmt/format.h>
#include <protocol/messages/offset_commit_request.h>

namespace dohle::v1::streams::detail {

Membership::Membership(Instance& instance, std::size_t thread, client::Cluster& cluster, std::function<void()> wake)
    : instance_(instance),
      cluster_(cluster),
      wake_(std::move(wake)),
      thread_id_(fmt::format("{}-{}", instance.directory.process_id(), thread + 1)) {
  metadata_.group_id = instance.plan->application_id;
  if (const auto& id = instance.config.consumer.own.group_instance_id) {
    metadata_.group_instance_id = fmt::format("{}-{}", *id, thread + 1);
  }
}

runtime::Task<void> Membership::close() {
  is_closed_ = true;
  interrupt();
  co_await gate_.wait_empty();
  co_await leave_for_good();
}

void Membership::rejoin() {
  is_lost_ = false;
  interrupt();
}

void Membership::resign() {
  must_resign_ = true;
  interrupt();
}

void Membership::interrupt() {
  is_interrupted_ = true;
  if (sleep_ != nullptr) sleep_->stop();
}

runtime::Task<void> Membership::sleep(std::int64_t duration_ms) {
  if (!is_interrupted_ && !is_closed_) {
    runtime::StopSource stop;
    sleep_ = &stop;
    co_await runtime::sleep_for(std::chrono::milliseconds(duration_ms), &stop);
    sleep_ = nullptr;
  }
  is_interrupted_ = false;
}

void Membership::mark_lost() {
  is_lost_ = true;
  must_resign_ = false;
  lease_end_ms_ = 0;
  target_.reset();
}

void Membership::fail_to_join(ErrorCode code, std::string_view cause) {
  error_ = {code, fmt::format("Cannot join group {}: {}", group_id(), cause), true};
}

void Membership::wait_to_join(ErrorCode code, std::string_view cause) {
  constexpr std::int64_t kQuietMs = 2000;  // the cause may be another thread, which has just replaced the group
  if (!rejected_since_ms_) has_warned_ = false;
  rejected_since_ms_ = rejected_since_ms_.value_or(now_ms());
  const std::int64_t waited_ms = now_ms() - *rejected_since_ms_;
  if (waited_ms > instance_.config.task_timeout_ms) {
    fail_to_join(code, cause);
  } else if (waited_ms >= kQuietMs && !std::exchange(has_warned_, true)) {
    log::warn("streams", "Waiting up to task.timeout.ms to join group {}: {}", group_id(), cause);
  }
}

runtime::Task<client::Answer<>> Membership::commit(const client::Offsets& offsets) {
  co_return co_await cluster_.retry(cluster_.config().default_api_timeout_ms, [&] { return commit_once(offsets); });
}

runtime::Task<client::Answer<>> Membership::commit_once(const client::Offsets& offsets) {
  constexpr std::int16_t kVersion = 9;  // the only one with both member epochs and topic names
  const std::string& group = group_id();
  DOHLE_CO_ASSIGN(const std::int32_t coordinator,
                  co_await cluster_.coordinator(client::CoordinatorType::kGroup, group));
  if (is_lost_) co_return client::failure(protocol::ErrorCode::kUnknownMemberId);
  auto request = client::commit_request<protocol::OffsetCommitRequest>(metadata_, offsets);
  for (const auto& topic : request.topics) {
    if (target_ && !target_->plan->reads(topic.name.str())) {
      co_return client::failure(protocol::ErrorCode::kRebalanceInProgress, "An input topic has been deleted");
    }
  }
  client::CallOptions options{.max_version = kVersion};
  if (!instance_.config.is_classic) options.min_version = kVersion;
  const auto reply = co_await cluster_.send(coordinator, std::move(request), options);
  client::Answer<> result;
  if (!reply) {
    result = std::unexpected(reply.error());
  } else {
    for (const auto& topic : reply->body.topics) {
      for (const auto& row : topic.partitions) {
        if (row.error_code != 0) result = client::failure(row.error_code);
      }
    }
  }
  if (result) co_return result;
  cluster_.forget_coordinator(client::CoordinatorType::kGroup, group);
  const protocol::ErrorCode code = result.error().code;
  if (code != protocol::ErrorCode::kStaleMemberEpoch && code != protocol::ErrorCode::kIllegalGeneration &&
      code != protocol::ErrorCode::kRebalanceInProgress) {
    co_return result;
  }
  interrupt();
  co_return client::failure(protocol::ErrorCode::kCoordinatorLoadInProgress, "The member's epoch has changed");
}

}  // namespace dohle::v1::streams::detail
