#include "cli/profile.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <base/property_lists.h>
#include <base/property_text.h>
#include <base/text_encoding.h>
#include <fmt/core.h>

namespace dohle::app {
namespace {

constexpr std::string_view kProfileHeader = "# Dohle profile, format ";
constexpr std::string_view kProfileFormat = "1";

}  // namespace

bool ProfileService::owns(std::string_view key) const {
  return std::ranges::any_of(prefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

Result<> check_profile_name(std::string_view name) {
  constexpr std::size_t kMaxNameBytes = 100;
  const auto is_letter = [](unsigned char c) { return std::isalnum(c) != 0 || c >= 0x80; };
  const auto is_allowed = [&](char c) { return is_letter(c) || c == '-' || c == '_' || c == '.'; };
  if (!name.empty() && name.size() <= kMaxNameBytes && is_letter(name.front()) && std::ranges::all_of(name, is_allowed))
    return {};
  return fail(
      Errc::kInvalidConfig,
      fmt::format("'{}' is not a profile name: use up to {} letters, digits, '-', '_' and '.'.", name, kMaxNameBytes));
}

std::string format_profile(const PropertyMap& settings) {
  std::string out = fmt::format("{}{}\n", kProfileHeader, kProfileFormat);
  for (const auto& [key, value] : settings) out += property_line(key, value);
  return out;
}

Result<PropertyMap> parse_profile(std::string_view text) {
  std::string_view rest = skip_byte_order_mark(text);
  const std::string_view header = trimmed(take_text_line(rest));
  if (header.starts_with(kProfileHeader) && header.substr(kProfileHeader.size()) != kProfileFormat)
    return fail(Errc::kUnsupportedFormat, "a newer release of Dohle has written this profile");
  DOHLE_ASSIGN(PropertyMap settings, parse_java_properties(text));
  if (list_items(setting_text(settings, "bootstrap.servers")).empty())
    return fail(Errc::kInvalidConfig, "bootstrap.servers is not set");
  return settings;
}

bool has_only_addresses_of(std::string_view given, std::string_view own) {
  const Names own_items = list_items(own);
  const Names items = list_items(given);
  const auto without_slash = [](const std::string& item) { return trimmed(item, "/"); };
  return !items.empty() && std::ranges::all_of(items, [&](const std::string& item) {
    return std::ranges::count(own_items, without_slash(item), without_slash) > 0;
  });
}

void add_service_settings(const ProfileService& service, const PropertyMap& profile, PropertyMap& settings) {
  const std::string_view own_url = setting_text(profile, service.url_key);
  if (!has_only_addresses_of(setting_text(settings, service.url_key, own_url), own_url)) return;
  for (const auto& [key, value] : profile) {
    if (service.owns(key)) settings.try_emplace(key, value);
  }
}

bool apply_profile(const Profile& profile, const CommandSyntax& syntax, const GivenSettings& given,
                   ParsedOptions& options) {
  if (options.has("bootstrap-controller")) return false;
  const bool names_servers = options.has("bootstrap-server") || !given.servers.empty();
  if (names_servers && !has_only_addresses_of(given.servers, profile.servers())) return false;
  if (syntax.find("bootstrap-server") != nullptr)
    options.set("bootstrap-server", names_servers ? given.servers : profile.servers());

  const bool has_file = !given.file_option.empty();
  PropertyMap settings = has_file ? given.file : profile.settings;
  for (const ProfileService& service : kProfileServices) {
    if (!has_file) std::erase_if(settings, [&service](const auto& entry) { return service.owns(entry.first); });
    const bool has_long_name = service.option == "registry" && syntax.find("schema-registry") != nullptr;
    const std::string_view option = has_long_name ? "schema-registry" : service.option;
    if (const auto* url = find_or_null(given.properties, service.url_key))
      settings[std::string(service.url_key)] = *url;
    if (const auto url = options.text(option)) settings[std::string(service.url_key)] = *url;
    add_service_settings(service, profile.settings, settings);
    const std::string* url = find_or_null(settings, service.url_key);
    if (url != nullptr && syntax.find(option) != nullptr) options.set(option, *url);
  }
  if (!has_file) options.set("command-config", profile.path);
  options.set_file(has_file ? given.file_option : "command-config", std::move(settings));
  return true;
}

bool may_change_cluster(std::string_view command, const ParsedOptions& options) {
  constexpr auto kReading = std::to_array<std::string_view>(
      {"backup", "broker-api-versions", "check", "clients", "cluster-id", "completion", "consume", "describe",
       "describe-producers", "export", "find-hanging", "get-offsets", "list", "list-endpoints", "plugins",
       "safe-to-stop", "show", "status", "versions"});
  const std::string_view action = options.verb().empty() ? command : options.verb();
  return options.count({"list", "describe"}) == 0 && std::ranges::count(kReading, action) == 0;
}

}  // namespace dohle::app
