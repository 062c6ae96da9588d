#include "planning/lockout.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <security/acl_set.h>

namespace dohle::apply {
namespace {

using security::AclMatch;
using security::AclOperation;
using security::AclResource;

struct Permission {
  AclOperation operation;
  AclResource resource = AclResource::kCluster;
  std::string_view name = security::kClusterResourceName;
};

security::AclSet index_acls(const std::set<security::Acl>& acls) {
  security::AclSet set;
  for (const security::Acl& acl : acls) set.add(Uuid{1, set.size()}, acl);
  return set;
}

std::set<security::Acl> acls_after(const Planner& planner) {
  std::set<security::Acl> acls = planner.observed.acls;
  for (const Change& change : planner.plan.changes) {
    if (const auto* creation = std::get_if<CreateAcl>(&change.action)) acls.insert(creation->acl);
    if (const auto* deletion = std::get_if<DeleteAcl>(&change.action)) acls.erase(deletion->acl);
  }
  return acls;
}

// Evaluates the ACLs before and after the plan, as the brokers' authorizer does.
class AccessModel {
 public:
  explicit AccessModel(const Planner& planner)
      : observed_(&planner.observed),
        planned_(acls_after(planner)),
        before_(index_acls(observed_->acls)),
        after_(index_acls(planned_)),
        may_allow_everyone_(!observed_->broker ||
                            ascii_lower(setting_text(*observed_->broker, "allow.everyone.if.no.acl.found", "false")) !=
                                "false") {}

  // Kafka hides the setting, so false proves nothing.
  [[nodiscard]] bool is_listed_super_user(std::string_view principal) const {
    std::string_view rest = observed_->broker ? setting_text(*observed_->broker, "super.users") : "";
    while (!rest.empty()) {
      const std::string_view item = rest.substr(0, rest.find(';'));
      if (trimmed(item) == principal) return true;
      rest.remove_prefix(std::min(item.size() + 1, rest.size()));
    }
    return false;
  }

  // A client does not know the address that brokers see, so each that an ACL distinguishes is considered.
  [[nodiscard]] std::set<std::string> hosts_of(std::string_view principal) const {
    std::set<std::string> hosts{"0.0.0.0"};
    for (const auto* acls : {&observed_->acls, &planned_}) {
      for (const security::Acl& acl : *acls) {
        if (acl.host == security::kWildcard) continue;
        if (acl.principal == principal || acl.principal == security::kWildcardPrincipal) {
          hosts.insert(acl.host.substr(0, acl.host.find('/')));
        }
      }
    }
    return hosts;
  }

  [[nodiscard]] bool has(const security::Caller& caller, const Permission& permission) const {
    const AclMatch before = match(before_, caller, permission);
    return before == AclMatch::kAllowed || (before == AclMatch::kNoAcls && may_allow_everyone_);
  }

  [[nodiscard]] bool is_granted(const security::Caller& caller, const Permission& permission) const {
    return match(before_, caller, permission) == AclMatch::kAllowed;
  }

  [[nodiscard]] bool loses(const security::Caller& caller, const Permission& permission) const {
    const AclMatch after = match(after_, caller, permission);
    return has(caller, permission) && after != AclMatch::kAllowed && after != match(before_, caller, permission);
  }

  // Kafka shows only that allow.everyone.if.no.acl.found is set, even if it is false.
  [[nodiscard]] bool hides_default_access() const {
    return observed_->broker &&
           setting_text(*observed_->broker, "allow.everyone.if.no.acl.found") == mirror::kHiddenValue;
  }

  [[nodiscard]] bool may_become_open(const security::Acl& removed) const {
    return may_allow_everyone_ && after_.match({removed.principal, "0.0.0.0"}, AclOperation::kDescribe,
                                               removed.resource, removed.name) == AclMatch::kNoAcls;
  }

  [[nodiscard]] bool has_grant_for_everyone(AclResource type) const {
    return std::ranges::any_of(planned_, [type](const security::Acl& acl) {
      return acl.resource == type && acl.principal == security::kWildcardPrincipal &&
             acl.permission == security::AclPermission::kAllow;
    });
  }

 private:
  static AclMatch match(const security::AclSet& acls, const security::Caller& caller, const Permission& permission) {
    return acls.match(caller, permission.operation, permission.resource, permission.name);
  }

