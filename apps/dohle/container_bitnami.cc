#include "dohle/container_bitnami.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::app {
namespace {

constexpr std::string_view kBitnamiMechanisms = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";

struct BitnamiUsers {
  using Login = std::pair<std::string, std::string>;  // name and password
  PropertyMap clients;
  Login broker;      // by default the first client
  Login controller;  // by default `broker`
};

Result<BitnamiUsers> take_users(DraftSettings& settings) {
  const auto items = [&settings](const char* key, const char* old_key) {
    std::string text = settings.take(key, settings.take(old_key));
    std::ranges::replace_if(text, [](char c) { return c == ';' || c == ' '; }, ',');
    return list_items(text);
  };
  auto names = items("client.users", "broker.user");
  const auto passwords = items("client.passwords", "broker.password");
  if (names.empty() && !passwords.empty()) names = {"user"};
  if (names.size() != passwords.size())
    return fail(Errc::kInvalidConfig, "KAFKA_CLIENT_PASSWORDS needs one password for each name in KAFKA_CLIENT_USERS");
  BitnamiUsers users;
  for (std::size_t i = 0; i < names.size(); ++i) users.clients[names[i]] = passwords[i];
  users.broker = {settings.take("inter.broker.user", "user"), settings.take("inter.broker.password")};
  if (users.broker.second.empty() && !names.empty()) users.broker = {names.front(), passwords.front()};
  users.controller = {settings.take("controller.user", "controller_user"), settings.take("controller.password")};
  if (users.controller.second.empty()) users.controller = users.broker;
  return users;
}

Result<> merge_cfg_variables(const ContainerInput& input, DraftSettings& settings) {
  for (const auto& [name, value] : settings_under(settings.variables, "cfg.")) {
    settings.variables.erase("cfg." + name);
    std::string key = name;
    if (key.starts_with("listener.name.sasl.plaintext.") || key.starts_with("listener.name.sasl.ssl.")) {
      // Unless the listener is called SASL.
      if (!settings.get("listeners", settings.get("cfg.listeners")).contains("SASL:")) key[key.find("sasl.") + 4] = '_';
    }
    if (settings.variables.emplace(key, value).first->second == value) continue;
    const std::string conflict = fmt::format("KAFKA_* and KAFKA_CFG_* have different values for {}", key);
    if (is_about_security(key)) return fail(Errc::kInvalidConfig, conflict + ": remove one");
    input.warn(conflict + "; ignoring KAFKA_CFG_*");
  }
  return {};
}

// The protocol of each listener that the node serves or connects to, both in lower case.
PropertyMap listener_protocols(const DraftSettings& settings) {
  PropertyMap protocols;
  for (const auto& item : list_items(ascii_lower(settings.get("listeners", settings.get("advertised.listeners")) + "," +
                                                 settings.get("controller.listener.names")))) {
    const std::string name = item.substr(0, item.find(':'));
    protocols[name] = name;
  }
  for (const auto& item : list_items(ascii_lower(settings.get("listener.security.protocol.map")))) {
    const auto found = protocols.find(trimmed_setting(item.substr(0, item.find(':'))));
    if (found != protocols.end()) found->second = trimmed_setting(item.substr(item.find(':') + 1));
  }
  return protocols;
}

Result<> add_logins(const ContainerInput& input, DraftSettings& settings, const BitnamiUsers& users,
                    const std::string& listener) {
  const std::string prefix = "listener.name." + listener + ".";
  const bool is_controller =
      std::ranges::count(list_items(ascii_lower(settings.get("controller.listener.names"))), listener) > 0;
  const bool is_internal =
      is_controller || listener == ascii_lower(settings.get("inter.broker.listener.name",
                                                            settings.get("security.inter.broker.protocol")));
  if (is_controller)
    settings.set_default(prefix + "sasl.enabled.mechanisms", settings.get("sasl.mechanism.controller.protocol"));
  settings.set_default("sasl.enabled.mechanisms", kBitnamiMechanisms);
  if (setting_text(input.environment, "KAFKA_OPTS").contains("java.security.auth.login.config")) return {};
  const auto& own = is_controller ? users.controller : users.broker;
  PropertyMap accepted = is_controller ? PropertyMap() : users.clients;
  if (is_internal && !own.second.empty()) accepted[own.first] = own.second;
  for (const auto& mechanism : list_items(
           ascii_lower(settings.get(prefix + "sasl.enabled.mechanisms", settings.get("sasl.enabled.mechanisms"))))) {
    const std::string key = prefix + mechanism + ".sasl.jaas.config";
    const bool is_plain = mechanism == "plain";
    if (settings.has(key) || (!is_plain && !mechanism.starts_with("scram"))) continue;
    if (accepted.empty() && !settings.has(prefix + "plain.sasl.jaas.config")) {
      return fail(
          Errc::kInvalidConfig,
          fmt::format("listener {} uses SASL, and there are no default passwords: set {}", ascii_upper(listener),
                      is_controller ? "KAFKA_CONTROLLER_USER and KAFKA_CONTROLLER_PASSWORD"
                                    : "KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS"));
    }
    std::string entry = fmt::format("org.apache.kafka.common.security.{}LoginModule required",
                                    is_plain ? "plain.Plain" : "scram.Scram");
    if (is_internal) entry += fmt::format(R"( username="{}" password="{}")", own.first, backslash_escaped(own.second));
    for (const auto& [name, password] : accepted) {
      if (is_plain) entry += fmt::format(R"( "user_{}"="{}")", name, backslash_escaped(password));
    }
    settings.variables[key] = backslash_escaped(entry + ";");
  }
  return {};
}

void add_certificates(const ContainerInput& input, DraftSettings& settings) {
  const std::string type = ascii_upper(settings.take("tls.type", "JKS"));
  const std::string password = backslash_escaped(settings.take("certificate.password"));
  const auto path_of = [&input](const std::string& name) {
    for (const std::string& directory : input.config_dirs) {
      if (auto path = fmt::format("{}/certs/kafka.{}", directory, name); input.read_file(path)) return path;
    }
    return std::string();
  };
  const auto content_of = [&](const std::string& path) {
    return backslash_escaped(input.read_file(path).value_or(""));
  };
  const std::string keystore = path_of("keystore." + ascii_lower(type));
  // The default has no effect on SASL_SSL listeners, and a node with only those would reject it.
  const bool has_ssl = std::ranges::count(listener_protocols(settings) | std::views::values, "ssl") > 0;
  const bool is_required = has_ssl && !keystore.empty();
  settings.set_default("ssl.client.auth", settings.take("tls.client.auth", is_required ? "required" : ""));
  settings.set_default("ssl.key.password", password);
  settings.set_default("ssl.truststore.location",
                       settings.take("tls.truststore.file", path_of("truststore." + ascii_lower(type))));
  for (const std::string store : {"ssl.keystore", "ssl.truststore"}) {
    settings.set_default(store + ".type", type);
    if (type != "PEM") settings.set_default(store + ".password", password);
  }
  if (type != "PEM") settings.set_default("ssl.keystore.location", keystore);
  if (keystore.empty() || settings.has("ssl.keystore.location")) return;
  settings.set_default("ssl.keystore.certificate.chain", content_of(keystore));
  settings.set_default("ssl.keystore.key", content_of(path_of("keystore.key")));
}

void add_bitnami_defaults(DraftSettings& settings) {
  for (const char* key : {"enable.kraft", "kraft.cluster.id", "cluster.id", "initial.controllers"}) settings.take(key);
  settings.set_default("log.dirs", settings.take("logs.dirs"));
  settings.set_default("log.segment.bytes", settings.take("segment.bytes"));
  settings.set_default("message.max.bytes", settings.take("max.message.bytes"));
  if (!settings.has("controller.quorum.voters")) {
    if (settings.has("process.roles")) settings.set_default("controller.quorum.bootstrap.servers", "localhost:9093");
  } else if (!settings.has("process.roles")) {
    settings.set_default("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
  }
  if (settings.has("process.roles")) settings.set_default("controller.listener.names", "CONTROLLER");
  const PropertyMap listeners = listener_protocols(settings);
  if (listeners.contains("internal") && !listeners.contains("plaintext") &&
      !settings.has("security.inter.broker.protocol")) {
    settings.set_default("inter.broker.listener.name", "INTERNAL");
  }
}

}  // namespace

bool is_bitnami(const PropertyMap& environment) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"KAFKA_CFG_", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_ENABLE_KRAFT",
                                         "KAFKA_CLIENT_USERS", "KAFKA_TLS_", "KAFKA_CERTIFICATE_PASSWORD",
                                         "ALLOW_PLAINTEXT_LISTENER"},
      [&](const char* prefix) { return !settings_from_variables(environment, prefix).empty(); });
}

