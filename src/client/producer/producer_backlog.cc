// Submitted records on their way into batches.
//
// They are admitted in order, and all wait while the first has no memory. A record whose partition is not in the
// metadata is parked, so that others can pass. Parked records return to the front whenever the metadata has changed,
// which keeps the order within each partition.
#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "producer/producer_impl.h"

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// A max.block.ms that does not fit into delivery.timeout.ms precedes it, as in Java.
std::int64_t max_wait_ms(const ProducerConfig& config) {
  return std::max(config.has_message_timeout ? 0 : config.max_block_ms, config.delivery_timeout_ms);
}

KafkaError missing_partition_error(const ClusterMetadata& metadata, const ProducerRecord& record) {
  const TopicInfo* topic = metadata.topic(record.topic);
  if (topic == nullptr || topic->error == ErrorCode::kUnknownTopicOrPartition) {
    return {ErrorCode::kUnknownTopicOrPartition, fmt::format("Topic {} does not exist", record.topic)};
  }
  return {ErrorCode::kUnknownTopicOrPartition,
          fmt::format("Partition {} of topic {} with {} partitions does not exist", record.partition.value_or(0),
                      record.topic, topic->partitions.size())};
}

}  // namespace

void Producer::submit(RecordQueue records) {
  if (records.empty()) return;
  if (const Answer<> open = impl_->check_open(); !open) {
    reject(open.error(), records.size());
    for (; !records.empty(); records.pop()) {
      if (Callback& callback = records.front_callback()) callback(std::unexpected(open.error()));
    }
    return;
  }
  impl_->backlog_.push_back(std::move(records));
  impl_->admit();
  if (impl_->has_backlog()) impl_->alarm_->ring();
}

void Producer::reject(const KafkaError& error, std::size_t count) {
  impl_->rejected_ += count;
  impl_->last_failure_ = error;
  // A transaction that is already being ended does not include these records.
  if (impl_->check_open()) (void)impl_->lose_record(error);
}

RecordQueue Producer::spare_queue() { return std::exchange(impl_->spare_, {}); }
bool Producer::waits_for_memory() const { return !impl_->backlog_.empty(); }

std::size_t Producer::backlog_bytes() const {
  std::size_t bytes = impl_->parked_.bytes();
  for (const RecordQueue& records : impl_->backlog_) bytes += records.bytes();
  return bytes;
}

void Producer::Impl::admit_with_parked() {
  unpark_ms_ = 0;
  admit();
}

void Producer::Impl::admit() {
  // A callback may submit more records.
  if (!has_backlog() || std::exchange(admitting_, true)) return;
  const std::int64_t now = now_ms();
  const std::int64_t wall_offset_ms = cluster_.shard().clock().wall_ms() - now;
  const std::uint64_t updates = cluster_.metadata().updates;
  if (std::exchange(parked_at_update_, updates) != updates || now >= unpark_ms_) {
    if (!parked_.empty()) backlog_.push_front(std::exchange(parked_, {}));
    unpark_ms_ = now + kBacklogCheckMs;
  }
  const std::uint64_t rejected = rejected_;
  for (; !backlog_.empty(); backlog_.pop_front()) {
    RecordQueue& records = backlog_.front();
    while (!records.empty() && admit_front(records, now, wall_offset_ms)) records.pop();
    if (!records.empty()) break;
    records.clear();
    spare_ = std::move(records);
  }
  admitting_ = false;
  rejected_ > rejected ? announce_room() : on_progress_();
}

