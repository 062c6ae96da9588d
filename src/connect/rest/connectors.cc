#include <base/ascii.h>
#include <fmt/format.h>

#include <base/log.h>
#include <base/log_text.h>
#include <base/trim.h>
#include <connect/plugins.h>
#include <http/url.h>

#include "config/resolved_config.h"
#include "data/json_members.h"
#include "plugins/validation.h"
#include "rest/java_requests.h"
#include "rest/rest_face.h"
#include "runtime/jar_fallback.h"

namespace dohle::connect {

const ConfigKeys& keys_of(const PropertyMap& config) {
  const Plugin* plugin = plugin_of(config);
  return plugin == nullptr ? java_password_keys(config) : all_keys(*plugin);
}

namespace {

// `config` is that of `connector`, or of one of its tasks.
Value config_json(const ConnectorState& connector, const PropertyMap& config) {
  return settings_to_json(shown(keys_of(connector.config), config));
}

Value info(const std::string& name, const ConnectorState& connector) {
  Value::List tasks;
  for (std::size_t task = 0; task < connector.tasks.size(); ++task) {
    tasks.emplace_back(object({{"connector", name}, {"task", task}}));
  }
  return object({{"name", name},
                 {"config", config_json(connector, connector.config)},
                 {"tasks", std::move(tasks)},
                 {"type", type_of(connector.config)}});
}

Value::Map state_json(const Status& status, std::string_view version, const RestartRequest* restart) {
  const bool restarts = restart != nullptr && (!restart->only_failed || status.state == "FAILED");
  Value::Map out{
      {"state", restarts ? "RESTARTING" : status.state}, {"worker_id", status.worker_id}, {"version", version}};
  if (!status.trace.empty()) out.push_back({"trace", status.trace});
  // Beside what Kafka's workers say: whether it goes on.
  if (!status.progress.is_null()) out.push_back({"progress", status.progress});
  return out;
}

// The connector and the tasks that `restart` applies to are shown as RESTARTING.
Value status_of(const Herder& herder, const std::string& name, const RestartRequest* restart = nullptr) {
  Value::Map connector;
  Value::List tasks;
  std::string type;
  herder.look([&](const Herder::View& view) {
    const ConnectorState* known = view.configs.find(name);
    if (known == nullptr) return;
    type = type_of(known->config);
    const std::string_view version = version_of(known->config, kVersion);
    connector = state_json(view.statuses.or_unassigned({name, StatusState::kConnector}), version, restart);
    for (TaskId id{name, 0}; id.task < std::ssize(known->tasks); ++id.task) {
      // What runs here is known better than its topic knows it.
      const auto run = view.statuses.find(id) == nullptr ? nullptr : find_or(view.runs, id);
      Status last = run && !run->is_interrupted() ? run->status() : view.statuses.or_unassigned(id);
      last.progress = progress_as_of(std::move(last.progress), last.reported_ms, herder.options().clock.wall_ms());
      Value::Map one = state_json(last, version, restart != nullptr && restart->include_tasks ? restart : nullptr);
      one.insert(one.begin(), Value::Entry{"id", id.task});
      tasks.emplace_back(std::move(one));
    }
  });
  return object({{"name", name}, {"connector", std::move(connector)}, {"tasks", std::move(tasks)}, {"type", type}});
}

// Checks what a request may not do with the worker's or the connector's secrets, and restores the hidden ones.
Result<> accept_submitted(PropertyMap& config, const ConnectorState* stored, const PropertyMap& worker) {
  DOHLE_TRY(check_provider_limits(config, worker));
  if (stored != nullptr) DOHLE_TRY(restore_hidden(keys_of(stored->config), stored->config, config));
  const ConfigErrors errors = check_inherited_settings(config, worker);
  return errors.empty() ? Result<>() : fail(Errc::kInvalidConfig, sentence(errors));
}

bool is_valid_connector_name(const std::string& name) {
  return !trimmed(name).empty() && !name.contains('\t') && log::single_line(name) == name;
}

std::optional<TargetState> target_of(std::string_view text) {
  if (text == "RUNNING") return TargetState::kStarted;
  if (text == "PAUSED") return TargetState::kPaused;
  return text == "STOPPED" ? std::optional(TargetState::kStopped) : std::nullopt;
}

}  // namespace

Result<> RestFace::restore_for_validation(const http::Request& request, PropertyMap& config) {
  const std::string name = find_or(config, "name");
  const auto stored = find(name);
  // Another class may not take the same settings for secrets, and would return them.
  if (!stored || find_or(stored->config, "connector.class") != find_or(config, "connector.class")) return {};
  const security::Rights rights = [&] {
    const auto hold = grants_lock_.enter();
    return access_.rights_of(request);
  }();
  if (rights.role_on(security::kConnectorType, name) != security::Role::kAdministrator) return {};
  return restore_hidden(keys_of(stored->config), stored->config, config);
}

Reply RestFace::list(const http::Request& request) {
  auto connectors = herder_.look([](const Herder::View& view) { return view.configs.connectors(); });
  const security::Rights rights = [&] {
    const auto hold = grants_lock_.enter();
    return access_.rights_of(request);
  }();
  std::erase_if(connectors, [&](const auto& one) { return !rights.may_see(security::kConnectorType, one.first); });
  // Both may be asked for: ?expand=info&expand=status
  const bool with_info = request.query.find("expand=info") != std::string::npos;
  const bool with_status = request.query.find("expand=status") != std::string::npos;
  const auto name_json = [](const auto& one) { return Value(one.first); };
  if (!with_info && !with_status) return {.body = to_vector(connectors, name_json)};
  Value::Map out;
  for (const auto& [name, connector] : connectors) {
    Value::Map one;
    if (with_info) one.push_back({"info", info(name, connector)});
    if (with_status) one.push_back({"status", status_of(herder_, name)});
    out.push_back({name, std::move(one)});
  }
  return {.body = std::move(out)};
}

std::optional<Reply> RestFace::store_config(const std::string& name, PropertyMap config,
                                            std::optional<TargetState> target, const Precondition& precondition) {
  auto before = find(name);
  if (!precondition(before ? &*before : nullptr)) return std::nullopt;
  if (!before && !is_valid_connector_name(name)) {
    return refusal(400, "\"name\" is missing, or has control characters in it");
  }
  if (const auto named = config.try_emplace("name", name); named.first->second != name) {
    return refusal(400, fmt::format("The settings name another connector, {}, than {}", named.first->second, name));
  }
  if (const auto accepted = accept_submitted(config, before ? &*before : nullptr, herder_.options().worker);
      !accepted) {
    return refusal(400, "Connector configuration is invalid: " + accepted.error().message);
  }
  const Plugin* plugin = herder_.options().find_plugin(config["connector.class"]);
  const auto fallback = plugin == nullptr ? std::nullopt : fall_back_to_jar(*plugin, config, herder_.options().look_up);
  const bool is_java = runs_in_java(config, plugin);
  if (!is_java && !allows(*plugin)) return refusal(400, disabled_plugin_text(*plugin));
  if (config["connector.class"].empty()) {
    return refusal(400, fmt::format("connector.class is '{}'; GET /connector-plugins lists the available classes",
                                    config["connector.class"]));
  }
  const auto check_in_jvm = [config, look_up = herder_.options().look_up] { return check_java_connector(config, look_up); };
  const auto errors = is_java ? validator_.run(check_in_jvm) : check(*plugin, config);
  if (!errors) return not_validated(errors.error());
  if (!errors->empty()) {
    std::string advice = is_java ? "" : jar_advice(*plugin, config, herder_.options().look_up);
    if (fallback) advice = ". " + *fallback;
    return refusal(400, fmt::format("Connector configuration is invalid: {}{}", sentence(*errors), advice));
  }
  // Only now, so that the connector can be paused or deleted while its server is silent.
  const ConnectorLocks::Hold lock(locks_, name);
  before = find(name);
  if (!precondition(before ? &*before : nullptr)) return std::nullopt;
  for (const std::string& key : is_java ? std::vector<std::string>() : without_effect(*plugin, config))
    log::warn("connect", "{}: {} has no effect", name, key);
  if (const auto stored = herder_.put_config(name, config, target); !stored)
    return refusal(500, stored.error().message);
  if (fallback) log::warn("connect", "{}: {}", name, *fallback);
  if (is_java && before && before->config == config) {
    // As in Kafka, every update restarts the Connector instance, also one that has failed.
    const auto restarted = herder_.restart({.connector = name, .task = {}});
    if (!restarted) return refusal(500, restarted.error().message);
  }
  const auto after = find(name);
  if (!after) return refusal(409, "The connector " + name + " was deleted meanwhile");
  if (before) return Reply{.body = info(name, *after)};
  return Reply{.status = 201, .body = info(name, *after), .location = "/connectors/" + http::encode_percent(name)};
}

Result<ConnectorCreation> read_creation(const std::string& body) {
  const auto json = parse_json(body);
  if (!json) return fail(Errc::kMalformed, "The body cannot be read: " + json.error().message);
  const auto* members = json->as<Value::Map>();
  if (members == nullptr) return fail(Errc::kMalformed, "The body must be an object with \"name\" and \"config\"");
  for (const auto& [member, value] : *members) {
    const std::string& known = *member.as<std::string>();
    if (known != "name" && known != "config" && known != "initial_state") {
      return fail(Errc::kMalformed,
                  fmt::format("Unknown field \"{}\": expected name, config and initial_state", known));
    }
  }
  std::string name(trimmed(json->text_at("name"), " "));
  auto config = properties_of(json_member(*json, "config"));
  if (!config) return fail(Errc::kMalformed, "\"config\" cannot be read: " + config.error().message);
  std::optional<TargetState> target;
  if (const std::string_view initial = json->text_at("initial_state"); !initial.empty()) {
    target = target_of(ascii_upper(initial));
    if (!target) {
      return fail(Errc::kMalformed,
                  fmt::format("\"initial_state\" is '{}'; expected RUNNING, PAUSED or STOPPED", initial));
    }
  }
  return ConnectorCreation{std::move(name), std::move(*config), target};
}

Reply RestFace::create(const http::Request& request) {
  auto creation = read_creation(request.body);
  if (!creation) return refusal(400, creation.error().message);
  return store_config(creation->name, std::move(creation->config), creation->target,
                      [](const ConnectorState* current) { return current == nullptr; })
      .value_or(refusal(409, "There is a connector " + creation->name + " already"));
}

Reply RestFace::show(const http::Request& request) {
  const auto connector = find(name_of(request));
  return connector ? Reply{.body = info(name_of(request), *connector)} : no_connector(name_of(request));
}

Reply RestFace::remove(const http::Request& request) {
  const ConnectorLocks::Hold lock(locks_, name_of(request));
  if (!find(name_of(request))) return no_connector(name_of(request));
  return outcome_reply(herder_.remove(name_of(request)), 204);
}

Reply RestFace::show_config(const http::Request& request) {
  const auto connector = find(name_of(request));
  return connector ? Reply{.body = config_json(*connector, connector->config)} : no_connector(name_of(request));
}

Reply RestFace::put_config(const http::Request& request) {
  auto config = properties_in(request);
  if (!config) return refusal(400, "The body cannot be read: " + config.error().message);
  return store_config(name_of(request), std::move(*config), std::nullopt, [](const ConnectorState*) { return true; })
      .value_or(Reply{});
}

// Null takes a setting away.
Reply RestFace::patch_config(const http::Request& request) {
  const auto json = parse_json(request.body);
  const auto changes = json ? properties_of(*json) : Result<PropertyMap>(std::unexpected(json.error()));
  // Starts again if another request changed the connector during the validation.
  for (;;) {
    const auto connector = find(name_of(request));
    if (!connector) return no_connector(name_of(request));
    if (!changes) return refusal(400, "The body cannot be read: " + changes.error().message);
    // The secrets that the request omits are kept under the same conditions as those that a PUT sends back hidden.
    PropertyMap config = shown(keys_of(connector->config), connector->config);
    for (const auto& [key, value] : *json->as<Value::Map>()) config.erase(*key.as<std::string>());
    for (const auto& [key, value] : *changes) config[key] = value;
    const auto is_unchanged = [&](const ConnectorState* now) {
      return now != nullptr && now->config == connector->config;
    };
    if (auto reply = store_config(name_of(request), std::move(config), std::nullopt, is_unchanged)) return *reply;
  }
}

Reply RestFace::show_status(const http::Request& request) {
  if (!find(name_of(request))) return no_connector(name_of(request));
  return {.body = status_of(herder_, name_of(request))};
}

Reply RestFace::show_tasks(const http::Request& request) {
  const auto connector = find(name_of(request));
  if (!connector) return no_connector(name_of(request));
  Value::List out;
  for (std::size_t task = 0; task < connector->tasks.size(); ++task) {
    out.emplace_back(object({{"id", object({{"connector", name_of(request)}, {"task", task}})},
                             {"config", config_json(*connector, connector->tasks[task])}}));
  }
  return {.body = std::move(out)};
}

std::expected<std::int32_t, Reply> RestFace::find_task(const http::Request& request) const {
  const auto connector = find(name_of(request));
  if (!connector) return std::unexpected(no_connector(name_of(request)));
  const auto task = parse_number<std::int32_t>(request.parameters.at("task"));
  if (task && *task >= 0 && *task < std::ssize(connector->tasks)) return *task;
  return std::unexpected(
      refusal(404, fmt::format("{} has no task {}", name_of(request), request.parameters.at("task"))));
}

Reply RestFace::show_task_status(const http::Request& request) {
  const auto task = find_task(request);
  if (!task) return task.error();
  const Value status = status_of(herder_, name_of(request));
  const auto* tasks = status.find("tasks")->as<Value::List>();
  if (static_cast<std::size_t>(*task) >= tasks->size()) return refusal(404, "The task no longer exists");
  return {.body = (*tasks)[static_cast<std::size_t>(*task)]};
}

Reply RestFace::restart(const http::Request& request) {
  if (!find(name_of(request))) return no_connector(name_of(request));
  const bool with_tasks = request.find_query("includeTasks") == "true";
  const bool only_failed = request.find_query("onlyFailed") == "true";
  const RestartRequest wanted{name_of(request), std::nullopt, with_tasks, only_failed};
  Value status = status_of(herder_, wanted.connector, &wanted);
  const auto done = herder_.restart(wanted);
  if (!done || (!with_tasks && !only_failed)) return outcome_reply(done, 204);
  return {.status = 202, .body = std::move(status)};
}

Reply RestFace::restart_task(const http::Request& request) {
  const auto task = find_task(request);
  if (!task) return task.error();
  return outcome_reply(herder_.restart({.connector = name_of(request), .task = *task}), 204);
}

Reply RestFace::set_target(const http::Request& request, TargetState target) {
  const ConnectorLocks::Hold lock(locks_, name_of(request));
  if (!find(name_of(request))) return no_connector(name_of(request));
  return outcome_reply(herder_.set_target(name_of(request), target), target == TargetState::kStopped ? 204 : 202);
}

// As with Kafka's workers, there need be no such connector: its topics may be known still.
Reply RestFace::show_topics(const http::Request& request) {
  const auto topics = herder_.look([&](const Herder::View& view) { return view.statuses.topics(name_of(request)); });
  return {.body = object({{name_of(request), object({{"topics", Value::List(topics.begin(), topics.end())}})}})};
}

Reply RestFace::reset_topics(const http::Request& request) {
  herder_.forget_topics(name_of(request));
  return {.status = 202};
}

}  // namespace dohle::connect
