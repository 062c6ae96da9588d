// The data flow and the list of clients.
#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <base/text_encoding.h>

#include "api/api.h"
#include "api/internal_topics.h"
#include "api/json_fields.h"
#include "monitor/data_flow.h"

namespace dohle::console {
namespace {

constexpr std::size_t kMaxFlowRows = 2'000;
constexpr auto kUsageNames = std::to_array<std::string_view>({"write", "read", "lookup", "group", "transaction"});
constexpr auto kCodecLabels = std::to_array<std::string_view>({"none", "gzip", "snappy", "lz4", "zstd"});

struct ClientUse {
  const client::ListedClient* listed = nullptr;
  const protocol::ResourceUsage* use = nullptr;
};

Json error_name_json(std::int16_t code) {
  return code == 0 ? Json() : Json(protocol::name(static_cast<protocol::ErrorCode>(code)));
}

std::int64_t time_of_age(std::int64_t now_ms, std::int64_t age_ms) {
  return now_ms - std::clamp<std::int64_t>(age_ms, 0, now_ms);
}

Json coverage_json(const Snapshot& snapshot, std::size_t rows) {
  std::int64_t since_ms = kUnknown;
  for (const client::ObservingBroker& broker : snapshot.listing.brokers) {
    if (broker.coverage == client::BrokerCoverage::kWatching)
      since_ms = std::max(since_ms, time_of_age(snapshot.listing.time_ms, broker.watching_ms));
  }
  return object({{"watchingSince", known(since_ms)},
                 {"omitted", static_cast<std::int64_t>(rows - std::min(rows, kMaxFlowRows))},
                 {"gaps", gaps_json(snapshot, {"clients", "client_traffic", "client_overflow", "groups", "connect"})}});
}

// Streams names these topics after the application that uses them.
bool is_streams_state(const FlowEdge& edge) {
  return edge.role.kind == "streams" && edge.topic.starts_with(edge.role.name + '-') &&
         (edge.topic.ends_with("-changelog") || edge.topic.ends_with("-repartition"));
}

Json flow_edge_json(const FlowEdge& edge, const std::set<std::string>& internal) {
  const FlowRole& application = edge.application;
  return object({{"kind", edge.role.kind},
                 {"name", replace_invalid_utf8(edge.role.name)},
                 {"principal", replace_invalid_utf8(edge.role.principal)},
                 {"address", edge.role.address},
                 {"application", object({{"kind", application.kind},
                                         {"name", replace_invalid_utf8(application.name)},
                                         {"principal", replace_invalid_utf8(application.principal)},
                                         {"address", application.address}})},
                 {"guess", edge.is_guess},
                 {"topic", replace_invalid_utf8(edge.topic)},
                 {"internal", internal.contains(edge.topic) || is_streams_state(edge)},
                 {"use", wire_name(kUsageNames, static_cast<std::int8_t>(edge.kind))},
                 {"bytes", known(edge.bytes)},
                 {"bytesPerSecond", known(edge.bytes_per_second)},
                 {"lag", exact(edge.lag)},
                 {"error", edge.has_failed_connector ? Json("FAILED") : error_name_json(edge.error_code)}});
}

Json client_use_json(const ClientUse& row, std::int64_t now_ms) {
  const protocol::ClientIdentity& identity = row.listed->usage.identity;
  const protocol::ResourceUsage& use = *row.use;
  const bool has_bytes = row.listed->is_measured && use.kind <= protocol::UsageKind::kRead;
  Json batches;
  if (use.batches > 0) {
    batches = object({{"acks", int{use.acks}},
                      {"compression", wire_name(kCodecLabels, static_cast<std::int8_t>(use.compression))},
                      {"meanBytes", use.bytes / use.batches}});
  }
  return object({{"clientId", replace_invalid_utf8(identity.client_id)},
                 {"principal", replace_invalid_utf8(identity.principal)},
                 {"address", replace_invalid_utf8(identity.address)},
                 {"software", replace_invalid_utf8(identity.software_name)},
                 {"version", replace_invalid_utf8(identity.software_version)},
                 {"use", wire_name(kUsageNames, static_cast<std::int8_t>(use.kind))},
                 {"resource", replace_invalid_utf8(use.name)},
                 {"bytesPerSecond", known(has_bytes ? use.bytes_per_second : kUnknown)},
                 {"lastSeen", time_of_age(now_ms, use.idle_ms)},
                 {"throttleMs", known(row.listed->is_measured ? row.listed->usage.throttle_ms : kUnknown)},
                 {"batches", std::move(batches)},
                 {"error", use.error ? error_name_json(use.error->code) : Json()},
                 {"errorTime", known(use.error ? time_of_age(now_ms, use.error->age_ms) : kUnknown)},
                 {"failing", failure_of(*row.listed, use) != 0},
                 {"missingTopic", client::looks_up_missing_topic(use)}});
}

Reply get_data_flow(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  std::vector<FlowEdge> edges = find_data_flow(*snapshot, call.request.find_query("topic").value_or(""));
  Json coverage = coverage_json(*snapshot, edges.size());
  edges.resize(std::min(edges.size(), kMaxFlowRows));
  Rows rows;
  const std::set<std::string> internal = find_internal_topics(*snapshot, call.monitor.config());
  for (const FlowEdge& edge : edges) rows.add(flow_edge_json(edge, internal));
  co_return Body(rows.finish("edges", object({{"coverage", std::move(coverage)}})));
}

Reply list_client_uses(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  const std::string topic(call.request.find_query("topic").value_or(""));
  std::vector<ClientUse> uses;
  for (const client::ListedClient& listed : snapshot->listing.clients) {
    for (const protocol::ResourceUsage& use : listed.usage.resources) {
      const bool is_topic = protocol::is_topic_usage(use.kind);
      const bool is_listed = topic.empty() ? is_topic || use.error.has_value() : is_topic && use.name == topic;
      if (is_listed) uses.push_back({.listed = &listed, .use = &use});
    }
  }
  const std::int64_t now_ms = snapshot->listing.time_ms;
  std::ranges::sort(uses, std::ranges::greater(), [now_ms](const ClientUse& row) {
    return std::tuple(failure_of(*row.listed, *row.use) != 0, row.use->bytes_per_second,
                      time_of_age(now_ms, row.use->idle_ms));
  });
  Json coverage = coverage_json(*snapshot, uses.size());
  uses.resize(std::min(uses.size(), kMaxFlowRows));
  Rows rows;
  for (const ClientUse& row : uses) rows.add(client_use_json(row, now_ms));
  co_return Body(rows.finish("clients", object({{"coverage", std::move(coverage)}})));
}

}  // namespace

void add_flow_routes(Api& api) {
  api.add("GET", "/flow", Effect::kReads, get_data_flow);
  api.add("GET", "/clients", Effect::kReads, list_client_uses);
}

}  // namespace dohle::console
