#include "core/task_config.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "core/try.h"

namespace dohle::v1::streams::detail {
namespace {

// A deprecated name comes before the one that overrides it.
constexpr std::pair<std::string_view, HandlerResponse TaskConfig::*> kHandlers[] = {
    {"default.deserialization.exception.handler", &TaskConfig::on_deserialization_error},
    {"deserialization.exception.handler", &TaskConfig::on_deserialization_error},
    {"processing.exception.handler", &TaskConfig::on_processing_error},
    {"default.production.exception.handler", &TaskConfig::on_production_error},
    {"production.exception.handler", &TaskConfig::on_production_error}};
constexpr std::string_view kOptimization = "topology.optimization";
constexpr std::string_view kTimestampExtractor = "default.timestamp.extractor";

// Also accepts the names of Java's built-in handlers.
Result<> read_policy(std::string_view name, const std::string& text, HandlerResponse& out) {
  const std::string value = ascii_lower(text);
  if (value == "fail" || value.starts_with("org.apache.kafka.streams.errors.logandfail") ||
      value == "org.apache.kafka.streams.errors.defaultproductionexceptionhandler") {
    out = HandlerResponse::kFail;
  } else if (value == "skip" || value.starts_with("org.apache.kafka.streams.errors.logandcontinue")) {
    out = HandlerResponse::kSkip;
  } else if (name.contains("production") && text.contains('.')) {
    // Java has no built-in handler that skips, so the settings of a Java application often name a class of its own.
    dohle::log::warn("streams", "{}={} has no effect, since it is not built in; use Topology::set_exception_handlers()",
                     name, text);
  } else if (!value.empty()) {
    return Error{ErrorCode::kInvalidConfig, fmt::format("{} must be 'fail' or 'skip', not '{}'", name, text)};
  }
  return {};
}

DefaultTimestamp read_default_timestamp(const std::string& value) {
  constexpr std::pair<std::string_view, DefaultTimestamp> kClasses[] = {
      {"FailOnInvalidTimestamp", DefaultTimestamp::kFailOnInvalid},
      {"LogAndSkipOnInvalidTimestamp", DefaultTimestamp::kSkipInvalid},
      {"UsePartitionTimeOnInvalidTimestamp", DefaultTimestamp::kPartitionTimeOnInvalid},
      {"WallclockTimestampExtractor", DefaultTimestamp::kWallClock}};
  for (const auto& [name, kind] : kClasses) {
    if (value == name || value == "org.apache.kafka.streams.processor." + std::string(name)) return kind;
  }
  if (!value.empty()) {
    dohle::log::warn("streams", "{}={} has no effect, since it is not built in; give each source a timestamp_extractor",
                     kTimestampExtractor, value);
  }
  return DefaultTimestamp::kFailOnInvalid;
}

// Empty if it is not set.
std::string setting_text(const Settings& settings, std::string_view name) {
  return std::string(trimmed_setting(find_or(settings, std::string(name))));
}

ConfigKeys task_keys(TaskConfig& config) {
  return {
      config_key("max.task.idle.ms", config.max_task_idle_ms, -1, INT64_MAX, "Wait for an empty input."),
      config_key("stream.time.idle.ms", config.stream_time_idle_ms, -1, INT64_MAX, "Idle time that closes windows."),
      config_key("stream.time.max.lag.ms", config.max_lag_ms, -1, INT64_MAX, "How far windows wait for other tasks."),
      config_key("stream.time.max.skew.ms", config.max_skew_ms, -1, INT64_MAX, "Tolerated lead of a timestamp."),
      config_key("late.records.topic.name", config.late_topic, "The topic for late records."),
      config_key("__emit.interval.ms.kstreams.windowed.aggregation__", config.window_emit_interval_ms, 0, INT64_MAX,
                 "Time between scans for closed windows."),
      config_key("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", config.join_emit_interval_ms, 0,
                 INT64_MAX, "Time between scans for unjoined records."),
      config_key("errors.dead.letter.queue.topic.name", config.dead_letter_topic, "The topic for failed records.")};
}

Result<TaskConfig> parse_task_config(const Settings& settings, TaskConfig config) {
  STREAMS_TRY(read_settings(settings, task_keys(config)));
  for (const auto& [name, policy] : kHandlers) {
    STREAMS_TRY(read_policy(name, setting_text(settings, name), config.*policy));
  }
  config.default_timestamp = read_default_timestamp(setting_text(settings, kTimestampExtractor));
  return config;
}

}  // namespace

Result<> read_settings(const Settings& settings, const ConfigKeys& keys) {
  const auto read = read_keys(PropertyMap(settings.begin(), settings.end()), keys);
  if (!read) return Error{ErrorCode::kInvalidConfig, read.error().message};
  return {};
}

Result<TaskConfig> TaskConfig::parse(const Settings& settings) {
  TaskConfig defaults;
  defaults.repeats_java_faults = settings.contains("__repeat.java.faults__");
  return parse_task_config(settings, std::move(defaults));
}

Result<TaskConfig> TaskConfig::parse_for_cluster(const Settings& settings) {
  TaskConfig defaults;
  defaults.window_emit_interval_ms = defaults.join_emit_interval_ms = 0;
  defaults.has_compacted_changelogs = true;
  defaults.max_lag_ms = -1;
  defaults.max_skew_ms = 10'000;
  Result<TaskConfig> config = parse_task_config(settings, std::move(defaults));
  if (config) config->emits_unmatched_on_close = config->join_emit_interval_ms == 0;
  return config;
}

Result<Optimizations> Optimizations::parse(const Settings& settings) {
  const std::string value = ascii_lower(trimmed(find_or(settings, std::string(kOptimization))));
  if (value == "all") return Optimizations{true, true, true};
  Optimizations chosen;
  if (value == "none") return chosen;
  for (const auto part : std::views::split(value, ',')) {
    const std::string_view name = trimmed(std::string_view(part));
    if (name == "reuse.ktable.source.topics") {
      chosen.reuses_source_topics = true;
    } else if (name == "merge.repartition.topics") {
      chosen.merges_repartition_topics = true;
    } else if (name == "single.store.self.join") {
      chosen.has_single_store_self_joins = true;
    } else {
      return Error{ErrorCode::kInvalidConfig,
                   fmt::format("{} must be all, none, or a list of reuse.ktable.source.topics, "
                               "merge.repartition.topics and single.store.self.join, not '{}'",
                               kOptimization, value)};
    }
  }
  return chosen;
}

std::vector<std::string_view> TaskConfig::setting_names() {
  std::vector<std::string_view> names{kTimestampExtractor, kOptimization, "application.id",
                                      "windowstore.changelog.additional.retention.ms"};
  for (const auto& [name, policy] : kHandlers) names.push_back(name);
  TaskConfig config;
  for (const ConfigKey& key : task_keys(config)) names.push_back(key.name);
  return names;
}

}  // namespace dohle::v1::streams::detail
