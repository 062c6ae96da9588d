#include <console/server.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <http/password_file.h>
#include <records/decompress.h>
#include <runtime/start_all.h>
#include <security/rest_audit.h>
#include <security/rest_security.h>

#include "api/api.h"
#include "api/sessions.h"
#include "web_assets.h"

namespace dohle::console {
namespace {

runtime::Task<runtime::Unit> to_unit(runtime::Task<void> task) {
  co_await std::move(task);
  co_return runtime::Unit{};
}

constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'self'; "
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

const WebAsset* find_asset(std::string_view name) {
  const auto assets = web_assets();
  return find_by(assets, &WebAsset::name, name);
}

// The program has the assets only in compressed form, which is what browsers ask for.
Bytes plain_bytes(std::string_view asset_name) {
  static const auto kContents = [] {
    std::map<std::string_view, std::vector<std::uint8_t>> contents;
    for (const WebAsset& asset : web_assets()) {
      contents[asset.name] = records::decompress(records::CompressionType::kGzip, asset.gzipped).value();
    }
    return contents;
  }();
  return kContents.at(asset_name);
}

http::Response page_response(const ConsoleConfig& config) {
  constexpr std::string_view kBase = R"(<base href="/")";
  std::string page(as_text(plain_bytes("index.html")));
  page.replace(page.find(kBase), kBase.size(), fmt::format(R"(<base href="{}")", config.base_path));
  return {.content_type = "text/html; charset=utf-8",
          .headers = {{"Cache-Control", "no-cache"}},
          .body = {Slice::copy_of(as_bytes(page))}};
}

// The name of an asset changes with its contents.
http::Response asset_response(const WebAsset& asset, const http::Request& request) {
  const std::string* encodings = request.find_header("Accept-Encoding");
  const bool is_gzipped = encodings != nullptr && encodings->contains("gzip");
  http::Response response{.content_type = std::string(asset.content_type),
                          .headers = {{"Cache-Control", "max-age=31536000, immutable"}, {"Vary", "Accept-Encoding"}},
                          .body = {Slice::unowned(is_gzipped ? asset.gzipped : plain_bytes(asset.name))}};
  if (is_gzipped) response.headers.push_back({"Content-Encoding", "gzip"});
  return response;
}

runtime::Task<http::Response> serve_page(const ConsoleConfig& config, const http::Request& request) {
  constexpr std::string_view kAssets = "/assets/";
  if (auto rejection = reject_foreign(config, request)) co_return std::move(*rejection);
  const bool is_asset = request.path.starts_with(kAssets);
  if (request.path == "/api/v1/openapi.yaml") {
    co_return http::Response{.content_type = "application/yaml", .body = {Slice::unowned(plain_bytes("openapi.yaml"))}};
  }
  const WebAsset* asset = is_asset ? find_asset(std::string_view(request.path).substr(kAssets.size())) : nullptr;
  if (request.path.starts_with("/api/") || (is_asset && asset == nullptr))
    co_return error_response(404, "NOT_FOUND", "There is no such path.");
  http::Response response = is_asset ? asset_response(*asset, request) : page_response(config);
  response.headers.push_back({"Content-Security-Policy", std::string(kPolicy)});
  response.headers.push_back({"X-Content-Type-Options", "nosniff"});
  response.headers.push_back({"Referrer-Policy", "same-origin"});
  co_return response;
}

// Changes all clusters or none. Sessions compute their rights for each request.
Result<> reload_grants(ConsoleConfig& config, const PropertyMap& settings) {
  DOHLE_ASSIGN(const ConsoleConfig next, ConsoleConfig::from(settings));
  std::vector<std::pair<ClusterConfig*, const ClusterConfig*>> changes;
  for (ClusterConfig& cluster : config.clusters) {
    const ClusterConfig* changed = find_by(next.clusters, &ClusterConfig::name, cluster.name);
    if (changed == nullptr || changed->login != cluster.login) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("removing cluster {} or changing its login needs a restart", cluster.name));
    }
    // With OpenID Connect, authorization is always on.
    if (cluster.login != LoginKind::kOidc) {
      DOHLE_TRY(security::check_grants_change(cluster.grants, changed->grants));
    }
    changes.emplace_back(&cluster, changed);
  }
  for (const auto& [cluster, changed] : changes) {
    cluster->grants = changed->grants;
    cluster->roles = changed->roles;
  }
  return {};
}

}  // namespace

runtime::Task<Result<>> serve(runtime::Shards& shards, ConsoleConfig config, runtime::StopSource& stop,
                              std::function<void(std::uint16_t port)> on_ready, security::AuditLog* audit_log,
                              security::SettingsPoll poll_settings) {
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
  for (const auto add : {add_cluster_routes, add_config_routes, add_flow_routes, add_group_routes, add_proxy_routes,
                         add_record_routes, add_rights_routes, add_security_routes, add_topic_routes}) {
    add(api);
  }
  add_balancer_routes(api, *planner);
  add_reassignment_routes(api, *planner);
  // The page is served under every other path, and finds the screen from the URL.
  for (const char* path : {"/", "/{section}", "/{section}/{name}", "/{section}/{name}/{tab}"}) {
    routes.add("GET", path, [&config](const http::Request& request) { return serve_page(config, request); });
  }
  http::ServerOptions options = config.server;
  options.guard.reset();      // each route applies it
  options.stop_timeout = {};  // the sessions close at the same time, so requests in progress would only fail
  options.security.observer = security::rest_audit(audit_log);
  http::Server server(shard, std::move(routes), std::move(options));

  const Result<> started = sessions.start();
  const auto port =
      started ? server.listen(config.listener.endpoint(), config.listener.is_https) : fail(started.error());
  if (port) {
    on_ready(*port);
    security::GrantReloader reloader(shards, std::move(poll_settings),
                                     [&config](const PropertyMap& changed) { return reload_grants(config, changed); });
    co_await stop.wait();
    co_await reloader.stop();
  }
  // Together: closing the connections to the clusters ends the requests that the server waits for.
  std::vector<runtime::Task<runtime::Unit>> closing;
  closing.push_back(to_unit(server.stop()));
  closing.push_back(to_unit(sessions.close()));
  co_await runtime::start_all(std::move(closing));
  co_return port ? Result<>() : fail(port.error());
}

}  // namespace dohle::console
