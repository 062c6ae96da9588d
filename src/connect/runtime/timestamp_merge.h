// TimestampMerge: orders the records of each topic's partitions by their timestamps. No I/O.
//
// The records of one row can be in several partitions: if they have no key, or if partitions were added. A consumer
// that lags reads them in any order. So a record is held while another partition may still have an older one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/clients.h"

namespace dohle::connect {

class TimestampMerge {
 public:
  // `max_records` limits the records of each topic in one batch, and so the time between two polls.
  explicit TimestampMerge(std::size_t max_records = SIZE_MAX) : max_records_(max_records) {}

  // Takes a poll, and returns next_batch(). `unread` are the assigned partitions that may have records after this poll.
  [[nodiscard]] kafka::Records merge(const kafka::Records& polled, const std::vector<kafka::TopicPartition>& unread);
  // Returns records that are due. Those of a partition stay in the order of their offsets. A topic's small batch waits
  // for the next merge() if the last one had records of the topic and more are unread.
  [[nodiscard]] kafka::Records next_batch();
  // Drops what is held of a partition that is revoked, or read again from an earlier offset.
  void forget(const kafka::TopicPartition& partition);
  // Whether next_batch() has records, so that the next poll must not wait.
  [[nodiscard]] bool has_due() const;

  // The partitions with records that are not due. To bound the memory, they must not be polled; no record waits for
  // one of them.
  [[nodiscard]] std::set<kafka::TopicPartition> waiting() const;
  [[nodiscard]] std::int64_t held() const;

 private:
  // A timestamp and a partition. Among equal timestamps, an added partition comes last.
  using Rank = std::pair<std::int64_t, std::int32_t>;
  struct Held {
    Rank rank;
    std::shared_ptr<const kafka::ConsumerRecord> record;  // owns its poll
  };
  struct Queue {
    std::deque<Held> records;          // with ascending ranks
    std::int64_t last_ms = INT64_MIN;  // in the rank of the record that was polled last
  };
  // The records of a topic that no unread record precedes.
  struct Due {
    std::deque<Held> records;
    bool may_grow = false;  // the next poll is expected to add records
  };

  void add(const kafka::Records& polled);
  // Moves records up to the rank `limit` from the queues of one topic to `out`. Each queue must have such a record.
  static void take(std::vector<Queue*> queues, Rank limit, std::deque<Held>& out);
  [[nodiscard]] bool is_ready(const Due& due) const;

  std::size_t max_records_;
  std::map<kafka::TopicPartition, Queue> queues_;
  std::map<std::string, Due> due_;  // by topic
};

}  // namespace dohle::connect
