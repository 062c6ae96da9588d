#include <replication/shard_replicas.h>

#include <utility>

#include <replication/broker_peers.h>
#include <storage/log_manager.h>

namespace dohle::replication {

std::expected<Partition*, protocol::ErrorCode> ShardReplicas::leader_of(const TopicIdPartition& id) const {
  const auto partition = replica_of(id);
  if (partition && !(*partition)->is_leader()) return std::unexpected(protocol::ErrorCode::kNotLeaderOrFollower);
  return partition;
}

std::expected<Partition*, protocol::ErrorCode> ShardReplicas::replica_of(const TopicIdPartition& id) const {
  using protocol::ErrorCode;
  const PartitionRef* partition = partitions_.find(id);
  if (partition == nullptr) {
    if (without_log_.contains(id)) return std::unexpected(ErrorCode::kKafkaStorageError);
    return std::unexpected(image()->topics().find(id) == nullptr ? ErrorCode::kUnknownTopicOrPartition
                                                                 : ErrorCode::kNotLeaderOrFollower);
  }
  return partition->get();
}

runtime::SettledClock& ShardReplicas::settled_clock() { return logs_.settled_clock(); }

runtime::Task<void> ShardReplicas::settled() {
  const auto pass = gate_.enter();
  const auto hold = co_await in_order_.lock();
}

std::optional<LiveBroker> ShardReplicas::live(BrokerId broker) const {
  const auto* known = image()->cluster().broker(broker.value());
  if (known == nullptr || known->fenced) return std::nullopt;
  return LiveBroker{.epoch = known->epoch, .may_join = !known->in_controlled_shutdown};
}

void ShardReplicas::set_unresponsive(std::set<std::int32_t> brokers) {
  unresponsive_ = std::move(brokers);
  for (const std::int32_t broker : unresponsive_) {
    for (BrokerPeers* const peers : peers_) peers->disconnect(broker);
  }
}

ReplicaDirectory ShardReplicas::directory_of(const TopicIdPartition& partition, BrokerId broker) const {
  const auto* registration = image()->topics().find(partition);
  const auto* known = image()->cluster().broker(broker.value());
  if (registration == nullptr || known == nullptr) return ReplicaDirectory::kOffline;
  const Uuid directory = registration->directory(broker.value());
  if (directory == metadata::kDirectoryLost) return ReplicaDirectory::kWithdrawn;
  return known->has_online_directory(directory) ? ReplicaDirectory::kOnline : ReplicaDirectory::kOffline;
}

std::vector<std::int32_t> ShardReplicas::successors(const TopicIdPartition& partition) const {
  std::vector<std::int32_t> found;
  const auto* registration = image()->topics().find(partition);
  if (registration == nullptr) return found;
  for (const std::int32_t id : registration->isr) {
    if (id == broker_.id().value() || !image()->cluster().is_active(id)) continue;
    if (directory_of(partition, BrokerId(id)) == ReplicaDirectory::kOnline) found.push_back(id);
  }
  return found;
}

std::optional<runtime::Endpoint> ShardReplicas::endpoint_of(const metadata::MetadataImage& image,
                                                            BrokerId broker) const {
  const auto* known = image.cluster().broker(broker.value());
  const auto* endpoint =
      known == nullptr ? nullptr : known->endpoint(broker_.replication_config().inter_broker_listener);
  if (endpoint == nullptr) return std::nullopt;
  return runtime::Endpoint{endpoint->host, endpoint->port};
}

}  // namespace dohle::replication
