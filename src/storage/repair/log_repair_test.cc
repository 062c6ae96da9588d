// Finding damage in a log, and replacing it.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <tuple>
#include <vector>

#include <records/batch.h>
#include <records/builder.h>
#include <records/control.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

class LogRepairTest : public ::testing::Test {
 protected:
  static constexpr const char* kFile = "/data/t-0/00000000000000000000.log";

  LogRepairTest() {
    world.start();
    log = &world.log("t", 0);
  }
  void append(const Slice& batch) {
    const auto appended = log->append_as_follower(batch, LeaderEpoch(0));
    ASSERT_TRUE(appended) << appended.error().message;
    batches.emplace_back(batch.bytes().begin(), batch.bytes().end());
  }
  void append_records(int count, ProducerId producer = kNoProducerId) {
    const auto scope = world.shards.enter(0);
    const bool is_transactional = producer != kNoProducerId;
    for (int i = 0; i < count; ++i) {
      append(make_batch({.producer = producer,
                         .producer_epoch = static_cast<std::int16_t>(is_transactional ? 0 : -1),
                         .base_sequence = is_transactional ? i : -1,
                         .base_offset = log->log_end(),
                         .leader_epoch = LeaderEpoch(0),
                         .transactional = is_transactional}));
    }
  }
  void append_abort_marker(ProducerId producer) {
    const auto scope = world.shards.enter(0);
    records::BatchBuilder builder({.base_offset = log->log_end(),
                                   .producer_id = producer,
                                   .producer_epoch = 0,
                                   .transactional = true,
                                   .control = true,
                                   .leader_epoch = LeaderEpoch(0)});
    const std::vector<std::uint8_t> value(6, 0);  // version and coordinator epoch
    builder.append_control(1, records::ControlType::kAbort, value);
    append(builder.build());
  }
  // Everything is durable, and known to be at the next start.
  void checkpoint() {
    ASSERT_TRUE(world.commit(*log));
    log->set_high_watermark(log->log_end());
    {
      const auto scope = world.shards.enter(0);
      world.manager->start();
    }
    world.shards.advance(std::chrono::seconds(6));
  }
  void damage(std::size_t batch) {
    std::uint64_t at = records::kBatchHeaderBytes + 2;
    for (std::size_t i = 0; i < batch; ++i) at += batches[i].size();
    ASSERT_TRUE(world.files().flip_bit(kFile, at * 8));
  }
  void crash_and_start(runtime::CrashLoss loss) {
    world.crash(loss);
    world.start();
    log = world.manager->on(0).find({"t", 0});
    ASSERT_NE(log, nullptr);
  }
  std::vector<DamagedRange> find_damage() {
    return world.shards.run(0, [this] { return log->find_damage(stop); }).value();
  }
  runtime::Task<Result<Replacement>> copy_of(DamagedRange range) {
    if (range.first == unavailable) co_return fail(Errc::kTimedOut, "no replica responds");
    if (range.first == lost) co_return Replacement{.end = range.end, .is_lost = true};
    co_return Replacement{.batches = batches.at(static_cast<std::size_t>(range.first.value())),
                          .end = range.first.next()};
  }
  Result<RepairReport> repair() {
    return world.shards.run(0, [this] {
      return log->repair_segment(Offset(0), [this](DamagedRange range) { return copy_of(range); }, stop);
    });
  }
  [[nodiscard]] std::string original() const {
    std::string out;
    for (const auto& batch : batches) out += as_text(batch);
    return out;
  }

