// One memory limit for all stores and caches of an instance.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace dohle::v1::streams::detail {

// Thread-safe. In-memory stores and suppression buffers cannot shrink, so the caches give way to them.
class MemoryBudget {
 public:
  // The caches together get at most `cache_bytes` of `total_bytes`; 0 turns them off.
  MemoryBudget(std::int64_t total_bytes, std::int64_t cache_bytes)
      : total_bytes_(total_bytes), cache_bytes_(std::min(cache_bytes, total_bytes)) {}

  // For memory that a store or backend holds; negative to release it.
  void charge(std::int64_t bytes) { store_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  // The same for the caches.
  void charge_cache(std::int64_t bytes) { cached_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  // +1 when a task with caches starts, -1 when it closes.
  void count_caching_task(int delta) { caching_tasks_.fetch_add(delta, std::memory_order_relaxed); }

  [[nodiscard]] bool allows_caching() const { return cache_bytes_ > 0; }
  [[nodiscard]] std::int64_t total_bytes() const { return total_bytes_; }
  [[nodiscard]] std::int64_t store_bytes() const { return store_bytes_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::int64_t cached_bytes() const { return cached_bytes_.load(std::memory_order_relaxed); }
  // What the caches of one task may hold.
  [[nodiscard]] std::int64_t cache_share() const {
    const std::int64_t available = std::clamp<std::int64_t>(total_bytes_ - store_bytes(), 0, cache_bytes_);
    return available / std::max(1, caching_tasks_.load(std::memory_order_relaxed));
  }

 private:
  const std::int64_t total_bytes_;
  const std::int64_t cache_bytes_;
  std::atomic<std::int64_t> store_bytes_ = 0;
  std::atomic<std::int64_t> cached_bytes_ = 0;
  std::atomic<int> caching_tasks_ = 0;
};

}  // namespace dohle::v1::streams::detail
