// ShardTransactions: transactions on one shard of the broker: the coordinator of the __transaction_state partitions led
// here, the partitions under it, the way of its markers to other partitions, and that from any transactional id to its
// coordinator.
#pragma once

#include <string>
#include <vector>

#include <coordinator/transaction/transaction_coordinator.h>
#include <replication/broker_peers.h>
#include <replication/leadership_listener.h>
#include <runtime/shard.h>

#include "shard/broker_shard.h"
#include "shard/led_partitions.h"
#include "shard/producer_ids.h"
#include "transactions/marker_courier.h"

namespace dohle::broker {

class ShardTransactions final : public replication::LeadershipListener {
 public:
  // On the shard of `here`. All arguments but `config` must outlive this object.
  ShardTransactions(BrokerShard& here, runtime::Shards& shards,
                    const runtime::PerShard<coordinator::TransactionCoordinator>& coordinators,
                    ProducerIds& producer_ids, const runtime::PerShard<coordinator::GroupCoordinator>& groups,
                    const coordinator::TransactionConfig& config);

  [[nodiscard]] coordinator::TransactionCoordinator& coordinator() { return coordinator_; }
  [[nodiscard]] coordinator::Router<coordinator::TransactionCoordinator>& router() { return router_; }
  // Ways to the coordinators of other brokers.
  [[nodiscard]] replication::BrokerPeers& coordinators() { return peers_; }
  // No coordinator runs any more. Before the partitions close.
  [[nodiscard]] runtime::Task<void> stop();
  // Waits for the last markers. After the partitions have closed.
  [[nodiscard]] runtime::Task<void> close() { return markers_.close(); }

  // LeadershipListener
  void on_leading(const PartitionRef& partition) override;
  void on_stopped_leading(const std::string& topic, std::int32_t partition) override;
  void on_topics_deleted(const std::vector<TopicId>& /*ids*/, const std::vector<std::string>& /*names*/) override {}

 private:
  LedPartitions partitions_;
  replication::BrokerPeers peers_;
  MarkerCourier markers_;
  coordinator::TransactionCoordinator coordinator_;
  coordinator::Router<coordinator::TransactionCoordinator> router_;
};

}  // namespace dohle::broker
