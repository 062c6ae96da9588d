// The reuse of expired segments' files: no stale batch reappears after a crash, and old data is removed in time.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <base/mark.h>
#include <records/batch.h>
#include <runtime/memory/seeded_random.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

using runtime::CrashLoss;
using std::chrono::seconds;

// Counts the files that were reused.
class ReuseCounter final : public MarkObserver {
 public:
  ReuseCounter() { mark_observer = this; }
  ~ReuseCounter() override { mark_observer = nullptr; }
  ReuseCounter(const ReuseCounter&) = delete;
  ReuseCounter& operator=(const ReuseCounter&) = delete;
  ReuseCounter(ReuseCounter&&) = delete;
  ReuseCounter& operator=(ReuseCounter&&) = delete;

  void reached(std::string_view mark) override { count_ += mark == "storage.segment_file_reused" ? 1 : 0; }
  bool make_it_so(std::string_view /*odd*/) override { return false; }
  void breached(std::string_view rule) override { ADD_FAILURE() << rule; }
  [[nodiscard]] int count() const { return count_; }

 private:
  int count_ = 0;
};

// A log at its retention limit. Its batches have the same size, so each starts where a stale one did. The timestamp
// identifies a batch, because the checksum covers it and not the offset.
class BusyLog {
 public:
  static constexpr int kBatchesPerSegment = 12;
  static constexpr seconds kReuseMax{60};
  static constexpr std::string_view kDirectory = "/data/t-0";

  BusyLog(std::uint64_t seed, std::size_t batch_bytes, bool has_journal)
      : world(1, seed), has_journal_(has_journal), value_bytes_(batch_bytes - kBatchOverhead) {
    config_.segment_bytes = static_cast<std::int32_t>(kBatchesPerSegment * make_batch(next_spec()).size());
    config_.retention_bytes = 1;
    config_.retention_ms = -1;
    config_.file_delete_delay_ms = 0;
    config_.segment_reuse_max_ms = static_cast<std::int32_t>(std::chrono::milliseconds(kReuseMax).count());
    start();
  }

  void append(std::uint64_t count) {
    for (; count > 0; --count) {
      ++serial_;
      const auto appended = world.append(*log_, next_spec());
      ASSERT_TRUE(appended) << appended.error().error.message;
      timestamps_[appended->first_offset.value()] = next_spec().timestamp_ms;
    }
  }

  void commit() {
    ASSERT_TRUE(world.commit(*log_));
    committed_ = log_->log_end();
    const auto scope = world.shards.enter(0);
    log_->set_high_watermark(committed_);
  }

  // Runs retention, and lets the delay pass.
  void expire() {
    commit();
    ASSERT_TRUE(world.delete_old_segments(*log_, runtime::ManualClock::kStartWallMs));
    world.shards.advance(seconds(1));
    world.shards.run_until_idle();
  }

  // Afterwards the log has a spare, which the next segment reuses.
  void fill_until_spare() {
    append(2 * kBatchesPerSegment + 1);
    expire();
    append(kBatchesPerSegment - 1 - batches_in_active());
  }

  void delete_all_records() {
    commit();
    const auto scope = world.shards.enter(0);
    ASSERT_TRUE(log_->delete_records_before(log_->log_end()));
  }

  void truncate_by(std::uint64_t batches) {
    const Offset to = std::max(log_->log_start(), Offset(log_->log_end().value() - static_cast<std::int64_t>(batches)));
    ASSERT_TRUE(world.shards.run(0, [&] { return log_->truncate_to_waiting(to, [] { return true; }); }));
    world.shards.run_until_idle();  // until the truncation is durable
    commit();
  }

