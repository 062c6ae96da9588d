// v3: ACLs.
#include <utility>
#include <vector>

#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <security/acl.h>

#include "api/cluster_queries.h"
#include "api/v3_resource.h"

namespace dohle::rest {
namespace {

using security::AclOperation;
using security::AclPattern;
using security::AclPermission;
using security::AclResource;

template <typename Filter>
Outcome<> fill_acl_filter(Filter& filter, const Json& query) {
  filter.resource_type_filter = acl_code<AclResource>(query, "resource_type");
  filter.resource_name_filter = scalar_text(query.member("resource_name"));
  filter.pattern_type_filter = acl_code<AclPattern>(query, "pattern_type");
  filter.principal_filter = scalar_text(query.member("principal"));
  filter.host_filter = scalar_text(query.member("host"));
  filter.operation = acl_code<AclOperation>(query, "operation");
  filter.permission_type = acl_code<AclPermission>(query, "permission");
  // A broker closes the connection of a request with an unknown value.
  if (filter.resource_type_filter * filter.pattern_type_filter * filter.operation * filter.permission_type != 0)
    return {};
  return reject(kBadRequest, "The resource_type, pattern_type, operation or permission is unknown");
}

Json acl_item(const auto& resource, const auto& entry) {
  return Json::object({{"resource_type", acl_name(static_cast<AclResource>(resource.resource_type))},
                       {"resource_name", resource.resource_name.get()},
                       {"pattern_type", acl_name(static_cast<AclPattern>(resource.pattern_type))},
                       {"principal", entry.principal.get()},
                       {"host", entry.host.get()},
                       {"operation", acl_name(static_cast<AclOperation>(entry.operation))},
                       {"permission", acl_name(static_cast<AclPermission>(entry.permission_type))}});
}

Items list_acls(const Call& call) {
  protocol::DescribeAclsRequest request;
  DOHLE_CO_TRY(fill_acl_filter(request, call.query));
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(*reply));
  std::vector<Json> items;
  for (const auto& resource : reply->resources) {
    for (const auto& entry : resource.acls) items.push_back(acl_item(resource, entry));
  }
  co_return items;
}

const Resource& acl_resource() {
  static const Resource acl{
      "KafkaAcl", each_item<list_acls>,
      "/acls?resource_type={resource_type}&resource_name={resource_name}&pattern_type={pattern_type}"
      "&principal={principal}&host={host}&operation={operation}&permission={permission}",
      "",
      R"("resource_type": "string", "resource_name": "string", "pattern_type": "string", "principal": "string",
      "host": "string", "operation": "string", "permission": "string")"};
  return acl;
}

Handled create_acls(Call& call) {
  protocol::CreateAclsRequest request;
  const bool is_batch = call.route.path.ends_with(":batch");
  for (const Json& given : is_batch ? call.body.member("data").items() : std::vector{call.body}) {
    auto& acl = request.creations.emplace_back();
    acl.resource_type = acl_code<AclResource>(given, "resource_type");
    acl.resource_name = given.text_of("resource_name");
    acl.resource_pattern_type = acl_code<AclPattern>(given, "pattern_type");
    acl.principal = given.text_of("principal");
    acl.host = given.text_of("host");
    acl.operation = acl_code<AclOperation>(given, "operation");
    acl.permission_type = acl_code<AclPermission>(given, "permission");
    const security::Acl checked{static_cast<AclResource>(acl.resource_type),
                                acl.resource_name.str(),
                                static_cast<AclPattern>(acl.resource_pattern_type),
                                acl.principal.str(),
                                acl.host.str(),
                                static_cast<AclOperation>(acl.operation),
                                static_cast<AclPermission>(acl.permission_type)};
    if (auto problem = checked.problem()) co_return reject(kBadRequest, std::move(*problem));
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  for (const auto& result : reply->results) DOHLE_CO_TRY(outcome_of(result));
  co_return Payload();
}

Handled delete_acls(Call& call) {
  protocol::DeleteAclsRequest request;
  DOHLE_CO_TRY(fill_acl_filter(request.filters.emplace_back(), call.query));
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  Json deleted = Json::array();
  for (const auto& result : reply->filter_results) {
    DOHLE_CO_TRY(outcome_of(result));
    for (const auto& acl : result.matching_acls) {
      DOHLE_CO_TRY(outcome_of(acl));
      deleted.add(resource_json(call, acl_resource(), acl_item(acl, acl)));
    }
  }
  co_return Json::object({{"data", std::move(deleted)}});
}

}  // namespace

RouteTable v3_acl_routes() {
  const Resource& acl = acl_resource();
  Route deletion = change_route("DELETE", "/acls", "api.v3.acls.delete", "Delete the ACLs that match", delete_acls, 200,
                                "", R"({"data": [)" + resource_shape(acl) + "]}");
  deletion.query = R"({"resource_type": "string", "resource_name?": "string", "pattern_type": "string",
      "principal?": "string", "host?": "string", "operation": "string", "permission": "string"})";
  return {
      list_route("/acls", "api.v3.acls.list", "Search ACLs", acl,
                 R"({"resource_type?": "string", "resource_name?": "string", "pattern_type?": "string",
                     "principal?": "string", "host?": "string", "operation?": "string", "permission?": "string"})"),
      change_route("POST", "/acls", "api.v3.acls.create", "Create an ACL", create_acls, 201, "{" + acl.members + "}"),
      change_route("POST", "/acls:batch", "api.v3.acls.batch-create", "Create several ACLs", create_acls, 204,
                   R"({"data": [{)" + acl.members + "}]}"),
      std::move(deletion)};
}

}  // namespace dohle::rest
