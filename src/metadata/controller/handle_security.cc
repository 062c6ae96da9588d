// Controller: client quotas, SCRAM credentials, ACLs and delegation tokens.
#include <controller/controller_state.h>
#include <controller/core/controller_messages.h>
#include <controller/security/acl_control.h>
#include <controller/security/client_quota_control.h>
#include <controller/security/scram_control.h>
#include <metadata/error_responses.h>
#include <metadata/security_requests.h>

namespace dohle::metadata {

runtime::Task<protocol::AlterClientQuotasResponse> Controller::execute(
    const protocol::AlterClientQuotasRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request,
                             [&request](const Term& term) { return alter_client_quotas(term.view(), request); });
}

runtime::Task<protocol::AlterUserScramCredentialsResponse> Controller::execute(
    const protocol::AlterUserScramCredentialsRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request,
                             [&request](const Term& term) { return alter_scram_credentials(term.view(), request); });
}

runtime::Task<protocol::CreateAclsResponse> Controller::execute(const protocol::CreateAclsRequest& request,
                                                                ControllerRequestContext /*context*/) {
  if (!authorizer_.is_enabled()) co_return error_response(request, no_authorizer_error());
  co_return co_await respond(
      request, [this, &request](const Term& term) { return create_acls(term.view(), request, shard_.random()); });
}

runtime::Task<protocol::DeleteAclsResponse> Controller::execute(const protocol::DeleteAclsRequest& request,
                                                                ControllerRequestContext /*context*/) {
  if (!authorizer_.is_enabled()) co_return error_response(request, no_authorizer_error());
  co_return co_await respond(request, [&request](const Term& term) { return delete_acls(term.view(), request); });
}

runtime::Task<protocol::CreateDelegationTokenResponse> Controller::execute(
    const protocol::CreateDelegationTokenRequest& request, ControllerRequestContext context) {
  using Response = protocol::CreateDelegationTokenResponse;
  auto done = co_await write<Response>([this, &request, &context](const Term& term) -> Decided<Response> {
    return managers_->tokens.create({term.view(), context.principal, shard_.clock().wall_ms()}, request);
  });
  co_return done ? std::move(*done) : token_response(request, context.principal, done.error().code);
}

runtime::Task<protocol::RenewDelegationTokenResponse> Controller::execute(
    const protocol::RenewDelegationTokenRequest& request, ControllerRequestContext context) {
  co_return co_await respond(request, [this, &request, &context](const Term& term) {
    return managers_->tokens.renew({term.view(), context.principal, shard_.clock().wall_ms()}, request);
  });
}

runtime::Task<protocol::ExpireDelegationTokenResponse> Controller::execute(
    const protocol::ExpireDelegationTokenRequest& request, ControllerRequestContext context) {
  co_return co_await respond(request, [this, &request, &context](const Term& term) {
    return managers_->tokens.expire({term.view(), context.principal, shard_.clock().wall_ms()}, request);
  });
}

void Controller::remove_expired_tokens() {
  RecordList records = TokenControl::sweep(term_->image->security(), shard_.clock().wall_ms());
  static_cast<void>(append(std::move(records)));
}

}  // namespace dohle::metadata
