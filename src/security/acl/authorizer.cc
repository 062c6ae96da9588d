#include <security/authorizer.h>

#include <array>
#include <span>

#include <fmt/format.h>

#include <base/log.h>
#include <security/audit_log.h>

namespace dohle::security {
namespace {

constexpr std::size_t kMaxLoggedNameBytes = 300;

std::span<const AclOperation> operations_of(AclResource type) {
  using enum AclOperation;
  static constexpr std::array kOnTopic{kRead,  kWrite,    kCreate,          kDelete,
                                       kAlter, kDescribe, kDescribeConfigs, kAlterConfigs};
  static constexpr std::array kOnGroup{kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs};
  static constexpr std::array kOnCluster{kCreate,          kAlter,        kDescribe,       kClusterAction,
                                         kDescribeConfigs, kAlterConfigs, kIdempotentWrite};
  switch (type) {
    case AclResource::kTopic:
      return kOnTopic;
    case AclResource::kGroup:
      return kOnGroup;
    case AclResource::kCluster:
      return kOnCluster;
    default:
      return {};  // no response reports the operations of other types
  }
}

}  // namespace

bool AuthorizerConfig::allows(const AclSet* acls, const Caller& caller, AclOperation operation, AclResource type,
                              std::string_view name) const {
  if (super_users.contains(caller.principal)) return true;
  if (acls == nullptr) return false;
  const AclMatch match = acls->match(caller, operation, type, name);
  return match == AclMatch::kAllowed || (match == AclMatch::kNoAcls && allow_if_no_acl);
}

std::optional<std::uint64_t> DenialLimiter::admit(std::string_view host, std::int64_t now_ms) {
  if (windows_.size() >= kMaxHosts && now_ms - swept_ms_ >= kWindowMs) {
    std::erase_if(windows_, [&](const auto& entry) { return now_ms - entry.second.start_ms >= kWindowMs; });
    swept_ms_ = now_ms;
  }
  if (windows_.size() >= kMaxHosts && !windows_.contains(host)) host = {};
  Window& window = windows_.try_emplace(std::string(host), Window{.start_ms = now_ms}).first->second;
  if (now_ms - window.start_ms >= kWindowMs) {
    window.start_ms = now_ms;
    window.lines = 0;
  }
  if (window.lines == kLinesPerWindow) {
    ++window.suppressed;
    return std::nullopt;
  }
  ++window.lines;
  return std::exchange(window.suppressed, 0);
}

bool Access::check(AclOperation operation, AclResource type, std::string_view name, Audit audit) const {
  const AclSet* acls = authorizer_->sources_.acls();
  if (authorizer_->config_->allows(acls, caller(), operation, type, name)) return true;
  if (audit == Audit::kSilent) return false;
  if (authorizer_->audit_log_ != nullptr) {
    authorizer_->audit_log_->record({.category = AuditCategory::kDenial,
                                     .action = request_,
                                     .outcome = AuditOutcome::kDenied,
                                     .caller = {.principal = *principal_, .address = *host_},
                                     .resource_type = acl_name(type),
                                     .resource_name = name,
                                     .details = Json::object({{"operation", acl_name(operation)}})});
  }
  if (const auto suppressed = authorizer_->limiter_.admit(*host_, authorizer_->sources_.now_ms())) {
    log::info("authorizer", "Denied {} on {} '{}' to {} from {} in {}{}{}", acl_name(operation), acl_name(type),
              name.substr(0, kMaxLoggedNameBytes), std::string_view(*principal_).substr(0, kMaxLoggedNameBytes), *host_,
              request_, acls == nullptr ? ": only super.users are allowed until the ACLs are loaded" : "",
              *suppressed == 0 ? "" : fmt::format(" ({} earlier denials were not logged)", *suppressed));
  }
  return false;
}

bool Access::allows_any(AclOperation operation, AclResource type) const {
  // Kafka probes this name to cover super users and allow.everyone.if.no.acl.found; the result depends on it.
  constexpr std::string_view kProbe = "hardcode";
  if (allows(operation, type, kProbe, Audit::kSilent)) return true;
  const AclSet* acls = authorizer_->sources_.acls();
  return acls != nullptr && acls->allows_any(caller(), operation, type);
}

std::int32_t Access::operations(AclResource type, std::string_view name) const {
  std::uint32_t bits = 0;
  for (const AclOperation operation : operations_of(type)) {
    if (allows(operation, type, name, Audit::kSilent)) bits |= 1U << static_cast<std::uint8_t>(operation);
  }
  return static_cast<std::int32_t>(bits);
}

std::int32_t Access::cluster_operations() const {
  const bool may_describe = allows_cluster(AclOperation::kDescribe, Audit::kSilent);  // the request still succeeds
  return may_describe ? operations(AclResource::kCluster, kClusterResourceName) : 0;
}

std::function<bool(std::string_view)> Access::detached(AclOperation operation, AclResource type) const {
  if (authorizer_ == nullptr) return {};
  const AclSet* current = authorizer_->sources_.acls();
  return [config = authorizer_->config_, acls = current == nullptr ? std::nullopt : std::optional(*current),
          principal = *principal_, host = *host_, operation, type](std::string_view name) {
    return config->allows(acls ? &*acls : nullptr, {.principal = principal, .host = host}, operation, type, name);
  };
}

}  // namespace dohle::security
