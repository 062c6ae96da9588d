// From the options of kafka-acls to access control entries.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <security/acl.h>

#include "cli/tool.h"

namespace dohle::app {

using security::acl_name;
using security::AclOperation;
using security::AclPattern;
using security::AclPermission;
using security::AclResource;

// What is protected, or a filter for it.
struct AclTarget {
  AclResource type = AclResource::kTopic;
  std::string name;
  AclPattern pattern = AclPattern::kLiteral;
  friend auto operator<=>(const AclTarget&, const AclTarget&) = default;
  // "ResourcePattern(resourceType=TOPIC, name=orders, patternType=LITERAL)"
  [[nodiscard]] std::string text() const;
};

struct AclEntry {
  std::string principal;
  std::string host;
  AclOperation operation = AclOperation::kAll;
  AclPermission permission = AclPermission::kAllow;
  friend auto operator<=>(const AclEntry&, const AclEntry&) = default;
  // "(principal=User:anna, host=*, operation=READ, permissionType=ALLOW)"
  [[nodiscard]] std::string text() const;
};

using Acls = std::map<AclTarget, std::set<AclEntry>>;

// Trims a principal such as "User:alice", and checks its form.
[[nodiscard]] Checked<std::string> parse_principal(std::string_view text);
[[nodiscard]] Checked<AclPattern> acl_pattern(const ParsedOptions& options);
// What the options name; it may be nothing.
[[nodiscard]] std::set<AclTarget> acl_targets(const ParsedOptions& options, AclPattern pattern);
// What is to be added or removed.
[[nodiscard]] Checked<Acls> acls_of(const ParsedOptions& options, AclPattern pattern);

}  // namespace dohle::app
