// ListPartitionReassignments (46): forwarded to the controller (KIP-455).
#include <protocol/messages/list_partition_reassignments_request.h>
#include <protocol/messages/list_partition_reassignments_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::ListPartitionReassignmentsResponse> handle_list_partition_reassignments(
    RequestContext& ctx, const protocol::ListPartitionReassignmentsRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
