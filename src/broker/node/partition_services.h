// PartitionServices: owns and wires the services of one shard that serve its partitions. They work without the
// coordinators, which BrokerPart adds.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <metadata/publisher.h>
#include <replication/replica_manager.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <security/authorizer.h>

#include "dispatch/dispatcher.h"
#include "dispatch/service_table.h"
#include "fetch/fetch_session.h"
#include "fetch/resting_partitions.h"
#include "node/dynamic_config.h"
#include "produce/schema_validation.h"
#include "produce/slow_appends.h"
#include "quotas/shard_quotas.h"
#include "shard/auto_topic_creator.h"
#include "shard/broker_shard.h"
#include "shard/producer_ids.h"

namespace dohle::broker {

struct TieredStorage;

class PartitionServices {
 public:
  // The references outlive the object.
  struct Parts {
    runtime::Shards& shards;
    Broker& broker;
    ServiceTable& services;
    metadata::ShardMetadata& metadata;
    std::size_t fetch_session_slots = 1000;
    std::function<storage::LogConfig(const metadata::MetadataImage&, const std::string& topic)> log_config;
    std::function<InternalTopicShape(std::string_view topic)> topic_shape;
    TieredStorage* tiered_storage = nullptr;
    security::RecordValidatorFactory make_record_validator = nullptr;
    std::function<LeaderEpoch(const TopicIdPartition&)> last_unclean_epoch = nullptr;  // see ReplicaManager::Callbacks
  };
  // On shard `index`. Adds the shard to the broker, and its services to the table.
  PartitionServices(std::size_t index, const Parts& parts);
  ~PartitionServices();

  // Begins to follow the metadata. The logs must be loaded.
  void start();

  [[nodiscard]] BrokerShard& shard() { return here_; }
  [[nodiscard]] replication::ReplicaManager& replicas() { return replicas_; }
  [[nodiscard]] Dispatcher& dispatcher() { return dispatcher_; }
  // Ends all waiting requests, and waits for those in flight.
  [[nodiscard]] runtime::Task<void> close();

 private:
  void apply_settings(const config::ServerConfig& server);
  void wake_followers();

  ServiceTable& services_;
  BrokerShard here_;
  security::Authorizer authorizer_;  // requests are served only after the metadata has caught up
  FetchSessions fetch_sessions_;
  RestingPartitions resting_partitions_;
  AutoTopicCreator topic_creator_;
  ProducerIds producer_ids_;
  SlowAppends slow_appends_;
  SchemaValidation schema_validation_;
  ShardQuotas client_quotas_;
  std::unique_ptr<ClientTable> clients_;
  replication::ReplicaManager replicas_;
  Dispatcher dispatcher_;
  DynamicConfig dynamic_config_;  // after the services that it configures
  std::unique_ptr<ShardTiering> tiering_;
};

}  // namespace dohle::broker
