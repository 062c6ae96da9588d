#include <client/consumer_config.h>

#include <utility>

#include <base/config_keys.h>
#include <base/duration.h>
#include <base/property_lists.h>
#include <fmt/format.h>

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
Result<> read_protocol(const Properties& properties, ConsumerConfig& config) {
  std::string name = "CLASSIC";
  const ConfigKey protocol = choice_key("group.protocol", name, {"CLASSIC", "CONSUMER"}, "The rebalance protocol.");
  DOHLE_TRY(read_keys(properties, {protocol}, kKafkaWording));
  config.uses_consumer_protocol = name == "CONSUMER";
  std::vector<std::string_view> unsuited{"partition.assignment.strategy", "heartbeat.interval.ms",
                                         "session.timeout.ms"};
  if (!config.uses_consumer_protocol) unsuited = {"group.remote.assignor"};
  std::erase_if(unsuited, [&](std::string_view key) { return setting_text(properties, key).empty(); });
  if (!unsuited.empty()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{} cannot be set when group.protocol={}", fmt::join(unsuited, ", "), name));
  }
  if (const auto assignor = setting_text(properties, "group.remote.assignor"); !assignor.empty()) {
    config.group_remote_assignor = assignor;
  }
  return {};
}

}  // namespace

Result<ConsumerConfig> ConsumerConfig::from(const Properties& properties) {
  ConsumerConfig config;
  if (const auto id = setting_text(properties, "group.id"); !id.empty()) config.group_id = id;
  if (const auto id = setting_text(properties, "group.instance.id"); !id.empty()) config.group_instance_id = id;
  DOHLE_TRY(read_protocol(properties, config));
  DOHLE_ASSIGN(config.partition_assignment_strategy,
               assignors_of(setting_text(properties, "partition.assignment.strategy", "range,cooperative-sticky")));
  DOHLE_TRY(read_reset(setting_text(properties, "auto.offset.reset", "latest"), config));
  std::string isolation = "read_uncommitted";
  config.enable_auto_commit = config.group_id.has_value();
  const ConfigKeys keys{
      choice_key("isolation.level", isolation, {"read_committed", "read_uncommitted"},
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
  DOHLE_TRY(read_keys(properties, keys, kKafkaWording));
  if (isolation == "read_committed") config.isolation_level = IsolationLevel::kReadCommitted;
  return config;
}

}  // namespace dohle::client
