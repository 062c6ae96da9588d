// LiveShards: the shards of a real process, on epoll and on as many threads as the load needs.
// With several shards, a shard may change its thread between two turns, and each turn is a WakeBatch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <runtime/kernel_counters.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::runtime {

class LiveShard;
class ShardThreads;

struct LiveOptions {
  std::size_t shards = 1;
  // The threads that share the shards, at most one for each. 0 follows the load, up to the number of processors.
  std::size_t threads = 0;
  // For tests: the number of threads changes every few milliseconds.
  bool shuffles = false;
  // How long a thread that has just sent a message to another looks at its queues before it sleeps.
  Duration spin = std::chrono::microseconds(5);
  // Runs on shard 0 for SIGTERM, SIGINT and SIGHUP, with the number of the signal; SIGHUP stays ignored where nohup has
  // seen to that. Without it signals keep their default effect. SIGPIPE is always ignored.
  std::function<void(int)> on_signal;
};

// Whether a signal for on_signal waits until shard 0 has time: for work that keeps the shard busy for long.
[[nodiscard]] bool is_asked_to_end();

// System calls and wake-ups since the start, of one shard or of all.
struct LiveCounters {
  std::uint64_t polls = 0;   // epoll_wait and poll
  std::uint64_t reads = 0;   // recv
  std::uint64_t writes = 0;  // send, sendmsg and sendfile
  std::uint64_t wakes = 0;   // eventfd writes to a sleeping thread
  std::uint64_t crossings = 0;  // messages to another shard
};

class LiveShards final : public Shards {
 public:
  explicit LiveShards(LiveOptions options = {});
  ~LiveShards() override;
  LiveShards(const LiveShards&) = delete;
  LiveShards& operator=(const LiveShards&) = delete;

  // Runs `main` on shard 0, and returns its result after all shards have stopped. A single shard runs on the calling
  // thread. `main` first ends what it started. Once per object.
  int run(std::move_only_function<Task<int>()> main);

  [[nodiscard]] std::size_t size() const override { return shards_.size(); }
  [[nodiscard]] Shard& at(std::size_t id) override;
  [[nodiscard]] std::unique_ptr<IoThread> make_io_thread(std::string name) override;
  [[nodiscard]] LiveCounters counters() const;
  [[nodiscard]] std::size_t threads_in_use() const;
  // On any shard. The busy time is the mean over the most threads that may be in use.
  [[nodiscard]] KernelCounters kernel_counters() const;

 private:
  class Signals;
  Task<void> run_main(std::move_only_function<Task<int>()>* main, int* result);
  LiveOptions options_;
  std::unique_ptr<FileSystem> files_;
  std::unique_ptr<IoThread> resolver_;  // for names of hosts
  std::vector<std::unique_ptr<LiveShard>> shards_;
  std::unique_ptr<ShardThreads> threads_;
  std::unique_ptr<Signals> signals_;
};

}  // namespace dohle::runtime
