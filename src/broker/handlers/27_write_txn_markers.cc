// WriteTxnMarkers (27): a transaction coordinator, or an administrator, ends transactions in the partitions led here.
#include <string>
#include <utility>
#include <vector>

#include <protocol/messages/write_txn_markers_request.h>

#include "handlers/abandoned_request.h"
#include "handlers/handlers.h"
#include "transactions/markers.h"

namespace dohle::broker {

Answer<protocol::WriteTxnMarkersResponse> handle_write_txn_markers(
    RequestContext& ctx, const protocol::WriteTxnMarkersRequest& request,
    AllShards<coordinator::GroupCoordinator> group_coordinators) {
  ctx.is_exempt = true;
  std::vector<SenderConnections::Sender> senders;
  for (const auto& marker : request.markers) {
    // From transaction version 2 on, the partition rejects a late marker by its epoch.
    if (marker.transaction_version >= 2) continue;
    senders.push_back(SenderConnections::sender_of(protocol::WriteTxnMarkersRequest::kApiKey, marker.producer_id, marker.producer_epoch, std::to_string(marker.coordinator_epoch)));
  }
  if (co_await is_abandoned(ctx, std::move(senders))) co_return protocol::WriteTxnMarkersResponse{};
  co_return co_await write_markers(ctx.here, group_coordinators, request);
}

}  // namespace dohle::broker
