// ACLs, SCRAM users and client quotas.
#include <algorithm>
#include <array>
#include <utility>

#include <apply/acl_pattern.h>
#include <base/ascii.h>
#include <base/trim.h>
#include <console/secrets.h>
#include <fmt/format.h>
#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_client_quotas_request.h>
#include <protocol/messages/describe_user_scram_credentials_request.h>
#include <security/acl.h>
#include <security/digest.h>
#include <security/ip_address.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "core/requests.h"

namespace dohle::console {
namespace {

using client::Answer;

// By their numbers on the wire.
constexpr std::int8_t kAny = 1;
constexpr std::array<std::string_view, 3> kMechanisms{"UNKNOWN", "SCRAM-SHA-256", "SCRAM-SHA-512"};

auto invalid_name(std::string_view name) {
  return bad_request(fmt::format("'{}' is not a valid type, operation, permission or mechanism.", name));
}

Answer<std::int8_t> mechanism_number(std::string_view name) {
  const auto* const found = std::find(kMechanisms.begin() + 1, kMechanisms.end(), name);
  if (found == kMechanisms.end()) return invalid_name(name);
  return static_cast<std::int8_t>(found - kMechanisms.begin());
}

// Rejects the names that are only for filters, and would match more than one ACL.
template <typename Enum>
Answer<std::int8_t> acl_number(std::string_view name) {
  for (std::int8_t number = kAny + 1; acl_name(Enum{number}) != "UNKNOWN"; ++number) {
    if (acl_name(Enum{number}) == name && name != "MATCH") return number;
  }
  return invalid_name(name);
}

Reply list_acls(Call& call) {
  protocol::DescribeAclsRequest request;
  request.resource_type_filter = request.pattern_type_filter = request.operation = request.permission_type = kAny;
  request.resource_name_filter = request.principal_filter = request.host_filter = std::nullopt;
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  const bool is_enabled = reply->error_code != protocol::number(protocol::ErrorCode::kSecurityDisabled);
  if (is_enabled) DOHLE_CO_TRY(outcome_of(*reply));
  Rows rows;
  for (const auto& resource : reply->resources) {
    for (const auto& acl : resource.acls) {
      rows.add(object({{"resourceType", acl_name(security::AclResource{resource.resource_type})},
                       {"resourceName", resource.resource_name.get()},
                       {"patternType", acl_name(security::AclPattern{resource.pattern_type})},
                       {"principal", acl.principal.get()},
                       {"host", acl.host.get()},
                       {"operation", acl_name(security::AclOperation{acl.operation})},
                       {"permission", acl_name(security::AclPermission{acl.permission_type})}}));
    }
  }
  co_return Body(rows.finish("acls", object({{"enabled", is_enabled}})));
}

Answer<protocol::CreateAclsRequest> read_acls(Call& call) {
  DOHLE_ASSIGN(const auto rows, read_array(call.body, "acls"));
  if (rows.empty()) return bad_request("acls is empty.");
  call.details = call.body.dump();
  protocol::CreateAclsRequest request;
  for (const Json& row : rows) {
    auto& acl = request.creations.emplace_back();
    DOHLE_ASSIGN(acl.resource_type, acl_number<security::AclResource>(row.text_of("resourceType")));
    DOHLE_ASSIGN(acl.resource_name, read_name(row, "resourceName"));
    DOHLE_ASSIGN(acl.resource_pattern_type, acl_number<security::AclPattern>(row.text_of("patternType")));
    DOHLE_ASSIGN(acl.principal, read_name(row, "principal"));
    DOHLE_ASSIGN(acl.host, read_name(row, "host"));
    DOHLE_ASSIGN(acl.operation, acl_number<security::AclOperation>(row.text_of("operation")));
    DOHLE_ASSIGN(acl.permission_type, acl_number<security::AclPermission>(row.text_of("permission")));
  }
  return request;
}

// Rejects an ACL that would match nothing.
Answer<> check_acl_spelling(const security::Acl& acl) {
  if (const auto checked = apply::check_acl_name(acl); !checked)
    return bad_request(fmt::format("'{}': {}", acl.name, checked.error().message));
  const auto [type, name] = security::split_principal(acl.principal);
  // The name of a certificate can have commas and asterisks.
  const bool is_pattern = name != security::kWildcard && name.contains('*') && !name.contains('=');
  const bool is_list = name.contains(',') && (name.contains("User:") || !name.contains('='));
  if (trimmed(type) != type || trimmed(name) != name || (type != "User" && ascii_lower(type) == "user") || is_pattern ||
      is_list) {
    return bad_request(fmt::format("'{}' matches nobody. Write one principal as User:name, or User:*.", acl.principal));
  }
  if (acl.host != security::kWildcard && !security::IpAddress::parse(acl.host) && !security::IpNetwork::parse(acl.host))
    return bad_request(fmt::format("'{}' matches no client. Write one IP address, a CIDR block or *.", acl.host));
  return {};
}

PreviewTask preview_acls(Call& call) {
  DOHLE_CO_ASSIGN(const auto given, read_acls(call));
  const bool is_deletion = call.request.route.ends_with("/delete");
  apply::DeclaredState declared;
  apply::Edit& edit = declared.edit.emplace();
  for (const auto& row : given.creations) {
    const security::Acl acl{security::AclResource{row.resource_type},
                            row.resource_name.str(),
                            security::AclPattern{row.resource_pattern_type},
                            row.principal.str(),
                            row.host.str(),
                            security::AclOperation{row.operation},
                            security::AclPermission{row.permission_type}};
    if (!is_deletion && call.is_reviewed()) DOHLE_CO_TRY(check_acl_spelling(acl));
    (is_deletion ? edit.removed_acls : declared.acls).insert(acl);
  }
  co_return co_await preview_edit(call, std::move(declared));
}

Reply create_acls(Call& call) {
  DOHLE_CO_ASSIGN(auto request, read_acls(call));
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  call.has_changed = std::ranges::any_of(reply->results, [](const auto& result) { return result.error_code == 0; });
  for (const auto& result : reply->results) DOHLE_CO_TRY(outcome_of(result));
  co_return Json::object();
}

Reply delete_acls(Call& call) {
  DOHLE_CO_ASSIGN(const auto given, read_acls(call));
  protocol::DeleteAclsRequest request;
  for (const auto& acl : given.creations) {
    request.filters.push_back({acl.resource_type, acl.resource_name, acl.resource_pattern_type, acl.principal, acl.host,
                               acl.operation, acl.permission_type});
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  call.has_changed =
      std::ranges::any_of(reply->filter_results, [](const auto& result) { return !result.matching_acls.empty(); });
  for (const auto& result : reply->filter_results) {
    DOHLE_CO_TRY(outcome_of(result));
    for (const auto& acl : result.matching_acls) DOHLE_CO_TRY(outcome_of(acl));
  }
  co_return Json::object();
}

Reply list_users(Call& call) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.users.emplace();  // means all, like null; Apache Kafka fails to respond when it denies a request with null
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(*reply));
  Rows rows;
  for (const auto& user : reply->results) {
    for (const auto& credential : user.credential_infos) {
      rows.add(object({{"user", user.user.get()},
                       {"mechanism", wire_name(kMechanisms, credential.mechanism)},
                       {"iterations", credential.iterations}}));
    }
  }
  co_return Body(rows.finish("users", Json::object()));
}

Reply alter_users(Call& call, protocol::AlterUserScramCredentialsRequest request) {
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  for (const auto& result : reply->results) DOHLE_CO_TRY(outcome_of(result));
  co_return Json::object();
}

runtime::Task<Answer<bool>> has_credential(Call& call, std::string user, std::int8_t mechanism) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.users.emplace().emplace_back().name = user;
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(*reply));
  for (const auto& result : reply->results) {
    if (result.error_code == protocol::number(protocol::ErrorCode::kResourceNotFound)) continue;
    DOHLE_CO_TRY(outcome_of(result));
    if (std::ranges::any_of(result.credential_infos, [&](const auto& one) { return one.mechanism == mechanism; }))
      co_return true;
  }
  co_return false;
}

