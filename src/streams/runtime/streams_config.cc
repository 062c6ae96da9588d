#include "runtime/streams_config.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <base/log.h>
#include <base/trim.h>
#include <client/unused_settings.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

Error invalid_config(std::string message) { return {ErrorCode::kInvalidConfig, std::move(message)}; }

// Client settings that Streams does not pass on.
constexpr auto kManagedSettings = std::to_array<std::string_view>(
    {"group.protocol", "group.id", "group.remote.assignor", "partition.assignment.strategy", "enable.auto.commit",
     "enable.auto.offset.store", "auto.commit.interval.ms", "allow.auto.create.topics", "transactional.id",
     "partitioner"});
constexpr std::string_view kTagPrefix = "client.tag.";

// `defaults`, overridden by the settings without a prefix, and then by those with each of `prefixes`.
client::Properties properties_for(const Settings& settings, client::Properties defaults,
                                  std::initializer_list<std::string_view> prefixes) {
  for (const auto& [name, value] : settings) defaults[name] = value;
  for (const std::string_view prefix : prefixes) {
    for (const auto& [name, value] : settings) {
      if (name.starts_with(prefix)) defaults[name.substr(prefix.size())] = value;
    }
  }
  for (const std::string_view managed : kManagedSettings) defaults.erase(std::string(managed));
  return defaults;
}

template <typename Config>
Result<> read_client(const client::Properties& properties, ClientSettings<Config>& out) {
  auto common = client::ClientConfig::from(properties);
  if (!common) return invalid_config(common.error().message);
  auto own = Config::from(properties);
  if (!own) return invalid_config(own.error().message);
  out = {std::move(*common), std::move(*own)};
  return {};
}

client::Properties consumer_defaults() {
  return {{"auto.offset.reset", "earliest"}, {"max.poll.records", "2000"}, {"fetch.max.wait.ms", "100"}};
}

client::Properties producer_defaults() {
  return {{"linger.ms", "100"}, {"batch.size", "131072"}, {"buffer.memory", "16777216"}};
}

Result<> read_clients(const Settings& settings, StreamsConfig& config) {
  const client::Properties consumer = consumer_defaults();
  client::Properties producer = properties_for(settings, producer_defaults(), {"producer."});
  if (config.is_exactly_once) producer["transactional.id"] = "set for each thread";
  producer.emplace("transaction.timeout.ms", "10000");
  STREAMS_TRY(read_client(properties_for(settings, consumer, {"consumer.", "main.consumer."}), config.consumer));
  STREAMS_TRY(
      read_client(properties_for(settings, consumer, {"consumer.", "restore.consumer."}), config.restore_consumer));
  STREAMS_TRY(
      read_client(properties_for(settings, consumer, {"consumer.", "global.consumer."}), config.global_consumer));
  STREAMS_TRY(read_client(producer, config.producer));
  auto admin = client::ClientConfig::from(properties_for(settings, {}, {"admin."}));
  if (!admin) return invalid_config(admin.error().message);
  config.admin = std::move(*admin);
  config.restore_consumer.own.auto_offset_reset = client::OffsetReset::kNone;
  config.restore_consumer.own.isolation_level = client::IsolationLevel::kReadCommitted;
  config.global_consumer.own.auto_offset_reset = client::OffsetReset::kNone;
  for (auto* reader : {&config.consumer, &config.restore_consumer, &config.global_consumer}) {
    reader->own.allow_auto_create_topics = false;
    if (config.is_exactly_once) reader->own.isolation_level = client::IsolationLevel::kReadCommitted;
  }
  return {};
}

// Like a producer's idempotence, the default guarantee gives way to explicit settings that exclude it.
Result<bool> allows_exactly_once(const Settings& settings) {
  StreamsConfig config;
  STREAMS_TRY(read_settings(settings, {config_key("state.changelog.fencing", config.fences_changelogs)}));
  STREAMS_TRY(read_clients(settings, config));
  const bool is_allowed = config.fences_changelogs && config.producer.own.enable_idempotence &&
                          config.consumer.own.isolation_level == client::IsolationLevel::kReadCommitted &&
                          config.global_consumer.own.isolation_level == client::IsolationLevel::kReadCommitted;
  if (!is_allowed) {
    log::warn("streams",
              "Using processing.guarantee=at_least_once, because the settings turn off idempotence, read_committed or "
              "state.changelog.fencing");
  }
  return is_allowed;
}

ConfigKeys instance_keys(StreamsConfig& config) {
  return {config_key("num.stream.threads", config.threads, 1, 1024, "Threads that process tasks."),
          config_key("commit.interval.ms", config.commit_interval_ms, 0, INT64_MAX, "Time between commits."),
          config_key("poll.ms", config.poll_ms, 0, INT64_MAX, "How long a thread waits for input."),
          config_key("task.timeout.ms", config.task_timeout_ms, 0, INT64_MAX, "How long a stalled task is retried."),
          config_key("repartition.purge.interval.ms", config.purge_interval_ms, 0, INT64_MAX, "Time between purges."),
          config_key("buffered.records.per.partition", config.buffered_records, 1, INT64_MAX, "Input queue limit."),
          config_key("replication.factor", config.replication_factor, -1, INT16_MAX, "For internal topics."),
          config_key("cache.max.bytes.buffering", config.cache_bytes, 0, INT64_MAX, "Deprecated name of the next."),
          config_key("statestore.cache.max.bytes", config.cache_bytes, 0, INT64_MAX, "Record cache size."),
          config_key("state.memory.max.bytes", config.memory_bytes, 1 << 20, INT64_MAX, "Memory of persistent stores."),
          config_key("state.checkpoint.interval.ms", config.checkpoint_interval_ms, 0, INT64_MAX,
                     "Time between checkpoints."),
          config_key("state.cleanup.delay.ms", config.cleanup_delay_ms, 0, INT64_MAX, "Retention of unassigned state."),
          config_key("state.changelog.fencing", config.fences_changelogs, "Transactions for at_least_once changelogs."),
          config_key("upgrade.trusted.names", config.trusted_names, "Kept by an upgrade without a check."),
          config_key("state.dir", config.state_dir, "The directory of persistent stores.")};
}

