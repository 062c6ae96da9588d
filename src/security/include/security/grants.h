// Authorization in the REST APIs and the console: the settings authorization.*, and what they allow a user. No I/O.
// docs/TEAMS.md is the manual.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <base/properties.h>
#include <base/result.h>

namespace dohle::security {

// Each includes the ones before it.
enum class Role : std::uint8_t { kNone, kViewer, kOperator, kAdministrator };
// "viewer"; empty for kNone.
[[nodiscard]] std::string_view to_string(Role role);

// The resource types that a grant can name. Any other type, such as "BROKER", needs a grant for everything.
inline constexpr std::string_view kTopicType = "TOPIC";
inline constexpr std::string_view kGroupType = "GROUP";
inline constexpr std::string_view kSubjectType = "SUBJECT";
inline constexpr std::string_view kConnectorType = "CONNECTOR";
inline constexpr std::string_view kClusterType = "CLUSTER";

// What a request does with one resource. Authorization and the audit log both work from a list of these.
struct ResourceUse {
  enum class Scope : std::uint8_t {
    kName,
    kPrefix,  // all resources whose names begin with `name`
    kAny,     // any one resource of the type; with kClusterType, of any type
  };
  std::string_view type;  // a constant
  std::string name;
  Role role = Role::kViewer;  // the one that it needs
  Scope scope = Scope::kName;
  // An object if the request is about this resource; it says what changes, and holds no secret. Null for a resource
  // that the request only depends on, which is audited only if it is denied.
  Json details = {};
  bool is_denied = false;
};
using ResourceUses = std::vector<ResourceUse>;

// A role on the resources that match a literal name or a prefix, as in Kafka's ACLs.
struct Permission {
  Role role = Role::kNone;
  std::string_view type = {};  // a constant; empty for everything
  std::string name = {};
  bool is_prefix = true;
};

// What one user may do.
struct Rights {
  std::vector<Permission> permissions;

  [[nodiscard]] static Rights everywhere(Role role) { return {{Permission{role}}}; }
  [[nodiscard]] Role role_on(std::string_view type, std::string_view name,
                             ResourceUse::Scope scope = ResourceUse::Scope::kName) const;
  [[nodiscard]] bool may_see(std::string_view type, std::string_view name) const {
    return role_on(type, name) != Role::kNone;
  }
  [[nodiscard]] Role highest_role() const { return role_on(kClusterType, {}, ResourceUse::Scope::kAny); }
  // Whether some resources are hidden from the user.
  [[nodiscard]] bool is_limited() const { return !may_see(kClusterType, {}); }
  // Marks the uses that are denied. The error's message says what the first one needs.
  [[nodiscard]] Result<> check(std::span<ResourceUse> uses) const;
};

// The settings authorization.NAME.*.
struct Grant {
  std::vector<std::string> members;  // "*" is every user who has logged in
  std::vector<Permission> permissions;
};
using Grants = std::vector<Grant>;

// Whether `key` is a setting of a grant, or looks like a misspelt one.
[[nodiscard]] bool is_grant_setting(std::string_view key);
// `types` are the resource types of the server. Fails with kInvalidConfig for a setting that would have no effect.
[[nodiscard]] Result<Grants> read_grants(const PropertyMap& settings, std::span<const std::string_view> types);
// `names` are the user's name, or the user's groups.
[[nodiscard]] Rights granted_rights(const Grants& grants, std::span<const std::string> names);

}  // namespace dohle::security
