#include "transactions/shard_transactions.h"

#include <base/topic_name.h>
#include <metadata/features.h>
#include <metadata/restore.h>

namespace dohle::broker {

ShardTransactions::ShardTransactions(BrokerShard& here, runtime::Shards& shards,
                                     const runtime::PerShard<coordinator::TransactionCoordinator>& coordinators,
                                     ProducerIds& producer_ids,
                                     const runtime::PerShard<coordinator::GroupCoordinator>& groups,
                                     const coordinator::TransactionConfig& config)
    : partitions_(here, kTransactionStateTopic, config.partitions),
      peers_(here, "txn-coordinators"),
      markers_(here, groups),
      coordinator_(
          {.shard = here.shard(),
           .writer = partitions_,
           .markers = markers_,
           .producer_ids = producer_ids,
           .clock = here.settled_clock(),
           .cluster_version = [&here] { return here.image()->features().level(metadata::kTransactionFeature); },
           .min_producer_id = [&here] { return ProducerId(metadata::min_producer_id(*here.image())); }},
          config),
      router_(shards, coordinators, partitions_.placement()) {}

runtime::Task<void> ShardTransactions::stop() {
  partitions_.stop();
  markers_.give_up();
  co_await peers_.close();
  co_await coordinator_.stop();
}

void ShardTransactions::on_leading(const PartitionRef& partition) {
  if (partitions_.add(partition)) coordinator_.elected(partition->id().partition, partition->leader_epoch());
}

void ShardTransactions::on_stopped_leading(const std::string& topic, std::int32_t partition) {
  if (topic != partitions_.topic()) return;
  coordinator_.resigned(partition);
  partitions_.remove(partition);
}

}  // namespace dohle::broker