  void roll() {
    const auto scope = world.shards.enter(0);
    ASSERT_TRUE(log->roll());
  }
  void keep_batches(std::size_t count) {
    const auto file = world.files().open(kFile, runtime::OpenMode::kReadWrite);
    ASSERT_TRUE((*file)->truncate(count * batches[0].size()));
  }
  void start() {
    world.start();
    log = world.manager->on(0).find({"t", 0});
    ASSERT_NE(log, nullptr);
  }
  // Offsets [first, end) are reported as damage, those before them are served, and a repair restores all.
  void expect_tail_repaired(std::int64_t first, std::int64_t end) {
    if (first > 0) EXPECT_TRUE(world.read(*log, 0));
    const auto read = world.read(*log, first);
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, Errc::kCorrupt);
    const auto ranges = find_damage();
    ASSERT_EQ(ranges.size(), 1U);
    EXPECT_EQ(ranges[0].first, Offset(first));
    EXPECT_EQ(ranges[0].end, Offset(end));
    ASSERT_TRUE(repair());
    EXPECT_FALSE(log->has_damage());
    EXPECT_EQ(flatten(world.read(*log, 0).value().records),
              original().substr(0, static_cast<std::size_t>(end) * batches[0].size()));
  }
  // A closed segment of five batches with rising timestamps, and two more batches.
  void write_two_segments() {
    for (int i = 0; i < 7; ++i) {
      if (i == 5) roll();
      const auto scope = world.shards.enter(0);
      append(make_batch(
          {.timestamp_ms = BatchSpec{}.timestamp_ms + i, .base_offset = Offset(i), .leader_epoch = LeaderEpoch(0)}));
    }
    checkpoint();
  }

  StorageWorld world;
  Log* log = nullptr;
  std::vector<std::vector<std::uint8_t>> batches;  // by offset
  Offset unavailable = kNoOffset;
  Offset lost = kNoOffset;
  runtime::StopSource stop;
};

// The batches that are left, and the broker epoch of the stop: with one, the start believes the sizes of that time.
class ShortSegmentTest : public LogRepairTest, public ::testing::WithParamInterface<std::tuple<int, int>> {
 protected:
  int kept = std::get<0>(GetParam());
  int epoch = std::get<1>(GetParam());
};
INSTANTIATE_TEST_SUITE_P(Kept, ShortSegmentTest,
                         ::testing::Combine(::testing::Values(0, 3), ::testing::Values(-1, 77)));

TEST_P(ShortSegmentTest, ClosedSegmentIsRepaired) {
  write_two_segments();
  world.stop_cleanly(epoch);
  keep_batches(kept);
  start();
  expect_tail_repaired(kept, 5);
}

TEST_P(ShortSegmentTest, ActiveSegmentKeepsItsEndAndIsRepaired) {
  append_records(5);
  checkpoint();
  world.stop_cleanly(epoch);
  keep_batches(kept);
  start();
  EXPECT_EQ(log->log_end(), Offset(5));
  expect_tail_repaired(kept, 5);
}

TEST_P(ShortSegmentTest, RecoveryKeepsTheEvidence) {
  write_two_segments();
  world.crash(runtime::CrashLoss::kNothing);
  keep_batches(kept);
  start();
  crash_and_start(runtime::CrashLoss::kNothing);
  EXPECT_EQ(log->log_end(), Offset(7));
  expect_tail_repaired(kept, 5);
}

TEST_F(LogRepairTest, RemovedSegmentIsRepaired) {
  const std::string removed = "/data/t-0/00000000000000000002.log";
  for (int segment = 0; segment < 3; ++segment) {
    if (segment > 0) roll();
    append_records(2);
  }
  checkpoint();
  const std::string before = world.files().content(removed).value();
  for (const bool is_clean : {true, false}) {
    is_clean ? world.stop_cleanly(77) : world.crash(runtime::CrashLoss::kNothing);
    ASSERT_TRUE(world.files().remove_file(removed));
    start();
    ASSERT_FALSE(world.read(*log, 2)) << is_clean;
    ASSERT_EQ(find_damage().size(), 1U);
    ASSERT_TRUE(world.shards.run(0, [this] {
      return log->repair_segment(Offset(2), [this](DamagedRange range) { return copy_of(range); }, stop);
    }));
    EXPECT_EQ(world.files().content(removed), before);
  }
}

TEST_F(LogRepairTest, ShortSegmentIsNotCompacted) {
  write_two_segments();
  world.stop_cleanly(-1);
  keep_batches(3);
  start();
  log->update_config({.cleanup_compact = true});
  const auto cleaned = world.shards.run(0, [this] { return log->clean({.most_keys = 100}, 0, stop); });
  ASSERT_FALSE(cleaned);
  EXPECT_EQ(cleaned.error().code, Errc::kCorrupt);
}

