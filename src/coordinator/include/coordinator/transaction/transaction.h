// Transaction: what its coordinator knows of a transactional id; and the states that Kafka gives it.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string_view>

#include <base/ids.h>

namespace dohle::coordinator {

// Numbers as they are written to __transaction_state.
enum class TransactionStatus : std::int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,  // decided: the partitions get their markers
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
  kDead = 6,  // the last two are never written; Kafka knows them in memory
  kPrepareEpochFence = 7,
};

// Kafka's names: "Ongoing", "PrepareCommit" ...
[[nodiscard]] std::string_view to_string(TransactionStatus status);
[[nodiscard]] std::optional<TransactionStatus> transaction_status(std::string_view name);

// The largest epoch that a producer is given: one is kept for fencing it.
inline constexpr std::int16_t kLastClientEpoch = std::numeric_limits<std::int16_t>::max() - 1;

struct Transaction {
  ProducerId producer_id = kNoProducerId;
  ProducerId previous_producer_id = kNoProducerId;  // before the last change
  ProducerId next_producer_id = kNoProducerId;      // from its end on, when the epochs are used up
  std::int16_t epoch = -1;
  std::int16_t last_epoch = -1;  // that a producer has raised itself (KIP-360); not written
  std::int32_t timeout_ms = 0;
  TransactionStatus status = TransactionStatus::kEmpty;
  std::set<TopicPartition> partitions;
  std::int64_t started_ms = -1;  // milliseconds since 1970
  std::int64_t updated_ms = -1;
  std::int16_t client_version = 0;  // transaction.version of who began or ended it

  [[nodiscard]] bool is_ending() const {
    return status == TransactionStatus::kPrepareCommit || status == TransactionStatus::kPrepareAbort;
  }
  [[nodiscard]] bool is_over() const {
    return status == TransactionStatus::kCompleteCommit || status == TransactionStatus::kCompleteAbort;
  }
  [[nodiscard]] bool is_epoch_exhausted() const { return epoch >= kLastClientEpoch; }
  // It waits for an outside coordinator (KIP-939) for as long as that takes.
  [[nodiscard]] bool has_no_timeout() const { return timeout_ms == std::numeric_limits<std::int32_t>::max(); }
  friend bool operator==(const Transaction&, const Transaction&) = default;
};

}  // namespace dohle::coordinator
