#include <mirror/migrating/acl_copies.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <mirror/preserving/acl_probes.h>

namespace dohle::mirror {
namespace {

using security::Acl;
using security::AclOperation;
using security::AclPattern;
using security::AclPermission;
using security::AclResource;

bool is_wildcard_acl(const Acl& acl) { return acl.pattern == AclPattern::kLiteral && acl.name == security::kWildcard; }
bool is_acl_pattern(const Acl& acl) { return acl.pattern == AclPattern::kPrefixed || acl.name == security::kWildcard; }

// ClusterAction is a mirror's own right.
bool concerns_the_mirror(const Acl& acl) { return acl.operation == AclOperation::kClusterAction || is_freeze(acl); }

bool pattern_covers(const Acl& acl, std::string_view name) {
  return acl.pattern == AclPattern::kPrefixed ? name.starts_with(acl.name) : acl.name == security::kWildcard;
}

// Null for the other resources.
const AclNames* names_of(const Acl& acl, const AclScope& scope) {
  if (acl.resource == AclResource::kTopic) return &scope.topics;
  return acl.resource == AclResource::kGroup ? &scope.groups : nullptr;
}

bool matches_any(const Acl& acl, const std::set<std::string>& names) {
  const auto first = is_wildcard_acl(acl) ? names.begin() : names.lower_bound(acl.name);
  return first != names.end() && matches_name(acl, *first);
}

// Whether it applies to selected names that may be created later.
bool is_open(const Acl& acl, const AclNames& names) {
  if (!is_acl_pattern(acl)) return names.selects(acl.name) && !names.others.contains(acl.name);
  return names.selects(probe_name(acl.pattern == AclPattern::kPrefixed ? acl.name : ""));
}

void add_literals(const Acl& acl, const AclNames& names, Acls& out) {
  if (!is_acl_pattern(acl) && names.copied.contains(acl.name)) out.insert(acl);
  if (!is_acl_pattern(acl)) return;
  for (const std::string& name : names.copied) {
    if (pattern_covers(acl, name))
      out.insert({acl.resource, name, AclPattern::kLiteral, acl.principal, acl.host, acl.operation, acl.permission});
  }
}

// Whether `*` means the same on both clusters: the filters select any name, and the target has no names of its own.
bool keeps_wildcard(const Acl& acl, const AclNames& names, const AclScope& scope) {
  return scope.topics.selects(probe_name("")) && is_open(acl, names) &&
         std::ranges::all_of(names.others, names.is_internal);
}

void add_copies(const Acl& acl, const AclNames& names, const AclScope& scope, Acls& out) {
  const bool is_too_wide = is_wildcard_acl(acl) ? !keeps_wildcard(acl, names, scope) : matches_any(acl, names.others);
  if (is_too_wide) return add_literals(acl, names, out);
  if (is_open(acl, names) || matches_any(acl, names.copied)) out.insert(acl);
}

// A copy may allow names that are created later, so it needs the denials of names that are not copied.
void add_overlap(Acl denial, const Acl& grant, std::set<Acl>& out) {
  if (pattern_covers(denial, grant.name)) {
    std::tie(denial.name, denial.pattern) = std::tie(grant.name, grant.pattern);
  } else if (!pattern_covers(grant, denial.name)) {
    return;
  }
  out.insert(std::move(denial));
}

// Whether `narrow` changes nothing in a cluster that has `wide`.
bool implies(const Acl& wide, const Acl& narrow) {
  using enum AclOperation;
  if (wide.resource != narrow.resource || wide.permission != narrow.permission) return false;
  const bool describes = narrow.operation == kDescribe && (wide.operation == kRead || wide.operation == kWrite ||
                                                           wide.operation == kDelete || wide.operation == kAlter);
  const bool describes_configs = narrow.operation == kDescribeConfigs && wide.operation == kAlterConfigs;
  const bool has_operation = wide.operation == narrow.operation || wide.operation == kAll ||
                             (wide.permission == AclPermission::kAllow && (describes || describes_configs));
  return has_operation && (wide.principal == narrow.principal || wide.principal == security::kWildcardPrincipal) &&
         (wide.host == narrow.host || wide.host == security::kWildcard) &&
         (pattern_covers(wide, narrow.name) || (wide.name == narrow.name && wide.pattern == narrow.pattern));
}

}  // namespace

bool matches_name(const Acl& acl, std::string_view name) { return acl.name == name || pattern_covers(acl, name); }

bool has_acl(const Acls& acls, const Acl& wanted) {
  return acls.contains(wanted) || std::ranges::any_of(acls, [&wanted](const Acl& acl) { return implies(acl, wanted); });
}

security::Acl closing_acl(std::string topic) {
  return {security::AclResource::kTopic,
          std::move(topic),
          security::AclPattern::kLiteral,
          "User:dohle-nobody",
          "*",
          security::AclOperation::kRead,
          security::AclPermission::kDeny};
}

bool is_freeze(const Acl& acl) {
  return acl.operation == AclOperation::kWrite && acl.permission == AclPermission::kDeny &&
         acl.principal == security::kWildcardPrincipal && acl.host == security::kWildcard;
}

bool is_leftover_copy(const Acl& acl, const Acls& source, const Acls& target) {
  Acl wildcard = acl;
  wildcard.name = security::kWildcard;
  return !source.contains(acl) && source.contains(wildcard) && target.contains(wildcard);
}

MigratedPrincipals::MigratedPrincipals(const Acls& originals, const AclScope& scope) {
  for (const Acl& acl : originals) {
    if (acl.resource == AclResource::kTopic && acl.permission == AclPermission::kAllow &&
        matches_any(acl, scope.topics.copied))
      principals_.insert(acl.principal);
  }
  if (originals.empty() || scope.topics.selects(probe_name(""))) principals_.emplace(security::kWildcardPrincipal);
}

bool MigratedPrincipals::contains(const std::string& principal) const {
  return principal == security::kWildcardPrincipal || principals_.contains(principal) ||
         principals_.contains(std::string(security::kWildcardPrincipal));
}

Acls acls_to_copy(const Acls& originals, const AclScope& scope) {
  const MigratedPrincipals migrated(originals, scope);
  Acls out;
  std::vector<Acl> denials;
  for (const Acl& acl : originals) {
    if (concerns_the_mirror(acl)) continue;
    const AclNames* names = names_of(acl, scope);
    const bool is_for_producers =
        acl.resource == AclResource::kTransactionalId || acl.operation == AclOperation::kIdempotentWrite;
    if (names != nullptr) add_copies(acl, *names, scope, out);
    if (names == nullptr && is_for_producers && migrated.contains(acl.principal)) out.insert(acl);
    if (names != nullptr && acl.permission == AclPermission::kDeny) denials.push_back(acl);
  }
  Acls overlaps;
  for (const Acl& grant : out) {
    const AclNames* names = names_of(grant, scope);
    if (names == nullptr || grant.permission != AclPermission::kAllow) continue;
    if (grant.pattern == AclPattern::kLiteral && names->copied.contains(grant.name)) continue;
    for (const Acl& denial : denials) {
      if (denial.resource == grant.resource) add_overlap(denial, grant, overlaps);
    }
  }
  out.merge(overlaps);
  return out;
}

AclDifferences compare_acls(const Acls& source, const Acls& target, const AclScope& scope, bool reports_operators) {
  const MigratedPrincipals migrated(source, scope);
  AclDifferences differences;
  std::set<std::string> source_principals;
  for (const Acl& acl : source) {
    source_principals.insert(acl.principal);
    if (acl.operation == AclOperation::kClusterAction || target.contains(acl) || !migrated.contains(acl.principal))
      continue;
    const AclNames* names = names_of(acl, scope);
    if (names == nullptr || is_open(acl, *names)) {
      differences.missing.insert(acl);
    } else {
      add_literals(acl, *names, differences.missing);
    }
  }
  std::erase_if(differences.missing, [&target](const Acl& acl) { return has_acl(target, acl); });
  std::set<std::string> operators;
  for (const Acl& acl : target) {
    const Acl write{AclResource::kTopic,  scope.state_topic,    AclPattern::kLiteral, acl.principal, acl.host,
                    AclOperation::kWrite, AclPermission::kAllow};
    if (acl.principal != security::kWildcardPrincipal && implies(acl, write)) operators.insert(acl.principal);
  }
  for (const Acl& acl : target) {
    const AclNames* names = names_of(acl, scope);
    const bool denies = acl.permission == AclPermission::kDeny;
    const bool is_migrated = migrated.contains(acl.principal);
    const bool applies = names == nullptr
                             ? is_migrated && (denies || reports_operators || source_principals.contains(acl.principal))
                             : matches_any(acl, names->copied) || (denies && is_migrated && is_open(acl, *names));
    if (!applies || (!denies && !reports_operators && operators.contains(acl.principal))) continue;
    // The source's freeze for the switch does not explain a denial on the target.
    if (concerns_the_mirror(acl) ? denies : !has_acl(source, acl) || is_leftover_copy(acl, source, target))
      differences.extra.insert(acl);
  }
  return differences;
}

}  // namespace dohle::mirror
