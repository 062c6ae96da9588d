// A leader and its follower, both here: what one of them reads the other appends.
#include <gtest/gtest.h>

#include <array>
#include <limits>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <records/batch.h>
#include <records/builder.h>
#include <replication/partition.h>
#include <runtime/memory/memory_shards.h>
#include <storage/log_manager.h>

#include "testing/fake_host.h"

namespace dohle::replication {
namespace {

using runtime::Task;
using std::chrono::milliseconds;

const BrokerId kLeader{1};
const BrokerId kFollower{2};

Slice batch(int count = 1) {
  records::BatchBuilder builder({});
  for (int i = 0; i < count; ++i) builder.append(1, std::nullopt, as_bytes("value"));
  return builder.build();
}

Leadership led_by(std::int32_t epoch, std::vector<BrokerId> isr = {kLeader, kFollower}) {
  return {
      .epoch = LeaderEpoch(epoch), .partition_epoch = epoch, .replicas = {kLeader, kFollower}, .isr = std::move(isr)};
}

struct CountingWatch final : Partition::Watch {
  void wake() override { ++count; }
  int count = 0;
};

class World {
 public:
  explicit World(std::int64_t flush = storage::kMaxLong, std::int32_t min_isr = 1) {
    config_.flush_messages = flush;
    config_.min_insync_replicas = min_isr;
    for (FakeHost* host : {&leader_host, &follower_host})
      host->brokers = {{kLeader, {1, true}}, {kFollower, {1, true}}};
    shards.run(0, [this] { return open(); });
  }
  ~World() {
    shards.run(0, [this] { return close(); });
  }

  // One fetch: what the follower tells, what it gets, and what it makes of it. False: there was nothing.
  Task<bool> exchange() {
    const FetchPosition asked = follower->position();
    const auto read = co_await leader->read({.from = asked.from,
                                             .max_bytes = 1 << 20,
                                             .min_one_batch = true,
                                             .isolation = Isolation::kLogEnd,
                                             .current_leader_epoch = asked.leader_epoch,
                                             .last_fetched_epoch = asked.last_epoch,
                                             .follower = FollowerFetch{follower_id, 1, asked.log_start}});
    EXPECT_TRUE(read) << static_cast<int>(read.error().code);
    if (!read) co_return false;
    if (read->diverging) {
      EXPECT_TRUE(co_await follower->cut_diverging(asked, *read->diverging));
      co_return true;
    }
    const LeaderMarks marks{read->high_watermark, read->log_start};
    if (read->bytes == 0) {
      follower->take_marks(marks);
      co_return false;
    }
    for (const auto& part : read->records) {
      EXPECT_TRUE(co_await follower->take_fetched(follower->position(), std::get<Slice>(part), marks));
    }
    EXPECT_TRUE(co_await follower->secure());
    co_return true;
  }
  Task<void> catch_up() {
    while (co_await exchange()) {
    }
  }

  runtime::MemoryShards shards{1, 42};
  FakeHost leader_host{kLeader};
  FakeHost follower_host{kFollower};
  BrokerId follower_id = kFollower;
  std::shared_ptr<Partition> leader;
  std::shared_ptr<Partition> follower;

 private:
  Task<std::shared_ptr<Partition>> make(std::string topic, std::uint64_t id, FakeHost* host) {
    const TopicIdPartition at{{Uuid{7, id}}, 0};
    auto log = co_await logs_->on(0).get_or_create({topic, 0}, at.topic, config_);
    EXPECT_TRUE(log) << log.error().message;
    co_return std::make_shared<Partition>(at, topic, *host, **log);
  }
  Task<void> open() {
    storage::LogManagerConfig manager;
    manager.log_dirs = {"/data"};
    manager.shard_of = [](const TopicIdPartition&) { return std::size_t{0}; };
    auto logs = storage::LogManager::open(shards, std::move(manager));
    EXPECT_TRUE(logs) << logs.error().message;
    logs_ = std::move(*logs);
    leader = co_await make("leader", 1, &leader_host);
    follower = co_await make("follower", 2, &follower_host);
  }
  Task<void> close() {
    co_await leader->close({Errc::kNotLeader, "the test ends"});
    co_await follower->close({Errc::kNotLeader, "the test ends"});
    leader.reset();
    follower.reset();
    EXPECT_TRUE(co_await logs_->shutdown(-1));
    logs_.reset();
  }

