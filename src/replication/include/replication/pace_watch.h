// PaceWatch: applies demotions to the partitions that one shard leads. It checks the commits that wait for a single
// follower, and drains the partitions when this broker itself is demoted. Nothing runs while no commit waits.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include <base/ids.h>
#include <replication/follower_pace.h>
#include <replication/replica_table.h>
#include <replication/shard_replicas.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::replication {

class PaceWatch {
 public:
  // `here` outlives the watch.
  explicit PaceWatch(ShardReplicas& here) : here_(here), pace_(here.broker().replication_config().lag_time_max) {}

  [[nodiscard]] FollowerPace& pace() { return pace_; }
  void update(DemotionView view);
  // Calls Partition::check_pace() until that returns false.
  void watch(PartitionRef partition);
  // Before the partitions are closed.
  [[nodiscard]] runtime::Task<void> close();

 private:
  [[nodiscard]] runtime::MonotonicTime now() const { return here_.shard().clock().now(); }
  void start();
  runtime::Task<void> run();
  void apply_exclusions();
  runtime::Task<void> notify_partitions();
  void review_suspensions();
  [[nodiscard]] bool has_stopped_fetching(BrokerId follower) const;
  // The members of the ISR that the controller would elect.
  [[nodiscard]] std::vector<BrokerId> successors(const Partition& partition) const;
  [[nodiscard]] runtime::Task<std::int64_t> count_undrained(std::span<const PartitionRef> partitions) const;
  runtime::Task<void> drain();

  ShardReplicas& here_;
  FollowerPace pace_;
  std::vector<PartitionRef> watched_;
  std::set<BrokerId> applied_;  // the exclusions that the partitions have seen
  bool is_running_ = false;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
