#include <rest/proxy_config.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/config_keys.h>
#include <base/loopback.h>
#include <base/property_lists.h>
#include <base/settings_file.h>
#include <client/unused_settings.h>
#include <fmt/format.h>
#include <http/rest_options.h>

namespace dohle::rest {
namespace {

// Settings that need more parsing than their row in the table does.
struct RawSettings {
  std::string listeners;
  std::int32_t port = 8082;
  std::string advertised_listeners;
  std::vector<std::string> peers;
  std::vector<std::string> costs;
  std::int64_t global_records_per_second = 10'000;
  std::int64_t global_bytes_per_second = 10'000'000;
  bool allows_logins_over_http = false;
};

ConfigKeys access_keys(AccessConfig& out, RawSettings& raw) {
  return {
      config_key("api.v2.enable", out.serves_v2),
      config_key("api.v3.enable", out.serves_v3),
      config_key("api.endpoints.allowlist", out.allowlist, "If not empty, only these routes are served."),
      config_key("api.endpoints.blocklist", out.blocklist, "Routes that are not served."),
      config_key("rate.limit.enable", out.limits_requests),
      config_key("rate.limit.permits.per.sec", out.permits_per_second, 1, INT32_MAX, "For all requests."),
      config_key("rate.limit.per.cluster.permits.per.sec", out.v3_permits_per_second, 1, INT32_MAX, "For v3."),
      config_key("rate.limit.default.cost", out.default_cost, 0, INT32_MAX, "The permits that a request takes."),
      config_key("rate.limit.costs", raw.costs, "Items of the form route=cost."),
      config_key("api.v3.produce.rate.limit.enabled", out.limits_v3_produce),
      config_key("api.v3.produce.rate.limit.max.requests.per.sec", out.v3_records_per_second, 1, INT32_MAX, "Records."),
      config_key("api.v3.produce.rate.limit.max.bytes.per.sec", out.v3_bytes_per_second, 1, INT32_MAX, "Of JSON."),
      config_key("api.v3.produce.rate.limit.max.requests.global.per.sec", raw.global_records_per_second, 1, INT32_MAX,
                 "The same for all clusters, of which there is one."),
      config_key("api.v3.produce.rate.limit.max.bytes.global.per.sec", raw.global_bytes_per_second, 1, INT32_MAX,
                 "The same for all clusters, of which there is one.")};
}

ConfigKeys proxy_keys(ProxyConfig& out, RawSettings& raw) {
  ConfigKeys keys{
      config_key("listeners", raw.listeners, "The URLs to listen on."),
      config_key("port", raw.port, 0, UINT16_MAX, "Without listeners, the port on 127.0.0.1."),
      config_key("advertised.listeners", raw.advertised_listeners, "The URLs in responses."),
      config_key("host.name", out.host_name, "Without advertised.listeners, the host in those URLs."),
      config_key("id", out.id, "Part of generated instance names."),
      config_key("peers", raw.peers, "The URLs of the proxies behind the same load balancer."),
      config_key("login.propagation.enable", out.propagates_login, "Logs in to Kafka as the caller."),
      config_key("login.propagation.bearer.enable", out.propagates_tokens, "Also does so with bearer tokens."),
      config_key("login.propagation.user.claim", out.user_claim, "The claim that names the user for the brokers."),
      config_key("login.propagation.allow.http", raw.allows_logins_over_http, "Permits remote callers without TLS."),
      config_key("login.propagation.max.users", out.max_users, 1, INT32_MAX, "Callers with open connections."),
      config_key("api.v2.extra.fields.enable", out.has_extra_fields, "Returns fields that Confluent's proxy lacks."),
      config_key("compression.enable", out.compresses_responses, "Uses gzip for clients that accept it."),
      config_key("api.v3.produce.batch.maximum.entries", out.max_batch_entries, 1, 100'000, "Records in a batch."),
      config_key("api.v3.produce.request.size.limit.max.bytes", out.max_v3_record_bytes, 0, INT32_MAX,
                 "Of a record's JSON; 0 follows max.request.size."),
      config_key("streaming.connection.max.duration.ms", out.max_stream_duration_ms, 1, INT32_MAX, "Ends a stream."),
      config_key("consumer.request.timeout.ms", out.poll_timeout_ms, 0, INT32_MAX, "The default wait for records."),
      config_key("fetch.min.bytes", out.poll_min_bytes, -1, INT32_MAX, "The data that a poll waits for."),
      config_key("consumer.request.max.bytes", out.poll_max_bytes, 1, INT32_MAX, "The data that a poll returns."),
      config_key("consumer.instance.timeout.ms", out.instance_timeout_ms, 1, INT32_MAX, "Deletes an idle instance."),
      config_key("memory.limit.bytes", out.memory_limit_bytes, 8 << 20, INT64_MAX, "For requests and records."),
      config_key("consumer.instance.max.count", out.max_instances, 0, 1'000'000, "Instances and readers.")};
  std::ranges::copy(access_keys(out.access, raw), std::back_inserter(keys));
  return keys;
}

Result<> read_addresses(const RawSettings& raw, ProxyConfig& out) {
  const std::string local = fmt::format("http://127.0.0.1:{}", raw.port);
  DOHLE_ASSIGN(out.listeners, http::read_listener_urls(raw.listeners.empty() ? local : raw.listeners));
  const auto read_urls = [](std::string_view key, const std::vector<std::string>& items) {
    Result<std::vector<http::Url>> urls;
    for (const std::string& item : items) {
      auto url = http::parse_url(item);
      if (!url) return urls = fail(Errc::kInvalidConfig, fmt::format("{}: {}", key, url.error().message));
      urls->push_back(std::move(*url));
    }
    return urls;
  };
  DOHLE_ASSIGN(out.advertised_listeners, read_urls("advertised.listeners", list_items(raw.advertised_listeners)));
  DOHLE_ASSIGN(out.peers, read_urls("peers", raw.peers));
  DOHLE_ASSIGN(out.http, http::rest_options(out.settings, out.host_name));
  for (const auto* urls : {&out.advertised_listeners, &out.peers}) {
    for (const http::Url& url : *urls) out.http.guard->allowed_hosts.push_back(url.host);
  }
  out.http.max_connections += out.max_instances;  // each may have a poll waiting
  return {};
}

Result<> read_rate_limits(const RawSettings& raw, AccessConfig& out) {
  out.v3_records_per_second = std::min(out.v3_records_per_second, raw.global_records_per_second);
  out.v3_bytes_per_second = std::min(out.v3_bytes_per_second, raw.global_bytes_per_second);
  for (const std::string& item : raw.costs) {
    const std::size_t equals = item.find('=');
    const auto cost = equals == std::string::npos ? std::nullopt : parse_number<std::int32_t>(item.substr(equals + 1));
    if (!cost || *cost < 0)
      return fail(Errc::kInvalidConfig, fmt::format("rate.limit.costs: {} is not route=cost", item));
    out.costs[item.substr(0, equals)] = *cost;
  }
  return {};
}

Result<ClientSettings> read_client_settings(const PropertyMap& settings, std::string_view prefix,
                                            PropertyMap defaults) {
  PropertyMap own = settings_under(settings, prefix);
  if (prefix == "consumer.") own.erase("request.timeout.ms");  // a setting of the proxy
  own.merge(settings_under(settings, "client."));
  own.merge(defaults);
  own.try_emplace("bootstrap.servers", setting_text(settings, "bootstrap.servers"));
  own.try_emplace("client.id", setting_text(settings, "client.id", "rest-proxy"));
  // An HTTP client does not wait for minutes.
  own.try_emplace("request.timeout.ms", "15000");
  own.try_emplace("default.api.timeout.ms", "15000");
  if (own.at("bootstrap.servers").empty()) {
    return fail(Errc::kInvalidConfig, "bootstrap.servers is missing: the addresses of brokers, as in localhost:9092");
  }
  DOHLE_ASSIGN(client::ClientConfig connection, client::ClientConfig::from(own));
  return ClientSettings{std::move(own), std::move(connection)};
}

Result<> read_producer(ProxyConfig& out) {
  // A request is a batch already, so nothing is gained by waiting for more records.
  DOHLE_ASSIGN(out.producer_client,
               read_client_settings(out.settings, "producer.",
                                    {{"linger.ms", "0"}, {"batch.size", "65536"}, {"max.block.ms", "15000"}}));
  const PropertyMap& properties = out.producer_client.properties;
  DOHLE_ASSIGN(out.producer, client::ProducerConfig::from(properties));
  if (!properties.contains("delivery.timeout.ms") && !properties.contains("message.timeout.ms")) {
    out.producer.delivery_timeout_ms = out.producer.linger_ms + 2 * out.producer_client.connection.request_timeout_ms;
  }
  if (out.producer.transactional_id) return fail(Errc::kInvalidConfig, "producer.transactional.id is not supported");
  if (out.max_v3_record_bytes == 0) out.max_v3_record_bytes = 2 * out.max_field_bytes();
  return {};
}

Result<> read_consumer(ProxyConfig& out) {
  DOHLE_ASSIGN(out.consumer_client,
               read_client_settings(out.settings, "consumer.",
                                    {{"fetch.max.bytes", "1048576"}, {"group.id", "-"}, {"fetch.max.wait.ms", "250"}}));
  PropertyMap& properties = out.consumer_client.properties;
  if (ascii_lower(setting_text(properties, "group.protocol")) != "consumer") {
    // Rebalances run between requests. An eager one would return the uncommitted records of all partitions again.
    properties.try_emplace("partition.assignment.strategy", "cooperative-sticky");
    properties.try_emplace("heartbeat.interval.ms", "1000");
  }
  DOHLE_ASSIGN(out.consumer, client::ConsumerConfig::from(properties));
  out.consumer.group_id.reset();
  out.consumer.max_poll_bytes = out.max_response_bytes() / 4;
  if (out.consumer.group_instance_id) return fail(Errc::kInvalidConfig, "consumer.group.instance.id is not supported");
  return {};
}

// Confluent's serializers take these with or without a client's prefix.
Result<> read_serializer(ProxyConfig& out, std::vector<std::string_view>& known_keys) {
  PropertyMap properties = out.producer_client.properties;
  properties.insert(out.settings.begin(), out.settings.end());
  std::string key_strategy = "TopicNameStrategy";
  std::string value_strategy = key_strategy;
  std::string source = "URL";
  const std::vector<std::string_view> sources{"URL", "USER_INFO"};
  const ConfigKeys keys{
      config_key("schema.registry.url", out.registry_url, "Empty: there is none."),
      choice_key("basic.auth.credentials.source", source, sources, "Where the registry's login is."),
      choice_key("schema.registry.basic.auth.credentials.source", source, sources, "The same."),
      password_key("basic.auth.user.info", out.registry_login, "user:password for the registry."),
      password_key("schema.registry.basic.auth.user.info", out.registry_login, "The same."),
      config_key("auto.register.schemas", out.registers_schemas, "Registers the schemas in requests."),
      config_key("key.subject.name.strategy", key_strategy, "The default for keys."),
      config_key("value.subject.name.strategy", value_strategy, "The default for values.")};
  DOHLE_TRY(read_keys(properties, keys, kKafkaWording));
  DOHLE_ASSIGN(out.key_strategy, serde::read_subject_name_strategy(key_strategy));
  DOHLE_ASSIGN(out.value_strategy, serde::read_subject_name_strategy(value_strategy));
  for (const ConfigKey& key : keys) known_keys.push_back(key.name);
  return {};
}

Result<> check_protections(const ProxyConfig& config) {
  for (const char* key : {"kafka.rest.resource.extension.class", "confluent.rest.auth.propagate.method"}) {
    if (setting_text(config.settings, key).empty()) continue;
    return fail(
        Errc::kInvalidConfig,
        fmt::format("{} is not supported; login.propagation.enable=true passes the caller's login to Kafka", key));
  }
  // Confluent's guides set the protocol and the login both with and without a prefix.
  const std::string unprefixed = ascii_upper(setting_text(config.settings, "security.protocol", "PLAINTEXT"));
  for (const ClientSettings* client : {&config.admin_client, &config.producer_client, &config.consumer_client}) {
    const std::string protocol = ascii_upper(setting_text(client->properties, "security.protocol"));
    if (protocol.empty() && !unprefixed.empty() && unprefixed != "PLAINTEXT") {
      return fail(Errc::kInvalidConfig,
                  "security.protocol has no effect; Kafka's clients read client.security.protocol and client.sasl.*");
    }
  }
  return {};
}

Result<> read_propagation(const RawSettings& raw, ProxyConfig& out) {
  if (!out.propagates_login) {
    if (!out.propagates_tokens) return {};
    return fail(Errc::kInvalidConfig, "login.propagation.bearer.enable needs login.propagation.enable=true");
  }
  const auto is_exposed = [](const http::Url& url) { return !url.is_https && !is_loopback(url.host); };
  if (!raw.allows_logins_over_http && std::ranges::any_of(out.listeners, is_exposed)) {
    return fail(Errc::kInvalidConfig,
                "With login.propagation.enable, Kafka logins would cross the network unencrypted; use only https:// "
                "or loopback listeners, or accept that with login.propagation.allow.http=true");
  }
  out.propagates_passwords = true;
  for (const ClientSettings* client : {&out.admin_client, &out.producer_client, &out.consumer_client}) {
    const std::string mechanism = ascii_upper(setting_text(client->properties, "sasl.mechanism"));
    if (mechanism != "PLAIN" && !mechanism.starts_with("SCRAM-")) out.propagates_passwords = false;
    const bool has_sasl = ascii_upper(setting_text(client->properties, "security.protocol")).starts_with("SASL_");
    if (has_sasl && (out.propagates_passwords || out.propagates_tokens)) continue;
    return fail(Errc::kInvalidConfig,
                "login.propagation.enable needs client.security.protocol with SASL, and either PLAIN or SCRAM as "
                "client.sasl.mechanism or login.propagation.bearer.enable=true");
  }
  return {};
}

// For a key that the proxy does not read. The HTTP server does the same for the settings of its login.
Result<> check_not_meant_to_protect(const std::string& key) {
  // Spellings, and the settings that they stand for.
  constexpr auto kProtections = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"endpoints.allowlist", "api.endpoints.allowlist"},
      {"endpoints.whitelist", "api.endpoints.allowlist"},
      {"endpoints.blocklist", "api.endpoints.blocklist"},
      {"endpoints.denylist", "api.endpoints.blocklist"},
      {"api.v2.enable", "api.v2.enable or api.v3.enable"},
      {"api.v3.enable", "api.v2.enable or api.v3.enable"},
      {"rate.limit.enable", "rate.limit.enable or api.v3.produce.rate.limit.enabled"},
      {"login.propagation", "login.propagation.enable"},
      {"propagation.enable", "login.propagation.enable"},
      {"audit.file", "audit.log.file"},
      {"audit.log.file", "audit.log.file"},
      {"audit.topic", "audit.log.topic"},
      {"audit.log.topic", "audit.log.topic"},
  });
  for (const auto& [spelling, setting] : kProtections) {
    if (!resembles_setting(key, spelling)) continue;
    return fail(Errc::kInvalidConfig, fmt::format("{} would have no effect: it resembles {}", key, setting));
  }
  return {};
}

