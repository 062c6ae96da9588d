// A node of a running task, and the base class of the library's own processors.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/task_context.h"
#include "core/topology_graph.h"
#include "state/state_store.h"
#include "task/time_heap.h"

namespace dohle::v1::streams::detail {

// The punctuators of one PunctuationType.
class PunctuationQueue {
 public:
  Cancellable add(const std::string& node, std::int64_t first_ms, std::int64_t interval_ms,
                  std::function<void(std::int64_t)> punctuator);
  [[nodiscard]] std::int64_t next_ms() const { return schedules_.empty() ? kEndOfTimeMs : schedules_.earliest_ms(); }
  [[nodiscard]] bool is_due(std::int64_t time_ms) const { return !schedules_.empty() && next_ms() <= time_ms; }
  void run(TaskContext& task, std::int64_t time_ms);
  // The first time after `time_ms` in the series that begins at `first_ms`, which is not later.
  [[nodiscard]] static std::int64_t next_after(std::int64_t time_ms, std::int64_t first_ms, std::int64_t interval_ms);

 private:
  struct Schedule {
    const std::string* node;
    std::int64_t interval_ms;
    std::function<void(std::int64_t)> punctuator;
    std::shared_ptr<bool> is_cancelled;
  };
  TimeHeap<Schedule> schedules_;
};

// What nodes look up in their task.
struct TaskResources {
  std::map<std::string, std::unique_ptr<StateStore>, std::less<>> stores;  // with views of the global ones
  std::vector<std::string> global_stores;
  PunctuationQueue by_stream_time;
  PunctuationQueue by_wall_clock;
  std::map<std::string, std::shared_ptr<void>> shared;  // state that several operators share, by a name of theirs
  std::vector<std::pair<std::string, std::function<void()>>> on_close;  // with the name of the node
};

class Operator;

class TaskNode final : public RawContext {
 public:
  TaskNode(const NodeDefinition& definition, std::unique_ptr<RawProcessor> processor, TaskContext& task,
           TaskResources& resources)
      : definition_(definition),
        processor_(std::move(processor)),
        task_(task),
        resources_(resources),
        latency_(task.metrics.latencies[definition.name]) {}

  void add_child(TaskNode& child) { children_.push_back(&child); }
  [[nodiscard]] const std::string& name() const { return definition_.name; }
  [[nodiscard]] RawProcessor* processor() const { return processor_.get(); }  // null for a source
  // The processor, if it is an Operator that has been initialized.
  [[nodiscard]] Operator* built_in() const { return built_in_; }
  [[nodiscard]] TaskContext& task() const { return task_; }
  [[nodiscard]] TaskResources& resources() const { return resources_; }
  // A store that the topology has connected to this node.
  [[nodiscard]] StateStore& store(std::string_view name) const { return *resources_.stores.find(name)->second; }

  // The task's watermark, or the oldest timestamp that a node upstream holds back if that is earlier.
  [[nodiscard]] std::int64_t watermark_ms() const { return watermark_ms_; }
  void set_watermark_ms(std::int64_t time_ms) { watermark_ms_ = time_ms; }

  void forward(const RawRecord& record) {
    if (!processor_) record_latency(record);
    const ScopedValue current(task_.record, &record);
    for (TaskNode* child : children_) child->receive(record);
  }
  void forward_to(std::size_t child, const RawRecord& record) {
    if (child < children_.size()) children_[child]->receive(record);
  }
  void drop(const DropReason& reason) const { task_.drop(reason, name()); }
  // For a record whose key or value is null.
  void drop_null(const RawRecord& record) const {
    drop(record.key == nullptr ? dropped::kNullKey : dropped::kNullValue);
  }
  // Has the task call `close` when it closes, also after a failure.
  void on_close(std::function<void()> close) const { resources_.on_close.emplace_back(name(), std::move(close)); }

