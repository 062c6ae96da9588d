#include <connect/worker.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>
#include <base/property_lists.h>
#include <client/audit_topic.h>
#include <connect/plugins.h>
#include <http/server.h>
#include <runtime/expiry_warnings.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>
#include <runtime/start_all.h>
#include <security/rest_audit.h>
#include <security/rest_security.h>

#include "config/worker_settings.h"
#include "data/json_members.h"
#include "java/java_host.h"
#include "plugins/converter_plugins.h"
#include "plugins/validation.h"
#include "rest/rest_face.h"
#include "runtime/herder.h"
#include "runtime/jar_fallback.h"
#include "state/file_offsets.h"
#include "state/topic_log.h"
#include "worker/java_support.h"
#include "worker/worker_group.h"

namespace dohle::connect {
namespace {

// An abandoned task may use these after its worker is gone.
runtime::FileSystem& process_files() {
  static const auto kFiles = runtime::make_system_files();
  return *kFiles;
}
runtime::Clock& process_clock() {
  static const auto kClock = runtime::make_system_clock();
  return *kClock;
}

std::vector<TaskReport> task_reports(const Herder::View& view) {
  return to_vector(view.runs, [](const auto& entry) -> TaskReport {
    const auto& [id, run] = entry;
    const std::int64_t polls = run->progress().polls;  // first, so that the status is at least as recent
    const Status status = run->status();
    const Value& progress = status.progress;
    return {id.connector, json_integer(progress, "records").value_or(0), json_integer(progress, "lag"),
            status.state == "FAILED" ? status.trace : std::string(progress.text_at("waits_for")),
            std::string(progress.text_at("warning")), polls};
  });
}

class Worker {
 public:
  Worker(runtime::Shards& shards, const WorkerOptions& options, const RestListeners& listeners, JavaSupport& java,
         security::RestAccess access)
      : options_(options),
        java_(java),
        herder_({.worker = options_.settings,
                 .worker_id = listeners.advertised,
                 .files = process_files(),
                 .clock = process_clock(),
                 .make_thread = [&shards](std::string name) { return shards.make_io_thread(std::move(name)); },
                 .look_up = options_.look_up}),
        rest_(herder_, std::move(access)) {
    java_.attach(herder_);
  }

  // Any thread. open() then fails with kCancelled instead of trying again.
  void cancel_open() { is_open_cancelled_ = true; }
  // Both block until the brokers have answered.
  Result<> open() {
    DOHLE_ASSIGN(configs_, open_log("config", herder_.config_listener()));
    DOHLE_ASSIGN(statuses_, open_log("status", herder_.status_listener()));
    DOHLE_ASSIGN(offsets_, open_log("offset", herder_.offset_listener()));
    return {};
  }
  Result<> start() {
    if (options_.is_distributed) {
      DOHLE_ASSIGN(group_, join_workers(herder_));
    }
    for (const auto& [file, config] : options_.connectors) {
      if (const auto added = add(config); !added) return fail(added.error().code, file + ": " + added.error().message);
    }
    for (const std::string& name : options_.removed_connectors) {
      const bool exists = herder_.look([&](const Herder::View& view) { return view.configs.find(name) != nullptr; });
      if (exists) DOHLE_TRY(configs_->write(ConfigState::removal_records(name)));
    }
    // Last, or it would start tasks that belong to other workers, or with the settings of the previous run.
    herder_.start(*configs_, *statuses_, *offsets_);
    return {};
  }
  void stop() {
    herder_.stop();
    java_.close();
    group_.reset();
    configs_.reset();
    statuses_.reset();
    offsets_.reset();
  }
  // Whether the stored settings are those of the command line.
  [[nodiscard]] bool runs_own_connectors() const {
    bool are_equal = true;
    herder_.look([&](const Herder::View& view) {
      for (const auto& [file, config] : options_.connectors) {
        const ConnectorState* stored = view.configs.find(config.at("name"));
        are_equal = are_equal && stored != nullptr && stored->config == config;
      }
    });
    return are_equal;
  }
  [[nodiscard]] const WorkerOptions& options() const { return options_; }
  [[nodiscard]] const Herder& herder() const { return herder_; }
  [[nodiscard]] RestFace& rest() { return rest_; }

