#include "runtime/timestamp_merge.h"

#include <algorithm>
#include <memory>
#include <ranges>

#include <base/collections.h>

#include "runtime/sink_positions.h"

namespace dohle::connect {
namespace {

// A batch with this many bytes of keys and values does not wait for more records.
constexpr std::size_t kFullBatchBytes = std::size_t{4} << 20U;

}  // namespace

void TimestampMerge::add(const kafka::Records& polled) {
  // NOLINTNEXTLINE(bugprone-dangling-handle): only the iterators are temporary
  const RecordSpan records(polled.begin(), polled.end());
  const auto owner = std::make_shared<kafka::Records>(polled);
  Queue* queue = nullptr;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const kafka::ConsumerRecord& record = records[i];
    if (queue == nullptr || starts_partition(records, i)) {
      queue = &queues_[{std::string(record.topic), record.partition}];
      due_[std::string(record.topic)].may_grow = true;
    }
    queue->last_ms = queue->records.empty() ? record.timestamp_ms : std::max(queue->last_ms, record.timestamp_ms);
    queue->records.push_back({{queue->last_ms, record.partition}, {owner, &record}});
  }
}

kafka::Records TimestampMerge::merge(const kafka::Records& polled, const std::vector<kafka::TopicPartition>& unread) {
  for (auto& [topic, due] : due_) due.may_grow = false;
  add(polled);
  std::map<std::string, Rank> limits;  // by topic: the lowest rank that an unread record can have
  for (const kafka::TopicPartition& partition : unread) {
    const Rank next(queues_[partition].last_ms, partition.partition);
    Rank& limit = limits.try_emplace(partition.topic, next).first->second;
    limit = std::min(limit, next);
  }
  std::map<std::string, std::vector<Queue*>> topics;
  const auto limit_of = [&](const std::string& topic) { return find_or(limits, topic, Rank(INT64_MAX, INT32_MAX)); };
  for (auto& [partition, queue] : queues_) {
    if (queue.records.empty() || queue.records.front().rank > limit_of(partition.topic)) continue;
    topics[partition.topic].push_back(&queue);
  }
  for (auto& [topic, queues] : topics) take(std::move(queues), limit_of(topic), due_[topic].records);
  for (auto& [topic, due] : due_) due.may_grow = due.may_grow && limits.contains(topic);
  return next_batch();
}

void TimestampMerge::take(std::vector<Queue*> queues, Rank limit, std::deque<Held>& out) {
  const auto is_later = [](const Queue* a, const Queue* b) {
    return a->records.front().rank > b->records.front().rank;
  };
  std::ranges::make_heap(queues, is_later);
  while (!queues.empty()) {
    std::ranges::pop_heap(queues, is_later);
    Queue& queue = *queues.back();
    out.push_back(std::move(queue.records.front()));
    queue.records.pop_front();
    if (queue.records.empty() || queue.records.front().rank > limit) {
      queues.pop_back();
    } else {
      std::ranges::push_heap(queues, is_later);
    }
  }
}

bool TimestampMerge::is_ready(const Due& due) const {
  if (due.records.empty()) return false;
  if (!due.may_grow || due.records.size() >= max_records_) return true;
  std::size_t bytes = 0;
  for (const Held& held : due.records) bytes += held.record->key.text().size() + held.record->value.text().size();
  return bytes >= kFullBatchBytes;
}

bool TimestampMerge::has_due() const {
  return std::ranges::any_of(due_, [this](const auto& entry) { return is_ready(entry.second); });
}

kafka::Records TimestampMerge::next_batch() {
  struct Batch {
    std::vector<kafka::ConsumerRecord> records;
    std::vector<std::shared_ptr<const kafka::ConsumerRecord>> owners;
  };
  const auto out = std::make_shared<Batch>();
  // The records of a topic stay together, so that a sink can write them in one statement.
  for (auto& [topic, due] : due_) {
    if (!is_ready(due)) continue;
    const std::size_t count = std::min(due.records.size(), max_records_);
    if (out->records.empty()) out->records.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
      out->records.push_back(*due.records.front().record);
      out->owners.push_back(std::move(due.records.front().record));
      due.records.pop_front();
    }
  }
  return {out->records, out};
}

void TimestampMerge::forget(const kafka::TopicPartition& partition) {
  // The topic's due records must wait again, because the partition may repeat older ones.
  if (auto due = due_.extract(partition.topic)) {
    for (Held& held : due.mapped().records | std::views::reverse) {
      queues_[{partition.topic, held.record->partition}].records.push_front(std::move(held));
    }
  }
  queues_.erase(partition);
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
  for (const auto& [topic, due] : due_) out += std::ssize(due.records);
  return out;
}

}  // namespace dohle::connect
