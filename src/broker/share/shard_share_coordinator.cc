#include "share/shard_share_coordinator.h"

#include <utility>

#include <base/collections.h>
#include <base/topic_name.h>

namespace dohle::broker {

ShardShareCoordinator::ShardShareCoordinator(BrokerShard& here, const runtime::PerShard<ShardShareCoordinator>& all,
                                             const coordinator::MetadataView& metadata,
                                             const coordinator::ShareCoordinatorConfig& config,
                                             coordinator::ShareCoordinator::EpochStartLookup find_epoch_start)
    : here_(here),
      all_(all),
      partitions_(here, kShareGroupStateTopic, config.partitions),
      coordinator_({.shard = here.shard(),
                    .writer = partitions_,
                    .clock = here.settled_clock(),
                    .metadata = metadata,
                    .delete_records = [this](std::int32_t partition,
                                             Offset offset) { return partitions_.delete_records(partition, offset); },
                    .find_epoch_start = std::move(find_epoch_start)},
                   config) {}

runtime::Task<void> ShardShareCoordinator::stop() {
  partitions_.stop();
  return coordinator_.stop();
}

void ShardShareCoordinator::on_leading(const PartitionRef& partition) {
  if (partitions_.add(partition)) coordinator_.elected(partition->id().partition, partition->leader_epoch());
}

void ShardShareCoordinator::on_stopped_leading(const std::string& topic, std::int32_t partition) {
  if (topic != partitions_.topic()) return;
  coordinator_.resigned(partition);
  partitions_.remove(partition);
}

void ShardShareCoordinator::on_topics_deleted(const std::vector<TopicId>& ids,
                                              const std::vector<std::string>& /*names*/) {
  coordinator_.topics_deleted(to_vector(ids, &TopicId::uuid));
}

}  // namespace dohle::broker
