#include <client/producer.h>

#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <runtime/sync.h>

#include "producer/producer_impl.h"

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

Answer<> check_size(const ProducerConfig& config, const ProducerRecord& record) {
  const std::size_t bytes = Accumulator::charge_of(record) + records::kBatchHeaderBytes;
  if (bytes <= config.max_request_size) return {};
  return failure(ErrorCode::kMessageTooLarge,
                 fmt::format("The message is {} bytes when serialized which is larger than {}, the value of the "
                             "max.request.size configuration",
                             bytes, config.max_request_size));
}

// What is wrong with a record, whatever the cluster says.
Answer<> Producer::Impl::check(const ProducerRecord& record) const {
  DOHLE_TRY(check_size(config_, record));
  if (record.partition.value_or(0) < 0) {
    return failure(ErrorCode::kUnknownTopicOrPartition,
                   fmt::format("Invalid partition {}: it must not be negative", *record.partition));
  }
  return {};
}

Answer<> Producer::Impl::check_open() {
  if (closing_) return failure(ErrorCode::kUnknownServerError, "The producer is closed");
  return transactions_ ? transactions_->manager().check_open() : Answer<>();
}

std::optional<Answer<>> Producer::Impl::append(const ProducerRecord& record, std::int64_t sent_ms, Callback& callback) {
  if (auto checked = check(record); !checked) return lose_record(std::move(checked).error());
  const std::size_t charge = Accumulator::charge_of(record);
  const TopicInfo* topic = cluster_.metadata().topic_with_partition(record.topic, record.partition.value_or(0));
  if (topic == nullptr || !accumulator_.has_room(charge)) return std::nullopt;
  const Choice choice = choose_partition(*topic, record);
  if (choice.is_by_key && !config_.key_hash_error.empty()) {
    return lose_record({ErrorCode::kInvalidConfig, config_.key_hash_error});
  }
  if (!choice.exists) {
    return lose_record({ErrorCode::kUnknownTopicOrPartition,
                        fmt::format("The partitioner chose partition {}, which topic {} does not have",
                                    choice.partition, record.topic)});
  }
  const TopicPartition to{std::string(record.topic), choice.partition};
  const std::int64_t timestamp_ms = record.timestamp_ms ? *record.timestamp_ms : cluster_.shard().clock().wall_ms();
  const bool closed_one = accumulator_.append(to, record, timestamp_ms, sent_ms, std::move(callback));
  if (transactions_) transactions_->manager().add(to);
  if (choice.sticky != nullptr) choice.sticky->count(charge, closed_one);
  if (closed_one || config_.linger_ms == 0 || flushing_ > 0 || !armed_) alarm_->ring();
  return Answer<>{};
}

Task<Answer<>> Producer::wait_to_send(ProducerRecord record, std::int64_t timeout_ms) {
  const auto pass = impl_->gate_.enter();
  const std::int64_t deadline_ms = runtime::deadline_ms(impl_->now_ms(), timeout_ms);
  const std::int32_t partition = record.partition.value_or(0);
  if (impl_->cluster_.metadata().topic_with_partition(record.topic, partition) == nullptr) {
    const auto found = co_await impl_->cluster_.topic(std::string(record.topic), timeout_ms, true, partition);
    if (!found) co_return impl_->lose_record(found.error());
  }
  if (!co_await impl_->wait_for_bytes(Accumulator::charge_of(record), deadline_ms)) {
    co_return impl_->lose_record(
        {ErrorCode::kRequestTimedOut, "No room for the record within max.block.ms: buffer.memory is exhausted"});
  }
  co_return Answer<>{};
}

Task<Answer<>> Producer::send(ProducerRecord record, Callback callback) {
  const auto pass = impl_->gate_.enter();
  const std::int64_t deadline_ms = runtime::deadline_ms(impl_->now_ms(), impl_->config_.max_block_ms);
  for (;;) {
    if (auto sent = send_now(record, callback)) co_return std::move(*sent);
    DOHLE_CO_TRY(co_await wait_to_send(record, std::max<std::int64_t>(deadline_ms - impl_->now_ms(), 0)));
  }
}

Task<bool> Producer::Impl::wait_for_bytes(std::size_t bytes, std::int64_t deadline_ms) {
  while (!accumulator_.has_room(bytes) && !closing_) {
    const std::int64_t left_ms = deadline_ms - now_ms();
    if (left_ms <= 0) co_return false;
    alarm_->ring();
    runtime::Promise<runtime::Unit> promise;
    auto future = promise.future();
    room_waiters_.push_back(&promise);
    const auto timer =
        cluster_.shard().executor().start_timer(std::chrono::milliseconds(left_ms), [&promise] { promise.try_set(); });
    co_await future;
    cluster_.shard().executor().cancel_timer(timer);
    std::erase(room_waiters_, &promise);
  }
  co_return true;
}

