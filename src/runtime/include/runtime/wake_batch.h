// WakeBatch: defers wake-ups, so that a thread that is sent several messages wakes once and finds all of them.
#pragma once

#include <vector>

#include <runtime/executor.h>

namespace dohle::runtime {

// While a batch exists, a post() by its thread queues the work at once, but leaves a sleeping receiver asleep. The
// thread must therefore not block until that work is done, and a batch must not span a co_await.
class WakeBatch {
 public:
  // Sends the wake-ups when it is destroyed.
  WakeBatch() : WakeBatch(own_) {}
  // Adds the wake-ups to `pending`, whose owner sends them.
  explicit WakeBatch(std::vector<Work>& pending);
  ~WakeBatch();
  WakeBatch(const WakeBatch&) = delete;
  WakeBatch& operator=(const WakeBatch&) = delete;

  // Whether the calling thread has a batch, to which add() may be called.
  [[nodiscard]] static bool is_open();
  static void add(Work wake);
  static void send(std::vector<Work>& pending);

 private:
  std::vector<Work> own_;
  std::vector<Work>* outer_;
};

}  // namespace dohle::runtime
