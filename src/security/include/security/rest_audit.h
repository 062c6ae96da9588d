// Audit events of the HTTP servers: Connect, the registry, the console and metrics.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include <http/server_security.h>
#include <security/audit_log.h>
#include <security/grants.h>

namespace dohle::security {

// Records logins, and rejections by the server itself. Null if `log` is; `log` must outlive the server.
[[nodiscard]] std::shared_ptr<http::AccessObserver> rest_audit(AuditLog* log);

struct RestOutcome {
  AuditCategory category = AuditCategory::kChange;
  int status = 0;
  std::string_view user = {};  // empty: that of the request
  bool is_partial = false;     // it failed after a part of it took effect
};

// Records one event for each of `uses` that has details or is denied, or for the path if there is no use. The route's
// other parameters, and query parameters that are true or false, are added to the details.
void record_rest_request(AuditLog& log, const http::Request& request, const RestOutcome& outcome,
                         std::span<const ResourceUse> uses = {});

// The authorization and the audit log of a REST API whose users are those of its HTTP server.
struct RestAccess {
  Grants grants;                  // empty: every request is allowed
  AuditLog* audit_log = nullptr;  // outlives the server

  [[nodiscard]] Rights rights_of(const http::Request& request) const;
  // Records a change whatever its status, and another request only if it was denied.
  void record(const http::Request& request, bool is_change, int status, std::span<const ResourceUse> uses) const;
};

}  // namespace dohle::security
