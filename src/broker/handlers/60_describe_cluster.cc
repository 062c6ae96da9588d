// DescribeCluster (60): the brokers, for admin clients (KIP-700, KIP-919, KIP-1073).
#include <protocol/client_report.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/metadata_request.h>
#include <tiering/remote_segment.h>

#include "clients/client_table.h"
#include "handlers/broker_address.h"
#include "handlers/handlers.h"

namespace dohle::broker {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using protocol::ErrorCode;

constexpr std::int8_t kBrokerEndpoints = 1;
constexpr std::int8_t kControllerEndpoints = 2;

// As in ListGroups, DESCRIBE on the cluster reveals all groups.
bool may_see_usage(const Access& access, const auto& usage) {
  if (usage.kind == protocol::UsageKind::kGroup || usage.name.empty()) return true;
  const AclResource type = is_topic_usage(usage.kind) ? AclResource::kTopic : AclResource::kTransactionalId;
  return access.allows(AclOperation::kDescribe, type, usage.name, Audit::kSilent);
}

// Brokers exchange the metadata of tiered storage as ordinary clients. The second id is Apache Kafka's.
bool is_broker_traffic(std::string_view client_id, const protocol::ResourceUsage& usage) {
  return usage.name == tiering::kMetadataTopic &&
         (client_id.starts_with("broker-") || client_id.starts_with("__remote_log_metadata_client"));
}

// Java's clients and ours stop looking up a topic that the application does not use. librdkafka and others refresh every
// topic that they have ever used, and fail a send to a missing topic without a request.
bool is_inconclusive_lookup(const protocol::ClientIdentity& client, const protocol::ResourceUsage& usage,
                            const metadata::MetadataImage& image) {
  return usage.error->api_key == protocol::MetadataRequest::kApiKey && image.topics().find(usage.name) == nullptr &&
         client.software_name != "apache-kafka-java" && client.software_name != "dohle";
}

Answer<DescribeClusterResponse> report_clients(RequestContext& ctx, const Access& access, std::string_view topic,
                                               AllShards<ClientTable> tables) {
  DescribeClusterResponse out;
  if (!access.allows_cluster(AclOperation::kDescribe)) {
    out.error_code = number(ErrorCode::kClusterAuthorizationFailed);
    out.error_message = Text("Listing clients requires Describe on the cluster.");
    co_return out;
  }
  if (!topic.empty() && !access.allows_topic(AclOperation::kDescribe, topic)) {
    out.error_code = number(ErrorCode::kTopicAuthorizationFailed);
    out.error_message = Text("Listing the clients of a topic requires Describe on that topic.");
    co_return out;
  }
  protocol::ClientReport report{.watching_ms = ClientTable::kRetentionMs};
  for (const auto& [id, broker] : ctx.here.image()->cluster().brokers) report.brokers.push_back(id);
  std::vector<protocol::FailureSeries> failures;
  for (std::size_t i = 0; i < ctx.broker.shard_count(); ++i) {
    runtime::Shard& shard = ctx.broker.at(i).shard();
    auto part = co_await runtime::submit_to(shard, [&] { return tables.at(i).report(shard.clock().now().ms(), topic); });
    const auto list_failures = [&] { return tables.at(i).recent_failures(shard.clock().now().ms()); };
    for (auto answers = co_await runtime::submit_to(shard, list_failures); protocol::FailureSeries& series : answers) {
      if (series.is_login || may_see_usage(access, series)) failures.push_back(std::move(series));
    }
    report.watching_ms = std::min(report.watching_ms, part.watching_ms);
    report.overflow += part.overflow;
    for (protocol::ClientUsage& each : part.clients) {
      std::erase_if(each.resources, [&](const auto& usage) {
        return is_broker_traffic(each.identity.client_id, usage) || !may_see_usage(access, usage);
      });
      for (protocol::ResourceUsage& usage : each.resources) {
        if (usage.error) usage.error->is_inconclusive = is_inconclusive_lookup(each.identity, usage, *ctx.here.image());
      }
      if (!each.resources.empty()) report.clients.push_back(std::move(each));
    }
  }
  out.unknown_tags.push_back({protocol::kClientReportTag, protocol::encode_client_report(report)});
  out.unknown_tags.push_back({protocol::kClientFailuresTag, protocol::encode_client_failures(failures)});
  co_return out;
}

}  // namespace

Answer<DescribeClusterResponse> handle_describe_cluster(RequestContext& ctx, const DescribeClusterRequest& request,
                                                        const Access& access, AllShards<ClientTable> tables) {
  if (const auto topic = protocol::client_report_field(request.unknown_tags)) {
    co_return co_await report_clients(ctx, access, as_text(*topic), tables);
  }
  DescribeClusterResponse out;
  if (request.endpoint_type != kBrokerEndpoints) {
    const bool known = request.endpoint_type == kControllerEndpoints;
    out.error_code = number(known ? ErrorCode::kMismatchedEndpointType : ErrorCode::kUnsupportedEndpointType);
    out.error_message = Text(known ? "This is a broker: ask a controller for controller endpoints"
                                   : "Endpoint type is neither broker (1) nor controller (2)");
    co_return out;
  }
  const auto image = ctx.here.image();
  out.cluster_id = Text(ctx.broker.cluster_id());
  std::vector<std::int32_t> alive;
  for (const auto& [id, broker] : image->cluster().brokers) {
    const auto* endpoint = broker->endpoint(ctx.listener());
    if (endpoint == nullptr || (broker->fenced && !request.include_fenced_brokers)) continue;
    auto& row = out.brokers.emplace_back();
    row.broker_id = id;
    set_broker_address(ctx, id, row);
    row.is_fenced = broker->fenced;
    if (!broker->fenced) alive.push_back(id);
  }
  if (!alive.empty()) out.controller_id = alive[ctx.here.shard().random().below(alive.size())];
  if (request.include_cluster_authorized_operations) out.cluster_authorized_operations = access.cluster_operations();
  co_return out;
}

}  // namespace dohle::broker
