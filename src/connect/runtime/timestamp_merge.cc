#include "runtime/timestamp_merge.h"

#include <algorithm>
#include <memory>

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
  std::map<std::string, std::vector<Queue*>> topics;
  const auto limit_of = [&](const std::string& topic) { return find_or(limits, topic, Rank(INT64_MAX, INT32_MAX)); };
  for (auto& [partition, queue] : queues_) {
    if (queue.records.empty() || queue.records.front().rank > limit_of(partition.topic)) continue;
    topics[partition.topic].push_back(&queue);
    out->polls.insert(out->polls.end(), queue.polls.begin(), queue.polls.end());
  }
  has_due_ = false;
  out->records.reserve(polled.size());
  for (auto& [topic, due] : topics) take(std::move(due), limit_of(topic), out->records);
  return {out->records, out};
}

void TimestampMerge::take(std::vector<Queue*> due, Rank limit, std::vector<kafka::ConsumerRecord>& out) {
  const auto is_later = [](const Queue* a, const Queue* b) {
    return a->records.front().rank > b->records.front().rank;
  };
  std::ranges::make_heap(due, is_later);
  for (std::size_t count = 0; count < max_records_ && !due.empty(); ++count) {
    std::ranges::pop_heap(due, is_later);
    Queue& queue = *due.back();
    out.push_back(*queue.records.front().record);
    queue.records.pop_front();
    if (queue.records.empty()) queue.polls.clear();
    if (queue.records.empty() || queue.records.front().rank > limit) {
      due.pop_back();
    } else {
      std::ranges::push_heap(due, is_later);
    }
  }
  if (!due.empty()) has_due_ = true;
}

void TimestampMerge::forget(const kafka::TopicPartition& partition) {
  queues_.erase(partition);
  has_due_ = false;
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
