#include "dohle/rest_proxy.h"

#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include <base/log.h>
#include <base/property_lists.h>
#include <client/audit_topic.h>
#include <rest/server.h>
#include <security/jaas.h>

#include "dohle/environment.h"
#include "dohle/server_process.h"
#include "dohle/service_process.h"

namespace dohle::app {
namespace {

constexpr const char* kRestProxyUsage =
    "USAGE: kafka-rest-start.sh [-daemon] [kafka-rest.properties] [--override property=value]*\n\n"
    "Produces, consumes and administers over HTTP, with the v2 and v3 APIs of Confluent's REST Proxy, on\n"
    "http://127.0.0.1:8082 unless `listeners` says otherwise. Variables override the file:\n"
    "KAFKA_REST_BOOTSTRAP_SERVERS is bootstrap.servers. LOG_LEVEL and LOG_FORMAT configure logging.\n";

int fail_rest_proxy(const Error& error) {
  std::fprintf(stderr, "dohle: %s\n", error.message.c_str());
  return kExitFailure;
}

// Confluent's script reads its JVM options, such as the JAAS file, from variables of its own.
void adopt_rest_jvm_options() {
  const PropertyMap variables = environment_variables();
  std::string options(setting_text(variables, "KAFKA_OPTS"));
  for (const char* name : {"KAFKAREST_JMX_OPTS", "KAFKAREST_OPTS"})
    options.append(" ").append(setting_text(variables, name));
  ::setenv("KAFKA_OPTS", options.c_str(), 1);
}

}  // namespace

runtime::Task<int> serve_rest_proxy(runtime::Shards& shards, PropertyMap settings, runtime::StopSource& stopped,
                                    std::function<void(const std::vector<std::uint16_t>& ports)> on_ready) {
  auto config = rest::ProxyConfig::from(settings);
  if (!config) co_return fail_rest_proxy(config.error());
  const auto audit_log = client::open_audit_log(shards, "rest-proxy", settings);
  if (!audit_log) co_return fail_rest_proxy(audit_log.error());
  rest::Server server(shards.at(0), std::move(*config));
  const Result<> started = server.start(audit_log->get());
  if (started) {
    std::vector<std::uint16_t> ports;
    for (const http::Url& url : server.urls()) {
      log::info("rest", "REST proxy serves {}", url.origin());
      ports.push_back(url.port);
    }
    if (on_ready) on_ready(ports);
    report_bound();
    report_ready();
    runtime::Event end;
    stopped.on_stop([&end] { end.set(); });
    co_await end.wait();
  }
  co_await server.stop();
  if (*audit_log) co_await (*audit_log)->stop();
  co_return started ? 0 : fail_rest_proxy(started.error());
}

int run_rest_proxy(const Arguments& arguments) {
  if (asks_for_help(arguments)) {
    std::fputs(kRestProxyUsage, stdout);
    return 0;
  }
  configure_log_from_environment();
  adopt_rest_jvm_options();
  security::export_kerberos_config(security::parse_system_properties(jvm_options()));
  const auto settings = read_service_settings(arguments, "KAFKA_REST_");
  if (!settings) return fail_rest_proxy(settings.error());
  return run_service([&settings](runtime::Shards& shards, runtime::StopSource& stopped) {
    return serve_rest_proxy(shards, *settings, stopped, {});
  });
}

}  // namespace dohle::app
