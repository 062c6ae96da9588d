#include "sql/url/url_parameters.h"

#include <algorithm>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::connect {

std::optional<std::string> UrlParameters::text(std::string_view name) {
  const std::string& wanted = *read_.insert(ascii_lower(name)).first;
  std::optional<std::string> out;
  for (const auto& [key, value] : url_.properties) {
    if (ascii_lower(key) == wanted) out = value;
  }
  return out;
}

std::optional<bool> UrlParameters::flag(std::string_view name) {
  if (text(name) == "") return true;
  const auto value = word(name, {"true", "false", "yes", "no", "1", "0"});
  if (!value) return std::nullopt;
  return value == "true" || value == "yes" || value == "1";
}

std::optional<std::int64_t> UrlParameters::number(std::string_view name) {
  const auto value = text(name);
  if (!value) return std::nullopt;
  if (const auto number = parse_number<std::int32_t>(*value); number && *number >= 0) return number;
  reject(name, fmt::format("is '{}'; it must be an integer, 0 or more", *value));
  return std::nullopt;
}

std::optional<std::string> UrlParameters::word(std::string_view name, std::initializer_list<std::string_view> allowed) {
  const auto value = text(name);
  if (!value) return std::nullopt;
  std::string out = ascii_lower(*value);
  std::ranges::replace(out, '_', '-');
  if (std::ranges::find(allowed, out) != allowed.end()) return out;
  reject(name, fmt::format("is '{}'; it must be one of {}", *value, fmt::join(allowed, ", ")));
  return std::nullopt;
}

void UrlParameters::reject(std::string_view name, std::string_view why) {
  if (!error_) error_ = Error{Errc::kInvalidConfig, fmt::format("the connection parameter {} {}", name, why)};
}

void UrlParameters::reject(const Error& error) {
  if (!error_) error_ = error;
}

void UrlParameters::reject_unread(std::span<const Unsupported> prefixes) {
  for (const auto& [key, value] : url_.properties) {
    const std::string name = ascii_lower(key);
    const auto family =
        std::ranges::find_if(prefixes, [&](const Unsupported& one) { return name.starts_with(one.name); });
    if (family == prefixes.end() || read_.contains(name)) continue;
    const Unsupported parameter{key, family->accepted, family->advice};
    reject_unsupported({&parameter, 1});
  }
}

void UrlParameters::reject_unsupported(std::span<const Unsupported> parameters) {
  for (const auto& [name, accepted, advice] : parameters) {
    const auto value = text(name);
    if (!value || value->empty() || ascii_lower(*value) == ascii_lower(accepted)) continue;
    reject(name, fmt::format("is not supported{}{}", advice.empty() ? "" : ": ", advice));
  }
}

Result<std::vector<std::string>> UrlParameters::finish() {
  std::vector<std::string> ignored;
  for (const auto& [key, value] : url_.properties) {
    const std::string name = ascii_lower(key);
    if (name.empty() || read_.contains(name)) continue;
    const bool concerns_tls =
        name.starts_with("ssl") || name.ends_with("ssl") || name.contains("tls") || name.contains("certificate");
    if (concerns_tls) reject(key, "is not supported by this database's driver");
    ignored.push_back(key);
  }
  if (error_) return fail(*error_);
  return ignored;
}

}  // namespace dohle::connect
