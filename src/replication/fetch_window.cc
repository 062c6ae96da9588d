#include "fetch_window.h"

#include <algorithm>
#include <utility>

#include <base/check.h>
#include <replication/fetch_pipeline.h>

namespace dohle::replication {
namespace {

// Including expedited requests. A leader holds no more than kMaxFetchDepth, so at this limit responses are on their
// way.
constexpr int kMaxFetchesInFlight = 2 * kMaxFetchDepth;

}  // namespace

void FetchWindow::set_pipelined(bool is_pipelined) {
  is_pipelined_ = is_pipelined;
  if (!is_pipelined) depth_ = 1;
}

std::optional<runtime::MonotonicTime> FetchWindow::next_request_at() const {
  const int occupied = in_flight_ + processing_;
  if (occupied == 0) return last_request_at_;
  if (!is_pipelined_ || (is_oversized_ && processing_ >= depth_)) return std::nullopt;
  if (is_expedited_ && in_flight_ < kMaxFetchesInFlight) return last_request_at_;
  if (occupied < depth_) return has_backlog_ ? last_request_at_ : last_request_at_ + kRefillInterval;
  return in_flight_ == 0 ? std::optional(last_request_at_ + kFullWindowInterval) : std::nullopt;
}

void FetchWindow::on_request(runtime::MonotonicTime now) {
  DOHLE_CHECK(in_flight_ < (is_pipelined_ ? kMaxFetchesInFlight : 1));
  ++in_flight_;
  is_expedited_ = false;
  last_request_at_ = now;
}

void FetchWindow::on_response(bool has_rows, std::uint64_t bytes, int sessions) {
  DOHLE_CHECK(in_flight_ > 0);
  --in_flight_;
  ++processing_;
  has_backlog_ = std::cmp_greater(2 * bytes, response_bytes());
  if (!is_pipelined_) return;
  const int share = has_backlog_ || bytes >= kLargeResponseBytes ? max_depth_ : std::max(max_depth_ / sessions, 2);
  const int limit = std::min({share, max_depth_, kMaxFetchDepth});
  depth_ = std::max(has_rows && depth_ <= limit ? std::min(depth_ + 1, limit) : depth_ - 1, 1);
  // A response has at least one batch, however small its share. The factor lets the depth grow with full responses.
  const std::uint64_t fitting = 1 + (2 * static_cast<std::uint64_t>(max_bytes_) / std::max<std::uint64_t>(bytes, 1));
  is_oversized_ = std::cmp_less(fitting, depth_);
  if (is_oversized_) depth_ = static_cast<int>(fitting);
}

void FetchWindow::on_processed() {
  DOHLE_CHECK(processing_ > 0);
  --processing_;
}

}  // namespace dohle::replication