// Returns false if the record has to wait for memory.
bool Producer::Impl::admit_front(RecordQueue& records, std::int64_t now, std::int64_t wall_offset_ms) {
  ProducerRecord record = records.front();
  Callback& callback = records.front_callback();
  const std::int64_t sent_ms = records.front_sent_ms();
  if (!record.timestamp_ms) record.timestamp_ms = sent_ms + wall_offset_ms;
  Answer<> outcome = check_pending();
  if (outcome) {
    const bool is_expired = now - sent_ms >= max_wait_ms(config_);
    const std::int64_t start_ms = max_wait_ms(config_) > config_.delivery_timeout_ms ? now : sent_ms;
    if (auto appended = is_expired ? std::nullopt : append(record, start_ms, callback)) {
      outcome = std::move(*appended);
    } else if (cluster_.metadata().topic_with_partition(record.topic, record.partition.value_or(0)) == nullptr) {
      outcome = request_metadata(record, sent_ms, now);
      if (outcome) parked_.push(record, sent_ms, std::move(callback));
    } else if (is_expired) {
      outcome = lose_record({ErrorCode::kRequestTimedOut,
                             fmt::format("A record for {} was not sent within delivery.timeout.ms", record.topic)});
    } else {
      return false;
    }
  }
  if (outcome) return true;
  ++rejected_;
  if (last_failure_.message.empty()) last_failure_ = outcome.error();
  if (Callback& failed = records.front_callback()) failed(std::unexpected(outcome.error()));
  return true;
}

// Fails if the record may wait no longer. It gets at least one response, even with max.block.ms=0.
Answer<> Producer::Impl::request_metadata(const ProducerRecord& record, std::int64_t sent_ms, std::int64_t now) {
  auto found = lookups_.find(record.topic);
  if (found == lookups_.end()) {
    found = lookups_.try_emplace(std::string(record.topic)).first;
    runtime::spawn(look_up(found->first));
  }
  TopicLookup& lookup = found->second;
  const bool is_current = lookup.finished_ms >= sent_ms;
  const bool is_blocked = is_current && (lookup.outcome || !config_.has_message_timeout);
  const std::int64_t limit_ms = std::min(is_blocked ? config_.max_block_ms : INT64_MAX, max_wait_ms(config_));
  const bool is_rejected = is_current && !lookup.outcome && !lookup.outcome.error().is_retriable();
  if (!is_rejected && now - sent_ms < limit_ms) {
    lookup.wanted_partition = std::max(lookup.wanted_partition, record.partition.value_or(0));
    return {};
  }
  KafkaError cause = lookup.outcome ? missing_partition_error(cluster_.metadata(), record) : lookup.outcome.error();
  if (is_rejected) return lose_record(std::move(cause));
  return lose_record({ErrorCode::kRequestTimedOut, fmt::format("Gave up after {} ms: {}", limit_ms, cause.message)});
}

// Repeats while parked records need the topic.
Task<void> Producer::Impl::look_up(std::string topic) {
  const auto pass = gate_.enter();
  co_await runtime::yield();  // until admit() has returned
  TopicLookup& lookup = lookups_.at(topic);
  TopicProblems problems;
  Backoff backoff = retry_backoff(cluster_);
  const std::int64_t max_delay_ms = std::max(config_.max_block_ms / 2, cluster_.config().retry_backoff_ms);
  while (!stopped_) {
    lookup.outcome = co_await cluster_.refresh_metadata(std::vector{topic}, true);
    lookup.finished_ms = now_ms();
    const TopicProblems::Topics wanted{{topic, std::max(std::exchange(lookup.wanted_partition, -1), 0)}};
    if (lookup.outcome) {
      problems.review(cluster_.metadata(), wanted, now_ms());
      const TopicInfo* known = cluster_.metadata().topic(topic);
      if (known != nullptr && known->error != ErrorCode::kNone && known->error != ErrorCode::kUnknownTopicOrPartition) {
        lookup.outcome = failure(known->error, fmt::format("Topic {}: {}", topic, protocol::message(known->error)));
      }
    }
    admit_with_parked();
    if (lookup.wanted_partition < 0) break;
    co_await runtime::sleep_for(std::chrono::milliseconds(std::min(backoff.next_ms(), max_delay_ms)), &stop_lookups_);
  }
  lookups_.erase(topic);
}

}  // namespace dohle::client
