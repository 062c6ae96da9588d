// The audit events of requests, in the form of a broker's events for the same changes.
#pragma once

#include <security/audit_log.h>

#include "api/call.h"

namespace dohle::rest {

// Records each change of v3 administration whatever its status, and any other request that was denied.
void audit_call(security::AuditLog& log, const Call& call, const Payload& response);

}  // namespace dohle::rest
