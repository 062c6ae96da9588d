// InitializeShareGroupState (83, KIP-932): the group coordinator creates or resets the state of share partitions.
#include "handlers/handlers.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

Answer<protocol::InitializeShareGroupStateResponse> handle_initialize_share_group_state(
    RequestContext& /*ctx*/, const protocol::InitializeShareGroupStateRequest& request,
    ShardShareCoordinator& share_coordinator) {
  co_return co_await share_coordinator.serve(request);
}

}  // namespace dohle::broker
