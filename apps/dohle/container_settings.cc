#include "dohle/container_settings.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>
#include <vector>

#include <base/ascii.h>
#include <base/java_regex.h>
#include <base/text_encoding.h>
#include <base/trim.h>
#include <broker/config/setting.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <base/properties.h>

#include "dohle/container_bitnami.h"
#include "dohle/container_draft.h"

namespace dohle::app {
namespace {

using broker::config::TextMap;

// Some variables start like settings and are none: those of a Java virtual machine and its log, and what Kubernetes
// tells every container about a service that is called kafka.
bool is_setting(std::string_view name, std::string_view value) {
  constexpr std::array<std::string_view, 8> kOfJava = {"GC_LOG_OPTS", "HEAP_OPTS", "JMX_",         "JVM_",
                                                       "LOG4J_",      "OPTS",      "TOOLS_LOG4J_", "VERSION"};
  constexpr std::array<std::string_view, 3> kOfKubernetes = {"SERVICE_HOST", "SERVICE_PORT", "_TCP_"};
  return std::ranges::none_of(kOfJava, [&](auto start) { return name.starts_with(start); }) &&
         std::ranges::none_of(kOfKubernetes, [&](auto part) { return name.contains(part); }) &&
         !value.starts_with("tcp://");
}

std::string key_of(std::string_view name) {
  std::string out;
  while (!name.empty()) {
    const std::size_t underscores = std::min<std::size_t>(std::min(name.find_first_not_of('_'), name.size()), 3);
    out += underscores == 0 ? static_cast<char>(std::tolower(static_cast<unsigned char>(name.front())))
                            : std::string_view("._-")[underscores - 1];
    name.remove_prefix(std::max<std::size_t>(underscores, 1));
  }
  return out;
}

bool contains_any(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [text](auto part) { return text.contains(part); });
}

// With any prefix, such as that of a listener.
bool is_node_setting(std::string_view key) {
  for (; broker::config::find_setting(broker::config::Table::kServer, key) == nullptr;
       key.remove_prefix(key.find('.') + 1)) {
    if (!key.contains('.')) return false;
  }
  return true;
}

// Of a node.
TextMap settings_of(const ContainerInput& input) {
  TextMap out = settings_from_variables(input.environment, "KAFKA_");
  // A compose file that hands on a variable which nobody has set leaves these empty.
  std::erase_if(out, [](const auto& entry) {
    const std::string_view key = std::string_view(entry.first).substr(entry.first.starts_with("cfg.") ? 4 : 0);
    return entry.second.empty() &&
           (key == "listeners" || contains_any(key, {"advertised.", "log.dirs", "process.roles", "broker.id"}));
  });
  // The image's scripts read these.
  for (const char* key : {"home", "create.topics", "create.topics.separator", "mounted.conf.dir"}) out.erase(key);
  for (const auto& [name, value] : settings_under(input.environment, "KAFKA_")) {
    // The node reports the variables with JVM options.
    if (contains_any(name, {"JMX_", "JVM_", "LOG4J_"}) && !name.ends_with("OPTS") && name != "LOG4J_ROOT_LOGLEVEL") {
      input.warn(fmt::format("KAFKA_{} has no effect, because there is no JVM", name));
    }
  }
  return out;
}

// Where to listen for those who come by an advertised address: at its port, on every address of the container.
std::string listeners_behind(std::string_view advertised) {
  std::vector<std::string> out = broker::config::split_list(advertised);
  for (std::string& item : out) {
    const auto host = item.find("://");
    const auto port = item.rfind(':');
    // Any other form is refused where the settings are read.
    if (host != std::string::npos && port > host) item.erase(host + 3, port - host - 3);
  }
  return fmt::format("{}", fmt::join(out, ","));
}

// Replaces the variables that name a store, or a file with its password, by the settings that they stand for.
Result<> resolve_secrets(const ContainerInput& input, TextMap& settings) {
  for (const std::string store : {"ssl.keystore", "ssl.truststore", "ssl.key"}) {
    const auto path_of = [&settings](const std::string& key) {
      const auto entry = settings.extract(key);
      return !entry || entry.mapped().empty() ? "" : "/etc/kafka/secrets/" + entry.mapped();
    };
    if (const std::string path = path_of(store + ".filename"); !path.empty()) settings[store + ".location"] = path;
    const std::string path = path_of(store + ".credentials");
    if (path.empty()) continue;
    DOHLE_ASSIGN(const std::string content, input.read_file(path));
    const auto password = utf8_text(content);
    if (!password) return fail(Errc::kInvalidConfig, path + ": " + password.error().message);
    settings[store + ".password"] = backslash_escaped(trimmed(*password));
  }
  return {};
}

// The default listener is open to everybody, so it must not result from variables that ask for something else.
Result<> check_default_listener(const ContainerInput& input, const DraftSettings& settings) {
  for (const auto& [variable, value] : input.environment) {
    const auto starts_with = [name = std::string_view(variable)](auto prefix) { return name.starts_with(prefix); };
    if (value.empty() || !is_setting(variable, value)) continue;
    const std::string key = starts_with("KAFKA_") ? key_of(variable.substr(starts_with("KAFKA_CFG_") ? 10 : 6)) : "";
    if (settings.has(key) && !key.starts_with("zookeeper.") && !is_node_setting(key) &&
        (is_about_security(key) || contains_any(value, {"SASL", "SSL"}))) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("{} has no effect on the default listener, which has no authentication: set "
                              "KAFKA_LISTENERS and KAFKA_ADVERTISED_LISTENERS, or remove the variable",
                              variable));
    }
    constexpr std::array kOtherPrograms = {"ZOOKEEPER_CLIENT_PORT",
                                           "ZOO_",
                                           "ALLOW_ANONYMOUS_LOGIN",
                                           "KSQL_",
                                           "CONTROL_CENTER_",
                                           "KAFKA_REST_BOOTSTRAP",
                                           "KAFKA_CLUSTERS_",
                                           "KAFKA_BROKERCONNECT",
                                           "CONNECT_GROUP_ID",
                                           "CONNECT_REST_",
                                           "SCHEMA_REGISTRY_HOST_NAME",
                                           "SCHEMA_REGISTRY_LISTENERS",
                                           "SCHEMA_REGISTRY_KAFKA",
                                           "NODE_ROLE",
                                           "ADV_HOST"};
    if (!settings.has("zookeeper.connect") && std::ranges::any_of(kOtherPrograms, starts_with)) {
      return fail(
          Errc::kInvalidConfig,
          fmt::format(
              "{} is a variable of another image. This one runs a broker (set KAFKA_LISTENERS), Connect "
              "(CONNECT_BOOTSTRAP_SERVERS), a REST proxy (KAFKA_REST_BOOTSTRAP_SERVERS) or a Schema Registry "
              "(SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS); keep "
              "the original image for any other service, such as ZooKeeper",
              variable));
    }
  }
  return {};
}

