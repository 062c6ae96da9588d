#include <controller/core/partition_index.h>

#include <algorithm>

namespace dohle::metadata {
namespace {

// May visit a key more than once. A null partition has none.
template <typename Visit>
void visit_index_keys(const PartitionRegistration* partition, const Visit& visit) {
  if (partition == nullptr) return;
  for (const std::int32_t broker : partition->replicas) visit(broker);
  const auto visit_other = [&](std::int32_t key) {
    if (!partition->is_replica(key)) visit(key);
  };
  visit_other(partition->leader);
  std::ranges::for_each(partition->isr, visit_other);
  std::ranges::for_each(partition->elr, visit_other);
  std::ranges::for_each(partition->last_known_elr, visit_other);
}

bool has_index_key(const PartitionRegistration* partition, std::int32_t key) {
  bool found = false;
  visit_index_keys(partition, [&](std::int32_t each) { found |= each == key; });
  return found;
}

}  // namespace

void PartitionIndex::add_all(const MetadataImage& image) {
  for (const auto& [topic_id, topic] : image.topics().by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      const TopicIdPartition id{topic_id, index};
      visit_index_keys(partition.get(), [&](std::int32_t key) { by_broker_[key].insert(id); });
    }
  }
}

void PartitionIndex::on_change(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes,
                               const MetadataImage& other) {
  for (const auto& [topic_id, indexes] : changes.topics) {
    const TopicImage* old_topic = before.topics().find(topic_id);
    const TopicImage* topic = after.topics().find(topic_id);
    for (const std::int32_t index : indexes) {
      const TopicIdPartition id{topic_id, index};
      const PartitionRegistration* old = old_topic == nullptr ? nullptr : old_topic->find(index);
      const PartitionRegistration* now = topic == nullptr ? nullptr : topic->find(index);
      visit_index_keys(now, [&](std::int32_t key) {
        if (!has_index_key(old, key)) by_broker_[key].insert(id);
      });
      visit_index_keys(old, [&](std::int32_t key) {
        if (!has_index_key(now, key) && !has_index_key(other.topics().find(id), key)) by_broker_[key].erase(id);
      });
    }
  }
}

std::vector<IndexedPartition> PartitionIndex::find(const MetadataImage& image,
                                                   std::span<const std::int32_t> brokers) const {
  std::vector<TopicIdPartition> ids;
  for (const std::int32_t broker : brokers) {
    const auto listed = by_broker_.find(broker);
    if (listed != by_broker_.end()) ids.insert(ids.end(), listed->second.begin(), listed->second.end());
  }
  if (brokers.size() > 1) {
    std::ranges::sort(ids);
    ids.erase(std::ranges::unique(ids).begin(), ids.end());
  }
  std::vector<IndexedPartition> found;
  found.reserve(ids.size());
  const TopicImage* topic = nullptr;
  for (const TopicIdPartition& id : ids) {
    if (topic == nullptr || topic->id != id.topic) topic = image.topics().find(id.topic);
    const PartitionRegistration* partition = topic == nullptr ? nullptr : topic->find(id.partition);
    if (partition != nullptr) found.push_back({topic, id.partition, partition});
  }
  return found;
}

}  // namespace dohle::metadata
