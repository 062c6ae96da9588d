// ACLs and delegation tokens as the metadata log stores them.
#pragma once

#include <metadata/image.h>
#include <protocol/messages/access_control_entry_record.h>
#include <protocol/messages/delegation_token_record.h>

namespace dohle::metadata {

// From and to the fields of an ACL in a record, a request or a response.
[[nodiscard]] security::Acl acl_of(const auto& wire, std::int8_t pattern_type) {
  return {.resource = static_cast<security::AclResource>(wire.resource_type),
          .name = wire.resource_name.str(),
          .pattern = static_cast<security::AclPattern>(pattern_type),
          .principal = wire.principal.str(),
          .host = wire.host.str(),
          .operation = static_cast<security::AclOperation>(wire.operation),
          .permission = static_cast<security::AclPermission>(wire.permission_type)};
}

[[nodiscard]] auto with_acl(auto wire, const security::Acl& acl) {
  wire.resource_type = static_cast<std::int8_t>(acl.resource);
  wire.resource_name = acl.name;
  wire.pattern_type = static_cast<std::int8_t>(acl.pattern);
  wire.principal = acl.principal;
  wire.host = acl.host;
  wire.operation = static_cast<std::int8_t>(acl.operation);
  wire.permission_type = static_cast<std::int8_t>(acl.permission);
  return wire;
}

[[nodiscard]] protocol::AccessControlEntryRecord to_record(const Uuid& id, const security::Acl& acl);

[[nodiscard]] DelegationToken from_record(const protocol::DelegationTokenRecord& record);
[[nodiscard]] protocol::DelegationTokenRecord to_record(const DelegationToken& token);

}  // namespace dohle::metadata