  storage::LogConfig config_;
  std::unique_ptr<storage::LogManager> logs_;
};

// A peer whose offsets and epochs are near the true ones, or at the limits of their types.
class LyingPeer {
 public:
  LyingPeer(std::uint64_t seed, Partition& target) : random_(seed), target_(target) {}

  Task<void> act_as_leader() {
    const FetchPosition asked = target_.position();
    const LeaderMarks marks{offset(), offset()};
    const auto choice = random_() % 6;
    if (choice == 0) {
      static_cast<void>(co_await target_.cut_diverging(asked, {epoch(), offset()}));
    } else if (choice == 1) {
      const Offset end = offset();
      const auto fitted = co_await target_.fit_into(asked, marks.log_start, end);
      EXPECT_TRUE(end >= Offset(0) || (!fitted && target_.position() == asked));
    } else {
      static_cast<void>(co_await target_.take_fetched(asked, batches(), marks));
    }
    if (random_() % 2 == 0) EXPECT_TRUE(co_await target_.secure());
  }

  Task<void> act_as_follower() {
    const Offset before = target_.high_watermark();
    static_cast<void>(target_.append(batch(2), true));
    if (random_() % 2 == 0) EXPECT_TRUE(co_await target_.secure());
    static_cast<void>(co_await target_.read({.from = offset(),
                                             .max_bytes = 1000,
                                             .isolation = Isolation::kLogEnd,
                                             .current_leader_epoch = epoch(),
                                             .last_fetched_epoch = epoch(),
                                             .follower = FollowerFetch{kFollower, 1, offset()}}));
    static_cast<void>(target_.delete_records_before(offset()));
    EXPECT_GE(target_.high_watermark(), before);
  }

 private:
  Offset offset() {
    const Offset end = target_.log().log_end();
    const std::array anchors{end, end, end, end, Offset(0), end + (std::int64_t{1} << 31), Offset(storage::kMaxLong)};
    const Offset anchor = anchors[random_() % anchors.size()];
    return random_() % 2 == 0 ? anchor : anchor + (static_cast<std::int64_t>(random_() % 7) - 3);
  }
  LeaderEpoch epoch() {
    const std::int32_t own = target_.leader_epoch().value();
    const std::array values{own, own, own, own, own - 1, own + 1, -1, std::numeric_limits<std::int32_t>::min()};
    return LeaderEpoch(values[random_() % values.size()]);
  }
  Slice batches() {
    std::string bytes;
    Offset base = offset();
    for (auto left = random_() % 4; left > 0; --left) {
      Slice next = batch(3);
      records::set_base_offset(next.mutable_bytes(), base);
      records::set_leader_epoch(next.mutable_bytes(), epoch());
      bytes += as_text(next.bytes());
      base = random_() % 3 == 0 ? offset() : base + 3;
    }
    return Slice::copy_of(as_bytes(bytes));
  }

  std::mt19937_64 random_;
  Partition& target_;
};

Task<void> alternate_roles_against_a_lying_peer(World* world, std::uint64_t seed) {
  Partition& partition = *world->leader;
  storage::LogConfig config = partition.log().config();
  config.index_interval_bytes = 1;
  config.cleanup_compact = seed % 3 == 0;
  partition.log().update_config(config);
  LyingPeer peer(seed, partition);
  for (std::int32_t epoch = 1; epoch < 8; epoch += 2) {
    partition.follow(LeaderEpoch(epoch));
    for (int step = 0; step < 12; ++step) co_await peer.act_as_leader();
    EXPECT_TRUE(partition.lead(led_by(epoch + 1)));
    for (int step = 0; step < 6; ++step) co_await peer.act_as_follower();
  }
}

// A violated invariant ends the process.
TEST(LyingPeers, ViolateNoInvariant) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    World world(seed % 2 == 0 ? 1 : storage::kMaxLong);
    world.shards.run(0, [&] { return alternate_roles_against_a_lying_peer(&world, seed); });
  }
}

