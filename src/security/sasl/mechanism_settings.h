// The settings and the JAAS entry of one mechanism, of a client or of a listener, with Kafka's precedence.
#pragma once

#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/config_keys.h>
#include <base/result.h>
#include <security/jaas.h>
#include <security/sasl.h>

namespace dohle::security {

// Whether `name` is org.apache.kafka.common.security.`relative_name`, also if a shaded jar has put a prefix before it.
[[nodiscard]] bool is_kafka_class(std::string_view name, std::string_view relative_name);
// Empty if the option is not there.
[[nodiscard]] std::string option_of(const JaasEntry& entry, std::string_view name);
[[nodiscard]] bool is_option_true(const JaasEntry& entry, std::string_view name);
// kInvalidConfig for a name that is not a supported mechanism, in any case.
[[nodiscard]] Result<SaslMechanism> read_mechanism_name(std::string_view setting, std::string_view name);

// Refers to its arguments. All errors are kInvalidConfig and name the setting.
class MechanismSettings {
 public:
  // `listener` is empty for a client.
  MechanismSettings(const SettingLookup& lookup, const JavaEnvironment& java, SaslMechanism mechanism,
                    std::string_view listener);

  [[nodiscard]] SaslMechanism mechanism() const { return mechanism_; }
  [[nodiscard]] const JavaEnvironment& java() const { return java_; }
  [[nodiscard]] const PropertyMap& system_properties() const { return java_.properties; }

  // With the listener and mechanism prefix, else with the listener prefix, else without. Trimmed; blank counts as
  // not set.
  [[nodiscard]] std::string text(std::string_view name, std::string_view default_value = {}) const;
  // The same, untrimmed; nothing only if it is not set.
  [[nodiscard]] std::optional<std::string> find(std::string_view name) const;
  // read_keys() on the values that text() finds.
  [[nodiscard]] Result<> read(const ConfigKeys& keys) const;

  // JAAS configuration and callback handlers of a listener count only with both prefixes.
  [[nodiscard]] std::string scoped_name(std::string_view name) const { return mechanism_prefix_ + std::string(name); }
  [[nodiscard]] std::string scoped_text(std::string_view name) const;
  // Java code cannot be loaded: fails unless the scoped setting is unset or one of Kafka's `classes`.
  [[nodiscard]] Result<> check_class(std::string_view name, std::initializer_list<std::string_view> classes) const;

  // The entries for this mechanism's login module, merged: the first value of an option wins. Empty if there is none.
  [[nodiscard]] Result<JaasEntry> find_login() const;
  [[nodiscard]] Result<JaasEntry> require_login() const;
  // "<where the JAAS entry comes from>: <problem>"
  [[nodiscard]] std::unexpected<Error> login_error(std::string_view problem) const;

 private:
  [[nodiscard]] Result<std::vector<JaasEntry>> jaas_entries() const;
  [[nodiscard]] std::string jaas_section() const;

  const SettingLookup& lookup_;
  const JavaEnvironment& java_;
  SaslMechanism mechanism_;
  std::string listener_;  // in lower case
  std::string listener_prefix_;
  std::string mechanism_prefix_;  // includes the listener prefix
};

// A function that owns `settings`, and creates a Mechanism from them and from the runtime of a shard.
template <typename Mechanism, typename Settings>
[[nodiscard]] auto factory_of(Settings settings) {
  return [owned = std::move(settings)](const auto& runtime) { return std::make_unique<Mechanism>(owned, runtime); };
}

}  // namespace dohle::security
