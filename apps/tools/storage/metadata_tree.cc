#include "storage/metadata_tree.h"

#include <array>

#include <base/collections.h>
#include <fmt/chrono.h>
#include <fmt/core.h>
#include <fmt/ranges.h>
#include <metadata/features.h>

#include "cli/options.h"

namespace dohle::app {

using metadata::BrokerRegistration;
using metadata::EndpointImage;
using metadata::MetadataImage;
using metadata::PartitionRegistration;

namespace {

std::string list_text(const auto& items, auto text) { return "[" + join(items, ", ", text) + "]"; }
std::string numbers(const std::vector<std::int32_t>& list) { return fmt::format("[{}]", fmt::join(list, ", ")); }
std::string uuids(const std::vector<Uuid>& list) { return list_text(list, &Uuid::to_string); }

std::string_view protocol_name(std::int16_t id) {
  constexpr std::array<std::string_view, 4> kNames{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
  return id >= 0 && id < std::ssize(kNames) ? kNames[static_cast<std::size_t>(id)] : "UNKNOWN";
}

std::string listeners(std::vector<EndpointImage> endpoints) {
  std::ranges::sort(endpoints, {}, &EndpointImage::listener);
  return list_text(endpoints, [](const EndpointImage& each) {
    return fmt::format("Endpoint(listenerName='{}', securityProtocol={}, host='{}', port={})", each.listener,
                       protocol_name(each.security_protocol), each.host, each.port);
  });
}

template <typename Features>
std::string features_text(const Features& features) {
  std::vector<std::string> out;
  for (const auto& [name, range] : features) {
    out.push_back(range.min == range.max ? fmt::format("{}: {}", name, range.min)
                                         : fmt::format("{}: {}-{}", name, range.min, range.max));
  }
  return "{" + join(out, ", ") + "}";
}

std::string broker_text(const BrokerRegistration& broker) {
  const std::string cordoned = broker.cordoned_directories ? uuids(*broker.cordoned_directories) : "null";
  return fmt::format(
      "BrokerRegistration(id={}, epoch={}, incarnationId={}, listeners={}, supportedFeatures={}, rack={}, fenced={}, "
      "inControlledShutdown={}, isMigratingZkBroker={}, directories={}, cordonedDirectories={})",
      broker.id, broker.epoch, broker.incarnation_id.to_string(), listeners(broker.endpoints),
      features_text(broker.features), broker.rack ? "Optional[" + *broker.rack + "]" : "Optional.empty", broker.fenced,
      broker.in_controlled_shutdown, broker.is_migrating_zk_broker, uuids(broker.directories), cordoned);
}

std::string controller_text(const metadata::ControllerRegistration& controller) {
  return fmt::format(
      "ControllerRegistration(id={}, incarnationId={}, zkMigrationReady={}, listeners={}, supportedFeatures={})",
      controller.id, controller.incarnation_id.to_string(), controller.zk_migration_ready,
      listeners(controller.endpoints), features_text(controller.features));
}

std::string partition_text(const PartitionRegistration& partition) {
  const bool is_recovered = partition.leader_recovery_state == metadata::LeaderRecoveryState::kRecovered;
  return fmt::format(
      "PartitionRegistration(replicas={}, directories={}, isr={}, removingReplicas={}, addingReplicas={}, elr={}, "
      "lastKnownElr={}, leader={}, leaderRecoveryState={}, leaderEpoch={}, partitionEpoch={})",
      numbers(partition.replicas), uuids(partition.directories), numbers(partition.isr),
      numbers(partition.removing_replicas), numbers(partition.adding_replicas), numbers(partition.elr),
      numbers(partition.last_known_elr), partition.leader, is_recovered ? "RECOVERED" : "RECOVERING",
      partition.leader_epoch, partition.partition_epoch);
}

MetadataNode topics_node(const MetadataImage& image) {
  MetadataNode out;
  MetadataNode& by_name = out.children["byName"];
  MetadataNode& by_id = out.children["byId"];
  for (const auto& [name, topic] : image.topics().by_name()) {
    MetadataNode node;
    node.children["name"] = MetadataNode::file(name);
    node.children["id"] = MetadataNode::file(topic->id.uuid.to_string());
    for (const auto& [index, partition] : topic->partitions) {
      node.children[std::to_string(index)] = MetadataNode::file(partition_text(*partition));
    }
    by_id.children[topic->id.uuid.to_string()] = node;
    by_name.children[name] = std::move(node);
  }
  return out;
}

MetadataNode configs_node(const MetadataImage& image) {
  using enum metadata::ConfigResourceType;
  const std::map<metadata::ConfigResourceType, std::string> type_names{{kTopic, "TOPIC"},
                                                                       {kBroker, "BROKER"},
                                                                       {kBrokerLogger, "BROKER_LOGGER"},
                                                                       {kClientMetrics, "CLIENT_METRICS"},
                                                                       {kGroup, "GROUP"}};
  MetadataNode out;
  for (const auto& [resource, configs] : image.configs().all()) {
    const std::string type = find_or(type_names, resource.type, "UNKNOWN");
    MetadataNode& node = out.children[type + (resource.name.empty() ? "" : ":" + resource.name)];
    for (const auto& [key, value] : *configs) node.children[key] = MetadataNode::file(value);
  }
  return out;
}

std::string provenance_text(const metadata::Provenance& provenance) {
  const std::int64_t ms = provenance.last_append_ms % 1000;
  return fmt::format("offset {}, epoch {}, time {:%Y-%m-%dT%H:%M:%S}{}Z[UTC]", provenance.last_offset.value(),
                     provenance.last_epoch.value(), fmt::gmtime(provenance.last_append_ms / 1000),
                     ms == 0 ? "" : fmt::format(".{:03}", ms));
}

MetadataNode features_node(const MetadataImage& image) {
  MetadataNode out;
  const std::int16_t level = image.features().metadata_version();
  out.children["metadataVersion"] = MetadataNode::file(
      level == 0 ? "Optional.empty" : fmt::format("Optional[{}]", metadata::MetadataVersion(level).name()));
  for (const auto& [name, finalized] : image.features().finalized) {
    if (name == metadata::kMetadataVersionFeature) continue;
    out.children["finalized_" + name] = MetadataNode::file(std::to_string(finalized));
  }
  return out;
}

// `pattern` has its groups in braces already written out.
bool matches(std::string_view pattern, std::string_view name) {
  if (pattern.empty()) return name.empty();
  if (pattern.front() == '*') {
    return matches(pattern.substr(1), name) || (!name.empty() && matches(pattern, name.substr(1)));
  }
  if (name.empty()) return false;
  const bool is_escaped = pattern.front() == '\\' && pattern.size() > 1;
  if (is_escaped) pattern.remove_prefix(1);
  const bool is_same = (pattern.front() == '?' && !is_escaped) || pattern.front() == name.front();
  return is_same && matches(pattern.substr(1), name.substr(1));
}

// a{b,c}d: abd and acd. Groups are not nested.
std::vector<std::string> alternatives(const std::string& pattern) {
  const auto open = pattern.find('{');
  const auto close = pattern.find('}', open == std::string::npos ? 0 : open);
  if (open == std::string::npos || close == std::string::npos) return {pattern};
  std::vector<std::string> out;
  for (const std::string& tail : alternatives(pattern.substr(close + 1))) {
    for (std::size_t at = open; at < close;) {
      const auto end = std::min(pattern.find(',', at + 1), close);
      out.push_back(pattern.substr(0, open) + pattern.substr(at + 1, end - at - 1) + tail);
      at = end;
    }
  }
  return out;
}

}  // namespace

MetadataNode metadata_tree(const MetadataImage& image) {
  MetadataNode root;
  MetadataNode& tree = root.children["image"];
  tree.children = security_nodes(image.security());
  tree.children["provenance"] = MetadataNode::file(provenance_text(image.provenance()));
  tree.children["features"] = features_node(image);
  tree.children["topics"] = topics_node(image);
  tree.children["configs"] = configs_node(image);
  MetadataNode& cluster = tree.children["cluster"];
  MetadataNode& brokers = cluster.children["brokers"];
  for (const auto& [id, broker] : image.cluster().brokers) {
    brokers.children[std::to_string(id)] = MetadataNode::file(broker_text(*broker));
  }
  MetadataNode& controllers = cluster.children["controllers"];
  for (const auto& [id, controller] : image.cluster().controllers) {
    controllers.children[std::to_string(id)] = MetadataNode::file(controller_text(*controller));
  }
  tree.children["producerIds"].children["nextProducerId"] =
      MetadataNode::file(std::to_string(image.producer_ids().next_producer_id));
  root.children["local"].children["version"] = MetadataNode::file("4.4.0");
  root.children["local"].children["commitId"] = MetadataNode::file("unknown");
  return root;
}

std::string printed(const MetadataNode& node, const std::string& indent) {
  if (!node.is_directory()) return indent + *node.text + "\n";
  std::string out;
  for (const auto& [name, child] : node.children) out += indent + name + ":\n" + printed(child, indent + "  ");
  return out;
}

std::string FoundNode::absolute_path() const { return "/" + join(path, "/"); }

std::vector<FoundNode> find_nodes(const MetadataNode& root, const std::string& directory, const std::string& path) {
  std::vector<std::string> components;
  for (const std::string& each : split(path.starts_with('/') ? path : directory + "/" + path, '/')) {
    if (each == "..") {
      if (!components.empty()) components.pop_back();
    } else if (each != ".") {
      components.push_back(each);
    }
  }
  std::vector<FoundNode> out{FoundNode{.node = &root}};
  for (const std::string& component : components) {
    const auto patterns = alternatives(component);
    const std::vector<FoundNode> parents = std::exchange(out, {});
    for (const FoundNode& parent : parents) {
      for (const auto& [name, child] : parent.node->children) {
        const auto fits = [&name](const std::string& pattern) { return matches(pattern, name); };
        if (std::ranges::none_of(patterns, fits)) continue;
        out.push_back({parent.path, &child});
        out.back().path.push_back(name);
      }
    }
  }
  return out;
}

}  // namespace dohle::app
