// DescribeDelegationToken (41): the tokens that the client may see, from this broker's metadata (KIP-48).
#include <metadata/security_requests.h>
#include <protocol/messages/describe_delegation_token_request.h>

#include "handlers/token_request.h"

namespace dohle::broker {

Answer<protocol::DescribeDelegationTokenResponse> handle_describe_delegation_token(
    RequestContext& ctx, const protocol::DescribeDelegationTokenRequest& request, const Access& access) {
  co_return metadata::describe_tokens(ctx.here.image()->security(), ctx.broker.settings().token_secret_key, request,
                                      token_client(ctx, access));
}

}  // namespace dohle::broker
