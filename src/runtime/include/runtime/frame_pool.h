// FramePool: memory for the frames of coroutines. A small request is a dozen of them, of the same sizes as the last
// request's: each thread keeps what was freed on it, up to a bound, and gives it out again.
#pragma once

#include <cstddef>

namespace dohle::runtime {

class FramePool {
 public:
  [[nodiscard]] static void* allocate(std::size_t bytes);
  static void release(void* frame, std::size_t bytes) noexcept;

  // Limits for each thread. A request for many partitions uses hundreds of frames of one size at a time.
  static constexpr std::size_t kLargestFrame = 4096;
  static constexpr std::size_t kKeptBytesOfASize = 512U << 10U;
};

}  // namespace dohle::runtime
