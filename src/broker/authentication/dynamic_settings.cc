#include "authentication/dynamic_settings.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/jaas.h>

namespace dohle::broker {
namespace {

constexpr std::string_view kProviderList = "config.providers";
constexpr std::string_view kAllowedProviders = "org.apache.kafka.automatic.config.providers";

// No message quotes these.
constexpr std::array kUnquotedSettings = {"ssl.key.password",
                                          "ssl.keystore.password",
                                          "ssl.truststore.password",
                                          "ssl.keystore.key",
                                          "ssl.keystore.certificate.chain",
                                          "ssl.truststore.certificates",
                                          "ssl.keystore.location",
                                          "ssl.truststore.location",
                                          "client.credentials.client.id",
                                          "client.credentials.client.secret",
                                          "assertion.private.key.passphrase",
                                          "ldap.java.naming.security.principal",
                                          "ldap.java.naming.security.credentials"};
// Messages quote these only if they are invalid.
constexpr std::array kQuotedSettings = {"sasl.jaas.config", "ssl.keystore.type", "ssl.truststore.type"};

bool ends_with_any(std::string_view name, const auto& endings) {
  return std::ranges::any_of(endings, [name](std::string_view ending) { return name.ends_with(ending); });
}

// The providers that the variables in `value` name, whether or not they are declared.
std::set<std::string> providers_named_in(std::string_view value) {
  std::set<std::string> names;
  for (auto start = value.find("${"); start != std::string_view::npos; start = value.find("${", start + 2)) {
    const auto end = value.find('}', start);
    if (end == std::string_view::npos) break;
    const std::string_view inner = value.substr(start + 2, end - start - 2);
    if (inner.contains(':')) names.emplace(inner.substr(0, inner.find(':')));
  }
  return names;
}

// An undeclared variable would otherwise become the password itself.
Result<> check_provider(const std::string& name, const PropertyMap& settings, const PropertyMap& system_properties) {
  const std::string class_key = fmt::format("{}.{}.class", kProviderList, name);
  if (std::ranges::count(list_items(setting_text(settings, kProviderList)), name) == 0 ||
      !settings.contains(class_key)) {
    return fail(Errc::kInvalidConfig, "a variable names a provider that config.providers does not declare");
  }
  const auto allowed = list_items(setting_text(system_properties, kAllowedProviders));
  if (!system_properties.contains(kAllowedProviders) ||
      std::ranges::count(allowed, setting_text(settings, class_key)) > 0) {
    return {};
  }
  return fail(Errc::kInvalidConfig, fmt::format("-D{} does not allow {}", kAllowedProviders, class_key));
}

// The values of one parameter of the file's providers, as one.
std::string joined_parameter(const PropertyMap& providers, std::string_view ending, std::string_view separator) {
  std::vector<std::string_view> values;
  for (const auto& [key, value] : providers) {
    if (key.ends_with(ending) && !trimmed_setting(value).empty()) values.push_back(trimmed_setting(value));
  }
  return fmt::format("{}", fmt::join(values, separator));
}

// `request` with the limits that the file sets, on each provider that does not have its own limit from the file. A
// provider without any limit could read every file or variable of the node, so it is rejected.
Result<PropertyMap> with_limits_of_file(PropertyMap request, const std::set<std::string>& names,
                                        const PropertyMap& of_file) {
  for (const std::string& name : names) {
    const std::string prefix = fmt::format("{}.{}.", kProviderList, name);
    const bool is_environment = setting_text(request, prefix + "class").ends_with(".EnvVarConfigProvider");
    const std::string parameter = is_environment ? "param.allowlist.pattern" : "param.allowed.paths";
    const bool is_as_in_file = settings_under(request, prefix) == settings_under(of_file, prefix);
    if (is_as_in_file && !setting_text(of_file, prefix + parameter).empty()) continue;
    std::string limit = joined_parameter(of_file, parameter, is_environment ? "|" : ",");
    if (limit.empty()) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("dynamic settings may use the config provider '{}' only if the broker's properties file "
                              "limits it; set {}{} there",
                              name, prefix, parameter));
    }
    request[prefix + parameter] = std::move(limit);
  }
  return request;
}

// Strimzi's handlers send the content of these files to a server that the same entry names.
Result<> check_token_files(const std::string& key, std::string_view value, const PropertyMap& system_properties) {
  constexpr std::string_view kAllowedFiles = "org.apache.kafka.sasl.oauthbearer.allowed.files";
  constexpr std::array kTokenFileOptions = {"token.location", "assertion.location"};
  const auto entry = security::parse_jaas_setting(value);
  if (!entry) return {};  // the mechanism reports it
  const auto allowed = list_items(setting_text(system_properties, kAllowedFiles));
  for (const auto& [option, path] : entry->options) {
    if (!option.starts_with("oauth.") || !ends_with_any(option, kTokenFileOptions)) continue;
    if (std::ranges::count(allowed, path) > 0) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("{}: a token or assertion file in a dynamic JAAS entry must be listed in -D{}", key,
                            kAllowedFiles));
  }
  return {};
}

}  // namespace

