#include "security/acl_options.h"

#include <algorithm>
#include <initializer_list>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/core.h>

#include "security/principals.h"

namespace dohle::app {

namespace {

using enum AclOperation;

constexpr std::string_view kClusterName = "kafka-cluster";
constexpr std::string_view kEverywhere = "*";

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
  if (out.empty()) out.emplace_back(kEverywhere);
  return out;
}

struct Who {
  std::vector<Principal> allowed;
  std::vector<Principal> denied;
};

std::set<AclEntry> entries(const ParsedOptions& options, const Who& who, const std::set<AclOperation>& operations) {
  std::set<AclEntry> out;
  const auto add = [&](const std::vector<Principal>& principals, std::string_view host_option, AclPermission kind) {
    for (const Principal& principal : principals) {
      for (const std::string& host : hosts(options, host_option)) {
        for (const AclOperation operation : operations) out.insert({principal.text(), host, operation, kind});
      }
    }
  };
  add(who.allowed, "allow-host", AclPermission::kAllow);
  add(who.denied, "deny-host", AclPermission::kDeny);
  return out;
}

std::set<AclOperation> operations_of(const ParsedOptions& options) {
  std::set<AclOperation> out;
  for (const std::string& name : options.all("operation")) out.insert(operation_named(trimmed_setting(name)));
  if (out.empty()) out.insert(kAll);
  return out;
}

// What --producer and --consumer stand for.
Acls by_role(const ParsedOptions& options, const Who& who, const std::set<AclTarget>& targets) {
  Acls out;
  const auto add = [&](const AclTarget& target, const std::set<AclOperation>& operations) {
    out[target].merge(entries(options, who, operations));
  };
  for (const AclTarget& target : targets) {
    const bool is_topic = target.type == AclResource::kTopic;
    if (options.has("producer") && is_topic) add(target, {kWrite, kDescribe, kCreate});
    if (options.has("producer") && target.type == AclResource::kTransactionalId) add(target, {kWrite, kDescribe});
    if (options.has("consumer") && is_topic) add(target, {kRead, kDescribe});
    if (options.has("consumer") && target.type == AclResource::kGroup) add(target, {kRead});
  }
  if (options.has("idempotent")) {
    add({AclResource::kCluster, std::string(kClusterName), AclPattern::kLiteral}, {kIdempotentWrite});
  }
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

Checked<AclPattern> acl_pattern(const ParsedOptions& options) {
  const std::string text = options.text("resource-pattern-type", "literal");
  for (const AclPattern pattern : {AclPattern::kAny, AclPattern::kMatch, AclPattern::kLiteral, AclPattern::kPrefixed}) {
    if (acl_name(pattern) == ascii_upper(text)) return pattern;
  }
  return complain_with_usage(fmt::format("Cannot parse argument '{}' of option resource-pattern-type", text));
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
    out.insert({AclResource::kCluster, std::string(kClusterName), AclPattern::kLiteral});
  }
  return out;
}

Checked<Acls> acls_of(const ParsedOptions& options, AclPattern pattern) {
  DOHLE_ASSIGN(const auto allowed, parse_principals(options.all("allow-principal")));
  DOHLE_ASSIGN(const auto denied, parse_principals(options.all("deny-principal")));
  const Who who{allowed, denied};
  const auto targets = acl_targets(options, pattern);
  if (targets.empty()) {
    return complain_with_usage(
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or "
        "--delegation-token <Delegation Token ID>");
  }
  Acls out;
  if (options.count({"producer", "consumer"}) > 0) {
    out = by_role(options, who, targets);
  } else {
    for (const AclTarget& target : targets) out[target] = entries(options, who, operations_of(options));
  }
  for (const auto& [target, acls] : out) {
    const auto valid = allowed_on(target.type);
    const auto is_valid = [&, type = target.type](const AclEntry& entry) {
      // On a topic, CLUSTER_ACTION lets a mirror append at given offsets.
      return valid.contains(entry.operation) ||
             (type == decltype(type)::kTopic && entry.operation == AclOperation::kClusterAction);
    };
    if (std::ranges::all_of(acls, is_valid)) continue;
    std::vector<std::string> names;
    for (const AclOperation operation : valid) names.emplace_back(acl_name(operation));
    return complain_with_usage(
        fmt::format("ResourceType {} only supports operations [{}]", acl_name(target.type), join(names, ", ")));
  }
  return out;
}

}  // namespace dohle::app
