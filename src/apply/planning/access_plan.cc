#include "planning/access_plan.h"

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <fmt/ranges.h>
#include <security/ip_address.h>

namespace dohle::apply {
namespace {

Step creation_step(const security::Acl& acl) {
  if (acl.permission == security::AclPermission::kDeny) return Step::kCreateDenials;
  const bool may_alter =
      acl.operation == security::AclOperation::kAlter || acl.operation == security::AclOperation::kAll;
  return acl.resource == security::AclResource::kCluster && may_alter ? Step::kAllowAdministrators
                                                                      : Step::kCreateGrants;
}

void plan_acls(Planner& planner) {
  for (const security::Acl& acl : planner.declared.acls) {
    const std::string owner = principal_owner(acl.principal);
    if (!planner.observed.has_authorizer) {
      return planner.reject(owner, "the cluster has no authorizer for its ACLs; set authorizer.class.name");
    }
    if (planner.observed.acls.contains(acl)) continue;
    if (acl.permission == security::AclPermission::kDeny && acl.host.contains('/')) {
      planner.plan.warnings.push_back(planner.message(
          owner,
          acl_text(acl) + " denies nobody on Apache Kafka before 4.4, which takes a CIDR block for a host name"));
    }
    const auto address = security::IpAddress::parse(acl.host);
    if (acl.permission == security::AclPermission::kDeny && address && address->to_string() != acl.host) {
      planner.reject(owner, fmt::format("{} denies nobody on Apache Kafka, which compares hosts as text; write {}",
                                        acl_text(acl), address->to_string()));
    }
    planner.plan.changes.push_back({creation_step(acl), CreateAcl{acl}, '+', owner, acl_text(acl)});
  }
  for (const security::Acl& acl : planner.observed.acls) {
    if (planner.declared.acls.contains(acl)) continue;
    const std::string owner = principal_owner(acl.principal);
    if (!planner.edit().removed_acls.contains(acl) && !planner.prunes(owner, acl_text(acl), planner.declares(owner)))
      continue;
    const Step step = acl.permission == security::AclPermission::kDeny ? Step::kDeleteDenials : Step::kDeleteGrants;
    planner.plan.changes.push_back({step, DeleteAcl{acl}, '-', owner, acl_text(acl)});
  }
}

void plan_quotas(Planner& planner) {
  std::map<mirror::QuotaEntity, std::map<std::string, std::optional<double>>> by_entity;
  for (const auto& [quota, value] : planner.declared.quotas) {
    if (find_or(planner.observed.quotas, quota, -1) != value) by_entity[quota.first][quota.second] = value;
  }
  for (const auto& [quota, value] : planner.observed.quotas) {
    if (planner.declared.quotas.contains(quota)) continue;
    const auto& [entity, key] = quota;
    const std::string owner = quota_owner(entity);
    const bool is_declared = planner.declared.locations.contains(entity_text(entity)) ||
                             (entity.size() == 1 && owner != kClusterOwner && planner.declares(owner));
    if (planner.edit().removed_quotas.contains(quota) ||
        planner.prunes(owner, fmt::format("quota of {}: {}={}", entity_text(entity), key, value), is_declared)) {
      by_entity[entity][key] = std::nullopt;
    }
  }
  for (const auto& [entity, changes] : by_entity) {
    std::vector<ValueChange> values;
    for (const auto& [key, value] : changes) {
      const double* old = find_or_null(planner.observed.quotas, std::pair(entity, key));
      values.push_back({key, old != nullptr ? std::optional(fmt::to_string(*old)) : std::nullopt,
                        value ? std::optional(fmt::to_string(*value)) : std::nullopt});
    }
    planner.plan.changes.push_back({Step::kAlterQuotas, AlterQuotas{entity, changes}, '~', quota_owner(entity),
                                    fmt::format("quota of {}: {}", entity_text(entity), values_text(values, "(none)")),
                                    "", values});
  }
}

Step set_step(const Credential& credential) {
  return credential.second == "SCRAM-SHA-256" ? Step::kSetSha256 : Step::kSetSha512;
}

void plan_password(Planner& planner, const Credential& credential) {
  const auto& [user, mechanism] = credential;
  const Password& password = planner.declared.passwords.at(user);
  const bool exists = planner.observed.credentials.contains(credential);
  if (exists && planner.options.keeps_passwords) return;
  if (exists && !password.value && !password.is_required) {
    planner.plan.warnings.push_back(
        planner.message(user_owner(user), fmt::format("the {} password is not compared, because neither {} nor the "
                                                      "secret {}/{} was found; --keep-passwords accepts that",
                                                      mechanism, password.variable(), password.secret, password.key)));
    return;
  }
  if (!password.value) {
    return planner.reject(
        user_owner(user),
        fmt::format("no password was found for {}; set {}, or use --secrets DIR with the file DIR/{}/{}", mechanism,
                    password.variable(), password.secret, password.key));
  }
  Change change{set_step(credential), AlterCredential{credential, password.value}, '+', user_owner(user),
                mechanism + " password"};
  if (exists && password.is_generated) {
    change.sign = '~';
    change.harm = "clients with the old password can no longer log in";
  } else if (exists) {
    const PasswordCheck& check = planner.observed.passwords.at(credential);
    if (check.verdict == PasswordCheck::Verdict::kSame) return;
    change.sign = check.verdict == PasswordCheck::Verdict::kDifferent ? '~' : '?';
    if (change.sign == '?') change.text += ", which cannot be compared because " + check.reason;
    const bool is_ascii = std::ranges::all_of(user, [](unsigned char byte) { return byte < 0x80; });
    if (change.sign == '~' && !is_ascii)
      change.text += " (Apache Kafka rejects every SCRAM login with a non-ASCII name)";
    // `dohle init --rotate` leaves both mechanisms behind.
    const Credential other{user, mechanism == "SCRAM-SHA-256" ? "SCRAM-SHA-512" : "SCRAM-SHA-256"};
    if (!planner.declared.edit && !planner.options.is_rotation && planner.observed.credentials.contains(other) &&
        !planner.declared.credentials.contains(other)) {
      change.harm = fmt::format(
          "the user also has an undeclared {} password, as after a rotation, so this may restore a retired password",
          other.second);
      // The previous password must not go on working with the other mechanism.
      planner.plan.changes.push_back({set_step(other), AlterCredential{other, password.value}, change.sign,
                                      user_owner(user), other.second + " password"});
    }
    const PasswordCheck* other_check = find_or_null(planner.observed.passwords, other);
    if (!planner.declared.edit && !planner.options.is_rotation && change.sign == '~' && other_check != nullptr &&
        other_check->verdict == PasswordCheck::Verdict::kSame) {
      change.harm = "the two mechanisms have different passwords, as in a rotation, so this may replace the new one";
    }
  }
  planner.plan.changes.push_back(std::move(change));
}

void plan_credentials(Planner& planner) {
  for (const Credential& credential : planner.declared.credentials) plan_password(planner, credential);
  const Scope& scope = planner.options.prune;
  const bool declares_any = std::ranges::any_of(planner.declared.locations,
                                                [&scope](const auto& entry) { return scope.contains(entry.first); });
  for (const Credential& credential : planner.observed.credentials) {
    if (planner.declared.credentials.contains(credential)) continue;
    const std::string owner = user_owner(credential.first);
    const std::string text = credential.second + " password";
    if (!planner.prunes(owner, text, planner.declares(owner))) continue;
    std::string harm;
    if (!declares_any) harm = "the files declare nothing in the scope, and a password cannot be restored";
    // No API shows which user the brokers log in as.
    if (scope.has_all("user:")) harm = "the scope has all users, and brokers may log in as this one";
    if (planner.declared.edit) harm = "its clients can no longer log in, and a password cannot be restored";
    planner.plan.changes.push_back({credential.second == "SCRAM-SHA-256" ? Step::kDeleteSha256 : Step::kDeleteSha512,
                                    AlterCredential{credential, std::nullopt}, '-', owner, text,
                                    scope.names_exactly(owner) ? "" : harm});
  }
}

}  // namespace

std::string acl_text(const security::Acl& acl) {
  return fmt::format("ACL {} {} on {} {}{}{}", acl_name(acl.permission), acl_name(acl.operation),
                     acl_name(acl.resource), acl.pattern == security::AclPattern::kPrefixed ? "prefix " : "", acl.name,
                     acl.host == security::kWildcard ? "" : " from " + acl.host);
}

void plan_access(Planner& planner) {
  plan_acls(planner);
  plan_quotas(planner);
  plan_credentials(planner);
  // A user without a password, such as one with a certificate or User:*, is not deleted without consent either.
  for (const std::string& user : planner.edit().names_of("user:")) {
    const auto first = planner.observed.credentials.lower_bound({user, ""});
    const bool has_password = first != planner.observed.credentials.end() && first->first == user;
    Change* change = find_by(planner.plan.changes, &Change::owner, user_owner(user));
    if (change != nullptr && !has_password && planner.edit().deletes(change->owner))
      change->harm = "its clients lose their ACLs and quotas";
  }
}

}  // namespace dohle::apply