  const ObservedState* observed_;
  std::set<security::Acl> planned_;
  security::AclSet before_;
  security::AclSet after_;
  bool may_allow_everyone_;
};

// What the caller needs to apply the same files again, and to undo a change of ACLs.
std::vector<Permission> permissions_to_keep(const Planner& planner) {
  std::vector<Permission> permissions{
      {AclOperation::kAlter}, {AclOperation::kDescribe}, {AclOperation::kDescribeConfigs}};
  for (const auto& [name, topic] : planner.declared.topics) {
    permissions.push_back({AclOperation::kDescribe, AclResource::kTopic, name});
    permissions.push_back({AclOperation::kDescribeConfigs, AclResource::kTopic, name});
  }
  return permissions;
}

void mark_first_cluster_acl(Planner& planner) {
  for (Change& change : planner.plan.changes) {
    const auto* creation = std::get_if<CreateAcl>(&change.action);
    if (creation == nullptr || creation->acl.resource != AclResource::kCluster) continue;
    change.harm = "the cluster's first ACL locks you out unless you are a super user, which the brokers hide";
    return;
  }
}

void protect_permissions(Planner& planner, const AccessModel& model, const std::string& principal) {
  if (model.is_listed_super_user(principal)) return;
  for (const std::string& host : model.hosts_of(principal)) {
    // A caller that can change ACLs without this permission is a super user.
    if (!model.has({principal, host}, {AclOperation::kAlter})) continue;
    for (const Permission& permission : permissions_to_keep(planner)) {
      if (!model.loses({principal, host}, permission)) continue;
      // The caller may well be a super user, and can undo this as long as it may alter the cluster.
      if (permission.resource == AclResource::kTopic && model.hides_default_access()) continue;
      if (model.hides_default_access() && !model.is_granted({principal, host}, permission)) {
        mark_first_cluster_acl(planner);
        continue;
      }
      return planner.reject(
          principal_owner(principal),
          fmt::format("the ACLs would take {} on {} {} from {}", acl_name(permission.operation),
                      acl_name(permission.resource), permission.name,
                      planner.options.caller.is_certain
                          ? "you and lock you out; allow it first, or make the change as another user"
                          : "a principal that may be yours, and lock you out; state yours with --principal"));
    }
  }
}

void protect_caller(Planner& planner, const AccessModel& model) {
  const Caller& caller = planner.options.caller;
  std::set<std::string> candidates{caller.principal};
  for (const security::Acl& acl : planner.observed.acls) {
    if (!caller.is_certain && acl.resource == AclResource::kCluster) candidates.insert(acl.principal);
  }
  for (const std::string& principal : candidates) protect_permissions(planner, model, principal);
  for (const Change& change : planner.plan.changes) {
    const auto* alteration = std::get_if<AlterCredential>(&change.action);
    if (alteration == nullptr || alteration->credential != caller.credential) continue;
    planner.reject(change.owner, fmt::format("{} your own password would lock you out; do it as another user",
                                             alteration->password ? "changing" : "removing"));
  }
}

void protect_brokers(Planner& planner, const AccessModel& model) {
  std::set<std::string> owners;
  for (Change& change : planner.plan.changes) {
    const auto* alteration = std::get_if<AlterCredential>(&change.action);
    const bool is_super_user =
        alteration != nullptr && model.is_listed_super_user("User:" + alteration->credential.first);
    if (is_super_user && change.sign == '~') {
      planner.plan.warnings.push_back(
          planner.message(change.owner, "if brokers log in as this super user, they need the new password too"));
    }
    if (change.sign != '-' || planner.options.prune.names_exactly(change.owner)) continue;
    const auto is_for_brokers = [&change](const security::Acl& acl) {
      return acl.resource == AclResource::kCluster && acl.permission == security::AclPermission::kAllow &&
             (acl.operation == AclOperation::kClusterAction || acl.operation == AclOperation::kAll) &&
             principal_owner(acl.principal) == change.owner;
    };
    const auto* deletion = std::get_if<DeleteAcl>(&change.action);
    if (!is_super_user && (deletion == nullptr || !is_for_brokers(deletion->acl))) continue;
    if (planner.declared.edit) {
      change.harm = "this is a super user or has CLUSTER_ACTION, so brokers may depend on it";
    } else {
      owners.insert(change.owner);
    }
  }
  for (const std::string& owner : owners) {
    planner.reject(owner,
                   fmt::format("this is a super user or has CLUSTER_ACTION, so brokers may depend on it; declare "
                               "it, or prune it with --scope '{}'",
                               owner));
  }
}

void mark_widened_access(Planner& planner, const AccessModel& model) {
  constexpr std::string_view kOpens =
      "without an ACL, allow.everyone.if.no.acl.found=true opens the resource to all users";
  for (Change& change : planner.plan.changes) {
    const auto* deletion = std::get_if<DeleteAcl>(&change.action);
    if (deletion == nullptr) continue;
    const security::Acl& acl = deletion->acl;
    const bool is_owner_removed = planner.declared.edit ? planner.edit().deletes(change.owner)
                                                        : !planner.declared.locations.contains(change.owner);
    if (acl.permission == security::AclPermission::kDeny && is_owner_removed &&
        model.has_grant_for_everyone(acl.resource)) {
      change.harm = "an ACL of User:* may then allow it to the removed user";
    } else if (model.may_become_open(acl)) {
      change.harm = kOpens;
      if (model.hides_default_access()) change.harm += ", and the brokers hide whether it is true";
    }
  }
}

}  // namespace

void reject_lockouts(Planner& planner) {
  if (planner.plan.changes.empty() || planner.plan.changes.back().step < Step::kAllowAdministrators) return;
  const AccessModel model(planner);
  protect_caller(planner, model);
  protect_brokers(planner, model);
  mark_widened_access(planner, model);
}

}  // namespace dohle::apply
