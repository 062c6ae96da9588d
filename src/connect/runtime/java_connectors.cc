#include "runtime/java_connectors.h"

#include <atomic>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/ascii.h>
#include <base/backoff.h>
#include <base/crc32c.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <connect/json_text.h>

#include "api/source_identity.h"
#include "config/worker_settings.h"
#include "java/java_host.h"
#include "java/record_codec.h"
#include "runtime/sink_positions.h"

namespace dohle::connect {
namespace {

// In a stored task configuration: the checksum of the connector settings from which it was generated. The checksum
// covers passwords, so it has a name that the REST API hides.
constexpr std::string_view kConfigTokenKey = "dohle.config.token";

std::string config_token(const PropertyMap& connector) {
  return std::to_string(crc32c(as_bytes(to_json(settings_to_json(connector)))));
}

Result<> java_run_outcome(const Value& status) {
  if (const std::string change(status.text_at("source_changed")); !change.empty()) return fail(source_changed(change));
  if (const std::string gap(status.text_at("fatal_gap")); !gap.empty()) return fail(gap_error(gap));
  const std::string trace(status.text_at("trace"));
  if (trace.empty()) return {};
  if (status.text_at("kind") == "fenced") return fail(Errc::kFencedEpoch, trace);
  return fail(status.text_at("kind") == "retriable" ? Errc::kWouldBlock : kPluginException, trace);
}

}  // namespace

const Plugin* plugin_of(const PropertyMap& config) { return find_plugin(setting_text(config, "connector.class")); }

std::string_view type_of(const PropertyMap& config) {
  const Plugin* plugin = plugin_of(config);
  if (plugin == nullptr) return java_host().connector_type(config);
  return plugin->is_source ? "source" : "sink";
}

std::string_view version_of(const PropertyMap& config, std::string_view built_in_version) {
  return runs_in_java(config, plugin_of(config)) ? java_host().connector_version(config) : built_in_version;
}

bool runs_in_java(const PropertyMap& config, const Plugin* built_in) {
  return built_in == nullptr || ascii_lower(setting_text(config, "connector.runtime")) == "java";
}

Result<PropertyMap> java_settings(PropertyMap config, const ResolvedConfig& resolved) {
  if (!resolved.errors().empty()) return fail(Errc::kInvalidConfig, resolved.errors().front().why);
  for (auto& [key, value] : config) {
    if (value.contains("${") || key == "connector.class") value = resolved.values().at(key);
  }
  return config;
}

PropertyMap java_run_config(const PropertyMap& connector, const PropertyMap& task) {
  PropertyMap out = connector;
  if (setting_text(task, kConfigTokenKey) != config_token(connector)) return out;
  for (const auto& [key, value] : task) {
    if (key != kConfigTokenKey) out[std::string(kJavaTaskPrefix) + key] = value;
  }
  return out;
}

Result<> run_in_jvm(const TaskId& id, Value::Map args, const PropertyMap& worker, runtime::Cancellation& interruption,
                    const JvmRunListener& listener) {
  constexpr runtime::Duration kUntilJvmEnds = runtime::Duration::max();
  DOHLE_ASSIGN(const auto jvm, java_host().jvm());
  // "start" cannot be interrupted, because its handle would be lost. It is quick once the JVM is ready.
  DOHLE_TRY(jvm->call("await_ready", {}, kUntilJvmEnds, &interruption));
  args.push_back({"connector", id.connector});
  args.push_back({"task", id.task});
  // As Apache's runtime names it.
  const std::string thread = id.task == StatusState::kConnector
                                 ? "connector-thread-" + id.connector
                                 : fmt::format("task-thread-{}-{}", id.connector, id.task);
  args.push_back({"thread", thread});
  args.push_back({"pause", listener.is_pause_requested()});
  DOHLE_ASSIGN(const Value handle, jvm->call("start", std::move(args), kUntilJvmEnds));
  Result<> outcome;
  while (outcome && !interruption.wait(std::chrono::milliseconds(250))) {
    const Value request = object({{"handle", handle}, {"pause", listener.is_pause_requested()}});
    const auto status = jvm->call("status", request, std::chrono::seconds(90), &interruption);
    // The call alone can fail, or get no response, while another task exhausts the heap.
    if (!status && jvm->is_running()) continue;
    if (status) {
      listener.on_status(*status);
      outcome = java_run_outcome(*status);
    } else if (jvm->crashed_thread() == thread) {
      outcome = fail(kPluginException, "The plug-in has crashed in native code. " + status.error().message);
    } else {
      return fail(status.error());
    }
  }
  if (!outcome && listener.on_failure(outcome.error())) {
    while (!interruption.wait(std::chrono::hours(1))) {
    }
  }
  // Apache's worker abandons a task after the same setting.
  static_cast<void>(
      jvm->call("stop", handle, runtime::Duration(task_shutdown_timeout(worker)) + std::chrono::seconds(5)));
  return outcome;
}

void wait_while_suspended(JvmSuspects& suspects, const JvmSuspects::Member& member, runtime::Cancellation& interruption,
                          const std::function<void(const std::string& note)>& on_suspension) {
  if (interruption.is_cancelled() || !suspects.is_suspended(member)) return;
  on_suspension(
      ". The JVM keeps dying, so this connector is suspended to find the cause. It restarts if the JVM also dies "
      "without it, or if you restart it with includeTasks=true");
  while (suspects.is_suspended(member) && !interruption.wait(std::chrono::seconds(1))) {
  }
}

struct JavaConnectors::Instance {
  void run(const TaskServices& services) {
    JvmSuspects& suspects = *services.jvm_suspects;
    const auto member = suspects.join(name);
    for (; !interruption.is_cancelled(); ++failures) {
      const std::uint64_t jvm = Jvm::deaths();
      suspects.note_start(*member, jvm);
      const ResolvedConfig resolved(config, services.look_up);
      const Result<> outcome = run_once(resolved, services.worker);
      if (interruption.is_cancelled()) break;
      if (Jvm::deaths() != jvm) suspects.note_death(jvm, services.clock.now());
      const std::string trace = resolved.concealed(outcome.error().message);
      set_failed(trace);
      if (interruption.wait(exponential_backoff(std::chrono::seconds(1), std::chrono::seconds(60), failures))) break;
      wait_while_suspended(suspects, *member, interruption, [&](const std::string& note) { set_failed(trace + note); });
    }
    has_ended = true;
  }

