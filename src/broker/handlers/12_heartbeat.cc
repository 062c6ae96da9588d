// Heartbeat (12): a member's sign of life.
#include "handlers/group_request.h"

namespace dohle::broker {

Answer<protocol::HeartbeatResponse> handle_heartbeat(RequestContext& ctx, const protocol::HeartbeatRequest& request,
                                                     ShardGroups& groups) {
  return ask_coordinator(ctx, request, &coordinator::GroupRouter::heartbeat, groups);
}

}  // namespace dohle::broker
