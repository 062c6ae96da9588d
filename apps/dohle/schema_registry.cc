// dohle schema-registry, schema-registry-start.sh: a Schema Registry from schema-registry.properties.
#include <cstdio>
#include <utility>

#include <base/log.h>
#include <client/audit_topic.h>
#include <registry/server.h>
#include <security/jaas.h>

#include "dohle/command.h"
#include "dohle/connect.h"
#include "dohle/environment.h"
#include "dohle/schema_registry.h"
#include "dohle/server_process.h"
#include "dohle/service_process.h"

namespace dohle::app {
namespace {

constexpr const char* kUsage =
    "USAGE: schema-registry-start.sh [-daemon] [schema-registry.properties] [--override property=value]*\n\n"
    "Stores the schemas of a Kafka cluster in its topic _schemas and serves them over REST, as Confluent's Schema\n"
    "Registry does, on http://127.0.0.1:8081 unless `listeners` says otherwise. Variables override the file:\n"
    "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS is kafkastore.bootstrap.servers. LOG_LEVEL and LOG_FORMAT configure\n"
    "logging.\n";

void say_where(const registry::RegistryConfig& config, const std::vector<std::uint16_t>& ports) {
  for (std::size_t at = 0; at < ports.size(); ++at) {
    log::info("registry", "Schema Registry serves {}://{}", config.listeners[at].is_https ? "https" : "http",
              runtime::Endpoint{config.listeners[at].host, ports[at]}.to_string());
  }
  if (!config.listeners_were_set) {
    log::info("registry", "only this machine can reach it: listeners=http://0.0.0.0:8081 opens it to others");
  }
}

}  // namespace

runtime::Task<int> serve_schema_registry(runtime::Shards& shards, registry::RegistryConfig config,
                                         runtime::StopSource& stopped,
                                         std::function<void(const std::vector<std::uint16_t>& ports)> on_ready) {
  for (const std::string& warning : config.warnings) log::warn("config", "{}", warning);
  const auto audit_log = client::open_audit_log(shards, "schema-registry", config.settings, config.group_id);
  if (!audit_log) {
    std::fprintf(stderr, "dohle: %s\n", audit_log.error().message.c_str());
    co_return kExitFailure;
  }
  registry::Server server(shards.at(0), config, DOHLE_VERSION);
  const auto started = co_await server.start(stopped, audit_log->get(), report_bound);
  if (!started) std::fprintf(stderr, "dohle: %s\n", started.error().message.c_str());
  if (started && !stopped.stopped()) {
    say_where(config, server.ports());
    if (on_ready) on_ready(server.ports());
    report_ready();
    runtime::Event end;
    stopped.on_stop([&end] { end.set(); });
    co_await end.wait();
  }
  co_await server.stop();
  if (*audit_log) co_await (*audit_log)->stop();
  co_return started ? 0 : kExitFailure;
}

int run_schema_registry(const Arguments& arguments) {
  if (asks_for_help(arguments)) {
    std::fputs(kUsage, stdout);
    return 0;
  }
  configure_log_from_environment();
  security::use_registry_jvm_options();
  security::export_kerberos_config(security::parse_system_properties(jvm_options()));
  const auto settings = read_service_settings(arguments, "SCHEMA_REGISTRY_");
  auto config = settings ? registry::RegistryConfig::from(*settings) : fail(settings.error());
  if (!config) {
    std::fprintf(stderr, "dohle: %s\n", config.error().message.c_str());
    return kExitFailure;
  }
  return run_service([&config](runtime::Shards& shards, runtime::StopSource& stopped) {
    return serve_schema_registry(shards, std::move(*config), stopped, {});
  });
}

}  // namespace dohle::app
