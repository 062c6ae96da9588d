// A task: the nodes, stores and input queues of a sub-topology for one partition. No I/O and no clock; README.md gives
// the order of the calls.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/uuid.h>

#include "core/store_summary.h"
#include "core/task_context.h"
#include "core/topology_plan.h"
#include "task/task_node.h"
#include "task/time_heap.h"

namespace dohle::v1::streams::detail {

// All of it must outlive the task.
struct TaskEnvironment {
  StateBackend* backend = nullptr;
  StateBackend* global_backend = nullptr;  // the `backend` of the global task; needed if there are global stores
  RecordCollector* collector = nullptr;    // null for the global task; a standby may get it later
  MemoryBudget* budget = nullptr;
  bool has_upstream = false;                      // it reads the results of other tasks, and needs add_watermark()
  std::int64_t retention_time_ms = kEndOfTimeMs;  // see limit_restore()
};

class Task {
 public:
  // Runs `subtopologies`: normally just `id.subtopology`, but all global ones in the global task, and all others in the
  // test driver.
  [[nodiscard]] static Result<std::unique_ptr<Task>> open(std::shared_ptr<const TopologyPlan> plan, TaskId id,
                                                          std::span<const std::int32_t> subtopologies,
                                                          const TaskConfig& config, const TaskEnvironment& environment);
  ~Task();

  [[nodiscard]] TaskId id() const { return context_.id; }
  // The task's own stores, upstream first. A suppression buffer has type kInMemory.
  [[nodiscard]] const std::vector<StateStore*>& stores() const { return stores_; }
  // Also finds global stores; null if there is none of that name.
  [[nodiscard]] StateStore* find_store(std::string_view name) const;
  // The full names of the source topics. An `input` below is an index into them.
  [[nodiscard]] const std::vector<std::string>& input_topics() const { return input_topics_; }
  // Adds an input to the node `source`, and returns its index: for a match of its pattern, or a global partition.
  std::size_t add_input(std::size_t source, const std::string& topic);
  void set_collector(RecordCollector* collector) { context_.collector = collector; }

  // Applies changelog records. Only before start().
  [[nodiscard]] Result<> restore(StateStore& store, std::span<const ConsumerRecord> records);
  // Lets a restore drop what the stores no longer retain at this committed time. Only before start().
  [[nodiscard]] Result<> limit_restore(std::int64_t retention_time_ms);
  // Adds times that were committed with other inputs than the present ones. Only before start().
  void restore_times(const OperatorTimes::Values& times_ms) { context_.operator_times.restore(times_ms); }
  // Creates the processors. `committed` may hold other partitions too.
  [[nodiscard]] Result<> start(std::int64_t now_ms, const Offsets& committed);

  // Queues records in offset order. `owner` keeps the span and its bytes alive until they are processed.
  void add_records(std::size_t input, std::span<const ConsumerRecord> records, std::shared_ptr<const void> owner);
  // The consumer's position after the records added so far, and its lag from there. Either is -1 if unknown, as at
  // first; an empty input with unknown or positive lag holds up the others.
  void set_position(std::size_t input, std::int64_t next_offset, std::int64_t lag);
  // When the brokers last confirmed that this task and all tasks upstream had read their input (wall clock). Later time
  // does not count as idle. Idle time does not take stream time past `held_time_ms`, the oldest timestamp that waited
  // in a buffer upstream. Until the first call, a lag of 0 is taken to be current.
  void set_caught_up_ms(std::int64_t time_ms, std::int64_t held_time_ms = kEndOfTimeMs) {
    caught_up_ms_ = time_ms;
    held_upstream_ms_ = held_time_ms;
  }
  // From these offsets on, by input, no record is older than `time_ms` unless it was in its source partition too.
  void add_watermark(std::int64_t time_ms, std::vector<std::int64_t> offsets);
  // Whether a store or punctuator depends on stream time.
  [[nodiscard]] bool uses_stream_time() const { return timed_nodes_end_ > 0 || has_punctuators(); }
  // Both are committed with the offsets.
  void set_topic_id(std::size_t input, dohle::Uuid id) { inputs_[input]->topic_id = id; }
  void set_summary(TopologySummary summary) { summary_ = std::move(summary); }
  // The first offset that has not been processed; -1 if it is unknown.
  [[nodiscard]] std::int64_t next_offset(std::size_t input) const;
  [[nodiscard]] std::size_t buffered_records(std::size_t input) const { return inputs_[input]->buffered; }

  // Processes up to `max_records`, each followed by due stream-time punctuation, and returns how many. Stops early
  // if it has to wait for an input, or if a processor asks for a commit.
  [[nodiscard]] Result<std::size_t> process(std::int64_t now_ms, std::size_t max_records);
  // Runs wall-clock punctuation, and closes windows if a watermark has been reached or the task is idle. Call it
  // regularly, also without input.
  [[nodiscard]] Result<> punctuate(std::int64_t now_ms);
  // Emits closed windows and unmatched records that a limit on the rate of checks has kept back. Java, and so the test
  // driver, leave them until the next record, which may never come.
  [[nodiscard]] Result<> emit_deferred(std::int64_t now_ms);
  // When the next wall-clock punctuator is due.
  [[nodiscard]] std::int64_t next_punctuation_ms() const { return resources_.by_wall_clock.next_ms(); }

  // Sends what caches and buffers hold back to the backend, the changelogs and downstream.
  [[nodiscard]] Result<> flush();
  // For each input with a known position: the first offset that has not been processed, with its CommitMetadata.
  [[nodiscard]] Offsets committable_offsets() const;
  [[nodiscard]] bool is_commit_needed() const { return context_.is_commit_needed; }
  [[nodiscard]] bool is_commit_requested() const { return context_.is_commit_requested; }
  void mark_committed() { context_.is_commit_needed = context_.is_commit_requested = false; }
  // Closes the processors, without flushing. The destructor does so too.
  void close();

