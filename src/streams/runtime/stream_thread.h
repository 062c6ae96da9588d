// A stream thread: one member of the group, running its tasks on one shard. It has no thread of its own.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include <client/consumer.h>

#include "runtime/background_member.h"
#include "runtime/changelog_reader.h"
#include "runtime/owned_task.h"
#include "runtime/thread_output.h"

namespace dohle::v1::streams::detail {

class StreamThread {
 public:
  // On `shard`, as are all other calls. Heartbeats are sent from `background`, which runs no function of the user.
  StreamThread(runtime::Shard& shard, runtime::Shard& background, Instance& instance, std::size_t index);
  // Until the instance is closing. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> run();

  // For queries, which may read the stores between any two steps.
  [[nodiscard]] const std::map<TaskId, std::shared_ptr<OwnedTask>>& tasks() const { return tasks_; }

 private:
  using Phase = OwnedTask::Phase;
  using Release = StateDirectory::Release;

  [[nodiscard]] std::int64_t now_ms() const { return shard_.clock().now().ms(); }

  // The main loop: stream_thread.cc.
  runtime::Task<Result<>> step();
  runtime::Task<Result<>> poll();
  [[nodiscard]] bool find_recreated_inputs();
  [[nodiscard]] bool has_deleted_input() const;
  [[nodiscard]] bool may_process() const { return !instance_.is_paused && member_.has_lease(); }
  [[nodiscard]] Result<> process();
  [[nodiscard]] Result<> process_slice(Task& task, std::int64_t wall_ms, std::int64_t deadline_ms);
  [[nodiscard]] bool is_commit_due() const;
  runtime::Task<Result<>> confirm_ownership();
  runtime::Task<Result<>> commit();
  runtime::Task<Result<>> commit_offsets(client::Offsets offsets);
  runtime::Task<void> recover(Error error, bool is_group_error);
  runtime::Task<void> shut_down();

  // The life cycle of tasks: stream_thread_tasks.cc.
  runtime::Task<Result<>> reconcile();
  runtime::Task<void> look_up(std::shared_ptr<OwnedTask> owned);
  [[nodiscard]] Result<> advance_tasks();
  [[nodiscard]] Result<> start(OwnedTask& owned);
  Result<> close(OwnedTask& owned, Release how);
  runtime::Task<void> abandon_work();
  void assign_inputs() { consumer_.assign(map_keys(inputs_)); }

  // In the background: stream_thread_upkeep.cc.
  runtime::Task<void> watch();
  runtime::Task<void> maintain();
  runtime::Task<void> follow_topics();
  [[nodiscard]] bool has_outdated_topics(const OwnedTask& owned);
  runtime::Task<void> follow_commits();
  [[nodiscard]] Result<> checkpoint();
  void publish_state();
  runtime::Task<void> await_sink_topics();
  void report_missing_outputs();
  void publish_metrics();

  // Stream time, also in the background: stream_thread_time.cc.
  runtime::Task<void> follow_upstream(std::int32_t subtopology);
  void deliver(std::int32_t subtopology, const UpstreamMark& mark, const Progress& progress);
  [[nodiscard]] bool is_too_far_ahead(OwnedTask& owned);
  runtime::Task<void> follow_retention();
  runtime::Task<Result<std::int64_t>> committed_retention_time(std::vector<Partition> partitions);
  runtime::Task<Result<>> check_retention_rights(std::int32_t subtopology);
  runtime::Task<void> extend_retention(std::shared_ptr<OwnedTask> owned, InternalTopic changelog);

  runtime::Shard& shard_;
  Instance& instance_;
  const StreamsConfig& config_;
  const std::size_t index_;
  const std::int64_t commit_interval_ms_;
  client::Cluster admin_cluster_;
  client::Admin admin_;
  client::Cluster consumer_cluster_;
  client::Consumer consumer_;
  BackgroundMember member_;
  ChangelogReader changelogs_;
  OutputContext output_context_;
  std::shared_ptr<ThreadOutput> output_;
  std::map<TaskId, std::shared_ptr<OwnedTask>> tasks_;
  std::optional<Assignment> assignment_;      // what `tasks_` holds
  std::shared_ptr<const TopologyPlan> plan_;  // that they run
  std::map<Partition, std::pair<OwnedTask*, std::size_t>> inputs_;
  std::optional<TopicInfos> first_inputs_;
  PartitionOffsets purgeable_;
  std::map<std::string, std::int64_t> missing_outputs_;  // for how many checks in a row
  std::vector<std::string> absent_sinks_;                // topics that have not existed since the start
  // For each aligned sub-topology: WatermarkTracker::slowest_ms(), by the sub-topology that it feeds.
  std::map<std::int32_t, std::map<std::int32_t, std::int64_t>> slowest_ms_;
  std::map<std::string, std::int64_t> retention_ms_;  // of window changelogs; -1: unlimited, or not to be raised
  std::optional<Error> retention_error_;              // of raising one; the main loop reports it

  State state_ = State::kRebalancing;
  std::size_t slice_records_ = 16;
  std::int64_t committed_at_ms_;
  std::int64_t checkpoint_at_ms_;
  std::optional<std::int64_t> failing_since_ms_;
  std::int64_t failed_at_ms_ = 0;
  std::int64_t slow_until_ms_ = 0;  // the thread has recently been blocked for much of a transaction's timeout
  bool has_more_work_ = false;
  bool has_paused_task_ = false;  // by its Alignment
  bool must_restart_tasks_ = false;
  std::int64_t commits_ = 0;
  std::int64_t commit_time_ms_ = 0;
  std::int64_t rebalances_ = 0;
  std::int64_t recoveries_ = 0;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::v1::streams::detail
