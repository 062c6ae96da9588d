#include <runtime/expiry_warnings.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <base/expiry.h>
#include <base/log.h>
#include <base/log_text.h>

namespace dohle::runtime {
namespace {

// The pauses begin short, because most stores are loaded during the start. `logged_at` is by message.
void check_expiries(Shard& shard, Duration pause, std::map<std::string, std::int64_t> logged_at) {
  constexpr std::int64_t kRepeatMs = 86'400'000;
  const std::int64_t now_ms = shard.clock().wall_ms();
  std::erase_if(logged_at, [now_ms](const auto& entry) { return now_ms - entry.second >= kRepeatMs; });
  for (const Expiry& expiry : current_expiries()) {
    if (now_ms < expiry.warn_at_ms) continue;
    const std::string message = log::single_line(expiry.describe(now_ms));
    if (!logged_at.try_emplace(message, now_ms).second) continue;
    log::at(now_ms < expiry.expires_at_ms ? log::Level::kWarn : log::Level::kError, "security", "{}", message);
  }
  shard.executor().start_timer(pause, [&shard, pause, logged_at = std::move(logged_at)]() mutable {
    check_expiries(shard, std::min<Duration>(2 * pause, std::chrono::minutes(1)), std::move(logged_at));
  });
}

}  // namespace

void start_expiry_warnings(Shard& shard) { check_expiries(shard, std::chrono::seconds(1), {}); }

}  // namespace dohle::runtime
