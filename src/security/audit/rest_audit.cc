#include <security/rest_audit.h>

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include <base/ascii.h>

namespace dohle::security {
namespace {

AuditOutcome outcome_of_status(int status) {
  if (status < 400) return AuditOutcome::kSuccess;
  if (status == 401 || status == 403) return AuditOutcome::kDenied;
  return status < 500 ? AuditOutcome::kFailure : AuditOutcome::kUnknown;
}

std::string rest_principal(std::string_view user) {
  return user.empty() ? "User:ANONYMOUS" : fmt::format("User:{}", user);
}

// Any other value could be a secret.
void add_query_flags(std::string_view query, Json& details) {
  constexpr std::size_t kMaxDetails = 32;
  while (!query.empty() && details.members().size() < kMaxDetails) {
    const std::string_view item = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(item.size() + 1, query.size()));
    const std::string_view name = item.substr(0, item.find('='));
    const std::string value = ascii_lower(item.substr(name.size()));
    if ((value == "=true" || value == "=false") && details.find(name) == nullptr) {
      details.add(std::string(name), value == "=true");
    }
  }
}

class RestAudit final : public http::AccessObserver {
 public:
  explicit RestAudit(AuditLog& log) : log_(log) {}

  void on_login(const http::Login& login) override {
    const std::string principal = login.user.empty() ? "" : rest_principal(login.user);
    log_.record({.category = AuditCategory::kLogin,
                 .action = "Login",
                 .outcome = login.failure.empty() ? AuditOutcome::kSuccess : AuditOutcome::kFailure,
                 .caller = {.principal = principal, .address = login.address},
                 .error = login.failure,
                 .details = Json::object({{"mechanism", login.mechanism}})});
  }

  void on_response(const http::Request& request, int status) override {
    if (request.route.empty() && (status == 401 || status == 403))
      record_rest_request(log_, request, {AuditCategory::kDenial, status});
  }

 private:
  AuditLog& log_;
};

void record_resource_use(AuditLog& log, const http::Request& request, const RestOutcome& outcome,
                         const ResourceUse& use) {
  Json details = use.details.is_null() ? Json::object() : use.details;
  if (use.is_denied) details.add("required_role", to_string(use.role));
  if (outcome.is_partial) details.add("partial", true);
  std::string_view cluster;
  for (const auto& [name, value] : request.parameters) {
    if (name == "cluster") cluster = value;
    const bool names_resource = value == use.name && (name == "name" || ascii_upper(name) == use.type);
    if (!names_resource && details.find(name) == nullptr) details.add(name, value);
  }
  add_query_flags(request.query, details);
  const std::string action = request.route.empty() ? request.method : request.method + " " + request.route;
  const std::string principal = rest_principal(outcome.user.empty() ? request.user : outcome.user);
  const std::string name = use.scope == ResourceUse::Scope::kPrefix ? use.name + "*" : use.name;
  const std::string error = outcome.status < 400 ? "" : fmt::format("HTTP {}", outcome.status);
  log.record({.category = outcome.category,
              .action = action,
              .outcome = outcome.is_partial ? AuditOutcome::kUnknown : outcome_of_status(outcome.status),
              .caller = {.principal = principal, .address = request.peer_host},
              .resource_type = use.type,
              .resource_name = name,
              .error = error,
              .details = std::move(details),
              .cluster = cluster});
}

// For a request that was rejected before its resources were determined.
ResourceUse resource_in_path(const http::Request& request) {
  for (const std::string_view type : {kSubjectType, kTopicType, kGroupType}) {
    const auto found = request.parameters.find(ascii_lower(type));
    if (found != request.parameters.end()) return {type, found->second};
  }
  return {"PATH", request.path};
}

}  // namespace

std::shared_ptr<http::AccessObserver> rest_audit(AuditLog* log) {
  return log == nullptr ? nullptr : std::make_shared<RestAudit>(*log);
}

void record_rest_request(AuditLog& log, const http::Request& request, const RestOutcome& outcome,
                         std::span<const ResourceUse> uses) {
  if (uses.empty()) record_resource_use(log, request, outcome, resource_in_path(request));
  for (const ResourceUse& use : uses) {
    if (use.is_denied || !use.details.is_null()) record_resource_use(log, request, outcome, use);
  }
}

Rights RestAccess::rights_of(const http::Request& request) const {
  if (grants.empty()) return Rights::everywhere(Role::kAdministrator);
  return request.user.empty() ? Rights() : granted_rights(grants, {&request.user, 1});
}

void RestAccess::record(const http::Request& request, bool is_change, int status,
                        std::span<const ResourceUse> uses) const {
  if (audit_log == nullptr || (!is_change && status != 403)) return;
  record_rest_request(*audit_log, request, {is_change ? AuditCategory::kChange : AuditCategory::kDenial, status}, uses);
}

}  // namespace dohle::security