Task<void> the_watermark_waits_for_the_follower(World* world) {
  Partition& leader = *world->leader;
  EXPECT_TRUE(leader.lead(led_by(1)));
  world->follower->follow(LeaderEpoch(1));
  CountingWatch end;
  CountingWatch either;
  CountingWatch client;
  leader.watch_end(Offset(0), kNoOffset, end);
  leader.watch_end(Offset(3), Offset(0), either);
  leader.watch(Offset(0), client);
  EXPECT_TRUE(leader.append(batch(3), true));
  EXPECT_EQ(end.count, 1) << "followers are told at once";
  EXPECT_EQ(client.count, 0);
  EXPECT_EQ(leader.high_watermark(), Offset(0));
  EXPECT_EQ((co_await leader.wait_high_watermark(Offset(3), milliseconds(10))).error().code, Errc::kTimedOut);
  const auto seen = co_await leader.read({.from = Offset(0), .max_bytes = 1000});
  EXPECT_TRUE(seen->at_end) << "clients do not read what may be lost";

  EXPECT_TRUE(co_await world->exchange());
  EXPECT_EQ(world->follower->log().log_end(), Offset(3));
  EXPECT_EQ(leader.high_watermark(), Offset(0)) << "it has not said yet that it has them";
  leader.watch_end(Offset(3), Offset(0), either);
  EXPECT_FALSE(co_await world->exchange());
  EXPECT_EQ(leader.high_watermark(), Offset(3));
  EXPECT_EQ(client.count, 1);
  EXPECT_EQ(either.count, 2) << "an append, and the high watermark";
  EXPECT_EQ(world->follower->high_watermark(), Offset(3));
  EXPECT_EQ(world->follower->lag(), 0);
}

TEST(Follower, TheWatermarkWaitsForIt) {
  World world;
  world.shards.run(0, [&] { return the_watermark_waits_for_the_follower(&world); });
}

Task<void> what_is_confirmed_is_on_disk(World* world) {
  EXPECT_TRUE(world->leader->lead(led_by(1)));
  world->follower->follow(LeaderEpoch(1));
  EXPECT_TRUE(world->leader->append(batch(3), true));
  EXPECT_TRUE(co_await world->exchange());
  EXPECT_EQ(world->follower->log().flushed_end(), Offset(3)) << "before the next fetch says so";
  EXPECT_TRUE(co_await world->leader->log().commit(Offset(3)));
  EXPECT_EQ(world->leader->high_watermark(), Offset(0));
  EXPECT_FALSE(co_await world->exchange());
  EXPECT_EQ(world->leader->high_watermark(), Offset(3));
}

TEST(Follower, WhatItConfirmsIsOnDisk) {
  World world(1);
  world.shards.run(0, [&] { return what_is_confirmed_is_on_disk(&world); });
}

Task<void> only_replicas_with_our_epoch_count(World* world) {
  Partition& leader = *world->leader;
  EXPECT_TRUE(leader.lead(led_by(3)));
  EXPECT_TRUE(leader.append(batch(), false));
  const auto ask = [&leader](BrokerId who, std::int32_t epoch, std::int64_t life) {
    const auto read = leader.read_now({.from = Offset(1),
                                       .isolation = Isolation::kLogEnd,
                                       .current_leader_epoch = LeaderEpoch(epoch),
                                       .follower = FollowerFetch{who, life, Offset(0)}});
    return read ? std::nullopt : std::optional(read.error().code);
  };
  world->leader_host.brokers[kFollower].epoch = 5;
  EXPECT_EQ(ask(BrokerId(7), 3, 5), Errc::kUnknownEpoch) << "a replica that we have not heard of";
  EXPECT_EQ(ask(BrokerId(7), -1, 5), Errc::kNotLeader);
  EXPECT_EQ(ask(kFollower, 2, 5), Errc::kFencedEpoch);
  EXPECT_EQ(ask(kFollower, 4, 5), Errc::kUnknownEpoch);
  EXPECT_EQ(ask(kFollower, 3, 4), Errc::kNotLeader) << "it has died since";
  EXPECT_EQ(ask(kFollower, -1, 5), std::nullopt);
  EXPECT_EQ(leader.high_watermark(), Offset(0));
  EXPECT_EQ(ask(kFollower, 3, 5), std::nullopt);
  EXPECT_EQ(leader.high_watermark(), Offset(1));
  co_return;
}

