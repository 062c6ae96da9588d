// UpdateFeatures (57): forwarded to the controller (KIP-584, KIP-778).
#include <protocol/messages/update_features_request.h>
#include <protocol/messages/update_features_response.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

Answer<protocol::UpdateFeaturesResponse> handle_update_features(RequestContext& ctx,
                                                                const protocol::UpdateFeaturesRequest& request) {
  return forward_to_controller(ctx, request, AnswerOnce::kKnown);
}

}  // namespace dohle::broker
