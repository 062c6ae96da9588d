// ShareCoordinator on one partition in memory. tests/oracle/share_groups compares its responses and records with
// Kafka's.
#include <coordinator/share/share_coordinator.h>

#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

#include "memory_partition.h"
#include "share/share_machine.h"
#include "test_topics.h"

namespace dohle::coordinator {
namespace {

using protocol::ErrorCode;
using runtime::Task;

// A partition whose start can be advanced.
class PrunablePartition final : public PartitionWriter {
 public:
  Task<Result<Offset>> append(std::int32_t partition, LeaderEpoch epoch, Slice batch, TransactionCheck check) override {
    return memory.append(partition, epoch, std::move(batch), check);
  }
  Result<> check(std::int32_t /*partition*/, const Slice& /*batch*/, TransactionCheck /*check*/) override { return {}; }
  Task<Result<>> wait_committed(std::int32_t partition, Offset last) override {
    return memory.wait_committed(partition, last);
  }
  Task<Result<Chunk>> read(std::int32_t partition, Offset from, std::size_t max_bytes) override {
    return memory.read(partition, std::max(from, start), max_bytes);
  }

  MemoryPartition memory;
  Offset start{0};
};

class ShareWorld {
 public:
  static constexpr std::chrono::milliseconds kInterval{1000};  // of cold snapshots and of pruning

  explicit ShareWorld(std::int32_t updates_per_snapshot = 3) : topic(topics.set("jobs", 4)) {
    const auto scope = shards.enter(0);
    coordinator.emplace(
        ShareCoordinator::Parts{.shard = shards.at(0),
                                .writer = log,
                                .clock = clock_,
                                .metadata = topics,
                                .delete_records = [this](std::int32_t /*partition*/, Offset offset) -> Result<> {
                                  log.start = std::max(log.start, offset);
                                  return {};
                                }},
        ShareCoordinatorConfig{.updates_per_snapshot = updates_per_snapshot,
                               .cold_snapshot_interval_ms = kInterval.count(),
                               .prune_interval_ms = kInterval.count()});
    coordinator->elected(0, LeaderEpoch(epoch_));
  }
  ~ShareWorld() {
    shards.run(0, [this] { return coordinator->stop(); });
  }
  ShareWorld(const ShareWorld&) = delete;
  ShareWorld& operator=(const ShareWorld&) = delete;

  // Calls `action` on the shard, and runs what follows from it.
  void on_shard(const std::function<void()>& action) {
    {
      const auto scope = shards.enter(0);
      action();
    }
    shards.run_until_idle();
  }
  void reload() {
    on_shard([this] { coordinator->elected(0, LeaderEpoch(++epoch_)); });
  }

  template <typename Request>
  StateResult<Request> execute(std::int32_t partition, StateInput<Request> input) {
    input.partition = partition;
    const SharePartitionKey key{.group_id = "workers", .topic_id = topic, .partition = partition};
    shards.run_until_idle();
    return shards.run(0, [&] { return coordinator->execute<Request>(0, key, input); });
  }
  ErrorCode initialize(std::int32_t partition, std::int32_t state_epoch, std::int64_t start_offset) {
    StateInput<ShareMachine::Initialize> input;
    input.state_epoch = state_epoch;
    input.start_offset = start_offset;
    return error_of(execute<ShareMachine::Initialize>(partition, input));
  }
  StateResult<ShareMachine::Read> read(std::int32_t partition, std::int32_t leader_epoch) {
    StateInput<ShareMachine::Read> input;
    input.leader_epoch = leader_epoch;
    return execute<ShareMachine::Read>(partition, input);
  }
  ErrorCode write(std::int32_t partition, const ShareState& update) {
    StateInput<ShareMachine::Write> input;
    input.state_epoch = update.state_epoch;
    input.leader_epoch = update.leader_epoch;
    input.start_offset = update.start_offset;
    append_state_batches(input.state_batches, update.batches);
    return error_of(execute<ShareMachine::Write>(partition, input));
  }
  static ErrorCode error_of(const auto& result) { return protocol::error_code_from(result.error_code); }

