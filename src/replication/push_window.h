// PushWindow: when a shard of a leader sends its next frame to a follower. No I/O.
//
// Records that have to wait share a frame, which saves CPU and costs latency. Two frames may always be unacknowledged.
// Further ones keep a distance, so their number follows the round trip. The distance grows when the follower responds
// more slowly than it can, so frames grow with the load.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <replication/push_protocol.h>
#include <runtime/clock.h>

namespace dohle::replication {

class PushWindow {
 public:
  static constexpr int kFreeFrames = 2;
  static constexpr runtime::Duration kMinDistance = std::chrono::milliseconds(1);
  // The shortest round trip is measured again after this time, since the route or the disk may have changed.
  static constexpr runtime::Duration kRoundTripLifetime = std::chrono::seconds(10);

  struct Frame {
    runtime::MonotonicTime sent_at;
    std::uint64_t record_bytes = 0;  // 0: it has only offsets, and delays no other frame
    bool is_full = false;            // nothing is gained by delaying the next one
  };

  explicit PushWindow(const PushLimits& limits) : limits_(limits) {}

  // Nothing while the next frame has to wait for an acknowledgement. The time may be in the past.
  [[nodiscard]] std::optional<runtime::MonotonicTime> next_frame_at() const;
  void on_sent(const Frame& frame);
  void on_acknowledged(const Frame& frame, runtime::MonotonicTime now);

 private:
  PushLimits limits_;
  int frames_ = 0;  // unacknowledged
  int frames_with_records_ = 0;
  std::uint64_t bytes_ = 0;
  Frame last_;  // with records
  runtime::Duration distance_ = kMinDistance;
  runtime::Duration min_round_trip_{0};
  std::optional<runtime::MonotonicTime> min_measured_at_;
};

}  // namespace dohle::replication
