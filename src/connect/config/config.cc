#include <connect/config.h>

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "config/resolved_config.h"

namespace dohle::connect {
namespace {

bool is_secret(const ConfigKeys& keys, std::string_view name) {
  const auto key = std::ranges::find(keys, name, &ConfigKey::name);
  if (key != keys.end()) return key->type == KeyType::kPassword;
  // basic.auth.user.info is NAME:PASSWORD for a Schema Registry.
  constexpr std::array<std::string_view, 9> kEnds{"password",         "secret",       "token",
                                                  "sasl.jaas.config", "keystore.key", "credentials",
                                                  "auth.user.info",   "api.key",      "access.key"};
  const std::string text = ascii_lower(name);
  return std::ranges::any_of(kEnds, [&](std::string_view end) { return text.ends_with(end); });
}

// Where a parameter's value ends. SQL Server's may be in braces, with }} for a brace.
std::size_t end_of_parameter(std::string_view url, std::size_t at) {
  if (!url.starts_with("jdbc:sqlserver:")) return std::min(url.find_first_of("&;", at), url.size());
  if (url.substr(std::min(url.find_first_not_of(' ', at), url.size())).starts_with('{')) {
    while ((at = url.find('}', at)) != std::string_view::npos && url.substr(at).starts_with("}}")) at += 2;
  }
  return std::min(url.find(';', at), url.size());
}

// jdbc:postgresql://host/base?user=x&password=y, jdbc:oracle:thin:name/password@host and https://name:password@host, or a list of such.
std::string without_password_in_url(std::string url) {
  constexpr std::string_view kParameter = "password=";
  for (std::size_t at = ascii_lower(url).find(kParameter); at != std::string::npos;
       at = ascii_lower(url).find(kParameter, at)) {
    at += kParameter.size();
    url.replace(at, end_of_parameter(url, at) - at, kHidden);
  }
  if (const std::size_t slash = url.find('/'); url.starts_with("jdbc:oracle:") && slash < url.find('@')) {
    const std::size_t end = url.find('@', url[slash + 1] == '"' ? url.find('"', slash + 2) : slash);
    url.replace(slash + 1, std::min(end, url.size()) - slash - 1, kHidden);
  }
  for (std::size_t at = url.find("://"); at != std::string::npos; at = url.find("://", at)) {
    at += std::string_view("://").size();
    // The last @ before a path: a password may hold one too.
    const std::size_t end = url.rfind('@', url.find_first_of("/?,", at));
    const std::size_t colon = url.find(':', at);
    if (end != std::string::npos && colon < end) url.replace(colon + 1, end - colon - 1, kHidden);
  }
  return url;
}

}  // namespace

Config::Config(const ConfigKeys& keys, PropertyMap values) : values_(std::move(values)) {
  for (const ConfigKey& key : keys) {
    if (key.otherwise) values_.try_emplace(std::string(key.name), *key.otherwise);
    const auto at = values_.find(key.name);
    if (at == values_.end()) continue;
    // A word is accepted in any case, and is read in one.
    if (const std::string_view* word = find_allowed(key, at->second)) at->second = *word;
  }
}

const std::string& Config::text(std::string_view key) const {
  static const std::string kNothing;
  const auto at = values_.find(key);
  return at == values_.end() ? kNothing : at->second;
}
std::int64_t Config::number(std::string_view key) const { return setting_integer(text(key)).value_or(0); }
bool Config::flag(std::string_view key) const { return is(key, "true"); }
bool Config::is(std::string_view key, std::string_view word) const {
  return ascii_lower(text(key)) == ascii_lower(word);
}
std::vector<std::string> Config::list(std::string_view key) const { return list_items(text(key)); }

ConfigErrors check(const ConfigKeys& keys, const PropertyMap& values) {
  ConfigErrors out;
  for (const ConfigKey& key : keys) {
    const auto at = values.find(key.name);
    if (at == values.end() || (at->second.empty() && !key.otherwise)) {
      if (!key.otherwise) out.push_back({std::string(key.name), fmt::format("{} is missing", key.name)});
    } else if (at->second != key.otherwise) {
      // Config::flag() does not trim.
      auto checked = check_key(key, at->second, key.type == KeyType::kBoolean ? kUntrimmed : 0);
      if (!checked) out.push_back({std::string(key.name), std::move(checked.error().message)});
    }
  }
  return out;
}

std::string shown(const ConfigKeys& keys, std::string_view key, const std::string& value) {
  if (is_reference(value)) return value;
  if (is_secret(keys, key)) return std::string(kHidden);
  return key.ends_with("url") ? without_password_in_url(value) : value;
}

PropertyMap shown(const ConfigKeys& keys, const PropertyMap& values) {
  PropertyMap out;
  for (const auto& [key, value] : values) out.emplace(key, shown(keys, key, value));
  return out;
}

void restore_hidden(const ConfigKeys& keys, const PropertyMap& before, PropertyMap& values) {
  for (auto& [key, value] : values) {
    const auto at = before.find(key);
    if (at != before.end() && value.find(kHidden) != std::string::npos && value == shown(keys, key, at->second)) {
      value = at->second;
    }
  }
}

}  // namespace dohle::connect