TEST_F(LogRepairTest, LostTransactionIndexIsRebuiltAfterACleanStop) {
  const std::string index = "/data/t-0/00000000000000000000.txnindex";
  append_records(2, ProducerId(7));
  append_abort_marker(ProducerId(7));
  roll();
  append_records(1);
  checkpoint();
  for (const bool is_removed : {true, false}) {
    world.stop_cleanly();
    ASSERT_TRUE(is_removed ? world.files().remove_file(index).has_value()
                           : world.files().open(index, runtime::OpenMode::kTruncate).has_value());
    start();
    EXPECT_EQ(world.read(*log, 0, {.tell_aborted = true}).value().aborted.size(), 1U) << is_removed;
  }
}

TEST_F(LogRepairTest, TransactionIndexThatIsLostJustBeforeACleanStopIsRebuilt) {
  const std::string index = "/data/t-0/00000000000000000000.txnindex";
  append_records(2, ProducerId(7));
  append_abort_marker(ProducerId(7));
  for (const bool is_active_segment : {true, false}) {
    if (!is_active_segment) roll();
    for (const bool is_removed : {true, false}) {
      append_records(1);
      ASSERT_TRUE(is_removed ? world.files().remove_file(index).has_value()
                             : world.files().open(index, runtime::OpenMode::kTruncate).has_value());
      world.stop_cleanly();
      start();
      EXPECT_EQ(world.read(*log, 0, {.tell_aborted = true}).value().aborted.size(), 1U)
          << is_active_segment << is_removed;
    }
  }
}

TEST_F(LogRepairTest, TransactionIndexThatIsLostWithTheLeaderEpochsIsRebuilt) {
  append_records(2, ProducerId(7));
  append_abort_marker(ProducerId(7));
  world.stop_cleanly();
  start();
  ASSERT_TRUE(world.files().remove_file("/data/t-0/00000000000000000000.txnindex"));
  ASSERT_TRUE(world.files().remove_file("/data/t-0/leader-epoch-checkpoint"));
  world.stop_cleanly();
  start();
  EXPECT_EQ(world.read(*log, 0, {.tell_aborted = true}).value().aborted.size(), 1U);
}

TEST_F(LogRepairTest, ScanRebuildsACorruptTransactionIndex) {
  const std::string index = "/data/t-0/00000000000000000000.txnindex";
  append_records(2, ProducerId(7));
  append_abort_marker(ProducerId(7));
  roll();
  append_records(1);
  checkpoint();
  const std::string intact = world.files().content(index).value();
  for (const std::uint64_t byte : {8U, 16U, 24U}) {  // producer id, first offset, last offset
    world.stop_cleanly();
    ASSERT_TRUE(world.files().flip_bit(index, 8 * byte));
    start();
    ASSERT_TRUE(world.shards.run(0, [this] { return log->scan_segment(Offset(0), 1e6, stop); }));
    EXPECT_EQ(world.files().content(index).value(), intact) << byte;
  }
}

// As on a follower of a topic that was compacted earlier.
TEST_F(LogRepairTest, GapsThatWereCopiedAreNotDamage) {
  for (const int offset : {0, 4, 10, 20}) {
    if (offset == 10) roll();
    const auto scope = world.shards.enter(0);
    append(make_batch({.base_offset = Offset(offset), .leader_epoch = LeaderEpoch(0)}));
  }
  checkpoint();
  crash_and_start(runtime::CrashLoss::kNothing);
  EXPECT_EQ(log->log_end(), Offset(21));
  for (int offset = 0; offset < 21; ++offset) EXPECT_TRUE(world.read(*log, offset)) << offset;
  log->suspect_damage({Offset(0), Offset(21)});
  EXPECT_TRUE(find_damage().empty());
}

TEST_F(LogRepairTest, SuspectSegmentWithoutDamageIsCleared) {
  append_records(5);
  log->suspect_damage({Offset(2), Offset(3)});
  EXPECT_TRUE(log->has_damage());
  EXPECT_TRUE(find_damage().empty());
  EXPECT_FALSE(log->has_damage());
}

