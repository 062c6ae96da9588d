// UnregisterBroker (64): forwarded to the controller (KIP-631).
#include <protocol/messages/unregister_broker_request.h>
#include <protocol/messages/unregister_broker_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::UnregisterBrokerResponse> handle_unregister_broker(RequestContext& ctx,
                                                                    const protocol::UnregisterBrokerRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
