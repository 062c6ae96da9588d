// Compaction: the parts by themselves, and logs that are cleaned while they serve, die and come back.
#include <gtest/gtest.h>

#include <map>

#include <records/builder.h>
#include <records/control.h>
#include <records/reader.h>
#include <storage/batch_time.h>
#include <storage/cleaner_status.h>

#include "cleaner/clean_plan.h"
#include "cleaner/cleaned_transactions.h"
#include "cleaner/key_offsets.h"
#include "storage_world.h"

namespace dohle::storage {
namespace {

using runtime::CrashLoss;

TEST(KeyOffsets, KeepsTheLastOffsetOfEachKeyUntilItIsFull) {
  KeyOffsets keys(3, 0.9, 7);
  const auto key = [&](const std::string& text) { return keys.digest(as_bytes(text)); };
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(keys.put(key(std::to_string(i % 3)), Offset(i)));
  EXPECT_EQ(keys.size(), 3U);
  EXPECT_FALSE(keys.put(key("another"), Offset(30)));
  EXPECT_TRUE(keys.put(key("1"), Offset(31)));
  EXPECT_EQ(keys.find(key("0")), Offset(27));
  EXPECT_EQ(keys.find(key("1")), Offset(31));
  EXPECT_EQ(keys.find(key("another")), std::nullopt);
}

// The walk over the keys of the dirty part begins behind the markers of the clean one.
TEST(CleanedTransactions, ThoseThatHaveEndedCountForNothing) {
  CleanedTransactions transactions({{ProducerId(1), Offset(5), Offset(8), Offset(9)}});
  const auto is_aborted = [&](std::int64_t offset) {
    records::BatchBuilder builder({.base_offset = Offset(offset),
                                   .producer_id = ProducerId(1),
                                   .producer_epoch = 0,
                                   .base_sequence = 0,
                                   .transactional = true});
    builder.append(1, std::nullopt, as_bytes("value"));
    std::vector<std::uint8_t> bytes;
    builder.build_onto(bytes);
    return transactions.is_aborted(*records::BatchView::parse(bytes));
  };
  EXPECT_TRUE(is_aborted(7));
  EXPECT_FALSE(is_aborted(20));
}

class Plan : public ::testing::Test {
 protected:
  // Four segments of 100 offsets and 1000 bytes, the last of which is active.
  std::vector<CleanableSegment> segments{
      {Offset(0), 1000, 10, 20}, {Offset(100), 1000, 30, 40}, {Offset(200), 1000, 50, 60}, {Offset(300), 1000, 70, 80}};
  CleaningInput input{.log_start = Offset(0),
                      .log_end = Offset(400),
                      .cleaned_end = Offset(100),
                      .settled_end = Offset(400),
                      .now_ms = 100};
  LogConfig config;
};

TEST_F(Plan, WhatIsSealedAndDirtyIsCleaned) {
  const auto plan = plan_cleaning(segments, input, config);
  EXPECT_EQ(plan.first_dirty, Offset(100));
  EXPECT_EQ(plan.end, Offset(300));
  EXPECT_DOUBLE_EQ(plan.dirty_ratio(), 2.0 / 3);
  EXPECT_TRUE(plan.is_due(config));
  config.min_cleanable_dirty_ratio = 0.7;
  EXPECT_FALSE(plan.is_due(config));
}

TEST_F(Plan, NothingThatMayStillChange) {
  input.settled_end = Offset(299);
  EXPECT_EQ(plan_cleaning(segments, input, config).end, Offset(200));
}

TEST_F(Plan, LagsAreKept) {
  config.min_compaction_lag_ms = 50;
  EXPECT_EQ(plan_cleaning(segments, input, config).end, Offset(200));
  config.min_compaction_lag_ms = 0;
  config.min_cleanable_dirty_ratio = 1;
  EXPECT_FALSE(plan_cleaning(segments, input, config).is_due(config));
  config.max_compaction_lag_ms = 60;
  EXPECT_TRUE(plan_cleaning(segments, input, config).is_due(config));
}

TEST_F(Plan, ACheckpointBehindTheEndCountsForNothing) {
  input.cleaned_end = Offset(500);
  EXPECT_EQ(plan_cleaning(segments, input, config).first_dirty, Offset(0));
}

TEST_F(Plan, NeighboursBecomeOneSegmentWhereTheyFit) {
  config.segment_bytes = 2500;
  const auto groups = group_segments(segments, Offset(300), config);
  ASSERT_EQ(groups.size(), 2U);
  EXPECT_EQ(groups[0].size(), 2U);
  EXPECT_EQ(groups[1].front().base, Offset(200));
}

using Content = std::map<std::string, std::optional<std::string>>;

// A node with one compacted log that is cleaned every second.
class CompactedLife {
 public:
  explicit CompactedLife(std::uint64_t seed = 1) : seed(seed), world(1, seed) {
    config.cleanup_compact = true;
    config.cleanup_delete = false;
    config.segment_bytes = 700;
    config.index_interval_bytes = 150;
    config.retention_ms = -1;
    config.min_cleanable_dirty_ratio = 0.01;
    config.delete_retention_ms = 60'000;
    start();
  }
  void start() {
    LogManagerConfig manager;
    manager.log_dirs = directories;
    manager.cleaner.backoff_ms = backoff_ms;
    manager.cleaner.buffer_bytes = buffer_bytes;
    manager.cleaner.buffer_load_factor = load_factor;
    manager.flush_check_interval_ms = 500;
    manager.recovery_checkpoint_interval_ms = 2000;
    manager.journal_bytes = seed % 2 == 0 ? 0 : journal_bytes;
    world.start(manager, {.config_for = [this](const std::string&) { return config; }});
    {
      const auto scope = world.shards.enter(0);
      world.manager->start();
    }
    log = &world.log("t", 0, config);
  }
  void append(const std::string& key, const std::optional<std::string>& value) {
    const auto scope = world.shards.enter(0);
    records::BatchBuilder builder({});
    builder.append(world.shards.at(0).clock().wall_ms(), as_bytes(key),
                   value ? std::optional(as_bytes(*value)) : std::nullopt);
    ASSERT_TRUE(log->append_as_leader(builder.build(), epoch));
  }
  // The only transactional producer there is.
  void append_in_transaction(const std::string& key, const std::string& value) {
    const auto scope = world.shards.enter(0);
    records::BatchBuilder builder(
        {.producer_id = ProducerId(1), .producer_epoch = 0, .base_sequence = sequence++, .transactional = true});
    builder.append(world.shards.at(0).clock().wall_ms(), as_bytes(key), as_bytes(value));
    ASSERT_TRUE(log->append_as_leader(builder.build(), LeaderEpoch(0)));
  }
  void end_transaction(records::ControlType type) {
    const auto scope = world.shards.enter(0);
    records::BatchBuilder builder(
        {.producer_id = ProducerId(1), .producer_epoch = 0, .transactional = true, .control = true});
    builder.append_control(1, type, records::encode_end_transaction_marker({.coordinator_epoch = 3}));
    ASSERT_TRUE(log->append_as_leader(builder.build(), LeaderEpoch(0), {.origin = AppendOrigin::kCoordinator}));
  }
  void commit() {
    ASSERT_TRUE(world.commit(*log));
    const auto scope = world.shards.enter(0);
    log->set_high_watermark(log->log_end());
  }
  void wait(int seconds) { world.shards.advance(std::chrono::seconds(seconds)); }
  // What a reader from the start comes to; counts records.
  Content read() {
    Content out;
    records_seen = 0;
    std::int64_t next = log->log_start().value();
    while (next < log->log_end().value()) {
      const auto got = world.read(*log, next, {.max_bytes = 300});
      EXPECT_TRUE(got) << got.error().message;
      if (!got || got->records.empty()) break;
      const std::string bytes = flatten(got->records);
      records::BatchCursor cursor(as_bytes(bytes));
      const std::int64_t before = next;
      for (;;) {
        const auto batch = cursor.next();
        EXPECT_TRUE(batch);
        if (!batch || !*batch) break;
        EXPECT_TRUE((*batch)->crc_ok());
        EXPECT_GE((*batch)->last_offset().value(), next);
        next = (*batch)->next_offset().value();
        if ((*batch)->is_control()) continue;
        const auto done = records::for_each(**batch, [&](const records::RecordView& record) -> Result<> {
          const std::string key =
              record.key ? std::string(as_text(*record.key)) : "at " + std::to_string(record.offset.value());
          out[key] = record.value ? std::optional(std::string(as_text(*record.value))) : std::nullopt;
          ++records_seen;
          return {};
        });
        EXPECT_TRUE(done);
      }
      EXPECT_GT(next, before);
      if (next == before) break;
    }
    std::erase_if(out, [](const auto& entry) { return !entry.second; });
    return out;
  }

