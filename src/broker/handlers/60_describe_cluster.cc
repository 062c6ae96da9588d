// DescribeCluster (60): the brokers, for admin clients (KIP-700, KIP-919, KIP-1073).
#include <protocol/messages/describe_cluster_request.h>

#include "handlers/broker_address.h"
#include "handlers/handlers.h"

namespace dohle::broker {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using protocol::ErrorCode;

constexpr std::int8_t kBrokerEndpoints = 1;
constexpr std::int8_t kControllerEndpoints = 2;

}  // namespace

Answer<DescribeClusterResponse> handle_describe_cluster(RequestContext& ctx, const DescribeClusterRequest& request,
                                                        const Access& access) {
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
