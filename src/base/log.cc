#include <base/log.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include <base/json.h>
#include <base/log_text.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

namespace dohle::log {
namespace {

// In the order of Level.
constexpr std::array kSpdlogLevels{spdlog::level::trace, spdlog::level::debug, spdlog::level::info,
                                   spdlog::level::warn,  spdlog::level::err,   spdlog::level::off};

spdlog::level::level_enum to_spdlog(Level level) { return kSpdlogLevels[static_cast<std::size_t>(level)]; }

Level from_spdlog(spdlog::level::level_enum level) {
  return static_cast<Level>(std::ranges::find(kSpdlogLevels, level) - kSpdlogLevels.begin());
}

// The level of this name applies to all modules that have none of their own.
constexpr std::string_view kRoot = "root";

// One spdlog logger a module, all on one sink.
class Loggers {
 public:
  void configure(Level level, Format format) {
    const std::lock_guard lock(mutex_);
    configured_ = default_ = level;
    json_ = format == Format::kJson;
    loggers_.clear();
    with_own_level_.clear();
  }
  void set_level(std::string_view module, Level level) {
    const auto logger = find(module);
    const std::lock_guard lock(mutex_);
    if (module == kRoot) return set_default(level);
    with_own_level_.emplace(module);
    logger->set_level(to_spdlog(level));
  }
  void reset_level(std::string_view module) {
    const std::lock_guard lock(mutex_);
    with_own_level_.erase(std::string(module));
    set_default(module == kRoot ? configured_ : default_);
  }
  [[nodiscard]] std::vector<std::pair<std::string, Level>> levels() {
    const std::lock_guard lock(mutex_);
    std::map<std::string, Level> out{{std::string(kRoot), default_}};
    for (const auto& [name, logger] : loggers_) out.emplace(name, from_spdlog(logger->level()));
    return {out.begin(), out.end()};
  }
  std::shared_ptr<spdlog::logger> find(std::string_view module) {
    const std::lock_guard lock(mutex_);
    if (auto at = loggers_.find(module); at != loggers_.end()) return at->second;
    auto logger = std::make_shared<spdlog::logger>(std::string(module), sink_);
    logger->set_level(to_spdlog(default_));
    logger->set_pattern(json_ ? R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l","module":"%n","message":%v})"
                              : "[%Y-%m-%d %H:%M:%S,%e] %^%l%$ %n: %v");
    logger->flush_on(spdlog::level::info);
    return loggers_.emplace(std::string(module), std::move(logger)).first->second;
  }
  [[nodiscard]] bool json() const { return json_; }

 private:
  void set_default(Level level) {
    default_ = level;
    for (const auto& [name, logger] : loggers_) {
      if (!with_own_level_.contains(name)) logger->set_level(to_spdlog(level));
    }
  }

  std::mutex mutex_;
  Level configured_ = Level::kWarn;
  Level default_ = Level::kWarn;
  std::set<std::string> with_own_level_;
  bool json_ = false;
  std::shared_ptr<spdlog::sinks::stderr_sink_mt> sink_ = std::make_shared<spdlog::sinks::stderr_sink_mt>();
  std::map<std::string, std::shared_ptr<spdlog::logger>, std::less<>> loggers_;
};

Loggers& loggers() {
  static Loggers all;
  return all;
}

}  // namespace

void configure(Level level, Format format) { loggers().configure(level, format); }
void set_level(std::string_view module, Level level) { loggers().set_level(module, level); }
void reset_level(std::string_view module) { loggers().reset_level(module); }
std::vector<std::pair<std::string, Level>> levels() { return loggers().levels(); }
bool enabled(std::string_view module, Level level) { return loggers().find(module)->should_log(to_spdlog(level)); }

void write(std::string_view module, Level level, std::string_view message) {
  const std::string text = loggers().json() ? Json(std::string(message)).dump() : single_line(message);
  loggers().find(module)->log(to_spdlog(level), "{}", text);
}

}  // namespace dohle::log
