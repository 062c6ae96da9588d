// Rates, averages and quantiles of the recent past, as Kafka's metrics report them. Times are monotonic.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace dohle {

// Summarizes the values of the last 30 to 60 seconds.
class WindowedStat {
 public:
  static constexpr double kNoValue = std::numeric_limits<double>::quiet_NaN();
  struct Summary {
    double rate = 0;  // of the sum, per second
    double average = kNoValue;
    double min = kNoValue;
    double max = kNoValue;
  };

  void record(double value, std::int64_t now_ms);
  [[nodiscard]] Summary at(std::int64_t now_ms) const;
  // These two do not expire.
  [[nodiscard]] double total() const { return total_; }
  [[nodiscard]] double last() const { return last_; }

 private:
  struct Window {
    std::int64_t number = 0;
    double count = 0;
    double sum = 0;
    double min = kNoValue;
    double max = kNoValue;
  };
  std::array<Window, 2> windows_{};
  std::optional<std::int64_t> start_ms_;
  double total_ = 0;
  double last_ = 0;
};

// The last 1,024 values.
class RecentValues {
 public:
  void record(double value, std::int64_t now_ms);
  // Keeps all values of both.
  void merge(const RecentValues& other);
  // Yammer's quantiles, with jmx_exporter's labels from "0.50" to "0.999", of the values that are at most a minute
  // older than the newest. Empty without values.
  [[nodiscard]] std::map<std::string, double> quantiles() const;

 private:
  std::vector<std::pair<std::int64_t, double>> values_;
  std::size_t next_ = 0;
};

// Derives rates from counters when they are read, so that counting needs no clock.
class CounterRates {
 public:
  // All counters were 0 at `start_ms`.
  explicit CounterRates(std::int64_t start_ms) : start_ms_(start_ms) {}
  // The increase per second since a call that is at least 30 seconds old, or since the start.
  [[nodiscard]] double rate(const std::string& counter, double total, std::int64_t now_ms);

 private:
  struct Reading {
    std::int64_t time_ms;
    double total;
  };
  std::int64_t start_ms_;
  std::map<std::string, std::pair<Reading, Reading>> readings_;
};

}  // namespace dohle
