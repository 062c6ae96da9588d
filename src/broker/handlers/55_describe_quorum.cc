// DescribeQuorum (55): forwarded to the controller, whose quorum answers (KIP-595, KIP-836, KIP-853).
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/describe_quorum_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::DescribeQuorumResponse> handle_describe_quorum(RequestContext& ctx,
                                                                const protocol::DescribeQuorumRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
