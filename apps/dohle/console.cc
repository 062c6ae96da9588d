// dohle console: the web console, alone or beside a broker.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <base/settings_file.h>
#include <base/trim.h>
#include <broker/config/properties.h>
#include <client/audit_topic.h>
#include <console/server.h>
#include <fmt/format.h>

#include "dohle/command.h"
#include "dohle/environment.h"
#include "dohle/service_process.h"
#include "dohle/settings_watch.h"
#include "tools/cli/config_providers.h"
#include "tools/cli/invocation.h"
#include "tools/cli/profile_store.h"

namespace dohle::app {
namespace {

constexpr const char* kConsoleUsage =
    "Usage: dohle console [console.properties] [options]\n\n"
    "Serves the web console for Dohle and Apache Kafka clusters; docs/CONSOLE.md lists its settings.\n\n"
    "  --profile NAME                the cluster of this profile; by default the current one, if no brokers are set\n"
    "  --bootstrap-server HOST:PORT  the brokers of a single cluster, which is named local\n"
    "  --command-config FILE         its client settings, such as security.protocol\n"
    "  --schema-registry URL         its Schema Registry\n"
    "  --connect URL                 its Connect workers\n"
    "  --listen HOST:PORT            where the console listens (default 127.0.0.1:9000)\n"
    "  --port PORT                   the same on 127.0.0.1; 0 takes a free port\n"
    "  --read-only                   reject all changes, in every cluster\n"
    "  --override property=value     any other setting\n\n"
    "Variables override the file: CONSOLE_BOOTSTRAP_SERVERS is bootstrap.servers.\n";

// Each option sets a property to its value, after a prefix.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kConsoleOptions{
    {{"--bootstrap-server", "bootstrap.servers="},
     {"--schema-registry", "schema.registry.url="},
     {"--connect", "connect.url="},
     {"--listen", "listeners="},
     {"--port", "listeners=127.0.0.1:"},
     {"--override", ""}}};

Result<> add_settings_file(const std::string& path, PropertyMap& settings) {
  DOHLE_ASSIGN(const std::string text, read_text_file(path));
  std::vector<std::string> replaced;
  const auto parsed = parse_settings_file(text, &replaced);
  if (!parsed) return fail(parsed.error().code, fmt::format("{}: {}", path, parsed.error().message));
  for (const std::string& key : replaced) {
    if (!('.' + key).contains(".mask.")) continue;
    return fail(Errc::kInvalidConfig, fmt::format("{}: {} is set twice; give each mask its own name", path, key));
  }
  for (const auto& [key, value] : *parsed) settings[key] = value;
  return {};
}

// The file is Latin-1, as it is for the tools. Its unknown settings get only a warning, so it must restrict nothing.
Result<> add_client_file(const std::string& path, PropertyMap& settings, PropertyMap& client_settings) {
  DOHLE_ASSIGN(const std::string text, read_text_file(path));
  const auto parsed = parse_java_properties(text);
  if (!parsed) return fail(parsed.error().code, fmt::format("{}: {}", path, parsed.error().message));
  for (const auto& [key, value] : *parsed) {
    const auto is_below = [&key](std::string_view group) { return ('.' + key).contains(group); };
    const auto resembles = [&key](std::string_view name) { return resembles_setting(key, name); };
    if (std::ranges::any_of(std::array{".mask.", ".oidc.", ".authorization."}, is_below) ||
        std::ranges::any_of(std::array{"read.only", "password.file"}, resembles)) {
      return fail(Errc::kInvalidConfig, fmt::format("{}: {} belongs in the console's own file", path, key));
    }
    settings[key] = client_settings[key] = value;
  }
  if (const auto warning = misread_utf8_warning(text)) log::warn("console", "{}: {}", path, *warning);
  return {};
}

std::vector<std::string> console_settings_files(const Arguments& arguments) {
  std::vector<std::string> paths;
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    const std::string& argument = arguments[at];
    if (!argument.starts_with("--")) {
      paths.push_back(argument);
    } else if (argument != "--read-only") {
      const auto value = take_option_value(arguments, at);
      if (value && argument.starts_with("--command-config")) paths.push_back(*value);
    }
  }
  return paths;
}

