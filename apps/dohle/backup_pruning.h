// Runs or previews a prune for `dohle backup`, and prints its outcome.
#pragma once

#include <cstdint>

#include "dohle/backup_commands.h"

namespace dohle::app {

struct PruneCommand {
  backup::Retention retention;
  bool only_plans = false;
};

struct PruneOutcome {
  bool is_suspended = false;
  std::int64_t locked_objects = 0;
  std::int64_t incomplete_points = 0;  // that remain
};

[[nodiscard]] runtime::Task<Result<PruneOutcome>> prune_and_print(ArchiveSession session, PruneCommand command);

}  // namespace dohle::app