// The planner is shown only this credential, so it leaves the user's other mechanism, ACLs and quotas alone. With
// `create`, the request either only creates the password or only replaces it.
PreviewTask preview_credential(Call& call) {
  const apply::Credential credential{call.parameter("user"), call.parameter("mechanism")};
  const std::string& user = credential.first;
  DOHLE_CO_ASSIGN(const std::int8_t mechanism, mechanism_number(credential.second));
  DOHLE_CO_ASSIGN(const bool exists, co_await has_credential(call, user, mechanism));
  apply::ObservedState observed;
  if (exists) observed.credentials.insert(credential);
  apply::DeclaredState declared;
  apply::Edit& edit = declared.edit.emplace();
  if (call.request.method == "DELETE") {
    edit.owners[apply::user_owner(user)] = apply::Edit::Intent::kDelete;
  } else if (exists && flag(call.body, "create")) {
    co_return client::failure(protocol::ErrorCode::kDuplicateResource,
                              fmt::format("The user {} exists already. Change its password instead.", user));
  } else if (!exists && has(call.body, "create") && !flag(call.body, "create")) {
    co_return client::failure(protocol::ErrorCode::kResourceNotFound,
                              fmt::format("The user {} no longer exists.", user));
  } else if (!exists && call.is_reviewed() && trimmed(user) != user) {
    co_return bad_request("The name of a user cannot begin or end with a space.");
  } else {
    declared.credentials.insert(credential);
    declared.passwords[user] = {.value = "", .is_generated = true};
  }
  co_return preview_of_plan(apply::make_plan(declared, observed, plan_options(call)));
}

