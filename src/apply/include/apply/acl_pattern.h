// ACLs as people type them. No I/O.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>
#include <security/acl.h>

namespace dohle::apply {

// `rule` is OPERATION:TYPE:NAME or OPERATION:cluster, with the terms of the files in any case. A final * makes the name
// a prefix. Fails for a name that would match nothing, such as a list.
[[nodiscard]] Result<security::Acl> parse_acl_rule(std::string_view rule, std::string principal,
                                                   security::AclPermission permission);

// Fails for a resource name that would match nothing, such as a list.
[[nodiscard]] Result<> check_acl_name(const security::Acl& acl);

}  // namespace dohle::apply
