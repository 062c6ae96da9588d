// Decides which topics a restore creates, with which settings, and which offsets it commits. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <backup/restore.h>
#include <mirror/migrating/acl_copies.h>

namespace dohle::backup {

struct PlannedTopic {
  std::string source_name;
  const Topic* stored = nullptr;  // in the manifest
  // Its mirror.source during the restore, and then its mirror.promoted.from.
  std::string link = {};
  std::int32_t replicas = 1;
  bool is_optional = false;  // the schemas of the selected topics
};
using RestorePlan = std::map<std::string, PlannedTopic>;  // by the name on the target

[[nodiscard]] Result<RestorePlan> plan_restore(const RestorePoint& point, const RestoreOptions& options);

// With the settings that the original had of its own, and the link.
[[nodiscard]] mirror::NewTopic topic_to_create(const Manifest& manifest, std::string name, const PlannedTopic& topic,
                                               const RestoreOptions& options);

struct SettingSteps {
  mirror::SettingChanges before_writing;  // the original's effective values, but without retention and compaction
  mirror::SettingChanges after_writing;
  std::string extended_retention_ms = {};  // the original's value, if the topic gets a longer one
};
// `present` are the settings of the created topic.
[[nodiscard]] SettingSteps plan_settings(const Manifest& manifest, const PlannedTopic& topic,
                                         const RestoreOptions& options, const mirror::EffectiveSettings& present,
                                         std::int64_t now_ms);

struct AclSteps {
  mirror::Acls before_writing;  // without these, the target's ACLs would expose records during the restore
  mirror::Acls after_writing;   // any of these could take the rights of the restore away
};
// The ACLs that the target lacks. A topic gets the denials of its original under any name, also in a restore of some
// topics. `present` are the target's ACLs; if it `is_source`, they supersede the point's for a topic that keeps its
// name.
[[nodiscard]] AclSteps plan_acls(const Manifest& manifest, const RestorePlan& plan, const RestoreOptions& options,
                                 const mirror::Acls& present, bool is_source);

// With the offsets in the plan's topics only, under their new names. A whole restore also has the groups with only
// settings.
[[nodiscard]] std::map<std::string, Group> plan_groups(const Manifest& manifest, const RestorePlan& plan,
                                                       const RestoreOptions& options);

}  // namespace dohle::backup
