#include "core/task_config.h"

#include <ranges>
#include <utility>

#include <base/ascii.h>
#include <base/log.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "core/try.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::string_view kDeserializationHandler = "deserialization.exception.handler";
constexpr std::string_view kOldDeserializationHandler = "default.deserialization.exception.handler";
constexpr std::string_view kProcessingHandler = "processing.exception.handler";
constexpr std::string_view kProductionHandler = "production.exception.handler";
constexpr std::string_view kOldProductionHandler = "default.production.exception.handler";
constexpr std::string_view kOptimization = "topology.optimization";
constexpr std::string_view kTimestampExtractor = "default.timestamp.extractor";

// Also accepts the names of Java's built-in handlers.
Result<> read_policy(std::string_view name, const std::string& text, ErrorPolicy& out) {
  const std::string value = ascii_lower(text);
  if (value == "fail" || value.starts_with("org.apache.kafka.streams.errors.logandfail") ||
      value == "org.apache.kafka.streams.errors.defaultproductionexceptionhandler") {
    out = ErrorPolicy::kFail;
  } else if (value == "skip" || value.starts_with("org.apache.kafka.streams.errors.logandcontinue")) {
    out = ErrorPolicy::kSkip;
  } else if (!value.empty()) {
    return Error{ErrorCode::kInvalidConfig, fmt::format("{} must be 'fail' or 'skip', not '{}'", name, text)};
  }
  return {};
}

// Java has no built-in handler that skips, so the settings of a Java application often name a class of its own.
Result<> read_production_policy(std::string_view name, const std::string& text, ErrorPolicy& out) {
  Result<> read = read_policy(name, text, out);
  if (read || !text.contains('.')) return read;
  dohle::log::warn("streams", "{}={} has no effect, since it is not built in; use Topology::set_exception_handlers()",
                   name, text);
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

// Settings that need more than the table to be interpreted.
struct TaskClassNames {
  std::string old_deserialization, deserialization, processing, old_production, production, extractor;
};

ConfigKeys task_keys(TaskConfig& config, TaskClassNames& names) {
  return {
      config_key(kOldDeserializationHandler, names.old_deserialization, "Deprecated name of the next."),
      config_key(kDeserializationHandler, names.deserialization, "'fail' or 'skip' for an unreadable record."),
      config_key(kProcessingHandler, names.processing, "'fail' or 'skip' when a processor fails."),
      config_key(kOldProductionHandler, names.old_production, "Deprecated name of the next."),
      config_key(kProductionHandler, names.production, "'fail' or 'skip' for a result that is too large."),
      config_key(kTimestampExtractor, names.extractor, "One of Java's built-in extractors."),
      config_key("max.task.idle.ms", config.max_task_idle_ms, -1, INT64_MAX, "Wait for an empty input."),
      config_key("stream.time.idle.ms", config.stream_time_idle_ms, -1, INT64_MAX, "Idle time that closes windows."),
      config_key("__emit.interval.ms.kstreams.windowed.aggregation__", config.window_emit_interval_ms, 0, INT64_MAX,
                 "Time between scans for closed windows."),
      config_key("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", config.join_emit_interval_ms, 0,
                 INT64_MAX, "Time between scans for unjoined records."),
      config_key("errors.dead.letter.queue.topic.name", config.dead_letter_topic, "The topic for failed records.")};
}

Result<TaskConfig> parse_task_config(const Settings& settings, TaskConfig config) {
  TaskClassNames names;
  for (const Result<>& read :
       {read_settings(settings, task_keys(config, names)),
        read_policy(kOldDeserializationHandler, names.old_deserialization, config.on_deserialization_error),
        read_policy(kDeserializationHandler, names.deserialization, config.on_deserialization_error),
        read_policy(kProcessingHandler, names.processing, config.on_processing_error),
        read_production_policy(kOldProductionHandler, names.old_production, config.on_production_error),
        read_production_policy(kProductionHandler, names.production, config.on_production_error)}) {
    if (!read) return read.error();
  }
  config.default_timestamp = read_default_timestamp(names.extractor);
  return config;
}

}  // namespace

Result<> read_settings(const Settings& settings, const ConfigKeys& keys) {
  const auto read = read_keys(PropertyMap(settings.begin(), settings.end()), keys);
  if (!read) return Error{ErrorCode::kInvalidConfig, read.error().message};
  return {};
}

Result<TaskConfig> TaskConfig::parse(const Settings& settings) { return parse_task_config(settings, TaskConfig()); }

Result<TaskConfig> TaskConfig::parse_for_cluster(const Settings& settings) {
  TaskConfig defaults;
  defaults.window_emit_interval_ms = defaults.join_emit_interval_ms = 0;
  defaults.has_compacted_changelogs = true;
  Result<TaskConfig> config = parse_task_config(settings, std::move(defaults));
  if (config) config->emits_unmatched_on_close = config->join_emit_interval_ms == 0;
  return config;
}

Result<Optimizations> Optimizations::parse(const Settings& settings) {
  const auto found = settings.find(std::string(kOptimization));
  const std::string value = found == settings.end() ? "" : ascii_lower(trimmed(found->second));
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

bool TaskConfig::is_setting(std::string_view name) {
  TaskConfig config;
  TaskClassNames names;
  return name.starts_with("topic.") || defines_key(task_keys(config, names), name) || name == kOptimization ||
         name == "application.id" || name == "windowstore.changelog.additional.retention.ms";
}

}  // namespace dohle::v1::streams::detail
