// dohle schema-registry, schema-registry-start.sh: a Schema Registry from schema-registry.properties.
#include <cstdio>
#include <utility>

#include <base/log.h>
#include <base/trim.h>
#include <broker/config/properties.h>
#include <client/audit_topic.h>
#include <fmt/format.h>
#include <registry/server.h>
#include <runtime/expiry_warnings.h>
#include <runtime/live/live_shards.h>
#include <security/jaas.h>

#include "dohle/command.h"
#include "dohle/connect.h"
#include "dohle/environment.h"
#include "dohle/schema_registry.h"
#include "dohle/server_process.h"
#include "tools/cli/closing.h"
#include "tools/cli/config_providers.h"

namespace dohle::app {
namespace {

constexpr const char* kUsage =
    "USAGE: schema-registry-start.sh [-daemon] [schema-registry.properties] [--override property=value]*\n\n"
    "Stores the schemas of a Kafka cluster in its topic _schemas and serves them over REST, as Confluent's Schema\n"
    "Registry does, on http://127.0.0.1:8081 unless `listeners` says otherwise. Variables override the file:\n"
    "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS is kafkastore.bootstrap.servers. LOG_LEVEL and LOG_FORMAT configure\n"
    "logging.\n";

Result<registry::RegistryConfig> read_config(const Arguments& arguments) {
  broker::config::TextMap properties;
  std::size_t at = 0;
  if (!arguments.empty() && !arguments.front().starts_with("--")) {
    DOHLE_ASSIGN(properties, read_properties(arguments[at++]));
  }
  properties = with_variables(std::move(properties), "SCHEMA_REGISTRY_");
  for (; at < arguments.size(); at += 2) {
    if (arguments[at] != "--override" || at + 1 == arguments.size()) {
      return fail(Errc::kInvalidConfig, fmt::format("expected --override property=value, found '{}'", arguments[at]));
    }
    DOHLE_TRY(broker::config::apply_override(properties, arguments[at + 1]));
  }
  DOHLE_ASSIGN(properties, resolve_variables(std::move(properties)));
  return registry::RegistryConfig::from(with_trimmed_values(std::move(properties)));
}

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
  auto config = read_config(arguments);
  if (!config) {
    std::fprintf(stderr, "dohle: %s\n", config.error().message.c_str());
    return kExitFailure;
  }
  constexpr auto kLongestStop = std::chrono::seconds(8);
  runtime::StopSource stopped;
  runtime::LiveShards shards({.shards = 1, .on_signal = [&](int) {
                                end_within(kLongestStop, 0);
                                stopped.stop();
                              }});
  return shards.run([&]() {
    runtime::start_expiry_warnings(shards.at(0));
    return serve_schema_registry(shards, std::move(*config), stopped, {});
  });
}

}  // namespace dohle::app