  void crash_and_check(CrashLoss loss) {
    const Offset end = log_->log_end();
    world.crash(loss);
    // These two keep a prefix of the writes, as `kill -9` during a write does.
    if (loss == CrashLoss::kNothing || loss == CrashLoss::kRandom) check_as_kafka();
    start();
    ASSERT_GE(log_->log_end(), loss == CrashLoss::kNothing ? end : committed_);
    ASSERT_LE(log_->log_end(), end);
    committed_ = log_->log_end();
    for (std::int64_t next = log_->log_start().value(); next < committed_.value();) {
      const auto read = world.read(*log_, next);
      ASSERT_TRUE(read) << read.error().message;
      const std::int64_t count = check_batches(flatten(read->records));
      ASSERT_GT(count, 0) << "no batch at " << next;
      next += count;
    }
  }

  void set_retention_bytes(std::int64_t bytes) {
    config_.retention_bytes = bytes;
    const auto scope = world.shards.enter(0);
    log_->update_config(config_);
  }

  [[nodiscard]] std::vector<std::string> files_ending(std::string_view suffix) {
    auto paths = world.files().files_below(std::string(kDirectory));
    std::erase_if(paths, [&](const std::string& path) { return !path.ends_with(suffix); });
    return paths;
  }

  // The bytes in the files of segments and spares, beyond those of the log's batches.
  [[nodiscard]] std::uint64_t stale_bytes() {
    std::uint64_t bytes = 0;
    for (const std::string_view suffix : {".log", ".log.deleted"}) {
      for (const auto& path : files_ending(suffix)) bytes += world.files().file_size(path).value_or(0);
    }
    return bytes - log_->size_bytes();
  }

  StorageWorld world;

 private:
  static constexpr std::size_t kBatchOverhead = 70;  // with one value of 64 bytes to 8 KiB

  [[nodiscard]] BatchSpec next_spec() const {
    return {.value_bytes = value_bytes_, .timestamp_ms = runtime::ManualClock::kStartWallMs + serial_};
  }

  [[nodiscard]] std::uint64_t batches_in_active() {
    const std::string name = files_ending(".log").back().substr(kDirectory.size() + 1);
    return static_cast<std::uint64_t>(log_->log_end().value() - std::stoll(name)) - 1;
  }

  void start() {
    world.start({.journal_bytes = has_journal_ ? 64U << 10U : 0U},
                {.config_for = [this](const std::string&) { return config_; }});
    {
      const auto scope = world.shards.enter(0);
      world.manager->start();
    }
    log_ = &world.log("t", 0, config_);
  }

  // Checks the batches up to the first that is incomplete or fails its checksum, and returns their number.
  std::int64_t check_batches(const std::string& bytes) {
    records::BatchCursor cursor(as_bytes(bytes));
    std::int64_t count = 0;
    for (auto batch = cursor.next(); batch && *batch && (*batch)->crc_ok(); batch = cursor.next(), ++count) {
      EXPECT_EQ((*batch)->max_timestamp(), timestamps_[(*batch)->base_offset().value()]);
      EXPECT_GE((*batch)->base_offset(), lowest_offset_);
    }
    return count;
  }

  // Apache Kafka's recovery does not skip a valid batch for its offset.
  void check_as_kafka() {
    for (const auto& path : files_ending(".log")) {
      lowest_offset_ = Offset(std::stoll(path.substr(kDirectory.size() + 1)));
      check_batches(world.files().content(path).value_or(""));
    }
    lowest_offset_ = Offset(0);
  }

  bool has_journal_;
  std::size_t value_bytes_;
  LogConfig config_;
  Log* log_ = nullptr;
  std::int64_t serial_ = 0;
  std::map<std::int64_t, std::int64_t> timestamps_;  // by offset
  Offset committed_{0};
  Offset lowest_offset_{0};
};

