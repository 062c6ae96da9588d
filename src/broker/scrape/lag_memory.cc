#include "scrape/lag_memory.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include <base/hash_map.h>

namespace dohle::broker {
namespace {

// Groups commit every few seconds: less says nothing of their pace.
constexpr double kLeastWindow_s = 10;
constexpr double kWindow_s = 60;

}  // namespace

void LagMemory::begin() {
  older_timestamps_ = std::exchange(timestamps_, {});
  older_trends_ = std::exchange(trends_, {});
}

std::optional<std::int64_t> LagMemory::timestamp(const TopicIdPartition& partition, Offset offset) {
  const Place place{partition, offset};
  if (const auto at = timestamps_.find(place); at != timestamps_.end()) return at->second;
  const auto at = older_timestamps_.find(place);
  if (at == older_timestamps_.end()) return std::nullopt;
  timestamps_.emplace(place, at->second);
  return at->second;
}

std::optional<std::int64_t> LagMemory::timestamp_before(const TopicIdPartition& partition, Offset offset) const {
  std::optional<std::pair<Offset, std::int64_t>> best;
  for (const auto* known : {&timestamps_, &older_timestamps_}) {
    const auto after = known->lower_bound({partition, offset});
    if (after == known->begin()) continue;
    const auto& [place, timestamp_ms] = *std::prev(after);
    if (place.first == partition && (!best || place.second > best->first)) best.emplace(place.second, timestamp_ms);
  }
  return best ? std::optional(best->second) : std::nullopt;
}

void LagMemory::remember(const TopicIdPartition& partition, Offset offset, std::int64_t timestamp_ms) {
  timestamps_.insert_or_assign({partition, offset}, timestamp_ms);
}

std::optional<double> LagMemory::seconds_to_drain(std::string_view reader, std::int64_t lag, double now_s) {
  const std::uint64_t key = fixed_hash(reader);
  const Look now{.at_s = now_s, .lag = lag};
  const auto known = older_trends_.find(key);
  Trend trend = known == older_trends_.end() ? Trend{.since = now, .latest = now} : known->second;
  const double window_s = now_s - trend.since.at_s;
  const double shrinks = static_cast<double>(trend.since.lag - lag) / std::max(window_s, kLeastWindow_s);
  if (now_s - trend.latest.at_s >= kWindow_s) trend = {.since = trend.latest, .latest = now};
  trends_.insert_or_assign(key, trend);
  if (lag == 0) return 0;
  if (window_s < kLeastWindow_s) return std::nullopt;
  return shrinks > 0 ? static_cast<double>(lag) / shrinks : std::numeric_limits<double>::infinity();
}

}  // namespace dohle::broker