  std::uint64_t seed;
  StorageWorld world;
  LogConfig config;
  std::int64_t backoff_ms = 1000;
  std::uint64_t journal_bytes = CommitJournal::kLeastFileBytes;
  std::vector<std::string> directories;
  std::uint64_t buffer_bytes = 1U << 20U;
  double load_factor = 0.9;
  Log* log = nullptr;
  LeaderEpoch epoch{0};
  std::int32_t sequence = 0;
  int records_seen = 0;
};

TEST(Compaction, KeepsTheLastRecordOfEachKey) {
  for (const std::uint64_t seed : {1, 2}) {
    CompactedLife life(seed);
    for (int i = 0; i < 300; ++i) life.append("key" + std::to_string(i % 7), "value" + std::to_string(i));
    life.commit();
    const Content all = life.read();
    const Offset end = life.log->log_end();
    EXPECT_EQ(life.records_seen, 300);
    life.wait(20);
    EXPECT_EQ(life.read(), all);
    EXPECT_LT(life.records_seen, 30);
    EXPECT_EQ(life.log->log_end(), end);
    EXPECT_GT(life.log->cleaned_end(), Offset(250));
    life.world.crash(CrashLoss::kUnsynced);
    life.start();
    EXPECT_EQ(life.log->log_end(), end);
    EXPECT_EQ(life.read(), all);
    EXPECT_LT(life.records_seen, 30);
    life.world.stop_cleanly();
    life.start();
    EXPECT_EQ(life.read(), all);
  }
}

TEST(Compaction, KeepsRecordsWithoutAKeyAfterAChangeOfPolicy) {
  CompactedLife life;
  LogConfig before = life.config;
  before.cleanup_compact = false;
  life.log->update_config(before);
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(life.world.append(*life.log, {}));
  life.log->update_config(life.config);
  for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
  life.commit();
  const Content all = life.read();
  ASSERT_EQ(all.size(), 31U);
  life.wait(20);
  EXPECT_EQ(life.read(), all);
  EXPECT_LT(life.records_seen, 50);
}

TEST(Compaction, DoesNotRestartTheGracePeriodOfRetention) {
  CompactedLife life;
  for (int i = 0; i < 30; ++i) life.append("key", std::to_string(i));
  const std::string first_segment = "/data/t-0/00000000000000000000.log";
  const std::int64_t written_ms = life.world.files().modified_ms(first_segment).value();
  life.wait(100);
  life.commit();
  life.wait(20);
  ASSERT_GT(life.log->cleaned_end(), Offset(0));
  EXPECT_EQ(life.world.files().modified_ms(first_segment).value(), written_ms);
}

TEST(Compaction, TheMaximumLagAlsoAppliesToAnIdleLog) {
  CompactedLife life;
  life.config.max_compaction_lag_ms = 1'000'000;
  life.log->update_config(life.config);
  for (int i = 0; i < 3; ++i) life.append("key", std::to_string(i));
  life.commit();
  life.wait(990);
  EXPECT_EQ(life.log->segment_count(), 1U);
  life.wait(1000);
  EXPECT_EQ(life.read(), (Content{{"key", "2"}}));
  EXPECT_EQ(life.records_seen, 1);
  EXPECT_EQ(life.log->segment_count(), 2U);
}

TEST(Compaction, StopsWhenThePolicyChangesToDelete) {
  int compacted_runs = 0;
  for (int change_ms = 900; change_ms < 1500; change_ms += 10) {
    CompactedLife life(2);
    for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
    life.commit();
    life.world.shards.set_io_delay(std::chrono::milliseconds(10));
    life.world.shards.advance(std::chrono::milliseconds(change_ms));
    life.config.cleanup_compact = false;
    {
      const auto scope = life.world.shards.enter(0);
      life.log->update_config(life.config);
    }
    const std::uint64_t bytes = life.log->size_bytes();
    life.wait(20);
    EXPECT_EQ(life.log->size_bytes(), bytes) << change_ms;
    life.read();
    if (life.records_seen < 100) ++compacted_runs;
  }
  EXPECT_GT(compacted_runs, 0);
}

// The log rolls several segments during each checkpoint, so the journal always holds a closed one.
TEST(Compaction, KeepsUpWhileCheckpointsAreSlow) {
  CompactedLife life;
  life.config.segment_bytes = 3000;
  life.world.stop_cleanly();
  life.start();
  life.log->update_config(life.config);
  for (int i = 0; i < 600; ++i) {
    if (i % 50 == 0) life.world.shards.hang_io("checkpoint", std::chrono::milliseconds(4950));
    life.append("key", std::string(200, 'v'));
    life.commit();
    life.world.shards.advance(std::chrono::milliseconds(100));
  }
  EXPECT_GT(life.log->cleaned_end(), Offset(400));
}

TEST(Compaction, LogsThatAwaitACheckpointDoNotDelayOthers) {
  CompactedLife life;
  const auto fill = [&] {
    for (int i = 0; i < 30; ++i) {
      life.append("key", std::to_string(i));
      life.commit();
    }
  };
  life.world.shards.hang_io("checkpoint", std::chrono::seconds(60));
  Log* const ready = life.log;
  for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
  life.commit();
  for (int topic = 0; topic < 5; ++topic) {
    life.log = &life.world.log("held-" + std::to_string(topic), 0, life.config);
    fill();
  }
  life.wait(3);
  EXPECT_GT(ready->cleaned_end(), Offset(80));
  EXPECT_EQ(life.log->cleaned_end(), Offset(0));
  life.wait(65);
  EXPECT_GT(life.log->cleaned_end(), Offset(15));
}

TEST(Compaction, ALogThatAwaitsACheckpointDoesNotWaitForASecondBackoff) {
  CompactedLife life;
  life.world.stop_cleanly();
  life.backoff_ms = 15'000;
  life.journal_bytes = 1U << 20U;  // so that it does not fill up
  life.start();
  life.wait(14);
  for (int i = 0; i < 30; ++i) {
    life.append("key", std::to_string(i));
    life.commit();
  }
  ASSERT_EQ(life.log->cleaned_end(), Offset(0));
  life.wait(3);
  EXPECT_GT(life.log->cleaned_end(), Offset(20));
}

TEST(Compaction, AHungDiskDoesNotHoldUpAnother) {
  CompactedLife life;
  life.world.stop_cleanly();
  life.directories = {"/data", "/hung"};
  life.start();
  Log* const healthy = life.log;
  life.log = &life.world.log("on-hung", 0, life.config);
  Disk& hung = life.world.manager->directories()[1]->disk();
  ASSERT_EQ(&life.world.manager->on(0).directory_of({"on-hung", 0})->disk(), &hung);
  const auto fill = [&] {
    for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
    life.commit();
  };
  fill();
  life.world.shards.hang_io("tidy /hung", std::chrono::seconds(60));
  life.wait(10);
  Log* const stuck = std::exchange(life.log, healthy);
  fill();
  hung.set_stalled(true);
  life.wait(10);
  EXPECT_GT(healthy->cleaned_end(), Offset(80));
  EXPECT_EQ(stuck->cleaned_end(), Offset(0));
  hung.set_stalled(false);
  life.wait(60);
  EXPECT_GT(stuck->cleaned_end(), Offset(80));
}

TEST(Compaction, GoesOnInSmallStepsWhereTheKeysDoNotFit) {
  CompactedLife life;
  life.world.stop_cleanly();
  life.buffer_bytes = 5 * KeyOffsets::kEntryBytes;
  life.start();
  for (int i = 0; i < 300; ++i) life.append("key" + std::to_string(i % 50), std::to_string(i));
  life.commit();
  const Content all = life.read();
  life.wait(120);
  EXPECT_EQ(life.read(), all);
  EXPECT_LT(life.records_seen, 150);
}

TEST(Compaction, ALoadFactorThatIsNoShareIsTheDefault) {
  for (const double factor : {0.0, -1.0, 1.5}) {
    CompactedLife life;
    life.world.stop_cleanly();
    life.load_factor = factor;
    life.start();
    for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
    life.commit();
    life.wait(20);
    EXPECT_EQ(life.read(), (Content{{"key", "99"}}));
    EXPECT_LT(life.records_seen, 20);
  }
}

TEST(Compaction, TombstonesStayForDeleteRetention) {
  CompactedLife life;
  life.append("gone", "here");
  life.append("gone", std::nullopt);
  for (int i = 0; i < 100; ++i) life.append("other", std::to_string(i));
  life.commit();
  life.wait(20);
  life.read();
  const int with_tombstone = life.records_seen;
  life.wait(60);
  for (int i = 0; i < 50; ++i) life.append("other", std::to_string(i));
  life.commit();
  life.wait(20);
  const Content all = life.read();
  EXPECT_EQ(all, (Content{{"other", "49"}}));
  EXPECT_EQ(life.log->log_start(), Offset(0));
  const auto first = life.world.read(*life.log, 0, {});
  ASSERT_TRUE(first);
  EXPECT_GT(with_tombstone, 1);
  EXPECT_EQ(flatten(first->records).find("gone"), std::string::npos);
}

TEST(Compaction, TombstonesAndMarkersStayUntilFullyReplicated) {
  CompactedLife life;
  bool replicated = false;
  life.world.manager->on(0).set_replication_check([&replicated](const TopicIdPartition&) { return replicated; });
  life.append_in_transaction("gone", "here");
  life.end_transaction(records::ControlType::kCommit);
  life.append("gone", std::nullopt);
  life.commit();
  life.log->remove_expired_producers(kMaxLong / 2);  // the last batch and marker of an active producer always stay
  const auto compact_for_minutes = [&life] {
    for (int round = 0; round < 4; ++round) {
      for (int i = 0; i < 20; ++i) life.append("other", std::to_string(i));
      life.commit();
      life.wait(40);
    }
  };
  const auto records_at = [&life](std::int64_t offset) {
    const std::string bytes = flatten(life.world.read(*life.log, offset, {})->records);
    const auto batch = records::BatchView::parse(as_bytes(bytes));
    return batch->base_offset() == Offset(offset) ? batch->record_count().value_or(-1) : 0;
  };
  compact_for_minutes();
  EXPECT_EQ(records_at(0), 0) << "values are compacted meanwhile";
  EXPECT_EQ(records_at(1), 1) << "the marker";
  EXPECT_EQ(records_at(2), 1) << "the tombstone";
  replicated = true;
  compact_for_minutes();
  EXPECT_EQ(records_at(1), 0);
  EXPECT_EQ(records_at(2), 0);
}

TEST(Compaction, RecordsThatReplaceTruncatedOnesAreDirty) {
  for (const bool crashes : {false, true}) {
    CompactedLife life;
    const auto fill = [&life](int count) {
      for (int i = 0; i < count; ++i) life.append("other", std::to_string(i));
      life.commit();
    };
    life.append("secret", "value");
    fill(60);
    life.wait(20);
    ASSERT_GT(life.log->cleaned_end(), Offset(40));
    ASSERT_TRUE(
        life.world.shards.run(0, [&] { return life.log->truncate_to_waiting(Offset(1), [] { return true; }); }));
    life.append("secret", std::nullopt);
    fill(100);
    if (crashes) {
      life.world.crash(CrashLoss::kUnsynced);
      life.start();
    }
    for (int round = 0; round < 3; ++round) {
      fill(30);
      life.wait(70);
    }
    EXPECT_EQ(life.read(), (Content{{"other", "29"}})) << crashes;
  }
}

// A follower ends where a batch ended, under the epoch that it had: both stay when the last batch of a segment goes.
TEST(Compaction, ASegmentEndsAsItDid) {
  CompactedLife life;
  const auto roll = [&life] {
    const auto scope = life.world.shards.enter(0);
    ASSERT_TRUE(life.log->roll());
  };
  for (int i = 0; i < 6; ++i) life.append("key", std::string(20, 'a'));
  life.epoch = LeaderEpoch(1);
  life.append("key", "b");
  roll();
  for (int i = 0; i < 6; ++i) life.append("key", std::string(20, 'c'));
  roll();
  life.append("other", "d");
  life.commit();
  life.wait(20);
  const auto first = life.world.read(*life.log, 0, {});
  ASSERT_TRUE(first);
  const std::string bytes = flatten(first->records);
  const auto batch = records::BatchView::parse(as_bytes(bytes));
  ASSERT_TRUE(batch);
  EXPECT_EQ(batch->record_count(), 0);
  EXPECT_EQ(batch->base_offset(), Offset(6));
  EXPECT_EQ(batch->last_offset(), Offset(6));
  EXPECT_EQ(batch->leader_epoch(), LeaderEpoch(1));
}

// Its marker lies in a segment that is not cleaned yet.
TEST(Compaction, WhatWasAbortedTakesNobodysPlace) {
  CompactedLife life;
  life.append("key", "committed");
  life.append_in_transaction("key", "aborted");
  for (int i = 0; i < 5; ++i) life.append("other", std::to_string(i));
  {
    const auto scope = life.world.shards.enter(0);
    ASSERT_TRUE(life.log->roll());
  }
  life.end_transaction(records::ControlType::kAbort);
  life.commit();
  life.wait(20);
  EXPECT_GT(life.log->cleaned_end(), Offset(0));
  EXPECT_EQ(life.read(), (Content{{"key", "committed"}, {"other", "4"}}));
}

TEST(Compaction, DamageIsNeverDropped) {
  CompactedLife life;
  for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
  life.commit();
  ASSERT_TRUE(life.world.files().flip_bit("/data/t-0/00000000000000000000.log", 350 * 8));
  const std::uint64_t before = life.log->size_bytes();
  life.wait(20);
  EXPECT_EQ(life.log->size_bytes(), before);
}

TEST(Compaction, DoesNotSpinOnARemovedSegment) {
  CompactedLife life;
  for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
  life.commit();
  life.world.files().inject({.operation = runtime::FileOperation::kOpen,
                             .path_part = "00000000000000000000.log",
                             .error = Errc::kNotFound});
  const std::uint64_t before = life.log->size_bytes();
  life.wait(5);  // simulated time does not pass while the cleaner retries without a pause
  EXPECT_EQ(life.log->size_bytes(), before);
  life.world.files().clear_faults();
  life.wait(5);
  EXPECT_LT(life.log->size_bytes(), before);
}

TEST(Compaction, ReportsDamageAndResumesAfterTheRepair) {
  CompactedLife life;
  for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
  life.commit();
  ASSERT_TRUE(life.world.files().flip_bit("/data/t-0/00000000000000000000.log", 350 * 8));
  life.wait(5);
  ASSERT_TRUE(life.log->has_damage());
  runtime::StopSource stop;
  const auto ranges = life.world.shards.run(0, [&] { return life.log->find_damage(stop); });
  ASSERT_TRUE(ranges && ranges->size() == 1);
  // The other replica has compacted the record away.
  const ReplacementSource source = [](DamagedRange range) -> runtime::Task<Result<Replacement>> {
    co_return Replacement{.end = range.end};
  };
  ASSERT_TRUE(life.world.shards.run(0, [&] { return life.log->repair_segment(Offset(0), source, stop); }));
  life.wait(5);
  EXPECT_EQ(life.read(), (Content{{"key", "99"}}));
  EXPECT_LT(life.records_seen, 20);
}

// A batch with more keys than the buffer has room for, and a damaged one: the log beside them is cleaned.
TEST(Compaction, WhatCannotBeCleanedIsToldAndHoldsNobodyUp) {
  CompactedLife life;
  life.world.stop_cleanly();
  life.buffer_bytes = 5 * KeyOffsets::kEntryBytes;
  life.start();
  const auto fill = [&](const std::string& topic) {
    life.log = &life.world.log(topic, 0, life.config);
    for (int i = 0; i < 100; ++i) life.append("key", std::to_string(i));
    life.commit();
  };
  fill("damaged");
  ASSERT_TRUE(life.world.files().flip_bit("/data/damaged-0/00000000000000000000.log", 350 * 8));
  {
    life.log = &life.world.log("many", 0, life.config);
    const auto scope = life.world.shards.enter(0);
    records::BatchBuilder builder({});
    for (int i = 0; i < 10; ++i)
      builder.append(life.world.shards.at(0).clock().wall_ms(), as_bytes(std::to_string(i)), {});
    ASSERT_TRUE(life.log->append_as_leader(builder.build(), LeaderEpoch(0)));
  }
  fill("many");
  fill("other");
  life.wait(20);
  EXPECT_EQ(life.read(), (Content{{"key", "99"}}));
  EXPECT_LT(life.records_seen, 20);
  const auto scope = life.world.shards.enter(0);
  const auto status = cleaner_status(life.world.manager->on(0));
  ASSERT_TRUE(status);
  ASSERT_EQ(status->uncleanable.size(), 2U);
  EXPECT_EQ(status->uncleanable[0].partition, (TopicPartition{"damaged", 0}));
  EXPECT_EQ(status->uncleanable[1].partition, (TopicPartition{"many", 0}));
  EXPECT_EQ(status->uncleanable[1].directory, "/data");
  EXPECT_GT(status->uncleanable[1].dirty_bytes, 1000U);
  EXPECT_GT(status->last.bytes_read, 5 * status->last.bytes_written);
  EXPECT_DOUBLE_EQ(status->last.buffer_use, 0.9 / 4);  // one key of the four that 0.9 of the buffer holds
  EXPECT_LE(status->since_look_ms, 1000);
}

// Whatever dies, and whenever: each key has its last committed value.
TEST(Compaction, RandomLives) {
  for (std::uint64_t seed = 1; seed <= 60 && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    CompactedLife life(seed);
    runtime::SeededRandom random(seed);
    Content model;
    for (int round = 0; round < 12; ++round) {
      for (std::uint64_t i = random.below(60); i > 0; --i) {
        const std::string key = "key" + std::to_string(random.below(12));
        std::optional<std::string> value;
        if (random.below(8) != 0) value = std::to_string(random.next());
        life.append(key, value);
        if (value) {
          model[key] = value;
        } else {
          model.erase(key);
        }
      }
      life.commit();
      // Each piece of work of a directory's threads takes its time, so that a crash may come between any two.
      life.world.shards.set_io_delay(std::chrono::milliseconds(random.below(30)));
      life.world.shards.advance(std::chrono::milliseconds(random.below(6000)));
      const auto how = random.below(5);
      if (how == 4) {
        life.world.stop_cleanly();
      } else if (how != 3) {
        life.world.crash(how == 0 ? CrashLoss::kNothing : how == 1 ? CrashLoss::kUnsynced : CrashLoss::kRandom);
      }
      if (how != 3) life.start();
      ASSERT_EQ(life.read(), model) << "round " << round;
    }
  }
}

}  // namespace
}  // namespace dohle::storage
