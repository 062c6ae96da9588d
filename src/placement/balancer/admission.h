// Admission: how many moves may run at once, and whether their throttles and disks have room for them now.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <placement/settings.h>
#include <placement/throttles.h>

namespace dohle::placement {

class Admission {
 public:
  // All outlive it.
  Admission(const Cluster& cluster, const Settings& settings, const ThrottleConfigs& throttles)
      : cluster_(cluster), settings_(settings), throttles_(throttles) {}

  // Counts a move that has been started, and has `bytes_left` to copy.
  void add(const Move& move, std::int64_t bytes_left);
  [[nodiscard]] bool admits(const Move& move) const;

 private:
  // Bytes per second, by the name of a throttle and its broker.
  using Rates = std::map<std::pair<std::string_view, std::int32_t>, double>;

  [[nodiscard]] Rates rates_of(const Move& move) const;
  [[nodiscard]] bool has_rate_for(const Move& move) const;
  [[nodiscard]] BrokerIds brokers_of(const Move& move) const;
  [[nodiscard]] std::int64_t promised_bytes(const Broker& broker, const Disk& disk) const;

  const Cluster& cluster_;
  const Settings& settings_;
  const ThrottleConfigs& throttles_;
  Rates rates_;
  std::int64_t moves_ = 0;
  std::map<std::int32_t, std::int64_t> costs_;                             // by broker
  std::map<std::pair<std::int32_t, std::string>, std::int64_t> incoming_;  // bytes, by broker and disk
};

}  // namespace dohle::placement
