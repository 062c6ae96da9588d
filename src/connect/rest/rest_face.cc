#include "rest/rest_face.h"

#include <chrono>
#include <functional>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>

#include "plugins/validation.h"

namespace dohle::connect {
namespace {

constexpr auto kRestRequestTimeout = std::chrono::seconds(90);  // as in Kafka's workers
constexpr std::size_t kMaxIdleRestThreads = 2;

// A page in somebody's browser can send texts and forms to this machine without asking, but no JSON.
bool is_json(const http::Request& request) {
  const std::string* type = request.find_header("Content-Type");
  return request.body.empty() || (type != nullptr && ascii_lower(*type).starts_with("application/json"));
}

http::Response response_of(Reply reply) {
  http::Response out{.status = reply.status, .content_type = "application/json"};
  if (!reply.location.empty()) out.headers.push_back({"Location", std::move(reply.location)});
  if (reply.body) out.body.push_back(Slice::copy_of(as_bytes(to_json(*reply.body))));
  return out;
}

}  // namespace

runtime::Task<http::Response> RestFace::answer(Speed speed, const Action& action, const http::Request& request) {
  if (!is_json(request))
    co_return response_of(refusal(415, "The body must be JSON, with the header Content-Type: application/json"));
  static_cast<void>(co_await runtime::sleep_for(kRestRequestTimeout, &start_ended_));
  if (!has_started_)
    co_return response_of(refusal(503, "The worker has not started yet; GET /health gives the reason"));
  if (speed == Speed::kSlow) co_return response_of(co_await run_on_own_thread(action, request));
  co_return response_of(co_await runtime::run_on(*quick_, [&] { return action(request); }));
}

// The server's limit on connections bounds the number of these threads.
runtime::Task<Reply> RestFace::run_on_own_thread(const Action& action, const http::Request& request) {
  if (idle_threads_.empty()) idle_threads_.push_back(herder_.options().make_thread("connect-request"));
  std::unique_ptr<runtime::IoThread> thread = std::move(idle_threads_.back());
  idle_threads_.pop_back();
  Reply reply = co_await runtime::run_on(*thread, [&] { return action(request); });
  if (idle_threads_.size() < kMaxIdleRestThreads) idle_threads_.push_back(std::move(thread));
  co_return reply;
}

void RestFace::set_started(bool has_started) {
  has_started_ = has_started;
  start_ended_.stop();
}

// For whoever starts and ends workers, like Kubernetes.
runtime::Task<http::Response> RestFace::health(const http::Request& request) {
  const auto say = [](int status, std::string_view what, std::string_view message) {
    return Reply{.status = status, .body = object({{"status", what}, {"message", message}})};
  };
  if (!has_started_) {
    co_return response_of(say(503, "starting", "The worker is waiting for Kafka, or reading its internal topics."));
  }
  const Action check_kafka = [&](const http::Request& /*request*/) {
    const auto checked = herder_.check_health(std::chrono::seconds(10));
    if (!checked && checked.error().code == Errc::kWouldBlock) return say(503, "starting", checked.error().message);
    if (!checked) return say(500, "unhealthy", checked.error().message);
    return say(200, "healthy", "The worker has started and accepts requests.");
  };
  co_return response_of(co_await run_on_own_thread(check_kafka, request));
}

RestFace::RestFace(Herder& herder, security::RestAccess access)
    : herder_(herder),
      access_(std::move(access)),
      quick_(herder.options().make_thread("connect-rest")),
      validator_(herder.options().make_thread, herder.options().clock, kRestRequestTimeout) {}

runtime::Task<http::Response> RestFace::guard(const http::Handler& handler, const http::Request& request) {
  if (access_.grants.empty() && access_.audit_log == nullptr) co_return co_await handler(request);
  const bool is_change = is_changing_request(request);
  security::ResourceUses uses = request_uses(request, nullptr);
  const auto allowed = access_.rights_of(request).check(uses);
  http::Response response = allowed ? co_await handler(request) : response_of(refusal(403, allowed.error().message));
  if (is_change && response.status < 400) {
    const std::string_view text = response.body.empty() ? "{}" : as_text(response.body.front().bytes());
    const Json body = dohle::parse_json(text).value_or(Json());
    uses = request_uses(request, &body);
  }
  access_.record(request, is_change, response.status, uses);
  co_return response;
}

http::Routes RestFace::routes(Part part) {
  http::Routes out;
  out.refuse = [](int status, std::string_view why) { return response_of(refusal(status, why)); };
  const auto add_guarded = [&](const std::string& method, const std::string& path, const http::Handler& handler) {
    out.add(method, path, [this, handler](const http::Request& request) { return guard(handler, request); });
  };
  const auto add = [&](const std::string& method, const std::string& path, auto action, Speed speed = Speed::kSlow) {
    add_guarded(method, path, std::bind_front(&RestFace::answer, this, speed, Action(std::bind_front(action, this))));
  };
  const auto change_to = [](TargetState target) {
    return [target](RestFace* self, const http::Request& request) { return self->set_target(request, target); };
  };
  if (part != Part::kWithoutAdmin) {
    add("GET", "/admin/loggers", &RestFace::list_loggers, Speed::kQuick);
    add("GET", "/admin/loggers/{logger}", &RestFace::show_logger, Speed::kQuick);
    add("PUT", "/admin/loggers/{logger}", &RestFace::set_logger);
  }
  if (part == Part::kOnlyAdmin) return out;
  const std::string one = "/connectors/{connector}";
  add("GET", "/connectors", &RestFace::list);
  add("POST", "/connectors", &RestFace::create);
  add("GET", one, &RestFace::show);
  add("DELETE", one, &RestFace::remove);
  add("GET", one + "/config", &RestFace::show_config);
  add("PUT", one + "/config", &RestFace::put_config);
  add("PATCH", one + "/config", &RestFace::patch_config);
  add("GET", one + "/status", &RestFace::show_status, Speed::kQuick);
  add("GET", one + "/tasks", &RestFace::show_tasks);
  add("GET", one + "/tasks/{task}/status", &RestFace::show_task_status, Speed::kQuick);
  add("POST", one + "/tasks/{task}/restart", &RestFace::restart_task);
  add("POST", one + "/restart", &RestFace::restart);
  add("PUT", one + "/pause", change_to(TargetState::kPaused));
  add("PUT", one + "/resume", change_to(TargetState::kStarted));
  add("PUT", one + "/stop", change_to(TargetState::kStopped));
  add("GET", one + "/topics", &RestFace::show_topics, Speed::kQuick);
  add("PUT", one + "/topics/reset", &RestFace::reset_topics);
  add("GET", one + "/offsets", &RestFace::show_offsets);
  add("PATCH", one + "/offsets", &RestFace::change_offsets);
  add("DELETE", one + "/offsets", &RestFace::change_offsets);
  add("GET", "/", &RestFace::root);
  out.add("GET", "/health", [this](const http::Request& request) { return health(request); });
  add_guarded("GET", "/metrics", [this](const http::Request& request) { return metrics(request); });
  add("GET", "/connector-plugins", &RestFace::list_plugins);
  add("GET", "/connector-plugins/{plugin}/config", &RestFace::plugin_keys);
  add("PUT", "/connector-plugins/{plugin}/config/validate", &RestFace::validate_config);
  return out;
}

std::string name_of(const http::Request& request) { return request.parameters.at("connector"); }

Reply not_validated(const Error& why) { return refusal(why.code == Errc::kTimedOut ? 500 : 503, why.message); }

Reply no_connector(const std::string& name) { return refusal(404, "There is no connector " + name); }

Result<PropertyMap> properties_of(const Value& json) {
  const auto* map = json.as<Value::Map>();
  if (map == nullptr) return fail(Errc::kMalformed, "the configuration must be an object of strings");
  PropertyMap out;
  for (const auto& [key, value] : *map) {
    if (value.is_null()) continue;
    if (value.as<Value::Map>() != nullptr || value.as<Value::List>() != nullptr) {
      return fail(Errc::kMalformed, *key.as<std::string>() + " is not a string");
    }
    out[*key.as<std::string>()] = to_text({{}, value});
  }
  return out;
}

Result<PropertyMap> properties_in(const http::Request& request) {
  DOHLE_ASSIGN(const Value json, parse_json(request.body));
  return properties_of(json);
}

Result<ConfigErrors> RestFace::check(const Plugin& plugin, const PropertyMap& config) {
  return validator_.run([plugin, config, worker = herder_.options().worker, look_up = herder_.options().look_up] {
    const ConfigErrors errors = validate(plugin, config, worker, look_up);
    return errors.empty() ? check_clients(worker, config) : errors;
  });
}

std::optional<ConnectorState> RestFace::find(const std::string& name) const {
  return herder_.look([&](const Herder::View& view) {
    const ConnectorState* connector = view.configs.find(name);
    return connector == nullptr ? std::nullopt : std::optional(*connector);
  });
}

// What reaches into the worker's own machine is there when plugin.path names it, as with Kafka's own workers.
bool RestFace::allows(const Plugin& plugin) const {
  return !plugin.needs_permission || setting_text(herder_.options().worker, "plugin.path").contains("connect-file");
}

std::string RestFace::disabled_plugin_text(const Plugin& plugin) {
  return std::string(plugin.class_name) +
         " can access the worker's files, so the REST API accepts it only if plugin.path names connect-file; "
         "for `dohle dev`, set CONNECT_PLUGIN_PATH=connect-file";
}

}  // namespace dohle::connect
