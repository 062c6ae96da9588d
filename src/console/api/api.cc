#include "api/api.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <security/rest_audit.h>

#include "api/json_fields.h"
#include "api/request_uses.h"
#include "api/service_topics.h"

namespace dohle::console {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::string_view kClustersPath = "/api/v1/clusters";

int status_of(const client::KafkaError& error) {
  switch (error.code) {
    case ErrorCode::kSaslAuthenticationFailed:
      return 401;
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kTransactionalIdAuthorizationFailed:
      return 403;
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kResourceNotFound:
      return 404;
    case ErrorCode::kTopicAlreadyExists:
    case ErrorCode::kDuplicateResource:
    case ErrorCode::kNonEmptyGroup:
    case ErrorCode::kGroupSubscribedToTopic:
    case ErrorCode::kReassignmentInProgress:
      return 409;
    case ErrorCode::kThrottlingQuotaExceeded:
      return 429;
    case ErrorCode::kUnknownServerError:
      return 500;
    default:
      return error.is_retriable() ? 503 : 400;
  }
}

http::Response json_response(const Body& body) {
  http::Response response{.status = body.status, .content_type = "application/json"};
  response.headers = {{"Cache-Control", "no-store"},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"}};
  response.body.push_back(Slice::copy_of(as_bytes(body.text)));
  return response;
}

http::Response response_of(const client::Answer<Body>& reply) {
  if (reply) return json_response(*reply);
  const client::KafkaError& error = reply.error();
  // Apache Kafka's message for a denied cluster operation is a dump of its request object.
  const bool is_dump = error.code == ErrorCode::kClusterAuthorizationFailed && error.message.contains("Request(");
  return error_response(status_of(error), protocol::name(error.code),
                        is_dump ? protocol::message(error.code) : std::string_view(error.message));
}

// A form on a foreign page cannot send this content type.
std::expected<Json, http::Response> read_body(const http::Request& request, const Json& shape) {
  const std::string* type = request.find_header("Content-Type");
  if (type == nullptr && request.body.empty()) return Json::object();
  if (type == nullptr || !type->starts_with("application/json")) {
    return std::unexpected(error_response(415, "INVALID_REQUEST", "The Content-Type must be application/json."));
  }
  auto body = request.body.empty() ? Json::object() : parse_json(request.body);
  const client::Answer<> checked =
      body && body->is_object() ? check_shape(*body, shape) : bad_request("The body must be a JSON object.");
  if (checked) return std::move(*body);
  return std::unexpected(error_response(400, "INVALID_REQUEST", checked.error().message));
}

// guarded() rejects the requests for which this is null.
const ClusterConfig* cluster_of(const ConsoleConfig& config, const http::Request& request) {
  return find_by(config.clusters, &ClusterConfig::name, request.parameters.at("cluster"));
}

void audit(std::string_view user, const http::Request& request, std::string_view details, int status) {
  log::info("audit", "user={} {} {} status={}{}{}", Json(user.empty() ? "anonymous" : user).dump(), request.method,
            request.path, status, details.empty() ? "" : " ", details);
}

Task<http::Response> guarded(const ConsoleConfig& config, const http::Handler& handler, const http::Request& request,
                             security::AuditLog* audit_log) {
  if (auto rejection = reject_foreign(config, request)) {
    if (audit_log != nullptr)
      security::record_rest_request(*audit_log, request, {security::AuditCategory::kDenial, 403});
    co_return std::move(*rejection);
  }
  if (request.parameters.contains("cluster") && cluster_of(config, request) == nullptr)
    co_return error_response(404, "UNKNOWN_CLUSTER", "There is no such cluster.");
  co_return co_await handler(request);
}

// A resent record goes to the topic in the body.
Reply handle_by_role(const Handler& handler, Call& call, Effect effect) {
  if (effect == Effect::kChanges && call.request.parameters.contains("topic")) {
    std::string topic = call.body.text_of("topic", call.parameter("topic"));
    const TopicOwner owner =
        call.administers(topic) ? TopicOwner::kApplication : co_await find_topic_owner(call.monitor, std::move(topic));
    if (owner == TopicOwner::kService) co_return service_topic_denial();
    if (owner == TopicOwner::kUnknown) {
      co_return error_body(403, "ROLE_REQUIRED",
                           "This needs the role administrator: the topic is compacted and has no readable record, so "
                           "Connect or the Schema Registry may keep their state there.");
    }
  }
  co_return co_await handler(call);
}

}  // namespace

Task<client::Answer<std::shared_ptr<const Snapshot>>> Call::snapshot() const {
  DOHLE_CO_ASSIGN(auto whole, co_await monitor.snapshot());
  co_return rights.is_limited() ? std::make_shared<const Snapshot>(visible_snapshot(*whole, rights)) : std::move(whole);
}

Body service_topic_denial() {
  return error_body(403, "ROLE_REQUIRED",
                    "This needs the role administrator: the brokers, Connect or the Schema Registry keep their state "
                    "or their audit log there.");
}

// A message may quote the path of the request, which can have any bytes.
Body error_body(int status, std::string_view code, std::string_view message) {
  return Body(object({{"error", code}, {"message", replace_invalid_utf8(message)}}).dump(), status);
}

http::Response error_response(int status, std::string_view code, std::string_view message) {
  return json_response(error_body(status, code, message));
}

client::Answer<Body> partitions_response(Call& call, const client::PerPartition<void>& results) {
  const auto failed = std::ranges::find_if(results, [](const auto& entry) { return !entry.second; });
  if (failed == results.end()) return Json::object();
  std::string changed;
  for (const auto& [partition, result] : results) {
    if (result) changed += fmt::format("{}{}-{}", changed.empty() ? "" : ", ", partition.topic, partition.partition);
  }
  if (!changed.empty()) call.has_changed = true;
  const auto& [partition, result] = *failed;
  return client::failure(result.error().code,
                         fmt::format("{}-{}: {}{}", partition.topic, partition.partition, result.error().message,
                                     changed.empty() ? "" : "\nThe change was applied to " + changed + "."));
}

std::optional<http::Response> reject_foreign(const ConsoleConfig& config, const http::Request& request) {
  // Unlike the other REST APIs, the console checks the Host on every listener: its clients are browsers.
  if (!config.server.guard || !config.server.guard->check(request, true)) return std::nullopt;
  return error_response(403, "FORBIDDEN",
                        "The request's Host or Origin is not allowed. Add the name in the browser's address, with its "
                        "port if it has one, and the name that a proxy connects to, to rest.allowed.hosts.");
}

Api::Api(http::Routes& routes, const ConsoleConfig& config, Sessions& sessions, security::AuditLog* audit_log)
    : routes_(&routes),
      config_(&config),
      sessions_(&sessions),
      audit_log_(audit_log),
      previews_(random_token(sessions.random())) {
  route("GET", "", std::bind_front(&Api::list_clusters, this));
  route("POST", "/{cluster}/login", std::bind_front(&Api::log_in, this));
  route("POST", "/{cluster}/logout", std::bind_front(&Api::log_out, this));
  if (sessions.oidc() == nullptr) return;
  // Browsers navigate to these. The second is reached from the provider's origin, and is protected by its state.
  routes.add("GET", "/api/v1/oidc/login", std::bind_front(&Api::begin_oidc_login, this));
  routes.add("GET", "/api/v1/oidc/callback", std::bind_front(&Api::finish_oidc_login, this));
}

void Api::route(const std::string& method, const std::string& path, http::Handler handler) {
  routes_->add(method, std::string(kClustersPath) + path,
               [this, handler = std::move(handler)](const http::Request& request) {
                 return guarded(*config_, handler, request, audit_log_);
               });
}

void Api::add(const std::string& method, const std::string& path, Effect effect, Handler handler,
              std::string_view shape) {
  add_route(method, path, {effect, {}, std::move(handler), parse_json(shape).value()});
}

void Api::add(const std::string& method, const std::string& path, Previewer previewer, Handler handler,
              std::string_view shape) {
  add_route(method, path, {Effect::kChanges, std::move(previewer), std::move(handler), parse_json(shape).value()});
}

void Api::add_route(const std::string& method, const std::string& path, Route entry) {
  route(method, "/{cluster}" + path,
        [this, entry = std::move(entry)](const http::Request& request) { return serve(entry, request); });
}

void Api::record(const http::Request& request, Effect effect, std::string_view user, int status,
                 const security::ResourceUses& uses, bool is_partial) const {
  using enum security::AuditCategory;
  if (audit_log_ == nullptr) return;
  // A form validates its settings while the user types.
  const bool is_change = effect == Effect::kChanges && !request.route.ends_with("/validate");
  const bool has_read_records = effect == Effect::kReads && status < 400;
  if (!is_change && !has_read_records && status != 403) return;
  const auto category = is_change ? kChange : (has_read_records ? kRead : kDenial);
  security::record_rest_request(*audit_log_, request, {category, status, user, is_partial}, uses);
}

void Api::record_call(const Call& call, Effect effect, std::string_view user, const http::Response& response) const {
  const bool is_partial = response.status >= 400 && call.has_changed;
  const bool has_effect = response.status < 400 || is_partial;
  if (audit_log_ == nullptr || (effect == Effect::kReads && has_effect && call.result.is_null())) return;
  const Json result =
      call.result.is_null() ? parse_json(as_text(response.body.front().bytes())).value_or(Json()) : call.result;
  security::ResourceUses uses = request_uses(call.request, effect, call.body, has_effect ? &result : nullptr);
  // The summary is that of the whole request, so only its first event has it. A rejected value may be a secret.
  const auto first = std::ranges::find_if(uses, [](const auto& use) { return use.details.is_object(); });
  if (has_effect && !call.details.empty() && first != uses.end()) first->details.add("summary", call.details);
  record(call.request, effect, user, response.status, uses, is_partial);
}

Task<http::Response> Api::serve(const Route& route, const http::Request& request) {
  const Effect effect = route.effect;
  const ClusterConfig* cluster = cluster_of(*config_, request);
  const auto access = co_await sessions_->access(*cluster, request, effect);
  if (!access) {
    const int status = status_of(access.error());
    record(request, effect, "", status, request_uses(request, effect, Json(), nullptr));
    co_return status == 401 ? error_response(401, "LOGIN_REQUIRED", access.error().message)
                            : response_of(std::unexpected(access.error()));
  }
  const auto& [user, rights] = access->identity;
  auto body = read_body(request, route.shape);
  security::ResourceUses uses = request_uses(request, effect, body.value_or(Json()), nullptr);
  // The name may be in the body, and then the user should learn what is wrong with that.
  if (!body) uses.front().scope = security::ResourceUse::Scope::kAny;
  if (const auto allowed = rights.check(uses); !allowed) {
    record(request, effect, user, 403, uses);
    if (effect == Effect::kChanges) audit(user, request, "", 403);
    co_return error_response(403, "ROLE_REQUIRED", allowed.error().message);
  }
  if (effect == Effect::kChanges && cluster->is_read_only) {
    record(request, effect, user, 403, uses);
    co_return error_response(403, "READ_ONLY", "The console is read-only for this cluster.");
  }
  if (!body) co_return std::move(body.error());
  const auto pass = access->monitor->enter();
  Call call{.request = request, .monitor = *access->monitor, .body = std::move(*body), .rights = rights, .user = user};
  call.is_dry = effect == Effect::kChanges && request.find_header(kPreviewHeader) != nullptr;
  const std::string resource = fmt::format("{} {}:{}", cluster->name, uses.front().type, uses.front().name);
  const Handler handler =
      effect == Effect::kReads ? route.handler : [&](Call& same) { return change(route, same, resource); };
  http::Response response = response_of(co_await handle_by_role(handler, call, effect));
  if (call.is_dry && response.status != 403) co_return response;
  record_call(call, effect, user, response);
  if (effect == Effect::kChanges) {
    access->monitor->invalidate();
    audit(user, request, call.details, response.status);
  }
  co_return response;
}

Task<http::Response> Api::list_clusters(const http::Request& request) {
  Json clusters = Json::array();
  for (const ClusterConfig& cluster : config_->clusters) {
    constexpr std::array kLoginNames{"none", "password", "kafka", "oidc"};
    const Identity identity = sessions_->identify(cluster, request).value_or(Identity());
    const Role role = identity.rights.highest_role();
    clusters.add(object({{"name", cluster.name},
                         {"login", kLoginNames.at(static_cast<std::size_t>(cluster.login))},
                         {"user", identity.user.empty() ? Json() : Json(identity.user)},
                         {"role", role == Role::kNone ? Json() : Json(to_string(role))},
                         {"limited", role != Role::kNone && identity.rights.is_limited()},
                         {"readOnly", cluster.is_read_only},
                         {"hasRegistry", !cluster.registry.urls.empty()},
                         {"hasConnect", !cluster.connect.urls.empty()},
                         {"hasMetrics", !cluster.metrics.empty()}}));
  }
  co_return json_response(object({{"clusters", std::move(clusters)}}));
}

Task<http::Response> Api::log_in(const http::Request& request) {
  constexpr std::size_t kMaxCredentialBytes = 1'024;
  const ClusterConfig* cluster = cluster_of(*config_, request);
  auto body = read_body(request, object({{"user", ""}, {"password", ""}}));
  if (!body) co_return std::move(body.error());
  const std::string user = body->text_of("user");
  const std::string password = body->text_of("password");
  if (user.empty() || std::max(user.size(), password.size()) > kMaxCredentialBytes) {
    co_return error_response(400, "INVALID_REQUEST", "Give a user and a password of at most 1,024 bytes each.");
  }
  const std::string* origin = request.find_header("Origin");
  const auto cookie =
      co_await sessions_->log_in(*cluster, user, password, origin != nullptr && origin->starts_with("https:"));
  http::Response response = cookie ? json_response(Json::object()) : response_of(std::unexpected(cookie.error()));
  if (cookie) response.headers.push_back(*cookie);
  audit(user, request, "", response.status);
  if (const auto observer = security::rest_audit(audit_log_)) {
    observer->on_login({user, request.peer_host, cluster->login == LoginKind::kKafka ? "KAFKA" : "PASSWORD_FILE",
                        cookie ? std::string_view() : protocol::name(cookie.error().code)});
  }
  co_return response;
}

Task<http::Response> Api::log_out(const http::Request& request) {
  http::Response response = json_response(Json::object());
  response.headers.push_back(sessions_->log_out(*cluster_of(*config_, request), request));
  co_return response;
}

}  // namespace dohle::console
