#include "runtime/herder.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include <base/log.h>
#include <base/property_lists.h>
#include <connect/plugins.h>

#include "config/worker_settings.h"
#include "java/java_host.h"
#include "runtime/abandoned_threads.h"

namespace dohle::connect {

namespace {

constexpr runtime::Duration kBetweenProgress = std::chrono::seconds(5);

// The configurations of a connector's tasks. If its references cannot be resolved there is at least one, which reports
// why.
std::vector<PropertyMap> task_configs(const ConnectorState& connector, const HerderOptions& options) {
  const Plugin* plugin = options.find_plugin(setting_text(connector.config, "connector.class"));
  if (plugin == nullptr || connector.target == TargetState::kStopped) return {};
  const ResolvedConfig resolved(connector.config, options.look_up);
  if (!resolved.errors().empty()) {
    return std::vector<PropertyMap>(std::max<std::size_t>(1, connector.tasks.size()), connector.config);
  }
  const Config config(all_keys(*plugin), resolved.values());
  const auto most = static_cast<std::size_t>(std::max<std::int64_t>(1, config.number("tasks.max")));
  return std::vector<PropertyMap>(plugin->tasks(config, most), connector.config);
}

// Aborts the open transactions of a connector's tasks on all workers. The tasks fail at their next record. Blocks.
Result<> shut_out_tasks(const PropertyMap& worker, const std::string& connector, std::size_t tasks) {
  constexpr auto kLongest = std::chrono::seconds(30);
  for (std::size_t task = 0; task < tasks; ++task) {
    kafka::Settings settings = client_settings(worker, "producer");
    settings["transactional.id"] = transactional_id(worker, connector, static_cast<std::int32_t>(task));
    DOHLE_ASSIGN(auto producer, open_client<kafka::Producer>(settings));
    // Whoever comes last with an id is the only one who may use it.
    DOHLE_TRY(to_result(producer.init_transactions().get(kLongest)));
  }
  return {};
}

}  // namespace

Herder::Herder(HerderOptions options)
    : services_{std::move(options)}, shutdown_timeout_(task_shutdown_timeout(services_.worker)) {
  services_.worker_sensors = &sensors_;
  services_.uses_topic = [this](const TaskId& id, const std::string& topic) {
    if (locked([&] { return statuses_.topics(id.connector).contains(topic); })) return;
    statuses_log_->write_soon(StatusState::topic_record(id, topic, services_.clock.wall_ms()));
  };
  services_.inherited_topics = [this](const std::string& connector) {
    return locked([&] { return statuses_.inherited_topics(connector); });
  };
  services_.replace_config = [this](const std::string& name, const PropertyMap& expected, const PropertyMap& config) {
    const auto is_current = [&] { return configs_.find(name) != nullptr && configs_.find(name)->config == expected; };
    return locked(is_current) ? put_config(name, config, std::nullopt) : Result<>();
  };
}

StateLog::Listener Herder::config_listener() {
  return [this](const StateRecord& record) {
    const auto hold = monitor_.enter();
    const auto restart = configs_.apply(record);
    if (restart && thread_) apply_restart(*restart);  // those of before the start are done with
    const auto logger = thread_ ? ConfigState::logger_change(record) : std::nullopt;
    const auto level = logger ? read_level(logger->level) : std::nullopt;
    if (level) loggers_.set(logger->logger, *level, services_.clock.wall_ms());
    notify();
  };
}
StateLog::Listener Herder::status_listener() {
  return [this](const StateRecord& record) { locked([&] { statuses_.apply(record); }); };
}
StateLog::Listener Herder::offset_listener() {
  return [this](const StateRecord& record) { services_.offsets->apply(record); };
}

void Herder::start(StateLog& configs, StateLog& statuses, StateLog& offsets) {
  configs_log_ = &configs;
  statuses_log_ = &statuses;
  services_.offsets_log = &offsets;
  auto thread = services_.make_thread("connect-herder");
  const auto hold = monitor_.enter();
  thread_ = std::move(thread);
  changed_ = true;
  thread_->post([this] { work(); });
}

void Herder::stop() {
  std::unique_ptr<runtime::IoThread> thread;
  {
    const auto hold = monitor_.enter();
    stopping_ = true;
    notify();
    thread = std::move(thread_);
  }
  thread.reset();  // waits
}

void Herder::notify() {
  changed_ = true;
  monitor_.notify();
}

void Herder::work() {
  constexpr runtime::Duration kAtLeast = std::chrono::seconds(1);
  constexpr runtime::Duration kWhileStopping = std::chrono::milliseconds(100);
  for (;;) {
    const bool leads = locked([&] { return work_.leads && !stopping_; });
    update_java_connectors();
    if (leads) write_tasks();
    const std::set<TaskId> wanted = wanted_tasks();
    end_tasks(wanted);
    start_tasks(wanted);
    write_statuses();
    const bool is_stopping_tasks = !stopping_tasks().empty();
    const auto hold = monitor_.enter();
    if (stopping_ && runs_.empty() && java_connectors_.empty()) return;
    if (!changed_) static_cast<void>(monitor_.wait(is_stopping_tasks ? kWhileStopping : kAtLeast));
    changed_ = false;
  }
}

bool Herder::is_java(const ConnectorState& connector) const {
  return runs_in_java(connector.config, services_.find_plugin(setting_text(connector.config, "connector.class")));
}

bool Herder::has_java_instance(const std::string& name, const ConnectorState& connector) const {
  if (connector.target == TargetState::kPaused) return java_connectors_.stays_failed(name, connector.config);
  return connector.target == TargetState::kStarted && is_java(connector);
}

PropertyMap Herder::run_config(const ConnectorState& connector, std::int32_t task) const {
  const PropertyMap& stored = connector.tasks[static_cast<std::size_t>(task)];
  return is_java(connector) ? java_run_config(connector.config, stored) : stored;
}

void Herder::update_java_connectors() {
  java_host().stop_idle_jvm();
  std::map<std::string, PropertyMap> wanted;
  const auto hold = monitor_.enter();
  for (const auto& [name, connector] : configs_.connectors()) {
    if (work_.leads && !stopping_ && has_java_instance(name, connector)) wanted.emplace(name, connector.config);
  }
  java_connectors_.update(wanted);
}

void Herder::write_tasks() {
  struct Change {
    std::vector<PropertyMap> tasks;
    std::size_t older = 0;  // of a source whose tasks have transactions
  };
  std::map<std::string, Change> others;
  {
    const auto hold = monitor_.enter();
    const bool exactly_once = has_exactly_once_sources(services_.worker);
    for (const auto& [name, connector] : configs_.connectors()) {
      auto tasks = is_java(connector) && connector.target != TargetState::kStopped
                       ? java_connectors_.tasks(name, connector.config).value_or(connector.tasks)
                       : task_configs(connector, services_);
      if (tasks == connector.tasks) continue;
      const bool has_transactions = exactly_once && type_of(connector.config) == "source";
      others.emplace(name, Change{std::move(tasks), has_transactions ? connector.tasks.size() : 0});
    }
  }
  for (const auto& [name, change] : others) {
    // Work may go from one task to another: none of before may write after the first one of now has begun.
    if (const auto done = shut_out_tasks(services_.worker, name, change.older); !done) {
      log::warn("connect", "Failed to fence zombie tasks of {}: {}", name, done.error().message);
      continue;
    }
    if (const auto written = configs_log_->write(ConfigState::task_records(name, change.tasks)); !written) {
      log::warn("connect", "The tasks of {} cannot be stored: {}", name, written.error().message);
    }
  }
  if (!others.empty() && new_tasks_) new_tasks_();
}

std::set<TaskId> Herder::wanted_tasks() const {
  const auto hold = monitor_.enter();
  std::set<TaskId> out = configs_.tasks();
  std::erase_if(out, [this](const TaskId& id) {
    if (stopping_ || !is_mine(id)) return true;
    const ConnectorState& connector = *configs_.find(id.connector);
    return connector.target == TargetState::kPaused ? !is_java(connector) : connector.target != TargetState::kStarted;
  });
  return out;
}

std::vector<std::shared_ptr<TaskRun>> Herder::stopping_tasks() const {
  std::vector<std::shared_ptr<TaskRun>> out;
  const auto hold = monitor_.enter();
  for (const auto& [id, run] : runs_) {
    if (run->is_interrupted()) out.push_back(run);
  }
  return out;
}

void Herder::update_task(TaskRun& run, const ConnectorState& connector, std::int32_t task) const {
  const PropertyMap config = run_config(connector, task);
  const bool is_paused = connector.target == TargetState::kPaused;
  if (run.config() == config) return run.request_pause(is_paused);
  // As in Kafka, a Java task keeps its old settings until the connector has generated new ones. It does not resume
  // with them.
  const bool awaits_config = run.is_java() && is_java(connector) && config == connector.config;
  if (!awaits_config) return run.interrupt();
  if (is_paused) run.request_pause(true);
}

void Herder::end_tasks(const std::set<TaskId>& wanted) {
  for (const auto& run : stopping_tasks()) run->enforce_stop(shutdown_timeout_);
  std::vector<std::shared_ptr<TaskRun>> ended;
  bool others_may_go_on = false;
  const auto take_if_ended = [&](const auto& entry) {
    const auto& [id, run] = entry;
    // The connector may have changed since `wanted` was computed.
    const ConnectorState* connector = configs_.find(id.connector);
    if (wanted.contains(id) && connector != nullptr && connector->tasks.size() == run->tasks()) {
      update_task(*run, *connector, id.task);
    } else {
      run->interrupt();
    }
    if (!run->has_ended() && !run->is_abandoned()) return false;
    others_may_go_on = others_may_go_on || (!stopping_ && !is_mine(id));
    ended.push_back(run);
    return true;
  };
  locked([&] { std::erase_if(runs_, take_if_ended); });
  for (const auto& run : ended) {
    if (!run->has_ended()) keep_abandoned_thread(run, [task = run.get()] { return task->has_ended(); });
  }
  release_abandoned_threads();
  ended.clear();  // which waits for their threads, and those for the lock
  if (others_may_go_on && new_tasks_) new_tasks_();
}

void Herder::start_tasks(const std::set<TaskId>& wanted) {
  for (const TaskId& id : wanted) {
    std::size_t tasks = 0;
    PropertyMap config;
    std::optional<std::string> failure;
    bool pause = false;
    {
      const auto hold = monitor_.enter();
      const ConnectorState* connector = configs_.find(id.connector);
      // One that is to end yet is waited for.
      if (runs_.contains(id) || connector == nullptr || id.task >= std::ssize(connector->tasks)) continue;
      tasks = connector->tasks.size();
      config = run_config(*connector, id.task);
      pause = connector->target == TargetState::kPaused;
      const Status* last = statuses_.find(id);
      if (last != nullptr && (last->state == "FAILED" || last->state == "RESTARTING")) failure = last->trace;
    }
    const auto changed = [this] { locked([this] { notify(); }); };
    auto run = std::make_shared<TaskRun>(id, tasks, std::move(config), services_, std::move(failure), changed, pause);
    const auto hold = monitor_.enter();
    runs_.emplace(id, std::move(run));
  }
}

std::map<TaskId, std::optional<Status>> Herder::wanted_statuses() const {
  std::map<TaskId, std::optional<Status>> out;
  for (const auto& [id, run] : runs_) {
    if (configs_.find(id.connector) == nullptr) continue;  // it is ending
    out.emplace(id, run->status());
  }
  for (const auto& [name, connector] : configs_.connectors()) {
    const std::string state =
        connector.target == TargetState::kStarted ? "RUNNING" : std::string(to_string(connector.target));
    Status own{state, {}, {}};
    if (has_java_instance(name, connector)) own = java_connectors_.status(name);
    own.worker_id = services_.worker_id;
    if (work_.leads) out.emplace(TaskId{name, StatusState::kConnector}, std::move(own));
    for (std::size_t task = 0; connector.target == TargetState::kPaused && task < connector.tasks.size(); ++task) {
      const TaskId id{name, static_cast<std::int32_t>(task)};
      if (is_mine(id) && !is_java(connector)) out.insert_or_assign(id, Status{"PAUSED", {}, services_.worker_id});
    }
    for (const auto& [id, status] : statuses_.all(name)) {
      if (work_.leads && id.task >= static_cast<std::int32_t>(connector.tasks.size()))
        out.insert_or_assign(id, std::nullopt);
    }
  }
  return out;
}

void Herder::write_statuses() {
  std::vector<StateRecord> records;
  {
    const auto hold = monitor_.enter();
    const auto now = services_.clock.now();
    const bool tells_progress = now - last_progress_ >= kBetweenProgress;
    if (tells_progress) last_progress_ = now;
    const auto statuses = wanted_statuses();
    sensors_.observe(statuses);
    for (const auto& [id, status] : statuses) {
      const Status* known = statuses_.find(id);
      const auto has_same_progress = [&] {
        return known->progress == status->progress &&
               std::abs(status->reported_ms - std::max<std::int64_t>(known->reported_ms, 0)) < kStatusRefreshMs;
      };
      const bool is_same = !status ? known == nullptr
                                   : known != nullptr && known->says_same(*status) &&
                                         (!tells_progress || has_same_progress());
      if (!is_same) records.push_back(StatusState::record(id, status));
    }
  }
  for (StateRecord& record : records) statuses_log_->write_soon(std::move(record));
}

void Herder::set_work(Work work) {
  const auto hold = monitor_.enter();
  work_ = std::move(work);
  notify();
}

std::set<TaskId> Herder::running() const {
  std::set<TaskId> out;
  const auto hold = monitor_.enter();
  for (const auto& [id, run] : runs_) out.insert(id);
  return out;
}

Result<> Herder::put_config(const std::string& connector, const PropertyMap& config,
                            std::optional<TargetState> target) {
  std::vector<StateRecord> records;
  if (target) records.push_back(ConfigState::target_record(connector, *target));
  records.push_back(ConfigState::config_record(connector, config));
  return configs_log_->write(std::move(records));
}

Result<> Herder::set_target(const std::string& connector, TargetState target) {
  return configs_log_->write({ConfigState::target_record(connector, target)});
}

Result<> Herder::remove(const std::string& connector) {
  const auto gone = locked([&] { return statuses_.all(connector); });
  DOHLE_TRY(configs_log_->write(ConfigState::removal_records(connector)));
  for (const auto& [id, status] : gone) statuses_log_->write_soon(StatusState::record(id, std::nullopt));
  forget_topics(connector);
  return {};
}

Result<> Herder::restart(const RestartRequest& request) {
  return configs_log_->write({ConfigState::restart_record(request)});
}

// Under the lock. What is interrupted and still wanted is started again.
void Herder::apply_restart(const RestartRequest& request) {
  java_connectors_.restart(request);
  for (const auto& [id, run] : runs_) {
    const bool is_meant =
        id.connector == request.connector && (request.task ? id.task == *request.task : request.include_tasks);
    if (is_meant && (!request.only_failed || run->status().state == "FAILED")) run->interrupt();
  }
}

Result<> Herder::put_offsets(const std::string& connector, const std::vector<std::pair<Value, Value>>& offsets) {
  const auto to_record = [&](const auto& one) { return services_.offsets->record(connector, one.first, one.second); };
  return services_.offsets_log->write(to_vector(offsets, to_record));
}

void Herder::forget_topics(const std::string& connector) {
  const auto topics = locked([&] { return statuses_.topics(connector); });
  for (const std::string& topic : topics) statuses_log_->write_soon(StatusState::topic_removal(connector, topic));
}

Result<> Herder::put_logger(const LoggerChange& change) {
  return configs_log_->write({ConfigState::logger_record(change)});
}

Result<> Herder::check_health(std::chrono::milliseconds at_most) {
  const Result<> read = configs_log_->catch_up(at_most);
  if (!read) return fail(Errc::kTimedOut, "Kafka is not responding: " + read.error().message);
  const auto hold = monitor_.enter();
  return membership_;
}

void Herder::set_membership(Result<> membership) {
  const auto hold = monitor_.enter();
  membership_ = std::move(membership);
}

}  // namespace dohle::connect
