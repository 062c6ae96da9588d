// ConsumerGroupHeartbeat (68): a member of a consumer group (KIP-848) joins, tells what it wants and has, learns what
// it is to read, and leaves.
#include "handlers/group_request.h"

namespace dohle::broker {

Answer<protocol::ConsumerGroupHeartbeatResponse> handle_consumer_group_heartbeat(
    RequestContext& ctx, const protocol::ConsumerGroupHeartbeatRequest& request, ShardGroups& groups) {
  if (!serves_consumer_protocol(ctx, groups)) {
    co_return reject_request(request, protocol::ErrorCode::kUnsupportedVersion);
  }
  co_return co_await ask_coordinator(ctx, groups, &GroupCoordinator::consumer_heartbeat, request);
}

}  // namespace dohle::broker
