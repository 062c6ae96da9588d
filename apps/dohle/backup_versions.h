// Decides which of the noncurrent versions in a bucket with versioning or Object Lock a command reads.
#pragma once

#include "dohle/backup_commands.h"

namespace dohle::app {

struct VersionUse {
  PointTime at;
  bool includes_deleted = false;
  bool restores = false;
  bool verifies = false;
};
// Makes `archive` fall back to `versions` if they can be listed, and prints what only they have. It lists deleted
// points only if the command asks for them, names one, or has no other. A verification falls back only if it asks,
// because it must not pass after a deletion. A restore without --at fails if only the newest points were deleted. `all`
// is the same location in `versions`.
[[nodiscard]] runtime::Task<Result<>> use_versions(backup::Archive& archive, backup::Archive& all,
                                                   objects::ObjectStore& versions, VersionUse use);

}  // namespace dohle::app
