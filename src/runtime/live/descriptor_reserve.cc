#include <runtime/live/descriptor_reserve.h>

#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <system_error>
#include <thread>

#include <base/log.h>

#include "resource_retry.h"

namespace dohle::runtime {
namespace {

// The spares cover a limit that is reached at once, for example because it was lowered. The headroom covers what is
// opened between two calls of is_short_of_descriptors(), also by libraries.
constexpr std::size_t kSpareDescriptors = 16;
constexpr rlim_t kMaxDescriptorHeadroom = 256;
constexpr rlim_t kDescriptorHeadroomDivisor = 8;
constexpr std::chrono::milliseconds kResourceRetryInterval{20};
constexpr std::chrono::seconds kResourceWarningInterval{10};

struct DescriptorReserve {
  std::atomic<bool> is_enabled{false};
  std::mutex mutex;
  std::array<int, kSpareDescriptors> spares{};
  std::size_t spare_count = 0;
  std::chrono::steady_clock::time_point warn_at;
};
constinit DescriptorReserve descriptor_reserve;

// Unlike a duplicate, this also takes an entry of the system's file table.
int open_placeholder() { return ::eventfd(0, EFD_CLOEXEC); }

bool is_lack_of_descriptors(int error_number) { return error_number == EMFILE || error_number == ENFILE; }

}  // namespace

void reserve_descriptors() {
  descriptor_reserve.is_enabled = true;
  static_cast<void>(is_short_of_descriptors());
}

bool is_short_of_descriptors() {
  if (!descriptor_reserve.is_enabled) return false;
  const std::lock_guard lock(descriptor_reserve.mutex);
  // The kernel returns the lowest free number, so all descriptors below it are in use.
  int lowest_free = open_placeholder();
  while (lowest_free >= 0 && descriptor_reserve.spare_count < kSpareDescriptors) {
    descriptor_reserve.spares.at(descriptor_reserve.spare_count++) = lowest_free;
    lowest_free = open_placeholder();
  }
  if (lowest_free < 0) return true;
  ::close(lowest_free);
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return false;
  const rlim_t headroom = std::min(limit.rlim_cur / kDescriptorHeadroomDivisor, kMaxDescriptorHeadroom);
  return static_cast<rlim_t>(lowest_free) + headroom >= limit.rlim_cur;
}

bool release_spare_descriptor(int error_number) {
  if (!is_lack_of_descriptors(error_number)) return false;
  const std::lock_guard lock(descriptor_reserve.mutex);
  if (descriptor_reserve.spare_count == 0) return false;
  ::close(descriptor_reserve.spares.at(--descriptor_reserve.spare_count));
  errno = error_number;
  return true;
}

bool wait_for_resources(int error_number) {
  if (!descriptor_reserve.is_enabled || (!is_lack_of_descriptors(error_number) && error_number != ENOMEM)) return false;
  if (release_spare_descriptor(error_number)) return true;
  {
    const std::lock_guard lock(descriptor_reserve.mutex);
    const auto now = std::chrono::steady_clock::now();
    if (now >= descriptor_reserve.warn_at) {
      descriptor_reserve.warn_at = now + kResourceWarningInterval;
      log::warn("runtime", "A file operation is waiting: {}. Raise the limit of the process or of the system.",
                std::generic_category().message(error_number));
    }
  }
  std::this_thread::sleep_for(kResourceRetryInterval);
  errno = error_number;
  return true;
}

}  // namespace dohle::runtime
