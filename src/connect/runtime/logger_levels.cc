#include "runtime/logger_levels.h"

#include <algorithm>

#include <base/ascii.h>

namespace dohle::connect {
namespace {

constexpr std::string_view kRoot = "root";

}  // namespace

std::optional<log::Level> read_level(std::string_view name) {
  const auto at = std::ranges::find(kLevelNames, ascii_upper(name));
  if (at == kLevelNames.end()) return std::nullopt;
  return *at == "FATAL" ? log::Level::kError : static_cast<log::Level>(at - kLevelNames.begin());
}

void LoggerLevels::set(const std::string& logger, log::Level level, std::int64_t now_ms) {
  const auto hold = monitor_.enter();
  if (logger == kRoot) {
    for (const auto& [name, before] : log::levels()) {
      log::set_level(name, level);
      changed_ms_[name] = now_ms;
    }
  }
  log::set_level(logger, level);
  changed_ms_[logger] = now_ms;
}

std::map<std::string, LoggerLevel> LoggerLevels::all() const {
  std::map<std::string, LoggerLevel> out;
  const auto hold = monitor_.enter();
  for (const auto& [name, level] : log::levels()) {
    const auto changed = changed_ms_.find(name);
    out.emplace(name, LoggerLevel{level, changed == changed_ms_.end() ? std::nullopt : std::optional(changed->second)});
  }
  return out;
}

}  // namespace dohle::connect
