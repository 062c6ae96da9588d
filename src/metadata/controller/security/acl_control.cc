#include <controller/security/acl_control.h>

#include <set>
#include <utility>

#include <fmt/format.h>

#include <image/security_records.h>
#include <metadata/error_responses.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_acls_response.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/delete_acls_response.h>
#include <protocol/messages/remove_access_control_entry_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

security::Acl acl_of(const protocol::CreateAclsRequest::AclCreation& creation) {
  return {.resource = static_cast<security::AclResource>(creation.resource_type),
          .name = creation.resource_name.str(),
          .pattern = static_cast<security::AclPattern>(creation.resource_pattern_type),
          .principal = creation.principal.str(),
          .host = creation.host.str(),
          .operation = static_cast<security::AclOperation>(creation.operation),
          .permission = static_cast<security::AclPermission>(creation.permission_type)};
}

ApiError check_new_acl(const ControlView& view, const security::Acl& acl) {
  if (auto problem = acl.problem()) return {ErrorCode::kInvalidRequest, std::move(*problem)};
  if (acl.host.contains('/') && !view.version().has_cidr_acls()) {
    return {ErrorCode::kUnsupportedVersion, "A CIDR block as host needs metadata.version 4.4-IV1 or later."};
  }
  return {};
}

protocol::DeleteAclsResponse::DeleteAclsMatchingAcl deleted_row(const security::Acl& acl) {
  protocol::DeleteAclsResponse::DeleteAclsMatchingAcl row;
  row.error_message.reset();
  row.resource_type = static_cast<std::int8_t>(acl.resource);
  row.resource_name = acl.name;
  row.pattern_type = static_cast<std::int8_t>(acl.pattern);
  row.principal = acl.principal;
  row.host = acl.host;
  row.operation = static_cast<std::int8_t>(acl.operation);
  row.permission_type = static_cast<std::int8_t>(acl.permission);
  return row;
}

std::unexpected<ApiError> too_many_acls(ErrorCode code) {
  return std::unexpected(ApiError(code, fmt::format("One request may change at most {} ACLs.", kMaxRecordsPerBatch)));
}

}  // namespace

Decided<protocol::CreateAclsResponse> create_acls(const ControlView& view, const protocol::CreateAclsRequest& request,
                                                  runtime::Random& random) {
  Decision<protocol::CreateAclsResponse> decision;
  std::set<security::Acl> created;
  for (const auto& creation : request.creations) {
    const security::Acl acl = acl_of(creation);
    auto& result = decision.response.results.emplace_back();
    if (const ApiError error = check_new_acl(view, acl); error.failed()) {
      set_error(result, error);
    } else if (!view.image.security().acls.contains(acl) && created.insert(acl).second) {
      decision.records.add(to_record(random.uuid(), acl), 0);
    }
    if (created.size() > kMaxRecordsPerBatch) return too_many_acls(ErrorCode::kPolicyViolation);
  }
  return decision;
}

Decided<protocol::DeleteAclsResponse> delete_acls(const ControlView& view, const protocol::DeleteAclsRequest& request) {
  Decision<protocol::DeleteAclsResponse> decision;
  std::set<Uuid> deleted;
  for (const auto& wire : request.filters) {
    const security::AclFilter filter = acl_filter_of(wire);
    auto& result = decision.response.filter_results.emplace_back();
    result.error_message.reset();
    if (filter.has_unknown_value()) {
      set_error(result, {ErrorCode::kInvalidRequest, "The filter has an unknown type, operation or permission."});
      continue;
    }
    for (auto [id, acl] : view.image.security().acls.by_id()) {
      if (!filter.matches(*acl)) continue;
      result.matching_acls.push_back(deleted_row(*acl));
      deleted.insert(id);
    }
    if (deleted.size() > kMaxRecordsPerBatch) return too_many_acls(ErrorCode::kInvalidRequest);
  }
  for (const Uuid& id : deleted) {
    protocol::RemoveAccessControlEntryRecord record;
    record.id = id;
    decision.records.add(record, 0);
  }
  return decision;
}

}  // namespace dohle::metadata
