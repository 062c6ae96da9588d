#include <apply/logins.h>

#include <memory>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <client/security_config.h>
#include <fmt/format.h>
#include <security/jaas.h>

namespace dohle::apply {
namespace {

PropertyMap login_options(const client::Properties& properties, runtime::FileSystem& files) {
  if (const auto entry = security::parse_jaas_setting(setting_text(properties, "sasl.jaas.config")))
    return entry->options;
  if (properties.contains("sasl.username"))
    return {{"username", std::string(setting_text(properties, "sasl.username"))}};
  const auto java = security::load_java_environment(security::process_jvm_options(), files);
  const auto entries = find_or(java.jaas_file.value_or(security::JaasFile{}), "KafkaClient");
  return entries.empty() ? PropertyMap{} : entries.front().options;
}

std::string jaas_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const bool needs_escape = c == '"' || c == '\\' || c == '\n' || c == '\r';
    out += needs_escape ? fmt::format("\\{:03o}", static_cast<unsigned char>(c)) : std::string(1, c);
  }
  return out + '"';
}

}  // namespace

Caller identify_caller(const client::Properties& properties, runtime::FileSystem& files) {
  const std::string protocol = ascii_upper(setting_text(properties, "security.protocol", "PLAINTEXT"));
  if (!protocol.starts_with("SASL_")) return {std::string(security::kAnonymousPrincipal), protocol == "PLAINTEXT"};
  const std::string mechanism(setting_text(properties, "sasl.mechanism", setting_text(properties, "sasl.mechanisms")));
  const PropertyMap options = login_options(properties, files);
  const std::string user = find_or(options, "username");
  const bool has_password = mechanism == "PLAIN" || mechanism.starts_with("SCRAM-");
  if (!has_password || user.empty() || ascii_lower(setting_text(options, "tokenauth")) == "true") {
    return {std::string(security::kWildcardPrincipal), false};
  }
  return {"User:" + user, true, Credential{user, mechanism}};
}

PropertyMap login_settings(const Credential& credential, std::string_view password) {
  const std::string jaas =
      fmt::format("org.apache.kafka.common.security.scram.ScramLoginModule required username={} password={};",
                  jaas_string(credential.first), jaas_string(password));
  return {{"sasl.mechanism", credential.second}, {"sasl.jaas.config", jaas}};
}

runtime::Task<client::Answer<PasswordCheck>> check_password(client::Cluster& cluster, Credential credential,
                                                            std::string password) {
  using enum PasswordCheck::Verdict;
  client::ClientConfig config = cluster.config();
  if (config.security == nullptr || config.security->sasl == nullptr) {
    co_return PasswordCheck{kUnknown, "this listener has no SASL"};
  }
  const PropertyMap login = login_settings(credential, password);
  auto sasl = security::read_sasl_client_config(security::lookup_in(login), {});
  if (!sasl) co_return PasswordCheck{kUnknown, sasl.error().message};
  auto secured = std::make_shared<client::SecurityConfig>(*config.security);
  secured->sasl = std::move(*sasl);
  config.security = std::move(secured);

  client::Cluster as_user(cluster.shard(), std::move(config));
  const auto connected =
      co_await as_user.retry(cluster.config().default_api_timeout_ms, [&as_user] { return as_user.any_node(); });
  co_await as_user.close();
  if (connected) co_return PasswordCheck{kSame};
  if (connected.error().security_cause == Errc::kAuthenticationFailed) co_return PasswordCheck{kDifferent};
  if (connected.error().security_cause == Errc::kUnsupportedMechanism) {
    co_return PasswordCheck{kUnknown, "this listener does not offer the mechanism"};
  }
  co_return std::unexpected(connected.error());
}

}  // namespace dohle::apply
