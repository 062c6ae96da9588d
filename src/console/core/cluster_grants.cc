#include "core/cluster_grants.h"

#include <algorithm>
#include <array>

#include <base/property_lists.h>

#include "core/oidc_rules.h"

namespace dohle::console {

Result<security::Grants> read_cluster_grants(PropertyMap settings, LoginKind login) {
  constexpr std::array kTypes{security::kTopicType, security::kGroupType, security::kSubjectType,
                              security::kConnectorType};
  // A cluster that has its own bootstrap.servers may be left out of `clusters`. Any other prefix is rejected.
  std::vector<std::string> clusters = list_items(setting_text(settings, "clusters", "local"));
  for (const auto& [key, value] : settings) {
    if (key.substr(key.find('.') + 1) == "bootstrap.servers") clusters.push_back(key.substr(0, key.find('.')));
  }
  std::erase_if(settings, [&clusters](const auto& entry) {
    const std::string prefix = entry.first.substr(0, entry.first.find('.'));
    return prefix != "authorization" && std::ranges::count(clusters, prefix) > 0;
  });
  DOHLE_ASSIGN(security::Grants grants, security::read_grants(settings, kTypes));
  for (security::Grant& grant : grants) {
    if (login == LoginKind::kOidc) std::ranges::transform(grant.members, grant.members.begin(), canonical_group_name);
  }
  if (grants.empty() || login != LoginKind::kNone) return grants;
  return fail(Errc::kInvalidConfig, "authorization.* needs a login: set password.file or oidc.issuer.url");
}

security::Rights rights_in(const ClusterConfig& cluster, const std::vector<std::string>& names) {
  const bool has_roles = cluster.login == LoginKind::kOidc || !cluster.grants.empty();
  security::Rights rights = security::granted_rights(cluster.grants, names);
  rights.permissions.push_back({has_roles ? role_for(cluster, names) : Role::kAdministrator});
  return rights;
}

}  // namespace dohle::console
