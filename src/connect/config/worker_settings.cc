#include "config/worker_settings.h"

#include <algorithm>
#include <array>

#include <base/loopback.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <http/rest_options.h>

namespace dohle::connect {
namespace {

using enum KeyType;

constexpr std::uint16_t kDefaultRestPort = 8083;
constexpr std::string_view kShutdownTimeoutKey = "task.shutdown.graceful.timeout.ms";

}  // namespace

ConfigKeys worker_keys(bool is_distributed) {
  ConfigKeys out{{.name = "bootstrap.servers"}, {.name = "key.converter"}, {.name = "value.converter"}};
  out.push_back({.name = kShutdownTimeoutKey, .type = kLong, .otherwise = "5000", .min = 0});
  out.push_back({.name = "metrics.naming", .otherwise = "strimzi", .allowed = {"strimzi", "confluent", "none"}});
  for (const char* key : {"java.home", "java.libs", "java.options", "plugin.discovery", "default.schema.registry.url"}) {
    out.push_back({.name = key, .otherwise = ""});
  }
  out.push_back({.name = "java.timeout.ms", .type = kInt, .otherwise = "30000", .min = 2000});
  if (!is_distributed) {
    out.push_back({.name = "offset.storage.file.filename"});
    return out;
  }
  for (const char* key : {"group.id", "config.storage.topic", "offset.storage.topic", "status.storage.topic"}) {
    out.push_back({.name = key});
  }
  for (const char* key : {"config.storage.replication.factor", "offset.storage.replication.factor",
                          "status.storage.replication.factor"}) {
    out.push_back({.name = key, .type = kInt, .otherwise = "3", .min = -1});
  }
  out.push_back({.name = "exactly.once.source.support",
                 .otherwise = "disabled",
                 .allowed = {"disabled", "preparing", "enabled"}});
  out.push_back({.name = "offset.storage.partitions", .type = kInt, .otherwise = "25", .min = -1});
  out.push_back({.name = "status.storage.partitions", .type = kInt, .otherwise = "5", .min = -1});
  return out;
}

std::chrono::milliseconds task_shutdown_timeout(const PropertyMap& worker) {
  return std::chrono::milliseconds(Config(worker_keys(false), worker).number(kShutdownTimeoutKey));
}

PropertyMap settings_of_topic(const PropertyMap& worker, const std::string& what) {
  PropertyMap out = settings_under(worker, what + ".storage.");
  for (const char* own : {"topic", "partitions", "replication.factor", "file.filename"}) out.erase(own);
  return out;
}

std::vector<std::string> worker_topics(const PropertyMap& worker) {
  std::vector<std::string> out{"connect-configs"};  // the usual name, which another worker may have
  for (const char* key : {"config.storage.topic", "offset.storage.topic", "status.storage.topic"}) {
    if (const std::string_view name = setting_text(worker, key); !name.empty()) out.emplace_back(name);
  }
  return out;
}

std::vector<std::string> worker_settings_without_effect(const PropertyMap& settings) {
  constexpr std::array<std::string_view, 10> kOthers{"listeners",
                                                     "plugin.path",
                                                     "program.path",
                                                     "rest.advertised.host.name",
                                                     "rest.advertised.port",
                                                     "header.converter",
                                                     "session.timeout.ms",
                                                     "heartbeat.interval.ms",
                                                     "rebalance.timeout.ms",
                                                     "topic.creation.enable"};
  // Of clients, converters, and what has names of people's own.
  constexpr std::array<std::string_view, 15> kPrefixes{"bootstrap.",
                                                       "listeners.https.",
                                                       "config.storage.",
                                                       "offset.storage.",
                                                       "status.storage.",
                                                       "security.",
                                                       "ssl.",
                                                       "sasl.",
                                                       "producer.",
                                                       "consumer.",
                                                       "admin.",
                                                       "key.converter.",
                                                       "value.converter.",
                                                       "config.providers",
                                                       "connector.client.config.override."};
  // These and the prefixes also cover the settings of a standalone worker.
  const ConfigKeys known = worker_keys(true);
  std::vector<std::string> out;
  for (const auto& [key, value] : settings) {
    if (key.starts_with("audit.log.") || key.starts_with("authorization.")) continue;
    if (key.starts_with("offset.flush.") && settings.contains("plugin.path")) continue;  // for Java tasks
    const bool has_effect = defines_key(known, key) ||
                            std::ranges::find(kOthers, key) != kOthers.end() || http::is_rest_setting(key) ||
                            (key.starts_with("header.converter.") && settings.contains("header.converter")) ||
                            (key == "rest.extension.classes" && value.contains("BasicAuth")) ||
                            std::ranges::any_of(kPrefixes, [&](std::string_view one) { return key.starts_with(one); });
    if (!has_effect) out.push_back(key);
  }
  return out;
}

bool has_exactly_once_sources(const PropertyMap& worker) {
  return Config({}, worker).is("exactly.once.source.support", "enabled");
}

std::string transactional_id(const PropertyMap& worker, const std::string& connector, std::int32_t task) {
  return fmt::format("{}-{}-{}", Config({}, worker).text("group.id"), connector, task);
}

Result<RestListeners> rest_listeners(const PropertyMap& worker, const std::string& host) {
  const Config config({}, worker);
  RestListeners out;
  for (const std::string& text : config.list("listeners")) {
    auto url = http::parse_url(text, http::UrlForm::kListener);
    if (!url) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("listeners has '{}'; expected a list of http://HOST:PORT and https://HOST:PORT", text));
    }
    out.urls.push_back(std::move(*url));
  }
  const std::string& advertised = config.text("rest.advertised.host.name");
  if (out.urls.empty()) {
    const std::string address = advertised.empty() || advertised == "localhost" ? "127.0.0.1" : advertised;
    out.is_local_only = is_loopback(address);
    out.needs_login = !out.is_local_only;
    out.urls.push_back({.host = out.is_local_only ? address : "", .port = kDefaultRestPort});
  }
  const http::Url& first = out.urls.front();
  const bool is_any = first.host.empty() || first.host == "0.0.0.0" || first.host == "::";
  const std::string name = !advertised.empty() ? advertised : (is_any ? host : first.host);
  const std::string& port = config.text("rest.advertised.port");
  out.advertised = fmt::format("{}:{}", name, port.empty() ? std::to_string(first.port) : port);
  DOHLE_ASSIGN(out.options, http::rest_options(worker, name));
  return out;
}

}  // namespace dohle::connect
