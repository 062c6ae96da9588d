// Logs that are deleted, re-created, moved, truncated and compacted under one name, with crashes in between.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/crc32c.h>
#include <fmt/format.h>
#include <records/builder.h>
#include <records/reader.h>

#include "files/checkpoint_file.h"
#include "storage_world.h"

namespace dohle::storage {
namespace {

struct KeyedRecord {
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const KeyedRecord&, const KeyedRecord&) = default;
};

// A node with one partition, and a model of what its log must hold.
class NamedLog {
 public:
  explicit NamedLog(std::uint64_t seed = 1, bool compacted = false) : world(1 + seed % 3, seed), random(seed) {
    config.segment_bytes = 900;
    config.retention_ms = -1;
    config.cleanup_compact = compacted;
    config.min_cleanable_dirty_ratio = 0.01;
    config.delete_retention_ms = 100;
    config.file_delete_delay_ms = 500;
    manager.log_dirs = {"/data", "/more"};
    manager.journal_bytes = CommitJournal::kLeastFileBytes * 8;
    manager.high_watermark_checkpoint_interval_ms = 500;
    manager.recovery_checkpoint_interval_ms = 1500;
    manager.start_offset_checkpoint_interval_ms = 1000;
    manager.cleaner.backoff_ms = 400;
    manager.cleaner.buffer_bytes = 1U << 16U;
    start();
  }

  void start() {
    world.start(manager, {.config_for = [this](const std::string&) { return config; },
                          .is_stray = [this](const TopicPartition&,
                                             const std::optional<TopicId>& found) { return found && *found != id; },
                          .topic_id_of = [this](const std::string&) { return std::optional(id); },
                          .directory_of = [this](const TopicPartition&) { return assigned_directory; }});
    {
      const auto scope = world.shards.enter(0);
      world.manager->start();
    }
    const auto opened = open();
    DOHLE_CHECK(opened.has_value());
  }
  Result<> open() {
    const Uuid directory = world.manager->directories().front()->id();
    DOHLE_ASSIGN(log, world.shards.run(shard(), [&] { return logs().get_or_create(name, id, config, directory); }));
    return {};
  }
  // What the metadata says: the topic was created again, or its replica was removed from this node and added again.
  void forget(bool new_topic) {
    if (new_topic) id.uuid.low += 0x9e3779b97f4a7c15;  // unlike a damaged id, it differs in many bits
    model.clear();
    truncated_keys.clear();
    start_offset = committed = 0;
  }
  Result<> recreate(bool new_topic = true) {
    forget(new_topic);
    DOHLE_TRY(world.shards.run(shard(), [&] { return logs().remove(name); }));
    return open();
  }
  void append(std::uint64_t count, bool commit = true) {
    for (; count > 0; --count) {
      KeyedRecord& record = model.emplace_back(fmt::format("key{}", random.below(20)), std::nullopt);
      if (random.below(4) != 0) record.value = fmt::format("{:08}", ++values);
      records::BatchBuilder builder({});
      builder.append(world.shards.at(0).clock().wall_ms(), as_bytes(record.key),
                     record.value ? std::optional(as_bytes(*record.value)) : std::nullopt);
      ASSERT_TRUE(world.shards.run(shard(), [&] {
        return log->append_as_leader_waiting(builder.build(), LeaderEpoch(0), {}, [] { return true; });
      }));
    }
    if (!commit) return;
    ASSERT_TRUE(world.commit(*log));
    const auto scope = world.shards.enter(shard());
    committed = log->set_high_watermark(log->log_end()).value();
  }
  void delete_records_before(std::int64_t offset) {
    const auto scope = world.shards.enter(shard());
    ASSERT_TRUE(log->delete_records_before(Offset(offset)));
    start_offset = std::max(start_offset, offset);
  }
  void truncate_to(std::int64_t offset) {
    ASSERT_TRUE(
        world.shards.run(shard(), [&] { return log->truncate_to_waiting(Offset(offset), [] { return true; }); }));
    for (; std::ssize(model) > offset; model.pop_back()) truncated_keys.insert(model.back().key);
    start_offset = std::min(start_offset, offset);
    append(1);
  }
  void move_to_other_directory() {
    const Uuid target = world.manager->directories().at(log->path().starts_with("/data") ? 1 : 0)->id();
    const auto copy = world.shards.run(shard(), [&] { return logs().begin_move(name, target); });
    ASSERT_TRUE(copy);
    while ((*copy)->log_end() < log->log_end()) {
      const std::string bytes = flatten(world.read(*log, (*copy)->log_end().value())->records);
      ASSERT_TRUE(world.shards.run(shard(), [&] {
        return (*copy)->append_as_follower_waiting(Slice::copy_of(as_bytes(bytes)), LeaderEpoch(0),
                                                   [] { return true; });
      }));
    }
    const auto moved = world.shards.run(shard(), [&] { return finish_move(); });
    ASSERT_TRUE(moved);
    log = *moved;
    world.shards.run(shard(), [&] { return logs().drop_replaced(name); });
  }
  void wait_ms(std::uint64_t ms) { world.shards.advance(std::chrono::milliseconds(ms)); }

