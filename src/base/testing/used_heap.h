// For tests of memory limits. glibc's mallinfo2() does not see mimalloc's heap.
#pragma once

#include <cstddef>

#include <mimalloc.h>

namespace dohle {

// Measures what the calling thread allocates while this object exists. Not available under the sanitizers, which
// replace mimalloc. It uses a heap of its own, because mimalloc 3 removes full pages from the default heap.
class UsedHeap {
 public:
  UsedHeap() = default;
  UsedHeap(const UsedHeap&) = delete;
  UsedHeap& operator=(const UsedHeap&) = delete;
  ~UsedHeap() {
    mi_heap_set_default(previous_);
    mi_heap_delete(heap_);
  }

  // Without what has been freed again.
  [[nodiscard]] std::size_t bytes() const {
    const auto add = [](const mi_heap_t*, const mi_heap_area_t*, void* block, std::size_t size, void* sum) {
      if (block != nullptr) *static_cast<std::size_t*>(sum) += size;
      return true;
    };
    std::size_t total = 0;
    mi_heap_visit_blocks(heap_, true, add, &total);
    return total;
  }

 private:
  mi_heap_t* heap_ = mi_heap_new();
  mi_heap_t* previous_ = mi_heap_set_default(heap_);
};

}  // namespace dohle
