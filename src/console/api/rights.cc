#include "api/rights.h"

#include <algorithm>
#include <array>
#include <string>

#include "monitor/snapshot.h"

namespace dohle::console {
namespace {

// None of these deletes a topic, a schema or a connector, or changes security or a broker. Editing a connector runs
// code with the worker's credentials.
constexpr auto kOperatorRoutes = std::to_array<std::string_view>({
    "POST /topics",
    "POST /topics/{topic}/partitions",
    "PATCH /topics/{topic}/configs",
    "POST /topics/{topic}/records",
    "POST /topics/{topic}/records/{partition}/{offset}/resend",
    "DELETE /groups/{group}",
    "PUT /groups/{group}/offsets",
    "POST /groups/{group}/offsets/delete",
    "PATCH /groups/{group}/configs",
    "PUT /groups/{group}/mark",
    "POST /reassignments",
    "POST /reassignments/cancel",
    "POST /leader-elections",
    "PUT /connect/connectors/{name}/pause",
    "PUT /connect/connectors/{name}/resume",
    "PUT /connect/connectors/{name}/stop",
    "POST /connect/connectors/{name}/restart",
    "POST /connect/connectors/{name}/tasks/{task}/restart",
    "POST /registry/subjects/{subject}/versions",
});

struct Right {
  std::string_view name;
  bool has_role;
  bool is_allowed;  // by the ACLs
};

}  // namespace

Role required_role(std::string_view method, std::string_view path, Effect effect) {
  if (effect == Effect::kReads) return Role::kViewer;
  const std::string route = std::string(method) + ' ' + std::string(path);
  return std::ranges::count(kOperatorRoutes, route) > 0 ? Role::kOperator : Role::kAdministrator;
}

std::vector<std::string_view> rights_of(const ClusterConfig& cluster, Roles roles, AllowedOperations allowed) {
  using enum AclOperation;
  using enum Role;
  const bool may_alter = includes(allowed.cluster, kAlter);
  const bool may_alter_services = may_alter || !cluster.has_kafka_login;
  // Without Describe the cluster does not say what it allows. AlterConfigs does not imply Describe; Alter does.
  const bool may_configure = includes(allowed.cluster, kAlterConfigs) || !includes(allowed.cluster, kDescribe);
  const auto rights = std::to_array<Right>({
      {"operate", roles.topic >= kOperator, true},
      {"administer", roles.cluster >= kAdministrator, may_alter},
      {"createTopics", roles.topic >= kOperator,
       includes(allowed.cluster, kCreate) || includes(allowed.topic, kCreate)},
      {"addPartitions", roles.topic >= kOperator, includes(allowed.topic, kAlter)},
      {"configureTopics", roles.topic >= kOperator, includes(allowed.topic, kAlterConfigs)},
      {"deleteTopics", roles.topic >= kAdministrator, includes(allowed.topic, kDelete)},
      {"produce", roles.topic >= kOperator, includes(allowed.topic, kWrite)},
      {"resetOffsets", roles.group >= kOperator, includes(allowed.group, kRead)},
      {"deleteGroups", roles.group >= kOperator, includes(allowed.group, kDelete)},
      {"configureGroups", roles.group >= kOperator, includes(allowed.group, kAlterConfigs)},
      {"configureCluster", roles.cluster >= kAdministrator, may_configure},
      {"reassign", roles.cluster >= kOperator, may_alter},
      {"operateServices", roles.service >= kOperator, may_alter_services},
      {"administerServices", roles.service >= kAdministrator, may_alter_services},
  });
  std::vector<std::string_view> names;
  for (const Right& right : rights) {
    if (!cluster.is_read_only && right.has_role && right.is_allowed) names.push_back(right.name);
  }
  return names;
}

}  // namespace dohle::console
