// What a restore checks before its first write.
#pragma once

#include <cstdint>
#include <string>

#include <mirror/preserving/mirror_link.h>

#include "target/restore_plan.h"

namespace dohle::backup {

struct CheckedRestore {
  RestorePlan plan;  // without the topics that need no work
  RestorePreview preview;
  std::int64_t earlier_topics = 0;  // an earlier restore has finished them
  AclSteps acls = {};
};
// Changes nothing, and reports the warnings. Leaves the target with the metadata of all topics.
[[nodiscard]] runtime::Task<Result<CheckedRestore>> check_restore(client::Cluster& target, Archive& archive,
                                                                  const RestorePoint& point,
                                                                  const RestoreOptions& options);

// The refusals that can also arise during a restore.
[[nodiscard]] std::string conflict_text(const std::string& name, const mirror::LinkedTopic& link);
[[nodiscard]] std::string active_group_text(const std::string& name);

}  // namespace dohle::backup