std::optional<std::string> why_client_ignores(std::string_view name, const Settings& settings, bool is_classic,
                                              std::span<const std::string_view> own_names) {
  using enum client::ClientKind;
  constexpr std::pair<std::string_view, client::ClientKind> kClients[] = {{"producer.", kProducer},
                                                                          {"consumer.", kConsumer},
                                                                          {"main.consumer.", kConsumer},
                                                                          {"restore.consumer.", kConsumer},
                                                                          {"global.consumer.", kConsumer},
                                                                          {"admin.", kAny},
                                                                          {"", kAny}};
  const auto [prefix, kind] =
      *std::ranges::find_if(kClients, [&](const auto& one) { return name.starts_with(one.first); });
  name.remove_prefix(prefix.size());
  if (!prefix.empty()) own_names = {};
  if (!is_classic &&
      (name == "num.standby.replicas" || name == "session.timeout.ms" || name == "heartbeat.interval.ms")) {
    return fmt::format("set the group's streams.{} on the broker", name);
  }
  if (std::ranges::count(own_names, name) > 0) return std::nullopt;
  if (std::ranges::count(kManagedSettings, name) > 0) return "Streams controls it";
  client::Properties defaults = consumer_defaults();
  defaults.merge(producer_defaults());
  const auto properties = properties_for(settings, std::move(defaults), {kind == kConsumer ? "consumer." : "", prefix});
  return client::why_unused(name, properties, kind, own_names);
}

// `keys` are the rows that parse() reads besides instance_keys().
Result<> check_unused_settings(const Settings& settings, const ConfigKeys& keys, StreamsConfig& config) {
  std::vector<std::string_view> own_names = TaskConfig::setting_names();
  for (const ConfigKey& key : keys) own_names.push_back(key.name);
  for (const ConfigKey& key : instance_keys(config)) own_names.push_back(key.name);
  std::vector<client::UnusedSetting> unused;
  for (const auto& [name, value] : settings) {
    if (name.starts_with("topic.") || name.starts_with(kTagPrefix)) continue;
    auto reason = why_client_ignores(name, settings, config.is_classic, own_names);
    if (reason) unused.push_back({name, std::move(*reason)});
  }
  const auto reported = client::report_unused(unused, client::Properties(settings.begin(), settings.end()), "streams");
  if (!reported) return invalid_config(reported.error().message);
  return {};
}

}  // namespace

Result<StreamsConfig> StreamsConfig::parse(const Settings& settings, bool has_patterns) {
  StreamsConfig config;
  STREAMS_ASSIGN(config.task, TaskConfig::parse_for_cluster(settings));

  std::string guarantee = "exactly_once_v2";
  std::string protocol = has_patterns ? "classic" : "streams";
  std::string server;
  const ConfigKeys keys{
      choice_key("processing.guarantee", guarantee, {"at_least_once", "exactly_once_v2"}, "Delivery semantics."),
      choice_key("group.protocol", protocol, {"streams", "classic"}, "The rebalance protocol."),
      config_key("application.server", server, "The host:port of this instance, for interactive queries."),
      config_key("num.standby.replicas", config.standby_replicas, 0, INT16_MAX, "Copies of state.")};
  STREAMS_TRY(read_settings(settings, keys));
  config.is_exactly_once = guarantee == "exactly_once_v2";
  if (!settings.contains("processing.guarantee")) {
    STREAMS_ASSIGN(config.is_exactly_once, allows_exactly_once(settings));
  }
  config.is_classic = protocol == "classic";
  if (has_patterns && !config.is_classic) {
    return invalid_config("A topic pattern needs group.protocol=classic, since streams groups have no patterns");
  }
  if (config.is_exactly_once) config.commit_interval_ms = 100;
  STREAMS_TRY(read_settings(settings, instance_keys(config)));
  if (config.replication_factor == 0) return invalid_config("replication.factor must be -1, or from 1 to 32767");
  STREAMS_TRY(check_unused_settings(settings, keys, config));
  STREAMS_TRY(read_clients(settings, config));

  if (config.state_dir.empty()) return invalid_config("state.dir must not be empty");
  if (!server.empty()) {
    const auto parsed = client::parse_servers(server);
    if (!parsed || parsed->size() != 1) return invalid_config("application.server must be host:port, not " + server);
    config.server = HostInfo{parsed->front().host, parsed->front().port};
  }
  for (const auto& [name, value] : settings) {
    if (name.starts_with(kTagPrefix)) config.tags[name.substr(kTagPrefix.size())] = trimmed(value);
  }
  return config;
}

}  // namespace dohle::v1::streams::detail
