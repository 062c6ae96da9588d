// The settings that change what a task computes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/config_keys.h>
#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/streams/exception_handlers.h>

namespace dohle::v1::streams::detail {

// Java's built-in timestamp extractors.
enum class DefaultTimestamp : std::uint8_t { kFailOnInvalid, kSkipInvalid, kPartitionTimeOnInvalid, kWallClock };

struct TaskConfig {
  std::int64_t max_task_idle_ms = 0;      // max.task.idle.ms; -1: never wait for an empty input
  std::int64_t stream_time_idle_ms = -1;  // stream.time.idle.ms; -1: windows close only by records
  // stream.time.max.lag.ms: how far the watermark may trail the newest input; -1: any distance; 0: as in Java.
  std::int64_t max_lag_ms = 0;
  // stream.time.max.skew.ms: a timestamp that is further ahead of its neighbors or the wall clock does not advance
  // stream time; -1: all do, as in Java.
  std::int64_t max_skew_ms = -1;
  std::string late_topic = {};  // late.records.topic.name
  // For the comparison with Java, which has wrong results in a few edge cases.
  bool repeats_java_faults = false;
  // Java's limits on the rate of scans, by the wall clock. They make results depend on timing, so an instance uses 0.
  std::int64_t window_emit_interval_ms = 1000;
  std::int64_t join_emit_interval_ms = 1000;
  bool emits_unmatched_on_close = false;  // otherwise at the same moments as Java, up to a join window later
  bool has_compacted_changelogs = false;  // false in the test driver, whose changelogs equal Java's
  HandlerResponse on_deserialization_error = HandlerResponse::kFail;      // deserialization.exception.handler
  HandlerResponse on_processing_error = HandlerResponse::kFail;           // processing.exception.handler
  HandlerResponse on_production_error = HandlerResponse::kFail;           // production.exception.handler
  std::string dead_letter_topic;                                          // errors.dead.letter.queue.topic.name
  DefaultTimestamp default_timestamp = DefaultTimestamp::kFailOnInvalid;  // default.timestamp.extractor

  [[nodiscard]] bool has_watermarks() const { return max_lag_ms != 0 || max_skew_ms >= 0; }

  // Ignores the settings that are not its own. The defaults are those of the test driver.
  [[nodiscard]] static Result<TaskConfig> parse(const Settings& settings);
  // With the defaults of an instance that runs against a cluster.
  [[nodiscard]] static Result<TaskConfig> parse_for_cluster(const Settings& settings);
  // What parse() and plan_topology() read, apart from topic.*.
  [[nodiscard]] static std::vector<std::string_view> setting_names();
};

// The values of `topology.optimization`.
struct Optimizations {
  bool reuses_source_topics = false;
  bool merges_repartition_topics = false;
  bool has_single_store_self_joins = false;

  [[nodiscard]] static Result<Optimizations> parse(const Settings& settings);
  [[nodiscard]] bool any() const {
    return reuses_source_topics || merges_repartition_topics || has_single_store_self_joins;
  }
};

// read_keys() for the types of the public API.
[[nodiscard]] Result<> read_settings(const Settings& settings, const ConfigKeys& keys);

}  // namespace dohle::v1::streams::detail
