// Plans the changes of SCRAM credentials, ACLs and quotas. No I/O.
#pragma once

#include "planning/planner.h"

namespace dohle::apply {

void plan_access(Planner& planner);

// "ACL ALLOW READ on TOPIC prefix shop."
[[nodiscard]] std::string acl_text(const security::Acl& acl);

}  // namespace dohle::apply
