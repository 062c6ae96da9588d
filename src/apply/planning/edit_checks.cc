#include "planning/edit_checks.h"

#include <map>
#include <set>
#include <string>

#include "planning/access_plan.h"

namespace dohle::apply {
namespace {

// A user that has only ACLs or quotas exists too, but can still be created with a password.
std::set<std::string> existing_owners(const ObservedState& observed, Edit::Intent intent) {
  std::set<std::string> owners;
  for (const auto& [name, topic] : observed.topics) owners.insert(topic_owner(name));
  for (const auto& [name, connector] : observed.connectors) owners.insert(connector_owner(name));
  for (const auto& [user, mechanism] : observed.credentials) owners.insert(user_owner(user));
  for (const auto& [name, group] : observed.groups) {
    // A reset for named topics may precede the group's first member.
    if (group.exists || !group.logs.empty()) owners.insert(group_owner(name));
  }
  if (intent == Edit::Intent::kCreate) return owners;
  for (const security::Acl& acl : observed.acls) owners.insert(principal_owner(acl.principal));
  for (const auto& [quota, value] : observed.quotas) owners.insert(quota_owner(quota.first));
  return owners;
}

void check_removed_settings(Planner& planner, const std::string& owner, const PropertyMap& wanted,
                            const PropertyMap& present) {
  for (const std::string& key : find_or(planner.edit().removed_settings, owner)) {
    if (!present.contains(key)) planner.reject(owner, key + " is not set");
    if (wanted.contains(key)) planner.reject(owner, key + " cannot be both set and removed");
  }
}

}  // namespace

void check_edit(Planner& planner) {
  const Edit& edit = planner.edit();
  const ObservedState& observed = planner.observed;
  for (const std::string& name : edit.names_of("topic:")) {
    if (mirror::is_broker_topic(name)) return planner.reject(topic_owner(name), "the brokers manage this topic");
  }
  for (const auto& [owner, intent] : edit.owners) {
    const bool exists = existing_owners(observed, intent).contains(owner);
    if (exists != (intent == Edit::Intent::kCreate)) continue;
    const bool may_be_hidden = observed.may_hide_topics && owner.starts_with("topic:");
    if (exists) {
      planner.reject(owner, "it already exists", protocol::ErrorCode::kDuplicateResource);
    } else {
      planner.reject(
          owner, fmt::format("it does not exist{}", may_be_hidden ? ", or you may not describe it" : ""),
          owner.starts_with("group:") ? protocol::ErrorCode::kGroupIdNotFound : protocol::ErrorCode::kResourceNotFound);
    }
  }
  check_removed_settings(planner, kClusterOwner, planner.declared.defaults, observed.defaults);
  for (const auto& [name, topic] : planner.declared.topics) {
    if (const Topic* present = find_or_null(observed.topics, name))
      check_removed_settings(planner, topic_owner(name), topic.settings, present->settings);
  }
  for (const security::Acl& acl : edit.removed_acls) {
    if (!observed.acls.contains(acl)) planner.reject(principal_owner(acl.principal), "it has no " + acl_text(acl));
  }
  for (const auto& quota : edit.removed_quotas) {
    if (!observed.quotas.contains(quota)) planner.reject(quota_owner(quota.first), quota.second + " is not set");
    if (planner.declared.quotas.contains(quota))
      planner.reject(quota_owner(quota.first), quota.second + " cannot be both set and removed");
  }
}

}  // namespace dohle::apply
