#include "runtime/outage_log.h"

#include <fmt/format.h>

namespace dohle::v1::streams::detail {

std::optional<std::string> OutageLog::note_attempt(const std::string& broker, bool is_connected, std::int64_t now_ms) {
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

}  // namespace dohle::v1::streams::detail
