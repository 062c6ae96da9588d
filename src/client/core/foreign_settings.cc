#include "core/foreign_settings.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include <base/config_keys.h>
#include <base/property_lists.h>
#include <fmt/core.h>

namespace dohle::client {
namespace {

struct SettingAlias {
  std::string_view name;
  std::string_view ours;
};

constexpr auto kSettingAliases = std::to_array<SettingAlias>({
    {"metadata.broker.list", "bootstrap.servers"},
    {"topic.metadata.refresh.interval.ms", "metadata.max.age.ms"},
    {"socket.timeout.ms", "request.timeout.ms"},
    {"message.max.bytes", "max.request.size"},
    {"max.in.flight", "max.in.flight.requests.per.connection"},
    {"queue.buffering.max.ms", "linger.ms"},
    {"queue.buffering.max.kbytes", "buffer.memory"},
    {"message.send.max.retries", "retries"},
    {"message.timeout.ms", "delivery.timeout.ms"},
    {"request.required.acks", "acks"},
    {"compression.codec", "compression.type"},
    {"fetch.wait.max.ms", "fetch.max.wait.ms"},
    {"fetch.message.max.bytes", "max.partition.fetch.bytes"},
    {"ssl.ca.location", "ssl.truststore.location"},
    {"ssl.ca.pem", "ssl.truststore.certificates"},
    {"ssl.certificate.pem", "ssl.keystore.certificate.chain"},
    {"ssl.key.pem", "ssl.keystore.key"},
    {"sasl.oauthbearer.client.id", "sasl.oauthbearer.client.credentials.client.id"},
    {"sasl.oauthbearer.client.secret", "sasl.oauthbearer.client.credentials.client.secret"},
    {"sasl.oauthbearer.assertion.jwt.template.file", "sasl.oauthbearer.assertion.template.file"},
});

// Our name for it depends on the codec.
constexpr std::string_view kCompressionLevel = "compression.level";

struct ValueAlias {
  std::string_view name;
  std::string_view value;
  std::optional<std::string_view> ours;  // nothing: the default
};

constexpr std::string_view kLongestTimeout = "2147483647";

constexpr auto kValueAliases = std::to_array<ValueAlias>({
    {"auto.offset.reset", "smallest", "earliest"},
    {"auto.offset.reset", "beginning", "earliest"},
    {"auto.offset.reset", "largest", "latest"},
    {"auto.offset.reset", "end", "latest"},
    {"auto.offset.reset", "error", "none"},
    {"message.timeout.ms", "0", kLongestTimeout},
    {"topic.metadata.refresh.interval.ms", "-1", kLongestTimeout},
    {"topic.metadata.refresh.interval.ms", "0", kLongestTimeout},
    {"compression.codec", "inherit", std::nullopt},
    {kCompressionLevel, "-1", std::nullopt},
    {"ssl.ca.location", "probe", std::nullopt},
    {"ssl.endpoint.identification.algorithm", "none", ""},
});

struct UnsupportedSettings {
  std::string_view names;  // separated by spaces
  std::string_view advice;
};

constexpr auto kUnsupportedSettings = std::to_array<UnsupportedSettings>({
    {"debug log_level log_cb log.queue log.thread.name log.connection.close", "use dohle::set_log()"},
    {"statistics.interval.ms stats_cb throttle_cb enable.metrics.push", "call metrics()"},
    {"error_cb", "check the Result of each call, and use dohle::set_log()"},
    {"dr_cb dr_msg_cb delivery.report.only.error produce.offset.report", "use the Future or the callback of send()"},
    {"rebalance_cb", "pass a RebalanceListener to subscribe()"},
    {"offset_commit_cb", "use the Future of commit()"},
    {"consume_cb consume.callback.max.messages", "call poll(), and set max.poll.records"},
    {"partitioner_cb", "use ProducerOptions::partitioner"},
    {"enabled_events background_event_cb", "use Future::then() or a dohle::Loop"},
    {"opaque", "capture the state in the callback"},
    {"default_topic_conf", "pass topic settings to open()"},
    {"plugin.library.paths interceptors interceptor.classes",
     "use the interceptors of ProducerOptions or ConsumerOptions"},
    {"enable.partition.eof", "check whether Consumer::lag() is 0"},
    {"auto.commit.enable", "use enable.auto.commit"},
    {"offset.store.method offset.store.path offset.store.sync.interval.ms",
     "offsets are stored on the broker; use seek() with a store of your own"},
    {"group.protocol.type", "use dohle::GroupMember for other protocols"},
    {"topic.blacklist", "pass a predicate to subscribe()"},
    {"queued.min.messages queued.max.messages.kbytes fetch.queue.backoff.ms receive.message.max.bytes",
     "use fetch.max.bytes and max.partition.fetch.bytes"},
    {"queue.buffering.max.messages", "use buffer.memory"},
    {"batch.num.messages queue.buffering.backpressure.threshold sticky.partitioning.linger.ms",
     "use batch.size and linger.ms"},
    {"compression.level", "set compression.type to gzip, lz4 or zstd"},
    {"enable.gapless.guarantee", "use a transaction"},
    {"queuing.strategy msg_order_cmp", "remove it: records are sent in order"},
    {"message.copy.max.bytes", "remove it: send() always copies the record"},
    {"topic.metadata.propagation.max.ms", "use max.block.ms"},
    {"fetch.error.backoff.ms coordinator.query.interval.ms topic.metadata.refresh.fast.interval.ms "
     "topic.metadata.refresh.fast.cnt",
     "use retry.backoff.ms and retry.backoff.max.ms"},
    {"reconnect.backoff.jitter.ms", "use reconnect.backoff.ms and reconnect.backoff.max.ms"},
    {"api.version.request.timeout.ms socket.max.fails socket.keepalive.enable connections.max.idle.ms",
     "use request.timeout.ms to detect dead connections"},
    {"api.version.request api.version.fallback.ms broker.version.fallback",
     "remove it: versions are always negotiated"},
    {"socket.send.buffer.bytes socket.receive.buffer.bytes send.buffer.bytes receive.buffer.bytes",
     "Linux sizes the buffers, within net.ipv4.tcp_wmem and tcp_rmem"},
    {"broker.address.ttl broker.address.family client.dns.lookup resolve_cb", "configure the system's resolver"},
    {"socket.nagle.disable socket.blocking.max.ms socket_cb connect_cb closesocket_cb open_cb",
     "remove it: the client manages its own sockets and files"},
    {"builtin.features enable.random.seed internal.termination.signal topic.metadata.refresh.sparse",
     "remove it: it controls internals of librdkafka"},
    {"ssl_key ssl_certificate", "use ssl.key.pem and ssl.certificate.pem"},
    {"ssl_ca ssl.ca.certificate.stores enable.ssl.certificate.verification ssl.certificate.verify_cb",
     "certificates are always verified; name the CA in ssl.ca.location"},
    {"ssl.curves.list ssl.sigalgs.list ssl.providers ssl.engine.location ssl.engine.id ssl_engine_callback_data",
     "use the system's OpenSSL configuration"},
    {"sasl.kerberos.principal sasl.kerberos.keytab", "set principal and keyTab in sasl.jaas.config"},
    {"sasl.oauthbearer.assertion.private.key.pem", "use sasl.oauthbearer.assertion.private.key.file"},
    {"sasl.oauthbearer.metadata.authentication.type",
     "write the token to a file, and set sasl.oauthbearer.token.endpoint.url to its file: URL"},
    {"sasl.oauthbearer.sub.claim.name", "set it on the broker"},
    {"sasl.oauthbearer.method sasl.oauthbearer.grant.type oauthbearer_token_refresh_cb",
     "set sasl.login.callback.handler.class and sasl.oauthbearer.token.endpoint.url as in Java"},
    {"sasl.oauthbearer.config sasl.oauthbearer.extensions enable.sasl.oauthbearer.unsecure.jwt https.ca.location "
     "https.ca.pem",
     "use the options of OAuthBearerLoginModule in sasl.jaas.config"},
    {"key.serializer value.serializer key.deserializer value.deserializer",
     "records are bytes; programs convert them with dohle::Serializer"},
    {"metric.reporters metrics.num.samples metrics.recording.level metrics.sample.window.ms metadata.max.idle.ms "
     "exclude.internal.topics socket.connection.setup.timeout.max.ms partitioner.adaptive.partitioning.enable "
     "partitioner.availability.timeout.ms bootstrap.resolve.timeout.ms metadata.cluster.check.enable",
     "only Java's clients have it"},
});

void translate_values(Properties& properties) {
  for (const ValueAlias& alias : kValueAliases) {
    if (setting_text(properties, alias.name) != alias.value) continue;
    properties.erase(std::string(alias.name));
    if (alias.ours) properties.emplace(alias.name, *alias.ours);
  }
  if (const auto found = properties.find("queue.buffering.max.kbytes"); found != properties.end()) {
    const std::int64_t kbytes = setting_integer(found->second).value_or(0);
    if (kbytes > 0 && kbytes <= INT32_MAX) found->second = std::to_string(kbytes * 1024);
  }
}

// librdkafka accepts fractions of a millisecond.
void round_down_linger(Properties& properties) {
  const std::string text(setting_text(properties, "linger.ms"));
  const std::size_t point = text.find('.');
  if (point == std::string::npos || point == 0) return;
  if (text.find_first_not_of("0123456789", point + 1) == std::string::npos) {
    properties["linger.ms"] = text.substr(0, point);
  }
}

// Returns whether the setting `to` now has the value that `from` had.
bool rename_setting(Properties& properties, std::string_view from, std::string_view to) {
  auto node = properties.extract(std::string(from));
  return !node.empty() && properties.try_emplace(std::string(to), std::move(node.mapped())).second;
}

}  // namespace

Properties translate_librdkafka(Properties properties) {
  translate_values(properties);
  for (const SettingAlias& alias : kSettingAliases) rename_setting(properties, alias.name, alias.ours);
  const std::string level = translated_name(kCompressionLevel, properties);
  if (rename_setting(properties, kCompressionLevel, level) && level == "compression.lz4.level" &&
      setting_text(properties, level) == "0") {
    properties.erase(level);  // lz4's own default, which is outside Java's range
  }
  round_down_linger(properties);
  return properties;
}

std::string translated_name(std::string_view name, const Properties& properties) {
  if (name == kCompressionLevel) {
    const auto codec = setting_text(properties, "compression.type", setting_text(properties, "compression.codec"));
    if (codec == "gzip" || codec == "lz4" || codec == "zstd") return fmt::format("compression.{}.level", codec);
  }
  for (const SettingAlias& alias : kSettingAliases) {
    if (alias.name == name) return std::string(alias.ours);
  }
  return std::string(name);
}

SettingNames librdkafka_aliases() {
  SettingNames names{kCompressionLevel};
  for (const SettingAlias& alias : kSettingAliases) names.push_back(alias.name);
  return names;
}

std::string_view librdkafka_setting_in(const Properties& properties) {
  SettingNames names = librdkafka_aliases();
  names.insert(names.end(), {"sasl.mechanisms", "sasl.username", "ssl.certificate.location", "batch.num.messages",
                             "queue.buffering.max.messages", "statistics.interval.ms", "socket.keepalive.enable"});
  const auto found = std::ranges::find_if(names, [&](auto name) { return properties.contains(std::string(name)); });
  return found == names.end() ? std::string_view() : *found;
}

std::string_view replacement_advice(std::string_view name) {
  const std::string word = fmt::format(" {} ", name);
  for (const UnsupportedSettings& row : kUnsupportedSettings) {
    if (fmt::format(" {} ", row.names).contains(word)) return row.advice;
  }
  return {};
}

}  // namespace dohle::client