Result<> apply_bitnami(const ContainerInput& input, DraftSettings& settings) {
  DOHLE_TRY(merge_cfg_variables(input, settings));
  // Bitnami's image gives the internal topics one replica, which only suits a single node.
  const bool keeps_replicas =
      settings.has("process.roles") &&
      settings.get("controller.quorum.voters", settings.get("controller.quorum.bootstrap.servers")).contains(',');
  add_bitnami_defaults(settings);
  for (const auto& [key, value] : parse_java_properties(input.defaults).value_or(PropertyMap())) {
    if (!keeps_replicas && (key.ends_with(".replication.factor") || key.ends_with(".min.isr")))
      settings.set_default(key, value);
  }
  const PropertyMap listeners = listener_protocols(settings);
  const auto uses = [&listeners](const char* part) {
    return std::ranges::any_of(listeners, [part](const auto& each) { return each.second.contains(part); });
  };
  // Variables that no listener needs remain, and are reported as unknown settings.
  if (uses("ssl")) add_certificates(input, settings);
  DOHLE_ASSIGN(const BitnamiUsers users, uses("sasl") ? take_users(settings) : BitnamiUsers());
  if (settings.has("client.users"))
    input.warn("KAFKA_CLIENT_USERS protects no listener of this node, because none uses SASL");
  for (const auto& [name, protocol] : listeners) {
    std::string client_auth = "tls." + name + ".client.auth";
    std::ranges::replace(client_auth, '_', '.');
    settings.set_default("listener.name." + name + ".ssl.client.auth", settings.take(client_auth));
    if (protocol.starts_with("sasl")) DOHLE_TRY(add_logins(input, settings, users, name));
  }
  return {};
}

Result<std::vector<std::string>> bitnami_scram_options(const PropertyMap& environment, const PropertyMap& settings) {
  DraftSettings variables{settings_from_variables(environment, "KAFKA_"), {}};
  DOHLE_ASSIGN(const BitnamiUsers users, take_users(variables));
  std::vector<std::string> options;
  for (const std::string_view mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    PropertyMap logins = users.clients;
    if (setting_text(settings, "sasl.mechanism.inter.broker.protocol") == mechanism) logins.insert(users.broker);
    if (setting_text(settings, "sasl.mechanism.controller.protocol") == mechanism) logins.insert(users.controller);
    for (const auto& [name, password] : logins) {
      if (!password.empty())
        options.push_back(fmt::format(R"(--add-scram={}=[name={},password="{}"])", mechanism, name, password));
    }
  }
  return options;
}

}  // namespace dohle::app
