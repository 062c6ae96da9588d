// PaceWatch: applies demotions to the partitions that one shard leads. It checks the commits that wait for a single
// follower, and the handovers. Nothing runs while there are none.
#pragma once

#include <set>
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

  ShardReplicas& here_;
  FollowerPace pace_;
  std::vector<PartitionRef> watched_;
  std::set<BrokerId> applied_;  // the exclusions that the partitions have seen
  bool is_running_ = false;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
