#include "core/protective_settings.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/settings_file.h>
#include <fmt/format.h>
#include <re2/re2.h>

namespace dohle::console {
namespace {

enum class SettingScope : std::uint8_t { kConsole, kCluster };

struct ProtectiveSetting {
  // A name that ends with a dot stands for all below it. Their reader rejects those that it does not know.
  std::string_view name;
  SettingScope scope;
  // Keys that resemble one of these were meant as this setting.
  std::array<std::string_view, 4> spellings;
};

// The first row that fits a key applies. docs/CONSOLE.md has the same list, from which a test is generated.
constexpr auto kProtectiveSettings = std::to_array<ProtectiveSetting>({
    {"read.only", SettingScope::kCluster, {"read.only", "read.only.mode", "read.only.enabled"}},
    {"kafka.login", SettingScope::kCluster, {"kafka.login", "kafka.login.enabled"}},
    {"mask.", SettingScope::kCluster, {"fields"}},
    {"oidc.role.", SettingScope::kCluster, {"role.viewer", "role.operator", "role.administrator", "role.admin"}},
    {"oidc.", SettingScope::kConsole, {"issuer.url"}},
    {"password.file", SettingScope::kConsole, {"password.file", "passwd.file", "users.file"}},
    {"login.timeout.ms", SettingScope::kConsole, {"login.timeout.ms", "login.timeout"}},
    {"listeners.https.ssl.client.auth", SettingScope::kConsole, {"https.ssl.client.auth", "https.client.auth"}},
    {"audit.log.file", SettingScope::kConsole, {"audit.log.file", "audit.log.path", "audit.file", "audit.log"}},
    {"audit.log.topic", SettingScope::kConsole, {"audit.log.topic", "audit.topic"}},
    {"audit.log.categories", SettingScope::kConsole, {"audit.log.categories", "audit.categories"}},
});

const ProtectiveSetting* find_protective_setting(std::string_view key) {
  const auto* const row = std::ranges::find_if(kProtectiveSettings, [key](const ProtectiveSetting& one) {
    return one.name.ends_with('.') ? key.starts_with(one.name) : key == one.name;
  });
  return row == kProtectiveSettings.end() ? nullptr : row;
}

// Why a key that is not a protective setting seems to be meant as one; empty if it does not.
std::string why_protective(const std::string& key) {
  for (const ProtectiveSetting& row : kProtectiveSettings) {
    const auto resembles = [&key](std::string_view name) { return !name.empty() && resembles_setting(key, name); };
    if (std::ranges::any_of(row.spellings, resembles)) {
      return fmt::format("it resembles {}{}", row.name, row.name.ends_with('.') ? "*" : "");
    }
  }
  // The words of other consoles for the same things.
  static const re2::RE2 kWords(
      R"((?i)(?:^|[^a-z])(mask(?:s|ed|ing)?|redact\w*|oidc|rbac|auth[._-](?:type|enabled?))(?:[^a-z]|$))");
  std::string word;
  return re2::RE2::PartialMatch(key, kWords, &word) ? fmt::format("'{}' looks like a restriction", word) : "";
}

// Whether text in another encoding, such as CP949, was read as Latin-1. In Western languages, at most two letters in a
// row are not ASCII, and never a whole word of two.
bool is_garbled(const std::string& value) {
  static const re2::RE2 kGarbled(R"([\x80-\xFF]{3}|(?:^|[^\pL\pN])[\x80-\xFF]{2}(?:$|[^\pL\pN]))");
  return re2::RE2::PartialMatch(value, kGarbled);
}

}  // namespace

Result<> check_protective_settings(const PropertyMap& settings, std::span<const ClusterConfig> clusters) {
  for (const auto& [key, value] : settings) {
    const std::string prefix = key.substr(0, key.find('.'));
    const bool is_listed = std::ranges::count(clusters, prefix, &ClusterConfig::name) > 0;
    if (key.starts_with("config.providers")) continue;
    if (key.starts_with("authorization.")) continue;  // checked by read_grants()
    if (!is_listed && settings.contains(prefix + ".bootstrap.servers")) continue;
    const bool has_prefix = find_protective_setting(key) == nullptr;
    const std::string name = has_prefix ? key.substr(std::min(prefix.size() + 1, key.size())) : key;
    const ProtectiveSetting* row = find_protective_setting(name);
    std::string why;
    if (row == nullptr && !name.starts_with("authorization.")) {
      why = why_protective(is_listed ? name : key);
    } else if (has_prefix && row != nullptr && row->scope == SettingScope::kConsole) {
      why = fmt::format("{} applies to the whole console, and takes no prefix", name);
    } else if (has_prefix && !is_listed) {
      why = fmt::format("the setting clusters does not list '{}'", prefix);
    } else if (row != nullptr && row->scope == SettingScope::kCluster && is_garbled(value)) {
      why = "its encoding is neither UTF-8 nor Latin-1; save the file as UTF-8";
    }
    if (!why.empty()) return fail(Errc::kInvalidConfig, fmt::format("{} would have no effect: {}", key, why));
  }
  return {};
}

}  // namespace dohle::console