bool is_read_elsewhere(std::string_view key) {
  constexpr auto kPrefixes =
      std::to_array<std::string_view>({"client.", "admin.", "producer.", "consumer.", "ssl.", "listeners.https.",
                                       "peers.ssl.", "config.providers", "authentication.", "schema.registry.ssl."});
  if (key == "consumer.threads" || key == "producer.threads" || key.starts_with("consumer.iterator.")) return false;
  return key == "bootstrap.servers" || http::is_rest_setting(key) ||
         std::ranges::any_of(kPrefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

// Nothing if `key` is not for a Kafka client, or if that client reads it.
std::optional<std::string> why_clients_ignore(std::string_view key, const ProxyConfig& config) {
  using enum client::ClientKind;
  const std::string_view name = key.substr(key.find('.') + 1);
  if (name == "enable.auto.offset.store") return "create the instance with auto.commit.enable=false";
  if (key.starts_with("producer.")) return client::why_unused(name, config.producer_client.properties, kProducer);
  if (key.starts_with("consumer.")) return client::why_unused(name, config.consumer_client.properties, kAny);
  if (key == "client.id" || !(key.starts_with("client.") || key.starts_with("admin."))) return std::nullopt;
  return client::why_unused(name, config.admin_client.properties, kAny);
}

}  // namespace

Result<ProxyConfig> ProxyConfig::from(const PropertyMap& settings) {
  ProxyConfig out;
  out.settings = settings;
  RawSettings raw;
  const ConfigKeys keys = proxy_keys(out, raw);
  DOHLE_TRY(read_keys(settings, keys, kKafkaWording));
  DOHLE_TRY(read_addresses(raw, out));
  DOHLE_TRY(read_rate_limits(raw, out.access));
  DOHLE_ASSIGN(out.admin_client, read_client_settings(settings, "admin.", {}));
  DOHLE_TRY(read_producer(out));
  DOHLE_TRY(read_consumer(out));
  std::vector<std::string_view> serializer_keys;
  DOHLE_TRY(read_serializer(out, serializer_keys));
  DOHLE_TRY(check_protections(out));
  DOHLE_TRY(read_propagation(raw, out));
  std::vector<client::UnusedSetting> unused;
  for (const auto& [key, value] : settings) {
    if (defines_key(keys, key) || std::ranges::count(serializer_keys, key) > 0 || key.starts_with("audit.log."))
      continue;
    DOHLE_TRY(check_not_meant_to_protect(key));
    if (!is_read_elsewhere(key)) {
      out.warnings.push_back(key + " has no effect here");
    } else if (auto reason = why_clients_ignore(key, out)) {
      unused.push_back({key, std::move(*reason)});
    }
  }
  DOHLE_TRY(client::report_unused(unused, out.admin_client.properties, "rest"));
  return out;
}

}  // namespace dohle::rest
