// What a request to the API does with which resources, for authorization and the audit log. No I/O.
#pragma once

#include <string>

#include <base/json.h>
#include <http/message.h>
#include <security/grants.h>

#include "api/rights.h"

namespace dohle::console {

// `request` has been routed, and `body` has the route's shape. `result` is null unless the request has taken effect;
// see Call::result. A route that is not known here needs its role for everything.
[[nodiscard]] security::ResourceUses request_uses(const http::Request& request, Effect effect, const Json& body,
                                                  const Json* result);

// The full name of a reference or an alias of `subject`: without ":.context:", it is in the context of `subject`.
[[nodiscard]] std::string qualified_subject(const std::string& name, const std::string& subject);

// Whether the value is known not to be a secret.
[[nodiscard]] bool is_public_broker_setting(const std::string& name, const Json& value);

}  // namespace dohle::console
