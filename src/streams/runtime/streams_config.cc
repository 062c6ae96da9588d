#include "runtime/streams_config.h"

#include <utility>

#include <base/log.h>
#include <base/trim.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

Error invalid_config(std::string message) { return {ErrorCode::kInvalidConfig, std::move(message)}; }

// `defaults`, overridden by the settings without a prefix, and then by those with each of `prefixes`.
client::Properties properties_for(const Settings& settings, client::Properties defaults,
                                  std::initializer_list<std::string_view> prefixes) {
  for (const auto& [name, value] : settings) defaults[name] = value;
  for (const std::string_view prefix : prefixes) {
    for (const auto& [name, value] : settings) {
      if (name.starts_with(prefix)) defaults[name.substr(prefix.size())] = value;
    }
  }
  for (const char* managed : {"group.protocol", "group.id", "enable.auto.commit", "transactional.id"}) {
    defaults.erase(managed);
  }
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

Result<> read_clients(const Settings& settings, StreamsConfig& config) {
  const client::Properties consumer = {
      {"auto.offset.reset", "earliest"}, {"max.poll.records", "2000"}, {"fetch.max.wait.ms", "100"}};
  client::Properties producer = properties_for(
      settings, {{"linger.ms", "100"}, {"batch.size", "131072"}, {"buffer.memory", "16777216"}}, {"producer."});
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
  if (!config.is_exactly_once) return {};
  if (config.producer.own.transaction_timeout_ms >= config.commit_interval_ms) return {};
  return invalid_config(fmt::format("transaction.timeout.ms ({}) must not be less than commit.interval.ms ({})",
                                    config.producer.own.transaction_timeout_ms, config.commit_interval_ms));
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

// Whether `name` is one of the words of `list`, which begins and ends with a space.
bool is_listed(std::string_view list, std::string_view name) { return list.contains(fmt::format(" {} ", name)); }

bool has_effect(std::string_view name) {
  constexpr std::string_view kOwn = " application.server group.protocol processing.guarantee ";
  constexpr std::string_view kOfClients =
      " acks auto.offset.reset batch.size bootstrap.servers buffer.memory check.crcs client.id client.rack"
      " default.api.timeout.ms delivery.timeout.ms enable.idempotence fetch.max.bytes fetch.max.wait.ms"
      " fetch.min.bytes group.instance.id isolation.level linger.ms max.block.ms"
      " max.in.flight.requests.per.connection max.partition.fetch.bytes max.poll.interval.ms max.poll.records"
      " max.request.size metadata.max.age.ms metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy"
      " partitioner.class partitioner.ignore.keys reconnect.backoff.max.ms reconnect.backoff.ms request.timeout.ms"
      " retries retry.backoff.max.ms retry.backoff.ms security.protocol socket.connection.setup.timeout.ms"
      " transaction.timeout.ms ";
  // An application may pass the same settings to registry_serde().
  constexpr std::string_view kOfSerdes =
      " auto.register.schemas basic.auth.user.info key.subject.name.strategy normalize.schemas use.latest.version"
      " value.subject.name.strategy ";
  StreamsConfig unused;
  if (TaskConfig::is_setting(name) || defines_key(instance_keys(unused), name) || is_listed(kOwn, name) ||
      is_listed(kOfSerdes, name) || name.starts_with("client.tag.") || name.starts_with("schema.registry.")) {
    return true;
  }
  for (const std::string_view prefix :
       {"admin.", "producer.", "consumer.", "main.consumer.", "restore.consumer.", "global.consumer."}) {
    if (!name.starts_with(prefix)) continue;
    name.remove_prefix(prefix.size());
    break;
  }
  return is_listed(kOfClients, name) || name.starts_with("ssl.") || name.starts_with("sasl.") ||
         name.starts_with("compression.");
}

void warn_about_ignored(const std::string& name, bool is_classic) {
  if (has_effect(name)) return;
  if (name == "num.standby.replicas" || name.ends_with("session.timeout.ms") ||
      name.ends_with("heartbeat.interval.ms")) {
    if (is_classic) return;
    log::warn("streams", "The setting {} has no effect; set the group's streams.{} on the broker", name,
              name.substr(name.contains("consumer.") ? name.find("consumer.") + std::size("consumer") : 0));
  } else {
    log::warn("streams", "The setting {} has no effect", name);
  }
}

}  // namespace

Result<StreamsConfig> StreamsConfig::parse(const Settings& settings, bool has_patterns) {
  StreamsConfig config;
  STREAMS_ASSIGN(config.task, TaskConfig::parse_for_cluster(settings));

  std::string guarantee = "at_least_once";
  std::string protocol = has_patterns ? "classic" : "streams";
  std::string server;
  const ConfigKeys keys{
      choice_key("processing.guarantee", guarantee, {"at_least_once", "exactly_once_v2"}, "Delivery semantics."),
      choice_key("group.protocol", protocol, {"streams", "classic"}, "The rebalance protocol."),
      config_key("application.server", server, "The host:port of this instance, for interactive queries."),
      config_key("num.standby.replicas", config.standby_replicas, 0, INT16_MAX, "Copies of state.")};
  STREAMS_TRY(read_settings(settings, keys));
  config.is_exactly_once = guarantee == "exactly_once_v2";
  config.is_classic = protocol == "classic";
  if (has_patterns && !config.is_classic) {
    return invalid_config("A topic pattern needs group.protocol=classic, since streams groups have no patterns");
  }
  if (config.is_exactly_once) config.commit_interval_ms = 100;
  STREAMS_TRY(read_settings(settings, instance_keys(config)));
  if (config.replication_factor == 0) return invalid_config("replication.factor must be -1, or from 1 to 32767");
  STREAMS_TRY(read_clients(settings, config));

  if (config.state_dir.empty()) return invalid_config("state.dir must not be empty");
  if (!server.empty()) {
    const auto parsed = client::parse_servers(server);
    if (!parsed || parsed->size() != 1) return invalid_config("application.server must be host:port, not " + server);
    config.server = HostInfo{parsed->front().host, parsed->front().port};
  }
  constexpr std::string_view kTagPrefix = "client.tag.";
  for (const auto& [name, value] : settings) {
    if (name.starts_with(kTagPrefix)) config.tags[name.substr(kTagPrefix.size())] = trimmed(value);
    warn_about_ignored(name, config.is_classic);
  }
  return config;
}

}  // namespace dohle::v1::streams::detail
