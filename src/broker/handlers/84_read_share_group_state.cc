// ReadShareGroupState (84, KIP-932): a partition leader loads the state of share partitions, and fences earlier
// leaders.
#include "handlers/handlers.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

Answer<protocol::ReadShareGroupStateResponse> handle_read_share_group_state(
    RequestContext& /*ctx*/, const protocol::ReadShareGroupStateRequest& request,
    ShardShareCoordinator& share_coordinator) {
  co_return co_await share_coordinator.serve(request);
}

}  // namespace dohle::broker
