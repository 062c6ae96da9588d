#include <runtime/live/cancellation.h>

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <thread>

#include <gtest/gtest.h>

namespace dohle::runtime {
namespace {

struct ConnectedSockets {
  ConnectedSockets() { EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0); }
  ~ConnectedSockets() {
    for (const int end : ends) ::close(end);
  }
  ConnectedSockets(const ConnectedSockets&) = delete;
  ConnectedSockets& operator=(const ConnectedSockets&) = delete;

  // 0: the socket was shut down.
  [[nodiscard]] ssize_t receive(int flags) const {
    char byte = 0;
    return ::recv(ends[0], &byte, 1, flags);
  }
  std::array<int, 2> ends{};
};

TEST(Cancellation, EndsReadsOfCurrentAndLaterWatchesOnly) {
  Cancellation canceller;
  const ConnectedSockets released;
  const ConnectedSockets blocked;
  const ConnectedSockets later;
  {
    const Cancellation::Watch watch(canceller, released.ends[0]);
  }
  const Cancellation::Watch watch(canceller, blocked.ends[0]);
  std::thread reader([&blocked] { EXPECT_EQ(blocked.receive(0), 0); });
  canceller.cancel();
  reader.join();
  const Cancellation::Watch later_watch(canceller, later.ends[0]);
  EXPECT_EQ(later.receive(MSG_DONTWAIT), 0);
  EXPECT_EQ(released.receive(MSG_DONTWAIT), -1);
}

TEST(Cancellation, EndsCurrentAndLaterWaits) {
  Cancellation cancellation;
  EXPECT_FALSE(cancellation.wait(std::chrono::milliseconds(1)));
  EXPECT_FALSE(cancellation.is_cancelled());
  std::thread waiter([&cancellation] { EXPECT_TRUE(cancellation.wait(std::chrono::hours(1))); });
  cancellation.cancel();
  waiter.join();
  EXPECT_TRUE(cancellation.is_cancelled());
  EXPECT_TRUE(cancellation.wait(std::chrono::hours(1)));
}

TEST(Cancellation, RunsTheCurrentActionAndRejectsLaterOnes) {
  Cancellation cancellation;
  int runs = 0;
  EXPECT_TRUE(cancellation.set_action([] { ADD_FAILURE() << "replaced"; }));
  EXPECT_TRUE(cancellation.set_action([&runs] { ++runs; }));
  cancellation.cancel();
  cancellation.cancel();
  EXPECT_FALSE(cancellation.set_action([] { ADD_FAILURE() << "set after cancel()"; }));
  cancellation.cancel();
  EXPECT_EQ(runs, 2);
}

}  // namespace
}  // namespace dohle::runtime
