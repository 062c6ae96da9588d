// The segments of a log in which a start, a read or the cleaner met damage, and what a scan found there.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <storage/damage.h>

namespace dohle::storage {

struct SuspectSegments {
  struct Suspect {
    std::vector<DamagedRange> ranges;
    std::optional<std::uint64_t> scanned_at;  // the number of truncations of the log at that time
    bool skipped_at_start = false;            // so producer state and transaction indexes may lack its batches
  };
  std::map<Offset, Suspect> by_base;
  std::function<void()> listener;
  bool was_repaired = false;  // since the cleaner last asked

  void add(Offset base, bool skipped_at_start = false) {
    const auto [at, is_new] = by_base.try_emplace(base);
    at->second.skipped_at_start |= skipped_at_start;
    if (is_new && listener) listener();
  }
};

}  // namespace dohle::storage
