// What the handlers of delegation tokens (38 to 41) share.
#pragma once

#include <utility>

#include <metadata/security_requests.h>

#include "handlers/controller_forwarding.h"

namespace dohle::broker {

[[nodiscard]] inline metadata::TokenClient token_client(const RequestContext& ctx, const Access& access) {
  const auto& connection = ctx.request.connection();
  return {.principal = connection.principal, .token_authenticated = connection.token_authenticated, .access = access};
}

// The broker checks first, because a Kafka controller accepts any forwarded request of an anonymous client.
template <typename Request>
Answer<typename Request::Response> forward_token_request(RequestContext& ctx, const Request& request,
                                                         const Access& access) {
  if (auto denied = metadata::deny_token_request(request, token_client(ctx, access))) co_return std::move(*denied);
  co_return co_await forward_to_controller(ctx, request);
}

}  // namespace dohle::broker
