#include <rest/server.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>
#include <runtime/start_all.h>
#include <security/rest_audit.h>
#include <security/rest_security.h>

#include "api/dispatch.h"

namespace dohle::rest {

using runtime::Task;

namespace {

Task<runtime::Unit> to_unit(Task<void> task) {
  co_await std::move(task);
  co_return runtime::Unit();
}

}  // namespace

Server::Server(runtime::Shard& shard, ProxyConfig config)
    : proxy_(std::make_unique<Proxy>(shard, std::move(config))), urls_(proxy_->config.listeners) {}

Server::~Server() = default;

Task<Result<>> Server::start(runtime::StopSource& /*stopped*/, security::AuditLog* audit_log,
                             std::function<void()> on_bound) {
  const ProxyConfig& config = proxy_->config;
  for (const std::string& warning : config.warnings) log::warn("config", "{}", warning);
  if (const auto unknown = unknown_route_names(config.access); !unknown.empty()) {
    co_return fail(Errc::kInvalidConfig, "api.endpoints.allowlist, api.endpoints.blocklist or rate.limit.costs lists " +
                                             unknown.front() +
                                             ", but no route has this name; see x-route-name in /openapi.json");
  }
  DOHLE_CO_TRY(proxy_->schemas.open());
  DOHLE_CO_TRY(proxy_->peers.open());
  http::ServerOptions options = config.http;
  options.streams = is_produce_stream;
  options.stop_timeout = {};  // stop() has already waited for the calls in progress
  options.memory = &proxy_->memory.requests;
  const bool has_https = std::ranges::any_of(urls_, &http::Url::is_https);
  DOHLE_CO_ASSIGN(options.security,
                  security::registry_rest_security({config.settings, has_https, proxy_->shard.files()}));
  if (options.security.basic && config.propagates_tokens) {
    co_return fail(Errc::kInvalidConfig,
                   "login.propagation.bearer.enable cannot be combined with rest.password.file or "
                   "authentication.method=BASIC, which reject every token");
  }
  options.security.observer = security::rest_audit(audit_log);
  for (http::Url& url : urls_) {
    auto listener = std::make_unique<http::Server>(proxy_->shard, make_routes(*proxy_, url, audit_log), options);
    const auto port = listener->listen(url.endpoint(), url.is_https);
    if (!port) {
      co_return fail(port.error().code,
                     fmt::format("cannot listen on {}: {}", url.endpoint().to_string(), port.error().message));
    }
    url.port = *port;
    proxy_->listeners.push_back(std::move(listener));
  }
  log::info("rest", "Server started, listening for requests");  // scripts for Confluent's proxy wait for these words
  for (const http::Url& url : urls_) log::info("rest", "REST proxy serves {}", url.origin());
  on_bound();
  co_return Result<>();
}

Task<void> Server::stop() {
  constexpr std::int64_t kGraceMs = 3000;
  proxy_->is_stopping = true;
  const std::int64_t deadline_ms = proxy_->now_ms() + kGraceMs;
  while (proxy_->calls.count() > 0 && proxy_->now_ms() < deadline_ms) {
    co_await runtime::sleep_for(std::chrono::milliseconds(10));
  }
  // A listener waits for its handlers, which end when the clients are closed.
  std::vector<Task<runtime::Unit>> steps;
  for (const auto& listener : proxy_->listeners) steps.push_back(to_unit(listener->stop()));
  steps.push_back(to_unit(proxy_->instances.close()));
  steps.push_back(to_unit(proxy_->identities.close()));
  steps.push_back(to_unit(proxy_->health_check.close()));
  co_await runtime::start_all(std::move(steps));
}

}  // namespace dohle::rest
