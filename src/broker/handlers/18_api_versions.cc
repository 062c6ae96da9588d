// ApiVersions (18): what this listener serves, and the cluster's features.
#include <metadata/demotion.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/get_telemetry_subscriptions_request.h>
#include <protocol/messages/push_telemetry_request.h>

#include "handlers/api_versions.h"
#include "handlers/handlers.h"

namespace dohle::broker {

Answer<protocol::ApiVersionsResponse> handle_api_versions(RequestContext& ctx,
                                                          const protocol::ApiVersionsRequest& request,
                                                          const std::vector<AnnouncedApi>& served) {
  if (metadata::has_demotion_tag(request.unknown_tags)) {  // a peer's ping
    // A quota's delay would look like a slow link.
    ctx.is_exempt = ctx.listener() == ctx.broker.replication_config().inter_broker_listener;
    bool& is_replica = ctx.request.connection().is_replica;
    if (ctx.is_exempt && !is_replica) is_replica = access_of(ctx).allows_cluster(AclOperation::kClusterAction, Audit::kSilent);
    protocol::ApiVersionsResponse pong;
    pong.unknown_tags.push_back({metadata::kDemotionTag, {}});
    co_return pong;
  }
  ctx.request.connection().client_software_name = request.client_software_name.str();
  ctx.request.connection().client_software_version = request.client_software_version.str();
  std::vector<AnnouncedApi> apis = served;
  std::erase_if(apis, [&](const AnnouncedApi& api) {
    const bool is_telemetry = api.api_key == protocol::GetTelemetrySubscriptionsRequest::kApiKey ||
                              api.api_key == protocol::PushTelemetryRequest::kApiKey;
    return is_telemetry && ctx.broker.telemetry() == nullptr;
  });
  const auto image = ctx.here.image();
  co_return describe_api_versions(
      request, ctx.version(),
      {.cluster_id = ctx.broker.cluster_id(), .node_id = ctx.broker.id().value(), .image = *image}, apis);
}

}  // namespace dohle::broker
