#include <security/options.h>

#include <algorithm>
#include <optional>
#include <utility>

#include <base/ascii.h>
#include <base/edit_distance.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/setting_names.h>

#include "ascii.h"
#include "options/option_table.h"

namespace dohle::security {
namespace {

using Program = OptionScope::Program;

constexpr std::string_view kMechanismSettings = "sasl.jaas.config|sasl.login.class|sasl.*.handler.class";
constexpr std::string_view kNodeWideSettings =
    "authorizer.class.name|super.users|allow.everyone.if.no.acl.found|delegation.token.secret.key|"
    "listener.security.protocol.map|security.inter.broker.protocol|sasl.mechanism.*.protocol";

// A setting's key, split at the prefixes that a program allows.
struct SettingName {
  std::string listener;   // in lower case; empty without the prefix
  std::string mechanism;  // likewise
  std::string base;
};

// The name of a listener may contain dots.
std::string consume_listener(std::string_view& text, const std::set<std::string>& listeners) {
  std::size_t length = text.find('.');
  if (length == std::string_view::npos) return "";
  for (const std::string& name : listeners) {
    if (text.starts_with(name + '.')) length = std::max(length, name.size());
  }
  std::string name(text.substr(0, length));
  text.remove_prefix(length + 1);
  return name;
}

SettingName split_setting_name(std::string_view key, const OptionScope& scope) {
  const Program program = scope.program;
  SettingName out;
  if (program == Program::kRestServer) take_prefix(key, "listeners.https.");
  const std::string lower = ascii_lower(key);
  if (std::string_view rest = lower; program != Program::kClient && take_prefix(rest, "listener.name.")) {
    out.listener = consume_listener(rest, scope.listeners);
    key = rest;
  }
  for (const std::string_view mechanism : {"plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer.", "gssapi."}) {
    if (program != Program::kNode || !take_prefix(key, mechanism)) continue;
    out.mechanism = mechanism.substr(0, mechanism.size() - 1);
    break;
  }
  out.base = key;
  return out;
}

bool has_listed_value(const OptionRow& row, std::string_view value) {
  const std::string pattern = ascii_lower(row.values);
  const std::string lower = ascii_lower(trimmed_setting(value));
  if (!row.names.contains(".class")) return matches_pattern(pattern, lower);
  return std::ranges::all_of(list_items(lower), [&](const auto& name) { return matches_pattern(pattern, name); });
}

OptionFinding apply_option_row(const OptionRow& row, std::string option, std::string_view value) {
  const bool is_listed = !row.values.empty() && has_listed_value(row, value);
  if (row.support == OptionSupport::kStops && is_listed) {
    return {OptionSupport::kNoEffect, std::move(option), "its value is harmless"};
  }
  if (row.support == OptionSupport::kStops) return {row.support, std::move(option), std::string(row.reason)};
  if (!row.values.empty() && !is_listed) {
    return {OptionSupport::kStops, std::move(option),
            fmt::format("{} is not supported: {}", trimmed_setting(value), row.reason)};
  }
  return {row.support, std::move(option), std::string(row.support == OptionSupport::kWorks ? "" : row.reason)};
}

// Empty if no setting is within a few typing errors.
std::string_view nearest_setting(const std::string& typed, Program program) {
  return closest_name(typed, setting_names(program), 3).value_or("");
}

class OptionReview {
 public:
  OptionReview(const PropertyMap& settings, const JavaEnvironment& java, const OptionScope& scope)
      : settings_(settings), java_(java), scope_(scope) {
    uses_strimzi_ = scope.uses_sasl && std::ranges::any_of(settings, [](const auto& setting) {
                      return setting.first.ends_with("callback.handler.class") &&
                             setting.second.contains("io.strimzi.kafka.oauth.");
                    });
  }

  std::vector<OptionFinding> run() && {
    for (const auto& [key, value] : settings_) {
      if (!trimmed_setting(value).empty()) review_setting(key, value);
    }
    review_jaas_file();
    review_jvm_options();
    for (const auto& [variable, value] : java_.oauth_variables) {
      const std::string name = strimzi_option_of_variable(variable);
      review_strimzi_option(name, variable, value, jaas_options_);
    }
    return std::move(findings_);
  }

