#include "connectors/mirror/preserving/acl_copies.h"

#include <algorithm>
#include <utility>

#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_acls_response.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_acls_response.h>

namespace dohle::connect::mirror {
namespace {

using security::Acl;
using security::AclOperation;
using security::AclPattern;
using security::AclPermission;
using security::AclResource;

bool is_acl_pattern(const Acl& acl) { return acl.pattern == AclPattern::kPrefixed || acl.name == security::kWildcard; }

void add_topic_acl(const Acl& acl, const AclScope& scope, std::set<Acl>& out) {
  // The first is a mirror's own right. The second freezes a topic for a migration, and would stop the mirror too.
  if (acl.operation == AclOperation::kClusterAction) return;
  if (acl.operation == AclOperation::kWrite && acl.permission == AclPermission::kDeny &&
      acl.principal == security::kWildcardPrincipal) {
    return;
  }
  if (!is_acl_pattern(acl)) {
    if (scope.copied_topics.contains(acl.name)) out.insert(acl);
    return;
  }
  const bool is_prefix = acl.pattern == AclPattern::kPrefixed;
  const auto matches = [&](const std::string& topic) { return !is_prefix || topic.starts_with(acl.name); };
  const bool keeps_pattern = is_prefix && std::ranges::none_of(scope.other_topics, matches);
  for (const std::string& topic : scope.copied_topics) {
    if (!matches(topic)) continue;
    Acl copy = acl;
    if (!keeps_pattern) std::tie(copy.name, copy.pattern) = std::pair(topic, AclPattern::kLiteral);
    out.insert(std::move(copy));
  }
}

runtime::Task<client::Answer<std::vector<Acl>>> list_all_acls(client::Admin& admin) {
  constexpr std::int8_t kAnyValue = 1;
  DOHLE_CO_ASSIGN(const auto listed,
                  co_await admin.call(protocol::DescribeAclsRequest{kAnyValue, std::nullopt, kAnyValue, std::nullopt,
                                                                    std::nullopt, kAnyValue, kAnyValue}));
  if (listed->error_code != 0) {
    co_return client::failure(listed->error_code, listed->error_message ? listed->error_message->str() : "");
  }
  std::vector<Acl> acls;
  for (const auto& resource : listed->resources) {
    for (const auto& acl : resource.acls) {
      acls.push_back({static_cast<AclResource>(resource.resource_type), resource.resource_name.str(),
                      static_cast<AclPattern>(resource.pattern_type), acl.principal.str(), acl.host.str(),
                      static_cast<AclOperation>(acl.operation), static_cast<AclPermission>(acl.permission_type)});
    }
  }
  co_return acls;
}

}  // namespace

std::set<Acl> acls_to_copy(const std::vector<Acl>& originals, const AclScope& scope) {
  std::set<Acl> out;
  for (const Acl& acl : originals) {
    if (acl.resource == AclResource::kTopic) add_topic_acl(acl, scope, out);
    if (acl.resource != AclResource::kGroup) continue;
    // A pattern that denies may apply to a copied group, whatever the filter says of the pattern's own text.
    if (scope.copies_group(acl.name) || (is_acl_pattern(acl) && acl.permission == AclPermission::kDeny))
      out.insert(acl);
  }
  return out;
}

runtime::Task<client::Answer<>> copy_acls_with_patterns(client::Admin& source, client::Admin& target, AclScope scope) {
  const auto originals = co_await list_all_acls(source);
  if (!originals && originals.error().code == protocol::ErrorCode::kSecurityDisabled) co_return client::Answer<>{};
  DOHLE_CO_TRY(originals);
  std::set<Acl> missing = acls_to_copy(*originals, scope);
  if (missing.empty()) co_return client::Answer<>{};
  DOHLE_CO_ASSIGN(const std::vector<Acl> present, co_await list_all_acls(target));
  for (const Acl& acl : present) missing.erase(acl);
  if (missing.empty()) co_return client::Answer<>{};
  protocol::CreateAclsRequest request;
  for (const Acl& acl : missing) {
    request.creations.push_back({std::to_underlying(acl.resource), acl.name, std::to_underlying(acl.pattern),
                                 acl.principal, acl.host, std::to_underlying(acl.operation),
                                 std::to_underlying(acl.permission)});
  }
  DOHLE_CO_ASSIGN(const auto created, co_await target.call(std::move(request)));
  for (const auto& result : created->results) {
    if (result.error_code == 0) continue;
    co_return client::failure(result.error_code, result.error_message ? result.error_message->str() : "");
  }
  co_return client::Answer<>{};
}

}  // namespace dohle::connect::mirror
