// UnregisterController (94): forwarded to the controller.
#include <protocol/messages/unregister_controller_request.h>
#include <protocol/messages/unregister_controller_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::UnregisterControllerResponse> handle_unregister_controller(
    RequestContext& ctx, const protocol::UnregisterControllerRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
