#include "cluster/metadata_quorum_text.h"

#include <algorithm>
#include <limits>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <broker/config/listeners.h>
#include <fmt/core.h>

#include "cli/options.h"
#include "cli/table.h"

namespace dohle::app {

using protocol::DescribeQuorumResponse;
using ReplicaState = DescribeQuorumResponse::ReplicaState;

namespace {

const DescribeQuorumResponse::PartitionData& partition_of(const DescribeQuorumResponse& answer) {
  return answer.topics.front().partitions.front();
}

Checked<const ReplicaState*> leader_of(const DescribeQuorumResponse& answer) {
  const auto& partition = partition_of(answer);
  if (auto* leader = find_by(partition.current_voters, &ReplicaState::replica_id, partition.leader_id)) return leader;
  return complain(fmt::format("The quorum has no leader among its voters: the leader is {}", partition.leader_id));
}

std::string listener_text(std::string_view name, std::string_view host, std::int32_t port) {
  const bool is_v6 = host.find(':') != std::string_view::npos;
  return fmt::format("{}://{}{}{}:{}", name, is_v6 ? "[" : "", host, is_v6 ? "]" : "", port);
}

// [{"id": 0, "directoryId": "...", "endpoints": ["CONTROLLER://localhost:9093"]}]
std::string replicas_text(const DescribeQuorumResponse& answer, const std::vector<ReplicaState>& replicas) {
  std::vector<std::string> out;
  for (const ReplicaState& replica : replicas) {
    std::string text = fmt::format("{{\"id\": {}", replica.replica_id);
    if (!replica.replica_directory_id.is_zero()) {
      text += fmt::format(", \"directoryId\": \"{}\"", replica.replica_directory_id.to_string());
    }
    std::vector<std::string> endpoints;
    for (const auto& node : answer.nodes) {
      if (node.node_id != replica.replica_id) continue;
      for (const auto& listener : node.listeners) {
        endpoints.push_back('"' + listener_text(listener.name, listener.host, listener.port) + '"');
      }
    }
    if (!endpoints.empty()) text += fmt::format(", \"endpoints\": [{}]", join(endpoints, ", "));
    out.push_back(text + "}");
  }
  return "[" + join(out, ", ") + "]";
}

// How much later the voter that is furthest behind was in step.
std::int64_t lag_ms(const ReplicaState& leader, const ReplicaState& last) {
  if (&leader == &last) return 0;
  if (leader.last_caught_up_timestamp < 0 || last.last_caught_up_timestamp < 0) return -1;
  return leader.last_caught_up_timestamp - last.last_caught_up_timestamp;
}

// A clock that runs behind the leader's shows no future.
std::string time_text(std::int64_t time_ms, bool human_readable, std::int64_t now_ms) {
  if (time_ms < 0 || !human_readable) return std::to_string(time_ms);
  return fmt::format("{} ms ago", std::max<std::int64_t>(now_ms - time_ms, 0));
}

}  // namespace

Checked<std::string> quorum_status(const std::string& cluster_id, const DescribeQuorumResponse& answer) {
  DOHLE_ASSIGN(const auto found, leader_of(answer));
  const ReplicaState& leader = *found;
  const auto& partition = partition_of(answer);
  const ReplicaState& last = *std::ranges::min_element(partition.current_voters, {}, &ReplicaState::log_end_offset);
  std::string out;
  const auto line = [&out](std::string_view title, const auto& value) {
    out += fmt::format("{:<24}{}\n", fmt::format("{}:", title), value);
  };
  line("ClusterId", cluster_id);
  line("LeaderId", partition.leader_id);
  line("LeaderEpoch", partition.leader_epoch);
  line("HighWatermark", partition.high_watermark);
  line("MaxFollowerLag", leader.log_end_offset - last.log_end_offset);
  line("MaxFollowerLagTimeMs", lag_ms(leader, last));
  line("CurrentVoters", replicas_text(answer, partition.current_voters));
  line("CurrentObservers", replicas_text(answer, partition.observers));
  return out;
}

Checked<std::string> quorum_replication(const DescribeQuorumResponse& answer, bool human_readable,
                                        std::int64_t now_ms) {
  DOHLE_ASSIGN(const auto found, leader_of(answer));
  const ReplicaState& leader = *found;
  auto table = TextTable::tabbed(
      {"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"});
  const auto add = [&](const ReplicaState& replica, std::string_view status) {
    table.add(replica.replica_id, replica.replica_directory_id.to_string(), replica.log_end_offset,
              leader.log_end_offset - replica.log_end_offset,
              time_text(replica.last_fetch_timestamp, human_readable, now_ms),
              time_text(replica.last_caught_up_timestamp, human_readable, now_ms), status);
  };
  add(leader, "Leader");
  for (const ReplicaState& voter : partition_of(answer).current_voters) {
    if (&voter != &leader) add(voter, "Follower");
  }
  for (const ReplicaState& observer : partition_of(answer).observers) add(observer, "Observer");
  return table.text();
}

// ---- add-controller

namespace {

constexpr std::string_view kAsk = "Is this a valid controller configuration file?";

// Listeners as they are advertised, by name. What protocol they speak does not matter here.
Checked<std::map<std::string, NewController::Listener>> advertised(const client::Properties& properties) {
  std::map<std::string, NewController::Listener> out;
  for (const std::string_view key : {"listeners", "advertised.listeners"}) {
    const auto items = trimmed_items(find_or(properties, key));
    broker::config::ProtocolMap protocols;
    for (const std::string& item : items) {
      protocols[ascii_upper(item.substr(0, item.find("://")))] = broker::config::SecurityProtocol::kPlaintext;
    }
    DOHLE_ASSIGN(const auto endpoints, broker::config::parse_endpoints(key, items, protocols, false));
    for (const auto& endpoint : endpoints) {
      const std::string host = endpoint.host.value_or("localhost");
      out[endpoint.listener] = {endpoint.listener, host.empty() ? "localhost" : host,
                                static_cast<std::uint16_t>(endpoint.port)};
    }
  }
  return out;
}

Checked<std::string> metadata_directory(const client::Properties& properties) {
  if (properties.contains("metadata.log.dir")) return properties.at("metadata.log.dir");
  const auto directories = trimmed_items(find_or(properties, "log.dirs"));
  if (!directories.empty()) return directories.front();
  return complain(fmt::format("Neither metadata.log.dir nor log.dirs were found. {}", kAsk));
}

}  // namespace

std::string NewController::Listener::text() const { return listener_text(name, host, port); }

Checked<NewController> new_controller(const client::Properties& properties) {
  if (!properties.contains("node.id"))
    return complain(fmt::format("node.id not found in configuration file. {}", kAsk));
  const auto number = parse_number(setting_text(properties, "node.id"));
  if (!number || *number > std::numeric_limits<std::int32_t>::max()) {
    return complain(fmt::format("node.id must be a number, and is {}", properties.at("node.id")));
  }
  if (*number < 0) return complain(fmt::format("node.id was negative in configuration file. {}", kAsk));
  if (!setting_text(properties, "process.roles").contains("controller")) {
    return complain(fmt::format("process.roles did not contain 'controller' in configuration file. {}", kAsk));
  }
  DOHLE_ASSIGN(auto directory, metadata_directory(properties));
  DOHLE_ASSIGN(const auto listeners, advertised(properties));
  if (!properties.contains("controller.listener.names")) {
    return complain(fmt::format("controller.listener.names was not found. {}", kAsk));
  }
  NewController out{static_cast<std::int32_t>(*number), std::move(directory), {}};
  for (const std::string& name : trimmed_items(ascii_upper(properties.at("controller.listener.names")))) {
    if (!listeners.contains(name)) return complain("Cannot find information about controller listener name: " + name);
    out.listeners.push_back(listeners.at(name));
  }
  return out;
}

}  // namespace dohle::app
