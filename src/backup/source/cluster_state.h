// Reads what a restore point holds beside topics.
#pragma once

#include "source/backup_run.h"

namespace dohle::backup {

// Fails if the source has topics and none is selected: an empty restore point would count as good, and outlive the
// others in a prune. A run that has a loss to report passes. The cluster must have the metadata of all topics.
[[nodiscard]] Result<> check_selection(const BackupRun& run);

// Replaces the manifest's groups by those that have offsets in its topics. Adds to the summary's doubts.
[[nodiscard]] runtime::Task<Result<>> read_groups(BackupRun& run);

// Adds the ACLs, the quotas and the settings of groups, and says what the restore point lacks or cannot see.
[[nodiscard]] runtime::Task<Result<>> read_access(BackupRun& run);

}  // namespace dohle::backup
