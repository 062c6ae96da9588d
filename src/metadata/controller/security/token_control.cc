#include <controller/security/token_control.h>

#include <algorithm>
#include <limits>

#include <fmt/format.h>
#include <openssl/crypto.h>

#include <controller/core/controller_messages.h>
#include <image/security_records.h>
#include <protocol/messages/remove_delegation_token_record.h>
#include <security/sasl_server.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

// `period_ms` is not negative. Saturates.
std::int64_t later_by(std::int64_t now_ms, std::int64_t period_ms) {
  constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  return now_ms > kNever - period_ms ? kNever : now_ms + period_ms;
}

// A client may shorten a configured period; zero or less selects the configured one.
std::int64_t limited_period(std::int64_t wanted_ms, std::int64_t configured_ms) {
  return wanted_ms > 0 ? std::min(wanted_ms, configured_ms) : configured_ms;
}

bool may_renew(const DelegationToken& token, std::string_view principal) {
  return token.owner == principal || std::ranges::find(token.renewers, principal) != token.renewers.end();
}

protocol::RemoveDelegationTokenRecord removal_of(const DelegationToken& token) {
  protocol::RemoveDelegationTokenRecord record;
  record.token_id = token.id;
  return record;
}

}  // namespace

std::string token_owner(const protocol::CreateDelegationTokenRequest& request, std::string_view requester) {
  if (!request.owner_principal_name || request.owner_principal_name->empty()) return std::string(requester);
  return fmt::format("{}:{}", request.owner_principal_type ? request.owner_principal_type->get() : "User",
                     request.owner_principal_name->get());
}

protocol::CreateDelegationTokenResponse token_response(const protocol::CreateDelegationTokenRequest& request,
                                                       std::string_view requester, ErrorCode error) {
  const std::string owner = token_owner(request, requester);
  protocol::CreateDelegationTokenResponse response;
  response.error_code = number(error);
  response.principal_type = security::split_principal(owner).type;
  response.principal_name = security::split_principal(owner).name;
  response.token_requester_principal_type = security::split_principal(requester).type;
  response.token_requester_principal_name = security::split_principal(requester).name;
  return response;
}

ApiError TokenControl::check_enabled(const ControlView& view) const {
  if (config_.secret_key.empty()) return ErrorCode::kDelegationTokenAuthDisabled;
  return view.version().has_delegation_tokens() ? ErrorCode::kNone : ErrorCode::kUnsupportedVersion;
}

std::expected<DelegationToken, ApiError> TokenControl::find(const ControlView& view, Bytes hmac) const {
  if (ApiError error = check_enabled(view); error.failed()) return std::unexpected(std::move(error));
  for (auto [id, token] : view.image.security().delegation_tokens) {
    const auto expected = security::delegation_token_hmac(config_.secret_key, id);
    if (expected.size() == hmac.size() && CRYPTO_memcmp(expected.data(), hmac.data(), hmac.size()) == 0) return *token;
  }
  return std::unexpected(ErrorCode::kDelegationTokenNotFound);
}

Decided<protocol::CreateDelegationTokenResponse> TokenControl::create(
    const Call& call, const protocol::CreateDelegationTokenRequest& request) const {
  if (ApiError error = check_enabled(call.view); error.failed()) return std::unexpected(std::move(error));
  DelegationToken token;
  for (const auto& renewer : request.renewers) {
    if (renewer.principal_type.get() != "User") return std::unexpected(ErrorCode::kInvalidPrincipalType);
    token.renewers.push_back("User:" + renewer.principal_name.str());
  }
  token.id = random_.uuid().to_string();
  token.owner = token_owner(request, call.principal);
  token.requester = call.principal;
  token.issue_ms = call.now_ms;
  token.max_ms = later_by(call.now_ms, limited_period(request.max_lifetime_ms, config_.max_lifetime_ms));
  token.expiry_ms = std::min(token.max_ms, later_by(call.now_ms, config_.expiry_time_ms));

  Decision<protocol::CreateDelegationTokenResponse> decision;
  decision.records.add(to_record(token), 0);
  decision.response = token_response(request, call.principal, ErrorCode::kNone);
  decision.response.issue_timestamp_ms = token.issue_ms;
  decision.response.expiry_timestamp_ms = token.expiry_ms;
  decision.response.max_timestamp_ms = token.max_ms;
  decision.response.token_id = token.id;
  decision.response.hmac = security::delegation_token_hmac(config_.secret_key, token.id);
  return decision;
}

Decided<protocol::RenewDelegationTokenResponse> TokenControl::renew(
    const Call& call, const protocol::RenewDelegationTokenRequest& request) const {
  auto token = find(call.view, request.hmac.get());
  if (!token) return std::unexpected(std::move(token).error());
  if (token->is_expired(call.now_ms)) return std::unexpected(ErrorCode::kDelegationTokenExpired);
  if (!may_renew(*token, call.principal)) return std::unexpected(ErrorCode::kDelegationTokenOwnerMismatch);
  const std::int64_t period_ms = limited_period(request.renew_period_ms, config_.expiry_time_ms);
  token->expiry_ms = std::min(token->max_ms, later_by(call.now_ms, period_ms));
  Decision<protocol::RenewDelegationTokenResponse> decision;
  decision.records.add(to_record(*token), 0);
  decision.response.expiry_timestamp_ms = token->expiry_ms;
  return decision;
}

Decided<protocol::ExpireDelegationTokenResponse> TokenControl::expire(
    const Call& call, const protocol::ExpireDelegationTokenRequest& request) const {
  auto token = find(call.view, request.hmac.get());
  if (!token) return std::unexpected(std::move(token).error());
  if (!may_renew(*token, call.principal)) return std::unexpected(ErrorCode::kDelegationTokenOwnerMismatch);
  Decision<protocol::ExpireDelegationTokenResponse> decision;
  if (request.expiry_time_period_ms < 0) {
    decision.records.add(removal_of(*token), 0);
    decision.response.expiry_timestamp_ms = call.now_ms;
    return decision;
  }
  if (token->is_expired(call.now_ms)) return std::unexpected(ErrorCode::kDelegationTokenExpired);
  token->expiry_ms = std::min(token->max_ms, later_by(call.now_ms, request.expiry_time_period_ms));
  decision.records.add(to_record(*token), 0);
  decision.response.expiry_timestamp_ms = token->expiry_ms;
  return decision;
}

RecordList TokenControl::sweep(const SecurityImage& image, std::int64_t now_ms) {
  RecordList records;
  for (auto [id, token] : image.delegation_tokens) {
    if (token->is_expired(now_ms)) records.add(removal_of(*token), 0);
  }
  return records;
}

}  // namespace dohle::metadata
