// Preloaded into a node: keeps the longest CPU time that a thread has used between two calls of epoll_wait or poll. The
// result is a 64-bit number of nanoseconds in the existing file DOHLE_LONGEST_TURN, which others may read and reset.
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <unistd.h>

namespace {

using Nanoseconds = std::atomic<std::int64_t>;

Nanoseconds* map_result() {
  const char* const path = std::getenv("DOHLE_LONGEST_TURN");
  const int file = path == nullptr ? -1 : open(path, O_RDWR | O_CLOEXEC);
  void* const memory = mmap(nullptr, sizeof(Nanoseconds), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  close(file);
  return static_cast<Nanoseconds*>(memory);
}

std::int64_t thread_cpu_ns() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return (time.tv_sec * 1'000'000'000) + time.tv_nsec;
}

// Only threads that run shards call epoll_wait. Others may call poll.
thread_local std::int64_t turn_began = 0;

void end_turn() {
  static Nanoseconds* const longest = map_result();
  const std::int64_t turn = turn_began == 0 ? 0 : thread_cpu_ns() - turn_began;
  for (std::int64_t seen = longest->load(); seen < turn && !longest->compare_exchange_weak(seen, turn);) {
  }
}

}  // namespace

extern "C" int epoll_wait(int epoll, epoll_event* events, int max_events, int timeout) {
  static auto* const real = reinterpret_cast<decltype(&epoll_wait)>(dlsym(RTLD_NEXT, "epoll_wait"));
  end_turn();
  const int count = real(epoll, events, max_events, timeout);
  turn_began = thread_cpu_ns();
  return count;
}

extern "C" int poll(pollfd* descriptors, nfds_t size, int timeout) {
  static auto* const real = reinterpret_cast<decltype(&poll)>(dlsym(RTLD_NEXT, "poll"));
  end_turn();
  const int count = real(descriptors, size, timeout);
  if (turn_began != 0) turn_began = thread_cpu_ns();
  return count;
}