TEST(Follower, CountsUnderTheLeadersEpochOnly) {
  World world;
  world.shards.run(0, [&] { return only_replicas_with_our_epoch_count(&world); });
}

// The leader of epoch 1 has records that nobody else has; the other one leads epoch 2 without them.
Task<void> logs_that_part_are_cut(World* world) {
  EXPECT_TRUE(world->leader->lead(led_by(1)));
  EXPECT_TRUE(world->leader->append(batch(5), false));
  world->follower->follow(LeaderEpoch(1));
  co_await world->catch_up();
  EXPECT_TRUE(world->leader->append(batch(4), false));
  EXPECT_TRUE(world->leader->append(batch(4), false));
  std::swap(world->leader, world->follower);
  world->follower_id = kLeader;
  world->follower->follow(LeaderEpoch(2));
  EXPECT_TRUE(world->leader->lead(led_by(2)));
  EXPECT_TRUE(world->leader->is_catching_up() || world->leader->high_watermark() == Offset(5));
  EXPECT_TRUE(world->leader->append(batch(2), false));
  EXPECT_EQ(world->follower->log().log_end(), Offset(13));
  co_await world->catch_up();
  EXPECT_EQ(world->follower->log().log_end(), Offset(7));
  EXPECT_EQ(world->follower->log().epoch_at(Offset(5)), LeaderEpoch(2));
  EXPECT_EQ(world->follower->high_watermark(), Offset(7));
}

TEST(Follower, CutsWhereTheLogsPart) {
  World world;
  world.shards.run(0, [&] { return logs_that_part_are_cut(&world); });
}

Task<void> old_answers_are_dropped(World* world) {
  Partition& follower = *world->follower;
  follower.follow(LeaderEpoch(1));
  const FetchPosition asked = follower.position();
  follower.follow(LeaderEpoch(2));
  EXPECT_EQ((co_await follower.take_fetched(asked, batch(), {})).error().code, Errc::kNotLeader);
  EXPECT_EQ((co_await follower.cut_diverging(asked, {LeaderEpoch(0), Offset(0)})).error().code, Errc::kNotLeader);
  EXPECT_TRUE(follower.lead(led_by(3)));
  EXPECT_EQ((co_await follower.take_fetched(follower.position(), batch(), {})).error().code, Errc::kNotLeader);
  EXPECT_EQ(follower.log().log_end(), Offset(0));
}

TEST(Follower, DropsWhatAnotherEpochFetched) {
  World world;
  world.shards.run(0, [&] { return old_answers_are_dropped(&world); });
}

Task<void> the_leaders_start_is_taken_over(World* world) {
  EXPECT_TRUE(world->leader->lead(led_by(1, {kLeader})));
  EXPECT_TRUE(world->leader->append(batch(10), false));
  EXPECT_TRUE(world->leader->append(batch(10), false));
  EXPECT_TRUE(world->leader->delete_records_before(Offset(15)));
  Partition& follower = *world->follower;
  follower.follow(LeaderEpoch(1));
  EXPECT_TRUE(co_await follower.fit_into(follower.position(), Offset(15), Offset(20)));
  EXPECT_EQ(follower.log().log_start(), Offset(15));
  co_await world->catch_up();
  EXPECT_EQ(follower.log().log_start(), Offset(15)) << "the batch that has it begins at 10";
  EXPECT_EQ(follower.log().log_end(), Offset(20));
  EXPECT_TRUE(world->leader->delete_records_before(Offset(18)));
  co_await world->catch_up();
  EXPECT_EQ(follower.log().log_start(), Offset(18));
  EXPECT_TRUE(co_await follower.fit_into(follower.position(), Offset(30), Offset(40)));
  EXPECT_EQ(follower.log().log_start(), Offset(30));
  EXPECT_TRUE(co_await follower.fit_into(follower.position(), Offset(0), Offset(25)));
  EXPECT_EQ(follower.log().log_end(), Offset(25));
  const FetchPosition asked = follower.position();
  co_await follower.close({Errc::kClosed, "the topic is deleted"});
  EXPECT_FALSE(co_await follower.fit_into(asked, Offset(0), Offset(25))) << "a closed replica has no log to look at";
}

