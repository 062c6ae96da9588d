// RejectedBatches: the last batch of each producer that a partition has rejected with a retriable error. No I/O.
//
// If the cause ends before the producer's next batch arrives, as when this broker becomes the leader, that batch is out
// of order. librdkafka then starts a new epoch for all its partitions, and duplicates the batches whose outcome it does
// not know. So that batch gets the retriable error too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include <base/bytes.h>
#include <base/ids.h>
#include <protocol/error_code.h>

namespace dohle::broker {

struct BatchSequence {
  std::int64_t producer_id = -1;  // negative: not idempotent
  std::int16_t epoch = 0;
  std::int32_t first = 0;
  std::int32_t record_count = 0;

  // From the header of a batch that need not be valid.
  [[nodiscard]] static BatchSequence of(Bytes batch);
};

class RejectedBatches {
 public:
  // The error to return for a batch that `error` has kept out of the log.
  [[nodiscard]] protocol::ErrorCode error_for(const TopicIdPartition& partition, const BatchSequence& batch,
                                              protocol::ErrorCode error);

 private:
  // All entries are forgotten beyond this. One matters only while the producer's next request is in flight.
  static constexpr std::size_t kMaxEntries = 10'000;

  struct Rejection {
    std::int16_t epoch = 0;
    std::int32_t next_sequence = 0;
    protocol::ErrorCode error = protocol::ErrorCode::kNone;
  };
  std::map<std::pair<TopicIdPartition, std::int64_t>, Rejection> rejections_;
};

}  // namespace dohle::broker