  // The checkpoints, as Apache Kafka would find them now, claim nothing that the log does not have.
  void check_checkpoints() {
    const std::pair<std::string_view, Offset> limits[] = {{kRecoveryPointFile, log->log_end()},
                                                          {kLogStartFile, log->log_start()},
                                                          {kHighWatermarkFile, log->log_end()},
                                                          {kCleanedFile, log->cleaned_end()}};
    for (const auto& [file, limit] : limits) {
      const auto text = world.files().durable_content(runtime::join_path(log->path().substr(0, 5), file));
      EXPECT_LE(offset_of(*parse_offset_checkpoint(text.value_or("")), name), limit) << file;
    }
  }
  // After a restart. Records that were not committed may be gone.
  void check_records() {
    if (const auto gap = log->unverified_gap()) {
      ASSERT_GE(gap->value(), committed);
      truncate_to(gap->value());  // as a follower does
    }
    ASSERT_LE(log->log_start().value(), start_offset);
    ASSERT_GE(log->log_end().value(), committed);
    ASSERT_LE(log->log_end().value(), std::ssize(model));
    model.resize(static_cast<std::size_t>(log->log_end().value()));
    start_offset = log->log_start().value();
    const std::map<std::int64_t, KeyedRecord> found = read_all();
    std::map<std::string, std::optional<std::string>> latest;
    for (const auto& [offset, record] : found) {
      ASSERT_EQ(record, model.at(static_cast<std::size_t>(offset))) << "offset " << offset;
      latest[record.key] = record.value;
    }
    if (!config.cleanup_compact) {
      ASSERT_EQ(std::ssize(found), std::ssize(model) - start_offset);
      return;
    }
    std::map<std::string, std::optional<std::string>> expected;
    for (const KeyedRecord& record : model) expected[record.key] = record.value;
    for (const auto& [key, value] : expected) {
      // A truncated record may have replaced it; the replication layer repairs that.
      if (latest[key] || !truncated_keys.contains(key)) ASSERT_EQ(latest[key], value) << key;
    }
  }
  std::size_t count_strays() {
    return static_cast<std::size_t>(std::ranges::count_if(
        *world.files().list("/data"), [](const auto& entry) { return entry.name.ends_with("-stray"); }));
  }

  const TopicPartition name{"t", 1};
  TopicId id{{7, 1}};
  StorageWorld world;
  runtime::SeededRandom random;
  LogConfig config;
  std::optional<Uuid> assigned_directory;
  LogManagerConfig manager;
  Log* log = nullptr;
  std::vector<KeyedRecord> model;  // by offset
  std::set<std::string> truncated_keys;
  std::int64_t start_offset = 0;
  std::int64_t committed = 0;
  int values = 0;

 private:
  [[nodiscard]] std::size_t shard() const { return world.shard_of(name.partition); }
  ShardLogs& logs() { return world.manager->on(shard()); }
  // Otherwise a check of the log's files could take the renamed directory for lost, and create it again.
  runtime::Task<Result<Log*>> finish_move() {
    const auto hold = co_await log->hold_writes();
    co_return co_await logs().finish_move(name);
  }
  std::map<std::int64_t, KeyedRecord> read_all() {
    std::map<std::int64_t, KeyedRecord> found;
    for (Offset next = log->log_start(); next < log->log_end();) {
      const auto read = world.read(*log, next.value());
      EXPECT_TRUE(read && read->bytes > 0) << "offset " << next.value();
      if (!read || read->bytes == 0) break;
      const std::string bytes = flatten(read->records);
      records::BatchCursor cursor(as_bytes(bytes));
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        next = (*batch)->next_offset();
        EXPECT_TRUE(records::for_each(**batch, [&](const records::RecordView& record) -> Result<> {
          KeyedRecord& kept = found[record.offset.value()];
          kept.key = as_text(record.key.value_or(Bytes{}));
          if (record.value) kept.value = as_text(*record.value);
          return {};
        }));
      }
    }
    return found;
  }
};

void crash_and_restart(NamedLog& node, bool recreated_meanwhile) {
  using runtime::CrashLoss;
  constexpr std::array kLosses{CrashLoss::kNothing, CrashLoss::kUnsynced, CrashLoss::kRandom, CrashLoss::kAnyOrder};
  node.world.crash(kLosses.at(node.random.below(kLosses.size())));
  node.world.files().clear_faults();
  if (recreated_meanwhile) node.forget(true);
  node.start();
  node.check_records();
}

