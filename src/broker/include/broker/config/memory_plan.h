// memory.limit: how a node's memory is divided.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace dohle::broker::config {

struct MemoryPlan {
  // Of frames that wait or are being served, on each shard (transport::ServerOptions).
  std::uint64_t request_bytes = 0;
  std::uint64_t privileged_bytes = 0;
  std::uint64_t unauthenticated_bytes = 0;
  std::uint64_t tail_cache_bytes = 0;  // of records kept for readers, on each shard
  std::uint64_t buffer_bytes = 0;      // of all buffers of the node: these, and answers on their way
};

// The most that the plan deducts for the cache of remote segments. More would leave no room for responses.
[[nodiscard]] constexpr std::uint64_t max_planned_cache_bytes(std::uint64_t total_bytes) { return total_bytes / 8; }

// Five eighths go to buffers. Of those, frames never take more than 0.35 of the whole (each pool has a quarter beside
// it for small ones), and the tail cache an eighth; so a full node can always go on, and what is left is for answers. The
// other three eighths are for everything else: connections, decoded requests, the state of partitions and groups. With
// plenty of memory the parts do not grow without end: what left the tail cache is in the page cache, and beyond 32 MiB a
// node it brings nothing but a larger process and more misses in the CPU's caches.
//
// The cache of remote segments is not made of buffers, so the five eighths are taken from what it leaves.
[[nodiscard]] constexpr MemoryPlan plan_memory(std::uint64_t total_bytes, std::size_t shards,
                                               std::uint64_t remote_cache_bytes = 0) {
  constexpr std::uint64_t kMiB = 1U << 20U;
  const std::uint64_t share = total_bytes / std::max<std::size_t>(1, shards);
  const std::uint64_t max_tail_cache_bytes = std::max(32 * kMiB / std::max<std::size_t>(1, shards), 4 * kMiB);
  const std::uint64_t uncached_bytes = total_bytes - std::min(remote_cache_bytes, max_planned_cache_bytes(total_bytes));
  return {.request_bytes = std::clamp(share / 5, 1 * kMiB, 256 * kMiB),
          .privileged_bytes = std::clamp(share / 16, 1 * kMiB, 64 * kMiB),
          .unauthenticated_bytes = std::clamp(share / 64, 1 * kMiB, 4 * kMiB),
          .tail_cache_bytes = std::clamp(share / 8, 1 * kMiB, max_tail_cache_bytes),
          .buffer_bytes = std::max(uncached_bytes / 8 * 5, 8 * kMiB * std::max<std::size_t>(1, shards))};
}

}  // namespace dohle::broker::config
