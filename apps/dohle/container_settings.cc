#include "dohle/container_settings.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>
#include <utility>
#include <vector>

#include <base/text_encoding.h>
#include <base/trim.h>
#include <broker/config/properties.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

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

// Of a node.
TextMap settings_of(const TextMap& environment) {
  TextMap out = settings_from_variables(environment, "KAFKA_");
  // A compose file that hands on a variable which nobody has set leaves these empty.
  for (const std::string_view key : {"listeners", "advertised.listeners", "log.dirs"}) {
    if (const auto found = out.find(key); found != out.end() && found->second.empty()) out.erase(found);
  }
  return out;
}

// Where to listen for those who come by an advertised address: at its port, on every address of the container.
std::string listeners_behind(std::string_view advertised) {
  std::vector<std::string> out;
  for (std::string& item : broker::config::split_list(advertised)) {
    const auto host = item.find("://");
    const auto port = item.rfind(':');
    // Any other form is refused where the settings are read.
    if (host != std::string::npos && port > host) item.erase(host + 3, port - host - 3);
    out.push_back(std::move(item));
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
    std::string& password = settings[store + ".password"] = "";
    for (const std::string text = plain_text(content); const char c : trimmed(text)) password.append(c == '\\' ? 2 : 1, c);
  }
  return {};
}

}  // namespace

TextMap settings_from_variables(const TextMap& environment, std::string_view prefix) {
  TextMap out;
  for (const auto& [variable, value] : environment) {
    if (!variable.starts_with(prefix)) continue;
    const auto name = std::string_view(variable).substr(prefix.size());
    if (is_setting(name, value)) out.insert_or_assign(key_of(name), value);
  }
  return out;
}

Result<std::string> container_properties(const ContainerInput& input) {
  TextMap settings = settings_of(input.environment);
  DOHLE_TRY(resolve_secrets(input, settings));
  const std::string mounted_text = input.mounted.value_or("");
  DOHLE_ASSIGN(const TextMap mounted, broker::config::parse_properties(mounted_text));
  const auto given = [&](std::string_view key) -> std::optional<std::string> {
    for (const TextMap* source : std::initializer_list<const TextMap*>{&settings, &mounted}) {
      if (const auto found = source->find(key); found != source->end()) return found->second;
    }
    return std::nullopt;
  };
  if (const auto advertised = given("advertised.listeners"); advertised && !given("listeners")) {
    settings.emplace("listeners", listeners_behind(*advertised));
  }
  if (!given("log.dirs") && !given("log.dir")) settings.emplace("log.dirs", input.log_dir);
  const bool single = !given("process.roles");
  if (single) {
    if (settings.contains("zookeeper.connect")) {
      return fail(
          Errc::kInvalidConfig,
          "KAFKA_ZOOKEEPER_CONNECT is set, but Kafka 4 has no ZooKeeper: remove it for a single node, and for a "
          "multi-node cluster set KAFKA_PROCESS_ROLES=broker,controller, KAFKA_NODE_ID=1 and "
          "KAFKA_CONTROLLER_QUORUM_VOTERS=1@host:port,2@host:port,3@host:port instead");
    }
    if (const auto id = given("broker.id"); id && !given("node.id")) settings.emplace("node.id", *id);
    // The controller's part of the defaults stays, whatever is said about the broker's.
    for (const auto& [key, controller] : {std::pair("listeners", "CONTROLLER://localhost:19093"),
                                          std::pair("listener.security.protocol.map", "CONTROLLER:PLAINTEXT")}) {
      const auto value = given(key);
      if (value && !value->contains("CONTROLLER:")) settings[key] = fmt::format("{},{}", *value, controller);
    }
  }
  // A container formats an empty volume by itself, so that is no evidence of a new cluster.
  const char* const wait = "controller.quorum.first.election.wait.ms";
  if (given("process.roles").value_or("").contains("controller") && !given(wait)) settings.emplace(wait, "-1");
  std::string out = single ? input.defaults + "\n" : "";
  out += mounted_text + "\n";
  // As it is, without escapes: the other images do so, and people have written their values for it.
  for (const auto& [key, value] : settings) out += fmt::format("{}={}\n", key, value);
  return out;
}

}  // namespace dohle::app
