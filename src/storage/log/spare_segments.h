// SpareSegments: decides which files of expired segments a log keeps for its next segments, and for how long. No I/O.
// See docs/decisions/015-segment-reuse.md. Times are monotonic milliseconds.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace dohle::storage {

// Shared with the thread that scrubs the file.
struct SpareSegment {
  enum class State : std::uint8_t { kDelayed, kScrubbing, kReady, kUnusable };

  std::string path;
  std::vector<std::uint32_t> split_headers;
  std::int64_t due_ms = 0;      // file.delete.delay.ms has passed
  std::int64_t expires_ms = 0;  // its old data must be gone
  std::atomic<State> state = State::kDelayed;
};

class SpareSegments {
 public:
  using Spares = std::vector<std::shared_ptr<SpareSegment>>;
  // A log keeps as many spares as it fills in this time: twice the default log.retention.check.interval.ms.
  static constexpr std::int64_t kSupplyMs = 600'000;

  // `started_ms`: when the active segment was started.
  explicit SpareSegments(std::int64_t started_ms) : started_ms_(started_ms) {}

  void add(std::shared_ptr<SpareSegment> spare) { spares_.push_back(std::move(spare)); }
  // The active segment is full. Returns the path of a spare for the next one, or an empty string.
  [[nodiscard]] std::string roll(std::int64_t now_ms);
  // Returns the spares whose delay has passed, and marks them as being scrubbed.
  [[nodiscard]] Spares start_scrubbing(std::int64_t now_ms);
  // Removes and returns the spares that are unusable, or that the log would not overwrite in time.
  [[nodiscard]] Spares take_surplus(std::int64_t now_ms);
  [[nodiscard]] Spares take_all();
  // When the old data in the spare that roll() returned last must be gone.
  [[nodiscard]] std::int64_t stale_tail_expires_ms() const { return stale_tail_expires_ms_; }
  [[nodiscard]] std::int64_t started_ms() const { return started_ms_; }
  void expire_stale_tail() { stale_tail_expires_ms_ = 0; }

 private:
  Spares spares_;  // oldest first
  std::int64_t started_ms_;
  std::int64_t last_fill_ms_ = 0;  // the duration of the previous segment
  std::int64_t stale_tail_expires_ms_ = 0;
};

}  // namespace dohle::storage
