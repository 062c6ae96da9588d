#include <security/rest_security.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/settings_file.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <http/crl_download.h>
#include <security/grants.h>
#include <security/jaas.h>
#include <security/options.h>
#include <tls/store_reloader.h>

#include "options/option_table.h"

namespace dohle::security {
namespace {

using http::PasswordFile;
using http::PasswordFileReloader;

JavaEnvironment process_java(const RestSecurityInput& input) {
  return load_java_environment(process_jvm_options(), input.files);
}

Result<> check_rest_options(const RestSecurityInput& input) {
  for (const auto& [key, value] : input.settings) {
    if (!input.has_grants && is_grant_setting(key)) return fail(Errc::kInvalidConfig, key + " has no effect here");
  }
  return check_options(input.settings, process_java(input),
                       {.program = OptionScope::Program::kRestServer, .uses_tls = input.has_https_listener});
}

// A server without a login must not have a setting that was meant to give it one. `names` are the correct settings.
Result<> check_open_server(const PropertyMap& settings, std::initializer_list<std::string_view> names) {
  for (const auto& [key, value] : settings) {
    if (trimmed_setting(value).empty() || ascii_lower(value) == "none" || key.starts_with("config.providers.") ||
        key.contains("converter.") || std::ranges::count(names, key) > 0) {
      continue;
    }
    const auto resembles = [&key](std::string_view name) { return resembles_setting(key, name); };
    // Files with a single secret have such names too, as in DB_PASSWORD_FILE.
    const bool is_about_login =
        matches_pattern("pas*|user*|ht*|rest*|listener*|auth*|basic*|metric*", ascii_lower(key));
    if (std::ranges::any_of(names, resembles) ||
        (is_about_login && std::ranges::any_of(std::array{"password.file", "passwd.file", "users.file"}, resembles))) {
      return fail(Errc::kInvalidConfig, fmt::format("{} is not a setting of this server, which would have no login; "
                                                    "use {}",
                                                    key, fmt::join(names, " or ")));
    }
  }
  return {};
}

Result<http::ServerSecurity> keys_and_passwords(const RestSecurityInput& input, PropertyMap ssl,
                                                std::string_view password_file_key) {
  http::ServerSecurity security;
  if (input.has_https_listener) {
    ssl = with_jvm_tls_defaults(std::move(ssl), process_java(input).properties);
    DOHLE_ASSIGN(security.keys,
                 tls::StoreReloader::load(std::move(ssl), tls::TlsRole::kServer, input.files, http::download_crl));
  }
  const std::string path(setting_text(input.settings, password_file_key));
  if (path.empty()) return security;
  DOHLE_ASSIGN(security.basic.emplace().users, PasswordFileReloader::load({.path = path}, input.files));
  return security;
}

// The registry's name for ssl.client.auth. In the other servers it can only make the check stricter.
PropertyMap with_client_authentication(PropertyMap ssl) {
  const std::string mode = ascii_lower(setting_text(ssl, "ssl.client.authentication"));
  if (!mode.empty() && mode != "none" && ascii_lower(setting_text(ssl, "ssl.client.auth")) != "required") {
    ssl["ssl.client.auth"] = mode;
  }
  return ssl;
}

// The file that the PropertyFileLoginModule of a JAAS section names.
Result<PasswordFileReloader::Source> jaas_passwords(const RestSecurityInput& input, const char* variable,
                                                    std::string_view section) {
  DOHLE_ASSIGN(const JaasFile jaas, process_java(input).jaas_file);
  const auto entries = jaas.find(section);
  if (entries == jaas.end()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("basic authentication needs rest.password.file, or a section '{}' in the file that "
                            "-Djava.security.auth.login.config in {} names",
                            section, variable));
  }
  if (entries->second.size() != 1 || !entries->second.front().login_module.ends_with(".PropertyFileLoginModule")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("the JAAS section '{}' must have exactly one PropertyFileLoginModule", section));
  }
  const JaasEntry& entry = entries->second.front();
  const auto format =
      entry.login_module.contains(".jetty.") ? PasswordFile::Format::kJetty : PasswordFile::Format::kPlain;
  return PasswordFileReloader::Source{std::string(setting_text(entry.options, "file")), format};
}

// Grants name users, so the server must learn who sends a request.
Result<> check_login_for_grants(const RestSecurityInput& input, const PropertyMap& ssl,
                                const http::ServerSecurity& security) {
  const std::string mode = ascii_lower(setting_text(ssl, "ssl.client.auth"));
  if (!input.has_grants || security.basic || (security.keys && (mode == "required" || mode == "requested"))) return {};
  return fail(Errc::kInvalidConfig, "authorization.* needs a login: set rest.password.file, or ask for certificates");
}

}  // namespace

