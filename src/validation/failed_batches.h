// FailedBatches: the batch of each producer that failed validation last. It decides the error of the batches behind it.
// No I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <utility>

#include <base/ids.h>
#include <runtime/clock.h>

namespace dohle::validation {

struct BatchPosition {
  TopicIdPartition partition;
  LeaderEpoch leader_epoch;
  ProducerId producer_id;
  std::int16_t producer_epoch = 0;
  std::int32_t sequence = 0;
};

enum class BatchFailure : std::uint8_t {
  kNone,
  // A retriable error, which the batches behind it must get too. A partition that does not know the producer yet would
  // append them out of order. One that does would report a gap in the sequence, at which librdkafka aborts a
  // transaction.
  kDeferred,
  // INVALID_RECORD in a transaction. librdkafka keeps its epoch and leaves a gap in the sequence. It would queue the
  // batches that get OUT_OF_ORDER_SEQUENCE_NUMBER again, never send them, and block its commit until they expire.
  kRejected,
};

class FailedBatches {
 public:
  // Longer than a request is in flight. Afterwards the producer has sent the batch again, or has given it up.
  static constexpr std::chrono::seconds kDeferredExpiry{30};
  // The gap remains until the producer's next transaction.
  static constexpr std::chrono::seconds kRejectedExpiry{3600};

  // The failure of an earlier batch that the producer has not sent again.
  [[nodiscard]] BatchFailure failure_before(const BatchPosition& batch, runtime::MonotonicTime now) const {
    const auto found = failed_.find({batch.partition, batch.producer_id});
    if (found == failed_.end() || now >= found->second.expires) return BatchFailure::kNone;
    const BatchPosition& first = found->second.batch;
    // Sequence numbers wrap from the largest int to 0.
    const auto distance = static_cast<std::uint32_t>(std::int64_t{batch.sequence} - first.sequence) & 0x7fff'ffffU;
    const bool is_behind = batch.leader_epoch == first.leader_epoch && batch.producer_epoch == first.producer_epoch &&
                           distance > 0 && distance < (1U << 30U);
    return is_behind ? found->second.failure : BatchFailure::kNone;
  }

  // For each batch that was checked.
  void on_verdict(const BatchPosition& batch, BatchFailure failure, runtime::MonotonicTime now) {
    if (batch.producer_id.value() < 0) return;
    if (now >= next_sweep_) {
      std::erase_if(failed_, [now](const auto& entry) { return now >= entry.second.expires; });
      next_sweep_ = now + kDeferredExpiry;
    }
    const Key key{batch.partition, batch.producer_id};
    if (failure == BatchFailure::kNone) {
      failed_.erase(key);
    } else {
      const auto lifetime = failure == BatchFailure::kDeferred ? kDeferredExpiry : kRejectedExpiry;
      failed_.insert_or_assign(key, Entry{batch, failure, now + lifetime});
    }
  }

 private:
  using Key = std::pair<TopicIdPartition, ProducerId>;
  struct Entry {
    BatchPosition batch;
    BatchFailure failure;
    runtime::MonotonicTime expires;
  };

  std::map<Key, Entry> failed_;
  runtime::MonotonicTime next_sweep_;
};

}  // namespace dohle::validation
