#include <controller/security/acl_control.h>

#include <set>
#include <utility>

#include <fmt/format.h>

#include <controller/core/controller_messages.h>
#include <image/security_records.h>
#include <metadata/error_responses.h>
#include <protocol/messages/remove_access_control_entry_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using MatchingAcl = protocol::DeleteAclsResponse::DeleteAclsMatchingAcl;

ApiError check_new_acl(const ControlView& view, const security::Acl& acl) {
  if (auto problem = acl.problem()) return {ErrorCode::kInvalidRequest, std::move(*problem)};
  if (acl.host.contains('/') && !view.version().has_cidr_acls()) {
    return {ErrorCode::kUnsupportedVersion, "A CIDR block as host needs metadata.version 4.4-IV1 or later."};
  }
  return {};
}

std::unexpected<ApiError> too_many_acls(ErrorCode code) {
  return reject(code, fmt::format("One request may change at most {} ACLs.", kMaxRecordsPerBatch));
}

}  // namespace

Decided<protocol::CreateAclsResponse> create_acls(const ControlView& view, const protocol::CreateAclsRequest& request,
                                                  runtime::Random& random) {
  Decision<protocol::CreateAclsResponse> decision;
  std::set<security::Acl> created;
  for (const auto& creation : request.creations) {
    const security::Acl acl = acl_of(creation, creation.resource_pattern_type);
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
      result.matching_acls.push_back(with_acl(MatchingAcl{.error_message = std::nullopt}, *acl));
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
