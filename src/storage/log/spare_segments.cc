#include "log/spare_segments.h"

#include <algorithm>
#include <utility>

namespace dohle::storage {

std::string SpareSegments::roll(std::int64_t now_ms) {
  last_fill_ms_ = now_ms - std::exchange(started_ms_, now_ms);
  const auto ready = std::ranges::find_if(spares_, [&](const auto& spare) {
    return spare->state.load() == SpareSegment::State::kReady && now_ms + last_fill_ms_ < spare->expires_ms;
  });
  if (ready == spares_.end()) return {};
  std::string path = (*ready)->path;
  stale_tail_expires_ms_ = (*ready)->expires_ms;
  spares_.erase(ready);
  return path;
}

SpareSegments::Spares SpareSegments::start_scrubbing(std::int64_t now_ms) {
  Spares due;
  for (const auto& spare : spares_) {
    if (spare->due_ms > now_ms || spare->state.load() != SpareSegment::State::kDelayed) continue;
    spare->state.store(SpareSegment::State::kScrubbing);
    due.push_back(spare);
  }
  return due;
}

SpareSegments::Spares SpareSegments::take_surplus(std::int64_t now_ms) {
  // The estimate grows while the log is idle.
  const std::int64_t fill_ms = std::max(last_fill_ms_, now_ms - started_ms_);
  Spares surplus;
  for (auto& spare : std::exchange(spares_, {})) {
    const std::int64_t queued_ms = static_cast<std::int64_t>(spares_.size()) * fill_ms;
    const std::int64_t overwritten_ms = std::max(now_ms, started_ms_ + fill_ms) + queued_ms + fill_ms;
    const bool is_useful = spare->state.load() != SpareSegment::State::kUnusable && queued_ms <= kSupplyMs &&
                           overwritten_ms < spare->expires_ms;
    (is_useful ? spares_ : surplus).push_back(std::move(spare));
  }
  return surplus;
}

SpareSegments::Spares SpareSegments::take_all() { return std::exchange(spares_, {}); }

}  // namespace dohle::storage
