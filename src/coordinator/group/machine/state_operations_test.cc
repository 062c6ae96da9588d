// Share groups in a GroupCoordinator, over a partition and share coordinators in memory.
#include "group/machine/state_operations.h"

#include <chrono>

#include <coordinator/group/group_coordinator.h>
#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

#include "group/record_bytes.h"
#include "memory_partition.h"
#include "memory_share_state.h"
#include "test_topics.h"

namespace dohle::coordinator::share {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;

// One coordinator with the share group "group".
class ShareWorld {
 public:
  struct Consumer {
    std::vector<Text> topics{"orders"};
    std::int32_t epoch = 0;
    Partitions assigned;
  };

  explicit ShareWorld(std::uint64_t seed = 1) : shards(1, seed) {
    const auto scope = shards.enter(0);
    coordinator = std::make_unique<GroupCoordinator>(shards.at(0), writer, share_state, clock, topics, GroupConfig{});
    coordinator->elected(0, LeaderEpoch(leader_epoch_));
  }
  ~ShareWorld() {
    shards.run(0, [this] { return coordinator->stop(); });
    const auto scope = shards.enter(0);
    coordinator.reset();
  }

  void reload() {
    const auto scope = shards.enter(0);
    coordinator->elected(0, LeaderEpoch(++leader_epoch_));
  }
  void beat(const std::string& id, bool leaves = false) {
    shards.run_until_idle();
    Consumer& consumer = consumers[id];
    HeartbeatRequest request;
    request.group_id = "group";
    request.member_id = Text(id);
    request.member_epoch = leaves ? kLeavingEpoch : consumer.epoch;
    if (request.member_epoch == kJoiningEpoch) request.subscribed_topic_names = consumer.topics;
    const auto response = shards.run(0, [&] { return coordinator->share_heartbeat(0, {}, request); });
    consumer.epoch = response.member_epoch;
    if (response.error_code != 0 || response.assignment) consumer.assigned.clear();
    if (response.assignment) {
      for (const auto& row : response.assignment->topic_partitions) {
        consumer.assigned[row.topic_id].insert(row.partitions.begin(), row.partitions.end());
      }
    }
    if (leaves) consumers.erase(id);
  }
  void settle(int rounds = 3) {
    for (int round = 0; round < rounds; ++round) {
      for (const auto& [id, consumer] : consumers) beat(id);
      shards.advance(milliseconds(5'000));
    }
  }
  runtime::Task<ErrorCode> alter(std::int32_t partition, std::int64_t offset) {
    protocol::AlterShareGroupOffsetsRequest request;
    request.group_id = "group";
    request.topics.push_back({.topic_name = "orders", .partitions = {{partition, offset}}});
    const auto response = co_await coordinator->alter_share_offsets(0, {}, request);
    const bool failed = response.error_code != 0;
    co_return protocol::error_code_from(failed ? response.error_code : response.responses[0].partitions[0].error_code);
  }
  runtime::Task<ErrorCode> delete_offsets() {
    protocol::DeleteShareGroupOffsetsRequest request;
    request.group_id = "group";
    request.topics.push_back({"orders"});
    const auto response = co_await coordinator->delete_share_offsets(0, {}, request);
    co_return protocol::error_code_from(response.responses.empty() ? response.error_code
                                                                   : response.responses[0].error_code);
  }
  runtime::Task<ErrorCode> delete_group() {
    std::vector<std::string> ids(1, "group");
    const auto results = co_await coordinator->delete_groups(0, {}, std::move(ids));
    co_return protocol::error_code_from(results.at(0).error_code);
  }
  ErrorCode finish(runtime::Task<ErrorCode> operation) {
    shards.run_until_idle();
    return shards.run(0, [&] { return std::move(operation); });
  }
  void start(runtime::Task<ErrorCode> operation) {
    const auto scope = shards.enter(0);
    runtime::spawn(discard(std::move(operation)));
  }
  Partitions initialized() {
    shards.run_until_idle();
    ShareOffsetsGroup request;
    request.group_id = "group";
    return shards.run(0, [&] { return coordinator->list_share_partitions(0, {}, request); }).value_or(Partitions{});
  }
  // The encoded ShareGroupDescribe response.
  ByteVector described() {
    shards.run_until_idle();
    protocol::ShareGroupDescribeResponse response;
    response.groups = shards.run(0, [&] { return coordinator->describe_share_groups(0, {}, {"group"}); });
    const auto scope = shards.enter(0);
    return encode_value(response, 1);
  }
  std::int64_t& start_offset(std::int32_t partition) {
    return share_state.states.at({"group", orders, partition}).start_offset;
  }

  runtime::MemoryShards shards;
  runtime::SettledClock clock{shards.clock()};
  TestTopics topics;
  Uuid orders = topics.set("orders", 2);
  MemoryPartition writer;
  MemoryShareState share_state;
  std::unique_ptr<GroupCoordinator> coordinator;
  std::map<std::string, Consumer> consumers;

 private:
  static runtime::Task<void> discard(runtime::Task<ErrorCode> operation) { (void)co_await std::move(operation); }

  std::int32_t leader_epoch_ = 1;
};

TEST(ShareState, ALateInitializationDoesNotResetConsumedPartitions) {
  ShareWorld world;
  world.share_state.is_available = [attempts = 0]() mutable { return ++attempts > 1; };
  world.beat("a");
  world.settle();
  ASSERT_EQ(world.consumers["a"].assigned, (Partitions{{world.orders, {0, 1}}}));
  world.start_offset(0) = 42;
  world.share_state.apply(world.share_state.delayed.at(0));
  EXPECT_EQ(world.start_offset(0), 42);
}

TEST(ShareState, AlteredOffsetsOutliveTheCoordinatorAndTheNextMember) {
  ShareWorld world;
  EXPECT_EQ(world.finish(world.alter(2, 7)), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(world.finish(world.delete_offsets()), ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(world.finish(world.alter(1, 7)), ErrorCode::kNone);
  world.reload();
  world.beat("a");
  world.settle(10);
  EXPECT_EQ(world.start_offset(1), 7);
  EXPECT_EQ(world.consumers["a"].assigned, (Partitions{{world.orders, {0, 1}}}));
  EXPECT_EQ(world.finish(world.alter(1, 8)), ErrorCode::kNonEmptyGroup);
  EXPECT_EQ(world.finish(world.delete_offsets()), ErrorCode::kNonEmptyGroup);
  EXPECT_EQ(world.finish(world.delete_group()), ErrorCode::kNonEmptyGroup);
}

TEST(ShareState, AFailedDeletionCanBeRepeated) {
  for (const auto deletion : {&ShareWorld::delete_offsets, &ShareWorld::delete_group}) {
    ShareWorld world;
    world.beat("a");
    world.beat("a", /*leaves=*/true);
    world.share_state.is_available = [attempts = 0]() mutable { return ++attempts > 1; };
    EXPECT_EQ(world.finish((world.*deletion)()), ErrorCode::kCoordinatorNotAvailable);
    EXPECT_EQ(world.share_state.states.size(), 2U);
    world.reload();
    EXPECT_EQ(world.finish((world.*deletion)()), ErrorCode::kNone);
    EXPECT_TRUE(world.share_state.states.empty());
    EXPECT_EQ(world.finish(world.delete_offsets()), deletion == &ShareWorld::delete_group
                                                        ? ErrorCode::kGroupIdNotFound
                                                        : ErrorCode::kUnknownTopicOrPartition);
  }
}

void join_during_deletion(bool coordinator_moves) {
  ShareWorld world;
  world.beat("a");
  world.beat("a", /*leaves=*/true);
  world.share_state.delay = milliseconds(1'000);
  world.start(world.delete_group());
  world.shards.run_until_idle();
  world.share_state.delay = milliseconds(0);
  if (coordinator_moves) world.reload();
  world.beat("b");
  world.settle(coordinator_moves ? 10 : 4);
  EXPECT_EQ(world.consumers["b"].assigned, (Partitions{{world.orders, {0, 1}}}));
  EXPECT_EQ(world.share_state.states.size(), 2U);
}

TEST(ShareState, AMemberThatJoinsDuringADeletionGetsNewState) {
  join_during_deletion(/*coordinator_moves=*/false);
  join_during_deletion(/*coordinator_moves=*/true);
}

void change_something(ShareWorld& world) {
  runtime::Random& random = world.shards.random();
  const std::string id(1, static_cast<char>('a' + random.below(4)));
  const auto choice = random.below(20);
  if (choice < 8) {
    if (id == "d") world.consumers[id].topics = {"orders", "returns"};
    world.beat(id);
  } else if (choice < 10) {
    for (const auto& [each, consumer] : std::map(world.consumers)) world.beat(each, /*leaves=*/true);
  } else if (choice == 10) {
    world.start(world.alter(static_cast<std::int32_t>(random.below(2)), 5));
  } else if (choice == 11) {
    world.start(random.below(2) == 0 ? world.delete_offsets() : world.delete_group());
  } else if (choice == 12) {
    world.topics.set("orders", world.topics.find_topic("orders")->partitions + 1);
  } else if (choice == 13) {
    // The topic is re-created. The coordinator may miss the deletion.
    const auto old = world.topics.find_topic("returns");
    const auto scope = world.shards.enter(0);
    world.topics.remove("returns");
    if (old && random.below(2) == 0) world.coordinator->topics_deleted({{"returns", TopicId{old->id}}});
    world.topics.set("returns", 2);
  } else if (choice == 14) {
    world.writer.fail_append(Errc::kTimedOut, random.below(3));
  } else if (choice == 15) {
    // The replayed state equals the live state. The requests in flight end first.
    world.shards.advance(milliseconds(4'000));
    world.shards.run_until_idle();
    const auto live = std::pair(world.described(), world.initialized());
    world.reload();
    EXPECT_EQ(std::pair(world.described(), world.initialized()), live);
  } else {
    world.share_state.delay = milliseconds(random.below(300));
    world.shards.advance(milliseconds(random.below(choice == 16 ? 50'000 : 600)));
  }
}

TEST(ShareState, InitializedPartitionsHaveStateAndAllAreAssignedAfterRandomFaults) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    ShareWorld world(seed);
    world.share_state.is_available = [&world] { return world.shards.random().below(4) > 0; };
    for (int step = 0; step < 80; ++step) {
      change_something(world);
      for (const auto& [topic, numbers] : world.initialized()) {
        for (const std::int32_t n : numbers) ASSERT_TRUE(world.share_state.states.contains({"group", topic, n}));
      }
    }
    world.share_state.is_available = [] { return true; };
    world.beat("a");
    world.settle(30);
    std::set<std::int32_t> assigned;
    for (auto& [id, consumer] : world.consumers) {
      EXPECT_FALSE(consumer.assigned.empty()) << id;
      assigned.merge(consumer.assigned[world.orders]);
    }
    EXPECT_EQ(std::ssize(assigned), world.topics.find_topic("orders")->partitions);
  }
}

}  // namespace
}  // namespace dohle::coordinator::share