 private:
  // `unused` is why the option cannot matter here, or empty.
  void add(OptionFinding finding, std::string_view unused = {}) {
    if (!unused.empty()) finding = {OptionSupport::kNoEffect, std::move(finding.option), std::string(unused)};
    findings_.push_back(std::move(finding));
  }

  void add_row(OptionTable table, std::string_view name, std::string option, std::string_view value,
               std::string_view unused = {}) {
    if (const OptionRow* row = find_option_row(table, name)) {
      add(apply_option_row(*row, std::move(option), value), unused);
    }
  }

  [[nodiscard]] std::string_view why_unused(const SettingName& name) const {
    if (scope_.program == Program::kNode && !name.listener.empty() && !scope_.listeners.contains(name.listener)) {
      return "the node has no such listener";
    }
    if (scope_.program == Program::kClient && matches_pattern("authentication.*|principal.*|authorizer.*", name.base)) {
      return "Kafka's clients do not read it either";
    }
    if (name.base.starts_with("ldap.") && !uses_ldap(name)) return "the LDAP callback handler is not in use there";
    if (name.base.starts_with("ssl.") && !scope_.uses_tls) return "TLS is not in use";
    if (name.base.starts_with("sasl.") && !scope_.uses_sasl) return "SASL is not in use";
    return name.base.starts_with("security.providers") ? why_jvm_is_unused() : "";
  }

  // Whether a setting that may apply to the same listener as `name` matches `pattern`, and its value contains `part`.
  [[nodiscard]] bool has_related(const SettingName& name, std::string_view pattern, std::string_view part) const {
    return std::ranges::any_of(settings_, [&](const auto& setting) {
      const SettingName other = split_setting_name(setting.first, scope_);
      return matches_pattern(pattern, other.base) &&
             (other.listener.empty() || name.listener.empty() || other.listener == name.listener) &&
             ascii_lower(setting.second).contains(part);
    });
  }

  [[nodiscard]] bool uses_ldap(const SettingName& name) const {
    return scope_.uses_sasl && has_related(name, "*callback.handler.class", ".ldap.");
  }

  [[nodiscard]] bool encrypts_ldap(const SettingName& name) const {
    return has_related(name, "ldap.java.naming.provider.url", "ldaps:") || has_related(name, "ldap.starttls", "true") ||
           has_related(name, "ldap.java.naming.security.protocol", "ssl");
  }

  // Why a node does not read a supported setting with these prefixes; empty if it does.
  [[nodiscard]] std::string_view why_misplaced(const SettingName& name) const {
    const auto is = [&name](std::string_view pattern) { return matches_pattern(pattern, name.base); };
    const bool has_listener = !name.listener.empty();
    const bool has_mechanism = !name.mechanism.empty();
    if (has_listener ? !has_mechanism && is(kMechanismSettings) : has_mechanism || is(kMechanismSettings)) {
      return "it needs the prefix listener.name.LISTENER.MECHANISM., as in Kafka";
    }
    if (has_listener && is(kNodeWideSettings)) return "it cannot be set for one listener, as in Kafka";
    if (has_mechanism && is("ssl.*|sasl.enabled.mechanisms")) return "it cannot be set for one mechanism, as in Kafka";
    if (is("ssl.*") && scope_.listeners_without_tls.contains(name.listener)) return "the listener does not use TLS";
    if (is("sasl.*") && scope_.listeners_without_sasl.contains(name.listener)) return "the listener does not use SASL";
    if (has_mechanism && !may_use_mechanism(name)) return "the listener does not have this mechanism";
    const auto is_ssl = [this](const std::string& listener) {
      return scope_.listeners_without_sasl.contains(listener) && !scope_.listeners_without_tls.contains(listener);
    };
    if (is("ssl.principal.*") &&
        !(has_listener ? is_ssl(name.listener) : std::ranges::any_of(scope_.listeners, is_ssl))) {
      return "only a listener with the protocol SSL takes the principal from a certificate";
    }
    if (is("ldap.ssl.*") && !encrypts_ldap(name)) {
      return "passwords reach the directory unencrypted; use an ldaps:// URL or ldap.starttls=true";
    }
    if (!has_listener && is("ssl.client.auth") && std::ranges::none_of(scope_.listeners, is_ssl)) {
      return "on SASL_SSL it needs the prefix listener.name.LISTENER., as in Kafka";
    }
    return "";
  }

