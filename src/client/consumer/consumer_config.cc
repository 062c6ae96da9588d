#include <client/consumer_config.h>

#include <utility>

#include <base/config_keys.h>
#include <base/duration.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "core/foreign_settings.h"
#include "core/setting_names.h"

namespace dohle::client {

namespace {

std::unexpected<Error> not_one_of(std::string_view key, std::string_view value, std::string_view allowed) {
  return fail(Errc::kInvalidConfig,
              fmt::format("Invalid value {} for configuration {}: String must be one of: {}", value, key, allowed));
}

Result<std::vector<Assignor>> assignors_of(std::string_view text) {
  std::vector<Assignor> out;
  while (!text.empty()) {
    const auto comma = text.find(',');
    const std::string_view name = trimmed(text.substr(0, comma), " ");
    text = comma == std::string_view::npos ? std::string_view{} : text.substr(comma + 1);
    const auto known = assignor_named(name);
    if (!known) {
      return not_one_of("partition.assignment.strategy", name,
                        "range, roundrobin, sticky, cooperative-sticky or their classes");
    }
    out.push_back(*known);
  }
  if (out.empty()) return fail(Errc::kInvalidConfig, "partition.assignment.strategy must not be empty");
  return out;
}

Result<> read_reset(std::string_view text, ConsumerConfig& config) {
  constexpr std::string_view kByDuration = "by_duration:";
  constexpr std::pair<std::string_view, OffsetReset> kNamed[] = {
      {"latest", OffsetReset::kLatest}, {"earliest", OffsetReset::kEarliest}, {"none", OffsetReset::kNone}};
  for (const auto& [name, reset] : kNamed) {
    if (text != name) continue;
    config.auto_offset_reset = reset;
    return {};
  }
  const auto ms = text.starts_with(kByDuration) ? parse_duration_ms(text.substr(kByDuration.size())) : std::nullopt;
  if (ms.value_or(-1) < 0)
    return not_one_of("auto.offset.reset", text, "latest, earliest, none, by_duration:PnDTnHnMn.nS");
  config.auto_offset_reset = OffsetReset::kByDuration;
  config.auto_offset_reset_duration_ms = *ms;
  return {};
}

// Each protocol has settings of its own, which mean nothing to the other.
Result<> read_protocol(const Properties& properties, const std::string& name, ConsumerConfig& config) {
  config.uses_consumer_protocol = name == "CONSUMER";
  std::vector<std::string_view> unsuited{"partition.assignment.strategy", "heartbeat.interval.ms",
                                         "session.timeout.ms"};
  if (!config.uses_consumer_protocol) unsuited = {"group.remote.assignor"};
  std::erase_if(unsuited, [&](std::string_view key) { return setting_text(properties, key).empty(); });
  if (!unsuited.empty()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{} cannot be set when group.protocol={}", fmt::join(unsuited, ", "), name));
  }
  return {};
}

// Values that are converted after they are read.
struct ConsumerTexts {
  std::string group_id;
  std::string instance_id;
  std::string protocol = "CLASSIC";
  std::string remote_assignor;
  std::string assignors = "range,cooperative-sticky";
  std::string reset;
  std::string isolation = "read_committed";  // a ConsumerConfig that is not read from settings sees the whole log
};

ConfigKeys consumer_keys(ConsumerConfig& config, ConsumerTexts& texts) {
  return {
      config_key("group.id", texts.group_id, "The consumer group."),
      config_key("group.instance.id", texts.instance_id, "Makes the member static."),
      choice_key("group.protocol", texts.protocol, {"CLASSIC", "CONSUMER"}, "The rebalance protocol."),
      config_key("group.remote.assignor", texts.remote_assignor, "The coordinator's assignor."),
      config_key("partition.assignment.strategy", texts.assignors, "The assignors of a classic group."),
      config_key("auto.offset.reset", texts.reset, "Where to start without a valid offset."),
      config_key("enable.auto.offset.store", config.enable_auto_offset_store, "Commits all that was polled."),
      choice_key("isolation.level", texts.isolation, {"read_committed", "read_uncommitted"},
                 "Whether open and aborted transactions are visible.", kExactCase),
      config_key("enable.auto.commit", config.enable_auto_commit, "Commits offsets periodically."),
      config_key("check.crcs", config.check_crcs, "Verifies the checksum of each batch."),
      config_key("allow.auto.create.topics", config.allow_auto_create_topics, "Lets a subscription create a topic."),
      config_key("auto.commit.interval.ms", config.auto_commit_interval_ms, 0, INT32_MAX, "Time between commits."),
      config_key("fetch.min.bytes", config.fetch_min_bytes, 0, INT32_MAX, "Data that a fetch waits for."),
      config_key("fetch.max.wait.ms", config.fetch_max_wait_ms, 0, INT32_MAX, "How long a fetch waits for it."),
      config_key("fetch.max.bytes", config.fetch_max_bytes, 0, INT32_MAX, "Size limit of a fetch response."),
      config_key("max.partition.fetch.bytes", config.max_partition_fetch_bytes, 0, INT32_MAX, "Limit per partition."),
      config_key("max.poll.records", config.max_poll_records, 1, INT32_MAX, "Records that one poll returns."),
      config_key("max.poll.interval.ms", config.max_poll_interval_ms, 1, INT32_MAX, "Time allowed between polls."),
      config_key("session.timeout.ms", config.session_timeout_ms, 1, INT32_MAX, "Time allowed without a heartbeat."),
      config_key("heartbeat.interval.ms", config.heartbeat_interval_ms, 1, INT32_MAX, "Time between heartbeats.")};
}

}  // namespace

SettingNames consumer_setting_names() {
  ConsumerConfig config;
  ConsumerTexts texts;
  return key_names(consumer_keys(config, texts));
}

Result<ConsumerConfig> ConsumerConfig::from(const Properties& given) {
  const Properties properties = translate_librdkafka(given);
  ConsumerConfig config;
  ConsumerTexts texts;
  config.enable_auto_commit = !setting_text(properties, "group.id").empty();
  DOHLE_TRY(read_keys(properties, consumer_keys(config, texts), kKafkaWording));
  if (!texts.group_id.empty()) config.group_id = texts.group_id;
  if (!texts.instance_id.empty()) config.group_instance_id = texts.instance_id;
  if (!texts.remote_assignor.empty()) config.group_remote_assignor = texts.remote_assignor;
  DOHLE_TRY(read_protocol(properties, texts.protocol, config));
  DOHLE_ASSIGN(config.partition_assignment_strategy, assignors_of(texts.assignors));
  if (properties.contains("auto.offset.reset")) DOHLE_TRY(read_reset(texts.reset, config));
  if (texts.isolation == "read_committed") config.isolation_level = IsolationLevel::kReadCommitted;
  return config;
}

}  // namespace dohle::client
