// DeleteShareGroupState (86, KIP-932): the group coordinator deletes the state of share partitions.
#include "handlers/handlers.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

Answer<protocol::DeleteShareGroupStateResponse> handle_delete_share_group_state(
    RequestContext& /*ctx*/, const protocol::DeleteShareGroupStateRequest& request,
    ShardShareCoordinator& share_coordinator) {
  co_return co_await share_coordinator.serve(request);
}

}  // namespace dohle::broker