  // To accept connections or to make them. GSSAPI is the default of these settings.
  [[nodiscard]] bool may_use_mechanism(const SettingName& name) const {
    return name.mechanism == "gssapi" || std::ranges::any_of(settings_, [&](const auto& setting) {
             const SettingName other = split_setting_name(setting.first, scope_);
             return matches_pattern("sasl.enabled.mechanisms|sasl.mechanism.*.protocol", ascii_lower(other.base)) &&
                    (other.listener.empty() || other.listener == name.listener) &&
                    ascii_lower(setting.second).contains(name.mechanism);
           });
  }

  // Kafka reads only prefixes in lower case, so the two would admit different users.
  [[nodiscard]] bool overrides_jaas_file_unlike_kafka(const std::string& key, const SettingName& name) const {
    return name.base == "sasl.jaas.config" && why_misplaced(name).empty() && !settings_.contains(ascii_lower(key)) &&
           java_.jaas_file &&
           (java_.jaas_file->contains("KafkaServer") || java_.jaas_file->contains(name.listener + ".KafkaServer"));
  }

  [[nodiscard]] std::string_view why_jvm_is_unused() const {
    return scope_.uses_tls || scope_.uses_sasl ? "" : "neither TLS nor SASL is in use";
  }

  [[nodiscard]] const OptionRow* find_own_setting(std::string_view base) const {
    OptionTable own = OptionTable::kRestSetting;
    if (scope_.program == Program::kNode) own = OptionTable::kNodeSetting;
    if (scope_.program == Program::kClient) own = OptionTable::kClientSetting;
    if (own == OptionTable::kNodeSetting && base.starts_with("ldap.ssl.")) {
      take_prefix(base, "ldap.");
      const OptionRow* row = find_option_row(OptionTable::kCommonSetting, base);
      return row != nullptr ? row : find_option_row(OptionTable::kUnknownSetting, base);
    }
    const OptionRow* row = find_option_row(own, base);
    return row != nullptr ? row : find_option_row(OptionTable::kCommonSetting, base);
  }

  void review_setting(const std::string& key, std::string_view value) {
    if (matches_pattern("config.providers.*.class", key)) return review_config_provider(key, value);
    const SettingName name = split_setting_name(key, scope_);
    const OptionRow* row = find_own_setting(name.base);
    if (row == nullptr) return review_foreign_setting(key, name, value);
    OptionFinding finding = apply_option_row(*row, key, value);
    std::string_view unused = why_unused(name);
    if (scope_.program == Program::kRestServer && !name.listener.empty()) {
      finding = {OptionSupport::kStops, key, "settings for one listener of a REST API are not supported"};
    }
    if (scope_.program == Program::kNode && finding.support == OptionSupport::kWorks && unused.empty()) {
      unused = why_misplaced(name);
      const auto is_same = [&key](const auto& other) { return ascii_lower(other.first) == ascii_lower(key); };
      if (std::any_of(settings_.upper_bound(key), settings_.end(), is_same)) {
        unused = "the same name in lower case overrides it";
      }
      if (overrides_jaas_file_unlike_kafka(key, name)) {
        finding = {OptionSupport::kStops, key,
                   "Kafka ignores it and uses the JAAS file; write its name in lower case, or remove it"};
      }
    }
    add(std::move(finding), unused);
    if (name.base != "sasl.jaas.config" || !unused.empty()) return;
    // The mechanism that needs the entry reports a syntax error.
    if (const auto entry = parse_jaas_setting(value)) review_login(*entry, key);
  }

