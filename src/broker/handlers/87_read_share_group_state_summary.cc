// ReadShareGroupStateSummary (87, KIP-932): the start offsets and epochs of share partitions, without their batches.
#include "handlers/handlers.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

Answer<protocol::ReadShareGroupStateSummaryResponse> handle_read_share_group_state_summary(
    RequestContext& /*ctx*/, const protocol::ReadShareGroupStateSummaryRequest& request,
    ShardShareCoordinator& share_coordinator) {
  co_return co_await share_coordinator.serve(request);
}

}  // namespace dohle::broker
