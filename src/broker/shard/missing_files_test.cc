// Every way to lose a segment of one replica, and damage that no checksum covers: the records are restored, and no
// replica moves its log start offset.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include <fmt/format.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/delete_records_request.h>
#include <records/batch.h>
#include <storage/incarnations.h>

#include "handlers/controller_requests.h"
#include "replica_world.h"

namespace dohle::broker {
namespace {

enum class SegmentLoss : std::uint8_t { kLogFile, kAllFiles, kAllFilesAndList, kAllFilesListAndEpochs, kTail };

constexpr std::size_t kBatchesPerSegment = 10;
constexpr std::size_t kSegmentCount = 3;

void lose_segment(runtime::MemoryFileSystem& disk, std::size_t index, SegmentLoss loss) {
  const std::string stem = fmt::format("/data/t-0/{:020}", index * kBatchesPerSegment);
  if (loss == SegmentLoss::kTail) {
    const auto file = disk.open(stem + ".log", runtime::OpenMode::kReadWrite).value();
    ASSERT_TRUE(file->truncate(file->size().value() / 2));
    return;
  }
  ASSERT_TRUE(disk.remove_file(stem + ".log"));
  if (loss == SegmentLoss::kLogFile) return;
  for (const char* suffix : {".index", ".timeindex"}) ASSERT_TRUE(disk.remove_file(stem + suffix));
  if (loss == SegmentLoss::kAllFiles) return;
  ASSERT_TRUE(disk.remove_file("/data/t-0/.dohle-segments"));
  if (loss == SegmentLoss::kAllFilesListAndEpochs) ASSERT_TRUE(disk.remove_file("/data/t-0/leader-epoch-checkpoint"));
}

// The victim, which leads if it is broker 1; whether it is stopped first; the segment; the loss.
class MissingSegment : public ::testing::TestWithParam<std::tuple<std::int32_t, bool, std::size_t, SegmentLoss>> {};
INSTANTIATE_TEST_SUITE_P(
    Cases, MissingSegment,
    ::testing::Combine(::testing::Values(1, 2), ::testing::Bool(), ::testing::Range<std::size_t>(0, kSegmentCount),
                       ::testing::Values(SegmentLoss::kLogFile, SegmentLoss::kAllFiles, SegmentLoss::kAllFilesAndList,
                                         SegmentLoss::kAllFilesListAndEpochs, SegmentLoss::kTail)));

TEST_P(MissingSegment, IsRestoredBeforeItsReplicaLeads) {
  const auto [victim, is_stopped, segment, loss] = GetParam();
  ReplicaWorld world(3, segment == 1 ? 4 : 1);
  world.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "2"}, {"segment.bytes", "1048576"}});
  std::vector<std::string> written;
  while (written.size() < (kSegmentCount * kBatchesPerSegment) - 2) {
    written.push_back(std::to_string(written.size()) + std::string(100'000, 'x'));
    ASSERT_EQ(world.produce(1, "t", written.back()).error, protocol::ErrorCode::kNone);
  }
  world.advance(std::chrono::seconds(10));

  if (is_stopped) {
    world.stop(victim, runtime::CrashLoss::kNothing);
    world.give_up(victim);
  }
  lose_segment(world.disk(victim), segment, loss);
  if (is_stopped) world.start(victim);
  world.advance(std::chrono::seconds(60));

  ASSERT_TRUE(world.partition("t").is_in_sync(victim));
  world.elect("t", victim);
  world.advance(std::chrono::seconds(10));
  for (const std::int32_t broker : {1, 2, 3}) {
    ASSERT_EQ(world.replica(broker, "t").log().log_start(), Offset(0)) << broker;
    EXPECT_TRUE(world.read(broker, "t") == written) << broker;
    EXPECT_EQ(world.replica_traffic(broker).lost_offsets, 0U);
  }
}

TEST(ShortTimeIndex, DoesNotLetRetentionDeleteRecentRecords) {
  constexpr std::uint64_t kTimeEntryBytes = 12;
  ReplicaWorld world(
      3, 1, {{"log.retention.check.interval.ms", "1000"}, {"log.flush.offset.checkpoint.interval.ms", "1000"}});
  world.create_topic(
      "t", {1, 2, 3},
      {{"segment.bytes", "1048576"}, {"retention.ms", "120000"}, {"message.timestamp.type", "LogAppendTime"}});
  for (std::size_t i = 0; i < kBatchesPerSegment + 2; ++i) {
    ASSERT_EQ(world.produce(1, "t", std::string(100'000, 'x')).error, protocol::ErrorCode::kNone);
    world.advance(std::chrono::seconds(1));
    // The first records age by 100 s. Small ones follow, because a quiet segment would be rolled.
    for (int step = 0; i == 2 && step < 10; ++step) {
      ASSERT_EQ(world.produce(1, "t", "x").error, protocol::ErrorCode::kNone);
      world.advance(std::chrono::seconds(10));
    }
  }
  world.advance(std::chrono::seconds(10));  // for the recovery point, so that the start does not rebuild the index
  world.stop(2, runtime::CrashLoss::kNothing);
  const auto index = world.disk(2).open("/data/t-0/00000000000000000000.timeindex", runtime::OpenMode::kReadWrite);
  ASSERT_TRUE(index.value()->truncate(kTimeEntryBytes));
  world.start(2);
  world.advance(std::chrono::seconds(30));
  EXPECT_EQ(world.replica(2, "t").log().log_start(), Offset(0));
}

// Three replicas of "t", which broker 1 leads.
class DamagedReplica {
 public:
  // ReplicaWorld loads logs with the broker's settings, and its records have no keys. So a topic that is compacted
  // only by the broker's default is recovered as a compacted one, and still takes those records.
  explicit DamagedReplica(config::TextMap settings = {}) : world(3, 1, std::move(settings)) {
    world.create_topic("t", {1, 2, 3}, {{"segment.bytes", "1048576"}, {"cleanup.policy", "delete"}});
  }
  void write(std::size_t count, std::size_t bytes = 10) {
    for (std::size_t i = 0; i < count; ++i) {
      written_.push_back(std::to_string(written_.size()) + std::string(bytes, 'x'));
      ASSERT_EQ(world.produce(1, "t", written_.back()).error, protocol::ErrorCode::kNone);
    }
  }
  void wait(int seconds) { world.advance(std::chrono::seconds(seconds)); }
  void kill(std::int32_t broker) {
    world.stop(broker, runtime::CrashLoss::kNothing);
    world.give_up(broker);
  }
  // Overwrites a header field of the first segment's batch at `offset`.
  template <typename Field>
  void overwrite(std::int32_t broker, std::int64_t offset, std::size_t field_at, Field value) {
    const std::string path = world.disk(broker).exists("/data/t-0") ? "/data/t-0" : "/more/t-0";
    const std::string segment = path + "/00000000000000000000.log";
    const std::string content = runtime::read_file(world.disk(broker), segment).value();
    records::BatchCursor cursor(as_bytes(content));
    for (std::int64_t i = 0; i < offset; ++i) ASSERT_TRUE(cursor.next());
    std::array<std::uint8_t, sizeof(Field)> bytes{};
    store_be(bytes.data(), value);
    const auto file = world.disk(broker).open(segment, runtime::OpenMode::kReadWrite).value();
    ASSERT_TRUE(file->write_at(cursor.consumed() + field_at, Bytes(bytes)));
  }
  void expect_all_records_everywhere() {
    wait(60);
    for (const std::int32_t broker : {1, 2, 3}) {
      ASSERT_TRUE(world.partition("t").is_in_sync(broker)) << broker;
      world.elect("t", broker);
      wait(2);
      EXPECT_TRUE(world.read(broker, "t") == written_) << broker;
    }
  }

  ReplicaWorld world;

 private:
  std::vector<std::string> written_;
};

// Deleting a segment rewrites the checkpoint of leader epochs before the log has noticed that its directory is gone.
TEST(MissingDirectory, IsRestoredAlthoughAWriteToItFails) {
  DamagedReplica cluster({{"log.retention.check.interval.ms", "100"}, {"log.initial.task.delay.ms", "0"}});
  cluster.write(kBatchesPerSegment + 5, 100'000);
  cluster.wait(11);
  ASSERT_TRUE(cluster.world.disk(1).remove_all("/data/t-0"));
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = 1;
  request.topics.emplace_back().name = Text("t");
  request.topics.back().partitions.push_back({.partition_index = 0, .offset = kBatchesPerSegment + 2});
  static_cast<void>(cluster.world.call(1, request, 2));
  cluster.wait(15);
  cluster.write(5);
  EXPECT_TRUE(cluster.world.disk(1).exists("/data/t-0/leader-epoch-checkpoint"));
}

// Without partition.metadata the log is not opened with the others, but once the metadata has named its topic id.
TEST(MissingSegmentOfUnidentifiedLog, IsRestored) {
  DamagedReplica cluster(config::TextMap{{"log.flush.offset.checkpoint.interval.ms", "1000"}});
  cluster.write(kBatchesPerSegment + 5, 100'000);
  cluster.wait(70);
  cluster.kill(2);
  cluster.world.start(2);
  cluster.wait(10);
  cluster.kill(2);
  lose_segment(cluster.world.disk(2), 0, SegmentLoss::kAllFiles);
  ASSERT_TRUE(cluster.world.disk(2).remove_file("/data/t-0/partition.metadata"));
  cluster.world.start(2);
  const auto history =
      storage::parse_incarnations(cluster.world.disk(2).content("/data/.dohle-incarnations").value_or(""));
  EXPECT_TRUE(history && history->has_lost_records);
  cluster.expect_all_records_everywhere();
}

TEST(MissingEpochs, DoNotMakeDeletedSegmentsCountAsLost) {
  DamagedReplica cluster({{"log.retention.check.interval.ms", "100"}, {"log.initial.task.delay.ms", "0"}});
  cluster.write(kBatchesPerSegment + 5, 100'000);
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = 10'000;
  request.topics.emplace_back().name = Text("t");
  request.topics.back().partitions.push_back({.partition_index = 0, .offset = kBatchesPerSegment});
  static_cast<void>(cluster.world.call(1, request, 2));
  cluster.wait(130);
  cluster.kill(2);
  ASSERT_FALSE(cluster.world.disk(2).exists("/data/t-0/00000000000000000000.log"));
  ASSERT_TRUE(cluster.world.disk(2).remove_file("/data/t-0/leader-epoch-checkpoint"));
  cluster.world.start(2);
  cluster.wait(60);
  EXPECT_TRUE(cluster.world.partition("t").is_in_sync(2));
  EXPECT_EQ(cluster.world.replica(2, "t").log().log_start(), Offset(kBatchesPerSegment));
  EXPECT_EQ(cluster.world.replica_traffic(2).lost_offsets, 0U);
}

TEST(MissingSegmentOfLeader, IsRestoredFromFollowersThatKnowNoHighWatermark) {
  DamagedReplica cluster;
  cluster.write(5, 100'000);
  for (const std::int32_t follower : {2, 3}) cluster.kill(follower);
  cluster.write(kBatchesPerSegment, 100'000);
  cluster.wait(10);
  cluster.world.stop(1, runtime::CrashLoss::kNothing);
  lose_segment(cluster.world.disk(1), 0, SegmentLoss::kLogFile);
  for (const std::int32_t broker : {1, 2, 3}) cluster.world.start(broker);
  cluster.wait(60);
  EXPECT_EQ(cluster.world.partition("t").isr.size(), 3U);
  EXPECT_EQ(cluster.world.replica_traffic(1).repaired_offsets, 5U);
  EXPECT_EQ(cluster.world.replica_traffic(1).lost_offsets, 5U) << "those that only the leader had";
}

TEST(MissingSegmentOfCompactedLog, IsRestoredAfterACrashThatLeftAnOutdatedList) {
  DamagedReplica cluster({{"log.cleanup.policy", "compact"}, {"log.cleaner.enable", "false"}});
  cluster.write(kSegmentCount * kBatchesPerSegment, 100'000);
  cluster.wait(10);
  cluster.write(1, 100'000);
  cluster.kill(2);
  lose_segment(cluster.world.disk(2), 1, SegmentLoss::kAllFiles);
  cluster.world.start(2);
  cluster.expect_all_records_everywhere();
}

// Whether the log is compacted; whether a checkpoint covers the batch; what is added to its base offset.
class ShiftedLastBatch : public ::testing::TestWithParam<std::tuple<bool, bool, std::int64_t>> {};
INSTANTIATE_TEST_SUITE_P(Cases, ShiftedLastBatch,
                         ::testing::Combine(::testing::Bool(), ::testing::Bool(), ::testing::Values(1, 65'536)));

TEST_P(ShiftedLastBatch, LeavesNoGapAfterACrash) {
  const auto [is_compacted, is_checkpointed, shift] = GetParam();
  DamagedReplica cluster({{"log.cleanup.policy", is_compacted ? "compact" : "delete"}});
  cluster.write(5);
  if (is_checkpointed) cluster.wait(10);
  cluster.kill(2);
  cluster.write(5);
  cluster.overwrite<std::int64_t>(2, 4, records::layout::kBaseOffset, 4 + shift);
  cluster.world.start(2);
  cluster.expect_all_records_everywhere();
}

TEST(ShiftedLastBatchOfCompactedLog, DoesNotMakeItTheLongestInARecovery) {
  DamagedReplica cluster(config::TextMap{{"log.cleanup.policy", "compact"}});
  cluster.write(5);
  for (const std::int32_t broker : {2, 3, 1}) cluster.kill(broker);
  cluster.overwrite<std::int64_t>(2, 4, records::layout::kBaseOffset, 65'540);
  cluster.world.start(2);
  EXPECT_EQ(describe_replica_log(cluster.world.replica(2, "t").log()).end_offset, 4);
}

// Which batch; what is added to its base offset. Each fetch returns two batches.
class ShiftedBatchOfLeader : public ::testing::TestWithParam<std::tuple<std::int64_t, std::int64_t>> {};
INSTANTIATE_TEST_SUITE_P(Cases, ShiftedBatchOfLeader,
                         ::testing::Combine(::testing::Values(2, 3, 9), ::testing::Values(1, 4)));

TEST_P(ShiftedBatchOfLeader, IsNotCopiedByAFollower) {
  const auto [offset, shift] = GetParam();
  DamagedReplica cluster(config::TextMap{{"replica.fetch.max.bytes", "250000"}});
  cluster.kill(3);
  cluster.write(15, 100'000);
  cluster.wait(10);
  cluster.world.stop(1, runtime::CrashLoss::kNothing);  // empties its cache
  cluster.world.start(1);
  cluster.wait(2);
  cluster.overwrite<std::int64_t>(1, offset, records::layout::kBaseOffset, offset + shift);
  cluster.world.start(3);
  cluster.expect_all_records_everywhere();
}

TEST(LeaderEpochAboveTheMetadata, IsTruncatedSoThatTheFollowerRejoins) {
  DamagedReplica cluster;
  cluster.write(5);
  cluster.kill(2);
  cluster.write(5);
  cluster.overwrite<std::int32_t>(2, 4, records::layout::kLeaderEpoch, 64);
  cluster.world.start(2);
  cluster.expect_all_records_everywhere();
}

TEST(MoveOfADamagedLog, WaitsForTheRepair) {
  DamagedReplica cluster(config::TextMap{{"log.dirs", "/data,/more"}});
  cluster.write(15, 100'000);
  cluster.wait(10);
  const std::string target = cluster.world.disk(2).exists("/data/t-0") ? "/more" : "/data";
  cluster.overwrite<std::int64_t>(2, 3, records::kBatchHeaderBytes + 100, 0);
  protocol::AlterReplicaLogDirsRequest request;
  request.dirs.emplace_back().path = target;
  request.dirs.back().topics.emplace_back().name = Text("t");
  request.dirs.back().topics.back().partitions = {0};
  ASSERT_EQ(cluster.world.call(2, request, 2).results.at(0).partitions.at(0).error_code, 0);
  cluster.expect_all_records_everywhere();
  EXPECT_EQ(cluster.world.replica(2, "t").log().path(), target + "/t-0");
  EXPECT_EQ(cluster.world.replica_traffic(2).repaired_offsets, 1U);
}

}  // namespace
}  // namespace dohle::broker
