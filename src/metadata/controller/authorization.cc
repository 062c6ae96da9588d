// Controller: every request passes its rule in authorization_rules.h before it is executed.
#include <type_traits>
#include <utility>

#include <controller/controller_state.h>
#include <controller/core/controller_messages.h>
#include <controller/security/authorization_rules.h>
#include <controller/security/resource_authorization.h>
#include <metadata/error_responses.h>
#include <metadata/security_requests.h>

namespace dohle::metadata {

template <typename Request>
runtime::Task<typename Request::Response> Controller::authorize(const Request& request,
                                                                ControllerRequestContext context) {
  using Needs = Rule<Request>;
  const security::Access access(authorizer_, context.principal, context.client_host, Request::kName);
  if constexpr (std::is_base_of_v<TokenRequest, Needs>) {
    const TokenClient client{
        .principal = context.principal, .token_authenticated = context.token_authenticated, .access = access};
    if (auto denied = deny_token_request(request, client)) co_return std::move(*denied);
    co_return co_await execute(request, context);
  } else if constexpr (std::is_base_of_v<PerResource, Needs>) {
    // Nothing suspends between this check and the decision, so both see the same topics.
    Request allowed = request;
    const auto denied = remove_denied(allowed, access, term_ == nullptr ? *loader_.image() : *term_->image);
    auto response = co_await execute(allowed, context);
    add_denied(response, denied, access);
    co_return response;
  } else {
    if (access.allows_cluster(Needs::kOperation)) co_return co_await execute(request, context);
    co_return error_response(request, denial(authorizer_, protocol::ErrorCode::kClusterAuthorizationFailed));
  }
}

#define DOHLE_X(name)                                                                                  \
  runtime::Task<protocol::name##Response> Controller::handle(const protocol::name##Request& request,   \
                                                             ControllerRequestContext context) {       \
    const bool is_checked = std::is_base_of_v<TokenRequest, Rule<protocol::name##Request>> ||          \
                            (authorizer_.is_enabled() && !context.from_this_node);                     \
    return is_checked ? authorize(request, std::move(context)) : execute(request, std::move(context)); \
  }
DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

}  // namespace dohle::metadata
