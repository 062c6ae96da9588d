// TaskRun: a task at work on a thread of its own, again after it has failed.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <connect/connector.h>
#include <connect/converter.h>
#include <connect/plugins.h>
#include <runtime/io_thread.h>

#include "api/sensors.h"
#include "config/resolved_config.h"
#include "java/jvm_suspects.h"
#include "plugins/transform_chain.h"
#include "runtime/dead_letters.h"
#include "runtime/progress.h"
#include "runtime/task_clients.h"
#include "runtime/task_gate.h"
#include "state/config_state.h"
#include "state/offset_state.h"
#include "state/status_state.h"

namespace dohle::connect {

struct NamedConverter {
  std::string class_name;  // for errors and dead letters
  std::unique_ptr<Converter> converter;
};

// The steps that a record passes through between Kafka and the connector, in either direction.
struct Pipeline {
  NamedConverter key;
  NamedConverter value;
  NamedConverter header;
  TransformChain transforms;
  bool has_dead_letters = false;
};

struct HerderOptions {
  PropertyMap worker;     // its settings
  std::string worker_id;  // host:port of its REST API
  // These two and `clients` outlive the herder: an abandoned task may still use them.
  runtime::FileSystem& files;
  runtime::Clock& clock;
  std::function<std::unique_ptr<runtime::IoThread>(std::string name)> make_thread;
  ConfigLookup look_up;
  TaskClients& clients = kafka_clients();
  std::function<const Plugin*(std::string_view class_name)> find_plugin = &connect::find_plugin;
};

// What tasks have from their worker. An abandoned task may outlive the worker, and then uses only the options,
// `offsets` and `jvm_suspects`.
struct TaskServices : HerderOptions {
  std::shared_ptr<OffsetState> offsets = std::make_shared<OffsetState>();
  std::shared_ptr<JvmSuspects> jvm_suspects = std::make_shared<JvmSuspects>();
  StateLog* offsets_log = nullptr;
  Sensors* worker_sensors = nullptr;
  std::function<void(const TaskId& id, const std::string& topic)> uses_topic = {};
  std::function<std::set<std::string>(const std::string& connector)> inherited_topics = {};
  // Stores a connector's new settings if it still has the `expected` ones. Blocks.
  std::function<Result<>(const std::string& connector, const PropertyMap& expected, const PropertyMap& config)>
      replace_config = {};

  // Does not wait.
  void store_offset(const std::string& connector, const Value& partition, const Value& offset) const {
    offsets_log->write_soon(offsets->record(connector, partition, offset));
  }
};

class TaskRun {
 public:
  // `changed` is told of each new state, on the task's thread, unless the task was abandoned. `failure` is the trace of
  // an earlier run that had failed, on any worker.
  TaskRun(TaskId id, std::size_t tasks, PropertyMap config, TaskServices services, std::optional<std::string> failure,
          std::function<void()> changed, bool pause = false);
  // Waits until it has ended.
  ~TaskRun();
  TaskRun(const TaskRun&) = delete;
  TaskRun& operator=(const TaskRun&) = delete;

  [[nodiscard]] bool is_java() const;
  // Only for a Java task, which stays started while it is paused.
  void request_pause(bool pause) { is_pause_requested_ = pause; }
  void interrupt() { interruption_.cancel(); }
  [[nodiscard]] bool is_interrupted() { return interruption_.is_cancelled(); }
  // To be called regularly after interrupt(), from one thread. Cancels a call into the connector that has blocked for
  // half of `timeout` since then, and abandons the task after all of it.
  void enforce_stop(runtime::Duration timeout);
  [[nodiscard]] bool has_ended() const { return ended_; }
  [[nodiscard]] bool is_abandoned() const { return gate_.is_abandoned(); }
  [[nodiscard]] const PropertyMap& config() const { return config_; }
  [[nodiscard]] std::size_t tasks() const { return tasks_; }
  // With the progress.
  [[nodiscard]] Status status();
  [[nodiscard]] Progress progress();
  [[nodiscard]] const Sensors& sensors() const { return sensors_; }

 private:
  friend class SourceRun;
  friend class SinkRun;
  friend class JavaTaskRun;

  bool may_restart_ = true;  // of the task's thread
  bool has_advanced_ = false;  // of the task's thread: since its start, it has done work that a restart does not repeat
  // Of the task's thread: the last stored offset of each source partition, which is in JSON.
  std::map<std::string, Value> source_offsets_;
  // Of the task's thread: the last offset of each partition in the records that a sink held when it failed.
  std::map<SinkPartition, std::int64_t> failed_offsets_;
  void work();
  [[nodiscard]] Result<> work_once();
  // For a configuration that no REST request to Dohle has checked, such as one of Kafka's worker. Succeeds if the
  // built-in class is to run.
  [[nodiscard]] Result<> hand_over_to_jar();
  // Sets the state of a task that runs: RESTARTING until it is past its last failure, and then RUNNING.
  void set_running();
  void count_start(const Result<>& opened);
  void set_failed(std::string trace);
  // The worker's, if the connector has none. `key` is the name of its setting.
  [[nodiscard]] Result<NamedConverter> converter(const std::string& key) const;
  [[nodiscard]] Result<Pipeline> open_pipeline();
  // `kind` is "producer", "consumer" or "admin".
  [[nodiscard]] kafka::Settings settings_for(std::string_view kind) const {
    return client_settings(services_.worker, kind, resolved_.values());
  }
  // An operation that has failed because the other system is unavailable.
  struct Retries {
    std::int64_t count = 0;
    runtime::MonotonicTime since;
  };
  // Waits before its next attempt, longer each time up to errors.retry.delay.max.ms. False after errors.retry.timeout.
  [[nodiscard]] bool wait_to_retry(Retries& retries);
  [[nodiscard]] TaskContext context();
  void report(const std::function<void(Progress&)>& change);
  // After each poll; see TaskHealth::observe().
  void report_health(SourceHealth health, bool may_fail_again = false);
  // Records that have been stored, or delivered.
  void report_done(std::size_t records);
  // A record that errors.tolerance=all lets pass.
  void pass_over(std::string_view what, const Error& why);

  TaskId id_;
  std::size_t tasks_;
  PropertyMap config_;
  TaskServices services_;
  const Plugin* plugin_;
  Sensors sensors_;
  ResolvedConfig resolved_;  // of each start anew
  Config settings_;          // the same with defaults
  std::function<void()> changed_;
  runtime::Cancellation interruption_;
  TaskGate gate_;
  std::optional<runtime::MonotonicTime> stop_start_;
  runtime::MonotonicTime next_cancel_;
  std::atomic<bool> ended_ = false;
  std::atomic<bool> is_pause_requested_ = false;
  std::atomic<bool> is_paused_ = false;
  runtime::Monitor monitor_;  // of the two that follow
  Status status_;
  Progress progress_;
  // Last: they use the others.
  std::unique_ptr<runtime::IoThread> cancel_thread_;  // a connector's cancel() may block too
  std::unique_ptr<runtime::IoThread> thread_;
};

}  // namespace dohle::connect