  [[nodiscard]] std::int64_t stream_time_ms() const { return context_.stream_time_ms; }
  // How far the watermark trails it; 0 before the first one.
  [[nodiscard]] std::int64_t stream_time_lag_ms() const {
    return context_.watermark_ms < 0 ? 0 : stream_time_ms() - context_.settled_time_ms();
  }
  [[nodiscard]] const TaskMetrics& metrics() const { return context_.metrics; }

 private:
  struct Batch {
    std::span<const ConsumerRecord> records;
    std::shared_ptr<const void> owner;
  };
  struct Watermark {
    std::int64_t time_ms;
    std::vector<std::int64_t> offsets;
  };
  // What the next records of its partition say about a timestamp.
  enum class Verdict : std::uint8_t { kPlausible, kUnconfirmed, kOutlier };
  struct Input {
    const std::string* topic = nullptr;
    std::size_t source = 0;  // index of its node in the graph
    TaskNode* node = nullptr;
    DefaultTimestamp default_timestamp = DefaultTimestamp::kFailOnInvalid;
    std::deque<Batch> batches;
    std::size_t buffered = 0;
    // The first buffered record, deserialized.
    Box key;
    Box value;
    std::int64_t timestamp_ms = kNoTimeMs;  // negative: to be skipped
    Verdict verdict = Verdict::kPlausible;
    std::optional<std::string> error;
    std::optional<Error> failure;  // of a serde, for which the record is not at fault

    dohle::Uuid topic_id;
    bool is_own_topic = false;                   // the application writes it, so its timestamps are in no order
    std::int64_t partition_time_ms = kNoTimeMs;  // without outliers
    std::int64_t unconfirmed_ms = kNoTimeMs;     // of the last record, if its successors had not been fetched
    bool follows_future_record = false;
    std::optional<std::int64_t> drained_at_ms;  // wall clock, if it has had no record since it was read to its end
    std::int64_t next_offset = -1;
    std::int32_t leader_epoch = -1;
    std::int64_t lag = -1;
    std::optional<std::int64_t> idle_deadline_ms;
  };

  Task(std::shared_ptr<const TopologyPlan> plan, TaskId id, const TaskConfig& config,
       const TaskEnvironment& environment);
  template <typename Work>
  Result<> run(const Work& work);
  StateStore& open_store(const std::string& name, StateBackend& backend);
  void create_nodes();
  void warn_about_commit_size() const;
  void read_head(Input& input);
  [[nodiscard]] std::int64_t read_record(const Input& input, const ConsumerRecord& record, Box& key, Box& value,
                                         const char*& part) const;
  [[nodiscard]] bool is_ready();
  void process_head(Input& input);
  void shrink_caches();
  void flush_caches();

  // Stream time: task_time.cc.
  void start_time();
  [[nodiscard]] bool has_punctuators() const { return resources_.by_stream_time.next_ms() != kEndOfTimeMs; }
  [[nodiscard]] bool is_future(std::int64_t time_ms) const;
  [[nodiscard]] Verdict judge_head(const Input& input) const;
  void observe_head(Input& input);
  void observe_arrival(Input& input);
  void advance_partition_time(Input& input, std::int64_t time_ms);
  void hold_time();
  [[nodiscard]] std::int64_t oldest_allowed_watermark_ms() const;
  [[nodiscard]] std::int64_t next_watermark_ms() const;
  [[nodiscard]] bool is_watermark_due();
  void apply_watermark();
  void propagate_time(std::int64_t time_ms, std::int64_t floor_ms,
                      const std::function<void(TaskNode&, const NodeDefinition&, std::int64_t)>& apply);
  void punctuate_stream_time();
  void advance_if_idle();

  std::shared_ptr<const TopologyPlan> plan_;
  TaskContext context_;
  TaskResources resources_;
  std::vector<StateStore*> stores_;
  TopologySummary summary_;
  std::vector<std::size_t> node_indexes_;
  std::vector<std::unique_ptr<TaskNode>> nodes_;
  std::vector<std::string> input_topics_;
  std::vector<std::unique_ptr<Input>> inputs_;
  TimeHeap<Input*> ready_inputs_;
  bool is_caching_ = false;
  std::int64_t cache_share_ = 0;
  std::int64_t last_input_ms_ = 0;  // wall clock
  std::int64_t caught_up_ms_ = kEndOfTimeMs;
  std::int64_t held_upstream_ms_ = kEndOfTimeMs;
  std::int64_t held_time_ms_ = kEndOfTimeMs;  // as of the last flush()
  bool reports_held_time_ = false;
  bool has_upstream_ = false;
  bool has_downstream_ = false;       // whose watermark waits for this task
  std::size_t timed_nodes_end_ = 0;   // after the last node with a timed store
  std::deque<Watermark> watermarks_;  // not reached yet
  std::int64_t upstream_time_ms_ = kEndOfTimeMs;
  std::int64_t watermark_records_ = 0;   // processed when the watermark was last applied
  std::int64_t outlier_warning_ms_ = 0;  // wall clock, before which none is logged
  // Operator times, if the task has watermarks.
  std::int64_t* outlier_ms_ = nullptr;
  std::int64_t* committed_watermark_ms_ = nullptr;
  std::int64_t* retention_time_ms_ = nullptr;
  std::int64_t* arrival_delay_ = nullptr;  // only with `has_downstream_`
  std::optional<Error> failure_;
};

}  // namespace dohle::v1::streams::detail
