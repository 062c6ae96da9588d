// ProgressLine: a percentage on standard error, if that is a terminal and the work takes more than a second.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string_view>
#include <utility>

#include <fmt/core.h>
#include <runtime/clock.h>
#include <runtime/live/system.h>

namespace dohle::app {

class ProgressLine {
 public:
  explicit ProgressLine(runtime::Clock& clock) : clock_(clock) {}
  ~ProgressLine() { clear(); }
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void show(std::string_view activity, std::int64_t done, std::int64_t total) {
    if (!has_terminal_ || total <= 0 || clock_.now() < next_) return;
    next_ = clock_.now() + std::chrono::milliseconds(200);
    is_shown_ = true;
    const double share = std::min(static_cast<double>(done) / static_cast<double>(total), 1.0);
    fmt::print(stderr, "\r{}: {:.0f} %\x1b[K", activity, 100 * share);
  }
  void clear() {
    if (std::exchange(is_shown_, false)) std::fputs("\r\x1b[K", stderr);
  }

 private:
  runtime::Clock& clock_;
  bool has_terminal_ = runtime::error_terminal_columns().has_value();
  runtime::MonotonicTime next_ = clock_.now() + std::chrono::seconds(1);
  bool is_shown_ = false;
};

}  // namespace dohle::app
