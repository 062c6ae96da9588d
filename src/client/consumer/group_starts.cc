#include "consumer/group_starts.h"

#include <utility>

#include <base/collections.h>

namespace dohle::client {

using runtime::Task;

void GroupStarts::request(const std::vector<std::string>& topics) {
  std::vector<std::string> unknown;
  for (const std::string& topic : topics) {
    if (!topics_.contains(topic) && requested_.insert(topic).second) unknown.push_back(topic);
  }
  if (!unknown.empty() && !is_stopped_) runtime::spawn(look_up(std::move(unknown)));
}

std::optional<std::int64_t> GroupStarts::find(const TopicPartition& partition) const {
  const Topic* topic = find_or_null(topics_, partition.topic);
  if (topic == nullptr) return std::nullopt;
  const Uuid id = cluster_.metadata().topic_id(partition.topic);
  const bool is_recreated = !id.is_zero() && id != topic->id;
  return is_recreated ? kEarliestTimestamp : find_or(topic->ends, partition.partition, kEarliestTimestamp);
}

Task<void> GroupStarts::stop() {
  is_stopped_ = true;
  co_await gate_.wait_empty();
}

// No partition waits for the leader of another, so the topics are known before their end offsets are.
Task<void> GroupStarts::look_up(std::vector<std::string> topics) {
  const auto pass = gate_.enter();
  auto wanted = co_await classify(topics);
  for (const std::string& topic : topics) requested_.erase(topic);
  wake_();
  if (wanted.empty() || is_stopped_) co_return;
  const auto ends = co_await admin_.list_offsets(std::move(wanted), config_.isolation_level);
  for (const auto& [partition, end] : ends) {
    if (end && end->offset >= 0) topics_[partition.topic].ends[partition.partition] = end->offset;
  }
}

// The consumer's other requests report the errors.
Task<std::map<TopicPartition, std::int64_t>> GroupStarts::classify(std::vector<std::string> topics) {
  std::map<TopicPartition, std::int64_t> wanted;
  const auto offsets = co_await admin_.list_group_offsets(config_.group_id.value_or(""), std::nullopt);
  if (!offsets || is_stopped_) co_return wanted;
  std::set<std::string> unread(topics.begin(), topics.end());
  for (const auto& [partition, committed] : *offsets) {
    if (committed && committed->offset >= 0 && unread.erase(partition.topic) > 0) topics_[partition.topic] = {};
  }
  if (unread.empty()) co_return wanted;
  const auto refreshed = co_await cluster_.refresh_metadata(to_vector(unread), /*allow_auto_create=*/false);
  if (!refreshed) co_return wanted;
  for (const std::string& name : unread) {
    const TopicInfo* info = cluster_.metadata().topic(name);
    if (info == nullptr) continue;
    if (info->error != protocol::ErrorCode::kNone && info->error != protocol::ErrorCode::kUnknownTopicOrPartition) {
      continue;
    }
    Topic& topic = topics_[name] = {.id = info->id};
    for (const PartitionInfo& partition : info->partitions) {
      topic.ends[partition.index] = wanted[{name, partition.index}] = kLatestTimestamp;
    }
  }
  co_return wanted;
}

}  // namespace dohle::client
