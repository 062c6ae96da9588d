// AddRaftVoter (80): forwarded to the controller, whose quorum answers (KIP-853).
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/add_raft_voter_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::AddRaftVoterResponse> handle_add_raft_voter(RequestContext& ctx,
                                                             const protocol::AddRaftVoterRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
