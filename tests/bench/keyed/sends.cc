// Preloaded into a node: counts its calls of send, sendmsg and sendfile, as a 64-bit number in the existing file
// DOHLE_SENDS.
#include <atomic>
#include <cstdint>
#include <cstdlib>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

using SendCount = std::atomic<std::uint64_t>;

SendCount* map_count() {
  const char* const path = std::getenv("DOHLE_SENDS");
  const int file = path == nullptr ? -1 : open(path, O_RDWR | O_CLOEXEC);
  void* const memory = mmap(nullptr, sizeof(SendCount), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  close(file);
  return static_cast<SendCount*>(memory);
}

void count_send() {
  static SendCount* const count = map_count();
  count->fetch_add(1, std::memory_order_relaxed);
}

}  // namespace

extern "C" ssize_t send(int socket, const void* data, size_t size, int flags) {
  static auto* const real = reinterpret_cast<decltype(&send)>(dlsym(RTLD_NEXT, "send"));
  count_send();
  return real(socket, data, size, flags);
}

extern "C" ssize_t sendmsg(int socket, const msghdr* message, int flags) {
  static auto* const real = reinterpret_cast<decltype(&sendmsg)>(dlsym(RTLD_NEXT, "sendmsg"));
  count_send();
  return real(socket, message, flags);
}

extern "C" ssize_t sendfile(int socket, int file, off_t* offset, size_t size) noexcept {
  static auto* const real = reinterpret_cast<decltype(&sendfile)>(dlsym(RTLD_NEXT, "sendfile"));
  count_send();
  return real(socket, file, offset, size);
}
