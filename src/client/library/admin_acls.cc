// The ACL calls of Admin.
#include <dohle/admin.h>

#include <algorithm>
#include <utility>

#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/describe_acls_request.h>

#include "own_admin.h"

namespace dohle::v1 {

using client::outcome_of;
using detail::OwnAdmin;

namespace {

template <typename Wire>
void set_acl_filter(Wire& wire, const AclFilter& filter) {
  wire.resource_type_filter = std::to_underlying(filter.resource);
  wire.resource_name_filter = filter.name;
  wire.pattern_type_filter = std::to_underlying(filter.pattern);
  wire.principal_filter = filter.principal;
  wire.host_filter = filter.host;
  wire.operation = std::to_underlying(filter.operation);
  wire.permission_type = std::to_underlying(filter.permission);
}

template <typename WireResource, typename WireEntry>
Acl public_acl(const WireResource& resource, const WireEntry& entry) {
  return {.resource = static_cast<AclResource>(resource.resource_type),
          .name = resource.resource_name.str(),
          .pattern = static_cast<AclPattern>(resource.pattern_type),
          .principal = entry.principal.str(),
          .host = entry.host.str(),
          .operation = static_cast<AclOperation>(entry.operation),
          .permission = static_cast<AclPermission>(entry.permission_type)};
}

Error acl_result_mismatch() { return {ErrorCode::kUnknownServerError, "The response has the wrong number of results"}; }

}  // namespace

Future<Each<Acl>> Admin::create_acls(std::vector<Acl> acls) {
  OwnAdmin& own = co_await core_->enter();
  protocol::CreateAclsRequest request;
  for (const Acl& acl : acls) {
    auto& creation = request.creations.emplace_back();
    creation.resource_type = std::to_underlying(acl.resource);
    creation.resource_name = acl.name;
    creation.resource_pattern_type = std::to_underlying(acl.pattern);
    creation.principal = acl.principal;
    creation.host = acl.host;
    creation.operation = std::to_underlying(acl.operation);
    creation.permission_type = std::to_underlying(acl.permission);
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().call(std::move(request)));
  const auto& results = reply->results;
  if (results.size() != acls.size()) co_return acl_result_mismatch();
  Each<Acl> out;
  for (std::size_t i = 0; i < acls.size(); ++i) out.emplace(acls[i], detail::result_of(outcome_of(results[i])));
  co_return out;
}

Future<std::vector<Acl>> Admin::describe_acls(AclFilter filter) {
  OwnAdmin& own = co_await core_->enter();
  protocol::DescribeAclsRequest request;
  set_acl_filter(request, filter);
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(reply.body));
  std::vector<Acl> out;
  for (const auto& resource : reply->resources) {
    for (const auto& entry : resource.acls) out.push_back(public_acl(resource, entry));
  }
  std::ranges::sort(out);
  co_return out;
}

Future<std::vector<Acl>> Admin::delete_acls(AclFilter filter) {
  OwnAdmin& own = co_await core_->enter();
  protocol::DeleteAclsRequest request;
  set_acl_filter(request.filters.emplace_back(), filter);
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().call(std::move(request)));
  if (reply->filter_results.size() != 1) co_return acl_result_mismatch();
  const auto& result = reply->filter_results.front();
  DOHLE_CO_TRY(outcome_of(result));
  std::vector<Acl> out;
  for (const auto& acl : result.matching_acls) {
    DOHLE_CO_TRY(outcome_of(acl));
    out.push_back(public_acl(acl, acl));
  }
  std::ranges::sort(out);
  co_return out;
}

}  // namespace dohle::v1