TEST_F(LogRepairTest, RepairRestoresTheFileAndSurvivesPowerLoss) {
  append_records(20);
  checkpoint();
  for (const std::size_t batch : {3U, 4U, 19U}) damage(batch);
  log->suspect_damage({Offset(0), Offset(1)});
  const auto ranges = find_damage();
  ASSERT_EQ(ranges.size(), 2U);
  EXPECT_EQ(OffsetSpan(ranges[0].first, ranges[0].end), OffsetSpan(Offset(3), Offset(5)));
  EXPECT_EQ(OffsetSpan(ranges[1].first, ranges[1].end), OffsetSpan(Offset(19), Offset(20)));
  EXPECT_EQ(log->start_of_damage_at(Offset(4)), Offset(3));
  ASSERT_TRUE(repair());
  EXPECT_FALSE(log->has_damage());
  crash_and_start(runtime::CrashLoss::kUnsynced);
  EXPECT_EQ(world.files().content(kFile), original());
  EXPECT_EQ(log->log_end(), Offset(20));
}

TEST_F(LogRepairTest, FailedRepairChangesNothing) {
  append_records(20);
  checkpoint();
  damage(3);
  damage(15);
  const std::string before = world.files().content(kFile).value();
  log->suspect_damage({Offset(0), Offset(1)});
  unavailable = Offset(15);
  EXPECT_FALSE(repair());
  EXPECT_TRUE(log->has_damage());
  EXPECT_EQ(world.files().content(kFile), before);
  EXPECT_FALSE(world.files().exists(std::string(kFile) + ".cleaned"));
}

TEST_F(LogRepairTest, RepairedMarkerEndsItsTransaction) {
  append_records(3, ProducerId(7));
  append_abort_marker(ProducerId(7));
  append_records(3);
  checkpoint();
  crash_and_start(runtime::CrashLoss::kNothing);  // the journal has no second copy after this
  damage(3);
  crash_and_start(runtime::CrashLoss::kNothing);
  ASSERT_TRUE(log->has_damage());
  ASSERT_EQ(log->last_stable_offset(), Offset(0));
  ASSERT_TRUE(repair());
  EXPECT_EQ(log->last_stable_offset(), Offset(7));
  const auto read = world.read(*log, 0, {.tell_aborted = true});
  ASSERT_TRUE(read);
  ASSERT_EQ(read->aborted.size(), 1U);
  EXPECT_EQ(read->aborted[0].first_offset, Offset(0));
}

// A clean stop saves the producer state that lacks the marker, and the next start does not see the damage.
TEST_F(LogRepairTest, RepairedMarkerEndsItsTransactionAfterACleanRestart) {
  append_records(3, ProducerId(7));
  append_abort_marker(ProducerId(7));
  for (int i = 0; i < 3; ++i) {  // more than a clean start reads
    ASSERT_TRUE(world.shards.run(0, [this] {
      const BatchSpec large{.value_bytes = 600'000, .base_offset = log->log_end(), .leader_epoch = LeaderEpoch(0)};
      return log->append_as_follower_waiting(make_batch(large), LeaderEpoch(0), [] { return true; });
    }));
  }
  checkpoint();
  crash_and_start(runtime::CrashLoss::kNothing);
  damage(3);
  crash_and_start(runtime::CrashLoss::kNothing);
  world.stop_cleanly();
  world.start();
  log = world.manager->on(0).find({"t", 0});
  ASSERT_FALSE(log->has_damage());
  ASSERT_EQ(log->last_stable_offset(), Offset(0));
  log->suspect_damage({Offset(3), Offset(4)});
  ASSERT_TRUE(repair());
  EXPECT_EQ(log->last_stable_offset(), Offset(7));
}

TEST_F(LogRepairTest, RetryOfALostUncommittedBatchIsNotADuplicate) {
  append_records(3);
  checkpoint();
  const BatchSpec spec{.producer = ProducerId(7), .producer_epoch = 0, .base_sequence = 0};
  const auto produce = [&] {
    const auto scope = world.shards.enter(0);
    return log->append_as_leader(make_batch(spec), LeaderEpoch(0)).value();
  };
  ASSERT_EQ(produce().first_offset, Offset(3));
  ASSERT_TRUE(world.commit(*log));
  damage(3);
  log->suspect_damage({Offset(3), Offset(4)});
  lost = Offset(3);
  ASSERT_TRUE(repair());
  EXPECT_EQ(produce().first_offset, Offset(4));
}

}  // namespace
}  // namespace dohle::storage
