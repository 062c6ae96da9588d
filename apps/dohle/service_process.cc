#include "dohle/service_process.h"

#include <cstdlib>
#include <string>
#include <utility>

#include <base/log.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <client/audit_topic.h>
#include <registry/server.h>
#include <rest/server.h>
#include <runtime/expiry_warnings.h>
#include <runtime/live/live_shards.h>
#include <security/jaas.h>

#include "dohle/connect.h"
#include "dohle/environment.h"
#include "dohle/server_process.h"
#include "dohle/settings_watch.h"
#include "tools/cli/closing.h"
#include "tools/cli/config_providers.h"

namespace dohle::app {
namespace {

constexpr const char* kRegistryUsage =
    "USAGE: schema-registry-start.sh [-daemon] [schema-registry.properties] [--override property=value]*\n\n"
    "Stores the schemas of a Kafka cluster in its topic _schemas and serves them over REST, as Confluent's Schema\n"
    "Registry does, on http://127.0.0.1:8081 unless `listeners` says otherwise. Variables override the file:\n"
    "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS is kafkastore.bootstrap.servers. LOG_LEVEL and LOG_FORMAT configure\n"
    "logging.\n";

constexpr const char* kRestProxyUsage =
    "USAGE: kafka-rest-start.sh [-daemon] [kafka-rest.properties] [--override property=value]*\n\n"
    "Produces, consumes and administers over HTTP, with the v2 and v3 APIs of Confluent's REST Proxy, on\n"
    "http://127.0.0.1:8082 unless `listeners` says otherwise. Variables override the file:\n"
    "KAFKA_REST_BOOTSTRAP_SERVERS is bootstrap.servers. LOG_LEVEL and LOG_FORMAT configure logging.\n";

// Confluent's script reads its JVM options, such as the JAAS file, from variables of its own.
void adopt_rest_jvm_options() {
  const PropertyMap variables = environment_variables();
  std::string options(setting_text(variables, "KAFKA_OPTS"));
  for (const char* name : {"KAFKAREST_JMX_OPTS", "KAFKAREST_OPTS"})
    options.append(" ").append(setting_text(variables, name));
  ::setenv("KAFKA_OPTS", options.c_str(), 1);
}

// The settings of `[FILE] [--override key=value]...`. Variables that begin with `prefix` override the file, and config
// providers are resolved.
Result<PropertyMap> read_service_settings(const Arguments& arguments, std::string_view prefix) {
  PropertyMap properties;
  std::size_t at = 0;
  if (!arguments.empty() && !arguments.front().starts_with("--")) {
    DOHLE_ASSIGN(properties, read_properties(arguments[at++]));
  }
  properties = with_variables(std::move(properties), prefix);
  DOHLE_TRY(apply_overrides(properties, std::span(arguments).subspan(at)));
  DOHLE_ASSIGN(properties, resolve_variables(std::move(properties)));
  return with_trimmed_values(std::move(properties));
}

int run_service_command(Service service, const Arguments& arguments, std::string_view prefix) {
  configure_log_from_environment();
  security::export_kerberos_config(security::parse_system_properties(security::process_jvm_options()));
  const auto read = [&arguments, prefix] { return read_service_settings(arguments, prefix); };
  const auto poll = watch_settings({arguments.empty() ? std::string() : arguments.front()}, read);
  const auto settings = read();
  return settings ? run_service(service, *settings, std::chrono::seconds(8), poll) : report_failure(settings.error());
}

// `audit_log` may be null, and is stopped after the server.
template <typename Server>
runtime::Task<int> serve_until_stopped(Server& server, security::AuditLog* audit_log, const ServiceOptions& options,
                                       runtime::StopSource& stopped) {
  const Result<> started = co_await server.start(stopped, audit_log, report_bound);
  const int exit_code = started ? 0 : report_failure(started.error());
  if (started && !stopped.stopped()) {
    if (options.on_ready) options.on_ready(server.port());
    report_ready();
    co_await stopped.wait();
  }
  co_await server.stop();
  if (audit_log != nullptr) co_await audit_log->stop();
  co_return exit_code;
}

}  // namespace

runtime::Task<int> serve_schema_registry(runtime::Shards& shards, ServiceOptions options,
                                         runtime::StopSource& stopped) {
  auto config = registry::RegistryConfig::from(options.settings);
  if (!config) co_return report_failure(config.error());
  for (const std::string& warning : config->warnings) log::warn("config", "{}", warning);
  const auto audit_log = client::open_audit_log(shards, "schema-registry", options.settings, config->group_id);
  if (!audit_log) co_return report_failure(audit_log.error());
  registry::Server server(shards.at(0), std::move(*config), DOHLE_VERSION);
  security::GrantReloader reloader(shards, options.poll_settings,
                                   [&server](const PropertyMap& changed) { return server.reload_grants(changed); });
  const int exit_code = co_await serve_until_stopped(server, audit_log->get(), options, stopped);
  co_await reloader.stop();
  co_return exit_code;
}

runtime::Task<int> serve_rest_proxy(runtime::Shards& shards, ServiceOptions options, runtime::StopSource& stopped) {
  auto config = rest::ProxyConfig::from(options.settings);
  if (!config) co_return report_failure(config.error());
  const auto audit_log = client::open_audit_log(shards, "rest-proxy", options.settings);
  if (!audit_log) co_return report_failure(audit_log.error());
  rest::Server server(shards.at(0), std::move(*config));
  co_return co_await serve_until_stopped(server, audit_log->get(), options, stopped);
}

int run_schema_registry(const Arguments& arguments) {
  if (asks_for_help(arguments)) return print_usage(kRegistryUsage, arguments);
  security::use_registry_jvm_options();
  return run_service_command(serve_schema_registry, arguments, "SCHEMA_REGISTRY_");
}

int run_rest_proxy(const Arguments& arguments) {
  if (asks_for_help(arguments)) return print_usage(kRestProxyUsage, arguments);
  adopt_rest_jvm_options();
  return run_service_command(serve_rest_proxy, arguments, "KAFKA_REST_");
}

int run_service(Service service, const PropertyMap& settings, std::chrono::seconds max_stop_time,
                const security::SettingsPoll& poll_settings) {
  runtime::StopSource stopped;
  runtime::LiveShards shards({.shards = 1, .on_signal = [&](int) {
                                end_within(max_stop_time, 0);
                                stopped.stop();
                              }});
  return shards.run([&]() {
    runtime::start_expiry_warnings(shards.at(0));
    return service(shards, {.settings = settings, .poll_settings = poll_settings}, stopped);
  });
}

}  // namespace dohle::app