void Producer::Impl::announce_room() {
  for (auto* waiter : std::exchange(room_waiters_, {})) waiter->try_set();
  on_progress_();
  settled_.set();
  settled_.reset();
  alarm_->ring();
}

Task<void> Producer::flush() {
  const auto pass = impl_->gate_.enter();
  ++impl_->flushing_;
  impl_->alarm_->ring();
  while (impl_->has_unsettled() && !impl_->stopped_) co_await impl_->settled_.wait();
  --impl_->flushing_;
}

Task<void> Producer::Impl::close(std::int64_t timeout_ms) {
  {
    const auto pass = gate_.enter();
    closing_ = true;
    ++flushing_;
    alarm_->ring();
    const std::int64_t deadline_ms = runtime::deadline_ms(now_ms(), timeout_ms);
    if (transactions_) co_await leave_transaction(std::min(timeout_ms, config_.max_block_ms));
    co_await wait_while([this] { return has_unsettled(); }, deadline_ms);
    stopped_ = true;
    if (transactions_) transactions_->stop();
    stop_lookups_.stop();
    accumulator_.fail_all_waiting(check_pending().error());
    admit_with_parked();
    announce_room();
  }
  co_await gate_.wait_empty();
  accumulator_.fail_all_waiting(check_pending().error());  // what came back meanwhile
}

Metrics Producer::Impl::metrics() const {
  const Accumulator::Counts& counts = accumulator_.counts();
  const double uncompressed = counts.uncompressed_bytes;
  const auto number = [](auto value) { return static_cast<double>(value); };
  std::int32_t in_flight = 0;
  for (const auto& [node, requests] : in_flight_) in_flight += requests;
  return {{"record-send-total", number(counts.sent)},
          {"record-error-total", number(counts.failed + rejected_)},
          {"record-retry-total", number(counts.retried)},
          {"batch-split-total", number(counts.split)},
          {"batch-size-avg", counts.batch_bytes.average()},
          {"batch-size-max", counts.batch_bytes.max()},
          {"records-per-batch-avg", counts.batch_records.average()},
          {"compression-rate-avg", uncompressed > 0 ? counts.batch_bytes.sum() / uncompressed : 1},
          {"request-total", latency_ms_.count()},
          {"request-latency-avg", latency_ms_.average()},
          {"request-latency-max", latency_ms_.max()},
          {"requests-in-flight", in_flight},
          {"buffer-total-bytes", number(config_.buffer_memory)},
          {"buffer-available-bytes",
           number(config_.buffer_memory - std::min(accumulator_.held_bytes(), config_.buffer_memory))},
          {"waiting-threads", number(room_waiters_.size())}};
}

Producer::Producer(Cluster& cluster, ProducerConfig config)
    : impl_(std::make_unique<Impl>(cluster, std::move(config))) {}
Producer::~Producer() = default;

std::optional<Answer<>> Producer::send_now(const ProducerRecord& record, Callback& callback) {
  DOHLE_TRY(impl_->check_open());
  return impl_->append(record, impl_->now_ms(), callback);
}
Answer<> Producer::check(const ProducerRecord& record) const { return impl_->check(record); }
void Producer::on_progress(std::function<void()> observer) { impl_->on_progress_ = std::move(observer); }
void Producer::set_partitioner(Partitioner partitioner) { impl_->partitioner_ = std::move(partitioner); }
void Producer::set_send_condition(std::function<bool()> may_send) { impl_->may_send_ = std::move(may_send); }

Task<Answer<RecordMetadata>> Producer::send_and_wait(ProducerRecord record) {
  runtime::Promise<Answer<RecordMetadata>> promise;
  auto fate = promise.future();
  DOHLE_CO_TRY(co_await send(record, [promise](const auto& answer) mutable { promise.set(answer); }));
  co_return co_await fate;
}

Task<void> Producer::close(std::int64_t timeout_ms) { return impl_->close(timeout_ms); }
Task<Answer<>> Producer::commit_transaction() { return impl_->end_transaction(true, impl_->config_.max_block_ms); }
Task<Answer<>> Producer::abort_transaction() { return impl_->end_transaction(false, impl_->config_.max_block_ms); }
Metrics Producer::metrics() const { return impl_->metrics(); }
std::uint64_t Producer::failed_records() const { return impl_->accumulator_.counts().failed + impl_->rejected_; }
const KafkaError& Producer::last_failure() const { return impl_->last_failure_; }
std::size_t Producer::unsettled() const { return impl_->accumulator_.unsettled(); }

}  // namespace dohle::client
