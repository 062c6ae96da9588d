// Restores topics, groups, ACLs and quotas from a restore point: docs/BACKUP.md. The target must be Dohle.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <backup/stored/maintenance.h>
#include <client/cluster.h>

namespace dohle::backup {

struct RestoreOptions {
  // If it is set, only ACLs that deny are restored, no quotas, and the schemas only if the target lacks their topic.
  std::function<bool(std::string_view)> selects_topic = {};
  std::function<bool(std::string_view)> excludes_topic = [](std::string_view /*name*/) { return false; };
  std::function<bool(std::string_view)> selects_group = [](std::string_view /*name*/) { return true; };
  std::map<std::string, std::string> new_names = {};  // by a topic's name in the restore point
  std::optional<std::int32_t> replicas = {};
  PropertyMap settings = {};  // for every topic
  bool skips_damage = false;  // offsets in damaged or missing objects become gaps
  bool excludes_acls = false;
  // Unless it is empty, it is called if the target keeps a schemas topic of its own. It gets the names that the
  // restored topics have in the point, and may return a reason to reject the restore.
  std::function<runtime::Task<Result<std::optional<std::string>>>(std::vector<std::string>)> find_schema_conflict = {};
  // Gets a sentence for each thing that differs from the source, and that the user has to know.
  std::function<void(const std::string&)> warn = [](const std::string& /*sentence*/) {};
};

struct Restored {
  std::int64_t topics = 0;
  std::int64_t groups = 0;
  std::int64_t earlier_topics = 0;  // an earlier call had finished them
  Damage damage = {};               // that was skipped
};

// Sentences about what a restore would do.
struct RestorePreview {
  std::vector<std::string> created;
  std::vector<std::string> left_out;
  std::vector<std::string> refusals;  // with any, a restore changes nothing
};
// Makes the checks with which restore() begins, and changes nothing. Of the packs it checks only the sizes.
[[nodiscard]] runtime::Task<Result<RestorePreview>> preview_restore(client::Cluster& target, Archive& archive,
                                                                    const RestorePoint& point, RestoreOptions options);

// Changes no topic that it has not created. Its topics are read-only until their records have been read back and their
// groups are in place. After a failure or a kill, another call with the same restore point continues.
[[nodiscard]] runtime::Task<Result<Restored>> restore(client::Cluster& target, Archive& archive, Meter& meter,
                                                      const RestorePoint& point, RestoreOptions options);

}  // namespace dohle::backup
