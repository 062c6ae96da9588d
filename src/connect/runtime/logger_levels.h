// LoggerLevels: how much each part of the worker says, as its REST face shows and changes it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <base/log.h>
#include <runtime/live/monitor.h>

namespace dohle::connect {

struct LoggerLevel {
  log::Level level = log::Level::kInfo;
  std::optional<std::int64_t> changed_ms = {};  // nothing: it is as the worker was started
};

// By the names of Kafka's log, and the last two of our own and of Log4j.
inline constexpr std::array<std::string_view, 7> kLevelNames{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "OFF", "FATAL"};
// In whatever case. FATAL is ERROR here.
[[nodiscard]] std::optional<log::Level> read_level(std::string_view name);

// From any thread.
class LoggerLevels {
 public:
  // "root" is all loggers that have said something.
  void set(const std::string& logger, log::Level level, std::int64_t now_ms);
  [[nodiscard]] std::map<std::string, LoggerLevel> all() const;

 private:
  mutable runtime::Monitor monitor_;
  std::map<std::string, std::optional<std::int64_t>> changed_ms_;
};

}  // namespace dohle::connect
