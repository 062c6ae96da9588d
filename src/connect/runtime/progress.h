// Progress: what a task has done, for people who look whether it goes on.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include <connect/value.h>
#include <runtime/clock.h>

#include "runtime/task_health.h"

namespace dohle::connect {

// How much has come within the last minute.
class RecentCount {
 public:
  void add(std::uint64_t count, runtime::MonotonicTime now);
  [[nodiscard]] std::uint64_t at(runtime::MonotonicTime now) const;

 private:
  struct Second {
    std::int64_t time_s = -1;
    std::uint64_t count = 0;
  };
  std::array<Second, 60> seconds_{};
};

struct Progress {
  std::uint64_t records = 0;  // stored, or delivered
  std::uint64_t errors = 0;   // records that were passed over
  RecentCount recent_records = {};
  RecentCount recent_errors = {};
  std::int64_t last_record_ms = -1;
  std::int64_t buffered = 0;  // records that a sink has accepted and not yet written
  TaskHealth health = {};
  std::string warning = {};
  std::string trouble = {};              // what it waits for to get better
  std::int64_t polls = 0;                // of a source, that have succeeded
  bool has_opaque_offsets = false;       // the worker cannot compare them with the source
  std::optional<runtime::MonotonicTime> last_error = {};    // when a record was last skipped
  std::optional<runtime::MonotonicTime> last_failure = {};  // when the task last failed

  void note_skipped(std::uint64_t count, runtime::MonotonicTime now) {
    errors += count;
    if (count > 0) last_error = now;
    recent_errors.add(count, now);
    health.note_skipped(count);
  }
};

[[nodiscard]] Value progress_json(const Progress& progress, runtime::MonotonicTime now, std::int64_t wall_ms);

// A worker writes the status of a task at least this often.
inline constexpr std::int64_t kStatusRefreshMs = 10'000;
// The progress that a worker reported at `reported_ms`, with that time. An old report has no lag and unknown health.
[[nodiscard]] Value progress_as_of(Value progress, std::int64_t reported_ms, std::int64_t wall_ms);

}  // namespace dohle::connect