  void review_foreign_setting(const std::string& key, const SettingName& name, std::string_view value) {
    // Programs share files: a Connect worker's settings are also those of its clients.
    for (const auto table : {OptionTable::kNodeSetting, OptionTable::kClientSetting, OptionTable::kRestSetting}) {
      if (find_option_row(table, name.base) == nullptr) continue;
      return add({OptionSupport::kNoEffect, key, "it is a setting of another kind of program"});
    }
    const OptionRow* row = find_option_row(OptionTable::kUnknownSetting, name.base);
    if (row == nullptr) return;
    OptionFinding finding = apply_option_row(*row, key, value);
    if (const std::string_view nearest = nearest_setting(ascii_lower(name.base), scope_.program); !nearest.empty()) {
      finding.reason += fmt::format(" (did you mean {}?)", nearest);
    }
    add(std::move(finding), why_unused(name));
  }

  void review_config_provider(const std::string& key, std::string_view value) {
    constexpr std::string_view kProperty = "org.apache.kafka.automatic.config.providers";
    const auto allowed = list_items(setting_text(java_.properties, kProperty));
    if (!java_.properties.contains(kProperty) || std::ranges::count(allowed, trimmed_setting(value)) > 0) return;
    add({OptionSupport::kStops, key, fmt::format("-D{} does not allow this class", kProperty)});
  }

  void review_jaas_file() {
    const bool has_own_login =
        scope_.program == Program::kClient &&
        (!setting_text(settings_, "sasl.jaas.config").empty() || settings_.contains("sasl.username"));
    if (!scope_.uses_sasl || !java_.jaas_file || has_own_login) return;
    std::set<std::string> sections = {scope_.program == Program::kNode ? "KafkaServer" : "KafkaClient"};
    for (const std::string& listener : scope_.listeners) sections.insert(listener + ".KafkaServer");
    for (const auto& [section, entries] : *java_.jaas_file) {
      if (!sections.contains(section)) continue;
      for (const JaasEntry& entry : entries) review_login(entry, fmt::format("section {} of the JAAS file", section));
    }
  }

  // The system property that forbids the module, if any. A list of allowed modules overrides the other.
  [[nodiscard]] std::optional<std::string_view> forbidding_property(const std::string& module) const {
    constexpr std::string_view kAllowed = "org.apache.kafka.allowed.login.modules";
    constexpr std::string_view kDisallowed = "org.apache.kafka.disallowed.login.modules";
    const bool has_allowed = java_.properties.contains(kAllowed);
    const std::string_view property = has_allowed ? kAllowed : kDisallowed;
    const bool is_listed = std::ranges::count(list_items(setting_text(java_.properties, property)), module) > 0;
    return is_listed == has_allowed ? std::nullopt : std::optional(property);
  }

  // `source` is the name of a JAAS setting, or something else.
  [[nodiscard]] bool has_ldap_handler(std::string_view source) const {
    const std::string_view prefix = source.substr(0, source.rfind("jaas.config"));
    return setting_text(settings_, fmt::format("{}server.callback.handler.class", prefix)).contains(".ldap.");
  }

  void review_login(const JaasEntry& entry, std::string_view source) {
    const auto described = [source](std::string_view name) { return fmt::format("{} in {}", name, source); };
    if (const auto property = forbidding_property(entry.login_module)) {
      return add({OptionSupport::kStops, described(entry.login_module), fmt::format("-D{} forbids it", *property)});
    }
    add_row(OptionTable::kLoginModule, entry.login_module, described(entry.login_module), "");
    if (findings_.back().support == OptionSupport::kStops) return;
    for (const auto& [name, value] : entry.options) {
      if (name.starts_with("oauth.")) {
        jaas_options_.emplace(name, value);
        review_strimzi_option(name, described(name), value, entry.options);
        continue;
      }
      if (name.starts_with("user_") && has_ldap_handler(source)) {
        add({OptionSupport::kNoEffect, described(name), "the listener checks all passwords against LDAP"});
        continue;
      }
      const bool is_tls = name.starts_with("ssl.") && find_option_row(OptionTable::kCommonSetting, name) != nullptr;
      add_row(is_tls ? OptionTable::kCommonSetting : OptionTable::kJaasOption, name, described(name), value);
    }
  }

