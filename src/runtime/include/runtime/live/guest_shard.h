// GuestShard: a shard in somebody else's program. It has a thread of its own; or it has none, and works whenever the
// program lets it: while that waits for something of this shard, or when its own event loop finds descriptor()
// readable.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <thread>

#include <runtime/clock.h>
#include <runtime/executor.h>
#include <runtime/shard.h>

namespace dohle::runtime {

class LiveShard;

class GuestShard {
 public:
  enum class Drive : bool { kByCaller, kByOwnThread };
  explicit GuestShard(Drive drive);
  // Nothing runs on it any more. Not from a thread that is on it.
  ~GuestShard();
  GuestShard(const GuestShard&) = delete;
  GuestShard& operator=(const GuestShard&) = delete;

  [[nodiscard]] Shard& shard();
  [[nodiscard]] bool has_thread() const;
  // Whether the calling thread runs what belongs to this shard just now.
  [[nodiscard]] bool is_here();

  // Runs `work` on the shard, and returns when it has run: at once where the shard has no thread of its own.
  void run(Work work);

  // Without a thread of its own. From one thread at a time, and not from the shard itself.
  // Readable when there is something to do: for poll, select, epoll and what is built on them.
  [[nodiscard]] int descriptor() const;
  // Does what is due, and never waits.
  void work_off();
  // Works and waits until `done` says so, or the time is over: false. `done` is asked after each turn.
  bool work_until(const std::function<bool()>& done, std::optional<Duration> at_most);

 private:
  std::unique_ptr<FileSystem> files_;
  std::unique_ptr<IoThread> resolver_;
  std::unique_ptr<LiveShard> shard_;
  std::thread thread_;
};

}  // namespace dohle::runtime
