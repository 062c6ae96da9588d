// Decides CreateAcls and DeleteAcls (KIP-801). Sans-I/O.
#pragma once

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>
#include <metadata/controller_channel.h>
#include <runtime/random.h>
#include <security/acl.h>

namespace dohle::metadata {

// The filter of a DescribeAcls request, or one of a DeleteAcls request.
template <typename Wire>
[[nodiscard]] security::AclFilter acl_filter_of(const Wire& wire) {
  const auto optional = [](const auto& text) { return text ? std::optional(text->str()) : std::nullopt; };
  return {.resource = static_cast<security::AclResource>(wire.resource_type_filter),
          .name = optional(wire.resource_name_filter),
          .pattern = static_cast<security::AclPattern>(wire.pattern_type_filter),
          .principal = optional(wire.principal_filter),
          .host = optional(wire.host_filter),
          .operation = static_cast<security::AclOperation>(wire.operation),
          .permission = static_cast<security::AclPermission>(wire.permission_type)};
}

// Each entry succeeds or fails alone. Creating an entry that exists succeeds and changes nothing.
[[nodiscard]] Decided<protocol::CreateAclsResponse> create_acls(const ControlView& view,
                                                                const protocol::CreateAclsRequest& request,
                                                                runtime::Random& random);
[[nodiscard]] Decided<protocol::DeleteAclsResponse> delete_acls(const ControlView& view,
                                                                const protocol::DeleteAclsRequest& request);

}  // namespace dohle::metadata
