#include <connect/config.h>

#include <algorithm>
#include <cctype>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/secret_addresses.h>
#include <security/secret_names.h>

#include "config/resolved_config.h"

namespace dohle::connect {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;

// Where the value at `at` ends. `lead` is the character before its name. In doubt, the rest of the text belongs to it.
std::size_t end_of_secret(std::string_view text, std::size_t at, char lead) {
  if (lead == '?' || lead == '&') return text.find('&', at);
  if (text[at] == '"' || text[at] == '\'') {
    for (const char quote = text[at++]; at < text.size() && text[at] != quote;) at += text[at] == '\\' ? 2 : 1;
    if (lead == '"') return at + 1;
  } else if (text[at] == '{') {  // with }} for a brace
    while ((at = text.find('}', at)) != kNowhere && text.substr(at).starts_with("}}")) at += 2;
  }
  return lead == ';' ? text.find(';', at) : kNowhere;
}

// ?password=x, ;PWD={x}, "api_key": "x", and with `has_headers` also Authorization: x.
void hide_named_secrets(std::string& text, bool has_headers) {
  const auto is_of_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.'; };
  for (std::size_t at = text.find_first_of("=:", 1); at != kNowhere; at = text.find_first_of("=:", at + 1)) {
    const std::size_t end = text.find_last_not_of(" \"", at - 1) + 1;
    std::size_t begin = end;
    while (begin > 0 && is_of_name(text[begin - 1])) --begin;
    const std::size_t value = text.find_first_not_of(' ', at + 1);
    if (value == kNowhere || (text[at] == ':' && !has_headers && text[end] != '"')) continue;
    if (!security::is_secret_name(std::string_view(text).substr(begin, end - begin))) continue;
    text.replace(value, end_of_secret(text, value, begin > 0 ? text[begin - 1] : ' ') - value, kHidden);
  }
}

// jdbc:oracle:thin:name/password@host and https://name:password@host, or a list of such.
void hide_logins(std::string& url) {
  if (const std::size_t slash = url.find('/'); url.starts_with("jdbc:oracle:") && slash < url.find('@')) {
    const std::size_t end = url.find('@', url[slash + 1] == '"' ? url.find('"', slash + 2) : slash);
    url.replace(slash + 1, std::min(end, url.size()) - slash - 1, kHidden);
  }
  for (std::size_t at = url.find("://"); at != kNowhere; at = url.find("://", at)) {
    at += std::string_view("://").size();
    const std::string_view rest = std::string_view(url).substr(at, url.find("://", at) - at);
    const std::size_t colon = rest.find_first_of(":/?;[");
    const std::size_t first = rest.find('@', colon);
    if (first == kNowhere || rest[colon] != ':') continue;
    // After a port, the @ belongs to a path or a parameter.
    const std::size_t after_digits = rest.find_first_not_of("0123456789", colon + 1);
    const bool has_port = after_digits > colon + 2 && std::string_view("/?;,").contains(rest[after_digits]);
    if (has_port && rest.find_first_of("/?;") < first) continue;
    // The last @ before a path: a password may hold one too.
    url.replace(at + colon + 1, rest.rfind('@', rest.find_first_of("/?", first)) - colon - 1, kHidden);
  }
}

// A choice that has no default comes with its explanation.
std::string describe_missing(const ConfigKey& key) {
  if (key.allowed.empty()) return fmt::format("{} is missing", key.name);
  return fmt::format("{} is missing. {}", key.name, key.about.substr(0, key.about.find_last_not_of('.') + 1));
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
      if (!key.otherwise) out.push_back({std::string(key.name), describe_missing(key)});
    } else if (at->second != key.otherwise) {
      // Config::flag() does not trim.
      auto checked = check_key(key, at->second, key.type == KeyType::kBoolean ? kUntrimmed : 0);
      if (!checked) out.push_back({std::string(key.name), std::move(checked.error().message)});
    }
  }
  return out;
}

std::string shown(const ConfigKeys& keys, std::string_view key, const std::string& value) {
  if (value.starts_with(kMemoryReference)) return std::string(kHidden);
  if (is_reference(value)) return value;
  const auto known = std::ranges::find(keys, key, &ConfigKey::name);
  if (known == keys.end() ? security::is_secret_name(key) : known->type == KeyType::kPassword)
    return std::string(kHidden);
  // In SQL, "token = 1" is a condition.
  if (key.contains("query") || key.contains("statement")) return value;
  std::string out = value;
  hide_logins(out);
  hide_named_secrets(out, key.contains("header") && !key.starts_with("transforms."));
  return out;
}

PropertyMap shown(const ConfigKeys& keys, const PropertyMap& values) {
  PropertyMap out;
  for (const auto& [key, value] : values) out.emplace(key, shown(keys, key, value));
  return out;
}

Result<> restore_hidden(const ConfigKeys& keys, const PropertyMap& before, PropertyMap& values) {
  std::vector<std::string> restored;
  for (auto& [key, value] : values) {
    const auto at = before.find(key);
    if (at != before.end() && value.find(kHidden) != std::string::npos && value == shown(keys, key, at->second)) {
      value = at->second;
      if (!value.empty()) restored.push_back(key);
    }
  }
  for (const std::string& key : restored) {
    if (const auto address = security::changed_address(key, before, values)) {
      return fail(
          Errc::kInvalidConfig,
          fmt::format("{} has changed, so the stored secret of {} is not reused; send it again", *address, key));
    }
  }
  return {};
}

}  // namespace dohle::connect
