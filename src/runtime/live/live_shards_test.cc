#include <runtime/live/live_shards.h>

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <thread>
#include <vector>

#include <runtime/sync.h>
#include <runtime/turn.h>

namespace dohle::runtime {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The numbers of shards and of threads.
class Live : public testing::TestWithParam<std::pair<std::size_t, std::size_t>> {
 protected:
  static LiveOptions options() { return {.shards = GetParam().first, .threads = GetParam().second}; }
  LiveShards shards{options()};
  Shard& last() { return shards.at(shards.size() - 1); }
};
INSTANTIATE_TEST_SUITE_P(Shards, Live, testing::Values(std::pair{1, 0}, std::pair{4, 1}, std::pair{4, 4}));

Task<int> add_on_each(Shards* shards) {
  int sum = 0;
  for (std::size_t id = 0; id < shards->size(); ++id) {
    auto ask = [shard = &shards->at(id)]() -> Task<int> {
      EXPECT_TRUE(shard->executor().is_current());
      EXPECT_EQ(BufferHome::current(), &shard->buffers());
      co_return static_cast<int>(shard->id()) + 1;
    };
    sum += co_await submit_to(shards->at(id), std::move(ask));
    EXPECT_TRUE(shards->at(0).executor().is_current());
  }
  co_return sum;
}

TEST_P(Live, RunsOnEveryShardAndComesBack) {
  const int n = static_cast<int>(shards.size());
  EXPECT_EQ(shards.run([&] { return add_on_each(&shards); }), n * (n + 1) / 2);
}

Task<bool> bounce(Shard* to, int* counter) {
  auto add = [counter]() -> Task<bool> {
    ++*counter;
    co_return true;
  };
  for (int i = 0; i < 2000; ++i) co_await submit_to(*to, add);
  co_return true;
}

Task<int> many_bounces(Shard* to, int* counter) {
  std::vector<int> done;
  Gate gate;
  for (int i = 0; i < 8; ++i) {
    const auto one = [](Shard* shard, int* count, Gate::Pass pass) -> Task<void> {
      const auto inside = std::move(pass);
      co_await bounce(shard, count);
    };
    spawn(one(to, counter, gate.enter()));
  }
  co_await gate.wait_empty();
  co_return 0;
}

TEST_P(Live, MessagesAreNeverLost) {
  int counter = 0;
  shards.run([&] { return many_bounces(&last(), &counter); });
  EXPECT_EQ(counter, 16'000);
}

Task<int> lend_slices(Shard* other) {
  for (int i = 0; i < 100; ++i) {
    const Slice slice = Slice::copy_of(as_bytes("hello"));
    auto read = [foreign = slice.share()]() mutable -> Task<bool> {
      const Slice here = Slice::adopt(std::move(foreign));
      co_return as_text(here.bytes()) == "hello";
    };
    EXPECT_TRUE(co_await submit_to(*other, std::move(read)));
  }
  while (BufferHome::current()->live_blocks() > 0) co_await sleep_for(milliseconds(1));
  co_return static_cast<int>(BufferHome::current()->allocated_bytes());
}

TEST_P(Live, LentSlicesComeHome) {
  EXPECT_EQ(shards.run([&] { return lend_slices(&last()); }), 0);
}

Task<int> timed(Clock* clock) {
  const auto before = clock->now();
  co_await sleep_for(milliseconds(20));
  const auto slept = std::chrono::duration_cast<milliseconds>(clock->now() - before).count();
  StopSource stop;
  Executor::current()->start_timer(milliseconds(1), [&stop] { stop.stop(); });
  EXPECT_FALSE(co_await sleep_for(seconds(100), &stop));
  co_return static_cast<int>(slept);
}

TEST_P(Live, SleepsAndIsIdleMeanwhile) {
  const int slept = shards.run([&] { return timed(&shards.at(0).clock()); });
  EXPECT_GE(slept, 20);
  EXPECT_LT(slept, 500);
  EXPECT_LT(shards.counters().polls, 30U);
}

// The kernel knows one deadline at a time: an earlier one comes, another goes.
Task<int> time_out_of_order(std::vector<int>* rung) {
  Executor& here = *Executor::current();
  here.start_timer(milliseconds(60), [rung] { rung->push_back(60); });
  const TimerId cancelled = here.start_timer(milliseconds(30), [rung] { rung->push_back(30); });
  co_await sleep_for(milliseconds(2));
  here.start_timer(milliseconds(5), [rung] { rung->push_back(5); });
  here.cancel_timer(cancelled);
  co_await sleep_for(milliseconds(80));
  co_return 0;
}

TEST_P(Live, TimersRingInTheOrderOfTheirDeadlines) {
  std::vector<int> rung;
  EXPECT_EQ(shards.run([&] { return time_out_of_order(&rung); }), 0);
  EXPECT_EQ(rung, (std::vector{5, 60}));
}

// Returns how many steps of a long computation ran before a timer that was due at its start.
Task<int> count_steps_before_timer(const Clock* clock) {
  constexpr int kMaxSteps = 200;
  bool has_fired = false;
  const TimerId timer = Executor::current()->start_timer(Duration(0), [&has_fired] { has_fired = true; });
  int steps = 0;
  for (; !has_fired && steps < kMaxSteps; ++steps) {
    for (const auto end = clock->now() + milliseconds(2); clock->now() < end;) {
    }
    co_await yield();
  }
  Executor::current()->cancel_timer(timer);
  co_return steps;
}

TEST_P(Live, LongStepsEndATurnEarly) {
  EXPECT_LE(shards.run([&] { return count_steps_before_timer(&shards.at(0).clock()); }), 16);
}

// Returns how many timers, all due at once and each a millisecond long, fired before a task that the first one queued.
Task<int> count_timers_before_task(const Clock* clock) {
  constexpr int kTimers = 50;
  int fired = 0;
  Promise<> first;
  for (int i = 0; i < kTimers; ++i) {
    Executor::current()->start_timer(Duration(0), [clock, &fired, &first] {
      for (const auto end = clock->now() + std::chrono::milliseconds(1); clock->now() < end;) {
      }
      ++fired;
      first.try_set();
    });
  }
  co_await first.future();
  const int before_task = fired;
  while (fired < kTimers) co_await sleep_for(std::chrono::milliseconds(1));
  co_return before_task;
}

TEST_P(Live, LongTimersEndATurnEarly) {
  EXPECT_LE(shards.run([&] { return count_timers_before_task(&shards.at(0).clock()); }), 3);
}

struct LongLoop {
  bool is_wanted = true;
  int yields = 0;
  Gate gate;
};

Task<void> run_long_loop(LongLoop* loop) {
  constexpr int kMaxYields = 500;
  const auto pass = loop->gate.enter();
  while (loop->is_wanted && loop->yields < kMaxYields) loop->yields += co_await maybe_yield() ? 1 : 0;
}

// Returns how many time slices a long loop got during a timer and a chain of short tasks.
Task<int> count_slices_beside_short_tasks() {
  LongLoop loop;
  spawn(run_long_loop(&loop));
  co_await sleep_for(Duration(1));
  for (int step = 0; step < 100; ++step) co_await yield();
  loop.is_wanted = false;
  co_await loop.gate.wait_empty();
  co_return loop.yields;
}

TEST_P(Live, ShortTasksDoNotQueueBehindALongLoopAtEachStep) {
  const int slices = shards.run(&count_slices_beside_short_tasks);
  EXPECT_GE(slices, 1);
  EXPECT_LE(slices, 20);
}

// Returns how many time slices a long loop got while the run queue was never empty.
Task<int> count_slices_beside_a_full_queue(const Clock* clock) {
  LongLoop loop;
  spawn(run_long_loop(&loop));
  for (const auto end = clock->now() + seconds(10); loop.yields < 5 && clock->now() < end;) co_await yield();
  const int slices = loop.yields;
  loop.is_wanted = false;
  co_await loop.gate.wait_empty();
  EXPECT_GE(turn_durations().sum_seconds(), 0.008);
  co_return slices;
}

TEST_P(Live, AFullRunQueueDoesNotStarveALongLoop) {
  EXPECT_GE(shards.run([&] { return count_slices_beside_a_full_queue(&shards.at(0).clock()); }), 5);
}

struct Burst {
  int served = 0;
  Gate gate;
};

Task<void> serve_long_request(Burst* burst) {
  const auto pass = burst->gate.enter();
  co_await yield();
  co_await yield_if_backlogged();
  while (!is_turn_over()) {
  }
  ++burst->served;
}

// Returns how many of 200 long requests, which are ready at once, precede the end of a chain of short tasks.
Task<int> count_requests_before_short_tasks() {
  EXPECT_FALSE(co_await yield_if_backlogged());
  Burst burst;
  for (int request = 0; request < 200; ++request) spawn(serve_long_request(&burst));
  for (int step = 0; step < 10; ++step) co_await yield();
  const int served = burst.served;
  co_await burst.gate.wait_empty();
  co_return served;
}

TEST_P(Live, ShortTasksOvertakeABacklogOfNewWork) { EXPECT_LE(shards.run(&count_requests_before_short_tasks), 50); }

// Returns how many of many short tasks were told to yield.
Task<int> count_yields_of_short_tasks(const Clock* clock) {
  int yields = 0;
  for (int task = 0; task < 500; ++task) {
    co_await yield();
    const auto began = clock->now();
    while (clock->now() - began < std::chrono::microseconds(100)) {
    }
    const bool is_over = is_turn_over();
    const bool was_preempted = clock->now() - began > std::chrono::microseconds(500);
    if (is_over && !was_preempted) ++yields;
  }
  co_return yields;
}

// One in twenty of them ends after its slice. A few may have been preempted before they began.
TEST_P(Live, AShortTaskDoesNotYield) {
  EXPECT_LE(shards.run([&] { return count_yields_of_short_tasks(&shards.at(0).clock()); }), 10);
}

// The host, or a disk, stops the thread for longer than a session lasts; the heartbeat lies in the socket meanwhile.
Task<int> stop_for_long(Shard* shard, std::vector<std::string>* happened) {
  auto listener = shard->network().listen({"", 0}, 10).value();
  auto client = co_await shard->network().connect({"127.0.0.1", listener->port()}, seconds(5));
  auto server = shard->network().attach(std::move(*co_await listener->accept())).value();
  const auto hear = [](Connection* connection, std::vector<std::string>* told, Gate::Pass pass) -> Task<void> {
    const auto inside = std::move(pass);
    std::uint8_t byte = 0;
    EXPECT_EQ((co_await connection->read_some({&byte, 1})).value(), 1U);
    told->emplace_back("heartbeat");
  };
  Gate gate;
  spawn(hear(server.get(), happened, gate.enter()));
  Executor::current()->start_timer(milliseconds(50), [happened] { happened->emplace_back("time is up"); });
  Fragments beat;
  beat.emplace_back(Slice::copy_of(as_bytes("b")));
  EXPECT_TRUE(co_await (*client)->write(std::move(beat)));
  std::this_thread::sleep_for(milliseconds(200));
  co_await sleep_for(milliseconds(20));
  co_await gate.wait_empty();
  co_return 0;
}

TEST_P(Live, WhatCameDuringAStopGoesBeforeTimers) {
  std::vector<std::string> happened;
  shards.run([&] { return stop_for_long(&shards.at(0), &happened); });
  EXPECT_EQ(happened, (std::vector<std::string>{"heartbeat", "time is up"}));
}

Task<int> disk_work(IoThread* thread) {
  int sum = 0;
  for (int i = 0; i < 100; ++i) {
    sum += co_await run_on(*thread, [i] { return i; });
  }
  co_return sum;
}

TEST_P(Live, AnIoThreadAnswersToTheShard) {
  auto thread = shards.make_io_thread("disk");
  EXPECT_EQ(shards.run([&] { return disk_work(thread.get()); }), 4950);
}

Task<int> wait_for(Event* event) {
  co_await event->wait();
  co_return 3;
}

TEST(LiveSignals, ReachShardZero) {
  Event event;
  int seen = 0;
  LiveShards shards({.shards = 2, .on_signal = [&](int signal) {
                       seen = signal;
                       event.set();
                     }});
  shards.at(0).executor().post([] { ::kill(::getpid(), SIGTERM); });
  EXPECT_EQ(shards.run([&] { return wait_for(&event); }), 3);
  EXPECT_EQ(seen, SIGTERM);
}

TEST(LiveSignals, AClosedTerminalIsOneUnlessItIsIgnored) {
  for (const bool ignored : {false, true}) {
    ::signal(SIGHUP, ignored ? SIG_IGN : SIG_DFL);
    Event event;
    std::vector<int> seen;
    LiveShards shards({.shards = 1, .on_signal = [&](int signal) {
                         seen.push_back(signal);
                         if (signal == SIGTERM) event.set();
                       }});
    bool waits = false;
    shards.at(0).executor().post([&waits] {
      ::kill(::getpid(), SIGHUP);
      waits = is_asked_to_end();
      ::kill(::getpid(), SIGTERM);
    });
    EXPECT_EQ(shards.run([&] { return wait_for(&event); }), 3);
    EXPECT_EQ(waits, !ignored);
    EXPECT_EQ(seen, ignored ? std::vector{SIGTERM} : (std::vector{SIGHUP, SIGTERM}));
  }
  ::signal(SIGHUP, SIG_DFL);
}

// ---- connections

Task<std::string> read_exactly(Connection* connection, std::size_t size) {
  std::string out(size, '\0');
  std::size_t done = 0;
  while (done < size) {
    const auto got = co_await connection->read_some({reinterpret_cast<std::uint8_t*>(out.data()) + done, size - done});
    if (!got || *got == 0) break;
    done += *got;
  }
  out.resize(done);
  co_return out;
}

Task<bool> echo(Shard* shard, std::unique_ptr<AcceptedPeer> peer) {
  auto connection = shard->network().attach(std::move(peer)).value();
  Slice buffer;
  for (;;) {
    auto [slice, into] = Slice::allocate(64U << 10U);
    const auto got = co_await connection->read_some(into);
    if (!got || *got == 0) co_return got.has_value();
    Fragments answer;
    answer.emplace_back(slice.sub(0, *got));
    if (!co_await connection->write(std::move(answer))) co_return false;
  }
}

Task<void> serve_one(Shard* home, Shard* target, Listener* listener, Gate::Pass pass) {
  const auto inside = std::move(pass);
  auto peer = co_await listener->accept();
  EXPECT_TRUE(peer);
  auto serve = [target, accepted = std::move(*peer)]() mutable { return echo(target, std::move(accepted)); };
  EXPECT_TRUE(co_await submit_to(*target, std::move(serve)));
  EXPECT_TRUE(home->executor().is_current());
}

Task<void> send_all(Connection* connection, std::string text, Gate::Pass pass) {
  const auto inside = std::move(pass);
  Fragments fragments;
  fragments.emplace_back(Slice::copy_of(as_bytes(text)));
  EXPECT_TRUE(co_await connection->write(std::move(fragments)));
}

Task<int> echo_session(Shard* home, Shard* target, std::string text, int rounds) {
  auto listener = home->network().listen({"127.0.0.1", 0}, 10).value();
  Gate gate;
  spawn(serve_one(home, target, listener.get(), gate.enter()));
  auto connected = co_await home->network().connect({"localhost", listener->port()}, seconds(5));
  if (!connected) co_return -1;
  auto connection = std::move(*connected);
  EXPECT_EQ(connection->peer().port, listener->port());
  int good = 0;
  for (int i = 0; i < rounds; ++i) {
    Gate sending;
    spawn(send_all(connection.get(), text, sending.enter()));
    good += (co_await read_exactly(connection.get(), text.size())) == text ? 1 : 0;
    co_await sending.wait_empty();
  }
  connection->close();
  co_await gate.wait_empty();
  co_return good;
}

TEST_P(Live, EchoesBetweenShards) {
  EXPECT_EQ(shards.run([&] { return echo_session(&shards.at(0), &last(), "hello", 100); }), 100);
}

TEST_P(Live, EchoesMoreThanTheSocketsHold) {
  const std::string text(20U << 20U, 'x');
  EXPECT_EQ(shards.run([&] { return echo_session(&shards.at(0), &last(), text, 2); }), 2);
}

Task<void> hear_all(std::unique_ptr<Connection> connection, int* heard, Gate::Pass pass) {
  const auto inside = std::move(pass);
  std::uint8_t byte = 0;
  for (auto got = co_await connection->read_some({&byte, 1}); got && *got > 0;) {
    ++*heard;
    // Not waiting: only a busy shard leaves its sockets alone.
    for (const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(45);
         std::chrono::steady_clock::now() < until;) {
    }
    got = co_await connection->read_some({&byte, 1});
  }
}

constexpr int kRarePeers = 400;
constexpr int kTimesEachSpeaks = 5;

void speak_in_turn(std::uint16_t port) {
  const sockaddr_in to{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  std::vector<int> peers;
  for (int i = 0; i < kRarePeers; ++i) {
    peers.push_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(::connect(peers.back(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)), 0);
  }
  for (int i = 0; i < kTimesEachSpeaks * kRarePeers; ++i) {
    EXPECT_EQ(::send(peers[static_cast<std::size_t>(i % kRarePeers)], "b", 1, 0), 1);
    std::this_thread::sleep_for(std::chrono::microseconds(20));
  }
  for (const int peer : peers) ::close(peer);
}

Task<int> hear_rare_peers(Shard* shard, IoThread* thread) {
  auto listener = shard->network().listen({"127.0.0.1", 0}, kRarePeers).value();
  std::thread peers(speak_in_turn, listener->port());
  int heard = 0;
  Gate gate;
  for (int i = 0; i < kRarePeers; ++i) {
    spawn(hear_all(shard->network().attach(std::move(*co_await listener->accept())).value(), &heard, gate.enter()));
  }
  co_await gate.wait_empty();
  // Nobody speaks any more, but the loop still takes its sockets for busy.
  EXPECT_EQ(co_await disk_work(thread), 4950);
  peers.join();
  co_return heard;
}

TEST_P(Live, HearsTheDiskWhileItLeavesSocketsAlone) {
  auto thread = shards.make_io_thread("disk");
  EXPECT_EQ(shards.run([&] { return hear_rare_peers(&shards.at(0), thread.get()); }), kTimesEachSpeaks * kRarePeers);
}

Task<int> send_file_range(Shard* shard, FileRef file) {
  auto listener = shard->network().listen({"", 0}, 10).value();
  auto client = co_await shard->network().connect({"127.0.0.1", listener->port()}, seconds(5));
  auto peer = co_await listener->accept();
  auto server = shard->network().attach(std::move(*peer)).value();
  EXPECT_EQ(server->peer().host, "127.0.0.1");
  Fragments fragments;
  fragments.emplace_back(Slice::copy_of(as_bytes("head ")));
  fragments.emplace_back(Slice());
  fragments.emplace_back(FileRange{file, 3, 1U << 20U});
  fragments.emplace_back(FileRange{file, 0, 3});
  fragments.emplace_back(Slice::copy_of(as_bytes(" tail")));
  const auto send = [](Connection* connection, Fragments all, Gate::Pass pass) -> Task<void> {
    const auto inside = std::move(pass);
    EXPECT_TRUE(co_await connection->write(std::move(all)));
  };
  Gate gate;
  spawn(send(server.get(), std::move(fragments), gate.enter()));
  const std::string got = co_await read_exactly(client->get(), (1U << 20U) + 13);
  co_await gate.wait_empty();
  EXPECT_EQ(got.size(), (1U << 20U) + 13);
  EXPECT_EQ(got.substr(0, 7), "head dd");
  EXPECT_EQ(got.substr(got.size() - 10), "ddabc tail");
  // The end of the file comes before the end of the range.
  Fragments too_much;
  too_much.emplace_back(FileRange{file, 1U << 20U, 100});
  const auto failed = co_await server->write(std::move(too_much));
  EXPECT_EQ(failed.error().code, Errc::kIo);
  co_return 0;
}

TEST_P(Live, SendsFileRangesBetweenSlices) {
  const std::string path = testing::TempDir() + "/live_send_" + std::to_string(::getpid());
  auto file = shards.at(0).files().open(path, OpenMode::kTruncate).value();
  ASSERT_TRUE(file->write_at(0, as_bytes("abc" + std::string(1U << 20U, 'd'))));
  shards.run([&] { return send_file_range(&shards.at(0), file); });
  ASSERT_TRUE(shards.at(0).files().remove_file(path));
}

// Into a socket that nobody reads from yet: some of it goes out, the rest goes by write().
Task<int> send_what_fits(Shard* shard, Fragment large, std::string text) {
  auto listener = shard->network().listen({"", 0}, 10).value();
  auto client = co_await shard->network().connect({"127.0.0.1", listener->port()}, seconds(5));
  auto server = shard->network().attach(std::move(*co_await listener->accept())).value();
  Fragments fragments;
  fragments.emplace_back(Slice::copy_of(as_bytes("head")));
  fragments.push_back(std::move(large));
  fragments.emplace_back(Slice::copy_of(as_bytes("tail")));
  const std::uint64_t all = size_of(fragments);
  for (std::uint64_t before = all + 1; size_of(fragments) < before;) {
    before = size_of(fragments);
    EXPECT_FALSE(server->write_now(fragments).value());
  }
  EXPECT_GT(size_of(fragments), 0U);
  EXPECT_LT(size_of(fragments), all);
  const auto send = [](Connection* connection, Fragments rest, Gate::Pass pass) -> Task<void> {
    const auto inside = std::move(pass);
    EXPECT_TRUE(co_await connection->write(std::move(rest)));
  };
  Gate gate;
  spawn(send(server.get(), std::move(fragments), gate.enter()));
  EXPECT_TRUE(co_await read_exactly(client->get(), all) == "head" + text + "tail");
  co_await gate.wait_empty();
  Fragments little;
  little.emplace_back(Slice::copy_of(as_bytes("more")));
  EXPECT_TRUE(server->write_now(little).value());
  EXPECT_EQ(co_await read_exactly(client->get(), 4), "more");
  server->close();
  EXPECT_EQ(server->write_now(little).error().code, Errc::kClosed);
  co_return 0;
}

TEST_P(Live, WritesNowWhatTheSocketTakes) {
  std::string text;
  while (text.size() < (20U << 20U)) text += std::to_string(text.size()) + " ";
  const std::string path = testing::TempDir() + "/live_now_" + std::to_string(::getpid());
  auto file = shards.at(0).files().open(path, OpenMode::kTruncate).value();
  ASSERT_TRUE(file->write_at(0, as_bytes(text)));
  shards.run([&] { return send_what_fits(&shards.at(0), Slice::unowned(as_bytes(text)), text); });
  LiveShards second(options());
  second.run([&] { return send_what_fits(&second.at(0), FileRange{file, 0, text.size()}, text); });
  ASSERT_TRUE(shards.at(0).files().remove_file(path));
}

// A file that is cut while its range waits for room stops the send without an event.
Task<int> send_what_is_cut(Shard* shard, FileRef file) {
  auto listener = shard->network().listen({"", 0}, 10).value();
  auto client = co_await shard->network().connect({"127.0.0.1", listener->port()}, seconds(5));
  auto server = shard->network().attach(std::move(*co_await listener->accept())).value();
  Fragments fragments;
  fragments.emplace_back(FileRange{file, 0, 20U << 20U});
  EXPECT_FALSE(server->write_now(fragments).value());
  static constexpr std::size_t kLeft = (12U << 20U) + 1;
  EXPECT_TRUE(file->truncate(kLeft));
  const TimerId give_up = Executor::current()->start_timer(seconds(10), [&server] { server->close(); });
  const auto read = [](Connection* connection, Gate::Pass pass) -> Task<void> {
    const auto inside = std::move(pass);
    EXPECT_EQ((co_await read_exactly(connection, kLeft)).size(), kLeft);
  };
  Gate gate;
  spawn(read(client->get(), gate.enter()));
  EXPECT_EQ((co_await server->write(std::move(fragments))).error().code, Errc::kIo);
  Executor::current()->cancel_timer(give_up);
  co_await gate.wait_empty();
  co_return 0;
}

TEST_P(Live, TellsThatAFileEndsBeforeItsRange) {
  const std::string path = testing::TempDir() + "/live_cut_" + std::to_string(::getpid());
  auto file = shards.at(0).files().open(path, OpenMode::kTruncate).value();
  ASSERT_TRUE(file->write_at(0, as_bytes(std::string(20U << 20U, 'd'))));
  shards.run([&] { return send_what_is_cut(&shards.at(0), file); });
  ASSERT_TRUE(shards.at(0).files().remove_file(path));
}

Task<int> probe_ports(Shard* shard) {
  auto& network = shard->network();
  const auto probe = network.listen({"127.0.0.1", 0}, 0).value();
  EXPECT_FALSE(co_await network.connect({"127.0.0.1", probe->port()}, seconds(5)));
  const auto taken = network.listen({"127.0.0.1", 0}, 10).value();
  EXPECT_EQ(network.listen({"127.0.0.1", taken->port()}, 0).error().code, Errc::kAddressInUse);
  co_return 0;
}

TEST_P(Live, ListenerWithoutBacklogOnlyTestsThePort) {
  EXPECT_EQ(shards.run([&] { return probe_ports(&shards.at(0)); }), 0);
}

Task<int> closing(Shard* shard) {
  auto& network = shard->network();
  auto listener = network.listen({"127.0.0.1", 0}, 10).value();
  EXPECT_EQ(network.listen({"127.0.0.1", listener->port()}, 10).error().code, Errc::kAddressInUse);
  auto client = co_await network.connect({"127.0.0.1", listener->port()}, seconds(5));
  auto server = network.attach(std::move(*co_await listener->accept())).value();
  std::array<std::uint8_t, 10> buffer{};
  EXPECT_EQ(server->read_now(buffer).value(), 0U);
  // Bytes and the end arrive together; both are seen.
  Fragments fragments;
  fragments.emplace_back(Slice::copy_of(as_bytes("bye")));
  EXPECT_TRUE(co_await (*client)->write(std::move(fragments)));
  (*client)->close();
  co_await sleep_for(milliseconds(10));
  EXPECT_EQ((co_await server->read_some(buffer)).value(), 3U);
  EXPECT_EQ((co_await server->read_some(buffer)).value(), 0U);
  EXPECT_EQ(server->read_now(buffer).error().code, Errc::kClosed);
  EXPECT_EQ((co_await (*client)->read_some(buffer)).error().code, Errc::kClosed);
  const std::uint16_t port = listener->port();
  Executor::current()->start_timer(milliseconds(1), [&listener] { listener->close(); });
  EXPECT_EQ((co_await listener->accept()).error().code, Errc::kClosed);
  EXPECT_EQ((co_await network.connect({"127.0.0.1", port}, seconds(5))).error().code, Errc::kClosed);
  EXPECT_EQ((co_await network.connect({"no.such.host.invalid", port}, seconds(5))).error().code, Errc::kNotFound);
  co_return 0;
}

TEST_P(Live, ClosesAndRefuses) {
  shards.run([&] { return closing(&shards.at(0)); });
}

}  // namespace
}  // namespace dohle::runtime
