// The settings authorization.* of a cluster, and the rights that they and oidc.role.* give to a user. No I/O.
#pragma once

#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <console/config.h>
#include <security/grants.h>

namespace dohle::console {

// `settings` are the cluster's own over all of the console's. Fails with kInvalidConfig.
[[nodiscard]] Result<security::Grants> read_cluster_grants(PropertyMap settings, LoginKind login);
// `names` are the values of the roles claim with OpenID Connect, and otherwise the user's name.
[[nodiscard]] security::Rights rights_in(const ClusterConfig& cluster, const std::vector<std::string>& names);

}  // namespace dohle::console
