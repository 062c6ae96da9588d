// ExpireDelegationToken (40): forwarded to the controller (KIP-48).
#include <protocol/messages/expire_delegation_token_request.h>
#include <protocol/messages/expire_delegation_token_response.h>

#include "handlers/token_request.h"

namespace dohle::broker {

Answer<protocol::ExpireDelegationTokenResponse> handle_expire_delegation_token(
    RequestContext& ctx, const protocol::ExpireDelegationTokenRequest& request, const Access& access) {
  return forward_token_request(ctx, request, access);
}

}  // namespace dohle::broker
