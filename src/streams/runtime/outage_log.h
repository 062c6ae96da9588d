// Logs a broker's outage once for all clients of an instance: its start, a line each minute, and its end. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <runtime/live/monitor.h>

namespace dohle::v1::streams::detail {

class OutageLog {
 public:
  // Takes an attempt to connect to `broker`, and returns the line to log, if there is one.
  [[nodiscard]] std::optional<std::string> note_attempt(const std::string& broker, bool is_connected,
                                                        std::int64_t now_ms);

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
