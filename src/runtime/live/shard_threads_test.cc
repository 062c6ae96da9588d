#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <latch>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>
#include <runtime/start_all.h>
#include <runtime/sync.h>
#include <runtime/turn.h>
#include <sys/resource.h>
#include <unistd.h>

#include "thread_resources.h"

namespace dohle::runtime {
namespace {

// Runs `work` on all shards at the same time, and returns the sum of its results.
Task<int> sum_over_shards(Shards* shards, std::function<Task<int>(Shard*)> work) {
  std::vector<Task<int>> tasks;
  tasks.reserve(shards->size());
  for (std::size_t id = 0; id < shards->size(); ++id) {
    tasks.push_back(submit_to(shards->at(id), [&work, shard = &shards->at(id)] { return work(shard); }));
  }
  int sum = 0;
  for (const auto results = co_await start_all(std::move(tasks)); const int result : results) sum += result;
  co_return sum;
}

// Each element is plain memory of one shard, so that TSan reports a move that is not synchronized.
using ReceivedCounts = std::array<std::array<int, 4>, 4>;

// Uses messages, lent buffers, a socket, timers and an I/O thread until the shard has changed its thread often.
Task<int> work_while_moving(Shards* shards, Shard* shard, IoThread* disk, ReceivedCounts* received) {
  constexpr int kMoves = 30;
  auto listener = shard->network().listen({"127.0.0.1", 0}, 1).value();
  auto client = (co_await shard->network().connect({"127.0.0.1", listener->port()}, std::chrono::seconds(60))).value();
  auto server = shard->network().attach(std::move(*co_await listener->accept())).value();
  pid_t thread = ::gettid();
  for (int step = 0, moves = 0; moves < kMoves; ++step) {
    const Slice text = Slice::copy_of(as_bytes("x"));
    for (std::size_t to = 0; to < shards->size(); ++to) {
      shards->at(to).executor().post([count = &(*received)[to][shard->id()], step, lent = text.share()]() mutable {
        EXPECT_EQ(as_text(Slice::adopt(std::move(lent)).bytes()), "x");
        EXPECT_EQ((*count)++, step);
      });
    }
    Fragments fragments;
    fragments.emplace_back(text);
    EXPECT_TRUE(co_await client->write(std::move(fragments)));
    std::uint8_t byte = 0;
    EXPECT_EQ((co_await server->read_some({&byte, 1})).value(), 1U);
    EXPECT_EQ(co_await run_on(*disk, [step] { return step; }), step);
    if (step % 8 == 0) co_await sleep_for(std::chrono::microseconds(100));
    // Long enough for a takeover.
    if (step % 300 == 0) std::this_thread::sleep_for(std::chrono::milliseconds(12));
    EXPECT_TRUE(shard->executor().is_current());
    EXPECT_EQ(BufferHome::current(), &shard->buffers());
    moves += std::exchange(thread, ::gettid()) != ::gettid() ? 1 : 0;
  }
  co_return 1;
}

TEST(ShardThreads, MovingShardsLoseNoEventAndKeepTheOrderOfMessages) {
  ReceivedCounts received{};
  LiveShards shards({.shards = 4, .shuffles = true});
  const auto disk = shards.make_io_thread("disk");
  const auto work = [&](Shard* shard) { return work_while_moving(&shards, shard, disk.get(), &received); };
  EXPECT_EQ(shards.run([&] { return sum_over_shards(&shards, work); }), 4);
  for (const auto& of_receiver : received) EXPECT_EQ(of_receiver, received.front());
}

// Blocks the thread until every shard has got as far. A shard that waited behind another would hang the test.
Task<int> block_until_all_arrive(Shard* shard, std::latch* arrived, Duration stagger) {
  // Also ends the turn in which shard 0 has posted to the others.
  co_await sleep_for(Duration(1 + (stagger.count() * static_cast<std::int64_t>(shard->id()))));
  arrived->arrive_and_wait();
  co_return 1;
}

Task<int> block_repeatedly(Shards* shards) {
  int sum = 0;
  for (const int stagger_ms : {0, 20, 0, 3}) {
    std::latch arrived(static_cast<std::ptrdiff_t>(shards->size()));
    sum += co_await sum_over_shards(shards, [&](Shard* shard) {
      return block_until_all_arrive(shard, &arrived, std::chrono::milliseconds(stagger_ms));
    });
  }
  co_return sum;
}

TEST(ShardThreads, ABlockedTurnDoesNotHoldUpOtherShards) {
  for (const std::size_t threads : {0, 1, 2, 3}) {
    LiveShards shards({.shards = 5, .threads = threads});
    EXPECT_EQ(shards.run([&] { return block_repeatedly(&shards); }), 20);
  }
}

Task<int> return_one(Shard* /*shard*/) { co_return 1; }

Task<int> ask_all_often(Shards* shards, int times) {
  int sum = 0;
  for (int i = 0; i < times; ++i) sum += co_await sum_over_shards(shards, return_one);
  co_return sum;
}

TEST(ShardThreads, MessagesWithinAThreadWakeNobody) {
  LiveShards shards({.shards = 8, .threads = 1});
  EXPECT_EQ(shards.run([&] { return ask_all_often(&shards, 1000); }), 8000);
  // A preemption can cause a takeover, and with it a few.
  EXPECT_LT(shards.counters().wakes, 200U);
  EXPECT_EQ(shards.threads_in_use(), 1U);
}

// Returns how many shards had submitted when the I/O thread ran this shard's work.
Task<int> submit_to_disk(Shard* shard, IoThread* disk, std::atomic<int>* submitted) {
  for (const auto end = shard->clock().now() + std::chrono::microseconds(20); shard->clock().now() < end;) {
  }
  ++*submitted;
  co_return co_await run_on(*disk, [submitted] { return submitted->load(); });
}

// Returns for how many wide requests the I/O thread began after the last submission.
Task<int> count_single_rounds(Shards* shards, IoThread* disk, int requests) {
  int single_rounds = 0;
  for (int request = 0; request < requests; ++request) {
    co_await sleep_for(std::chrono::milliseconds(1));
    std::atomic<int> submitted = 0;
    const auto work = [&](Shard* shard) { return submit_to_disk(shard, disk, &submitted); };
    // From the middle, so that some shards are reached only in a second pass.
    const int sum = co_await submit_to(shards->at(2), [&] { return sum_over_shards(shards, work); });
    single_rounds += sum == 4 * 4 ? 1 : 0;
  }
  co_return single_rounds;
}

TEST(ShardThreads, AnIoThreadWakesAfterAllShardsHaveSubmitted) {
  LiveShards shards({.shards = 4, .threads = 1});
  const auto disk = shards.make_io_thread("disk");
  EXPECT_GE(shards.run([&] { return count_single_rounds(&shards, disk.get(), 100); }), 80);
}

// Returns how often the threads of the process went to sleep.
Task<int> count_sleeps_between_timers(int timers) {
  const auto sleeps = [] {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    return static_cast<int>(usage.ru_nvcsw);
  };
  const int before = sleeps();
  for (int timer = 0; timer < timers; ++timer) co_await sleep_for(std::chrono::milliseconds(15));
  co_return sleeps() - before;
}

TEST(ShardThreads, AQuietNodeWakesOnlyOneThread) {
  LiveShards shards({.shards = 4});
  EXPECT_LT(shards.run([] { return count_sleeps_between_timers(50); }), 90);
}

// Computes until there is a second thread. Returns 0 if the machine is too busy to give the process a core.
Task<int> compute_until_threads_grow(LiveShards* shards, Shard* shard) {
  constexpr Duration kMaxTime = std::chrono::seconds(2);
  const MonotonicTime began = shard->clock().now();
  const Duration cpu_before = cpu_time(CLOCK_PROCESS_CPUTIME_ID);
  while (shards->threads_in_use() == 1 && shard->clock().now() - began < kMaxTime) co_await maybe_yield();
  if (shards->threads_in_use() > 1) co_return 1;
  EXPECT_LT((cpu_time(CLOCK_PROCESS_CPUTIME_ID) - cpu_before).ms(), kMaxTime.ms() * 9 / 10);
  co_return 0;
}

Task<int> grow_and_shrink(LiveShards* shards) {
  const int grown =
      co_await sum_over_shards(shards, [shards](Shard* shard) { return compute_until_threads_grow(shards, shard); });
  while (shards->threads_in_use() > 1) co_await sleep_for(std::chrono::milliseconds(50));
  co_return grown;
}

TEST(ShardThreads, FollowTheLoad) {
  if (processors() == 1) GTEST_SKIP() << "one core";
  LiveShards shards({.shards = 2});
  if (shards.run([&] { return grow_and_shrink(&shards); }) == 0) GTEST_SKIP() << "no free core";
}

}  // namespace
}  // namespace dohle::runtime
