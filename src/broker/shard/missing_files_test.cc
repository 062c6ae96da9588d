// Every way to lose a segment of one replica: the records are restored, and no replica moves its log start offset.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include <fmt/format.h>

#include "replica_world.h"

namespace dohle::broker {
namespace {

enum class SegmentLoss : std::uint8_t { kLogFile, kAllFiles, kAllFilesAndList, kTail };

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
  if (loss == SegmentLoss::kAllFilesAndList) ASSERT_TRUE(disk.remove_file("/data/t-0/.dohle-segments"));
}

// The victim, which leads if it is broker 1; whether it is stopped first; the segment; the loss.
class MissingSegment : public ::testing::TestWithParam<std::tuple<std::int32_t, bool, std::size_t, SegmentLoss>> {};
INSTANTIATE_TEST_SUITE_P(Cases, MissingSegment,
                         ::testing::Combine(::testing::Values(1, 2), ::testing::Bool(),
                                            ::testing::Range<std::size_t>(0, kSegmentCount),
                                            ::testing::Values(SegmentLoss::kLogFile, SegmentLoss::kAllFiles,
                                                              SegmentLoss::kAllFilesAndList, SegmentLoss::kTail)));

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
    world.advance(std::chrono::seconds(i == 2 ? 100 : 1));
  }
  world.advance(std::chrono::seconds(10));  // for the recovery point, so that the start does not rebuild the index
  world.stop(2, runtime::CrashLoss::kNothing);
  const auto index = world.disk(2).open("/data/t-0/00000000000000000000.timeindex", runtime::OpenMode::kReadWrite);
  ASSERT_TRUE(index.value()->truncate(kTimeEntryBytes));
  world.start(2);
  world.advance(std::chrono::seconds(30));
  EXPECT_EQ(world.replica(2, "t").log().log_start(), Offset(0));
}

}  // namespace
}  // namespace dohle::broker
