// The section of `dohle doctor` on what expires.
#pragma once

#include <cstdint>
#include <vector>

#include <base/expiry.h>

namespace dohle::app {

// Prints one line for each, the earliest first, and nothing if there are none. Returns whether one has expired.
bool print_expiries(std::vector<Expiry> expiries, std::int64_t now_ms);

}  // namespace dohle::app
