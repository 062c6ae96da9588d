// RemoveRaftVoter (81): forwarded to the controller, whose quorum answers (KIP-853).
#include <protocol/messages/remove_raft_voter_request.h>
#include <protocol/messages/remove_raft_voter_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::RemoveRaftVoterResponse> handle_remove_raft_voter(RequestContext& ctx,
                                                                   const protocol::RemoveRaftVoterRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
