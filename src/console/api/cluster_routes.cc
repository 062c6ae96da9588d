// The overview and the brokers.
#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <utility>

#include <base/ascii.h>
#include <re2/re2.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "monitor/problems.h"

namespace dohle::console {
namespace {

// A broker's share of all topics.
struct BrokerLoad {
  std::int64_t replicas = 0;
  std::int64_t leaders = 0;
  std::int64_t out_of_sync = 0;
};

std::map<std::int32_t, BrokerLoad> broker_loads(const Snapshot& snapshot) {
  std::map<std::int32_t, BrokerLoad> loads;
  for (const auto& [id, broker] : snapshot.brokers) loads[id];
  for (const auto& [name, topic] : snapshot.topics) {
    for (const PartitionState& partition : topic.partitions) {
      for (const std::int32_t broker : partition.replicas) {
        BrokerLoad& load = loads[broker];
        ++load.replicas;
        load.leaders += partition.leader == broker;
        load.out_of_sync += partition.is_out_of_sync(broker);
      }
    }
  }
  return loads;
}

Json log_dir_json(const LogDirState& directory) {
  return object({{"path", directory.path},
                 {"offline", directory.is_offline},
                 {"totalBytes", known(directory.total_bytes)},
                 {"usableBytes", known(directory.usable_bytes)},
                 {"logBytes", directory.log_bytes},
                 {"replicas", directory.replicas}});
}

Json brokers_json(const Snapshot& snapshot, const History& history) {
  const auto loads = broker_loads(snapshot);
  BrokerLoad total;
  for (const auto& [id, load] : loads) {
    total.replicas += load.replicas;
    total.leaders += load.leaders;
  }
  // How far above or below the average it is: 0.2 is a fifth more.
  const auto skew = [count = static_cast<double>(loads.size())](std::int64_t own, std::int64_t all) {
    return decimal(all == 0 ? 0 : (static_cast<double>(own) * count / static_cast<double>(all)) - 1);
  };
  const bool has_all_topics = snapshot.is_complete("topics");
  Json brokers = Json::array();
  for (const auto& [id, broker] : snapshot.brokers) {
    const BrokerLoad& load = loads.at(id);
    const runtime::Endpoint address{broker.host, static_cast<std::uint16_t>(broker.port)};
    brokers.add(object({{"id", id},
                        {"address", broker.host.empty() ? Json() : Json(address.to_string())},
                        {"rack", nullable(broker.rack)},
                        {"alive", broker.is_alive},
                        {"isController", snapshot.quorum && snapshot.quorum->leader == id},
                        {"replicas", lower_bound_json(load.replicas, has_all_topics)},
                        {"leaders", lower_bound_json(load.leaders, has_all_topics)},
                        {"outOfSync", load.out_of_sync},
                        {"replicaSkew", has_all_topics ? skew(load.replicas, total.replicas) : Json()},
                        {"leaderSkew", has_all_topics ? skew(load.leaders, total.leaders) : Json()},
                        {"logDirs", Json::array_of(broker.log_dirs, log_dir_json)},
                        {"rates", rates_json(history.broker(id))}}));
  }
  return brokers;
}

Json quorum_json(const std::optional<QuorumState>& quorum) {
  if (!quorum) return {};
  Json members = Json::array();
  for (const QuorumMember& member : quorum->members) {
    members.add(object({{"id", member.id},
                        {"isVoter", member.is_voter},
                        {"lag", exact(member.lag)},
                        {"lastFetchMs", known(member.last_fetch_ms)}}));
  }
  return object({{"leader", known(quorum->leader)},
                 {"epoch", quorum->epoch},
                 {"highWatermark", exact(quorum->high_watermark)},
                 {"members", std::move(members)}});
}

// Null if no topic is known to be tiered.
Json cluster_tiering_json(const Snapshot& snapshot) {
  const TieringSummary total = summarize_tiering(snapshot);
  if (total.topics == 0) return {};
  return object({{"remoteBytes", known(total.remote_bytes)}, {"uploadLagBytes", known(total.upload_lag_bytes)}});
}

// One row for each field of each mask. Only topics that the snapshot has are named, and a limited user sees only the
// masks that apply to one of them.
Json masks_json(const Snapshot& snapshot, Monitor& monitor, const security::Rights& rights) {
  Json rows = Json::array();
  for (const MaskConfig& mask : monitor.config().masks) {
    const re2::RE2 pattern(mask.topics);
    const std::int64_t topics = std::ranges::count_if(
        snapshot.topics, [&pattern](const auto& entry) { return re2::RE2::FullMatch(entry.first, pattern); });
    if (topics == 0 && rights.is_limited()) continue;
    for (const std::string& field : mask.fields) {
      Json found_in = Json::array();
      Json not_found_in = Json::array();
      for (const auto& [topic, has_matched] : monitor.mask_usage()[{mask.name, field}]) {
        if (snapshot.topics.contains(topic)) (has_matched ? found_in : not_found_in).add(topic);
      }
      rows.add(object({{"mask", mask.name},
                       {"field", field},
                       {"topics", lower_bound_json(topics, snapshot.is_complete("topics"))},
                       {"foundIn", std::move(found_in)},
                       {"notFoundIn", std::move(not_found_in)}}));
    }
  }
  return rows;
}

Json server_json(const ServerState& server) {
  constexpr auto kKinds = std::to_array<std::string_view>({"registry", "connect", "mirror", "backup"});
  constexpr auto kStatuses =
      std::to_array<std::string_view>({"up", "down", "failing", "paused", "behind", "standby", "unknown"});
  return object({{"kind", kKinds.at(std::to_underlying(server.kind))},
                 {"url", server.url},
                 {"status", kStatuses.at(std::to_underlying(server.status))},
                 {"ageMs", known(server.age_ms)}});
}

Reply get_overview(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  const History& history = call.monitor.history();
  Json problems = Json::array_of(find_problems(*snapshot, call.monitor.config().lag_warning_ms), problem_json);
  std::int64_t partitions = 0;
  for (const auto& [name, topic] : snapshot->topics) partitions += std::ssize(topic.partitions);
  Json graphs = graphs_json(history, history.cluster());
  graphs.add("lag", series_json(history, history.total_lag()));
  co_return object({{"clusterId", snapshot->cluster_id},
                    {"time", snapshot->time_ms},
                    {"problems", std::move(problems)},
                    {"missingTopics", Json::array_of(find_missing_topics(*snapshot))},
                    {"topics", lower_bound_json(std::ssize(snapshot->topics), snapshot->is_complete("topics"))},
                    {"partitions", lower_bound_json(partitions, snapshot->is_complete("topics"))},
                    {"groups", lower_bound_json(std::ssize(snapshot->groups), snapshot->is_complete("groups"))},
                    {"brokers", brokers_json(*snapshot, history)},
                    {"quorum", quorum_json(snapshot->quorum)},
                    {"tiering", cluster_tiering_json(*snapshot)},
                    {"rates", rates_json(history.cluster())},
                    {"graphs", std::move(graphs)},
                    {"servers", Json::array_of(snapshot->servers, server_json)},
                    {"masks", masks_json(*snapshot, call.monitor, call.rights)},
                    {"gaps", verdict_gaps_json(*snapshot)}});
}

Reply list_brokers(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  co_return object({{"brokers", brokers_json(*snapshot, call.monitor.history())},
                    {"quorum", quorum_json(snapshot->quorum)},
                    {"gaps", gaps_json(*snapshot, {"topics", "log_dirs", "quorum", "metrics"})}});
}

Reply get_broker(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  const std::int32_t id = parse_number<std::int32_t>(call.parameter("broker")).value_or(-1);
  const auto found = snapshot->brokers.find(id);
  if (found == snapshot->brokers.end()) {
    co_return client::failure(protocol::ErrorCode::kResourceNotFound, "There is no such broker.");
  }
  Rows topics;
  for (const auto& [name, topic] : snapshot->topics) {
    const TopicSummary summary = summarize(topic);
    const auto share = summary.brokers.find(id);
    if (share == summary.brokers.end()) continue;
    topics.add(object({{"name", name},
                       {"partitions", std::ssize(topic.partitions)},
                       {"replicas", share->second.replicas},
                       {"leaders", share->second.leaders},
                       {"bytes", known(share->second.bytes)},
                       {"skewed", share->second.is_skewed},
                       {"leaderSkewed", share->second.is_leader_skewed}}));
  }
  const History& history = call.monitor.history();
  const Json brokers = brokers_json(*snapshot, history);
  co_return Body(topics.finish(
      "topics", object({{"broker", brokers.items().begin()[std::distance(snapshot->brokers.begin(), found)]},
                        {"graphs", graphs_json(history, history.broker(id))},
                        {"gaps", gaps_json(*snapshot, {"topics", "log_dirs", "metrics"})}})));
}

}  // namespace

void add_cluster_routes(Api& api) {
  api.add("GET", "/overview", Effect::kReads, get_overview);
  api.add("GET", "/brokers", Effect::kReads, list_brokers);
  api.add("GET", "/brokers/{broker}", Effect::kReads, get_broker);
}

}  // namespace dohle::console
