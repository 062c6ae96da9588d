#include "monitor/data_flow.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <base/collections.h>

#include "monitor/applications.h"

namespace dohle::console {
namespace {

using protocol::UsageKind;

// Connect names its clients connector-ROLE-NAME-TASK. Empty for other clients.
std::string connector_of_client(std::string_view id) {
  for (const std::string_view prefix : {"connector-producer-", "connector-consumer-", "connector-dlq-producer-"}) {
    if (!id.starts_with(prefix)) continue;
    id.remove_prefix(prefix.size());
    return std::string(id.substr(0, id.rfind('-')));
  }
  return {};
}

// The prefix that all clients of one Streams instance share. Empty for other clients.
std::string streams_instance_of(std::string_view id) {
  const auto end = std::min({id.find("-StreamThread-"), id.find("-StateUpdater-"), id.find("-global-consumer")});
  return end == std::string_view::npos ? std::string() : std::string(id.substr(0, end));
}

// Java's default client id is consumer-GROUP-NUMBER. It is the only trace of the group if the consumer commits no
// offsets, or if it stopped before its coordinator restarted.
bool names_hidden_group(const protocol::ClientUsage& usage, const security::Rights& rights) {
  constexpr std::string_view kPrefix = "consumer-";
  const std::string_view id = usage.identity.client_id;
  if (!id.starts_with(kPrefix) || id.rfind('-') < kPrefix.size()) return false;
  if (find_by(usage.resources, &protocol::ResourceUsage::kind, UsageKind::kGroup) != nullptr) return false;
  const std::string_view group = id.substr(kPrefix.size(), id.rfind('-') - kPrefix.size());
  return group != "null" && !rights.may_see(security::kGroupType, group);
}

// The group of each Streams instance.
std::map<std::string, std::string> streams_groups(const Snapshot& snapshot) {
  std::map<std::string, std::string> groups;
  for (const client::ListedClient& listed : snapshot.listing.clients) {
    for (const protocol::ResourceUsage& use : listed.usage.resources) {
      if (use.kind == UsageKind::kGroup && snapshot.groups.contains(use.name))
        groups[streams_instance_of(listed.usage.identity.client_id)] = use.name;
    }
  }
  groups.erase("");
  return groups;
}

class FlowBuilder {
 public:
  explicit FlowBuilder(const Snapshot& snapshot) : snapshot_(&snapshot), instances_(streams_groups(snapshot)) {
    for (const auto& [instance, group] : instances_) streams_ids_.insert(group);
  }

  [[nodiscard]] std::vector<FlowEdge> run() && {
    for (const auto& [id, group] : snapshot_->groups) add_group(id, group);
    for (const auto& [name, connector] : snapshot_->connectors) add_connector(name, connector);
    for (const client::ListedClient& listed : snapshot_->listing.clients) {
      if (listed.is_measured) add_client(listed);
    }
    std::vector<FlowEdge> edges;
    edges.reserve(edges_.size());
    for (auto& [key, found] : edges_) edges.push_back(std::move(found));
    assign_applications(edges, clients_);
    return edges;
  }

 private:
  using Key = std::tuple<FlowRole, std::string, UsageKind>;

  FlowEdge& edge(const FlowRole& role, const std::string& topic, UsageKind kind) {
    const auto [entry, is_new] = edges_.try_emplace(Key(role, topic, kind));
    if (is_new) {
      roles_by_use_[{topic, kind}].push_back(&entry->second.role);
      const bool is_connector = role.kind == "source" || role.kind == "sink";
      entry->second = {.role = role,
                       .topic = topic,
                       .kind = kind,
                       .has_failed_connector = is_connector && snapshot_->connectors.at(role.name).has_failed};
    }
    return entry->second;
  }

  // Those of a client's `groups` that have an edge for `use`. Either a client or a topic may have thousands of groups.
  [[nodiscard]] std::vector<FlowRole> groups_with_edge(const std::set<FlowRole>& groups,
                                                       const protocol::ResourceUsage& use) const {
    std::vector<FlowRole> out;
    const auto* roles = find_or_null(roles_by_use_, {use.name, use.kind});
    if (roles == nullptr) return out;
    if (groups.size() < roles->size()) {
      std::ranges::copy_if(groups, std::back_inserter(out),
                           [&](const FlowRole& group) { return edges_.contains(Key(group, use.name, use.kind)); });
      return out;
    }
    for (const FlowRole* role : *roles) {
      if (groups.contains(*role)) out.push_back(*role);
    }
    return out;
  }

