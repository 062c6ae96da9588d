// FetchWindow: when a follower sends its next Fetch request to a leader. No I/O.
//
// A request occupies a slot until its response has been appended and flushed. The request that reports that flush takes
// over the slot, so a busy pipeline costs one request for each response, and a slow disk slows the leader down. With
// one slot, this is Kafka's protocol.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <runtime/clock.h>

namespace dohle::replication {

class FetchWindow {
 public:
  // Between requests that only fill free slots. Sent together, they would be used up together, and leave the leader
  // without one for the rest of the round trip.
  static constexpr runtime::Duration kRefillInterval = std::chrono::milliseconds(2);
  // Between requests while a slow disk occupies all slots, so that the partitions of other disks are still fetched.
  static constexpr runtime::Duration kFullWindowInterval = std::chrono::milliseconds(50);

  // From this size on, the cost of a request is small beside that of its records.
  static constexpr std::uint64_t kLargeResponseBytes = 64U << 10U;

  // `max_bytes` are shared by the responses of all slots.
  FetchWindow(int max_depth, std::int32_t max_bytes) : max_depth_(max_depth), max_bytes_(max_bytes) {}

  // Whether the leader has accepted a pipeline for the current session.
  void set_pipelined(bool is_pipelined);
  // The leader should learn of the session's changes now, even if no slot is free.
  void expedite() { is_expedited_ = true; }

  // Whether the acknowledgements of a flushed response can share the request of one that is still being flushed. The
  // window shrinks this way, since each acknowledgement would otherwise bring a request of its own.
  [[nodiscard]] bool should_merge_acknowledgements() const {
    return processing_ > 0 && in_flight_ + processing_ >= depth_;
  }

  // The earliest time for the next request; nothing while it has to wait for a response or a flush.
  [[nodiscard]] std::optional<runtime::MonotonicTime> next_request_at() const;
  [[nodiscard]] std::int32_t response_bytes() const { return max_bytes_ / depth_; }

  void on_request(runtime::MonotonicTime now);
  // Also for a request that has failed. on_processed() follows each call. While responses are small, `sessions` divide
  // the maximum depth, and each gets at least two slots.
  void on_response(bool has_rows, std::uint64_t bytes, int sessions = 1);
  void on_processed();

 private:
  int max_depth_;
  std::int32_t max_bytes_;
  int depth_ = 1;  // the number of slots: it grows with traffic, and shrinks when requests return empty
  int in_flight_ = 0;
  int processing_ = 0;
  bool is_pipelined_ = false;
  bool is_expedited_ = false;
  bool has_backlog_ = false;   // the last response was about as large as allowed
  bool is_oversized_ = false;  // it was so large that it has limited the depth
  runtime::MonotonicTime last_request_at_;
};

}  // namespace dohle::replication
