#include <algorithm>
#include <cstdlib>
#include <string_view>

#include <base/ascii.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <runtime/live/system.h>
#include <security/options.h>

#include "dohle/command.h"
#include "dohle/container_settings.h"
#include "dohle/environment.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): not every C library declares it

namespace dohle::app {
namespace {

log::Level level_of(std::string_view name) {
  if (name == "trace") return log::Level::kTrace;
  if (name == "debug") return log::Level::kDebug;
  if (name == "warn") return log::Level::kWarn;
  if (name == "error") return log::Level::kError;
  if (name == "off") return log::Level::kOff;
  return log::Level::kInfo;
}

std::string_view variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? std::string_view() : value;
}

Result<> read_count(const char* name, std::uint64_t& into) {
  const std::string_view text = variable(name);
  if (text.empty()) return {};
  into = dohle::parse_number<std::uint64_t>(text).value_or(0);
  if (into > 0) return {};
  return fail(Errc::kInvalidConfig, fmt::format("{} is '{}'; expected a number of at least 1", name, text));
}

// Removing a file works on a full disk too. It fails, harmlessly, once the script has returned.
void remove_start_marker(std::string_view name) {
  const std::string_view directory = variable("DOHLE_START_MARKERS");
  if (directory.empty()) return;
  static_cast<void>(runtime::make_system_files()->remove_file(runtime::join_path(directory, name)));
}

}  // namespace

void report_bound() { remove_start_marker("not-bound"); }
void report_ready() { remove_start_marker("not-ready"); }

PropertyMap environment_variables() {
  PropertyMap out;
  for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
    const std::string_view text = *at;
    const auto equals = text.find('=');
    if (equals != std::string_view::npos) out.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return out;
}

PropertyMap with_variables(PropertyMap settings, std::string_view prefix) {
  for (auto& [key, value] : settings_from_variables(environment_variables(), prefix)) {
    settings.insert_or_assign(key, value);
  }
  return settings;
}

Result<std::unique_ptr<runtime::OutputFile>> log_file_from_environment() {
  runtime::OutputFileOptions options;
  options.path = variable("LOG_FILE");
  if (options.path.empty()) return nullptr;
  std::uint64_t files = options.files;
  DOHLE_TRY(read_count("LOG_FILE_MAX_BYTES", options.max_bytes));
  DOHLE_TRY(read_count("LOG_FILE_COUNT", files));
  constexpr std::uint64_t kMostFiles = 1000;
  options.files = static_cast<std::size_t>(std::min(files, kMostFiles));
  return runtime::OutputFile::open(std::move(options));
}

std::vector<std::string> variables_without_effect() {
  static constexpr std::string_view kNoJava = "there is no JVM to tune";
  static constexpr std::string_view kMetrics = "set metrics.listener for metrics";
  static constexpr std::pair<const char*, std::string_view> kVariables[] = {
      {"KAFKA_HEAP_OPTS", "memory.limit sets the node's memory limit"},
      {"KAFKA_JVM_PERFORMANCE_OPTS", kNoJava},
      {"KAFKA_GC_LOG_OPTS", kNoJava},
      {"KAFKA_OPTS", "put settings in the properties file or after --override"},
      {"KAFKA_LOG4J_OPTS", "LOG_LEVEL and LOG_FORMAT configure logging"},
      {"KAFKA_JMX_OPTS", kMetrics},
      {"JMX_PORT", kMetrics},
      {"KAFKA_DEBUG", kNoJava},
  };
  std::vector<std::string> out;
  for (const auto& [name, instead] : kVariables) {
    // The node reports on each security option.
    if (security::has_security_property(security::parse_system_properties(variable(name)))) continue;
    if (!variable(name).empty()) out.push_back(fmt::format("{} has no effect here: {}", name, instead));
  }
  if (!variable("LOG_DIR").empty() && variable("LOG_FILE").empty()) {
    out.emplace_back("LOG_DIR applies only with -daemon: the log goes to standard error, or to LOG_FILE");
  }
  return out;
}

std::string temporary_path(std::string_view name) {
  const std::string_view base = variable("TMPDIR");
  return std::string(base.empty() ? "/tmp" : base).append("/").append(name);
}

// LOG_LEVEL=info,storage=debug and LOG_FORMAT=json.
void configure_log_from_environment() {
  const std::vector<std::string> levels = split_at_commas(variable("LOG_LEVEL"));
  const auto format = variable("LOG_FORMAT") == "json" ? log::Format::kJson : log::Format::kText;
  log::configure(level_of(levels.front()), format);
  for (const std::string_view item : levels) {
    const auto equals = item.find('=');
    if (equals != std::string_view::npos) log::set_level(item.substr(0, equals), level_of(item.substr(equals + 1)));
  }
}

}  // namespace dohle::app
