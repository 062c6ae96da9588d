// What was deleted does not return after a crash, and leaves every file. What nobody deleted stays.
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <records/builder.h>
#include <records/reader.h>
#include <storage/stored_logs.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

// A node with one partition. The value of each record names its offset.
class MarkedLog {
 public:
  static constexpr std::chrono::seconds kErasureTime{20};

  explicit MarkedLog(std::uint64_t seed = 1) : world(1, seed) {
    config.segment_bytes = 1500;
    config.retention_ms = -1;
    config.file_delete_delay_ms = 1000;
    manager.journal_bytes = CommitJournal::kLeastFileBytes * 8;
    manager.recovery_checkpoint_interval_ms = 1000;
    manager.start_offset_checkpoint_interval_ms = 3'600'000;
    manager.retention_check_interval_ms = 1000;
    manager.erase_delay_ms = 5000;
    manager.stray_retention_ms = 5000;
    options.config_for = [this](const std::string&) { return config; };
    start();
    open();
  }

  static std::string value_at(std::int64_t offset) { return fmt::format("<record {}>", offset); }

  void start() {
    world.start(manager, options);
    const auto scope = world.shards.enter(0);
    world.manager->start();
  }
  void open() { log = &world.log("t", 0, config); }
  void restart(runtime::CrashLoss loss) {
    world.crash(loss);
    start();
    open();
  }

  // One batch of an idempotent producer, whose sequence numbers are the offsets.
  void append(std::uint64_t count) {
    const std::int64_t first = log->log_end().value();
    records::BatchBuilder builder(
        {.producer_id = ProducerId(7), .producer_epoch = 0, .base_sequence = static_cast<std::int32_t>(first)});
    for (std::uint64_t i = 0; i < count; ++i) {
      builder.append(world.shards.at(0).clock().wall_ms(), std::nullopt,
                     as_bytes(value_at(first + static_cast<std::int64_t>(i))));
    }
    ASSERT_TRUE(world.shards.run(
        0, [&] { return log->append_as_leader_waiting(builder.build(), LeaderEpoch(0), {}, [] { return true; }); }));
    ASSERT_TRUE(world.commit(*log));
  }

  [[nodiscard]] Result<> delete_before(std::int64_t offset) {
    {
      const auto scope = world.shards.enter(0);
      log->set_high_watermark(log->log_end());
      DOHLE_TRY(log->delete_records_before(Offset(offset)));
    }
    return world.shards.run(0, [this] { return log->store_log_start(); });
  }

  [[nodiscard]] std::vector<std::string> files_with(std::string_view text) {
    auto paths = world.files().files_below("/data");
    std::erase_if(paths, [&](const std::string& path) { return !world.files().content(path)->contains(text); });
    return paths;
  }

  void expect_records(std::int64_t start, std::int64_t end) {
    ASSERT_EQ(log->log_start(), Offset(start));
    ASSERT_EQ(log->log_end(), Offset(end));
    EXPECT_FALSE(log->has_damage());
    for (std::int64_t offset = start; offset < end; ++offset) {
      const auto read = world.read(*log, offset);
      ASSERT_TRUE(read) << read.error().message;
      const std::string bytes = flatten(read->records);
      std::string value;
      const auto find = [&](const records::RecordView& record) -> Result<> {
        if (record.offset == Offset(offset)) value = as_text(*record.value);
        return {};
      };
      ASSERT_TRUE(records::for_each(*records::BatchView::parse(as_bytes(bytes)), find));
      ASSERT_EQ(value, value_at(offset));
    }
  }

  StorageWorld world;
  LogConfig config;
  LogManagerConfig manager;
  LoadOptions options;
  Log* log = nullptr;
};

TEST(Erasure, DeletedRecordsNeverReturnAndLeaveAllFiles) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    MarkedLog node(seed);
    runtime::Random& random = node.world.shards.at(0).random();
    node.options.directory_of = [](const TopicPartition&) { return std::optional(kZeroUuid); };
    std::int64_t start = 0;
    for (int round = 0; round < 4; ++round) {
      for (std::uint64_t left = 1 + random.below(15); left > 0; --left) node.append(1 + random.below(5));
      const std::int64_t end = node.log->log_end().value();
      start += static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(end - start) + 1));
      ASSERT_TRUE(node.delete_before(start));
      node.world.shards.advance(std::chrono::milliseconds(random.below(2) * random.below(9000)));
      if (random.below(2) == 0) node.restart(runtime::CrashLoss::kRandom);
      node.expect_records(start, end);
    }
    ASSERT_TRUE(node.delete_before(start));  // sets the high watermark
    node.world.shards.advance(MarkedLog::kErasureTime);
    for (std::int64_t offset = 0; offset < start; ++offset) {
      ASSERT_EQ(node.files_with(MarkedLog::value_at(offset)), std::vector<std::string>{}) << offset;
    }
    const std::int64_t end = node.log->log_end().value();
    node.restart(runtime::CrashLoss::kUnsynced);
    node.expect_records(start, end);
  }
}

