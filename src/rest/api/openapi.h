// Generates the OpenAPI 3.0 description from the route table. No I/O.
#pragma once

#include <string>

#include "api/call.h"

namespace dohle::rest {

[[nodiscard]] Json openapi_description(const RouteTable& routes, const std::string& server_url);

}  // namespace dohle::rest
