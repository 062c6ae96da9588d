// DeferredBatches: the batches of idempotent producers that got a retriable error, and will be sent again. No I/O.
//
// The batches in flight behind one must get the same error. A partition that does not know the producer yet would
// append them out of order. One that does would report a gap in the sequence, at which librdkafka aborts a transaction.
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

class DeferredBatches {
 public:
  // Longer than a request is in flight. Afterwards the producer has sent the batch again, or has given it up.
  static constexpr auto kExpiry = std::chrono::seconds(30);

  [[nodiscard]] bool is_behind_deferred(const BatchPosition& batch, runtime::MonotonicTime now) const {
    const auto found = deferred_.find({batch.partition, batch.producer_id});
    if (found == deferred_.end() || now >= found->second.expires) return false;
    const BatchPosition& first = found->second.batch;
    // Sequence numbers wrap from the largest int to 0.
    const auto distance = static_cast<std::uint32_t>(std::int64_t{batch.sequence} - first.sequence) & 0x7fff'ffffU;
    return batch.leader_epoch == first.leader_epoch && batch.producer_epoch == first.producer_epoch && distance > 0 &&
           distance < (1U << 30U);
  }

  // For each batch that is not behind a deferred one.
  void on_verdict(const BatchPosition& batch, bool is_deferred, runtime::MonotonicTime now) {
    if (batch.producer_id.value() < 0) return;
    if (now >= next_sweep_) {
      std::erase_if(deferred_, [now](const auto& entry) { return now >= entry.second.expires; });
      next_sweep_ = now + kExpiry;
    }
    const Key key{batch.partition, batch.producer_id};
    if (is_deferred) {
      deferred_.insert_or_assign(key, Entry{batch, now + kExpiry});
    } else {
      deferred_.erase(key);
    }
  }

 private:
  using Key = std::pair<TopicIdPartition, ProducerId>;
  struct Entry {
    BatchPosition batch;
    runtime::MonotonicTime expires;
  };

  std::map<Key, Entry> deferred_;
  runtime::MonotonicTime next_sweep_;
};

}  // namespace dohle::validation
