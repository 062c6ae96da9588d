// ThreadPolicy: decides on how many threads the shards run. It reads no clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <span>

#include <runtime/duration.h>

namespace dohle::runtime {

// Shard i runs on thread i % threads(). The number is a power of two, or the maximum.
class ThreadPolicy {
 public:
  // Shares of a core. Merged threads stay well below kHighLoad, so that the number does not oscillate.
  static constexpr double kHighLoad = 0.75;
  static constexpr double kMaxMergedLoad = 0.6;
  static constexpr Duration kLowLoadTime = std::chrono::seconds(1);

  // `max_threads` is between 1 and `shards`.
  ThreadPolicy(std::size_t shards, std::size_t max_threads) : shards_(shards), max_threads_(max_threads) {}

  [[nodiscard]] std::size_t threads() const { return threads_; }
  // `loads`: the CPU time of each of the threads() in the last `period`, as a share of it. A thread that waits for a
  // core or a disk has a low load, because more threads would not relieve it.
  void observe(std::span<const double> loads, Duration period);

 private:
  std::size_t shards_;
  std::size_t max_threads_;
  std::size_t threads_ = 1;
  Duration low_load_time_{0};
};

}  // namespace dohle::runtime