TEST(SegmentReuse, NoStaleBatchReappearsAfterACrash) {
  const ReuseCounter reused;
  constexpr int kSeeds = 100;
  constexpr int kCrashes = 5;
  for (std::uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    runtime::SeededRandom random(seed);
    // Sizes just below a multiple of a sector split most headers. With 1,024 the batches end at the sectors.
    const std::vector<std::size_t> sizes{510, 510, 1022, 4094, 1024, 150 + random.below(1000)};
    BusyLog log(seed, sizes[seed % sizes.size()], seed % 4 == 0);
    for (int crash = 0; crash < kCrashes && !HasFailure(); ++crash) {
      log.fill_until_spare();
      log.append(1 + random.below(4));
      log.commit();
      if (random.below(8) == 0) log.truncate_by(1 + random.below(3));
      log.append(random.below(10));
      const std::vector losses{CrashLoss::kNothing,  CrashLoss::kUnsynced, CrashLoss::kRandom,   CrashLoss::kRandom,
                               CrashLoss::kAnyOrder, CrashLoss::kAnyOrder, CrashLoss::kAnyOrder, CrashLoss::kAnyOrder};
      log.crash_and_check(losses[random.below(losses.size())]);
    }
  }
  EXPECT_GE(reused.count(), kSeeds * kCrashes * 9 / 10);
}

TEST(SegmentReuse, OldDataIsRemovedWithinTheLimit) {
  const ReuseCounter reused;
  BusyLog log(1, 510, false);
  log.append(BusyLog::kBatchesPerSegment);
  log.fill_until_spare();
  log.append(1);
  ASSERT_EQ(reused.count(), 1);
  ASSERT_FALSE(log.files_ending(".log.deleted").empty());
  log.world.shards.advance(seconds(5));
  EXPECT_GT(log.stale_bytes(), 0U);
  log.world.shards.advance(BusyLog::kReuseMax - seconds(4));
  EXPECT_EQ(log.stale_bytes(), 0U);
}

TEST(SegmentReuse, DeleteRecordsLeavesNoSpare) {
  BusyLog log(1, 510, false);
  log.set_retention_bytes(-1);
  log.append(4 * BusyLog::kBatchesPerSegment);
  log.delete_all_records();
  log.expire();
  EXPECT_EQ(log.files_ending(".log").size(), 1U);
  EXPECT_TRUE(log.files_ending(".log.deleted").empty());
}

TEST(SegmentReuse, SparesAreDeletedWhenTheDiskFills) {
  const ReuseCounter reused;
  BusyLog log(1, 510, false);
  log.append(BusyLog::kBatchesPerSegment);
  log.fill_until_spare();
  log.append(1);
  ASSERT_EQ(reused.count(), 1);
  log.world.files().set_capacity(log.world.files().used_bytes() * 11 / 10);
  log.world.shards.advance(seconds(8));
  EXPECT_EQ(log.stale_bytes(), 0U);
}

TEST(SegmentReuse, LoweringTheRetentionFreesTheDisk) {
  BusyLog log(1, 510, false);
  log.append(BusyLog::kBatchesPerSegment);
  log.fill_until_spare();
  log.set_retention_bytes(1'000'000);
  log.append(std::uint64_t{4} * BusyLog::kBatchesPerSegment);
  log.set_retention_bytes(1);
  log.expire();
  log.world.shards.advance(seconds(1));
  EXPECT_EQ(log.files_ending(".log").size(), 1U);
  EXPECT_EQ(log.stale_bytes(), 0U);
}

TEST(SegmentReuse, AFileThatIsOpenIsNotReused) {
  const ReuseCounter reused;
  BusyLog log(1, 510, false);
  log.append(2 * BusyLog::kBatchesPerSegment);
  const std::string path = log.files_ending(".log").back();
  const std::string before = log.world.files().content(path).value_or("");
  const auto reader = log.world.files().open(path, runtime::OpenMode::kRead);
  ASSERT_TRUE(reader);
  log.append(1);
  log.expire();
  log.append(BusyLog::kBatchesPerSegment);
  EXPECT_EQ(reused.count(), 0);
  EXPECT_EQ(flatten({runtime::FileRange{*reader, 0, before.size()}}), before);
}

}  // namespace
}  // namespace dohle::storage
