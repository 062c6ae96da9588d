#include <security/rest_security.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/jaas.h>

namespace dohle::security {
namespace {

using http::PasswordFile;

Result<http::ServerSecurity> keys_and_passwords(const RestSecurityInput& input, PropertyMap ssl,
                                                std::string_view password_file_key) {
  http::ServerSecurity security;
  if (input.has_https_listener) {
    DOHLE_ASSIGN(security.keys, http::ServerKeys::load(std::move(ssl), input.files));
  }
  const std::string path(setting_text(input.settings, password_file_key));
  if (path.empty()) return security;
  DOHLE_ASSIGN(security.basic.emplace().users,
               http::load_password_file(path, PasswordFile::Format::kPlain, input.files));
  return security;
}

// The file that the PropertyFileLoginModule of a JAAS section names.
Result<PasswordFile> jaas_passwords(const RestSecurityInput& input, const char* variable, std::string_view section) {
  const char* jvm_options = std::getenv(variable);
  DOHLE_ASSIGN(const JaasFile jaas,
               load_java_environment(jvm_options == nullptr ? "" : jvm_options, input.files).jaas_file);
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
  return http::load_password_file(std::string(setting_text(entry.options, "file")), format, input.files);
}

// Java classes cannot run here. Most extensions can be ignored, but not one that guards the API.
Result<> reject_guarding_class(std::string_view key, const std::string& name) {
  const std::string lower = ascii_lower(name);
  if (!lower.contains("auth") && !lower.contains("secur")) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{}: {} is not supported, and the REST API would be open without it; see rest.password.file",
                          key, name));
}

}  // namespace

Result<http::ServerSecurity> connect_rest_security(const RestSecurityInput& input) {
  constexpr std::string_view kExtensions = "rest.extension.classes";
  const PropertyMap own = settings_under(input.settings, "listeners.https.");
  DOHLE_ASSIGN(auto security, keys_and_passwords(input, own.empty() ? input.settings : own, "rest.password.file"));
  for (const std::string& name : list_items(setting_text(input.settings, kExtensions))) {
    if (!name.ends_with(".BasicAuthSecurityRestExtension")) {
      DOHLE_TRY(reject_guarding_class(kExtensions, name));
    } else if (!security.basic) {
      DOHLE_ASSIGN(security.basic.emplace().users, jaas_passwords(input, "KAFKA_OPTS", "KafkaConnect"));
    }
  }
  return security;
}

Result<http::ServerSecurity> registry_rest_security(const RestSecurityInput& input) {
  const auto text = [&input](std::string_view key) { return setting_text(input.settings, key); };
  PropertyMap ssl = input.settings;
  const std::string older = ascii_lower(text("ssl.client.auth"));
  ssl["ssl.client.auth"] = older == "true" ? "required" : (older == "false" ? "none" : older);
  if (!text("ssl.client.authentication").empty()) ssl["ssl.client.auth"] = text("ssl.client.authentication");
  DOHLE_ASSIGN(auto security, keys_and_passwords(input, std::move(ssl), "rest.password.file"));
  for (const std::string_view key :
       {"resource.extension.class", "schema.registry.resource.extension.class", "rest.servlet.initializor.classes"}) {
    for (const std::string& name : list_items(text(key))) DOHLE_TRY(reject_guarding_class(key, name));
  }
  const std::string method = ascii_lower(text("authentication.method"));
  if (!method.empty() && method != "none" && method != "basic") {
    return fail(Errc::kInvalidConfig, fmt::format("authentication.method is {}; supported are NONE and BASIC",
                                                  text("authentication.method")));
  }
  if (method == "basic" && !security.basic) {
    DOHLE_ASSIGN(PasswordFile users, jaas_passwords(input, "SCHEMA_REGISTRY_OPTS", text("authentication.realm")));
    const auto roles = list_items(text("authentication.roles"));
    const bool admits_all =
        std::ranges::any_of(roles, [](const std::string& role) { return role == "*" || role == "**"; });
    if (!roles.empty() && !admits_all) users.keep_roles(roles);
    security.basic = {std::move(users), std::string(text("authentication.realm"))};
  }
  if (security.basic) security.basic->open_paths = list_items(text("authentication.skip.paths"));
  return security;
}

Result<http::ServerSecurity> metrics_security(const RestSecurityInput& input) {
  PropertyMap ssl = settings_under(input.settings, "listener.name.metrics.");
  // What the brokers' listeners demand of their clients is not demanded of Prometheus.
  ssl.try_emplace("ssl.client.auth", "none");
  ssl.insert(input.settings.begin(), input.settings.end());
  return keys_and_passwords(input, std::move(ssl), "metrics.password.file");
}

}  // namespace dohle::security
