// What a request to the REST API does with which resources, for authorization and the audit log. No I/O.
#pragma once

#include <base/json.h>
#include <http/message.h>
#include <security/grants.h>

namespace dohle::connect {

// `request` has been routed. `response` is the body of its successful response, and otherwise null. A route that is
// not known here needs a role for everything.
[[nodiscard]] security::ResourceUses request_uses(const http::Request& request, const Json* response);
[[nodiscard]] bool is_changing_request(const http::Request& request);

}  // namespace dohle::connect
