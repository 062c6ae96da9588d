#include "runtime/timestamp_merge.h"

#include <algorithm>
#include <memory>
#include <string_view>

#include <base/collections.h>

#include "runtime/sink_positions.h"

namespace dohle::connect {

void TimestampMerge::add(const kafka::Records& polled) {
  const RecordSpan records(polled.begin(), polled.end());
  Queue* queue = nullptr;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const kafka::ConsumerRecord& record = records[i];
    if (queue == nullptr || starts_partition(records, i)) {
      queue = &queues_[{std::string(record.topic), record.partition}];
      queue->polls.push_back(polled);
    }
    queue->last_ms = queue->records.empty() ? record.timestamp_ms : std::max(queue->last_ms, record.timestamp_ms);
    queue->records.push_back({{queue->last_ms, record.partition}, &record});
  }
}

kafka::Records TimestampMerge::merge(const kafka::Records& polled, const std::vector<kafka::TopicPartition>& unread) {
  add(polled);
  std::map<std::string, Rank> limits;  // by topic: the lowest rank that an unread record can have
  for (const kafka::TopicPartition& partition : unread) {
    const Rank next(queues_[partition].last_ms, partition.partition);
    Rank& limit = limits.try_emplace(partition.topic, next).first->second;
    limit = std::min(limit, next);
  }
  struct Merged {
    std::vector<kafka::ConsumerRecord> records;
    std::vector<kafka::Records> polls;
  };
  const auto out = std::make_shared<Merged>();
  // The records of a topic stay together, so that a sink can write them in one statement.
  std::map<std::string_view, std::vector<Held>> topics;
  std::size_t count = 0;
  for (auto& [partition, queue] : queues_) {
    const Rank limit = find_or(limits, partition.topic, Rank(INT64_MAX, INT32_MAX));
    const auto end = std::ranges::upper_bound(queue.records, limit, {}, &Held::rank);
    if (end == queue.records.begin()) continue;
    std::vector<Held>& due = topics[partition.topic];
    count += static_cast<std::size_t>(end - queue.records.begin());
    due.insert(due.end(), queue.records.begin(), end);
    queue.records.erase(queue.records.begin(), end);
    out->polls.insert(out->polls.end(), queue.polls.begin(), queue.polls.end());
    if (queue.records.empty()) queue.polls.clear();
  }
  const auto precedes = [](const Held& a, const Held& b) {
    return a.rank == b.rank ? a.record->offset < b.record->offset : a.rank < b.rank;
  };
  out->records.reserve(count);
  for (auto& [topic, due] : topics) {
    if (!std::ranges::is_sorted(due, precedes)) std::ranges::sort(due, precedes);
    for (const Held& held : due) out->records.push_back(*held.record);
  }
  return {out->records, out};
}

std::set<kafka::TopicPartition> TimestampMerge::waiting() const {
  std::set<kafka::TopicPartition> out;
  for (const auto& [partition, queue] : queues_) {
    if (!queue.records.empty()) out.insert(partition);
  }
  return out;
}

std::int64_t TimestampMerge::held() const {
  std::int64_t out = 0;
  for (const auto& [partition, queue] : queues_) out += std::ssize(queue.records);
  return out;
}

}  // namespace dohle::connect