  runtime::MemoryShards shards{1};
  TestTopics topics;
  const Uuid topic;
  PrunablePartition log;
  std::optional<ShareCoordinator> coordinator;

 private:
  runtime::SettledClock clock_{shards.clock()};
  std::int32_t epoch_ = 0;
};

TEST(ShareCoordinator, FencesOldLeadersAndOldState) {
  ShareWorld world;
  EXPECT_EQ(world.write(0, {.state_epoch = 1}), ErrorCode::kInvalidRequest);
  ASSERT_EQ(world.initialize(0, 1, 10), ErrorCode::kNone);
  EXPECT_EQ(world.read(0, 5).start_offset, 10);
  world.reload();
  EXPECT_EQ(world.write(0, {.state_epoch = 1, .leader_epoch = 4}), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(ShareWorld::error_of(world.read(0, 4)), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(world.write(0, {.state_epoch = 1, .leader_epoch = 5}), ErrorCode::kNone);
  ASSERT_EQ(world.initialize(0, 2, 0), ErrorCode::kNone);
  EXPECT_EQ(world.write(0, {.state_epoch = 1, .leader_epoch = 5}), ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(world.write(0, {.state_epoch = 2, .leader_epoch = 4}), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(world.initialize(0, 1, 0), ErrorCode::kFencedStateEpoch);
}

TEST(ShareCoordinator, ColdSnapshotsLetTheLogBePrunedPastAnIdlePartition) {
  ShareWorld world;
  ASSERT_EQ(world.initialize(0, 1, 7), ErrorCode::kNone);
  ASSERT_EQ(world.initialize(1, 1, 0), ErrorCode::kNone);
  for (int i = 1; i <= 20; ++i) ASSERT_EQ(world.write(1, {.state_epoch = 1, .start_offset = i}), ErrorCode::kNone);
  world.shards.advance(3 * ShareWorld::kInterval);
  EXPECT_GT(world.log.start, Offset(20));
  const Offset idle_end = world.log.memory.log_end(0);
  world.shards.advance(10 * ShareWorld::kInterval);
  EXPECT_EQ(world.log.memory.log_end(0), idle_end);
  world.reload();
  EXPECT_EQ(world.read(0, 0).start_offset, 7);
  EXPECT_EQ(world.read(1, 0).start_offset, 20);
}

TEST(ShareCoordinator, PrunesWhenElectionsAreMoreFrequentThanTheInterval) {
  ShareWorld world;
  ASSERT_EQ(world.initialize(0, 1, 7), ErrorCode::kNone);
  ASSERT_EQ(world.initialize(1, 1, 0), ErrorCode::kNone);
  for (int i = 1; i <= 20; ++i) {
    ASSERT_EQ(world.write(1, {.state_epoch = 1, .start_offset = i}), ErrorCode::kNone);
    world.shards.advance(ShareWorld::kInterval / 4);
    world.reload();
  }
  EXPECT_GT(world.log.start, Offset(10));
  EXPECT_EQ(world.read(0, 0).start_offset, 7);
  EXPECT_EQ(world.read(1, 0).start_offset, 20);
}

TEST(ShareCoordinator, DoesNotPruneUpToAnUncommittedSnapshot) {
  ShareWorld world;
  ASSERT_EQ(world.initialize(0, 1, 7), ErrorCode::kNone);
  world.log.memory.hold_commits(true);
  world.shards.advance(3 * ShareWorld::kInterval);
  ASSERT_EQ(world.log.memory.log_end(0), Offset(2));
  EXPECT_EQ(world.log.start, Offset(0));
  world.on_shard([&] { world.log.memory.hold_commits(false); });
  EXPECT_EQ(world.log.start, Offset(1));
}

TEST(ShareCoordinator, RemovesTopicThatIsDeletedWhileLoading) {
  ShareWorld world;
  ASSERT_EQ(world.initialize(0, 1, 7), ErrorCode::kNone);
  world.log.memory.hold_reads(true);
  world.reload();
  EXPECT_EQ(ShareWorld::error_of(world.read(0, 0)), ErrorCode::kCoordinatorLoadInProgress);
  world.on_shard([&] { world.coordinator->topics_deleted({&world.topic, 1}); });
  world.on_shard([&] { world.log.memory.hold_reads(false); });
  world.reload();
  EXPECT_EQ(ShareWorld::error_of(world.read(0, 0)), ErrorCode::kInvalidRequest);
}

TEST(ShareCoordinator, RemovesDeletedTopicAfterFailedAppend) {
  ShareWorld world;
  ASSERT_EQ(world.initialize(0, 1, 7), ErrorCode::kNone);
  world.log.memory.fail_append(Errc::kNoSpace);
  world.on_shard([&] { world.coordinator->topics_deleted({&world.topic, 1}); });
  EXPECT_EQ(world.coordinator->metrics().share_partitions, 1U);
  world.shards.advance(2 * ShareWorld::kInterval);
  EXPECT_EQ(world.coordinator->metrics().share_partitions, 0U);
}

// One random operation on a share partition. `model` has all batches that were written, and changes only on success.
void random_share_operation(ShareWorld& world, runtime::Random& random, std::int32_t partition,
                            std::optional<ShareState>& model, std::int32_t step) {
  const auto below = [&](std::uint64_t bound) { return static_cast<std::int64_t>(random.below(bound)); };
  const auto choice = random.below(30);
  if (!model || choice == 0) {
    const ShareState fresh{.state_epoch = step, .leader_epoch = step, .start_offset = below(10)};
    if (world.initialize(partition, step, fresh.start_offset) == ErrorCode::kNone) model = fresh;
  } else if (choice == 1) {
    if (world.execute<ShareMachine::Delete>(partition, {}).error_code == 0) model.reset();
  } else if (choice < 5) {
    if (world.read(partition, step).error_code == 0) model->leader_epoch = step;
  } else {
    ShareState update = *model;
    update.start_offset += below(5) - 2;
    const std::int64_t first = model->start_offset + below(20);
    update.batches = {
        {first, first + below(6), static_cast<std::int8_t>(below(3) * 2), static_cast<std::int16_t>(below(4))}};
    if (world.write(partition, update) != ErrorCode::kNone) return;
    model->start_offset = std::max(model->start_offset, update.start_offset);
    model->batches.push_back(update.batches.front());
  }
}

TEST(ShareCoordinator, KeepsExactlyTheConfirmedStateUnderFailuresPruningAndReloads) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    runtime::SeededRandom random(seed);
    ShareWorld world(static_cast<std::int32_t>(random.below(6)));
    std::map<std::int32_t, std::optional<ShareState>> models;
    for (std::int32_t step = 1; step <= 200; ++step) {
      if (random.below(25) == 0) world.log.memory.fail_append(Errc::kNoSpace);
      if (random.below(8) == 0) world.shards.advance(ShareWorld::kInterval);
      if (random.below(15) == 0) world.reload();
      const auto partition = static_cast<std::int32_t>(random.below(4));
      auto& model = models[partition];
      random_share_operation(world, random, partition, model, step);
      const auto state = world.read(partition, model ? model->leader_epoch : step);
      if (ShareWorld::error_of(state) == ErrorCode::kNotCoordinator) continue;  // its append failed
      ASSERT_EQ(ShareWorld::error_of(state), model ? ErrorCode::kNone : ErrorCode::kInvalidRequest);
      if (!model) continue;
      std::vector<StateBatch> batches;
      append_state_batches(batches, state.state_batches);
      ASSERT_EQ(state.state_epoch, model->state_epoch);
      ASSERT_EQ(state.start_offset, model->start_offset);
      ASSERT_EQ(batches, merge_state_batches(model->batches, model->start_offset));
    }
    EXPECT_GT(world.log.start, Offset(0));
  }
}

}  // namespace
}  // namespace dohle::coordinator
