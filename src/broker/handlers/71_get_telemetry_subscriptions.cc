// GetTelemetrySubscriptions (71): which of its metrics a client is to send, and how often (KIP-714).
#include <protocol/messages/get_telemetry_subscriptions_request.h>
#include <runtime/shard.h>

#include "handlers/telemetry_request.h"

namespace dohle::broker {

Answer<protocol::GetTelemetrySubscriptionsResponse> handle_get_telemetry_subscriptions(
    RequestContext& ctx, const protocol::GetTelemetrySubscriptionsRequest& request) {
  ClientTelemetry* telemetry = ctx.broker.telemetry();
  if (telemetry == nullptr) {
    ctx.request.close_connection("client metrics are not served without metrics.listener");
    co_return std::nullopt;
  }
  const bool is_new = request.client_instance_id.is_zero();
  const TelemetryClient client =
      telemetry_client(ctx, is_new ? ctx.here.shard().random().uuid() : request.client_instance_id);
  const auto now = ctx.here.shard().clock().now();
  co_return co_await runtime::submit_to(ctx.broker.at(0).shard(),
                                        [telemetry, &client, now] { return telemetry->subscribe(client, now); });
}

}  // namespace dohle::broker
