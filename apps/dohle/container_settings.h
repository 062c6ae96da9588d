// server.properties from the variables of a container.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <broker/config/value.h>

namespace dohle::app {

struct ContainerInput {
  broker::config::TextMap environment;  // every variable, also those that are no settings
  std::string defaults;                 // the properties of a single node
  std::optional<std::string> mounted;   // the properties that were mounted into the container
  std::string log_dir;                  // for a node that is told none
  std::function<Result<std::string>(const std::string& path)> read_file = {};  // for the files of passwords
  std::vector<std::string> config_dirs = {};                                   // where Bitnami's certs/ may be
  std::string secret = {};  // random; the password of a single node at its own controller
  std::function<void(const std::string&)> warn = [](const std::string&) {};
};

// The text of server.properties, by the rules of the images apache/kafka and cp-kafka: KAFKA_LOG_DIRS is log.dirs, `__`
// stands for `_` and `___` for `-`, and variables lie over the mounted file. A node that is given no process.roles,
// which those images refuse unless nothing is given at all, is a single one: the rest lies over `defaults` then.
// KAFKA_SSL_*_FILENAME and KAFKA_SSL_*_CREDENTIALS name files in /etc/kafka/secrets.
// zookeeper.connect remains only for a single node, which container_zookeeper.h then guards.
// kInvalidConfig for a ZooKeeper cluster, and for variables that do not fit the open default listener.
[[nodiscard]] Result<std::string> container_properties(const ContainerInput& input);

// The settings among the variables that begin with `prefix`, by the same rules: KAFKA_, SCHEMA_REGISTRY_ and so on.
[[nodiscard]] broker::config::TextMap settings_from_variables(const broker::config::TextMap& environment,
                                                              std::string_view prefix);

// Whether a setting's name, known or not, suggests that it restricts access.
[[nodiscard]] bool is_about_security(std::string_view key);

// The variables that turn the ZooKeeper-era broker with the final `settings` into a node of a KRaft cluster.
[[nodiscard]] std::string kraft_instructions(const broker::config::TextMap& environment,
                                             const broker::config::TextMap& settings);

}  // namespace dohle::app
