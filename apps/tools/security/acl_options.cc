#include "security/acl_options.h"

#include <initializer_list>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/core.h>

namespace dohle::app {

namespace {

using enum AclOperation;

const AclTarget kClusterTarget{AclResource::kCluster, std::string(security::kClusterResourceName)};

// "DescribeConfigs", in any case.
AclOperation operation_named(std::string_view text) {
  for (int i = 0; i <= static_cast<int>(kTwoPhaseCommit); ++i) {
    std::string plain(acl_name(static_cast<AclOperation>(i)));
    std::erase(plain, '_');
    if (ascii_upper(text) == plain) return static_cast<AclOperation>(i);
  }
  return kUnknown;
}

std::set<AclOperation> allowed_on(AclResource resource) {
  switch (resource) {
    case AclResource::kTopic:
      return {kAll, kRead, kWrite, kCreate, kDescribe, kDelete, kAlter, kDescribeConfigs, kAlterConfigs};
    case AclResource::kGroup:
      return {kAll, kRead, kDescribe, kDelete, kDescribeConfigs, kAlterConfigs};
    case AclResource::kCluster:
      return {kAll, kCreate, kClusterAction, kDescribeConfigs, kAlterConfigs, kIdempotentWrite, kAlter, kDescribe};
    case AclResource::kTransactionalId:
      return {kAll, kDescribe, kWrite, kTwoPhaseCommit};
    case AclResource::kDelegationToken:
      return {kAll, kDescribe};
    case AclResource::kUser:
      return {kAll, kCreateTokens, kDescribeTokens};
    default:
      return {};
  }
}

std::vector<std::string> hosts(const ParsedOptions& options, std::string_view option) {
  std::vector<std::string> out;
  for (const std::string& host : options.all(option)) out.emplace_back(trimmed_setting(host));
  if (out.empty()) out.emplace_back(security::kWildcard);
  return out;
}

// An entry for each principal and host, whose operation is still to be set.
Checked<std::vector<AclEntry>> grantees_of(const ParsedOptions& options) {
  std::vector<AclEntry> out;
  for (const AclPermission permission : {AclPermission::kAllow, AclPermission::kDeny}) {
    const std::string prefix = ascii_lower(acl_name(permission));
    for (const std::string& text : options.all(prefix + "-principal")) {
      DOHLE_ASSIGN(const std::string principal, parse_principal(text));
      for (const auto& host : hosts(options, prefix + "-host")) out.push_back({principal, host, kUnknown, permission});
    }
  }
  return out;
}

std::set<AclOperation> operations_of(const ParsedOptions& options) {
  std::set<AclOperation> out;
  for (const std::string& name : options.all("operation")) out.insert(operation_named(trimmed_setting(name)));
  if (out.empty()) out.insert(kAll);
  return out;
}

// Those of --operation, or those that --producer and --consumer stand for.
std::map<AclTarget, std::set<AclOperation>> operations_by_target(const ParsedOptions& options, AclPattern pattern) {
  std::map<AclTarget, std::set<AclOperation>> out;
  const bool produces = options.has("producer");
  const bool consumes = options.has("consumer");
  for (const AclTarget& target : acl_targets(options, pattern)) {
    if (!produces && !consumes) out[target] = operations_of(options);
    if (produces && target.type == AclResource::kTopic) out[target].insert({kWrite, kDescribe, kCreate});
    if (produces && target.type == AclResource::kTransactionalId) out[target].insert({kWrite, kDescribe});
    if (consumes && target.type == AclResource::kTopic) out[target].insert({kRead, kDescribe});
    if (consumes && target.type == AclResource::kGroup) out[target].insert(kRead);
  }
  if (options.has("idempotent")) out[kClusterTarget].insert(kIdempotentWrite);
  return out;
}

}  // namespace

std::string AclTarget::text() const {
  return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})", acl_name(type), name,
                     acl_name(pattern));
}

std::string AclEntry::text() const {
  return fmt::format("(principal={}, host={}, operation={}, permissionType={})", principal, host, acl_name(operation),
                     acl_name(permission));
}

Checked<std::string> parse_principal(std::string_view text) {
  const std::string principal(trimmed_setting(text));
  if (principal.contains(':')) return principal;
  return complain("expected a string in format principalType:principalName but got " + principal);
}

Checked<AclPattern> acl_pattern(const ParsedOptions& options) {
  const std::string text = options.text("resource-pattern-type", "literal");
  for (const AclPattern pattern : {AclPattern::kAny, AclPattern::kMatch, AclPattern::kLiteral, AclPattern::kPrefixed}) {
    if (acl_name(pattern) == ascii_upper(text)) return pattern;
  }
  return complain_with_usage(fmt::format("Cannot parse argument '{}' of option resource-pattern-type", text),
                             {"resource-pattern-type"});
}

std::set<AclTarget> acl_targets(const ParsedOptions& options, AclPattern pattern) {
  std::set<AclTarget> out;
  const std::initializer_list<std::pair<std::string_view, AclResource>> kinds = {
      {"topic", AclResource::kTopic},
      {"group", AclResource::kGroup},
      {"transactional-id", AclResource::kTransactionalId},
      {"delegation-token", AclResource::kDelegationToken},
      {"user-principal", AclResource::kUser}};
  for (const auto& [option, type] : kinds) {
    for (const std::string& name : options.all(option)) out.insert({type, std::string(trimmed_setting(name)), pattern});
  }
  if (pattern == AclPattern::kLiteral && options.count({"cluster", "idempotent"}) > 0) {
    out.insert(kClusterTarget);
  }
  return out;
}

Checked<Acls> acls_of(const ParsedOptions& options, AclPattern pattern) {
  DOHLE_ASSIGN(const auto grantees, grantees_of(options));
  const auto targets = operations_by_target(options, pattern);
  if (targets.empty()) {
    return complain_with_usage(
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or "
        "--delegation-token <Delegation Token ID>");
  }
  Acls out;
  for (const auto& [target, operations] : targets) {
    std::set<AclEntry>& entries = out[target];
    const auto valid = allowed_on(target.type);
    for (const AclOperation operation : operations) {
      for (const AclEntry& each : grantees) entries.insert({each.principal, each.host, operation, each.permission});
      // On a topic, CLUSTER_ACTION lets a mirror append at given offsets.
      const bool is_for_mirror = target.type == AclResource::kTopic && operation == kClusterAction;
      if (grantees.empty() || valid.contains(operation) || is_for_mirror) continue;
      return complain_with_usage(fmt::format("ResourceType {} only supports operations [{}]", acl_name(target.type),
                                             join(valid, ", ", [](AclOperation one) { return acl_name(one); })));
    }
  }
  return out;
}

}  // namespace dohle::app
