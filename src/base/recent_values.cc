#include <base/recent_values.h>

#include <algorithm>
#include <cmath>

namespace dohle {
namespace {

constexpr std::int64_t kStatWindowMs = 30'000;
constexpr std::size_t kMaxRecentValues = 1024;

}  // namespace

void WindowedStat::record(double value, std::int64_t now_ms) {
  start_ms_ = start_ms_.value_or(now_ms);
  const std::int64_t number = (now_ms - *start_ms_) / kStatWindowMs;
  Window& window = windows_[static_cast<std::size_t>(number) % windows_.size()];
  if (window.number != number) window = {};
  window = {number, window.count + 1, window.sum + value, std::fmin(window.min, value), std::fmax(window.max, value)};
  total_ += value;
  last_ = value;
}

WindowedStat::Summary WindowedStat::at(std::int64_t now_ms) const {
  const std::int64_t age_ms = now_ms - start_ms_.value_or(now_ms);
  Window all;
  for (const Window& one : windows_) {
    if (one.number < age_ms / kStatWindowMs - 1) continue;
    all = {0, all.count + one.count, all.sum + one.sum, std::fmin(all.min, one.min), std::fmax(all.max, one.max)};
  }
  if (all.count == 0) return {};
  // At least one window, so that the first value is not reported as a burst.
  const std::int64_t span_ms = kStatWindowMs + (age_ms < kStatWindowMs ? 0 : age_ms % kStatWindowMs);
  return {all.sum * 1000 / static_cast<double>(span_ms), all.sum / all.count, all.min, all.max};
}

void RecentValues::record(double value, std::int64_t now_ms) {
  if (values_.size() < kMaxRecentValues) {
    values_.emplace_back(now_ms, value);
  } else {
    values_[next_++ % values_.size()] = {now_ms, value};
  }
}

void RecentValues::merge(const RecentValues& other) {
  values_.insert(values_.end(), other.values_.begin(), other.values_.end());
}

std::map<std::string, double> RecentValues::quantiles() const {
  if (values_.empty()) return {};
  const std::int64_t newest_ms = std::ranges::max(values_).first;
  std::vector<double> recent;
  for (const auto& [time_ms, value] : values_) {
    if (newest_ms - time_ms <= 2 * kStatWindowMs) recent.push_back(value);
  }
  std::ranges::sort(recent);
  const auto at = [&recent](std::size_t per_mille) { return recent[(recent.size() * per_mille - 1) / 1000]; };
  return {{"0.50", at(500)}, {"0.75", at(750)}, {"0.95", at(950)},
          {"0.98", at(980)}, {"0.99", at(990)}, {"0.999", at(999)}};
}

double CounterRates::rate(const std::string& counter, double total, std::int64_t now_ms) {
  const Reading start{start_ms_, 0};
  auto& [older, newer] = readings_.try_emplace(counter, start, start).first->second;
  if (now_ms - newer.time_ms >= kStatWindowMs) older = std::exchange(newer, {now_ms, total});
  const std::int64_t span_ms = std::max<std::int64_t>(now_ms - older.time_ms, 1);
  return std::max(total - older.total, 0.0) * 1000 / static_cast<double>(span_ms);
}

}  // namespace dohle
