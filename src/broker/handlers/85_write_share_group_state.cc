// WriteShareGroupState (85, KIP-932): a partition leader stores changes of share partitions.
#include "handlers/handlers.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

Answer<protocol::WriteShareGroupStateResponse> handle_write_share_group_state(
    RequestContext& /*ctx*/, const protocol::WriteShareGroupStateRequest& request,
    ShardShareCoordinator& share_coordinator) {
  co_return co_await share_coordinator.serve(request);
}

}  // namespace dohle::broker