TEST(Erasure, ASegmentIsRewrittenOnlyAfterTheDelayAndOnlyOnce) {
  MarkedLog node;
  node.append(10);
  ASSERT_TRUE(node.delete_before(5));
  node.world.shards.advance(std::chrono::seconds(4));
  EXPECT_TRUE(node.world.files().content("/data/t-0/00000000000000000000.log")->contains(MarkedLog::value_at(0)));
  node.world.shards.advance(MarkedLog::kErasureTime);
  node.restart(runtime::CrashLoss::kNothing);
  node.world.files().inject({.operation = runtime::FileOperation::kOpen, .path_part = ".cleaned"});
  node.world.shards.advance(MarkedLog::kErasureTime);
  node.expect_records(5, 10);
}

TEST(Erasure, DeleteRecordsSucceedsOnAFullDiskAndIsStoredLater) {
  MarkedLog node;
  node.manager.erase_delay_ms = -1;
  node.restart(runtime::CrashLoss::kNothing);
  node.append(10);
  node.world.files().inject(
      {.operation = runtime::FileOperation::kWrite, .path_part = "log-start-offset", .error = Errc::kNoSpace});
  ASSERT_TRUE(node.delete_before(5));
  node.world.files().clear_faults();
  node.world.shards.advance(std::chrono::seconds(2));
  node.restart(runtime::CrashLoss::kUnsynced);
  node.expect_records(5, 10);
}

TEST(Erasure, ACleanStopErasesTheJournal) {
  MarkedLog node;
  node.append(1);
  node.append(1);
  ASSERT_EQ(node.files_with(MarkedLog::value_at(1)).size(), 2U);
  node.world.stop_cleanly();
  EXPECT_EQ(node.files_with(MarkedLog::value_at(1)).size(), 1U);
}

TEST(Erasure, DamagedBytesGoWithTheirOffsets) {
  MarkedLog node;
  node.append(10);
  ASSERT_TRUE(runtime::write_file_atomically(node.world.files(), "/data/t-0/00000000000000000004.damaged", "bytes"));
  node.restart(runtime::CrashLoss::kNothing);
  for (const std::int64_t start : {4, 5}) {
    ASSERT_TRUE(node.delete_before(start));
    node.world.shards.advance(std::chrono::seconds(4));
    EXPECT_EQ(node.files_with("bytes").size(), start == 4 ? 1U : 0U);
  }
}

TEST(Erasure, TruncatedRecordsOutliveTheirReplicaButNotTheirTopic) {
  MarkedLog node;
  node.append(3);
  ASSERT_TRUE(
      node.world.shards.run(0, [&] { return node.log->save_before_truncation(Offset(0), true, [] { return true; }); }));
  ASSERT_TRUE(node.world.shards.run(0, [&] { return node.world.manager->on(0).remove({"t", 0}); }));
  node.world.manager->on_topic_deleted(StorageWorld::topic_id("another"));
  node.world.shards.advance(MarkedLog::kErasureTime);
  EXPECT_EQ(node.files_with(MarkedLog::value_at(1)).size(), 1U);
  node.world.manager->on_topic_deleted(StorageWorld::topic_id("t"));
  node.world.shards.advance(MarkedLog::kErasureTime);
  EXPECT_TRUE(node.files_with(MarkedLog::value_at(1)).empty());
}

TEST(Erasure, AStrayDirectoryIsRemovedOnlyIfTheClusterKnowsItsTopic) {
  MarkedLog node;
  node.append(3);
  node.options.is_stray = [](const TopicPartition&, const std::optional<TopicId>&) { return true; };
  for (const bool is_known : {false, false, true}) {
    node.options.has_topic = [is_known](const TopicId&) { return is_known; };
    node.world.stop_cleanly();
    node.start();
    node.world.shards.advance(MarkedLog::kErasureTime);
    EXPECT_EQ(node.files_with(MarkedLog::value_at(1)).empty(), is_known);
  }
}

TEST(KafkaGuard, LastsFromTheLoadUntilACleanStop) {
  MarkedLog node;
  const auto is_guarded = [&] { return look_into(node.world.files(), "/data")->keeps_kafka_out; };
  node.world.stop_cleanly();
  const std::string original = "#Written by Kafka\n" + *node.world.files().content("/data/meta.properties");
  ASSERT_TRUE(runtime::write_file_atomically(node.world.files(), "/data/meta.properties", original));
  EXPECT_FALSE(is_guarded());
  node.start();
  node.world.crash(runtime::CrashLoss::kUnsynced);
  EXPECT_TRUE(is_guarded());
  node.start();
  node.world.stop_cleanly();
  EXPECT_EQ(*node.world.files().content("/data/meta.properties"), original);
}

TEST(KafkaGuard, StaysWithTheJournalWhileALogHasNoSpaceToOpen) {
  MarkedLog node;
  for (int i = 0; i < 3; ++i) node.append(1);
  node.world.crash(runtime::CrashLoss::kUnsynced);
  node.world.files().inject(
      {.operation = runtime::FileOperation::kWrite, .path_part = "t-0/", .error = Errc::kNoSpace});
  node.start();
  node.world.stop_cleanly();
  EXPECT_TRUE(look_into(node.world.files(), "/data")->keeps_kafka_out);
  node.world.files().clear_faults();
  node.start();
  node.open();
  node.expect_records(0, 3);
}

}  // namespace
}  // namespace dohle::storage
