// The REST face: Confluent's paths over a Service.
#pragma once

#include <http/server.h>
#include <security/rest_audit.h>

#include "service.h"

namespace dohle::registry {

// `service` and `access` outlive the routes.
[[nodiscard]] http::Routes make_routes(Service& service, const security::RestAccess& access, std::string version);

}  // namespace dohle::registry