  [[nodiscard]] FlowRole group_role(const std::string& id) const {
    if (id.starts_with(kSinkGroupPrefix)) {
      const std::string name = id.substr(kSinkGroupPrefix.size());
      const ConnectorState* connector = find_or_null(snapshot_->connectors, name);
      if (connector != nullptr && connector->is_sink) return {.kind = "sink", .name = name};
    }
    const GroupState* group = find_or_null(snapshot_->groups, id);
    const bool is_streams = streams_ids_.contains(id) || (group != nullptr && group->type == "streams");
    return {.kind = is_streams ? "streams" : "group", .name = id};
  }

  [[nodiscard]] FlowRole client_role(const protocol::ClientIdentity& identity, const std::vector<FlowRole>& readers,
                                     const protocol::ResourceUsage& use) const {
    const std::string& id = identity.client_id;
    const std::string name = connector_of_client(id);
    if (const ConnectorState* connector = find_or_null(snapshot_->connectors, name))
      return {.kind = connector->is_sink ? "sink" : "source", .name = name};
    if (name.starts_with("Mirror") && name.ends_with("Connector")) return {.kind = "mirror", .name = name};
    if (id.contains("->") && id.contains('|'))
      return {.kind = "mirror", .name = id.substr(0, id.find('|', id.find("->")))};
    if (id.starts_with("broker-") && id.contains("-dead-letters-")) return {.kind = "broker", .name = "dead-letters"};
    if (const std::string* group = find_or_null(instances_, streams_instance_of(id))) return group_role(*group);
    const auto by_client_id = [&](std::string_view kind) -> FlowRole {
      return {kind, id, identity.principal, is_default_client_id(id) ? identity.address : ""};
    };
    if (use.kind == UsageKind::kWrite) return by_client_id("producer");
    if (use.kind == UsageKind::kLookup) return by_client_id("client");
    // A Fetch names no group. If several groups of this client read the topic, its bytes cannot be divided among them.
    return readers.size() == 1 ? readers.front() : by_client_id("consumer");
  }

  void add_group(const std::string& id, const GroupState& group) {
    std::map<std::string, std::int64_t> lags;
    for (const auto& [partition, offset] : group.offsets) {
      if (offset.committed < 0 && offset.lag < 0) continue;
      std::int64_t& lag = lags[partition.topic];
      lag = lag < 0 || offset.lag < 0 ? kUnknown : saturating_sum(lag, offset.lag);
    }
    for (const GroupMemberState& member : group.members) {
      for (const TopicPartition& partition : member.partitions) lags.try_emplace(partition.topic, kUnknown);
    }
    const FlowRole role = group_role(id);
    for (const auto& [topic, lag] : lags) {
      // Classic assignments also name topics that the user may not describe.
      if (snapshot_->topics.contains(topic)) edge(role, topic, UsageKind::kRead).lag = lag;
    }
  }

  void add_connector(const std::string& name, const ConnectorState& connector) {
    const FlowRole role{.kind = connector.is_sink ? "sink" : "source", .name = name};
    for (const std::string& topic : connector.topics) {
      if (snapshot_->topics.contains(topic))
        edge(role, topic, connector.is_sink ? UsageKind::kRead : UsageKind::kWrite);
    }
  }