Reply set_password(Call& call) {
  constexpr std::int64_t kMinIterations = 4'096;
  constexpr std::int64_t kMaxIterations = 16'384;
  protocol::AlterUserScramCredentialsRequest request;
  auto& user = request.upsertions.emplace_back();
  user.name = call.parameter("user");
  DOHLE_CO_ASSIGN(user.mechanism, mechanism_number(call.parameter("mechanism")));
  DOHLE_CO_ASSIGN(const std::string password, read_name(call.body, "password"));
  DOHLE_CO_TRY(reject_mask("password", password));
  DOHLE_CO_ASSIGN(const auto iterations,
                  read_integer(call.body, "iterations", kMinIterations, kMaxIterations, 2 * kMinIterations));
  user.iterations = static_cast<std::int32_t>(iterations);
  std::vector<std::uint8_t> salt;
  for (int part = 0; part < 3; ++part) append_be(salt, call.monitor.cluster().shard().random().next());
  const auto hash = user.mechanism == 1 ? security::HashAlgorithm::kSha256 : security::HashAlgorithm::kSha512;
  user.salted_password = Blob::copy_of(as_bytes(security::pbkdf2_of(hash, password, as_text(salt), user.iterations)));
  user.salt = std::move(salt);
  co_return co_await alter_users(call, std::move(request));
}

Reply delete_user(Call& call) {
  protocol::AlterUserScramCredentialsRequest request;
  request.deletions.emplace_back().name = call.parameter("user");
  DOHLE_CO_ASSIGN(request.deletions.back().mechanism, mechanism_number(call.parameter("mechanism")));
  co_return co_await alter_users(call, std::move(request));
}

// An entity is {"user": name, "client-id": name} or {"ip": address}, where null stands for the default.
Reply list_quotas(Call& call) {
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(protocol::DescribeClientQuotasRequest{}));
  DOHLE_CO_TRY(outcome_of(*reply));
  Rows rows;
  for (const auto& entry : reply->entries.value_or(decltype(reply->entries)::value_type{})) {
    Json entity = Json::object();
    for (const auto& part : entry.entity) entity.add(part.entity_type.str(), nullable(part.entity_name));
    Json values = Json::object();
    for (const auto& value : entry.values) values.add(value.key.str(), fmt::format("{}", value.value));
    rows.add(object({{"entity", std::move(entity)}, {"values", std::move(values)}}));
  }
  co_return Body(rows.finish("quotas", Json::object()));
}

// A value of null removes the quota.
Answer<apply::AlterQuotas> read_quotas(const Json& body) {
  if (!has(body, "entity") || !has(body, "values")) return bad_request("Give an entity and its values.");
  apply::AlterQuotas quotas;
  for (const auto& [type, name] : body.member("entity").members()) {
    quotas.entity[type] = std::nullopt;
    if (name.is_null()) continue;
    DOHLE_ASSIGN(quotas.entity[type], read_name(body.member("entity"), type));
  }
  for (const auto& [key, value] : body.member("values").members()) {
    const auto number = parse_number<double>(value.is_string() ? value.as_string() : value.dump());
    if (!number && !value.is_null()) return bad_request(fmt::format("{} must be a number.", key));
    quotas.changes[key] = number;
  }
  return quotas;
}

PreviewTask preview_quotas(Call& call) {
  DOHLE_CO_ASSIGN(const auto quotas, read_quotas(call.body));
  apply::DeclaredState declared;
  apply::Edit& edit = declared.edit.emplace();
  for (const auto& [key, value] : quotas.changes) {
    if (value) declared.quotas[{quotas.entity, key}] = *value;
    if (!value) edit.removed_quotas.emplace(quotas.entity, key);
  }
  co_return co_await preview_edit(call, std::move(declared));
}

Reply set_quotas(Call& call) {
  DOHLE_CO_ASSIGN(const auto quotas, read_quotas(call.body));
  call.details = call.body.dump();
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : quotas.entity) entry.entity.push_back({type, name});
  for (const auto& [key, value] : quotas.changes) entry.ops.push_back({key, value.value_or(0), !value});
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  for (const auto& result : reply->entries) DOHLE_CO_TRY(outcome_of(result));
  co_return Json::object();
}

}  // namespace

void add_security_routes(Api& api) {
  constexpr std::string_view kAcls = R"({"acls":[{"resourceType":"","resourceName":"","patternType":"",
                                                  "principal":"","host":"","operation":"","permission":""}]})";
  api.add("GET", "/acls", Effect::kReads, list_acls);
  api.add("POST", "/acls", preview_acls, create_acls, kAcls);
  api.add("POST", "/acls/delete", preview_acls, delete_acls, kAcls);
  api.add("GET", "/users", Effect::kReads, list_users);
  api.add("PUT", "/users/{user}/{mechanism}", preview_credential, set_password,
          R"({"password":"","iterations":0,"create":true})");
  api.add("DELETE", "/users/{user}/{mechanism}", preview_credential, delete_user);
  api.add("GET", "/quotas", Effect::kReads, list_quotas);
  api.add("PUT", "/quotas", preview_quotas, set_quotas, R"({"entity":{},"values":{}})");
}

}  // namespace dohle::console