// The profile supplies the cluster unless `settings` name one.
Result<> add_profile_cluster(const std::optional<std::string>& name, PropertyMap& settings) {
  const auto names_brokers = [](const auto& entry) { return entry.first.ends_with("bootstrap.servers"); };
  if (std::ranges::any_of(settings, names_brokers) || settings.contains("clusters")) {
    if (name) return fail(Errc::kInvalidConfig, "--profile cannot be combined with bootstrap.servers or clusters");
    return {};
  }
  DOHLE_ASSIGN(auto profile, selected_profile(name));
  if (!profile) return {};
  // The settings of the only cluster may have its name as a prefix.
  for (const auto& [key, value] : settings_under(settings, "local.")) {
    if (key.ends_with(".url")) settings[key] = value;
  }
  for (const ProfileService& service : kProfileServices) {
    add_service_settings(service, profile->settings, settings);
    std::erase_if(profile->settings, [&service](const auto& entry) { return service.owns(entry.first); });
  }
  settings.merge(profile->settings);
  if (const std::string* login = find_or_null(settings, kRegistryService.login_key))
    settings.try_emplace("schema.registry.basic.auth.user.info", *login);
  return {};
}

Result<PropertyMap> read_console_settings(const Arguments& arguments) {
  PropertyMap settings;
  PropertyMap client_settings;
  std::vector<std::string> overrides;
  std::optional<std::string> profile;
  bool is_read_only = false;
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    const std::string& argument = arguments[at];
    const std::string name = argument.substr(0, argument.find('='));
    if (!argument.starts_with("--")) {
      DOHLE_TRY(add_settings_file(argument, settings));
    } else if (argument == "--read-only") {
      is_read_only = true;
    } else if (name == "--profile") {
      DOHLE_ASSIGN(profile, take_option_value(arguments, at));
    } else if (name == "--command-config") {
      DOHLE_ASSIGN(const std::string path, take_option_value(arguments, at));
      DOHLE_TRY(add_client_file(path, settings, client_settings));
    } else if (const auto* option = find_by(kConsoleOptions, [](const auto& one) { return one.first; }, name)) {
      DOHLE_ASSIGN(const std::string value, take_option_value(arguments, at));
      overrides.push_back(std::string(option->second) + value);
    } else {
      return fail(Errc::kInvalidConfig,
                  fmt::format("there is no option {}; {}", name, option_advice(name, kConsoleUsage)));
    }
  }
  settings = with_variables(std::move(settings), "CONSOLE_");
  for (const std::string& text : overrides) DOHLE_TRY(broker::config::apply_override(settings, text));
  DOHLE_TRY(console::check_setting_names(settings, client_settings));
  DOHLE_TRY(add_profile_cluster(profile, settings));
  if (is_read_only) {
    std::erase_if(settings, [](const auto& entry) { return entry.first.ends_with(".read.only"); });
    settings["read.only"] = "true";
  }
  return resolve_variables(std::move(settings));
}

}  // namespace

runtime::Task<int> serve_console(runtime::Shards& shards, ServiceOptions options, runtime::StopSource& stopped) {
  const PropertyMap settings = with_trimmed_values(std::move(options.settings));
  auto config = console::ConsoleConfig::from(settings);
  if (!config) co_return report_failure(config.error());
  const auto audit_log = client::open_audit_log(shards, "console", settings);
  if (!audit_log) co_return report_failure(audit_log.error());
  http::Url address = config->listener;
  if (address.host.empty() || address.host == "0.0.0.0" || address.host == "::") address.host = "localhost";
  const auto served = co_await console::serve(
      shards, std::move(*config), stopped,
      [&](std::uint16_t port) {
        if (options.on_ready) return options.on_ready(port);
        address.port = port;
        std::printf("Console: %s\n", address.origin().c_str());
        std::fflush(stdout);
      },
      audit_log->get(), options.poll_settings);
  if (*audit_log) co_await (*audit_log)->stop();
  co_return served ? 0 : report_failure(served.error());
}

int run_console(const Arguments& arguments) {
  const bool has_settings = !with_variables({}, "CONSOLE_").empty() || selected_profile({}).value_or(std::nullopt);
  if (arguments.empty() ? !has_settings : asks_for_help(arguments)) return print_usage(kConsoleUsage, arguments);
  configure_log_from_environment();
  const auto poll = watch_settings(console_settings_files(arguments), [&arguments]() -> Result<PropertyMap> {
    DOHLE_ASSIGN(PropertyMap changed, read_console_settings(arguments));
    return with_trimmed_values(std::move(changed));
  });
  auto settings = read_console_settings(arguments);
  if (!settings) return report_failure(settings.error());
  return run_service(serve_console, *settings, std::chrono::seconds(5), poll);
}

}  // namespace dohle::app