  void add_client(const client::ListedClient& listed) {
    const protocol::ClientUsage& usage = listed.usage;
    std::set<FlowRole> groups;
    for (const protocol::ResourceUsage& use : usage.resources) {
      if (use.kind == UsageKind::kGroup) groups.insert(group_role(use.name));
    }
    for (const protocol::ResourceUsage& use : usage.resources) {
      if (!protocol::is_topic_usage(use.kind)) continue;
      const std::int16_t error_code = failure_of(listed, use);
      if (error_code == 0 && (use.kind == UsageKind::kLookup || !snapshot_->topics.contains(use.name))) continue;
      const std::vector<FlowRole> readers = groups_with_edge(groups, use);
      FlowEdge& sum = edge(client_role(usage.identity, readers, use), use.name, use.kind);
      clients_[sum.role].insert(usage.identity);
      for (const FlowRole& group : readers) clients_[group].insert(usage.identity);
      if (error_code != 0) sum.error_code = error_code;
      if (use.kind == UsageKind::kLookup) continue;
      sum.bytes = saturating_sum(std::max<std::int64_t>(sum.bytes, 0), use.bytes);
      sum.bytes_per_second = saturating_sum(std::max<std::int64_t>(sum.bytes_per_second, 0), use.bytes_per_second);
    }
  }

  const Snapshot* snapshot_;
  std::map<std::string, std::string> instances_;
  std::set<std::string> streams_ids_;
  std::map<Key, FlowEdge> edges_;
  std::map<std::pair<std::string, UsageKind>, std::vector<const FlowRole*>> roles_by_use_;  // into edges_
  ClientsOfRoles clients_;
};

// A mirror or a backup reads every topic, so its other topics would make the whole cluster the neighborhood.
void keep_neighborhood(std::vector<FlowEdge>& edges, std::string_view topic) {
  constexpr std::size_t kMaxExpandedEdges = 30;
  std::map<FlowRole, std::size_t> edge_counts;
  for (const FlowEdge& edge : edges) {
    if (edge.topic == topic) edge_counts.emplace(edge.application, 0);
  }
  std::erase_if(edges, [&](const FlowEdge& edge) { return !edge_counts.contains(edge.application); });
  for (const FlowEdge& edge : edges) ++edge_counts[edge.application];
  std::erase_if(edges, [&](const FlowEdge& edge) {
    return edge.topic != topic && edge_counts.at(edge.application) > kMaxExpandedEdges;
  });
}

}  // namespace

std::int16_t failure_of(const client::ListedClient& client, const protocol::ResourceUsage& use) {
  if (use.error && client::keeps_failing(use)) return use.error->code;
  const protocol::FailureSeries* series = client::recent_failures(client, use);
  return series == nullptr ? std::int16_t{0} : series->code;
}

std::vector<FlowEdge> find_data_flow(const Snapshot& snapshot, std::string_view topic) {
  std::vector<FlowEdge> edges = FlowBuilder(snapshot).run();
  if (!topic.empty()) keep_neighborhood(edges, topic);
  std::ranges::sort(edges, std::ranges::greater(), [topic](const FlowEdge& edge) {
    return std::tuple(edge.topic == topic, edge.error_code != 0 || edge.has_failed_connector, edge.bytes_per_second,
                      edge.lag, std::string_view(edge.topic), std::string_view(edge.application.name));
  });
  return edges;
}

void restrict_clients(Snapshot& snapshot, const security::Rights& rights) {
  snapshot.listing.failed_logins.clear();
  const auto instances = streams_groups(snapshot);
  for (client::ListedClient& listed : snapshot.listing.clients) {
    const auto hidden_groups = std::erase_if(listed.usage.resources, [&rights](const auto& use) {
      return use.kind == UsageKind::kGroup && !rights.may_see(security::kGroupType, use.name);
    });
    std::erase_if(listed.usage.resources, [&rights](const auto& use) {
      return use.kind == UsageKind::kTransaction ||
             (protocol::is_topic_usage(use.kind) && !rights.may_see(security::kTopicType, use.name));
    });
    std::string& id = listed.usage.identity.client_id;
    const std::string connector = connector_of_client(id);
    const std::string instance = streams_instance_of(id);
    const bool has_hidden_group = hidden_groups > 0 || (!instance.empty() && !instances.contains(instance)) ||
                                  names_hidden_group(listed.usage, rights);
    if (connector.empty() ? has_hidden_group : !rights.may_see(security::kConnectorType, connector)) id = "[hidden]";
  }
  std::erase_if(snapshot.listing.clients, [](const auto& listed) { return listed.usage.resources.empty(); });
}

}  // namespace dohle::console
