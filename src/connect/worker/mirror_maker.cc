#include <connect/mirror_maker.h>

#include <algorithm>
#include <array>
#include <utility>

#include <base/property_lists.h>
#include <client/client_config.h>
#include <connect/plugins.h>
#include <fmt/format.h>
#include <http/rest_options.h>
#include <security/grants.h>

#include "config/resolved_config.h"
#include "connectors/mirror/mirror_connectors.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/replication_policy.h"

namespace dohle::connect {
namespace {

// Settings without a cluster's prefix that apply to the workers.
constexpr std::array<std::string_view, 8> kWorkerPrefixes{"offset.storage", "config.storage",  "status.storage",
                                                          "key.converter",  "value.converter", "header.converter",
                                                          "task.shutdown",  "config.providers"};

bool is_worker_setting(std::string_view key) {
  return std::ranges::any_of(kWorkerPrefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

// Settings of the REST API that a flow with `listeners` serves. Without a prefix, they apply to all such flows.
bool is_rest_api_setting(std::string_view key) {
  return key.starts_with("listeners.https.") || key == "rest.extension.classes" || key == "metrics.naming" ||
         http::is_rest_setting(key) || security::is_grant_setting(key);
}

// Whether a setting with a flow's prefix is for its worker, and not for its connectors.
bool is_flow_worker_setting(std::string_view key) {
  return is_rest_api_setting(key) || key.starts_with("audit.log.") || key.starts_with("admin.listeners");
}

// Settings without a flow's prefix that apply to the connectors.
bool is_flow_setting(std::string_view key) {
  return key.ends_with(".blacklist") ||
         (key != "name" && key != "connector.class" && defines_key(all_keys(mirror_source()), key));
}

PropertyMap cluster_settings(const PropertyMap& file, const std::string& cluster) {
  PropertyMap settings = settings_under(file, cluster + ".");
  for (const auto& entry : file) {
    if (mm2::is_connection_setting(entry.first)) settings.insert(entry);
  }
  return settings;
}

PropertyMap connector_settings(const PropertyMap& file, const std::string& source, const std::string& target) {
  PropertyMap settings = settings_under(file, fmt::format("{}->{}.", source, target));
  settings.erase("listeners");
  std::erase_if(settings, [](const auto& setting) { return is_flow_worker_setting(setting.first); });
  for (const auto& [side, cluster] : {std::pair("source", source), std::pair("target", target)}) {
    for (const auto& [key, value] : cluster_settings(file, cluster)) {
      const bool is_of_one_client =
          key.starts_with("consumer.") || key.starts_with("producer.") || key.starts_with("admin.");
      settings.try_emplace(fmt::format("{}.{}{}", side, is_of_one_client ? "" : "cluster.", key), value);
    }
  }
  for (const auto& entry : file) {
    if (is_flow_setting(entry.first)) settings.insert(entry);
  }
  settings.insert({{"source.cluster.alias", source}, {"target.cluster.alias", target}});
  // Nobody is there to restart a task by hand.
  settings.insert({{"enabled", "false"}, {"task.restart.max", "2147483647"}});
  // Java reads anything but "true" as false, so files with "false # passive" work there.
  if (std::string& enabled = settings["enabled"]; enabled.starts_with("false")) enabled = "false";
  return settings;
}

// Whether the worker would write the records unchanged, with the producer settings that the task can see too.
bool may_forward_batches(const PropertyMap& file, const std::string& flow_prefix, const PropertyMap& flow,
                         const PropertyMap& worker) {
  const Config own({}, flow);
  const Config shared({}, worker);
  const auto keeps_bytes = [&](const char* key) {
    return (flow.contains(key) ? own : shared).text(key).ends_with("ByteArrayConverter");
  };
  return std::ranges::all_of(std::array{"key.converter", "value.converter", "header.converter"}, keeps_bytes) &&
         own.text("transforms").empty() && !own.is("errors.tolerance", "all") &&
         !shared.is("exactly.once.source.support", "enabled") && settings_under(file, flow_prefix + "target.").empty();
}

WorkerOptions flow_worker(const PropertyMap& file, const std::string& source, const std::string& target,
                          const PropertyMap& flow) {
  const std::string bytes = "org.apache.kafka.connect.converters.ByteArrayConverter";
  WorkerOptions worker{.settings = cluster_settings(file, target), .is_distributed = true};
  for (const auto& [key, value] : file) {
    if (is_worker_setting(key)) worker.settings[key] = value;
  }
  worker.settings.insert({{"group.id", source + "-mm2"},
                          {"offset.storage.topic", fmt::format("mm2-offsets.{}.internal", source)},
                          {"status.storage.topic", fmt::format("mm2-status.{}.internal", source)},
                          {"config.storage.topic", fmt::format("mm2-configs.{}.internal", source)},
                          {"key.converter", bytes},
                          {"value.converter", bytes},
                          {"header.converter", bytes}});
  const auto listeners = file.find(fmt::format("{}->{}.listeners", source, target));
  worker.has_rest_api = listeners != file.end();
  if (worker.has_rest_api) worker.settings["listeners"] = listeners->second;
  if (worker.has_rest_api) {
    for (const auto& entry : file) {
      if (is_rest_api_setting(entry.first) && !entry.first.contains("->")) worker.settings.insert(entry);
    }
    for (const auto& [key, value] : settings_under(file, fmt::format("{}->{}.", source, target))) {
      if (is_flow_worker_setting(key)) worker.settings[key] = value;
    }
  }
  for (const Plugin& plugin : {mirror_source(), mirror_checkpoint(), mirror_heartbeat()}) {
    PropertyMap connector = flow;
    if (!may_forward_batches(file, fmt::format("{}->{}.", source, target), flow, worker.settings)) {
      connector.erase("batch.forwarding.enabled");
    } else if (plugin.class_name == mirror_source().class_name) {
      connector.try_emplace("batch.forwarding.enabled", "true");
    }
    connector["name"] = simple_name(plugin.class_name);
    connector["connector.class"] = plugin.class_name;
    worker.connectors.emplace_back(fmt::format("{}->{}", source, target), std::move(connector));
  }
  return worker;
}

Result<> check_clusters(const PropertyMap& file, const std::vector<std::string>& clusters,
                        const std::vector<std::string>& targets) {
  const auto invalid = [](std::string message) { return fail(Errc::kInvalidConfig, std::move(message)); };
  const auto is_known = [&clusters](std::string_view name) { return std::ranges::count(clusters, name) > 0; };
  const std::string known = fmt::format("clusters has {}", fmt::join(clusters, ", "));
  if (clusters.size() < 2) return invalid("clusters must name at least two clusters, such as `clusters = a, b`");
  for (const std::string& cluster : clusters) {
    const std::string servers = cluster_settings(file, cluster)["bootstrap.servers"];
    if (servers.empty()) return invalid(fmt::format("{}.bootstrap.servers is missing", cluster));
    if (const auto parsed = client::parse_servers(servers); !parsed && !servers.contains("${")) {
      return invalid(fmt::format("{}.bootstrap.servers: {}", cluster, parsed.error().message));
    }
  }
  for (const std::string& target : targets) {
    if (!is_known(target)) return invalid(fmt::format("--clusters names {}, but {}", target, known));
  }
  for (const auto& [key, value] : file) {
    const auto arrow = key.find("->");
    if (arrow == std::string::npos || !key.ends_with(".enabled") || value != "true") continue;
    const auto is_target = [&](const std::string& cluster) { return key.substr(arrow + 2).starts_with(cluster + "."); };
    if (!is_known(key.substr(0, arrow)) || std::ranges::none_of(clusters, is_target))
      return invalid(fmt::format("{} names an unknown cluster; {}", key, known));
  }
  return {};
}

// These look as if they were for the producer of the copied records. As in Java, they are not.
void warn_of_producer_settings(const PropertyMap& file, const std::string& source, const std::string& target,
                               std::vector<std::string>& warnings) {
  const std::string flow = fmt::format("{}->{}.", source, target);
  for (const char* prefix : {"producer.", "target.producer."}) {
    for (const auto& [key, value] : settings_under(file, flow + prefix)) {
      if (key.starts_with("override.")) continue;
      warnings.push_back(
          fmt::format("{0}{1}{2} has no effect on copied records; use {3}.producer.{2}", flow, prefix, key, target));
    }
  }
}

// Whether `key` configures a converter of the flow. As in Java, a class without a cluster's prefix is the connectors'
// own, and they take its settings only with the flow's prefix.
bool applies_to_flow(const PropertyMap& file, const std::string& key, const std::string& converter,
                     const std::string& source, const std::string& target) {
  if (file.contains(fmt::format("{}->{}.{}", source, target, converter))) return false;
  if (file.contains(converter)) return key == converter;
  return key.starts_with(converter) || key.starts_with(fmt::format("{}.{}", target, converter));
}

// Settings with a flow's prefix are left to the worker, which checks those of each connector.
void warn_of_converter_settings(const PropertyMap& file, const std::vector<std::string>& clusters,
                                std::vector<std::string>& warnings) {
  std::vector<std::pair<std::string, std::string>> flows;
  for (const std::string& source : clusters) {
    for (const std::string& target : clusters) {
      if (source != target && Config(mm2::mirror_keys(), connector_settings(file, source, target)).flag("enabled"))
        flows.emplace_back(source, target);
    }
  }
  for (const std::string converter : {"key.converter", "value.converter", "header.converter"}) {
    for (const auto& [key, value] : file) {
      const auto applies = [&](const auto& flow) {
        return applies_to_flow(file, key, converter, flow.first, flow.second);
      };
      const std::size_t at = key.find(converter);
      if (at == std::string::npos || key.contains("->") || flows.empty() || std::ranges::any_of(flows, applies))
        continue;
      warnings.push_back(fmt::format("{} has no effect on copied records; use {}->{}.{}", key, flows[0].first,
                                     flows[0].second, key.substr(at)));
    }
  }
}

}  // namespace

Result<std::vector<WorkerOptions>> mirror_maker_workers(const PropertyMap& file,
                                                        const std::vector<std::string>& targets,
                                                        std::vector<std::string>& warnings) {
  const std::vector<std::string> clusters = Config({}, file).list("clusters");
  DOHLE_TRY(check_clusters(file, clusters, targets));
  const bool has_rest_api = std::ranges::any_of(
      file, [](const auto& entry) { return entry.first.contains("->") && entry.first.ends_with(".listeners"); });
  for (const auto& [key, value] : file) {
    const auto is_prefix = [&key](const std::string& cluster) {
      return key.starts_with(cluster + ".") || key.starts_with(cluster + "->");
    };
    const bool is_used = key == "clusters" || is_worker_setting(key) || is_flow_setting(key) ||
                         (has_rest_api && is_rest_api_setting(key)) || mm2::is_connection_setting(key) ||
                         std::ranges::any_of(clusters, is_prefix);
    const std::size_t dot = key.find('.', key.find("->"));
    const bool lacks_listeners = dot != std::string::npos && is_flow_worker_setting(key.substr(dot + 1)) &&
                                 !file.contains(key.substr(0, dot) + ".listeners");
    if (!is_used || lacks_listeners) warnings.push_back(key + " has no effect");
    if (is_used && key.ends_with(".blacklist"))
      warnings.push_back(key +
                         " applies as in Kafka 3, although Kafka 4 ignores it; use .exclude instead of .blacklist");
  }
  warn_of_converter_settings(file, clusters, warnings);
  std::vector<WorkerOptions> workers;
  for (const std::string& target : targets.empty() ? clusters : targets) {
    for (const std::string& source : clusters) {
      const PropertyMap flow = connector_settings(file, source, target);
      const Config config(mm2::mirror_keys(), flow);
      if (source == target || !(config.flag("enabled") || config.flag("emit.heartbeats.enabled"))) continue;
      // A task would only find a wrong pattern after it has started. Variables are resolved then, too.
      if (const auto policy = mm2::ReplicationPolicy::parse(config);
          !policy && !policy.error().pattern.contains("${")) {
        return fail(Errc::kInvalidConfig, fmt::format("{}->{}: {}", source, target, policy.error().message));
      }
      warn_of_producer_settings(file, source, target, warnings);
      workers.push_back(flow_worker(file, source, target, flow));
    }
  }
  if (workers.empty())
    return fail(Errc::kInvalidConfig,
                fmt::format("no flow is enabled; write for example {}->{}.enabled = true", clusters[0], clusters[1]));
  return workers;
}

void keep_secrets_in_memory(WorkerOptions& worker) {
  PropertyMap secrets;
  for (auto& [flow, settings] : worker.connectors) {
    for (auto& [key, value] : settings) {
      if (shown({}, key, value) == value) continue;
      const std::string reference = fmt::format("{}{}}}", kMemoryReference, key);
      secrets[reference] = std::exchange(value, reference);
    }
  }
  worker.look_up = [secrets, providers = worker.look_up](const std::string& key,
                                                         const std::string& reference) -> Result<std::string> {
    const auto secret = secrets.find(reference);
    if (secret == secrets.end()) return providers ? providers(key, reference) : reference;
    // A JAAS configuration may contain references to config providers.
    const ResolvedConfig resolved({{key, secret->second}}, providers);
    if (!resolved.errors().empty()) return fail(Errc::kInvalidConfig, resolved.errors().front().why);
    return resolved.values().at(key);
  };
}

}  // namespace dohle::connect
