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
  // `max_records` limits what one merge() returns of each topic, and so the time between two polls.
  explicit TimestampMerge(std::size_t max_records = SIZE_MAX) : max_records_(max_records) {}

  // Takes a poll, and returns the records that are due. Those of a partition stay in the order of their offsets.
  // `unread` are the assigned partitions that may have records after this poll.
  [[nodiscard]] kafka::Records merge(const kafka::Records& polled, const std::vector<kafka::TopicPartition>& unread);
  // Drops what is held of a partition that is revoked, or read again from an earlier offset.
  void forget(const kafka::TopicPartition& partition);
  // Whether the last merge() reached its limit and left records that are due, so that the next poll must not wait.
  [[nodiscard]] bool has_due() const { return has_due_; }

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
  // Moves records up to the rank `limit` from the queues of one topic to `out`. Each queue must have such a record.
  void take(std::vector<Queue*> due, Rank limit, std::vector<kafka::ConsumerRecord>& out);

  std::size_t max_records_;
  bool has_due_ = false;
  std::map<kafka::TopicPartition, Queue> queues_;
};

}  // namespace dohle::connect
