#include <controller/partitions/complete_replicas.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <controller/partitions/partition_change.h>
#include <metadata/features.h>

namespace dohle::metadata {
namespace {

// Each state that the partition took on the way to `now`, which is the last.
std::vector<const PartitionRegistration*> states_of(const MetadataChanges& changes, const TopicIdPartition& id,
                                                    const PartitionRegistration& now) {
  std::vector<const PartitionRegistration*> states;
  if (const auto found = changes.superseded.find(id); found != changes.superseded.end()) {
    for (const PartitionRef& state : found->second) states.push_back(state.get());
  }
  states.push_back(&now);
  return states;
}

std::set<std::int32_t> take(std::map<TopicIdPartition, std::set<std::int32_t>>& from, const TopicIdPartition& id) {
  auto node = from.extract(id);
  return node ? std::move(node.mapped()) : std::set<std::int32_t>{};
}

bool is_eligible_outside_isr(const PartitionRegistration& partition, std::int32_t broker) {
  return !partition.is_in_sync(broker) &&
         (has_replica_id(partition.elr, broker) || has_replica_id(partition.last_known_elr, broker));
}

}  // namespace

void CompleteReplicas::on_change(const MetadataImage& before, const MetadataImage& after,
                                 const MetadataChanges& changes) {
  for (const auto& [topic, partitions] : changes.topics) {
    for (const std::int32_t index : partitions) track_partition(before, after, changes, {topic, index});
  }
  // After the partitions: a registration follows the records that remove the broker from the ISR and ELR.
  for (const std::int32_t broker : changes.brokers) forget_lost_replicas(before, after, broker);
  if (!changes.configs.empty() || changes.features) forget_reconfigured_partitions(before, after);
}

// A leader learns of a new ISR from the AlterPartition response, so it may commit records under a state that the same
// batch of the log has already replaced. Every state counts, under the settings before and after the batch.
void CompleteReplicas::track_partition(const MetadataImage& before, const MetadataImage& after,
                                       const MetadataChanges& changes, const TopicIdPartition& id) {
  std::set<std::int32_t> complete = take(complete_, id);
  std::set<std::int32_t> lost = take(lost_, id);
  const PartitionRegistration* old = before.topics().find(id);
  const PartitionRegistration* now = after.topics().find(id);
  if (old == nullptr || now == nullptr) return;
  for (const PartitionRegistration* state : states_of(changes, id, *now)) {
    const bool is_next = state->partition_epoch - 1 == old->partition_epoch;
    if (is_next && state->replicas.size() > 1 && !is_unclean_election(*old, *state) &&
        is_high_watermark_frozen(before, id.topic, *state) && is_high_watermark_frozen(after, id.topic, *state)) {
      complete.insert(old->isr.begin(), old->isr.end());
      complete.insert(old->elr.begin(), old->elr.end());
      std::erase_if(complete, [&](std::int32_t broker) {
        return !state->is_replica(broker) || is_in_isr_or_elr(*state, broker) || lost.contains(broker);
      });
    } else {
      complete.clear();
    }
    std::erase_if(lost, [state](std::int32_t broker) { return !is_eligible_outside_isr(*state, broker); });
    // Kafka's reassignment can move a replica from the ISR to the ELR as it removes it.
    for (const std::int32_t broker : state->elr) {
      if (!state->is_replica(broker)) lost.insert(broker);
    }
    old = state;
  }
  if (!complete.empty()) complete_.emplace(id, std::move(complete));
  if (!lost.empty()) lost_.emplace(id, std::move(lost));
}

void CompleteReplicas::forget_lost_replicas(const MetadataImage& before, const MetadataImage& after,
                                            std::int32_t broker) {
  const BrokerRegistration* old = before.cluster().broker(broker);
  const BrokerRegistration* now = after.cluster().broker(broker);
  for (auto& [id, complete] : complete_) {
    if (!complete.contains(broker)) continue;
    const PartitionRegistration* partition = after.topics().find(id);
    if (now == nullptr || partition == nullptr || has_lost_directory(*partition, broker, old, now->directories)) {
      complete.erase(broker);
    }
  }
  std::erase_if(complete_, [](const auto& entry) { return entry.second.empty(); });
  if (now == nullptr) return;
  const auto is_new = [old](const Uuid& directory) { return std::ranges::count(old->directories, directory) == 0; };
  if (old == nullptr || old->epoch != now->epoch || std::ranges::any_of(now->directories, is_new)) {
    find_lost_eligible_replicas(after, old, *now);
  }
}

void CompleteReplicas::find_lost_eligible_replicas(const MetadataImage& after, const BrokerRegistration* previous,
                                                   const BrokerRegistration& broker) {
  for (const auto& [topic, index, partition] : index_->find(after, broker.id)) {
    if (partition->replicas.size() > 1 && is_eligible_outside_isr(*partition, broker.id) &&
        has_lost_directory(*partition, broker.id, previous, broker.directories)) {
      lost_[{topic->id, index}].insert(broker.id);
    }
  }
}

// After a change of min.insync.replicas, a leader may still commit records under the former value.
void CompleteReplicas::forget_reconfigured_partitions(const MetadataImage& before, const MetadataImage& after) {
  std::erase_if(complete_, [&](const auto& entry) {
    const TopicId& topic = entry.first.topic;
    return after.features().level(kElrFeature) == 0 ||
           configs_->effective_min_isr(before, *before.topics().find(topic)) !=
               configs_->effective_min_isr(after, *after.topics().find(topic));
  });
}

// Only with the ELR do all brokers agree on min.insync.replicas.
bool CompleteReplicas::is_high_watermark_frozen(const MetadataImage& image, const TopicId& topic,
                                                const PartitionRegistration& partition) const {
  return image.features().level(kElrFeature) != 0 && partition.isr.size() < partition.replicas.size() &&
         std::cmp_less(partition.isr.size(), configs_->effective_min_isr(image, *image.topics().find(topic)));
}

bool CompleteReplicas::contains(const MetadataImage& image, const TopicIdPartition& id, std::int32_t broker) const {
  if (image.features().level(kElrFeature) == 0) return false;
  const auto is_in = [&](const Replicas& replicas) {
    const auto found = replicas.find(id);
    return found != replicas.end() && found->second.contains(broker);
  };
  return is_in(complete_) || (has_replica_id(image.topics().find(id)->last_known_elr, broker) && !is_in(lost_));
}

}  // namespace dohle::metadata
