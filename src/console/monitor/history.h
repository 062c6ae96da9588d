// History: rates and graphs from successive snapshots, in bounded memory. No I/O.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "monitor/snapshot.h"

namespace dohle::console {

// Per second: between the last two samples, and exponentially weighted over 1, 5 and 15 minutes. An average whose
// window is longer than `observed_seconds` is the mean over that time. `now` is NaN if the last sample is missing.
struct Rate {
  float now = 0;
  std::array<float, 3> averages{};
  float observed_seconds = 0;
};

// Values for the last points of History::times(). The points before them are zero, so an idle series is empty.
// NaN is a missing sample.
using Series = std::vector<float>;

// Of a topic, a broker or the cluster.
struct Traffic {
  std::array<std::optional<Rate>, kMeters> rates;
  std::array<Series, kBytesOut + 1> series;
};

class History {
 public:
  static constexpr std::size_t kMaxPoints = 240;
  static constexpr std::int64_t kMaxAgeMs = std::int64_t{6} * 3'600'000;
  static constexpr std::int64_t kMinIntervalMs = 2'000;

  // Ignores a snapshot that follows the last sample too closely to give a rate.
  void add(std::shared_ptr<const Snapshot> snapshot);
  // A sample that could not be taken.
  void add_gap(std::int64_t time_ms);

  // A copy that keeps the graphs but no snapshot and no rates, for a monitor that starts later.
  [[nodiscard]] History paused() const;

  // Ascending. Older points are further apart.
  [[nodiscard]] const std::vector<std::int64_t>& times() const { return times_; }
  [[nodiscard]] const Traffic& cluster() const { return cluster_; }
  [[nodiscard]] const Traffic& broker(std::int32_t id) const;
  [[nodiscard]] const Traffic& topic(std::string_view name) const;
  [[nodiscard]] const Series& total_lag() const { return total_lag_; }
  // Has a value for each time; those before the group was first listed are missing.
  [[nodiscard]] Series lag(std::string_view group) const;
  // The change of a group's lag per second over about the last minute.
  [[nodiscard]] double lag_trend(std::string_view group) const;

 private:
  struct GroupLag {
    Series series;
    std::int64_t first_listed_ms = 0;
    std::int64_t kept_until_ms = 0;  // while it is not listed
  };

  void add_time(std::int64_t time_ms);
  void for_each_series(const std::function<void(Series&)>& change);
  void add_traffic(const Snapshot& snapshot, double seconds);
  void add_lag(const Snapshot& snapshot);
  void drop_point(std::size_t index);
  [[nodiscard]] std::size_t least_useful_point() const;

  std::shared_ptr<const Snapshot> previous_;
  std::vector<std::int64_t> times_;
  Traffic cluster_;
  std::map<std::int32_t, Traffic> brokers_;
  std::map<std::string, Traffic, std::less<>> topics_;  // those that have had traffic
  Traffic idle_topic_;                                  // the series of all others
  Series total_lag_;
  std::map<std::string, GroupLag, std::less<>> groups_;
};

}  // namespace dohle::console
