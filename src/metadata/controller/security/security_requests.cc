#include <metadata/security_requests.h>

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include <controller/core/controller_messages.h>
#include <controller/security/acl_control.h>
#include <controller/security/token_control.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <security/sasl_server.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using security::AclOperation;
using security::AclResource;
using security::split_principal;

constexpr std::int64_t kNoTimestamp = -1;

bool may_use_token_apis(const TokenClient& client) {
  return !client.token_authenticated && client.principal != security::kAnonymousPrincipal;
}

template <typename Response>
std::optional<Response> deny_token_change(const TokenClient& client) {
  if (may_use_token_apis(client)) return std::nullopt;
  Response response;
  response.error_code = number(ErrorCode::kDelegationTokenRequestNotAllowed);
  response.expiry_timestamp_ms = kNoTimestamp;
  return response;
}

bool involves(const DelegationToken& token, std::string_view principal) {
  return token.owner == principal || token.requester == principal ||
         std::ranges::find(token.renewers, principal) != token.renewers.end();
}

bool is_selected(const DelegationToken& token, const protocol::DescribeDelegationTokenRequest& request) {
  return !request.owners || std::ranges::any_of(*request.owners, [&](const auto& owner) {
    return involves(token, fmt::format("{}:{}", owner.principal_type.get(), owner.principal_name.get()));
  });
}

bool may_describe(const DelegationToken& token, const TokenClient& client) {
  using security::Audit;
  return involves(token, client.principal) ||
         client.access.allows(AclOperation::kDescribe, AclResource::kDelegationToken, token.id, Audit::kSilent) ||
         client.access.allows(AclOperation::kDescribeTokens, AclResource::kUser, token.owner, Audit::kSilent);
}

protocol::DescribeDelegationTokenResponse::DescribedDelegationToken described(const DelegationToken& token,
                                                                              std::string_view secret_key) {
  protocol::DescribeDelegationTokenResponse::DescribedDelegationToken row;
  row.principal_type = split_principal(token.owner).type;
  row.principal_name = split_principal(token.owner).name;
  row.token_requester_principal_type = split_principal(token.requester).type;
  row.token_requester_principal_name = split_principal(token.requester).name;
  row.issue_timestamp = token.issue_ms;
  row.expiry_timestamp = token.expiry_ms;
  row.max_timestamp = token.max_ms;
  row.token_id = token.id;
  row.hmac = security::delegation_token_hmac(secret_key, token.id);
  for (const std::string& principal : token.renewers) {
    auto& renewer = row.renewers.emplace_back();
    renewer.principal_type = split_principal(principal).type;
    renewer.principal_name = split_principal(principal).name;
  }
  return row;
}

}  // namespace

ApiError no_authorizer_error() { return {ErrorCode::kSecurityDisabled, "No authorizer is configured."}; }

ErrorCode authorize_config(const security::Access& access, AclOperation operation, ConfigResourceType type,
                           std::string_view name) {
  switch (type) {
    case ConfigResourceType::kTopic:
      return access.allows_topic(operation, name) ? ErrorCode::kNone : ErrorCode::kTopicAuthorizationFailed;
    case ConfigResourceType::kGroup:
      return access.allows_group(operation, name) ? ErrorCode::kNone : ErrorCode::kGroupAuthorizationFailed;
    default:
      return access.allows_cluster(operation) ? ErrorCode::kNone : ErrorCode::kClusterAuthorizationFailed;
  }
}

protocol::DescribeAclsResponse describe_acls(const security::AclSet& acls,
                                             const protocol::DescribeAclsRequest& request) {
  const security::AclFilter filter = acl_filter_of(request);
  protocol::DescribeAclsResponse response;
  std::map<std::tuple<AclResource, security::AclPattern, std::string_view>, std::size_t> rows;
  for (auto [id, acl] : acls.by_id()) {
    if (!filter.matches(*acl)) continue;
    const auto [at, is_new] = rows.try_emplace({acl->resource, acl->pattern, acl->name}, rows.size());
    if (is_new) {
      auto& resource = response.resources.emplace_back();
      resource.resource_type = static_cast<std::int8_t>(acl->resource);
      resource.resource_name = acl->name;
      resource.pattern_type = static_cast<std::int8_t>(acl->pattern);
    }
    auto& entry = response.resources[at->second].acls.emplace_back();
    entry.principal = acl->principal;
    entry.host = acl->host;
    entry.operation = static_cast<std::int8_t>(acl->operation);
    entry.permission_type = static_cast<std::int8_t>(acl->permission);
  }
  return response;
}

std::optional<protocol::CreateDelegationTokenResponse> deny_token_request(
    const protocol::CreateDelegationTokenRequest& request, const TokenClient& client) {
  ErrorCode error = ErrorCode::kDelegationTokenRequestNotAllowed;
  if (may_use_token_apis(client)) {
    const std::string owner = token_owner(request, client.principal);
    if (owner == client.principal || client.access.allows(AclOperation::kCreateTokens, AclResource::kUser, owner)) {
      return std::nullopt;
    }
    error = ErrorCode::kDelegationTokenAuthorizationFailed;
  }
  auto response = token_response(request, client.principal, error);
  response.issue_timestamp_ms = kNoTimestamp;
  response.expiry_timestamp_ms = kNoTimestamp;
  response.max_timestamp_ms = kNoTimestamp;
  return response;
}

std::optional<protocol::RenewDelegationTokenResponse> deny_token_request(
    const protocol::RenewDelegationTokenRequest& /*request*/, const TokenClient& client) {
  return deny_token_change<protocol::RenewDelegationTokenResponse>(client);
}

std::optional<protocol::ExpireDelegationTokenResponse> deny_token_request(
    const protocol::ExpireDelegationTokenRequest& /*request*/, const TokenClient& client) {
  return deny_token_change<protocol::ExpireDelegationTokenResponse>(client);
}

protocol::DescribeDelegationTokenResponse describe_tokens(const SecurityImage& image, std::string_view secret_key,
                                                          const protocol::DescribeDelegationTokenRequest& request,
                                                          const TokenClient& client) {
  protocol::DescribeDelegationTokenResponse response;
  if (!may_use_token_apis(client)) {
    response.error_code = number(ErrorCode::kDelegationTokenRequestNotAllowed);
  } else if (secret_key.empty()) {
    response.error_code = number(ErrorCode::kDelegationTokenAuthDisabled);
  } else {
    for (auto [id, token] : image.delegation_tokens) {
      if (may_describe(*token, client) && is_selected(*token, request)) {
        response.tokens.push_back(described(*token, secret_key));
      }
    }
  }
  return response;
}

}  // namespace dohle::metadata
