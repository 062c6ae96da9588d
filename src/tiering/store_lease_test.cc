#include <tiering/store_lease.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <gtest/gtest.h>

namespace dohle::tiering {
namespace {

// Processes that share one object, in steps of a second.
class LeaseWorld {
 public:
  static StoreLease process(std::uint64_t id, int interval_s) {
    return {Uuid{id, id}, std::chrono::seconds(interval_s)};
  }

  void step(StoreLease& lease, std::int64_t second) {
    if (second % (lease.interval().ms() / 1000) != 0) return;
    const runtime::MonotonicTime now{std::chrono::seconds(second)};
    if (const auto next = lease.on_read(content, now)) content = *next;
  }

  std::string content;
};

TEST(StoreLease, CloneNeverHoldsTheLeaseWhateverTheIntervals) {
  for (const int original_interval : {1, 7, 30, 3600}) {
    for (const int clone_interval : {1, 7, 30, 3600}) {
      LeaseWorld world;
      StoreLease original = LeaseWorld::process(1, original_interval);
      StoreLease clone = LeaseWorld::process(2, clone_interval);
      for (std::int64_t second = 0; second < 1000; ++second) {
        if (second < 300) world.step(original, second);
        if (second > 100) world.step(clone, second);
        ASSERT_EQ(original.state(), LeaseState::kHeld);
        ASSERT_NE(clone.state(), LeaseState::kHeld) << original_interval << ' ' << clone_interval;
      }
      EXPECT_EQ(clone.state(), LeaseState::kContested);
    }
  }
}

TEST(StoreLease, RestartedBrokerTakesOverDespiteLateWrites) {
  LeaseWorld world;
  StoreLease previous = LeaseWorld::process(1, 30);
  StoreLease restarted = LeaseWorld::process(2, 30);
  for (std::int64_t second = 0; second <= 180; ++second) {
    EXPECT_EQ(restarted.state(), LeaseState::kWaiting);
    if (second <= 60) world.content = previous.on_read("", {}).value();
    world.step(restarted, second);
  }
  EXPECT_EQ(restarted.state(), LeaseState::kHeld);
}

TEST(StoreLease, CorruptReadsDoNotContestTheLease) {
  const std::string stored = LeaseWorld::process(1, 30).on_read("", {}).value();
  for (std::size_t at = 0; at < stored.size(); ++at) {
    std::string corrupt = stored;
    corrupt[at] = corrupt[at] == '2' ? '3' : '2';
    StoreLease restarted = LeaseWorld::process(2, 30);
    for (std::size_t read = 0; read < 10; ++read) {
      static_cast<void>(restarted.on_read((read + at) % 2 == 0 ? corrupt : stored, {std::chrono::seconds(30 * read)}));
    }
    EXPECT_EQ(restarted.state(), LeaseState::kHeld) << at;
  }
}

TEST(StoreLease, OneOfTwoHoldersYields) {
  LeaseWorld world;
  StoreLease first = LeaseWorld::process(1, 1);
  StoreLease second = LeaseWorld::process(2, 1);
  ASSERT_TRUE(first.on_read("", {}));
  world.content = second.on_read("", {}).value();
  for (std::int64_t time = 1; time < 10; ++time) {
    world.step(first, time);
    world.step(second, time);
  }
  EXPECT_EQ(first.state(), LeaseState::kContested);
  EXPECT_EQ(second.state(), LeaseState::kHeld);
}

TEST(StoreLease, UnknownContentExpiresAlthoughWritesFail) {
  for (const char* const content : {"x", "1 ", "1 99999999999999999999 a 1", "1 -5 a 1", "2 1 a 1"}) {
    StoreLease lease = LeaseWorld::process(1, 1);
    lease.on_read_failed();
    EXPECT_EQ(lease.state(), LeaseState::kUnreadable);
    for (const int second : {0, 90, 91, 92}) {
      EXPECT_EQ(lease.on_read(content, {std::chrono::seconds(second)}).has_value(), second > 90) << content;
    }
    lease.on_read_failed();
    EXPECT_EQ(lease.state(), LeaseState::kHeld);
  }
}

}  // namespace
}  // namespace dohle::tiering