Result<> check_variable_allowed(std::string_view name, std::string_view value) {
  if (ends_with_any(name, kUnquotedSettings) || ends_with_any(name, kQuotedSettings)) {
    // Only a listener's own stores can be kept out of messages.
    const bool is_of_ldap = config::without_listener_prefix(name).value_or(name).contains("ldap.ssl.");
    if (!is_of_ldap || !(name.ends_with(".location") || name.ends_with(".type"))) return {};
  }
  if (providers_named_in(value).empty()) return {};
  return fail(
      Errc::kInvalidConfig,
      fmt::format("{}: in dynamic configuration, config providers work only for credentials and stores; set the "
                  "value itself, or move the setting to the broker's properties file",
                  name));
}

Result<> check_dynamic_logins(const PropertyMap& sasl, const PropertyMap& file, const PropertyMap& system_properties) {
  for (const auto& [key, value] : sasl) {
    if (!key.starts_with("listener.name.") || !key.ends_with("sasl.jaas.config")) continue;
    const auto is_same = [&](const auto& entry) { return entry.second == value && ascii_lower(entry.first) == key; };
    if (std::ranges::any_of(file, is_same)) continue;
    if (trimmed_setting(value).empty()) {
      return fail(Errc::kInvalidConfig, key + " is empty; delete the setting to return to the static configuration");
    }
    DOHLE_TRY(check_token_files(key, value, system_properties));
  }
  return {};
}

DynamicVariables::DynamicVariables(const config::NodeConfig& node, std::string_view listener) {
  const std::string prefix = fmt::format("listener.name.{}.", ascii_lower(listener));
  for (const config::TextMap* level : {&node.cluster(), &node.broker()}) {
    for (const auto& [key, value] : *level) {
      const bool applies = !key.starts_with("listener.name.") || ascii_lower(key).starts_with(prefix);
      unresolved_.erase(key);
      if (applies && is_authentication_setting(key) && !providers_named_in(value).empty()) unresolved_[key] = value;
    }
  }
  if (empty()) return;
  settings_ = node.current().originals();
  file_providers_ = node.from_file().originals();
  std::erase_if(file_providers_, [](const auto& entry) { return !entry.first.starts_with(kProviderList); });
}

Result<config::ServerConfig> DynamicVariables::resolve(const VariableResolver& resolver,
                                                       const PropertyMap& system_properties) const {
  if (!resolver) return fail(Errc::kInvalidConfig, "this node has no config providers");
  std::set<std::string> names;
  PropertyMap request = unresolved_;
  for (const auto& [key, value] : unresolved_) {
    DOHLE_TRY(check_variable_allowed(key, value));
    for (const std::string& name : providers_named_in(value)) {
      const auto declared = check_provider(name, settings_, system_properties);
      if (!declared) return fail(Errc::kInvalidConfig, fmt::format("{}: {}", key, declared.error().message));
      names.insert(name);
    }
  }
  request[std::string(kProviderList)] = fmt::format("{}", fmt::join(names, ","));
  for (const auto& entry : settings_) {
    if (entry.first.starts_with(kProviderList)) request.insert(entry);
  }
  // Both the provider's own limits and those of the file have to allow a value.
  DOHLE_ASSIGN(PropertyMap limited, with_limits_of_file(request, names, file_providers_));
  if (limited != request) DOHLE_TRY(resolver(std::move(limited)));
  DOHLE_ASSIGN(const PropertyMap resolved, resolver(std::move(request)));
  PropertyMap settings = settings_;
  for (const auto& [key, variable] : unresolved_) {
    const std::string& value = settings[key] = resolved.at(key);
    // An empty setting counts as unset, which would bring back a default such as the JVM's trust store.
    if (trimmed_setting(value).empty() && !key.ends_with(".password")) {
      return fail(Errc::kInvalidConfig, fmt::format("the value of the variable in {} is empty", key));
    }
  }
  auto config = config::ServerConfig::from(std::move(settings));
  if (!config) return fail(without_values(config.error()));
  return config;
}

Error DynamicVariables::without_values(Error error) const {
  std::vector<std::string_view> quoted;
  for (const auto& entry : unresolved_) {
    if (!ends_with_any(entry.first, kUnquotedSettings)) quoted.push_back(entry.first);
  }
  if (quoted.empty()) return error;
  return {Errc::kInvalidConfig,
          fmt::format("the security settings with the variables in {} are invalid; the cause is left out because it "
                      "could quote a value, so try the change with literal values to see it",
                      fmt::join(quoted, ", "))};
}

}  // namespace dohle::broker
