// FlushPacer: how long a directory's sync thread waits after a flush of the journal. No I/O.
// See docs/decisions/006-commit-journal.md.
#pragma once

#include <algorithm>
#include <chrono>

#include <runtime/clock.h>

namespace dohle::storage {

// Those whom a flush has released return a moment later, just after the next flush has begun without them. Under
// sustained load from several senders, a pause lets them all share one flush.
class FlushPacer {
 public:
  static constexpr runtime::Duration kMaxPause = std::chrono::milliseconds(1);

  // `is_shared`: the flush served, or kept waiting, more than one sender. Zero for a single sender and for a burst.
  [[nodiscard]] runtime::Duration pause_after(runtime::MonotonicTime began, runtime::MonotonicTime ended,
                                              bool is_shared) {
    mean_ += (ended - began - mean_) / kFlushesInMean;
    if (began - ready_at_ > mean_) streak_ = 0;
    streak_ = std::clamp(streak_ + (is_shared ? 1 : -2), 0, 2 * kSustained);
    const runtime::Duration pause = streak_ >= kSustained ? std::min(mean_, kMaxPause) : runtime::Duration(0);
    ready_at_ = ended + pause;
    return pause;
  }

 private:
  static constexpr int kFlushesInMean = 64;
  static constexpr int kSustained = 8;

  runtime::Duration mean_{0};  // of a flush; it grows when the disk throttles
  runtime::MonotonicTime ready_at_;
  int streak_ = 0;  // of shared flushes without a gap
};

}  // namespace dohle::storage
