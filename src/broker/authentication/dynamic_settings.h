// Rules for dynamic broker settings that apply both when a change is requested and when a listener is reloaded.
#pragma once

#include <functional>
#include <string_view>

#include <base/properties.h>
#include <base/result.h>
#include <broker/config/node_config.h>

namespace dohle::broker {

// Whether the setting configures TLS, SASL or principals, with or without a listener's prefix.
[[nodiscard]] inline bool is_authentication_setting(std::string_view name) {
  return name.contains("ssl.") || name.contains("sasl.") || name.contains("principal.") || name.contains("ldap.") ||
         name.ends_with("connections.max.reauth.ms");
}

// kInvalidConfig if `value` contains ${provider:key}, and the setting is not a credential or a store. The values of
// other settings reach clients and the log, so they could disclose any file or variable (CVE-2024-31141).
[[nodiscard]] Result<> check_variable_allowed(std::string_view name, std::string_view value);

// kInvalidConfig if a JAAS entry among a listener's `sasl` settings is not that of the `file`, and either is empty,
// which would restore the users of the JAAS file, or sends a file to an issuer that the JVM options do not list.
[[nodiscard]] Result<> check_dynamic_logins(const PropertyMap& sasl, const PropertyMap& file,
                                            const PropertyMap& system_properties);

// Replaces the variables in settings by the config.providers among them. May block. Errors quote no value.
using VariableResolver = std::function<Result<PropertyMap>(PropertyMap settings)>;

// The dynamic security settings of one listener that contain variables. Only the listener sees their values; the
// metadata log and DescribeConfigs have the variables.
class DynamicVariables {
 public:
  DynamicVariables() = default;
  // No I/O.
  DynamicVariables(const config::NodeConfig& node, std::string_view listener);

  [[nodiscard]] bool empty() const { return unresolved_.empty(); }
  // The node's settings with the values of these variables. Blocks. kInvalidConfig if a provider is not declared, not
  // allowed or not limited by the file, or has no value. Only a password may be empty.
  [[nodiscard]] Result<config::ServerConfig> resolve(const VariableResolver& resolver,
                                                     const PropertyMap& system_properties) const;
  // `error`, which the resolved settings have caused, or a substitute if it could quote a value.
  [[nodiscard]] Error without_values(Error error) const;

 private:
  PropertyMap unresolved_;
  PropertyMap settings_;        // all of the node
  PropertyMap file_providers_;  // config.providers.* of the file
};

}  // namespace dohle::broker