TEST(Follower, BeginsAndEndsWhereItsLeaderDoes) {
  World world;
  world.shards.run(0, [&] { return the_leaders_start_is_taken_over(&world); });
}

Task<void> clients_may_read_from_it(World* world) {
  EXPECT_TRUE(world->leader->lead(led_by(1)));
  world->follower->follow(LeaderEpoch(1));
  EXPECT_TRUE(world->leader->append(batch(2), false));
  EXPECT_TRUE(co_await world->exchange());
  const ReadRequest any{.from = Offset(0), .max_bytes = 1000, .leader_only = false};
  EXPECT_TRUE((co_await world->follower->read(any))->at_end) << "it does not know yet that they are replicated";
  CountingWatch reader;
  world->follower->watch(Offset(0), reader);
  EXPECT_FALSE(co_await world->exchange());
  EXPECT_EQ(reader.count, 1);
  EXPECT_GT((co_await world->follower->read(any))->bytes, 0U);
  EXPECT_EQ((co_await world->follower->read({.from = Offset(0), .max_bytes = 1000})).error().code, Errc::kNotLeader);
}

TEST(Follower, ClientsMayReadFromIt) {
  World world;
  world.shards.run(0, [&] { return clients_may_read_from_it(&world); });
}

// The follower led before, and has other records below the place where the leader's log now starts.
Task<void> the_log_ends_inside_the_leaders_first_batch(World* world) {
  Partition& leader = *world->leader;
  Partition& follower = *world->follower;
  EXPECT_TRUE(follower.lead(led_by(0, {kFollower})));
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(follower.append(batch(), false));
  EXPECT_TRUE(leader.lead(led_by(1, {kLeader})));
  EXPECT_TRUE(leader.append(batch(4), false));
  EXPECT_TRUE(leader.delete_records_before(Offset(2)));
  follower.follow(LeaderEpoch(1));
  const auto read = leader.read_now({.from = Offset(2), .max_bytes = 1 << 20}).value();
  const LeaderMarks marks{read.high_watermark, read.log_start};
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(co_await follower.take_fetched(follower.position(), std::get<Slice>(read.records.at(0)), marks));
  }
  EXPECT_EQ(follower.log().log_start(), Offset(2));
  EXPECT_EQ(follower.log().log_end(), Offset(4));
}

TEST(Follower, TruncatesWhenItsLogEndsInsideTheLeadersFirstBatch) {
  World world;
  world.shards.run(0, [&] { return the_log_ends_inside_the_leaders_first_batch(&world); });
}

Task<void> isr_changes_go_through_the_controller(World* world) {
  Partition& leader = *world->leader;
  auto& proposals = world->leader_host.proposals;
  EXPECT_TRUE(leader.lead(led_by(1, {kLeader})));
  EXPECT_EQ(leader.append(batch(), true).error().error.code, Errc::kNotEnoughReplicas);
  world->follower->follow(LeaderEpoch(1));
  EXPECT_FALSE(co_await world->exchange());
  EXPECT_EQ(proposals.size(), 1U);
  if (proposals.size() != 1) co_return;
  leader.settle_isr(proposals[0].number, {.epoch = LeaderEpoch(1), .partition_epoch = 2, .isr = {kLeader, kFollower}});
  EXPECT_TRUE(leader.append(batch(), true));
  world->leader_host.clock = world->leader_host.clock + std::chrono::seconds(31);
  leader.review_isr(true);
  EXPECT_EQ(proposals.size(), 2U) << "the follower is silent";
  EXPECT_EQ(leader.high_watermark(), Offset(0));
  leader.settle_isr(proposals.back().number, {.epoch = LeaderEpoch(1), .partition_epoch = 3, .isr = {kLeader}});
  EXPECT_EQ(leader.high_watermark(), Offset(0)) << "fewer than min.insync.replicas";
  EXPECT_FALSE(leader.has_enough_in_sync());
}

TEST(Follower, IsrChangesGoThroughTheController) {
  World world(storage::kMaxLong, 2);
  world.shards.run(0, [&] { return isr_changes_go_through_the_controller(&world); });
}

}  // namespace
}  // namespace dohle::replication
