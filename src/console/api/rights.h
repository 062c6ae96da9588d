// What a user may do: the role that each route requires, and the rights by which the page shows its buttons. No I/O.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <console/config.h>

namespace dohle::console {

enum class Effect : std::uint8_t { kReads, kChanges };

// `path` is as in Api::add(). A change that is not known to be an operator's work requires an administrator.
[[nodiscard]] Role required_role(std::string_view method, std::string_view path, Effect effect);

// The ACL operations that a cluster allows, as Kafka's bit fields.
struct AllowedOperations {
  static constexpr std::int32_t kAll = -1;
  std::int32_t cluster = kAll;
  std::int32_t topic = kAll;
  std::int32_t group = kAll;
};

// The user's roles for what a screen shows.
struct Roles {
  Role cluster = Role::kNone;
  Role topic = cluster;
  Role group = cluster;
  Role service = cluster;  // for a subject or a connector
};

// The names of the rights; web/openapi.yaml lists them.
[[nodiscard]] std::vector<std::string_view> rights_of(const ClusterConfig& cluster, Roles roles,
                                                      AllowedOperations allowed);

}  // namespace dohle::console
