// Assertions about what a log promises: the order of its offsets, its leader epochs, and what an acknowledgement rests
// on. No input from a peer or a disk may violate one; such input is rejected with an error where it is received.
#pragma once

#include <cstdint>

#include <base/check.h>

namespace dohle::storage {

enum class InvariantChecks : std::uint8_t {
  kNone,   // only with a planted bug, which the simulator's checkers must catch without help from the node
  kCheap,  // the product
  kAll,    // the simulator: also the checks that visit all epochs or producers of a log
};

// Only tests change it, while no other thread runs.
inline InvariantChecks invariant_checks = InvariantChecks::kCheap;

}  // namespace dohle::storage

// DOHLE_CHECK for a condition whose violation would lose or expose records, but leave the process able to run.
#define DOHLE_INVARIANT(condition)                                                                                \
  (static_cast<bool>(condition) || ::dohle::storage::invariant_checks == ::dohle::storage::InvariantChecks::kNone \
       ? static_cast<void>(0)                                                                                     \
       : ::dohle::check_failed(#condition, __FILE_NAME__, __LINE__))
