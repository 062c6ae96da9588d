// Logs a broker's outage once for all clients of an instance: its start, a line each minute, and its end. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <runtime/live/monitor.h>

namespace dohle::v1::streams::detail {

class OutageLog {
 public:
  // Takes an attempt to connect to `broker`, and returns the line to log, if there is one.
  [[nodiscard]] std::optional<std::string> note_attempt(const std::string& broker, bool is_connected,
                                                        std::int64_t now_ms) {
    constexpr std::int64_t kIntervalMs = 60'000;
    const auto hold = monitor_.enter();
    if (is_connected) {
      const auto ended = outages_.extract(broker);
      if (ended.empty()) return std::nullopt;
      return fmt::format("Connected to broker {} after {} s and {} failed attempts", broker,
                         (now_ms - ended.mapped().since_ms) / 1000, ended.mapped().attempts);
    }
    Outage& outage = outages_.try_emplace(broker, Outage{now_ms, now_ms}).first->second;
    if (++outage.attempts == 1) return fmt::format("Cannot connect to broker {}; retrying", broker);
    if (now_ms - outage.logged_ms < kIntervalMs) return std::nullopt;
    outage.logged_ms = now_ms;
    return fmt::format("Broker {} has been unreachable for {} s and {} attempts; retrying", broker,
                       (now_ms - outage.since_ms) / 1000, outage.attempts);
  }

 private:
  struct Outage {
    std::int64_t since_ms = 0;
    std::int64_t logged_ms = 0;
    std::int64_t attempts = 0;
  };

  runtime::Monitor monitor_;
  std::map<std::string, Outage> outages_;
};

}  // namespace dohle::v1::streams::detail
