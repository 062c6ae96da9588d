// TaskHealth: decides whether data flows through a task, from what the task reports. No I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <connect/connector.h>
#include <runtime/clock.h>

namespace dohle::connect {

enum class Health : std::uint8_t { kHealthy, kStalled, kWaiting, kFailing, kUnknown };
// "HEALTHY", as in the REST API.
[[nodiscard]] std::string_view to_string(Health health);

struct HealthVerdict {
  Health health = Health::kUnknown;
  std::string reason = {};                            // empty if healthy
  std::optional<runtime::Duration> stalled_for = {};  // set once it has reached the stall timeout
  std::optional<std::int64_t> lag = {};
  std::optional<std::int64_t> lag_ms = {};
  std::optional<std::int64_t> lag_bytes = {};
  std::string position = {};
};

class TaskHealth {
 public:
  using Time = runtime::MonotonicTime;

  // A restarted task that has a backlog must make progress for at least this long to count as recovered.
  static constexpr runtime::Duration kMinProbation = std::chrono::seconds(10);
  // The same after a failure in another run, of which only the status is known.
  static constexpr runtime::Duration kInheritedProbation = std::chrono::seconds(30);
  // Fewer may be the last bad records of a source that works.
  static constexpr std::uint64_t kMaxSkippedInARow = 10;

  void set_stall_timeout(runtime::Duration timeout) { stall_timeout_ = timeout; }

  // The task holds records that it has to store or deliver.
  void begin_work(Time now);
  // It no longer holds the oldest of them.
  void end_work(Time now, bool has_more);
  // Records were stored or delivered. Ignored for a source that reports its position.
  void note_records(Time now);
  // A restart would not repeat what the task has done so far.
  void note_checkpoint(Time now);
  // A source's poll has returned so many records.
  void note_polled(std::uint64_t records) { attempt_.polled += records; }
  // Those of the oldest poll are stored. Without a new offset, a restart may repeat them.
  void note_stored(std::uint64_t records, bool has_new_offset);
  // errors.tolerance has let records pass.
  void note_skipped(std::uint64_t records = 1) { skipped_in_a_row_ += records; }
  // A record has reached its destination.
  void note_delivered() { skipped_in_a_row_ = 0; }
  // What the task knows after a poll. `may_fail_again`: it is known not to be past the cause of its last failure.
  void observe(const SourceHealth& report, Time now, bool may_fail_again = false);

  void note_failure();
  void inherit_failure() { recovery_ = Recovery{.probation = kInheritedProbation}; }
  // True from a failure until the task has caught up, or has a checkpoint after twice the time that a restart needs to
  // reach the place of the failure. A source must also have stored more records than lay between its offsets and the
  // failure.
  [[nodiscard]] bool is_failing() const { return recovery_.has_value(); }

  // `trouble` is what the task waits for.
  [[nodiscard]] HealthVerdict verdict(Time now, std::string_view trouble) const;

 private:
  // In order of precedence: a task is in the first state that applies.
  enum class State : std::uint8_t {
    kRecovering,      // it has failed, and is not yet past the failure
    kStalled,         // it has had work but no progress for the stall timeout
    kWaiting,         // it reports what it waits for
    kIncomplete,      // the source knows that data is missing
    kSkipping,        // errors.tolerance drops every record
    kStarting,        // there is no report since the last start
    kUnmeasurable,    // the source cannot determine its backlog
    kReportExpired,   // the last measurement is too old
    kCaughtUp,        // the source has nothing new
    kProgressing,     // records have flowed recently
    kSilent,          // no records flow, and the backlog is unknown
    kNewBacklog,      // it was caught up, and has work again
    kInitialBacklog,  // it has work, and has never caught up
  };

  // What a failed task must achieve to count as recovered, unless it catches up first.
  struct Recovery {
    runtime::Duration probation;
    std::uint64_t records_to_failure = 0;  // that a restarted source repeats
  };

  // What is known since the last start.
  struct Attempt {
    std::optional<Time> first_progress;
    std::optional<Time> last_progress;
    std::optional<Time> checkpoint;
    std::optional<Time> observed_at;
    bool was_caught_up = false;
    std::uint64_t polled = 0;
    std::uint64_t stored = 0;
    std::uint64_t unrepeated = 0;  // `stored` when the source last had a new offset or had caught up
  };

  void note_progress(Time now);
  [[nodiscard]] bool is_past_failed_records(const Recovery& recovery) const {
    return recovery.records_to_failure == 0 || attempt_.stored > recovery.records_to_failure;
  }
  [[nodiscard]] runtime::Duration time_without_progress(Time now) const;
  [[nodiscard]] State state(Time now, bool has_trouble) const;
  // Sets only the health and the reason.
  [[nodiscard]] HealthVerdict describe_state(Time now, std::string_view trouble) const;
  [[nodiscard]] bool is_expired(Time time, Time now) const {
    return now - time > report_.measure_interval + stall_timeout_;
  }

  runtime::Duration stall_timeout_ = std::chrono::seconds(30);
  SourceHealth report_;  // the last one, with `backlog` and `measured_at` filled in
  Attempt attempt_;
  std::optional<Time> holding_since_;  // the task has held the same records
  std::optional<Time> behind_since_;   // the source has had more, and the task has made no progress
  std::optional<Recovery> recovery_;
  std::uint64_t skipped_in_a_row_ = 0;
};

}  // namespace dohle::connect
