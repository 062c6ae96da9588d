#include "doctor/expiry_report.h"

#include <algorithm>
#include <set>
#include <string>

#include <base/log_text.h>
#include <fmt/format.h>

namespace dohle::app {

bool print_expiries(std::vector<Expiry> expiries, std::int64_t now_ms) {
  if (expiries.empty()) return false;
  std::ranges::sort(expiries, {}, &Expiry::expires_at_ms);
  std::set<std::string> printed;
  fmt::print("Expiry dates:\n");
  for (const Expiry& expiry : expiries) {
    const std::string line = log::single_line(expiry.describe(now_ms));
    if (printed.insert(line).second) fmt::print("  {}{}\n", line, now_ms < expiry.warn_at_ms ? "" : ": renew it now");
  }
  fmt::print("\n");
  return expiries.front().expires_at_ms <= now_ms;
}

}  // namespace dohle::app