 private:
  Result<std::unique_ptr<StateLog>> open_log(const std::string& what, const StateLog::Listener& listener) {
    if (!options_.is_distributed) {
      if (what != "offset") return std::make_unique<MemoryLog>(listener);
      return FileOffsets::open(process_files(), options_.settings.at("offset.storage.file.filename"), listener);
    }
    const Config config(worker_keys(true), options_.settings);
    const PropertyMap configs = settings_of_topic(options_.settings, what);
    const kafka::NewTopic topic{
        .name = config.text(what + ".storage.topic"),
        .partitions = what == "config" ? 1 : static_cast<std::int32_t>(config.number(what + ".storage.partitions")),
        .replication_factor = static_cast<std::int16_t>(config.number(what + ".storage.replication.factor")),
        .configs = {configs.begin(), configs.end()}};
    while (!is_open_cancelled_) {
      auto out = TopicLog::open(options_.settings, topic, herder_.options().make_thread("connect-" + what), listener);
      if (out || !is_worth_another_try(out.error())) return out;
      log::warn("connect", "The worker is waiting for Kafka: {}", out.error().message);
    }
    return fail(Errc::kCancelled, "the worker was stopped during startup");
  }

  // Of the command line. Its database may be away; its task waits for that.
  Result<> add(PropertyMap config) {
    const auto name = config.find("name");
    const auto class_name = config.find("connector.class");
    if (name == config.end()) return fail(Errc::kInvalidConfig, "name is missing");
    if (class_name == config.end()) return fail(Errc::kInvalidConfig, "connector.class is missing");
    if (const ConfigErrors inherited = check_inherited_settings(config, options_.settings); !inherited.empty()) {
      return fail(Errc::kInvalidConfig, sentence(inherited));
    }
    const Plugin* plugin = find_plugin(class_name->second);
    const auto fallback = plugin == nullptr ? std::nullopt : fall_back_to_jar(*plugin, config, options_.look_up);
    if (fallback) log::warn("connect", "{}: {}", name->second, *fallback);
    if (runs_in_java(config, plugin)) {
      const auto found = java_host().find(class_name->second, "connector");
      if (found) return configs_->write({ConfigState::config_record(name->second, config)});
      return fail(Errc::kInvalidConfig, "there is no connector " + class_name->second + ". " + found.error().message);
    }
    const ResolvedConfig resolved(with_default_registry(config, options_.settings), options_.look_up);
    const ConfigErrors errors =
        resolved.errors().empty() ? check_settings(*plugin, resolved.values()) : resolved.errors();
    if (!errors.empty()) {
      return fail(Errc::kInvalidConfig,
                  resolved.concealed(sentence(errors)) + jar_advice(*plugin, config, options_.look_up));
    }
    for (const std::string& key : without_effect(*plugin, config)) {
      log::warn("connect", "{}: {} has no effect", name->second, key);
    }
    return configs_->write({ConfigState::config_record(name->second, config)});
  }

