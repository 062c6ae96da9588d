#include "api/internal_topics.h"

#include <algorithm>
#include <string_view>

#include <base/property_lists.h>
#include <console/group_marks.h>

namespace dohle::console {
namespace {

// Each server reads exactly the topics that its settings name, with a client of its own.
bool reads_server_state(std::string_view client_id, const Snapshot& snapshot) {
  if (client_id == "connect-worker" || client_id == "schema-registry" || client_id.starts_with("KafkaStore-reader-")) {
    return true;
  }
  // A Java worker's client ids begin with the name of its group.
  const bool names_store =
      client_id.ends_with("-configs") || client_id.ends_with("-offsets") || client_id.ends_with("-statuses");
  return names_store && std::ranges::any_of(snapshot.groups, [client_id](const auto& entry) {
           return entry.second.protocol_type == "connect" && client_id.starts_with(entry.first + '-');
         });
}

}  // namespace

std::set<std::string> find_internal_topics(const Snapshot& snapshot, const ClusterConfig& cluster) {
  // The client's settings include those of the console.
  std::set<std::string> topics{std::string(setting_text(cluster.client, "audit.log.topic")),
                               std::string(kGroupMarksTopic)};
  for (const auto& [name, topic] : snapshot.topics) {
    if (topic.is_internal) topics.insert(name);
  }
  for (const client::ListedClient& listed : snapshot.listing.clients) {
    if (!reads_server_state(listed.usage.identity.client_id, snapshot)) continue;
    for (const protocol::ResourceUsage& use : listed.usage.resources) {
      if (use.kind == protocol::UsageKind::kRead) topics.insert(use.name);
    }
  }
  return topics;
}

}  // namespace dohle::console