// The node gets only so far with deleting the topic and creating it again.
void crash_while_recreating(NamedLog& node) {
  using runtime::FileOperation;
  constexpr std::array kSteps{FileOperation::kRename, FileOperation::kSyncDirectory, FileOperation::kOpen};
  node.world.files().inject({.operation = kSteps.at(node.random.below(kSteps.size())), .skip = node.random.below(6)});
  static_cast<void>(node.recreate());
  crash_and_restart(node, false);
}

// The directory of the deleted topic keeps its name, and the node continues.
void recreate_after_failed_removal(NamedLog& node) {
  node.world.files().inject({.operation = runtime::FileOperation::kRename, .path_part = node.log->path(), .times = 1});
  static_cast<void>(node.recreate());
  node.world.files().clear_faults();
  ASSERT_TRUE(node.open());
}

void take_random_step(NamedLog& node) {
  runtime::SeededRandom& random = node.random;
  const auto below = [&random](std::int64_t end) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(end) + 1));
  };
  const std::uint64_t step = random.below(21);
  if (step < 5) return node.append(1 + random.below(25), random.below(4) != 0);
  if (step < 9) return node.wait_ms(random.below(3500));
  if (step < 11 && !node.config.cleanup_compact)
    return node.delete_records_before(below(node.log->high_watermark().value()));
  if (step < 12) return node.truncate_to(below(node.log->log_end().value()));
  if (step < 14) return static_cast<void>(node.recreate(random.below(2) == 0).value());
  if (step < 15 && !node.config.cleanup_compact) return node.move_to_other_directory();
  if (step < 18) return crash_and_restart(node, random.below(4) == 0);
  if (step < 19) return crash_while_recreating(node);
  if (step < 20) return recreate_after_failed_removal(node);
  const Offset start = node.log->log_start();
  node.world.stop_cleanly();
  node.start();
  EXPECT_EQ(node.log->log_start(), start);
  node.check_records();
}

TEST(LogLifetime, RandomHistoriesKeepCommittedRecords) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    NamedLog node(seed, seed % 2 == 0);
    for (int step = 0; step < 50 && !HasFailure(); ++step) {
      SCOPED_TRACE(fmt::format("seed {}, step {}", seed, step));
      node.world.shards.set_io_delay(std::chrono::milliseconds(node.random.below(3) * 10));
      take_random_step(node);
      node.check_checkpoints();
    }
  }
}

// The checkpoints say that the log starts at 50 and ends at 100; later ones are a minute away.
void delete_half_and_checkpoint(NamedLog& node) {
  node.append(100);
  node.delete_records_before(50);
  node.world.stop_cleanly();
  node.manager.recovery_checkpoint_interval_ms = node.manager.start_offset_checkpoint_interval_ms = 60'000;
  node.start();
}