  const WorkerOptions& options_;
  JavaSupport& java_;
  Herder herder_;
  RestFace rest_;
  std::unique_ptr<StateLog> configs_;
  std::unique_ptr<StateLog> statuses_;
  std::unique_ptr<StateLog> offsets_;
  std::shared_ptr<kafka::GroupMember> group_;
  std::atomic<bool> is_open_cancelled_ = false;
};

int complain(const Error& error) {
  std::fprintf(stderr, "dohle: %s\n", error.message.c_str());
  return 1;
}

constexpr std::array kGrantTypes{security::kConnectorType, security::kTopicType, security::kGroupType};

using Servers = std::vector<std::unique_ptr<http::Server>>;

Result<std::vector<std::uint16_t>> listen(runtime::Shard& shard, Worker& worker, const RestListeners& listeners,
                                          const PropertyMap& settings, RestFace::Part part, Servers& out) {
  std::vector<std::uint16_t> ports;
  http::ServerOptions options = listeners.options;
  const bool has_https = std::ranges::any_of(listeners.urls, &http::Url::is_https);
  const security::RestAccess& access = worker.rest().access();
  DOHLE_ASSIGN(options.security,
               security::connect_rest_security({settings, has_https, shard.files(), !access.grants.empty()}));
  if (listeners.needs_login && !listeners.urls.empty() && !options.security.basic) {
    return fail(Errc::kInvalidConfig,
                "rest.advertised.host.name would open the REST API to anyone who can reach this machine; set "
                "rest.password.file, or listeners=http://:8083 to allow that");
  }
  options.security.observer = security::rest_audit(access.audit_log);
  for (const http::Url& url : listeners.urls) {
    const runtime::Endpoint endpoint = url.endpoint();
    out.push_back(std::make_unique<http::Server>(shard, worker.rest().routes(part), options));
    const auto port = out.back()->listen(endpoint, url.is_https);
    if (!port)
      return fail(port.error().code, fmt::format("listeners: {}: {}", endpoint.to_string(), port.error().message));
    log::info("connect", "REST API on {}://{}{}", url.is_https ? "https" : "http",
              runtime::Endpoint{endpoint.host, *port}.to_string(),
              listeners.is_local_only ? ", local connections only; set `listeners` to change that" : "");
    ports.push_back(*port);
  }
  return ports;
}

// Returns the ports of `listeners`. With admin.listeners, only those serve /admin; an empty list turns it off.
Result<std::vector<std::uint16_t>> listen_on_all(runtime::Shard& shard, Worker& worker, const RestListeners& listeners,
                                                 const PropertyMap& settings, Servers& out) {
  using Part = RestFace::Part;
  const auto admin_urls = settings.find("admin.listeners");
  const Part part = admin_urls == settings.end() ? Part::kAll : Part::kWithoutAdmin;
  DOHLE_ASSIGN(auto ports, listen(shard, worker, listeners, settings, part, out));
  if (part == Part::kAll || ports.empty() || list_items(admin_urls->second).empty()) return ports;
  PropertyMap admin = settings;
  std::erase_if(admin, [](const auto& setting) { return setting.first.starts_with("listeners"); });
  for (const auto& [suffix, value] : settings_under(settings, "admin.listeners.")) admin["listeners." + suffix] = value;
  admin["listeners"] = admin_urls->second;
  const auto own = rest_listeners(admin, shard.network().canonical_host_name());
  const auto opened = own ? listen(shard, worker, *own, admin, Part::kOnlyAdmin, out) : fail(own.error());
  if (!opened) return fail(opened.error().code, "admin.listeners: " + opened.error().message);
  return ports;
}

Result<> check_worker(WorkerOptions& options) {
  if (const ConfigErrors errors = check(worker_keys(options.is_distributed), options.settings); !errors.empty()) {
    return fail(Errc::kInvalidConfig, sentence(errors));
  }
  if (!options.is_distributed && options.settings.erase("exactly.once.source.support") > 0) {
    log::warn("connect",
              "exactly.once.source.support has no effect on a standalone worker, which stores offsets in a file");
  }
  for (const ConfigError& error : check_converters(with_default_registry(options.settings, options.settings))) {
    log::warn("connect", "Connectors without a converter of their own will fail: {}", error.why);
  }
  for (const std::string& key : worker_settings_without_effect(options.settings)) {
    log::warn("connect", "{} has no effect here", key);
  }
  return {};
}

// Until the worker is stopped, or has to end.
runtime::Task<Result<>> run_started(runtime::Shard& shard, const Worker& worker, runtime::StopSource& stopped) {
  const WorkerOptions& options = worker.options();
  std::vector<runtime::Task<runtime::Unit>> background;
  if (options.beside_tasks) background.push_back(options.beside_tasks(shard, stopped));
  auto background_end = runtime::start_all(std::move(background));
  Result<> outcome;
  while (options.on_progress && co_await runtime::sleep_for(std::chrono::seconds(1), &stopped)) {
    if (!options.replaced_error.empty() && !worker.runs_own_connectors()) {
      outcome = fail(Errc::kInvalidConfig, options.replaced_error);
      stopped.stop();
      break;
    }
    options.on_progress(worker.herder().look(task_reports));
  }
  co_await stopped.wait();
  static_cast<void>(co_await std::move(background_end));
  co_return outcome;
}

runtime::Task<int> serve_or_stop_all(runtime::Shards& shards, WorkerOptions options, runtime::StopSource& stopped) {
  const int status = co_await serve_worker(shards, std::move(options), stopped);
  stopped.stop();
  co_return status;
}

runtime::Task<int> serve_workers(runtime::Shards& shards, std::vector<WorkerOptions> workers,
                                 runtime::StopSource& stopped) {
  runtime::start_expiry_warnings(shards.at(0));
  auto served = to_vector(workers, [&](auto& one) { return serve_or_stop_all(shards, std::move(one), stopped); });
  co_return std::ranges::max(co_await runtime::start_all(std::move(served)));
}

}  // namespace

runtime::Task<int> serve_worker(runtime::Shards& shards, WorkerOptions options, runtime::StopSource& stopped) {
  runtime::Shard& shard = shards.at(0);
  const auto thread = shards.make_io_thread("connect-start");
  JavaSupport java;
  const auto checked = co_await runtime::run_on(*thread, [&] {
    const auto opened = java.open(shards, process_files(), process_clock(), options);
    return opened ? check_worker(options) : opened;
  });
  if (!checked) co_return complain(checked.error());
  auto listeners = rest_listeners(options.settings, shard.network().canonical_host_name());
  if (!listeners) co_return complain(listeners.error());
  if (!options.has_rest_api) {
    listeners->urls.clear();
    listeners->advertised =
        fmt::format("{}:{}", shard.network().canonical_host_name(), shard.random().below(INT32_MAX));
  }
  const PropertyMap& settings = options.settings;
  auto grants = security::read_grants(settings, kGrantTypes);
  if (!grants) co_return complain(grants.error());
  const auto audit_log = client::open_audit_log(shards, "connect", options.has_rest_api ? settings : PropertyMap(),
                                                std::string(setting_text(settings, "group.id")));
  if (!audit_log) co_return complain(audit_log.error());
  Worker worker(shards, options, *listeners, java, {std::move(*grants), audit_log->get()});
  security::GrantReloader reloader(shards, options.poll_settings, [&worker](const PropertyMap& changed) {
    return worker.rest().reload_grants(changed, kGrantTypes);
  });
  const auto cancellation = stopped.on_stop([&worker] { worker.cancel_open(); });
  Servers servers;
  const auto ports = listen_on_all(shard, worker, *listeners, settings, servers);
  Result<> started = ports ? Result<>() : fail(ports.error());
  if (started && options.is_distributed && options.on_bound) options.on_bound();
  if (started) started = co_await runtime::run_on(*thread, [&] { return worker.open(); });
  if (started && options.before_tasks) started = co_await options.before_tasks(shard);
  if (started) started = co_await runtime::run_on(*thread, [&] { return worker.start(); });
  worker.rest().set_started(started.has_value());
  if (started) {
    log::info("connect", "Kafka Connect started");
    if (options.on_ready) options.on_ready(*ports);
    started = co_await run_started(shard, worker, stopped);
  }
  const bool is_cancelled = !started && stopped.stopped() && started.error().code == Errc::kCancelled;
  const int exit_code = started || is_cancelled ? 0 : complain(started.error());
  worker.rest().stop_validations();
  co_await reloader.stop();
  for (const auto& server : servers) co_await server->stop();
  if (*audit_log) co_await (*audit_log)->stop();
  co_await runtime::run_on(*thread, [&] {
    worker.stop();
    return 0;
  });
  co_return exit_code;
}

int run_workers(std::vector<WorkerOptions> workers, const std::function<void()>& on_bound,
                const std::function<void()>& on_ready) {
  // A start waits for brokers, and has nothing yet to stop cleanly.
  std::size_t starting = workers.size();
  std::size_t unbound = workers.size();
  for (WorkerOptions& options : workers) {
    options.on_bound = [&] {
      if (--unbound == 0) on_bound();
    };
    options.on_ready = [&](const auto& /*ports*/) {
      if (--starting == 0) on_ready();
    };
  }
  runtime::StopSource stopped;
  runtime::LiveShards shards({.on_signal = [&](int) {
    if (starting > 0) std::_Exit(0);
    stopped.stop();
  }});
  return shards.run([&] { return serve_workers(shards, std::move(workers), stopped); });
}

}  // namespace dohle::connect
