// LocalBroker: what the replicas on all shards of this broker share. Any shard may read it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/hash_map.h>
#include <base/ids.h>
#include <metadata/controller_channel.h>
#include <replication/broker_session.h>
#include <replication/early_acks.h>
#include <replication/pace_signals.h>
#include <replication/replica_fetcher.h>
#include <replication/replication_quota.h>
#include <runtime/clock.h>
#include <runtime/per_shard.h>
#include <transport/connection_security.h>

namespace dohle::storage {
class LogManager;
}

namespace dohle::replication {

class PushSender;

struct ReplicationConfig {
  FetcherConfig fetcher;
  runtime::Duration lag_time_max{0};  // replica.lag.time.max.ms
  std::string inter_broker_listener;
  std::vector<std::string> log_dirs;
  bool has_follower_readers = false;  // consumers are sent to followers (KIP-392)
};

class LocalBroker {
 public:
  LocalBroker(BrokerId id, std::size_t shard_count, ReplicationConfig config)
      : id_(id), shard_count_(shard_count), config_(std::move(config)), push_senders_(shard_count) {}

  [[nodiscard]] BrokerId id() const { return id_; }
  [[nodiscard]] const ReplicationConfig& replication_config() const { return config_; }
  [[nodiscard]] std::size_t shard_count() const { return shard_count_; }
  // Where a partition lives; the same on every start with the same number of shards.
  [[nodiscard]] std::size_t shard_of(const TopicIdPartition& id) const { return shard_of(id, shard_count_); }
  [[nodiscard]] static std::size_t shard_of(const TopicIdPartition& id, std::size_t shards) {
    return FixedHash{}(id) % shards;
  }
  [[nodiscard]] metadata::ControllerChannel& controller() { return *controller_; }
  [[nodiscard]] storage::LogManager& logs() { return *logs_; }
  // Of this incarnation, -1 before it is registered.
  [[nodiscard]] std::int64_t epoch() const { return epoch_.load(std::memory_order_relaxed); }
  void set_epoch(std::int64_t epoch) { epoch_.store(epoch, std::memory_order_relaxed); }
  [[nodiscard]] BrokerSession& session() { return session_; }
  [[nodiscard]] ReplicationQuotas& quotas() { return quotas_; }
  [[nodiscard]] PaceSignals& pace_signals() { return pace_signals_; }
  [[nodiscard]] EarlyAcks& early_acks() { return early_acks_; }
  [[nodiscard]] runtime::PerShard<PushSender>& push_senders() { return push_senders_; }
  // The largest request that this broker takes from a leader.
  [[nodiscard]] std::uint64_t max_push_request_bytes() const { return max_push_request_bytes_; }
  // For connections to the inter-broker listener.
  [[nodiscard]] const transport::ClientSecurityRef& peer_security() const { return peer_security_; }

  // Before the shards start.
  void set_controller(metadata::ControllerChannel& controller) { controller_ = &controller; }
  void set_logs(storage::LogManager& logs) { logs_ = &logs; }
  void set_max_push_request_bytes(std::uint64_t bytes) { max_push_request_bytes_ = bytes; }
  void set_peer_security(transport::ClientSecurityRef security) { peer_security_ = std::move(security); }

 private:
  BrokerId id_;
  std::size_t shard_count_;
  ReplicationConfig config_;
  metadata::ControllerChannel* controller_ = nullptr;
  storage::LogManager* logs_ = nullptr;
  std::atomic<std::int64_t> epoch_{-1};
  PaceSignals pace_signals_;
  EarlyAcks early_acks_;
  runtime::PerShard<PushSender> push_senders_;
  std::uint64_t max_push_request_bytes_ = 1U << 20U;
  BrokerSession session_;
  ReplicationQuotas quotas_;
  transport::ClientSecurityRef peer_security_;
};

}  // namespace dohle::replication
