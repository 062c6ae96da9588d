// Broker: what all shards of a node share. Immutable once the node has started; each shard reads it freely.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include <base/ids.h>
#include <base/text.h>
#include <broker/config/module_settings.h>
#include <broker/config/node_config.h>
#include <metadata/image.h>
#include <replication/local_broker.h>
#include <runtime/file_system.h>
#include <runtime/network.h>
#include <runtime/per_shard.h>
#include <security/authorizer.h>

#include "quotas/client_meters.h"
#include "quotas/quota_window.h"

namespace dohle::metadata {
class BrokerWatch;
}

namespace dohle::broker {

class BrokerShard;
class ClientTelemetry;
class NodeSecurity;

// What requests need of the settings, in their units. The rest stays with the modules that own it.
struct RequestSettings {
  bool auto_create_topics = true;
  std::int32_t fetch_max_bytes = 55 * 1024 * 1024;
  std::int32_t max_request_partition_size_limit = 2000;
  std::int32_t request_timeout_ms = 30000;
  std::int32_t enlist_pause_ms = 20;  // before a partition is added again to a transaction whose last one ends still
  std::int32_t enlist_patience_ms = 100;
  QuotaWindow quota_window;
  bool prefer_near_replicas = false;    // readers are sent to a replica in their rack (KIP-392)
  bool advertise_peer_address = false;  // dohle dev: answer with the address that the client used
  std::string working_directory{};      // empty: unknown
  security::AuthorizerConfigRef authorizer{};
  std::string token_secret_key{};  // empty: delegation tokens are disabled
};

class Broker : public replication::LocalBroker {
 public:
  // `config` outlives the object.
  Broker(const config::NodeConfig& config, std::string cluster_id, RequestSettings settings, std::size_t shard_count)
      : LocalBroker(BrokerId(config.from_file().node_id()), shard_count,
                    config::replication_config(config.from_file(), shard_count)),
        config_(config),
        cluster_id_(std::move(cluster_id)),
        settings_(std::move(settings)),
        shards_(shard_count) {}

  [[nodiscard]] const std::string& cluster_id() const { return cluster_id_; }
  [[nodiscard]] const RequestSettings& settings() const { return settings_; }
  // The name of a log directory in requests and responses.
  [[nodiscard]] std::string absolute_path(const std::string& path) const {
    const std::string& base = settings_.working_directory;
    return path.starts_with('/') || base.empty() ? path : runtime::join_path(base, path);
  }
  [[nodiscard]] BrokerShard& at(std::size_t shard) { return shards_.at(shard); }

  // The address under which clients of a listener reach a broker. With advertise_peer_address this node is where the
  // client has found it, `used`.
  [[nodiscard]] std::pair<Text, std::int32_t> advertised(std::int32_t broker_id,
                                                         const metadata::EndpointImage& endpoint,
                                                         const runtime::Endpoint& used) const {
    if (settings_.advertise_peer_address && broker_id == id().value()) return {Text(used.host), used.port};
    return {Text(endpoint.host), endpoint.port};
  }
  // As the node was started with, without what is set dynamically.
  [[nodiscard]] const config::NodeConfig& config() const { return config_; }
  // On shard 0.
  [[nodiscard]] ClientMeters& meters() { return meters_; }
  // Null without metrics.listener. It lives on shard 0.
  [[nodiscard]] ClientTelemetry* telemetry() { return telemetry_; }
  // Null in tests that have no node.
  [[nodiscard]] const NodeSecurity* node_security() const { return node_security_; }
  // Null in tests that have no node.
  [[nodiscard]] metadata::BrokerWatch* broker_watch() const { return broker_watch_; }

  // Null if there is none. Any shard may record in it.
  [[nodiscard]] security::AuditLog* audit_log() const { return audit_log_; }

  // Before the first request.
  void set_audit_log(security::AuditLog* log) { audit_log_ = log; }
  void set_broker_watch(metadata::BrokerWatch& watch) { broker_watch_ = &watch; }
  void set_node_security(const NodeSecurity& security) { node_security_ = &security; }
  void set_shard(std::size_t index, BrokerShard& shard) { shards_.set(index, shard); }
  void set_telemetry(ClientTelemetry* telemetry) { telemetry_ = telemetry; }

 private:
  const config::NodeConfig& config_;
  std::string cluster_id_;
  RequestSettings settings_;
  runtime::PerShard<BrokerShard> shards_;
  ClientMeters meters_;
  security::AuditLog* audit_log_ = nullptr;
  metadata::BrokerWatch* broker_watch_ = nullptr;
  ClientTelemetry* telemetry_ = nullptr;
  const NodeSecurity* node_security_ = nullptr;
};

}  // namespace dohle::broker
