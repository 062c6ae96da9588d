#include <registry/server.h>

#include <algorithm>
#include <utility>

#include <base/log.h>
#include <client/cluster.h>
#include <fmt/format.h>
#include <http/server.h>
#include <security/grant_reloader.h>
#include <security/rest_audit.h>
#include <security/rest_security.h>

#include "purge.h"
#include "rest.h"
#include "service.h"

namespace dohle::registry {

using runtime::Task;

struct Server::Impl {
  Impl(runtime::Shard& on, RegistryConfig settings, std::string own_version)
      : shard(on),
        config(std::move(settings)),
        version(std::move(own_version)),
        cluster(shard, config.client),
        service(std::make_unique<Service>(cluster, config)) {}

  runtime::Shard& shard;
  RegistryConfig config;
  std::string version;
  client::Cluster cluster;
  std::unique_ptr<Service> service;
  security::RestAccess access;
  std::vector<std::unique_ptr<http::Server>> listeners;
};

Server::Server(runtime::Shard& shard, RegistryConfig config, std::string version)
    : impl_(std::make_unique<Impl>(shard, std::move(config), std::move(version))) {}
Server::~Server() = default;

Result<> Server::reload_grants(const PropertyMap& settings) {
  return security::replace_grants(impl_->access.grants, settings, {&security::kSubjectType, 1});
}

std::uint16_t Server::port() const { return impl_->config.listeners.front().port; }

namespace {

std::unexpected<Error> cannot_listen(const runtime::Endpoint& endpoint, const Error& cause) {
  return fail(cause.code, fmt::format("cannot listen on {}: {}", endpoint.to_string(), cause.message));
}

}  // namespace

Task<Result<>> Server::start(runtime::StopSource& stopped, security::AuditLog* audit_log,
                             std::function<void()> on_bound) {
  http::ServerOptions options = impl_->config.rest;
  const bool has_https = std::ranges::any_of(impl_->config.listeners, &http::Url::is_https);
  const PropertyMap& settings = impl_->config.settings;
  security::RestAccess& access = impl_->access;
  access.audit_log = audit_log;
  DOHLE_CO_ASSIGN(access.grants, security::read_grants(settings, {&security::kSubjectType, 1}));
  DOHLE_CO_ASSIGN(options.security,
                  security::registry_rest_security({settings, has_https, impl_->shard.files(), !access.grants.empty()}));
  options.security.observer = security::rest_audit(audit_log);
  // The listeners open only after the topic has been read, but a port that is in use is reported at once.
  for (const http::Url& url : impl_->config.listeners) {
    const auto probe = impl_->shard.network().listen(url.endpoint(), 0);
    if (!probe) co_return cannot_listen(url.endpoint(), probe.error());
    (*probe)->close();
  }
  if (on_bound) on_bound();
  auto cutting = stopped.on_stop([this] {
    impl_->cluster.cut();
    impl_->service->cut();
  });
  std::optional<runtime::MonotonicTime> too_small_since;
  bool waits_for_default_factor = true;
  for (;;) {
    const auto opened = co_await impl_->service->open(waits_for_default_factor);
    if (opened || stopped.stopped()) break;
    if (!opened.error().is_retriable()) co_return fail(Errc::kInvalidConfig, opened.error().message);
    log::warn("registry", "waiting for Kafka: {}", opened.error().message);
    if (opened.error().code == protocol::ErrorCode::kNotEnoughReplicas) {
      const runtime::MonotonicTime now = impl_->shard.clock().now();
      too_small_since = too_small_since.value_or(now);
      waits_for_default_factor = now - *too_small_since < std::chrono::milliseconds(impl_->config.init_timeout_ms);
    }
    co_await impl_->service->close();
    impl_->service = std::make_unique<Service>(impl_->cluster, impl_->config);
    co_await runtime::sleep_for(std::chrono::seconds(1), &stopped);
  }
  if (!stopped.stopped()) {
    const auto retained = co_await impl_->service->change(retain_purged_ids);
    if (!retained) log::warn("registry", "cannot record the ids of deleted schemas: {}", retained.error().message);
  }
  if (stopped.stopped()) co_return Result<>{};
  cutting.reset();  // from here on, who has asked gets an answer first
  for (http::Url& url : impl_->config.listeners) {
    const runtime::Endpoint endpoint = url.endpoint();
    auto listener =
        std::make_unique<http::Server>(impl_->shard, make_routes(*impl_->service, access, impl_->version), options);
    const auto port = listener->listen(endpoint, url.is_https);
    if (!port) co_return cannot_listen(endpoint, port.error());
    url.port = *port;
    impl_->service->traffic().listeners.push_back(listener.get());
    impl_->listeners.push_back(std::move(listener));
  }
  for (const http::Url& url : impl_->config.listeners) {
    log::info("registry", "Schema Registry serves {}://{}", url.is_https ? "https" : "http",
              runtime::Endpoint{url.host, url.port}.to_string());
  }
  if (!impl_->config.listeners_were_set) {
    log::info("registry", "only this machine can reach it: listeners=http://0.0.0.0:8081 opens it to others");
  }
  co_return Result<>{};
}

Task<void> Server::stop() {
  for (auto& listener : impl_->listeners) co_await listener->stop();
  impl_->cluster.cut();
  co_await impl_->service->close();
  co_await impl_->cluster.close();
}

}  // namespace dohle::registry
