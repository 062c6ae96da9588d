// TimestampMerge: orders the records of each topic's partitions by their timestamps. No I/O.
//
// The records of one row can be in several partitions: if they have no key, or if partitions were added. A consumer
// that lags reads them in any order. So a record is held while another partition may still have an older one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/clients.h"

namespace dohle::connect {

class TimestampMerge {
 public:
  // Takes a poll, and returns the records that are due. Those of a partition stay in the order of their offsets.
  // `unread` are the assigned partitions that may have records after this poll.
  [[nodiscard]] kafka::Records merge(const kafka::Records& polled, const std::vector<kafka::TopicPartition>& unread);
  // Drops what is held of a partition that is revoked, or read again from an earlier offset.
  void forget(const kafka::TopicPartition& partition) { queues_.erase(partition); }

  // The partitions with held records. To bound the memory, they must not be polled; no record waits for one of them.
  [[nodiscard]] std::set<kafka::TopicPartition> waiting() const;
  [[nodiscard]] std::int64_t held() const;

 private:
  // A timestamp and a partition. Among equal timestamps, an added partition comes last.
  using Rank = std::pair<std::int64_t, std::int32_t>;
  struct Held {
    Rank rank;
    const kafka::ConsumerRecord* record = nullptr;
  };
  struct Queue {
    std::deque<Held> records;           // with ascending ranks
    std::vector<kafka::Records> polls;  // own them
    std::int64_t last_ms = INT64_MIN;   // in the rank of the record that was polled last
  };

  void add(const kafka::Records& polled);

  std::map<kafka::TopicPartition, Queue> queues_;
};

}  // namespace dohle::connect