TEST(LogLifetime, RecreatedTopicKeepsItsFirstRecords) {
  for (const int records : {20, 100}) {
    NamedLog node;
    delete_half_and_checkpoint(node);
    ASSERT_TRUE(node.recreate());
    node.append(records);
    node.wait_ms(12'000);
    crash_and_restart(node, false);
  }
}

void write_revision_zero(NamedLog& node, std::string_view file, std::int64_t offset) {
  std::string text = fmt::format("0\n2\nt 1 {}\n", offset);
  text += fmt::format("#crc32c# 0 {}\n", crc32c(as_bytes(text)));
  ASSERT_TRUE(runtime::write_file_atomically(node.world.files(), runtime::join_path("/data", file), text));
}

TEST(LogLifetime, RecoveryPointsAreWrittenWithoutHighWatermarkCheckpoints) {
  NamedLog node;
  node.world.stop_cleanly();
  node.manager.high_watermark_checkpoint_interval_ms = INT64_MAX;
  node.manager.recovery_checkpoint_interval_ms = 10'000;
  node.start();
  node.append(10);
  const std::string path = runtime::join_path("/data", kRecoveryPointFile);
  ASSERT_TRUE(node.world.files().remove_all(path));
  node.wait_ms(8'000);
  EXPECT_FALSE(node.world.files().exists(path));
  node.wait_ms(15'000);
  EXPECT_TRUE(node.world.files().exists(path));
}

TEST(LogLifetime, RevisionZeroEntriesApplyOnlyToLogsThatExistedThen) {
  for (const bool is_stale : {true, false}) {
    NamedLog node;
    node.world.stop_cleanly();
    node.manager.high_watermark_checkpoint_interval_ms = 3'600'000;
    node.manager.recovery_checkpoint_interval_ms = 3'600'000;
    node.manager.start_offset_checkpoint_interval_ms = 3'600'000;
    node.start();
    ASSERT_TRUE(node.recreate());
    if (!is_stale) node.append(100);
    node.wait_ms(1000);
    for (const auto file : {kRecoveryPointFile, kLogStartFile, kHighWatermarkFile}) write_revision_zero(node, file, 50);
    node.wait_ms(1000);
    if (is_stale) node.append(100);
    for (int restart = 0; restart < 2; ++restart) {
      node.world.crash(runtime::CrashLoss::kNothing);
      node.start();
      EXPECT_EQ(node.log->log_start(), Offset(is_stale ? 0 : 50));
      EXPECT_EQ(node.log->log_end(), Offset(100));
    }
  }
}

TEST(LogLifetime, JournalDoesNotRestoreRecordsOfAnEarlierReplica) {
  NamedLog node;
  for (int i = 0; i < 5; ++i) node.append(1);
  const KeyedRecord first = node.model.front();
  const std::string bytes = flatten(node.world.read(*node.log, 0, {.max_bytes = 1})->records);
  ASSERT_TRUE(node.recreate(false));
  {
    const auto scope = node.world.shards.enter(node.world.shard_of(1));
    ASSERT_TRUE(node.log->append_as_follower(Slice::copy_of(as_bytes(bytes)), LeaderEpoch(0)));
  }
  node.model.push_back(first);
  node.world.crash(runtime::CrashLoss::kNothing);
  node.start();
  node.check_records();
}

TEST(LogLifetime, RecordsWithoutATopicIdAreNotAdopted) {
  NamedLog node;
  node.append(3, false);
  node.world.crash(runtime::CrashLoss::kNothing);
  ASSERT_TRUE(node.world.files().open("/data/t-1/partition.metadata", runtime::OpenMode::kTruncate));
  node.forget(true);
  node.start();
  node.check_records();
  EXPECT_EQ(node.count_strays(), 1U);
}

TEST(LogLifetime, CommittedRecordsSurviveTheLossOfTheirTopicIdFile) {
  for (const bool new_topic : {false, true}) {
    NamedLog node;
    node.append(3);
    node.world.crash(runtime::CrashLoss::kUnsynced);
    ASSERT_TRUE(node.world.files().open("/data/t-1/partition.metadata", runtime::OpenMode::kTruncate));
    if (new_topic) node.forget(true);
    node.start();
    node.check_records();
    EXPECT_EQ(node.count_strays(), new_topic ? 1U : 0U);
    node.world.stop_cleanly();
    node.start();
    node.check_records();
  }
}

TEST(LogLifetime, OfTwoLogsOfAPartitionTheAssignedOneIsUsed) {
  NamedLog node;
  node.append(3);
  node.assigned_directory = node.world.manager->directories().front()->id();
  node.world.stop_cleanly();
  auto& files = node.world.files();
  ASSERT_TRUE(files.create_directories("/more/t-1"));
  const std::string metadata = *files.content("/data/t-1/partition.metadata");
  ASSERT_TRUE(runtime::write_file_atomically(files, "/more/t-1/partition.metadata", metadata));
  node.start();
  node.check_records();
  EXPECT_FALSE(files.exists("/more/t-1"));
}

TEST(LogLifetime, UnopenedLogOfADeletedTopicDoesNotBlockItsName) {
  NamedLog node;
  node.append(3);
  const std::string metadata = *node.world.files().content("/data/t-1/partition.metadata");
  ASSERT_TRUE(node.world.shards.run(1, [&] { return node.world.manager->on(1).remove(node.name); }));
  ASSERT_TRUE(node.world.files().create_directories("/data/t-1"));
  ASSERT_TRUE(runtime::write_file_atomically(node.world.files(), "/data/t-1/partition.metadata", metadata));
  node.forget(true);
  ASSERT_TRUE(node.open());
  EXPECT_EQ(node.log->topic_id(), node.id);
  EXPECT_EQ(node.count_strays(), 1U);
}

TEST(LogLifetime, StraysAreRemovedAfterTheirRetentionAcrossRestarts) {
  for (const std::int64_t retention_ms : {60'000, -1}) {
    NamedLog node;
    node.manager.stray_retention_ms = retention_ms;
    node.append(3);
    crash_and_restart(node, true);
    node.wait_ms(40'000);
    node.world.stop_cleanly();
    node.start();
    node.wait_ms(15'000);
    EXPECT_EQ(node.count_strays(), 1U);
    node.wait_ms(10'000);
    EXPECT_EQ(node.count_strays(), retention_ms < 0 ? 1U : 0U);
  }
}

}  // namespace
}  // namespace dohle::storage
