#include <client/share_consumer.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/collections.h>
#include <client/fetched_records.h>
#include <fmt/core.h>
#include <runtime/sync.h>

#include "core/alarm.h"
#include "delivered_records.h"
#include "share_fetcher.h"
#include "share_membership.h"

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;
using std::chrono::milliseconds;

namespace {

bool has_result(const std::shared_ptr<Acknowledgements>& acknowledgements) {
  return acknowledgements->result.has_value();
}

}  // namespace

class ShareConsumer::Impl {
 public:
  Impl(Cluster& cluster, ShareConsumerConfig config)
      : cluster_(cluster),
        config_(std::move(config)),
        membership_(cluster, config_, [this] { alarm_.ring(); }),
        fetcher_(cluster, config_, membership_.member_id(), [this] { alarm_.ring(); }) {}

 private:
  friend class ShareConsumer;

  Task<Answer<std::shared_ptr<const ConsumerRecords>>> poll(std::int64_t timeout_ms);
  Task<PerPartition<void>> commit_sync(std::int64_t timeout_ms);
  Task<void> unsubscribe();
  [[nodiscard]] runtime::MonotonicTime after(std::int64_t ms) const {
    return cluster_.now() + milliseconds(std::max<std::int64_t>(ms, 0));
  }
  AcknowledgementList enqueue_acknowledgements(std::int64_t timeout_ms);
  void enqueue_acknowledgements() { enqueue_acknowledgements(cluster_.config().default_api_timeout_ms); }
  [[nodiscard]] Answer<> collect();
  [[nodiscard]] std::optional<KafkaError> take_error();
  void run_callbacks();

  Cluster& cluster_;
  ShareConsumerConfig config_;
  Alarm alarm_;
  ShareMembership membership_;
  ShareFetcher fetcher_;
  DeliveredRecords delivered_;
  AcknowledgementCallback callback_;
  AcknowledgementList unreported_;        // to the callback
  std::optional<KafkaError> corruption_;  // reported once the records before it are returned
  runtime::Mutex turn_;                   // of the calls that wait
  bool woken_ = false;
  int leaving_ = 0;  // calls of unsubscribe() that wait for their turn
  std::uint64_t records_consumed_ = 0;
  std::uint64_t bytes_consumed_ = 0;
};

AcknowledgementList ShareConsumer::Impl::enqueue_acknowledgements(std::int64_t timeout_ms) {
  AcknowledgementList taken = delivered_.take_acknowledgements();
  for (const auto& each : taken) {
    each->deadline = after(timeout_ms);
    if (callback_ && !each->offsets.empty()) unreported_.push_back(each);
  }
  fetcher_.enqueue(taken);
  return taken;
}

void ShareConsumer::Impl::run_callbacks() {
  // A callback may commit, which adds to unreported_, and may replace itself.
  AcknowledgementList completed;
  std::ranges::copy_if(unreported_, std::back_inserter(completed), has_result);
  std::erase_if(unreported_, has_result);
  for (const auto& each : completed) {
    if (const auto callback = callback_) callback(each->source.partition, each->offsets, *each->result);
  }
}

std::optional<KafkaError> ShareConsumer::Impl::take_error() {
  if (corruption_) return std::exchange(corruption_, std::nullopt);
  if (auto error = membership_.take_error()) return error;
  return fetcher_.take_error();
}

// Fills delivered_ with what is available. If nothing is, it fetches.
Answer<> ShareConsumer::Impl::collect() {
  if (auto error = take_error()) return std::unexpected(std::move(*error));
  if (!delivered_.renewals_complete()) return {};
  delivered_.add_renewed();
  if (delivered_.size() > 0) return {};
  const auto max_records = static_cast<std::size_t>(config_.max_poll_records);
  while (delivered_.size() < max_records && delivered_.records()->bytes() < kMaxPollBytes && !corruption_) {
    AcquiredRecords* acquired = fetcher_.next_acquired();
    if (acquired == nullptr) break;
    if (auto added = delivered_.add(*acquired, max_records); !added) corruption_ = std::move(added).error();
  }
  records_consumed_ += delivered_.size();
  bytes_consumed_ += delivered_.records()->bytes();
  if (delivered_.size() > 0) return {};
  enqueue_acknowledgements();  // of skipped offsets
  if (corruption_) return std::unexpected(*take_error());
  fetcher_.fetch(membership_.assignment(), membership_.topics());
  return {};
}

Task<Answer<std::shared_ptr<const ConsumerRecords>>> ShareConsumer::Impl::poll(std::int64_t timeout_ms) {
  const runtime::MonotonicTime deadline = after(timeout_ms);
  const auto turn = co_await turn_.lock();
  run_callbacks();
  if (membership_.topics().empty()) co_return failure(ErrorCode::kInvalidRequest, "The consumer is not subscribed");
  if (!config_.explicit_acknowledgement) {
    delivered_.accept_remaining();
    delivered_.release_remaining();
  }
  if (!delivered_.all_acknowledged()) {
    co_return failure(
        ErrorCode::kInvalidRequest,
        "With share.acknowledgement.mode=explicit, all records must be acknowledged before the next poll");
  }
  enqueue_acknowledgements();
  delivered_.begin_poll();
  for (;;) {
    membership_.on_poll();
    const Answer<> collected = collect();
    fetcher_.flush();
    if (!collected) co_return std::unexpected(collected.error());
    if (delivered_.size() > 0) co_return delivered_.records();
    run_callbacks();
    if (std::exchange(woken_, false) || leaving_ > 0 || cluster_.now() >= deadline) co_return delivered_.records();
    // Nothing rings when a backoff ends.
    const runtime::MonotonicTime retry = after(std::max<std::int64_t>(cluster_.config().retry_backoff_ms, 1));
    co_await alarm_.wait(cluster_.shard().executor(), std::min(deadline, retry) - cluster_.now());
  }
}

