// Turns the route table into HTTP handlers: access, logins, validation, error responses and the audit log.
#pragma once

#include <string>
#include <vector>

#include <security/audit_log.h>

#include "api/call.h"

namespace dohle::rest {

// For the listener `url`, which outlives the routes. `audit_log` may be null.
[[nodiscard]] http::Routes make_routes(Proxy& proxy, const http::Url& url, security::AuditLog* audit_log);
// Whether the request's body is a stream of records.
[[nodiscard]] bool is_produce_stream(const http::Request& request);
// The names in the allowlist, the blocklist and the costs that match no route.
[[nodiscard]] std::vector<std::string> unknown_route_names(const AccessConfig& config);

}  // namespace dohle::rest
