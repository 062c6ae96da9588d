#include <runtime/live/system.h>

#include <sched.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>

#include <base/check.h>
#include <runtime/live/allocator.h>
#ifdef DOHLE_MIMALLOC
#include <mimalloc.h>
#endif

#include "control_groups.h"
#include "event_loop.h"
#include "thread_resources.h"

namespace dohle::runtime {
namespace {

class SystemClock final : public Clock {
 public:
  [[nodiscard]] MonotonicTime now() const override {
    return {Duration(std::chrono::steady_clock::now().time_since_epoch())};
  }
  [[nodiscard]] std::int64_t wall_ms() const override {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
  }
  [[nodiscard]] std::optional<std::uint64_t> times_waited() const override {
    rusage usage{};
    if (::getrusage(RUSAGE_THREAD, &usage) != 0) return std::nullopt;
    return static_cast<std::uint64_t>(usage.ru_nvcsw);
  }
  [[nodiscard]] std::optional<std::uint64_t> times_waited_before() const override {
    EventLoop* const loop = EventLoop::here();
    return loop != nullptr ? loop->times_waited_before() : times_waited();
  }
};

class SystemRandom final : public Random {
 public:
  [[nodiscard]] std::uint64_t next() override {
    if (left_ == 0) {
      // Up to 256 bytes come whole, once the kernel's generator is ready.
      const auto got = getrandom(numbers_.data(), sizeof(numbers_), 0);
      DOHLE_CHECK(got == sizeof(numbers_));
      left_ = numbers_.size();
    }
    return numbers_[--left_];
  }

 private:
  std::array<std::uint64_t, 32> numbers_{};
  std::size_t left_ = 0;
};

std::string read_kernel_file(const std::string& path) {
  std::ifstream file(path);
  std::string content;
  std::getline(file, content, '\0');
  return content;
}

}  // namespace

std::unique_ptr<Clock> make_system_clock() { return std::make_unique<SystemClock>(); }

std::size_t processors() {
  cpu_set_t mask{};
  // The call fails on a machine with more than CPU_SETSIZE processors.
  const std::uint64_t allowed = ::sched_getaffinity(0, sizeof(mask), &mask) == 0
                                    ? static_cast<std::uint64_t>(CPU_COUNT(&mask))
                                    : std::thread::hardware_concurrency();
  return std::max<std::uint64_t>(1, std::min(allowed, control_group_processors(read_kernel_file).value_or(allowed)));
}

std::uint64_t memory_bytes() {
  const std::uint64_t machine =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  // Version 1 says a number near 2^63 where there is no limit.
  const auto limit = control_group_memory(read_kernel_file);
  return limit && *limit < machine ? *limit : machine / 4;
}

void return_free_memory() {
#ifdef DOHLE_MIMALLOC
  ::mi_collect(true);
#endif
}

void abandon_heap() {
#ifdef DOHLE_MIMALLOC
  ::mi_thread_done();
#endif
}

void retain_free_memory([[maybe_unused]] std::chrono::milliseconds delay) {
#if defined(DOHLE_MIMALLOC) && MI_MALLOC_VERSION >= 212
  ::mi_option_set(mi_option_purge_delay, delay.count());
#elif defined(DOHLE_MIMALLOC)
  ::mi_option_set(mi_option_decommit_delay, delay.count());
#endif
}

std::optional<std::size_t> error_terminal_columns() {
  constexpr std::size_t kUsual = 80;
  if (::isatty(STDERR_FILENO) == 0) return std::nullopt;
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : kUsual;
}

std::string absolute_path(const std::string& path) {
  std::error_code unknown;
  const auto absolute = std::filesystem::absolute(path, unknown);
  return unknown ? path : absolute.string();
}

std::optional<std::string> real_path(const std::string& path) {
  std::error_code unknown;
  const auto real = std::filesystem::canonical(path, unknown);
  return unknown ? std::nullopt : std::optional(real.string());
}

bool is_interactive() { return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0; }
std::unique_ptr<Random> make_system_random() { return std::make_unique<SystemRandom>(); }

}  // namespace dohle::runtime
