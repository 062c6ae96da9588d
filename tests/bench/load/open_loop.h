// Requests at a rate, whatever has become of those before.
#pragma once

#include <random>

#include "wires.h"

namespace dohle::load {

// Calls `due(n, intended)` for the request n when its time has come, until `duration` is over or `most` were due;
// answers are handed on meanwhile. `is_random`: requests arrive independently, not at even intervals.
template <typename Due>
void run_open_loop(Wires& wires, std::int64_t rate, Duration duration, std::int64_t most, Due due, bool is_random = false) {
  const auto start = now();
  std::mt19937_64 random(1);
  std::exponential_distribution<double> gap;
  double intervals = 0;
  const auto due_at = [&] { return start + Duration(static_cast<std::int64_t>(intervals * 1e9) / rate); };
  for (std::int64_t n = 0; n < most && due_at() < start + duration && !is_told_to_stop();) {
    for (const auto time = now(); n < most && due_at() <= time && due_at() < start + duration; ++n) {
      due(n, due_at());
      intervals += is_random ? gap(random) : 1;
    }
    wires.turn(due_at());
  }
}

}  // namespace dohle::load