  void forward_as(const void* key, const void* value, const ForwardOptions& options) override;
  [[nodiscard]] const std::string& application_id() const override { return task_.application_id; }
  [[nodiscard]] TaskId task_id() const override { return task_.id; }
  [[nodiscard]] std::optional<RecordOrigin> record_metadata() const override;
  [[nodiscard]] std::int64_t current_stream_time_ms() const override { return task_.stream_time_ms; }
  [[nodiscard]] std::int64_t current_system_time_ms() const override { return task_.now_ms; }
  void commit() override { task_.is_commit_requested = true; }

 private:
  friend class Operator;

  void record_latency(const RawRecord& record) {
    latency_.record(task_.now_ms, static_cast<double>(task_.now_ms) - static_cast<double>(record.timestamp_ms));
  }
  void receive(const RawRecord& record) {
    if (children_.empty()) record_latency(record);
    task_.guard(name(), [&] { processor_->process_raw(record); });
  }
  Cancellable add_schedule(std::int64_t interval_ms, PunctuationType type, std::function<void(std::int64_t)> punctuator,
                           std::optional<std::int64_t> start_ms) override;
  std::shared_ptr<RawStore> find_store(std::string_view name, const StoreSignature& type) override;

  const NodeDefinition& definition_;
  std::unique_ptr<RawProcessor> processor_;
  Operator* built_in_ = nullptr;
  TaskContext& task_;
  TaskResources& resources_;
  RecentValues& latency_;
  std::vector<TaskNode*> children_;
  std::int64_t watermark_ms_ = kEndOfTimeMs;
};

// The stream time of an operator: the latest timestamp that has reached it, as far as its watermark allows. It is
// committed, and never moves back.
class OperatorClock {
 public:
  // See OperatorTimes::claim().
  void open(TaskContext& task, const std::string& name, std::int64_t default_ms) {
    latest_ms_ = time_ms_ = &task.operator_times.claim(name, default_ms);
    if (task.config.has_watermarks()) latest_ms_ = &task.operator_times.claim(name + " latest", *time_ms_);
  }

  [[nodiscard]] std::int64_t time_ms() const { return *time_ms_; }
  void observe(std::int64_t timestamp_ms, std::int64_t watermark_ms) {
    *latest_ms_ = std::max(*latest_ms_, timestamp_ms);
    *time_ms_ = std::max(*time_ms_, std::min(*latest_ms_, watermark_ms));
  }
  // Catches up with the watermark, and moves on to `time_ms` regardless of it.
  void advance(std::int64_t time_ms, std::int64_t watermark_ms) {
    *time_ms_ = std::max({*time_ms_, time_ms, std::min(*latest_ms_, watermark_ms)});
  }

 private:
  std::int64_t* time_ms_ = nullptr;
  std::int64_t* latest_ms_ = nullptr;
};

// The task calls advance_time() with the idle time, or with kNoTimeMs when only the watermark has advanced.
class Operator : public RawProcessor {
 public:
  void attach(RawContext& context) final {
    node_ = &static_cast<TaskNode&>(context);
    init();
    node_->built_in_ = this;
  }
  // The oldest timestamp of what it holds back until time advances.
  [[nodiscard]] virtual std::int64_t held_time_ms() const { return kEndOfTimeMs; }
  // Emits what only a limit on the rate of checks has kept back, if that limit allows it now.
  virtual void emit_deferred() {}

 protected:
  virtual void init() {}
  [[nodiscard]] TaskNode& node() const { return *node_; }
  [[nodiscard]] TaskContext& task() const { return node_->task(); }
  void forward(const RawRecord& record) const { node_->forward(record); }
  void drop(const DropReason& reason) const { node_->drop(reason); }

 private:
  TaskNode* node_ = nullptr;
};

// Writes what it receives to `topic`, the full name of the sink's topic.
[[nodiscard]] std::unique_ptr<RawProcessor> make_sink(const SinkDefinition& sink, std::string topic);

}  // namespace dohle::v1::streams::detail
