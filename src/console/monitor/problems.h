// What is wrong in a cluster, and why. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "monitor/snapshot.h"

namespace dohle::console {

struct Problem {
  std::string_view kind;  // the page has a sentence and a next step for each
  // Of a symptom: the kind of the problem that explains it. That problem is listed too, and has no cause itself.
  std::string_view cause;
  bool is_critical = false;
  std::int64_t count = 0;
  std::vector<std::string> names;    // the first few topics, brokers, groups or connectors
  std::vector<std::string> details;  // the first few partitions or messages
};

// One entry for each kind and cause; the critical ones first. A group or sink is behind when the oldest record that it
// has not processed is older than `lag_warning_ms`, or than its mark allows.
[[nodiscard]] std::vector<Problem> find_problems(const Snapshot& snapshot, std::int64_t lag_warning_ms);

// The topics that do not exist but that clients keep looking up, the most recent first. They are not problems, because
// many libraries do that for a deleted topic until the application restarts.
[[nodiscard]] std::vector<std::string> find_missing_topics(const Snapshot& snapshot);

// Compares the groups and connectors of `snapshot` with `previous`, which may be null. Adds gaps for the groups,
// connectors and uploads whose progress is unknown, and for the missing topics that clients seem to wait for.
void track_progress(const Snapshot* previous, std::int64_t lag_warning_ms, Snapshot& snapshot);

}  // namespace dohle::console
