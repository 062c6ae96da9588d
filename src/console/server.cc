#include <console/server.h>

#include <utility>
#include <vector>

#include <http/password_file.h>
#include <runtime/start_all.h>
#include <security/rest_audit.h>
#include <security/rest_security.h>

#include "api/api.h"
#include "api/sessions.h"
#include "pages.h"

namespace dohle::console {
namespace {

runtime::Task<runtime::Unit> to_unit(runtime::Task<void> task) {
  co_await std::move(task);
  co_return runtime::Unit{};
}

}  // namespace

runtime::Task<Result<>> serve(runtime::Shards& shards, ConsoleConfig config, runtime::StopSource& stop,
                              std::function<void(std::uint16_t port)> on_ready, security::AuditLog* audit_log) {
  runtime::Shard& shard = shards.at(0);
  if (!config.password_file.empty()) {
    DOHLE_CO_TRY(http::load_password_file(config.password_file, http::PasswordFile::Format::kPlain, shard.files()));
  }
  if (config.listener.is_https) {
    DOHLE_CO_ASSIGN(const auto secured, security::console_security({config.https, true, shard.files()}));
    config.server.security.keys = secured.keys;
  }
  const auto planner = shards.make_io_thread("planner");
  Sessions sessions(shard, config);
  http::Routes routes;
  routes.refuse = [](int status, std::string_view why) { return error_response(status, "INVALID_REQUEST", why); };
  Api api(routes, config, sessions, audit_log);
  for (const auto add : {add_cluster_routes, add_config_routes, add_group_routes, add_proxy_routes, add_record_routes,
                         add_security_routes, add_topic_routes}) {
    add(api);
  }
  add_rights_routes(api);
  add_balancer_routes(api, *planner);
  add_reassignment_routes(api, *planner);
  add_page_routes(routes, config);
  http::ServerOptions options = config.server;
  options.guard.reset();  // each route applies it
  options.security.observer = security::rest_audit(audit_log);
  http::Server server(shard, std::move(routes), std::move(options));

  Result<> outcome = sessions.start();
  const Result<std::uint16_t> port =
      outcome ? server.listen(config.listener.endpoint(), config.listener.is_https) : fail(outcome.error());
  if (port) {
    on_ready(*port);
    runtime::Event stopped;
    stop.on_stop([&stopped] { stopped.set(); });
    co_await stopped.wait();
  } else {
    outcome = fail(port.error());
  }
  // Together: closing the connections to the clusters ends the requests that the server waits for.
  std::vector<runtime::Task<runtime::Unit>> closing;
  closing.push_back(to_unit(server.stop()));
  closing.push_back(to_unit(sessions.close()));
  co_await runtime::start_all(std::move(closing));
  co_return outcome;
}

}  // namespace dohle::console
