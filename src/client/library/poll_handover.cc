#include "poll_handover.h"

#include <algorithm>
#include <exception>
#include <span>

namespace dohle::v1::detail {

namespace {

// The application's Records own it, so it is destroyed on their thread, and sees an exception that unwinds them.
struct RecordsLease {
  Records records;
  std::shared_ptr<ReadProgress> reading;

  ~RecordsLease() {
    if (std::uncaught_exceptions() > 0) reading->is_interrupted = true;
    reading->is_released = true;
  }
};

}  // namespace

Records LastPoll::hand_over(Records polled) {
  records = std::move(polled);
  reading = std::make_shared<ReadProgress>(records.size());
  return {std::span(records.begin(), records.end()), std::make_shared<RecordsLease>(records, reading), reading};
}

std::size_t accessed_count(const ReadProgress& reading) {
  if (reading.is_interrupted) return 0;
  if (reading.is_untracked) return reading.accessed.size();
  const auto is_accessed = [](const std::atomic<bool>& flag) { return flag.load(std::memory_order_relaxed); };
  return static_cast<std::size_t>(std::ranges::find_if_not(reading.accessed, is_accessed) - reading.accessed.begin());
}

bool has_accessed_any(const ReadProgress& reading) {
  return reading.is_untracked || std::ranges::any_of(reading.accessed, [](const auto& flag) { return flag.load(); });
}

std::size_t processed_count(const ReadProgress& reading) {
  const std::size_t accessed = accessed_count(reading);
  const bool is_finished = accessed == reading.accessed.size() && (reading.has_left_last || reading.is_untracked);
  return accessed == 0 || is_finished ? accessed : accessed - 1;
}

}  // namespace dohle::v1::detail
