#include "runtime/task_run.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/backoff.h>
#include <base/log.h>
#include <base/prometheus.h>
#include <connect/plugins.h>

#include "api/source_identity.h"
#include "plugins/converter_plugins.h"
#include "runtime/jar_fallback.h"
#include "runtime/java_connectors.h"
#include "runtime/java_task_run.h"
#include "runtime/sink_run.h"
#include "runtime/source_run.h"

namespace dohle::connect {
namespace {

constexpr std::chrono::milliseconds kFirstPause = std::chrono::seconds(1);
// Another task writes instead of this one, which will hear of that soon.
constexpr runtime::Duration kLongestNews = std::chrono::seconds(15);
constexpr runtime::Duration kCancelInterval = std::chrono::seconds(1);
// After such a run, the delay that follows a death of the JVM is kFirstPause again.
constexpr runtime::Duration kStableJvmRun = std::chrono::hours(24);

}  // namespace

TaskRun::TaskRun(TaskId id, std::size_t tasks, PropertyMap config, TaskServices services, std::optional<std::string> failure, std::function<void()> changed,
                 bool pause)
    : id_(std::move(id)),
      tasks_(tasks),
      config_(std::move(config)),
      services_(std::move(services)),
      plugin_(services_.find_plugin(config_["connector.class"])),
      sensors_(services_.clock,
               prometheus::label_text({{"connector", id_.connector}, {"task", std::to_string(id_.task)}})),
      changed_(std::move(changed)),
      gate_(services_.clock),
      is_pause_requested_(pause),
      thread_(services_.make_thread(fmt::format("{}-{}", id_.connector, id_.task))) {
  if (plugin_ != nullptr) settings_ = Config(all_keys(*plugin_), config_);
  status_ = {failure ? "RESTARTING" : "RUNNING", failure.value_or(""), services_.worker_id};
  if (failure) progress_.health.inherit_failure();
  sensors_.declare({Sensor::kBatchSize, Sensor::kRecordErrors, Sensor::kSkipped, Sensor::kLogged, Sensor::kRetries,
                    Sensor::kLetters, Sensor::kFailedLetters});
  thread_->post([this] { work(); });
}

TaskRun::~TaskRun() {
  interrupt();
  thread_.reset();
}

bool TaskRun::is_java() const { return runs_in_java(config_, plugin_); }

void TaskRun::enforce_stop(runtime::Duration timeout) {
  const runtime::MonotonicTime now = services_.clock.now();
  if (!stop_start_) stop_start_ = now;
  const auto call_start = gate_.call_start();
  if (!call_start) return;  // the runtime's own waits are bounded
  const runtime::Duration blocked = now - std::max(*call_start, *stop_start_);
  if (blocked >= timeout / 2 && now >= next_cancel_) {
    next_cancel_ = now + kCancelInterval;
    if (!cancel_thread_) cancel_thread_ = services_.make_thread("connect-cancel");
    cancel_thread_->post([this] { gate_.cancel(); });
  }
  if (blocked >= timeout && gate_.abandon(*call_start)) {
    log::error("connect", "Task {} of {} did not stop within task.shutdown.graceful.timeout.ms; abandoning it",
               id_.task, id_.connector);
  }
}

void TaskRun::work() {
  std::int64_t failures = 0;
  std::int64_t lost_jvms = 0;
  JvmSuspects& suspects = *services_.jvm_suspects;
  const auto member = suspects.join(id_.connector);
  while (!interruption_.is_cancelled()) {
    set_running();
    const std::uint64_t before = progress().records;
    has_advanced_ = false;
    const std::uint64_t jvm_deaths = Jvm::deaths();
    const runtime::MonotonicTime start = services_.clock.now();
    // A built-in task that has lost a JVM uses a Java converter or transform.
    if (is_java() || lost_jvms > 0) suspects.note_start(*member, jvm_deaths);
    Result<> ended = work_once();
    if (!ended && ended.error().code == Errc::kInvalidConfig && !is_java()) {
      ended.error().message += jar_advice(*plugin_, config_, services_.look_up);
    }
    const bool is_shut_out = !ended && ended.error().code == Errc::kFencedEpoch;
    if (interruption_.is_cancelled() || (is_shut_out && interruption_.wait(kLongestNews))) break;
    const std::string why = ended ? "it stopped unexpectedly" : resolved_.concealed(ended.error().message);
    if (has_advanced_ && progress().records != before) failures = 0;
    if (!ended && ended.error().code == Errc::kMalformed) sensors_.record(Sensor::kRecordErrors, 1);
    if (!ended && ended.error().code == kSourceChanged) may_restart_ = false;
    // An expired transaction also fences a task, and would expire again after each repeated snapshot.
    if (is_shut_out && is_java() && !has_explicit_restarts(config_)) may_restart_ = false;
    // The death of the shared JVM is not this task's failure.
    const bool has_lost_jvm = !ended && ended.error().code == Errc::kCancelled && Jvm::deaths() != jvm_deaths;
    if (services_.clock.now() - start > kStableJvmRun) lost_jvms = 0;
    if (has_lost_jvm) {
      ++lost_jvms;
      suspects.note_death(jvm_deaths, services_.clock.now());
    }
    const std::int64_t max_restarts = settings_.number("task.restart.max");
    const bool goes_on = may_restart_ && (has_lost_jvm || ++failures <= max_restarts);
    const std::chrono::milliseconds max_pause(settings_.number("task.restart.delay.max.ms"));
    const std::chrono::milliseconds pause =
        exponential_backoff(kFirstPause, max_pause, (has_lost_jvm ? lost_jvms : failures) - 1);
    const std::string attempt = has_lost_jvm ? "" : fmt::format(" {} of {}", failures, max_restarts);
    const double pause_s = std::chrono::duration<double>(pause).count();
    set_failed(goes_on ? fmt::format("{}. Automatic restart{}, after a delay of {:g} s", why, attempt, pause_s) : why);
    while (!interruption_.wait(goes_on ? pause : std::chrono::hours(1)) && !goes_on) {
    }
    wait_while_suspended(suspects, *member, interruption_, [&](const std::string& note) { set_failed(why + note); });
  }
  ended_ = true;
  if (!is_abandoned()) changed_();
}

Result<> TaskRun::work_once() {
  if (is_java()) return JavaTaskRun(*this).run();
  DOHLE_TRY(hand_over_to_jar());
  resolved_ = ResolvedConfig(config_, services_.look_up);
  ConfigErrors errors = resolved_.errors();
  if (errors.empty()) errors = check(all_keys(*plugin_), resolved_.values());
  if (!errors.empty()) return fail(Errc::kInvalidConfig, errors.front().why);
  settings_ = Config(all_keys(*plugin_), resolved_.values());
  if (plugin_->permit != nullptr) errors = plugin_->permit(services_.worker, settings_);
  if (!errors.empty()) return fail(Errc::kInvalidConfig, errors.front().why);
  const std::chrono::milliseconds stall_timeout(settings_.number("task.stall.timeout.ms"));
  report([&](Progress& progress) { progress.health.set_stall_timeout(stall_timeout); });
  return plugin_->is_source ? SourceRun(*this).run() : SinkRun(*this).run();
}

Result<> TaskRun::hand_over_to_jar() {
  PropertyMap config = config_;
  const auto reason = fall_back_to_jar(*plugin_, config, services_.look_up, &interruption_);
  if (!reason) return {};
  log::warn("connect", "{}: {}", id_.connector, *reason);
  DOHLE_TRY(services_.replace_config(id_.connector, config_, config));
  static_cast<void>(interruption_.wait(kLongestNews));  // the herder replaces this task
  return fail(Errc::kUnsupported, *reason);
}

void TaskRun::count_start(const Result<>& opened) {
  if (interruption_.is_cancelled()) return;
  services_.worker_sensors->record(opened ? Sensor::kTaskStarts : Sensor::kTaskStartFailures, 1);
}

void TaskRun::set_running() {
  {
    const auto hold = monitor_.enter();
    status_.state = progress_.health.is_failing() ? "RESTARTING" : "RUNNING";
    if (!progress_.health.is_failing()) status_.trace.clear();
  }
  changed_();
}

void TaskRun::set_failed(std::string trace) {
  log::error("connect", "Task {} of {} has failed: {}", id_.task, id_.connector, trace);
  is_paused_ = false;
  {
    const auto hold = monitor_.enter();
    status_.state = "FAILED";
    status_.trace = std::move(trace);
    progress_.health.note_failure();
    progress_.last_failure = services_.clock.now();
  }
  changed_();
}

Status TaskRun::status() {
  if (is_paused_) return {"PAUSED", {}, services_.worker_id};
  const auto hold = monitor_.enter();
  Status out = status_;
  out.reported_ms = services_.clock.wall_ms();
  out.progress = progress_json(progress_, services_.clock.now(), out.reported_ms);
  return out;
}

Progress TaskRun::progress() {
  const auto hold = monitor_.enter();
  return progress_;
}

void TaskRun::report(const std::function<void(Progress&)>& change) {
  const auto hold = monitor_.enter();
  change(progress_);
  if (!progress_.trouble.empty()) progress_.trouble = resolved_.concealed(std::move(progress_.trouble));
}

void TaskRun::report_health(SourceHealth health, bool may_fail_again) {
  for (std::string* text : {&health.warning, &health.unknown_because, &health.incomplete_because}) {
    if (!text->empty()) *text = resolved_.concealed(std::move(*text));
  }
  bool has_recovered = false;
  report([&](Progress& progress) {
    const bool was_failing = progress.health.is_failing();
    progress.health.observe(health, services_.clock.now(), may_fail_again);
    has_recovered = was_failing && !progress.health.is_failing();
    progress.warning = std::move(health.warning);
    progress.trouble = std::move(health.trouble);
  });
  if (!has_recovered || is_abandoned()) return;
  failed_offsets_.clear();
  set_running();
}

void TaskRun::report_done(std::size_t records) {
  if (records == 0) return;
  report([&](Progress& progress) {
    progress.records += records;
    progress.health.note_delivered();
    progress.recent_records.add(records, services_.clock.now());
    progress.last_record_ms = services_.clock.wall_ms();
  });
}

void TaskRun::pass_over(std::string_view what, const Error& why) {
  report([&](Progress& progress) { progress.note_skipped(1, services_.clock.now()); });
  sensors_.record(Sensor::kRecordErrors, 1);
  sensors_.record(Sensor::kSkipped, 1);
  if (!settings_.flag("errors.log.enable")) return;
  sensors_.record(Sensor::kLogged, 1);
  const bool with_place = settings_.flag("errors.log.include.messages");
  log::error("connect", "Task {} of {} skips {}: {}", id_.task, id_.connector, with_place ? what : "a record",
             resolved_.concealed(why.message));
}

Result<NamedConverter> TaskRun::converter(const std::string& key) const {
  const PropertyMap& owner = settings_.text(key).empty() ? services_.worker : resolved_.values();
  if (!owner.contains(key) && key != "header.converter") return fail(Errc::kInvalidConfig, key + " is missing");
  const std::string class_name = owner.contains(key) ? owner.at(key) : std::string(kSimpleHeaderConverter);
  DOHLE_ASSIGN(auto made, make_converter_for(key, class_name, with_default_registry(owner, services_.worker)));
  return NamedConverter{class_name, std::move(made)};
}

Result<Pipeline> TaskRun::open_pipeline() {
  Pipeline out;
  DOHLE_ASSIGN(out.key, converter("key.converter"));
  DOHLE_ASSIGN(out.value, converter("value.converter"));
  DOHLE_ASSIGN(out.header, converter("header.converter"));
  DOHLE_ASSIGN(out.transforms, TransformChain::make(resolved_.values()));
  const std::string& topic = settings_.text("errors.deadletterqueue.topic.name");
  out.has_dead_letters = !topic.empty() && settings_.is("errors.tolerance", "all");
  if (!out.has_dead_letters) return out;
  const std::int64_t replicas = settings_.number("errors.deadletterqueue.topic.replication.factor");
  const kafka::NewTopic dlq{.name = topic, .partitions = 1, .replication_factor = static_cast<std::int16_t>(replicas)};
  const auto created = services_.clients.create_topic(settings_for("admin"), dlq, interruption_);
  if (created) return out;
  return fail(created.error().code,
              fmt::format("the dead letter queue topic, {}, cannot be created with {} replicas: {}", topic, replicas,
                          created.error().message));
}

bool TaskRun::wait_to_retry(Retries& retries) {
  constexpr std::chrono::milliseconds kFirstRetryPause{500};
  const std::chrono::milliseconds timeout(settings_.number("errors.retry.timeout"));
  const std::chrono::milliseconds max_pause(settings_.number("errors.retry.delay.max.ms"));
  const runtime::MonotonicTime now = services_.clock.now();
  if (retries.count == 0) retries.since = now;
  if (timeout.count() > 0 && now - retries.since >= timeout) return false;
  sensors_.record(Sensor::kRetries, 1);
  static_cast<void>(interruption_.wait(exponential_backoff(kFirstRetryPause, max_pause, retries.count++)));
  return true;
}

TaskContext TaskRun::context() {
  return {.config = settings_,
          .task = static_cast<std::size_t>(id_.task),
          .tasks = tasks_,
          .stored_offset = [this](const Value& partition) { return services_.offsets->find(id_.connector, partition); },
          .interruption = interruption_,
          .files = services_.files,
          .clock = services_.clock,
          .stored_offsets = [this] { return services_.offsets->all(id_.connector); },
          .sensors = &sensors_,
          .inherited_topics = services_.inherited_topics(id_.connector)};
}

}  // namespace dohle::connect
