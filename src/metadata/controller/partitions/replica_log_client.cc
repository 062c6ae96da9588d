#include <controller/partitions/replica_log_client.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>
#include <protocol/messages/describe_configs_request.h>
#include <protocol/messages/list_offsets_request.h>

namespace dohle::metadata {
namespace {

constexpr std::chrono::seconds kLogQueryTimeout{3};
constexpr std::size_t kMaxLogQueriesPerRequest = 5000;
constexpr std::int32_t kDebuggingReplicaId = -2;
constexpr std::int64_t kLogEndTimestamp = -1;
constexpr std::string_view kFlushMessages = "flush.messages";

protocol::ListOffsetsRequest log_end_request(std::span<const ReplicaLogQuery> queries) {
  protocol::ListOffsetsRequest request;
  request.replica_id = kDebuggingReplicaId;
  for (const ReplicaLogQuery& query : queries) {
    if (request.topics.empty() || request.topics.back().name.get() != query.topic) {
      request.topics.emplace_back().name = Text(query.topic);
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = query.id.partition;
    partition.current_leader_epoch = query.leader_epoch;
    partition.timestamp = kLogEndTimestamp;
  }
  return request;
}

// A broker describes no broker but itself. That exposes an address such as localhost that leads to another one.
protocol::DescribeConfigsRequest flush_config_request(std::int32_t broker, std::span<const ReplicaLogQuery> queries) {
  protocol::DescribeConfigsRequest request;
  const auto add = [&request](ConfigResourceType type, const std::string& name, std::string_view key) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(type);
    resource.resource_name = Text(name);
    resource.configuration_keys = std::vector<Text>{Text(std::string(key))};
  };
  add(ConfigResourceType::kBroker, std::to_string(broker), "node.id");
  std::set<std::string_view> seen;
  for (const ReplicaLogQuery& query : queries) {
    if (seen.insert(query.topic).second) add(ConfigResourceType::kTopic, query.topic, kFlushMessages);
  }
  return request;
}

// By topic, whether the broker flushes before it acknowledges.
Result<std::map<std::string, bool>> read_flush_configs(std::int32_t broker,
                                                       const protocol::DescribeConfigsResponse& response) {
  std::map<std::string, bool> out;
  bool is_that_broker = false;
  for (const auto& result : response.results) {
    if (result.error_code != 0) continue;
    if (result.resource_type == static_cast<std::int8_t>(ConfigResourceType::kBroker)) {
      is_that_broker = true;
      continue;
    }
    out[result.resource_name.str()] = std::ranges::any_of(result.configs, [](const auto& config) {
      return config.name.get() == kFlushMessages && config.value && config.value->get() == "1";
    });
  }
  if (!is_that_broker) return fail(Errc::kInvalidRequest, fmt::format("the node there is not broker {}", broker));
  return out;
}

// Fills `out`. The body that it returns is empty, because these reports lack the epochs.
runtime::Task<Result<Blob>> fetch_logs_directly(std::shared_ptr<transport::Peer> peer, std::int32_t broker,
                                                std::span<const ReplicaLogQuery> queries, ReplicaLogs* out) {
  const auto configs_request = flush_config_request(broker, queries);
  DOHLE_CO_ASSIGN(const auto configs, co_await peer->call(configs_request, kLogQueryTimeout));
  DOHLE_CO_ASSIGN(const auto flushes, read_flush_configs(broker, configs.message));
  const auto offsets_request = log_end_request(queries);
  DOHLE_CO_ASSIGN(const auto offsets, co_await peer->call(offsets_request, kLogQueryTimeout));
  std::map<std::pair<std::string_view, std::int32_t>, std::int64_t> ends;
  for (const auto& topic : offsets.message.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0 || partition.offset < 0) continue;
      ends[{topic.name.get(), partition.partition_index}] = partition.offset;
    }
  }
  for (const ReplicaLogQuery& query : queries) {
    auto& log = out->emplace_back();
    const auto end = ends.find({query.topic, query.id.partition});
    const auto flush = flushes.find(query.topic);
    if (end == ends.end() || flush == flushes.end()) continue;
    // Apache Kafka returns the current epoch, which has no leader and no record.
    log = ReplicaLog{.end_offset = end->second, .last_epoch = std::nullopt, .flushes = flush->second};
  }
  co_return Blob();
}

}  // namespace

runtime::Task<ReplicaLogs> fetch_replica_logs(BrokerCalls* calls, BrokerRef broker,
                                              std::vector<ReplicaLogQuery> queries) {
  ReplicaLogs out;
  while (out.size() < queries.size()) {
    const auto rest = std::span(queries).subspan(out.size());
    const auto batch = rest.first(std::min(rest.size(), kMaxLogQueriesPerRequest));
    std::vector<ReplicaLogRequest> requests;
    for (const ReplicaLogQuery& query : batch) requests.push_back({query.id, LeaderEpoch(query.leader_epoch)});
    ReplicaLogs logs;
    BrokerCalls::DirectCall direct = [&](std::shared_ptr<transport::Peer> peer) {
      return fetch_logs_directly(std::move(peer), broker->id, batch, &logs);
    };
    auto call = calls->call(broker, CallKind::kReplicaLogs, encode_log_requests(requests), std::move(direct));
    const Result<Blob> body = co_await std::move(call);
    if (body && logs.empty()) logs = decode_replica_logs(body->get());
    if (logs.size() != batch.size()) {
      log::debug("metadata", "Cannot ask broker {} about its logs: {}", broker->id,
                 body ? "its response is malformed" : body.error().message);
      break;
    }
    out.insert(out.end(), logs.begin(), logs.end());
  }
  out.resize(queries.size());
  co_return out;
}

}  // namespace dohle::metadata
