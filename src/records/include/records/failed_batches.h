// FailedBatches: the batch of each producer that failed last, which decides the error of the batches behind it. No I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include <base/bytes.h>
#include <base/ids.h>
#include <records/batch.h>

namespace dohle::records {

struct BatchPosition {
  TopicIdPartition partition;
  LeaderEpoch leader_epoch;
  ProducerId producer_id{-1};  // negative: not idempotent
  std::int16_t producer_epoch = 0;
  std::int32_t sequence = 0;
  std::int32_t record_count = 0;

  // From the header of a batch that need not be valid.
  [[nodiscard]] static BatchPosition of(const TopicIdPartition& partition, LeaderEpoch leader_epoch, Bytes batch) {
    if (batch.size() < kBatchHeaderBytes) return {partition, leader_epoch};
    return {partition,
            leader_epoch,
            ProducerId(load_be<std::int64_t>(&batch[layout::kProducerId])),
            load_be<std::int16_t>(&batch[layout::kProducerEpoch]),
            load_be<std::int32_t>(&batch[layout::kBaseSequence]),
            load_be<std::int32_t>(&batch[layout::kRecordCount])};
  }

  // The number of records from `first` to this batch of the same producer. 0 unless it is later in the same epochs.
  [[nodiscard]] std::int32_t distance_from(const BatchPosition& first) const {
    if (leader_epoch != first.leader_epoch || producer_epoch != first.producer_epoch) return 0;
    // Sequence numbers wrap from the largest int to 0.
    const auto distance = static_cast<std::int32_t>((std::int64_t{sequence} - first.sequence) & INT32_MAX);
    return distance <= INT32_MAX / 2 ? distance : 0;
  }
};

// Longer than a request is in flight. Afterwards the producer has sent a failed batch again, or has given it up.
inline constexpr std::chrono::milliseconds kInFlightExpiry = std::chrono::seconds(30);

// Times are those of a monotonic clock.
template <typename Failure>
class FailedBatches {
 public:
  // Further producers are ignored while it has `max_entries`.
  explicit FailedBatches(std::size_t max_entries = SIZE_MAX) : max_entries_(max_entries) {}

  // The failure of an earlier batch that the producer has not sent again.
  [[nodiscard]] std::optional<Failure> failure_before(const BatchPosition& batch, std::int64_t now_ms) const {
    const Entry* earlier = find_before(batch, now_ms);
    return earlier == nullptr ? std::nullopt : std::optional(earlier->failure);
  }

  // The same, if no sequence number lies between the two batches.
  [[nodiscard]] std::optional<Failure> failure_directly_before(const BatchPosition& batch, std::int64_t now_ms) const {
    const Entry* earlier = find_before(batch, now_ms);
    if (earlier == nullptr || batch.distance_from(earlier->batch) != earlier->batch.record_count) return std::nullopt;
    return earlier->failure;
  }

  // Replaces the producer's earlier failure in this partition.
  void add(const BatchPosition& batch, Failure failure, std::int64_t now_ms,
           std::chrono::milliseconds lifetime = kInFlightExpiry) {
    if (batch.producer_id.value() < 0) return;
    if (now_ms >= next_sweep_ms_) {
      std::erase_if(failed_, [now_ms](const auto& entry) { return now_ms >= entry.second.expires_ms; });
      next_sweep_ms_ = now_ms + kInFlightExpiry.count();
    }
    remove(batch);
    if (failed_.size() < max_entries_) failed_.emplace(key_of(batch), Entry{batch, failure, now_ms + lifetime.count()});
  }

  // Forgets the failure of this batch's producer in this partition.
  void remove(const BatchPosition& batch) { failed_.erase(key_of(batch)); }

 private:
  using Key = std::pair<TopicIdPartition, ProducerId>;
  struct Entry {
    BatchPosition batch;
    Failure failure;
    std::int64_t expires_ms;
  };

  static Key key_of(const BatchPosition& batch) { return {batch.partition, batch.producer_id}; }

  [[nodiscard]] const Entry* find_before(const BatchPosition& batch, std::int64_t now_ms) const {
    const auto found = failed_.find(key_of(batch));
    if (found == failed_.end() || now_ms >= found->second.expires_ms) return nullptr;
    return batch.distance_from(found->second.batch) > 0 ? &found->second : nullptr;
  }

  std::size_t max_entries_;
  std::map<Key, Entry> failed_;
  std::int64_t next_sweep_ms_ = 0;
};

}  // namespace dohle::records
