#include "push_window.h"

#include <algorithm>
#include <utility>

#include <base/check.h>

namespace dohle::replication {

std::optional<runtime::MonotonicTime> PushWindow::next_frame_at() const {
  if (frames_ >= limits_.max_frames || std::cmp_greater_equal(bytes_, limits_.max_window_bytes)) return std::nullopt;
  return frames_with_records_ < kFreeFrames || last_.is_full ? last_.sent_at : last_.sent_at + distance_;
}

void PushWindow::on_sent(const Frame& frame) {
  ++frames_;
  if (frame.record_bytes == 0) return;
  ++frames_with_records_;
  bytes_ += frame.record_bytes;
  last_ = frame;
}

void PushWindow::on_acknowledged(const Frame& frame, runtime::MonotonicTime now) {
  DOHLE_CHECK(frames_ > 0 && bytes_ >= frame.record_bytes);
  --frames_;
  if (frame.record_bytes == 0) return;
  --frames_with_records_;
  bytes_ -= frame.record_bytes;
  const runtime::Duration round_trip = now - frame.sent_at;
  if (!min_measured_at_ || round_trip <= min_round_trip_ || now - *min_measured_at_ > kRoundTripLifetime) {
    min_round_trip_ = round_trip;
    min_measured_at_ = now;
  }
  // Sent any closer, the frames would fill the window early, and leave the rest of the round trip unused.
  const runtime::Duration spread = min_round_trip_ / limits_.max_frames;
  distance_ = std::max({kMinDistance, spread, (round_trip - min_round_trip_) / 2});
}

}  // namespace dohle::replication
