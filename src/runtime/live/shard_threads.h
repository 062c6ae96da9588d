// ShardThreads: the threads that run the shards of a process. See docs/decisions/035-shared-threads.md.
//
// There is a thread and a ShardGroup for each shard, but only the first in_use() groups have shards. Threads without a
// group are spare. A thread that is not spare owns at least one shard, so a stalled group always finds a spare one.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <deque>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include <runtime/live/live_shards.h>
#include <sys/types.h>

#include "shard_group.h"
#include "thread_policy.h"

namespace dohle::runtime {

class ShardThreads {
 public:
  ShardThreads(const LiveOptions& options, std::span<const std::unique_ptr<LiveShard>> shards);
  ~ShardThreads();
  ShardThreads(const ShardThreads&) = delete;
  ShardThreads& operator=(const ShardThreads&) = delete;

  // Returns when all shards have stopped. A single shard runs on the calling thread.
  void run();

  // From any shard.
  [[nodiscard]] std::size_t in_use() const { return in_use_.load(); }
  // How long the threads have run or waited for a CPU, divided by the most that may be in use.
  [[nodiscard]] double mean_busy_seconds() const;

 private:
  struct Thread {
    pid_t id = 0;
    clockid_t clock = 0;
  };

  void register_thread();
  void run_spare_thread();
  // Returns when the calling thread is spare again.
  void run_group(std::size_t index);
  // Passes on a shard that the calling thread owns.
  void place(LiveShard& shard);
  void adapt(MonotonicTime now);

  std::span<const std::unique_ptr<LiveShard>> shards_;
  const Clock* clock_;
  std::size_t max_in_use_;
  bool shuffles_;
  bool adapts_;
  int spare_epoll_ = -1;  // the groups' timers and `stopped_event_`
  int stopped_event_ = -1;
  std::deque<ShardGroup> groups_;
  std::vector<std::atomic<std::int64_t>> cpu_ns_;  // of each group, in this period
  std::atomic<std::size_t> in_use_;
  std::atomic<std::size_t> running_shards_;
  std::atomic<MonotonicTime> period_began_;

  mutable std::mutex mutex_;  // guards the next two
  ThreadPolicy policy_;
  std::vector<Thread> threads_;
};

}  // namespace dohle::runtime
