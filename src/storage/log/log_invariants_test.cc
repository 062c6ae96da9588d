// No content of a disk violates an invariant, which would end the process: a log either opens or reports an error.
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <utility>

#include <base/reader.h>
#include <fmt/format.h>
#include <storage/flush_lanes.h>
#include <storage/invariant.h>

#include "durability/group_commit.h"
#include "storage_world.h"

namespace dohle::storage {
namespace {

class LyingDisk {
 public:
  explicit LyingDisk(std::uint64_t seed) : random_(seed), world_(1, seed) {
    config_.segment_bytes = 400;
    config_.index_interval_bytes = 1;
    config_.flush_messages = one_in(2) ? 1 : kMaxLong;
    config_.tiering.enabled = one_in(3);
    world_.start();
    log_ = &world_.log("t", 0, config_);
  }

  // Errors are expected, because the log may be corrupt.
  void use_log() {
    for (int step = 0; step < 12; ++step) {
      ++sequence_;
      static_cast<void>(world_.append(*log_, {.timestamp_ms = BatchSpec{}.timestamp_ms + sequence_}, sequence_ / 5));
      if (one_in(3)) static_cast<void>(world_.commit(*log_));
      if (one_in(6)) static_cast<void>(world_.delete_old_segments(*log_, 0));
      const auto scope = world_.shards.enter(0);
      log_->set_high_watermark(Offset(offset()));
      if (one_in(8)) static_cast<void>(log_->delete_records_before(Offset(offset())));
      if (one_in(8)) static_cast<void>(log_->truncate_to(Offset(offset())));
      if (one_in(20)) config_.tiering.enabled = !config_.tiering.enabled;
      log_->update_config(config_);
    }
  }

  // False if the log cannot be opened.
  bool restart_with_false_offsets() {
    one_in(2) ? world_.stop_cleanly() : world_.crash(runtime::CrashLoss::kRandom);
    if (!world_.files().list("/data/t-0")) return false;  // the crash came before its first commit
    // Without a checksum, as Apache Kafka writes them.
    for (const char* name : {"recovery-point", "log-start", "replication", "cleaner"}) {
      if (one_in(3)) write(fmt::format("/data/{}-offset-checkpoint", name), fmt::format("0\n1\nt 0 {}\n", offset()));
    }
    if (one_in(3)) write("/data/t-0/leader-epoch-checkpoint", fmt::format("0\n2\n1 5\n{0} {0}\n", offset()));
    const auto entries = world_.files().list("/data/t-0");
    if (!entries) return false;
    for (const auto& entry : *entries) {
      if (entry.size >= sizeof(std::int64_t) && one_in(5)) overwrite_offset(entry);
    }
    if (!world_.try_start({}, {.config_for = [this](const std::string&) { return config_; }})) return false;
    log_ = world_.manager->on(0).find({"t", 0});
    return log_ != nullptr;
  }

 private:
  bool one_in(std::uint64_t count) { return random_() % count == 0; }

  std::int64_t offset() {
    const std::array<std::int64_t, 6> anchors{0, sequence_ / 2, sequence_, sequence_, std::int64_t{1} << 31, kMaxLong};
    const Offset anchor(anchors[random_() % anchors.size()]);
    return (anchor + (static_cast<std::int64_t>(random_() % 7) - 3)).value();
  }

  void write(const std::string& path, const std::string& content) {
    ASSERT_TRUE(runtime::write_file_atomically(world_.files(), path, content));
  }

  // The base offset of a batch, which no checksum covers, or any eight bytes of another file.
  void overwrite_offset(const runtime::DirectoryEntry& entry) {
    if (entry.name == "partition.metadata") return;
    std::array<std::uint8_t, sizeof(std::int64_t)> bytes{};
    store_be(bytes.data(), offset());
    const std::uint64_t unit = entry.name.ends_with(".log") ? make_batch().size() : 4;
    const auto file = world_.files().open("/data/t-0/" + entry.name, runtime::OpenMode::kReadWrite);
    ASSERT_TRUE(file);
    ASSERT_TRUE((*file)->write_at(random_() % (entry.size - bytes.size() + 1) / unit * unit, Bytes(bytes)));
  }

  std::mt19937_64 random_;
  StorageWorld world_;
  LogConfig config_;
  Log* log_ = nullptr;
  int sequence_ = 0;
};

TEST(LogInvariants, HoldWithFalseOffsetsOnDisk) {
  constexpr int kSeeds = 400;
  const auto before = std::exchange(invariant_checks, InvariantChecks::kAll);
  int opened = 0;
  for (int seed = 0; seed < kSeeds; ++seed) {
    LyingDisk disk(seed);
    disk.use_log();
    for (int restart = 0; restart < 3 && disk.restart_with_false_offsets(); ++restart, ++opened) disk.use_log();
  }
  EXPECT_GT(opened, 2 * kSeeds);
  invariant_checks = before;
}

TEST(LogInvariants, HoldIfAFullTruncationFailsAtAnyStep) {
  using runtime::FileOperation;
  for (const Errc error : {Errc::kNoSpace, Errc::kIo}) {
    for (const FileOperation operation : {FileOperation::kRename, FileOperation::kOpen}) {
      bool has_failed = true;
      std::uint64_t successes = 0;
      for (; has_failed; ++successes) {
        StorageWorld world;
        world.start();
        Log& log = world.log("t", 0, {});
        ASSERT_TRUE(world.append(log, {}, 0));
        ASSERT_TRUE(world.commit(log));
        world.files().inject({.operation = operation, .path_part = "t-0/0", .error = error, .skip = successes});
        {
          const auto scope = world.shards.enter(0);
          has_failed = !log.truncate_fully_and_start_at(Offset(100));
        }
        ASSERT_EQ(log.segment_count(), 1);
        if (has_failed) EXPECT_FALSE(world.append(log, {}, 0));
        if (has_failed) EXPECT_FALSE(world.read(log, 0));
      }
      EXPECT_GT(successes, 1);
    }
  }
}

TEST(LogInvariantsDeathTest, AreCheckedByDefault) {
  EXPECT_DEATH(FlushLanes(FlushLanes::Threads{}).release(0, {}), "invariant broken: .*is_busy");
  EXPECT_DEATH(GroupCommit().finish_round({}, Offset(0), Offset(0)), "invariant broken: finished_ < round_");
}

}  // namespace
}  // namespace dohle::storage
