// A network link with a round trip, for kernels without netem. Each packet that is routed to a TUN device comes back
// later with its addresses swapped. The routed address is thus a distant name of this host, and TCP's windows behave as
// on a real link.
//
//   dohle_link DEVICE ROUND_TRIP_MICROSECONDS
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <string_view>
#include <utility>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kMaxPacketBytes = 66'000;
constexpr std::ptrdiff_t kSourceAt = 22;  // after the virtio header, in an IPv4 header
constexpr std::ptrdiff_t kAddressBytes = 4;

struct Packet {
  std::vector<char> buffer = std::vector<char>(kMaxPacketBytes);
  std::size_t size = 0;
  Clock::time_point due;
};

// With segmentation offload a packet has up to 64 KiB, which keeps the link cheap.
int attach(std::string_view name) {
  const int device = ::open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  ifreq request{};
  request.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR;
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  const bool is_attached =
      ::ioctl(device, TUNSETIFF, &request) == 0 && ::ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4) == 0;
  return is_attached ? device : -1;
}

// Returns only after an error.
void reflect(int device, Clock::duration one_way) {
  std::deque<Packet> travelling;
  std::vector<Packet> spare;
  for (;;) {
    if (!travelling.empty() && travelling.front().due <= Clock::now()) {
      const Packet& packet = spare.emplace_back(std::move(travelling.front()));
      travelling.pop_front();
      if (::write(device, packet.buffer.data(), packet.size) < 0) return;
      continue;
    }
    Packet& packet = spare.empty() ? spare.emplace_back() : spare.back();
    if (const auto size = ::read(device, packet.buffer.data(), packet.buffer.size()); size > 0) {
      const auto source = packet.buffer.begin() + kSourceAt;
      std::swap_ranges(source, source + kAddressBytes, source + kAddressBytes);
      packet.size = static_cast<std::size_t>(size);
      packet.due = Clock::now() + one_way;
      travelling.push_back(std::move(packet));
      spare.pop_back();
      continue;
    }
    timespec wait{};
    if (!travelling.empty()) wait.tv_nsec = std::max(travelling.front().due - Clock::now(), Clock::duration(0)).count();
    pollfd readable{.fd = device, .events = POLLIN, .revents = 0};
    if (::ppoll(&readable, 1, travelling.empty() ? nullptr : &wait, nullptr) < 0) return;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  ::prctl(PR_SET_TIMERSLACK, 1);
  const std::chrono::microseconds round_trip(std::strtol(argv[2], nullptr, 10));
  if (const int device = attach(argv[1]); device >= 0) reflect(device, round_trip / 2);
  std::perror("dohle_link");
  return 1;
}
