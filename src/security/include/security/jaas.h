// JAAS configuration, in the syntax of `sasl.jaas.config` and of a JAAS file, and the Java system properties around it.
// Error messages give a position and never quote the text, which holds passwords.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>

namespace dohle::runtime {
class FileSystem;
}  // namespace dohle::runtime

namespace dohle::security {

enum class JaasFlag : std::uint8_t { kRequired, kRequisite, kSufficient, kOptional };

struct JaasEntry {
  std::string login_module;  // a Java class name
  JaasFlag flag = JaasFlag::kRequired;
  PropertyMap options;
  friend bool operator==(const JaasEntry&, const JaasEntry&) = default;
};

// By section name, such as "KafkaServer".
using JaasFile = std::map<std::string, std::vector<JaasEntry>, std::less<>>;

// Exactly one entry. `${...}` has no meaning here. Fails with kInvalidConfig.
[[nodiscard]] Result<JaasEntry> parse_jaas_setting(std::string_view text);
// `${name}` in a value is replaced from `properties`. Fails with kInvalidConfig.
[[nodiscard]] Result<JaasFile> parse_jaas_file(std::string_view text, const PropertyMap& properties);

// The `-Dname=value` words of a JVM command line, such as KAFKA_OPTS. The last of several with one name wins.
[[nodiscard]] PropertyMap parse_system_properties(std::string_view jvm_options);

// What Kafka takes from the JVM instead of its own settings.
struct JavaEnvironment {
  PropertyMap properties;
  // The file that `java.security.auth.login.config` names; empty if there is none. As in Java, a file that cannot be
  // read is an error only for a listener or client that needs it.
  Result<JaasFile> jaas_file;
  Result<PropertyMap> security_properties;  // of the file that `java.security.properties` names
  std::vector<std::string> option_files;    // options such as @FILE, which make the JVM read more options
  PropertyMap oauth_variables;              // the environment variables that Strimzi's handlers may read
  // See restrict_strimzi_logins(). Nothing: no restriction.
  std::optional<std::string> trusted_jaas_settings;
};

// The options that Kafka's scripts and the JVM would take from the process's environment variables: KAFKA_OPTS,
// EXTRA_ARGS, JAVA_TOOL_OPTIONS and the others, in the order in which they override each other.
[[nodiscard]] std::string process_jvm_options();
// Blocks while it reads the files that `jvm_options` names. Takes the OAUTH_* variables from the process.
[[nodiscard]] JavaEnvironment load_java_environment(std::string_view jvm_options, runtime::FileSystem& files);
// "oauth.client.id" for OAUTH_CLIENT_ID.
[[nodiscard]] std::string strimzi_option_of_variable(std::string_view variable);

// These two affect the whole process. Call them before it starts threads, and not from a library.
// Adds SCHEMA_REGISTRY_OPTS and the related variables to process_jvm_options().
void use_registry_jvm_options();
// For Connect, where whoever creates a connector can supply a JAAS entry (CVE-2025-27817): Strimzi's login then needs
// Kafka's lists of allowed URLs and files, except for those in the JAAS entries of `own_settings`.
void restrict_strimzi_logins(const PropertyMap& own_settings);

// Makes the Kerberos library use the file that `java.security.krb5.conf` names, by setting KRB5_CONFIG. Call it before
// the process starts threads, and not from a library.
void export_kerberos_config(const PropertyMap& system_properties);

}  // namespace dohle::security
