#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <runtime/file_system.h>
#include <security/jaas.h>

#include "ascii.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): not every C library declares it

namespace dohle::security {
namespace {

// Between the values of two variables, so that a stray quote in one cannot hide the options of the next.
constexpr char kVariableSeparator = '\x1f';

struct ProcessOptions {
  bool is_registry = false;
  std::optional<std::string> trusted_jaas_settings;
};

ProcessOptions& process_options() {
  static ProcessOptions options;
  return options;
}

// Splits at blanks. Quotes that are still there, as in an environment file, group and are removed.
std::string take_jvm_option(std::string_view& rest) {
  std::string word;
  while (!rest.empty() && static_cast<unsigned char>(rest.front()) > ' ') {
    const bool may_quote = (rest.front() == '"' || rest.front() == '\'') && (word.empty() || word.back() == '=');
    const std::size_t end =
        may_quote ? rest.substr(0, rest.find(kVariableSeparator)).find(rest.front(), 1) : std::string_view::npos;
    word += end == std::string_view::npos ? rest.substr(0, 1) : rest.substr(1, end - 1);
    rest.remove_prefix(end == std::string_view::npos ? 1 : end + 1);
  }
  if (!rest.empty()) rest.remove_prefix(1);
  return word;
}

constexpr std::uint64_t kMaxJvmFileBytes = 16U << 20U;

std::string_view jvm_file_path(std::string_view location) {
  take_prefix(location, "=");  // tells Java to read no other file
  if (take_prefix(location, "file:")) take_prefix(location, "//");
  return location;
}

Result<PropertyMap> load_security_properties(const PropertyMap& properties, runtime::FileSystem& files) {
  const std::string path(jvm_file_path(setting_text(properties, "java.security.properties")));
  if (path.empty()) return {};
  const auto text = runtime::read_file(files, path, kMaxJvmFileBytes);
  auto parsed = text ? parse_java_properties(*text) : fail(text.error());
  if (parsed) return parsed;
  return fail(Errc::kInvalidConfig, fmt::format("cannot read {}: {}", path, parsed.error().message));
}

PropertyMap read_oauth_variables() {
  PropertyMap variables;
  for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
    std::string_view value = *at;
    const std::string_view name = consume_until(value, '=').value_or("");
    // Kubernetes gives every container such variables for a service whose name starts with "oauth".
    const bool is_service_link = name.contains("_SERVICE_HOST") || name.contains("_PORT");
    if ((name.starts_with("OAUTH_") || name.starts_with("oauth.")) && !is_service_link) variables.emplace(name, value);
  }
  return variables;
}

Result<JaasFile> load_jaas_file(const PropertyMap& properties, runtime::FileSystem& files) {
  const auto found = properties.find("java.security.auth.login.config");
  if (found == properties.end()) return {};
  const std::string_view location = jvm_file_path(found->second);
  const auto text = runtime::read_file(files, std::string(location), kMaxJvmFileBytes);
  auto file = text ? parse_jaas_file(*text, properties) : fail(text.error());
  if (file) return file;
  return fail(Errc::kInvalidConfig,
              fmt::format("JAAS file {} (java.security.auth.login.config): {}", location, file.error().message));
}

}  // namespace

PropertyMap parse_system_properties(std::string_view jvm_options) {
  PropertyMap properties;
  while (!jvm_options.empty()) {
    const std::string word = take_jvm_option(jvm_options);
    if (!word.starts_with("-D")) continue;
    const std::size_t equals = std::min(word.find('='), word.size());
    properties[word.substr(2, equals - 2)] = word.substr(std::min(equals + 1, word.size()));
  }
  return properties;
}

JavaEnvironment load_java_environment(std::string_view jvm_options, runtime::FileSystem& files) {
  JavaEnvironment java{.properties = parse_system_properties(jvm_options)};
  // The JVM's own properties that JAAS files refer to.
  for (const auto& [property, variable] :
       {std::pair("user.home", "HOME"), {"user.name", "USER"}, {"user.dir", "PWD"}}) {
    if (const char* value = std::getenv(variable)) java.properties.emplace(property, value);
  }
  java.jaas_file = load_jaas_file(java.properties, files);
  java.security_properties = load_security_properties(java.properties, files);
  // So that with_jvm_tls_defaults() finds all revocation options in one place.
  if (java.security_properties) {
    const auto leaf_only = java.security_properties->find("com.sun.security.onlyCheckRevocationOfEECert");
    if (leaf_only != java.security_properties->end()) java.properties["dohle.crl.leaf.only"] = leaf_only->second;
  }
  while (!jvm_options.empty()) {
    std::string word = take_jvm_option(jvm_options);
    if (word.starts_with('@') || word.starts_with("-XX:VMOptionsFile=")) java.option_files.push_back(std::move(word));
  }
  java.oauth_variables = read_oauth_variables();
  java.trusted_jaas_settings = process_options().trusted_jaas_settings;
  return java;
}

std::string process_jvm_options() {
  // The order of kafka-run-class.sh, between the variables that the JVM reads itself.
  constexpr std::array kVariables = {"JAVA_TOOL_OPTIONS",
                                     "JDK_JAVA_OPTIONS",
                                     "KAFKA_HEAP_OPTS",
                                     "KAFKA_JVM_PERFORMANCE_OPTS",
                                     "KAFKA_GC_LOG_OPTS",
                                     "KAFKA_JMX_OPTS",
                                     "KAFKA_LOG4J_OPTS",
                                     "JAVA_DEBUG_OPTS",
                                     "KAFKA_OPTS",
                                     "SCHEMA_REGISTRY_HEAP_OPTS",
                                     "SCHEMA_REGISTRY_JVM_PERFORMANCE_OPTS",
                                     "SCHEMA_REGISTRY_JMX_OPTS",
                                     "SCHEMA_REGISTRY_LOG4J_OPTS",
                                     "SCHEMA_REGISTRY_OPTS",
                                     "EXTRA_ARGS",
                                     "_JAVA_OPTIONS"};
  std::string options;
  for (const char* name : kVariables) {
    const char* value = std::getenv(name);
    const bool applies = process_options().is_registry || !std::string_view(name).starts_with("SCHEMA_REGISTRY_");
    if (value != nullptr && applies) options.append(value).push_back(kVariableSeparator);
  }
  return options;
}

std::string strimzi_option_of_variable(std::string_view variable) {
  if (!variable.starts_with("OAUTH_")) return std::string(variable);
  std::string option = ascii_lower(variable);
  std::ranges::replace(option, '_', '.');
  return option;
}

void use_registry_jvm_options() { process_options().is_registry = true; }

void restrict_strimzi_logins(const PropertyMap& own_settings) {
  std::string& trusted = process_options().trusted_jaas_settings.emplace();
  for (const auto& [key, value] : own_settings) {
    if (key.ends_with("sasl.jaas.config")) trusted += value;
  }
}

void export_kerberos_config(const PropertyMap& system_properties) {
  const auto found = system_properties.find("java.security.krb5.conf");
  if (found != system_properties.end()) setenv("KRB5_CONFIG", found->second.c_str(), 1);
}

}  // namespace dohle::security