Answer<> ShareConsumer::acknowledge(std::string_view topic, std::int32_t partition, std::int64_t offset,
                                    AcknowledgeType type) {
  if (!impl_->config_.explicit_acknowledgement) {
    return failure(ErrorCode::kInvalidRequest, "acknowledge() needs share.acknowledgement.mode=explicit");
  }
  if (type < AcknowledgeType::kAccept || type > AcknowledgeType::kRenew) {
    return failure(ErrorCode::kInvalidRequest, "The acknowledge type is not valid");
  }
  if (impl_->delivered_.acknowledge(topic, partition, offset, type)) return {};
  return failure(ErrorCode::kInvalidRecordState,
                 fmt::format("Offset {} of {}-{} is not a record of the last poll, or its acknowledgement was sent",
                             offset, topic, partition));
}

void ShareConsumer::limit_implicit_accept(std::size_t count) { impl_->delivered_.limit_accept(count); }

void ShareConsumer::commit_async() {
  if (!impl_->config_.explicit_acknowledgement) impl_->delivered_.accept_remaining();
  impl_->enqueue_acknowledgements();
  impl_->fetcher_.flush();
}

Task<PerPartition<void>> ShareConsumer::Impl::commit_sync(std::int64_t timeout_ms) {
  const runtime::MonotonicTime deadline = after(timeout_ms);
  const auto turn = co_await turn_.lock();
  if (!config_.explicit_acknowledgement) delivered_.accept_remaining();
  const AcknowledgementList sent = enqueue_acknowledgements(timeout_ms);
  fetcher_.flush();
  while (!std::ranges::all_of(sent, has_result) && cluster_.now() < deadline) {
    co_await alarm_.wait(cluster_.shard().executor(), deadline - cluster_.now());
  }
  PerPartition<void> out;
  for (const auto& each : sent) {
    if (each->offsets.empty()) continue;
    Answer<>& result = out[each->source.partition];
    if (result) result = each->result.value_or(failure(ErrorCode::kRequestTimedOut));
  }
  run_callbacks();
  co_return out;
}

Task<void> ShareConsumer::Impl::unsubscribe() {
  ++leaving_;
  alarm_.ring();
  const auto turn = co_await turn_.lock();
  --leaving_;
  delivered_.cancel_renewals();
  enqueue_acknowledgements();
  delivered_.begin_poll();
  corruption_.reset();
  co_await fetcher_.close_sessions();
  co_await membership_.leave();
  run_callbacks();
}

Metrics ShareConsumer::metrics() const {
  Metrics out = impl_->fetcher_.metrics();
  out["records-consumed-total"] = static_cast<double>(impl_->records_consumed_);
  out["bytes-consumed-total"] = static_cast<double>(impl_->bytes_consumed_);
  out["assigned-partitions"] = static_cast<double>(impl_->membership_.assignment().size());
  out["rebalance-total"] = static_cast<double>(impl_->membership_.rebalances());
  return out;
}

ShareConsumer::ShareConsumer(Cluster& cluster, ShareConsumerConfig config)
    : impl_(std::make_unique<Impl>(cluster, std::move(config))) {}
ShareConsumer::~ShareConsumer() = default;

void ShareConsumer::subscribe(std::vector<std::string> topics) {
  impl_->membership_.subscribe({topics.begin(), topics.end()});
}
std::vector<std::string> ShareConsumer::subscription() const { return to_vector(impl_->membership_.topics()); }
Task<void> ShareConsumer::unsubscribe() { return impl_->unsubscribe(); }

Task<Answer<std::shared_ptr<const ConsumerRecords>>> ShareConsumer::poll(std::int64_t timeout_ms) {
  return impl_->poll(timeout_ms);
}
std::shared_ptr<const ConsumerRecords> ShareConsumer::discard_payloads() {
  static_cast<void>(impl_->fetcher_.next_acquired());  // frees the responses that have been read
  impl_->delivered_.discard_payloads();
  return impl_->delivered_.records();
}
void ShareConsumer::wakeup() {
  impl_->woken_ = true;
  impl_->alarm_.ring();
}

Task<PerPartition<void>> ShareConsumer::commit_sync(std::int64_t timeout_ms) { return impl_->commit_sync(timeout_ms); }
void ShareConsumer::set_acknowledgement_callback(AcknowledgementCallback callback) {
  impl_->callback_ = std::move(callback);
}

std::optional<AcquisitionLock> ShareConsumer::lock_of(const ConsumerRecord& record) const {
  return impl_->delivered_.lock_of(record);
}
std::optional<std::int32_t> ShareConsumer::acquisition_lock_timeout_ms() const {
  return impl_->fetcher_.lock_timeout_ms();
}
Task<void> ShareConsumer::close() { return impl_->unsubscribe(); }

}  // namespace dohle::client