  // Why Strimzi's handlers do not use this value of a supported option; empty if they may.
  [[nodiscard]] std::string_view why_strimzi_ignores(std::string_view name, std::string_view value,
                                                     const PropertyMap& jaas_options) const {
    PropertyMap options = java_.properties;
    for (const auto& [variable, text] : java_.oauth_variables)
      options.emplace(strimzi_option_of_variable(variable), text);
    options.insert(jaas_options.begin(), jaas_options.end());
    if (const auto found = options.find(name); found != options.end() && found->second != value) {
      return "a -D option or an OAUTH_* variable overrides it";
    }
    const bool has_keys = options.contains("oauth.jwks.endpoint.uri");
    if (has_keys == options.contains("oauth.introspection.endpoint.uri")) return "";
    if (has_keys) {
      const bool is_unused = matches_pattern("oauth.valid.token.type|oauth.userinfo.*|oauth.introspection.*", name);
      return is_unused ? "it only applies to introspection" : "";
    }
    const bool is_unused = matches_pattern("oauth.jwks.*|oauth.check.access.token.type|oauth.validation.skip.*", name);
    return is_unused ? "it only applies with oauth.jwks.endpoint.uri" : "";
  }

  // `jaas_options` are those of the entries to which the option applies.
  void review_strimzi_option(std::string_view name, std::string option, std::string_view value,
                             const PropertyMap& jaas_options) {
    OptionFinding finding =
        apply_option_row(*find_option_row(OptionTable::kStrimziOption, name), std::move(option), value);
    std::string_view unused = uses_strimzi_ ? "" : "none of Strimzi's callback handlers is in use";
    if (uses_strimzi_ && finding.support == OptionSupport::kWorks)
      unused = why_strimzi_ignores(name, value, jaas_options);
    add(std::move(finding), unused);
  }

  void review_jvm_options() {
    const std::string_view unused = why_jvm_is_unused();
    for (const auto& [name, value] : java_.properties) {
      if (name.starts_with("oauth.")) {
        review_strimzi_option(name, "-D" + name, value, jaas_options_);
      } else if (name == "java.security.auth.login.config" && !java_.jaas_file) {
        add({OptionSupport::kNoEffect, "-D" + name, java_.jaas_file.error().message});
      } else if (name == "com.sun.security.enableCRLDP" &&
                 ascii_lower(setting_text(java_.properties, "com.sun.net.ssl.checkRevocation")) != "true") {
        add({OptionSupport::kNoEffect, "-D" + name, "it needs -Dcom.sun.net.ssl.checkRevocation=true, as in Java"});
      } else {
        add_row(OptionTable::kSystemProperty, name, "-D" + name, value, unused);
      }
    }
    for (const std::string& option : java_.option_files) {
      add({OptionSupport::kStops, option, "a file of JVM options is not read; put its options into KAFKA_OPTS"},
          unused);
    }
    if (!java_.security_properties) {
      return add({OptionSupport::kStops, "-Djava.security.properties", java_.security_properties.error().message},
                 unused);
    }
    for (const auto& [name, value] : *java_.security_properties) {
      add_row(OptionTable::kSecurityProperty, name, name + " in the file of -Djava.security.properties", value, unused);
    }
  }

  const PropertyMap& settings_;
  const JavaEnvironment& java_;
  const OptionScope& scope_;
  bool uses_strimzi_ = false;
  PropertyMap jaas_options_;  // the oauth.* options of the entries reviewed so far
  std::vector<OptionFinding> findings_;
};

}  // namespace

std::vector<OptionFinding> review_options(const PropertyMap& settings, const JavaEnvironment& java,
                                          const OptionScope& scope) {
  return OptionReview(settings, java, scope).run();
}

Result<> check_options(const PropertyMap& settings, const JavaEnvironment& java, const OptionScope& scope) {
  std::string message;
  for (const OptionFinding& finding : review_options(settings, java, scope)) {
    if (finding.support != OptionSupport::kStops) continue;
    message += fmt::format("{}{}: {}", message.empty() ? "" : ". ", finding.option, finding.reason);
  }
  if (message.empty()) return {};
  return fail(Errc::kInvalidConfig, std::move(message));
}

bool has_security_property(const PropertyMap& system_properties) {
  return !review_options({}, {.properties = system_properties}, {}).empty();
}

}  // namespace dohle::security
