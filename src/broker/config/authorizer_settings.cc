#include <broker/config/authorizer_settings.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <string>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/format.h>

namespace dohle::broker::config {
namespace {

constexpr std::string_view kStandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

// Separated by semicolons, because the principal of a certificate contains commas.
std::set<std::string, std::less<>> super_users(const ServerConfig& server) {
  std::set<std::string, std::less<>> out;
  for (const auto part : std::views::split(server.values().get_string("super.users"), ';')) {
    if (const auto principal = trimmed(std::string_view(part)); !principal.empty()) out.emplace(principal);
  }
  return out;
}

}  // namespace

Result<> check_authorizer(const ServerConfig& server) {
  const std::string& name = server.values().get_string("authorizer.class.name");
  if (name.empty()) return {};
  if (name != kStandardAuthorizer) {
    return fail(Errc::kUnsupported,
                fmt::format("authorizer.class.name is {}, but the only authorizer is {}", name, kStandardAuthorizer));
  }
  for (const std::string& principal : super_users(server)) {
    if (principal.contains(':')) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("'{}' in super.users is not a principal; write User:name;User:other", principal));
  }
  if (server.values().is_null("early.start.listeners")) return {};
  for (const std::string& listener : server.values().get_list("early.start.listeners")) {
    const auto is_named = [&](std::string_view known) { return ascii_upper(known) == ascii_upper(listener); };
    if (std::ranges::any_of(server.listeners(), is_named, &Endpoint::listener)) continue;
    if (std::ranges::any_of(server.controller_listener_names(), is_named)) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("'{}' in early.start.listeners is neither in listeners nor in controller.listener.names",
                            listener));
  }
  return {};
}

security::AuthorizerConfigRef authorizer_config(const ServerConfig& server) {
  if (server.values().get_string("authorizer.class.name").empty()) return nullptr;
  return std::make_shared<const security::AuthorizerConfig>(super_users(server),
                                                            server.values().get_bool("allow.everyone.if.no.acl.found"));
}

bool starts_early(const ServerConfig& server, std::string_view listener) {
  const auto& early = server.values().is_null("early.start.listeners")
                          ? server.controller_listener_names()
                          : server.values().get_list("early.start.listeners");
  return std::ranges::any_of(early, [&](std::string_view name) { return ascii_upper(name) == ascii_upper(listener); });
}

metadata::TokenConfig token_config(const ServerConfig& server) {
  const Values& values = server.values();
  return {.secret_key = values.find_string("delegation.token.secret.key").value_or(""),
          .max_lifetime_ms = values.get_long("delegation.token.max.lifetime.ms"),
          .expiry_time_ms = values.get_long("delegation.token.expiry.time.ms"),
          .expiry_check_interval_ms = values.get_duration("delegation.token.expiry.check.interval.ms").ms()};
}

}  // namespace dohle::broker::config
