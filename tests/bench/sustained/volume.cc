// Preloaded into a broker, this makes its disk flush like a network volume. DOHLE_VOLUME names a file with two native
// 64-bit integers, which may change at any time: the microseconds that are added to each flush, and the limit of
// operations per second, or 0.
//
// Concurrent flushes overlap. A flush counts as one operation, and so does every 256 KiB that the process has written.
// Only flushes wait for the limit, so it does not slow down a broker that leaves its writes to the page cache.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <mutex>
#include <thread>
#include <utility>

namespace {

using Clock = std::chrono::steady_clock;

struct Volume {
  std::atomic<std::int64_t> flush_us;
  std::atomic<std::int64_t> operations_per_second;
};

const Volume& map_volume() {
  const char* const path = ::secure_getenv("DOHLE_VOLUME");
  if (path == nullptr) std::abort();
  const void* const mapped =
      ::mmap(nullptr, sizeof(Volume), PROT_READ, MAP_SHARED, ::open(path, O_RDONLY | O_CLOEXEC), 0);
  if (mapped == MAP_FAILED) std::abort();
  return *static_cast<const Volume*>(mapped);
}

// When the limit admits a flush that is requested now.
Clock::time_point admit(std::int64_t operations_per_second) {
  constexpr std::int64_t kSectorsPerOperation = 512;
  constexpr std::chrono::milliseconds kBurst{10};
  static std::mutex mutex;
  static std::int64_t counted_writes = 0;
  static Clock::time_point busy_until;
  const std::scoped_lock lock(mutex);
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const std::int64_t writes = usage.ru_oublock / kSectorsPerOperation;
  const std::int64_t new_writes = writes - std::exchange(counted_writes, writes);
  const auto now = Clock::now();
  const auto each = Clock::duration(std::chrono::seconds(1)) / operations_per_second;
  // The writes have had the time since the previous flush.
  busy_until = std::max(busy_until + (new_writes * each), now - kBurst) + each;
  return std::max(busy_until, now);
}

int flush(long call, int descriptor) {
  static const Volume& volume = map_volume();
  const std::int64_t limit = volume.operations_per_second;
  std::this_thread::sleep_until((limit > 0 ? admit(limit) : Clock::now()) +
                                std::chrono::microseconds(volume.flush_us.load()));
  return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int fsync(int descriptor) { return flush(SYS_fsync, descriptor); }
extern "C" int fdatasync(int descriptor) { return flush(SYS_fdatasync, descriptor); }
extern "C" int syncfs(int descriptor) noexcept { return flush(SYS_syncfs, descriptor); }
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
