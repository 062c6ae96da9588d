// PipelineShare: how many of this node's fetch sessions with one leader are busy. They divide
// replica.fetch.max.in.flight, so that more shards do not spread the same records over more requests.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>

#include <base/ids.h>
#include <runtime/clock.h>

namespace dohle::replication {

// One for the node. Any shard may use it.
class BusySessions {
 public:
  [[nodiscard]] std::atomic<int>& with(BrokerId leader) {
    return by_leader_[static_cast<std::size_t>(leader.value()) % by_leader_.size()];
  }

 private:
  // Fixed, so that it needs no lock. Two leaders with the same index only get shallower pipelines.
  std::array<std::atomic<int>, 251> by_leader_{};
};

// One for each session.
class PipelineShare {
 public:
  // A session is busy while its responses follow each other within this time.
  static constexpr runtime::Duration kBusyInterval = std::chrono::milliseconds(100);

  explicit PipelineShare(std::atomic<int>& busy_sessions) : busy_sessions_(busy_sessions) {}
  PipelineShare(const PipelineShare&) = delete;
  PipelineShare& operator=(const PipelineShare&) = delete;
  ~PipelineShare() { leave(); }

  // Returns the number of busy sessions, including this one even if it is not busy.
  [[nodiscard]] int on_response(runtime::MonotonicTime now) {
    set_busy(now - last_response_at_ <= kBusyInterval);
    last_response_at_ = now;
    return busy_sessions_.load(std::memory_order_relaxed) + (is_busy_ ? 0 : 1);
  }
  // When the session expects no further response.
  void leave() { set_busy(false); }

 private:
  void set_busy(bool is_busy) {
    if (is_busy != is_busy_) busy_sessions_ += is_busy ? 1 : -1;
    is_busy_ = is_busy;
  }

  std::atomic<int>& busy_sessions_;
  bool is_busy_ = false;
  runtime::MonotonicTime last_response_at_;
};

}  // namespace dohle::replication
