#include "dohle/dev/node_settings.h"

#include <algorithm>

#include <base/collections.h>
#include <base/loopback.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <runtime/file_system.h>

namespace dohle::app {
namespace {

std::string host_and_port(const std::string& host, int port) {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

int port_of_node(std::uint16_t first_port, int id) { return first_port == 0 ? 0 : first_port + id - 1; }

bool is_plaintext(const broker::config::Endpoint& listener) {
  return listener.protocol == broker::config::SecurityProtocol::kPlaintext;
}

Result<> check_cluster_overrides(const PropertyMap& overrides) {
  for (const char* key : {"node.id", "broker.id", "process.roles", "listeners", "advertised.listeners", "log.dir",
                          "log.dirs", "metadata.log.dir", "metrics.listener"}) {
    if (!overrides.contains(key)) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("each of several nodes has its own {}; use --host, --port, --metrics or --data", key));
  }
  return {};
}

}  // namespace

int dev_replicas(int nodes) { return std::min(nodes, 3); }

Result<PropertyMap> generated_node_settings(const DevOptions& options, const DevLayout& layout, int id) {
  const int port = port_of_node(options.port.value_or(9092), id);
  const std::string replicas = std::to_string(dev_replicas(layout.nodes));
  const std::string min_isr = layout.nodes < 3 ? "1" : "2";
  PropertyMap out{
      {"process.roles", "broker"},
      {"node.id", std::to_string(id)},
      {"listeners", "PLAINTEXT://" + host_and_port(options.listen_host(), port)},
      {"advertised.listeners", "PLAINTEXT://" + host_and_port(options.client_host(options.listen_host()), port)},
      {"controller.listener.names", "CONTROLLER"},
      {"log.dirs", layout.directory},
      {"log.dir.reserve.bytes", "0"},
      {"log.dir.journal.bytes", "1048576"},
      {"offsets.topic.replication.factor", replicas},
      {"transaction.state.log.replication.factor", replicas},
      {"transaction.state.log.min.isr", min_isr},
      {"share.coordinator.state.topic.replication.factor", replicas},
      {"share.coordinator.state.topic.min.isr", min_isr},
      {"group.initial.rebalance.delay.ms", "0"},
      {"shards", "1"},
  };
  const std::string controller = host_and_port("127.0.0.1", layout.controller_port);
  if (id == 1) {
    out["process.roles"] += ",controller";
    out["listeners"] += ",CONTROLLER://" + controller;
  }
  if (layout.nodes == 1) {
    out["controller.quorum.bootstrap.servers"] = controller;
  } else {
    DOHLE_TRY(check_cluster_overrides(options.overrides));
    out["controller.quorum.voters"] = "1@" + controller;  // a static quorum stores no port
    out["log.dirs"] = runtime::join_path(layout.directory, fmt::format("node-{}", id));
    out["default.replication.factor"] = replicas;
    out["min.insync.replicas"] = min_isr;
    // The first node stops last, so it leads all partitions after a restart.
    out["leader.imbalance.check.interval.seconds"] = "5";
  }
  if (options.metrics_port) {
    out["metrics.listener"] = host_and_port(options.listen_host(), port_of_node(*options.metrics_port, id));
  }
  for (const auto& [key, value] : options.overrides) out[key] = value;
  return out;
}

PropertyMap configured_node_settings(const DevOptions& options, const broker::config::ServerConfig& file) {
  using broker::config::Endpoint;
  const auto with_host = [&](const Endpoint& listener) {
    const std::string host = listener.host.value_or(options.listen_host());
    return fmt::format("{}://{}", listener.listener, host_and_port(host, listener.port));
  };
  PropertyMap out = file.originals();
  out["listeners"] = fmt::format("{}", fmt::join(to_vector(file.listeners(), with_host), ","));
  if (options.metrics_port) out["metrics.listener"] = host_and_port(options.listen_host(), *options.metrics_port);
  return out;
}

void add_platform_settings(const DevOptions& options, const std::string& registry_url, PropertyMap& settings) {
  if (!registry_url.empty()) settings.emplace("confluent.schema.registry.url", registry_url);
  if (options.console) settings.emplace("metrics.listener", "127.0.0.1:0");
  if (!options.sample) return;
  // With their defaults, the metadata log and the offsets topic would each grow beyond 100 MiB.
  settings.insert({{"metadata.log.segment.bytes", "8388608"},
                   {"metadata.log.max.record.bytes.between.snapshots", "1048576"},
                   {"metadata.max.retention.bytes", "1048576"},
                   {"offsets.topic.segment.bytes", "1048576"}});
}

Result<broker::config::Endpoint> client_listener(const broker::config::ServerConfig& config) {
  const auto listeners = config.broker_listeners();
  if (const auto* named = find_by(listeners, &broker::config::Endpoint::listener, "PLAINTEXT")) return *named;
  if (const auto* other = find_by(listeners, is_plaintext, true)) return *other;
  return fail(Errc::kUnsupported,
              "`dohle dev` needs a PLAINTEXT listener in listeners; add one, or use kafka-server-start.sh");
}

bool is_exposed(const broker::config::Endpoint& listener) {
  return is_plaintext(listener) && !is_loopback(listener.host.value_or(""));
}

}  // namespace dohle::app
