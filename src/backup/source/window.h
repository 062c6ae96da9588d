// One attempt at a consistent point: observes the source in rounds, stores the logs from their stable copies to the
// last round, and has a CutFinder decide what of that counts.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cluster/log_ranges.h"
#include "source/backup_run.h"

namespace dohle::backup {

struct Window {
  Index tail;
  std::vector<std::string> doubts;  // another attempt may resolve them
  bool was_overtaken = false;       // the source has deleted records before they were read
};

// The topics that need more care, as earlier attempts have found.
struct WindowHints {
  std::set<std::string> watched;  // if there are any, there are more rounds, and most ask only these
  std::set<std::string> purged;   // like repartition topics, they are read during the rounds
};

// `ranges` are empty, at last stable offsets that were listed before the manifest's groups. Sets the manifest's time
// and the ends of its logs, and corrects the offsets of its groups. Adds to the hints.
[[nodiscard]] runtime::Task<Result<Window>> take_window(BackupRun& run, LogRanges ranges, WindowHints& hints);

}  // namespace dohle::backup