Result<http::ServerSecurity> connect_rest_security(const RestSecurityInput& input) {
  DOHLE_TRY(check_rest_options(input));
  const PropertyMap own = settings_under(input.settings, "listeners.https.");
  const PropertyMap ssl = with_client_authentication(own.empty() ? input.settings : own);
  DOHLE_ASSIGN(auto security, keys_and_passwords(input, ssl, "rest.password.file"));
  if (setting_text(input.settings, "rest.extension.classes").contains(".BasicAuthSecurityRestExtension") &&
      !security.basic) {
    DOHLE_ASSIGN(const auto source, jaas_passwords(input, "KAFKA_OPTS", "KafkaConnect"));
    DOHLE_ASSIGN(security.basic.emplace().users, PasswordFileReloader::load(source, input.files));
  }
  DOHLE_TRY(check_login_for_grants(input, ssl, security));
  if (!security.basic) DOHLE_TRY(check_open_server(input.settings, {"rest.password.file", "rest.extension.classes"}));
  return security;
}

Result<http::ServerSecurity> registry_rest_security(const RestSecurityInput& input) {
  const auto text = [&input](std::string_view key) { return setting_text(input.settings, key); };
  DOHLE_TRY(check_rest_options(input));
  PropertyMap ssl = settings_under(input.settings, "listeners.https.");
  ssl.insert(input.settings.begin(), input.settings.end());
  const std::string older = ascii_lower(setting_text(ssl, "ssl.client.auth"));
  ssl["ssl.client.auth"] = older == "true" ? "required" : (older == "false" ? "none" : older);
  if (const std::string mode(setting_text(ssl, "ssl.client.authentication")); !mode.empty()) {
    ssl["ssl.client.auth"] = mode;
  }
  DOHLE_ASSIGN(auto security, keys_and_passwords(input, ssl, "rest.password.file"));
  const std::string method = ascii_lower(text("authentication.method"));
  if (!method.empty() && method != "none" && method != "basic") {
    return fail(Errc::kInvalidConfig, fmt::format("authentication.method is {}; supported are NONE and BASIC",
                                                  text("authentication.method")));
  }
  const auto roles = list_items(setting_text(input.settings, "authentication.roles", "*"));
  if (method == "basic" && roles.empty()) {
    return fail(Errc::kInvalidConfig, "authentication.roles is empty, which admits nobody; list roles, or ** for all");
  }
  const bool admits_all =
      std::ranges::any_of(roles, [](const std::string& role) { return role == "*" || role == "**"; });
  if (method == "basic" && security.basic && !admits_all) {
    return fail(Errc::kInvalidConfig,
                "authentication.roles cannot restrict the users of rest.password.file, which have no roles");
  }
  if (method == "basic" && !security.basic) {
    constexpr const char* kVariables = "the registry's SCHEMA_REGISTRY_OPTS or the REST proxy's KAFKAREST_OPTS";
    DOHLE_ASSIGN(auto source, jaas_passwords(input, kVariables, text("authentication.realm")));
    if (!admits_all) source.roles = roles;
    DOHLE_ASSIGN(auto users, PasswordFileReloader::load(source, input.files));
    security.basic = {std::move(users), std::string(text("authentication.realm"))};
  }
  if (!security.basic) DOHLE_TRY(check_open_server(input.settings, {"rest.password.file", "authentication.method"}));
  if (security.basic) security.basic->open_paths = list_items(text("authentication.skip.paths"));
  DOHLE_TRY(check_login_for_grants(input, ssl, security));
  return security;
}

Result<http::ServerSecurity> console_security(const RestSecurityInput& input) {
  DOHLE_TRY(check_rest_options(input));
  return keys_and_passwords(input, with_client_authentication(input.settings), "");
}

Result<http::TlsSettings> load_https_client_settings(const PropertyMap& ssl, runtime::FileSystem& files) {
  const JavaEnvironment java = load_java_environment(process_jvm_options(), files);
  DOHLE_TRY(check_options(ssl, java, {.uses_tls = true}));
  const PropertyMap settings = with_jvm_tls_defaults(ssl, java.properties);
  return settings.empty() ? http::TlsSettings{} : http::load_tls_settings(settings, files);
}

Result<http::ServerSecurity> metrics_security(const RestSecurityInput& input) {
  PropertyMap ssl = settings_under(input.settings, "listener.name.metrics.");
  // What the brokers' listeners demand of their clients is not demanded of Prometheus.
  ssl.try_emplace("ssl.client.auth", "none");
  ssl.insert(input.settings.begin(), input.settings.end());
  DOHLE_ASSIGN(auto security, keys_and_passwords(input, std::move(ssl), "metrics.password.file"));
  PropertyMap own = input.settings;
  std::erase_if(own, [](const auto& entry) { return !ascii_lower(entry.first).contains("metric"); });
  if (!security.basic) DOHLE_TRY(check_open_server(own, {"metrics.password.file"}));
  return security;
}

}  // namespace dohle::security
