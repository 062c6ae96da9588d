// The balancer's status for the terminal. The JSON comes from another process, so any member may be missing.
#pragma once

#include <string>

#include <base/json.h>

namespace dohle::app {

// The brokers before and after, each move with its reason, the issues, and the verdict.
[[nodiscard]] std::string balance_report(const Json& status);
// One line with the progress, and then one for each of the first stuck moves.
[[nodiscard]] std::string balance_progress(const Json& status);

}  // namespace dohle::app