  Result<> run_once(const ResolvedConfig& resolved, const PropertyMap& worker) {
    DOHLE_ASSIGN(const PropertyMap settings, java_settings(config, resolved));
    DOHLE_TRY(java_host().find(setting_text(settings, "connector.class"), "connector", &interruption));
    Value::Map args{{"config", settings_to_json(settings)}, {"stored_config", settings_to_json(config)}};
    const std::int64_t max_restarts = setting_integer(setting_text(settings, "task.restart.max")).value_or(0);
    const auto on_failure = [&](const Error& failure) {
      set_failed(resolved.concealed(failure.message));
      stays_failed = failure.code == kPluginException && ++exceptions > max_restarts;
      return stays_failed.load();
    };
    const auto on_status = [&](const Value& report) {
      store_tasks(json_member(report, "tasks"));
      const std::string error(report.text_at("tasks_error"));
      if (!error.empty()) set_failed(resolved.concealed(error));
    };
    return run_in_jvm({name, StatusState::kConnector}, std::move(args), worker, interruption,
                      {.on_status = on_status, .on_failure = on_failure, .is_pause_requested = [] { return false; }});
  }

  void store_tasks(const Value& generated) {
    if (generated.is_null()) return;
    failures = 0;
    const auto hold = monitor.enter();
    status = {"RUNNING", {}, {}};
    tasks.emplace();
    for (const Value& task : json_items(generated)) {
      tasks->emplace_back(settings_from_json(task))[std::string(kConfigTokenKey)] = config_token(config);
    }
    if (tasks->size() < 2) return;
    PropertyMap tokens;
    for (const PropertyMap& task : *tasks) tokens.emplace(std::to_string(tokens.size()), config_token(task));
    for (PropertyMap& task : *tasks) task[std::string(kTasksTokenKey)] = config_token(tokens);
  }

  void set_failed(std::string trace) {
    const auto hold = monitor.enter();
    if (trace != status.trace) log::error("connect", "Connector {} has failed: {}", name, trace);
    status = {"FAILED", std::move(trace), {}};
  }

  std::string name;
  PropertyMap config;
  std::int64_t failures = 0;    // in a row, of any kind
  std::int64_t exceptions = 0;  // of the plug-in
  runtime::Cancellation interruption;
  std::atomic<bool> has_ended = false;
  std::atomic<bool> stays_failed = false;
  runtime::Monitor monitor;  // guards the next two
  Status status{"UNASSIGNED", {}, {}};
  std::optional<std::vector<PropertyMap>> tasks;
  std::unique_ptr<runtime::IoThread> thread;
};

JavaConnectors::JavaConnectors(const TaskServices& services) : services_(services) {}
JavaConnectors::~JavaConnectors() { update({}); }

void JavaConnectors::update(const std::map<std::string, PropertyMap>& wanted) {
  std::erase_if(instances_, [](const auto& entry) { return entry.second->has_ended.load(); });
  for (const auto& [name, instance] : instances_) {
    if (!wanted.contains(name) || wanted.at(name) != instance->config) instance->interruption.cancel();
  }
  for (const auto& [name, config] : wanted) {
    if (instances_.contains(name)) continue;
    Instance& instance = *instances_.emplace(name, std::make_unique<Instance>()).first->second;
    instance.name = name;
    instance.config = config;
    instance.thread = services_.make_thread(name);
    instance.thread->post([this, &instance] { instance.run(services_); });
  }
}

void JavaConnectors::restart(const RestartRequest& request) {
  if (!instances_.contains(request.connector) || request.task) return;
  if (request.only_failed && status(request.connector).state != "FAILED") return;
  instances_.at(request.connector)->interruption.cancel();
}

std::optional<std::vector<PropertyMap>> JavaConnectors::tasks(const std::string& name,
                                                              const PropertyMap& config) const {
  const auto at = instances_.find(name);
  if (at == instances_.end() || at->second->config != config) return std::nullopt;
  const auto hold = at->second->monitor.enter();
  return at->second->tasks;
}

bool JavaConnectors::stays_failed(const std::string& name, const PropertyMap& config) const {
  const auto at = instances_.find(name);
  return at != instances_.end() && at->second->stays_failed && at->second->config == config &&
         !at->second->interruption.is_cancelled();
}

Status JavaConnectors::status(const std::string& name) const {
  const auto at = instances_.find(name);
  if (at == instances_.end()) return {"UNASSIGNED", {}, {}};
  const auto hold = at->second->monitor.enter();
  return at->second->status;
}

}  // namespace dohle::connect
