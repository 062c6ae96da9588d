// The kinds of windows, and when their results are emitted. Windows follow the records' timestamps, not the clock. A
// window accepts records until stream time has passed its end by the grace period. A record whose windows have all
// closed is late, and an aggregation drops it. Stream time is the highest timestamp that the operator has seen in its
// task, over all keys and restarts. Without new records it stands still, unless `stream.time.idle.ms` is set.
//
// The functions here check nothing. Invalid lengths, such as a negative grace period, make the topology that uses them
// invalid.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include <dohle/record.h>
#include <dohle/streams/record.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// Windows [start, start + size) that start at the multiples of `advance`, counted from 1970. The size is at least 1 ms.
// A window closes when stream time reaches its end plus `grace`.
struct TimeWindows {
  Duration size = {};
  Duration advance = {};  // from 1 ms to `size`; it has no default
  Duration grace = {};

  // Tumbling windows: each record has exactly one, which closes as soon as stream time reaches its end.
  [[nodiscard]] static TimeWindows of_size_with_no_grace(Duration length) { return {length, length}; }
  // Tumbling windows that accept out-of-order records for `after_end` after their end.
  [[nodiscard]] static TimeWindows of_size_and_grace(Duration length, Duration after_end) {
    return {length, length, after_end};
  }
  // Returns hopping windows that start every `step`, from 1 ms to the size. A record may fall into at most 100,000
  // windows.
  [[nodiscard]] TimeWindows advance_by(Duration step) const { return {size, step, grace}; }
};

// Windows that the application computes, such as calendar days: the equivalent of extending Java's Windows class.
// A window accepts records until stream time reaches its end plus `grace`. Stores and topics hold only its start, so
// results have the end `start + size`, and final results are emitted by that end.
struct CustomWindows {
  Duration size = {};  // of the longest window; at least 1 ms
  Duration grace = {};
  // The windows [start, end) of a timestamp. Each must contain it, have a distinct start from 0 on, and be at most
  // `size` long; otherwise the record fails. Without a window, the record is ignored. Stream threads call it
  // concurrently.
  std::function<std::vector<Window>(std::int64_t timestamp_ms)> windows_for = {};
};

// A window [start, start + time_difference] for each distinct set of records of a key that lie at most
// `time_difference` apart. A window closes when stream time exceeds its end plus `grace`.
struct SlidingWindows {
  Duration time_difference = {};
  Duration grace = {};

  // Windows that close as soon as stream time exceeds their end.
  [[nodiscard]] static SlidingWindows of_time_difference_with_no_grace(Duration difference) { return {difference}; }
  // Windows that accept out-of-order records for `after_end` after their end.
  [[nodiscard]] static SlidingWindows of_time_difference_and_grace(Duration difference, Duration after_end) {
    return {difference, after_end};
  }
};

// A window for each run of a key's records without a pause longer than `inactivity_gap`, from the first timestamp to
// the last. A session closes when stream time exceeds its end plus the gap plus `grace`.
struct SessionWindows {
  Duration inactivity_gap = {};
  Duration grace = {};

  // Sessions that close as soon as stream time exceeds their end plus `gap`.
  [[nodiscard]] static SessionWindows of_inactivity_gap_with_no_grace(Duration gap) { return {gap}; }
  // Sessions that accept out-of-order records for a further `after_end`.
  [[nodiscard]] static SessionWindows of_inactivity_gap_and_grace(Duration gap, Duration after_end) {
    return {gap, after_end};
  }
};

// A record at time t, of the stream on which the join is called, matches the records of the other stream from t -
// max_before to t + max_after, both included. One of the two may be negative, but not their sum. `grace` extends how
// long records are stored, and how long a left or outer join waits for a match.
struct JoinWindows {
  Duration max_before = {};
  Duration max_after = {};
  Duration grace = {};

  // Windows that reach `difference` in each direction.
  [[nodiscard]] static JoinWindows of_time_difference_with_no_grace(Duration difference) {
    return {difference, difference};
  }
  // The same, with a grace period of `after_end`.
  [[nodiscard]] static JoinWindows of_time_difference_and_grace(Duration difference, Duration after_end) {
    return {difference, difference, after_end};
  }
  // Returns a copy that matches the other stream's records up to `difference` earlier.
  [[nodiscard]] JoinWindows before(Duration difference) const { return {difference, max_after, grace}; }
  // Returns a copy that matches the other stream's records up to `difference` later.
  [[nodiscard]] JoinWindows after(Duration difference) const { return {max_before, difference, grace}; }
};

// When a windowed aggregation forwards its results.
enum class EmitStrategy : std::uint8_t {
  kOnWindowUpdate,  // every new result, as far as the cache does not merge them
  kOnWindowClose,   // only the final result, when stream time closes the window
};

// The limits of the suppression buffer of one task, which is held in memory and has one record for each key. A negative
// limit makes the topology invalid.
struct BufferConfig {
  std::int64_t max_records = std::numeric_limits<std::int64_t>::max();
  // Counts the serialized keys, values and headers, and a fixed amount for each record. The buffer needs more memory
  // than that.
  std::int64_t max_bytes = std::numeric_limits<std::int64_t>::max();
  // If true, exceeding a limit fails the task with kPolicyViolation; if false, the oldest updates are emitted early.
  // With until_window_closes(), exceeding a limit always fails the task.
  bool shut_down_when_full = false;
  bool logging = true;       // false: no changelog, so buffered updates are lost when the task restarts or moves
  Settings log_config = {};  // topic settings of the changelog
};

// What KTable::suppress() holds back. Its stream time advances only with the updates that reach it, so a cache in front
// of it can delay results until the next commit.
struct Suppressed {
  std::optional<Duration> time_limit = {};  // absent: until the window closes
  BufferConfig buffer = {};
  std::string name = {};  // see with_name(); empty for a generated name

  // Holds each window's result until the window closes. A window that was deleted by then is not emitted.
  [[nodiscard]] static Suppressed until_window_closes(BufferConfig limits = {}) { return {{}, std::move(limits)}; }
  // Emits a key's latest update once stream time has advanced by `limit` since its first buffered update. Later updates
  // do not restart the wait.
  [[nodiscard]] static Suppressed until_time_limit(Duration limit, BufferConfig limits = {}) {
    return {limit, std::move(limits)};
  }
  // Returns a copy that names the node, and its store `<name>-store`.
  [[nodiscard]] Suppressed with_name(std::string node) const { return {time_limit, buffer, std::move(node)}; }
};

}  // namespace dohle::DOHLE_V1::streams