// The node rejects unknown security settings, which Kafka ignores. That remains so if the name asks for a check.
void drop_ignored_names(const ContainerInput& input, DraftSettings& settings) {
  TextMap all = settings.variables;
  all.insert(settings.mounted.begin(), settings.mounted.end());
  for (const auto& [key, value] : all) {
    const std::string base = key.starts_with("listener.name.") ? key.substr(key.find('.', 14) + 1) : key;
    if (!base.starts_with("ssl.") && !base.starts_with("sasl.") && !base.starts_with("security.")) continue;
    if (is_node_setting(ascii_lower(base))) continue;
    input.warn(fmt::format("{} is not a setting of a Kafka broker", key));
    if (!contains_any(base, {"auth", "cipher", "crl", "fips", "ocsp", "principal", "revoc"}))
      settings.variables[key] = "";
  }
}

// Prometheus scrapes the address of jmx_exporter's agent, -javaagent:JAR=[HOST:]PORT:CONFIG.
void replace_jmx_exporter(const ContainerInput& input, DraftSettings& settings) {
  const auto agent = JavaRegex::compile(R"(-javaagent:\S*(?:jmx|prometheus)[^\s=]*=(\S+:)?(\d+):([^\s"']+))", "i");
  for (const char* variable : {"KAFKA_OPTS", "KAFKA_JMX_OPTS", "EXTRA_ARGS"}) {
    const auto groups = agent->find(setting_text(input.environment, variable)).value_or(JavaRegex::Groups());
    if (groups.empty() || settings.has("metrics.listener")) continue;
    const std::string address = groups[1].value_or("0.0.0.0:") + groups[2].value_or("");
    // That section may require TLS or a password.
    const auto config = input.read_file(groups[3].value_or(""));
    if (!config || config->contains("httpServer")) {
      input.warn(
          fmt::format("the file of the jmx_exporter of {} {}, so nothing serves metrics at {}: set "
                      "KAFKA_METRICS_LISTENER, and protect it as docs/SECURITY.md describes",
                      variable, config ? "has httpServer options" : "cannot be read", address));
      return;
    }
    settings.variables["metrics.listener"] = address;
    input.warn(
        fmt::format("metrics.listener={} replaces the jmx_exporter of {}, and KAFKA_METRICS_NAMING its rules: "
                    "check your dashboards and alerts with `dohle doctor --queries`",
                    address, variable));
  }
}

// Translates what Kafka 3 and 4 have removed.
void add_legacy_settings(const ContainerInput& input, DraftSettings& settings) {
  if (settings.get("broker.id") == "-1") settings.variables["broker.id"] = settings.get("node.id", "1");
  if (settings.get("authorizer.class.name").starts_with("kafka.security.auth")) {
    settings.variables["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  }
  settings.set_default("advertised.host.name", setting_text(input.environment, "ADVERTISED_HOST_NAME",
                                                            setting_text(input.environment, "ADVERTISED_HOST")));
  if (settings.has("advertised.listeners") || !settings.has("advertised.host.name")) return;
  settings.set_default("listeners", "PLAINTEXT://:" + settings.take("port", "9092"));
  const std::string first = split_at_commas(settings.get("listeners")).front();
  if (!first.starts_with("PLAINTEXT:")) return;
  const std::string port = first.substr(first.rfind(':') + 1);
  settings.set_default("advertised.listeners", fmt::format("PLAINTEXT://{}:{}", settings.take("advertised.host.name"),
                                                           settings.take("advertised.port", port)));
}

// Adds the controller to a node without process.roles, whatever is set for its broker.
void add_own_controller(const ContainerInput& input, const TextMap& defaults, DraftSettings& settings) {
  settings.set_default("node.id", settings.get("broker.id"));
  const std::string name = settings.get("controller.listener.names", "CONTROLLER");
  const std::string listeners = settings.get("listeners", setting_text(defaults, "listeners"));
  std::string address(setting_text(defaults, "controller.quorum.bootstrap.servers"));
  // A broker's listener may have the controller's default port.
  if (!listeners.contains(name + ":") && listeners.contains(":19093")) address = "localhost:19190";
  std::vector<std::string> advertised;
  for (const std::string& item : list_items(listeners)) {
    if (item.starts_with(name + ":"))
      address = "localhost" + item.substr(item.rfind(':'));
    else
      advertised.push_back(item.contains("//0.0.0.0:") ? listeners_behind(item) : item);
  }
  // Other containers are the clients of these, so they advertise the host name, as Kafka does.
  if (settings.has("zookeeper.connect") || is_bitnami(input.environment) || !listeners.contains("PLAINTEXT:")) {
    settings.set_default("advertised.listeners", fmt::format("{}", fmt::join(advertised, ",")));
  }
  if (!settings.has("controller.quorum.bootstrap.servers")) {
    settings.variables["controller.quorum.bootstrap.servers"] = settings.has("controller.quorum.voters") ? "" : address;
  }
  if (!listeners.contains(name + ":"))
    settings.variables["listeners"] = fmt::format("{},{}://{}", listeners, name, address);
  const std::string map = "listener.security.protocol.map";
  if (settings.get(map).contains(name + ":")) return;
  // An authorizer would deny the requests of an anonymous broker to its controller.
  const bool logs_in = settings.has("zookeeper.connect") && settings.has("authorizer.class.name");
  settings.variables[map] =
      fmt::format("{},{}:{}PLAINTEXT", settings.get(map, setting_text(defaults, map)), name, logs_in ? "SASL_" : "");
  if (!logs_in) return;
  settings.variables["sasl.mechanism.controller.protocol"] = "PLAIN";
  settings.variables["listener.name.controller.sasl.enabled.mechanisms"] = "PLAIN";
  settings.variables["listener.name.controller.plain.sasl.jaas.config"] = fmt::format(
      R"(org.apache.kafka.common.security.plain.PlainLoginModule required username="dohle-node" password="{0}" user_dohle-node="{0}";)",
      input.secret);
  settings.variables["super.users"] = "User:dohle-node;" + settings.get("super.users");
}

Result<> check_single_broker(const ContainerInput& input, const TextMap& settings) {
  for (const char* key : {"offsets.topic.replication.factor", "default.replication.factor"}) {
    if (dohle::parse_number<int>(setting_text(settings, key)).value_or(1) <= 1) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("{} is {}, so this broker is one of several; if it is not, set it to 1. {}", key,
                            settings.at(key), kraft_instructions(input.environment, settings)));
  }
  input.warn("ZooKeeper is unused, except to detect a second broker: this broker is a single-node KRaft cluster");
  return {};
}

}  // namespace

bool is_about_security(std::string_view key) {
  return contains_any(key, {"acl", "auth", "jaas", "password", "sasl", "security", "ssl", "tls", "user"});
}

std::string kraft_instructions(const TextMap& environment, const TextMap& settings) {
  const auto without_controller = [&settings](std::string_view key) {
    auto items = list_items(setting_text(settings, key));
    std::erase_if(items, [](const std::string& item) { return item.starts_with("CONTROLLER:"); });
    return fmt::format("{}", fmt::join(items, ","));
  };
  return fmt::format(
      "Brokers cannot form a cluster through ZooKeeper. Start each with an empty volume and the same CLUSTER_ID, which "
      "`kafka-storage random-uuid` generates, and replace {0}ZOOKEEPER_CONNECT "
      "and {0}BROKER_ID with these lines, using its own id and listeners, and one voter for each broker:\n"
      "  {0}PROCESS_ROLES=broker,controller\n"
      "  {0}NODE_ID={1}\n"
      "  {0}LISTENERS={2},CONTROLLER://:19190\n"
      "  {0}ADVERTISED_LISTENERS={3}\n"
      "  {0}LISTENER_SECURITY_PROTOCOL_MAP={4},CONTROLLER:PLAINTEXT\n"
      "  {0}CONTROLLER_LISTENER_NAMES=CONTROLLER\n"
      "  {0}CONTROLLER_QUORUM_VOTERS=ID@HOST:19190,ID@HOST:19190,...",
      environment.contains("KAFKA_CFG_ZOOKEEPER_CONNECT") ? "KAFKA_CFG_" : "KAFKA_", setting_text(settings, "node.id"),
      without_controller("listeners"), without_controller("advertised.listeners"),
      without_controller("listener.security.protocol.map"));
}

TextMap settings_from_variables(const TextMap& environment, std::string_view prefix) {
  TextMap out;
  for (const auto& [name, value] : settings_under(environment, prefix)) {
    if (is_setting(name, value)) out.insert_or_assign(key_of(name), value);
  }
  return out;
}

Result<std::string> container_properties(const ContainerInput& input) {
  const std::string mounted_text = input.mounted.value_or("");
  DraftSettings settings{settings_of(input), {}};
  DOHLE_ASSIGN(settings.mounted, parse_java_properties(mounted_text));
  DOHLE_ASSIGN(const TextMap defaults, parse_java_properties(input.defaults));
  DOHLE_TRY(resolve_secrets(input, settings.variables));
  if (is_bitnami(input.environment)) DOHLE_TRY(apply_bitnami(input, settings));
  settings.set_default("zookeeper.connect", setting_text(input.environment, "ZOOKEEPER_CONNECT"));
  const bool single = !settings.has("process.roles");
  const bool has_quorum = !single || settings.has("controller.quorum.voters");
  if (settings.has("zookeeper.connect")) {
    if (has_quorum) input.warn("ZooKeeper is unused, because this node is configured for KRaft");
    settings.variables["zookeeper.connect"] = has_quorum ? "" : settings.get("zookeeper.connect");
  }
  settings.set_default("listeners", listeners_behind(settings.get("advertised.listeners")));
  if (single && !settings.has("listeners")) DOHLE_TRY(check_default_listener(input, settings));
  drop_ignored_names(input, settings);
  replace_jmx_exporter(input, settings);
  if (!settings.has("log.dir")) settings.set_default("log.dirs", input.log_dir);
  if (single) {
    add_legacy_settings(input, settings);
    add_own_controller(input, defaults, settings);
  }
  std::string out = single ? input.defaults + "\n" : "";
  out += mounted_text + "\n";
  // As it is, without escapes: the other images do so, and people have written their values for it.
  for (const auto& [key, value] : settings.variables) out += fmt::format("{}={}\n", key, value);
  DOHLE_ASSIGN(const TextMap result, parse_java_properties(out));
  if (settings.has("zookeeper.connect")) DOHLE_TRY(check_single_broker(input, result));
  return out;
}

}  // namespace dohle::app
