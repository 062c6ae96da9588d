// Corruption above the checkpoints of a log that has crashed, which recovery truncates like a torn write.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <records/batch.h>
#include <storage/damage.h>
#include <storage/truncated_file.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

// A log of two segments with batches of one record. They are too large for the journal, which would repair them.
class CrashedReplica {
 public:
  static constexpr std::int64_t kBatchesPerSegment = 3;
  static constexpr std::int64_t kBatchCount = 2 * kBatchesPerSegment;

  explicit CrashedReplica(bool is_replicated = true) : is_replicated_(is_replicated) {
    world.files().grow_ahead(1);
    world.start();
    Log& log = world.log("t", 0, kConfig);
    for (std::int64_t i = 0; i < kBatchCount; ++i) EXPECT_TRUE(world.append(log, {.value_bytes = 70'000}));
    EXPECT_TRUE(world.commit(log));
    batch_bytes_ = log.size_bytes() / kBatchCount;
    world.crash(runtime::CrashLoss::kNothing);
  }

  void corrupt(std::int64_t batch, std::size_t byte) {
    const std::int64_t index = batch % kBatchesPerSegment;
    const std::string segment = "/data/t-0/0000000000000000000" + std::to_string(batch - index) + ".log";
    ASSERT_TRUE(world.files().flip_bit(segment, 8 * (static_cast<std::uint64_t>(index) * batch_bytes_ + byte)));
  }

  // The last segment keeps its size.
  void zero_from(std::int64_t batch) {
    const auto file = world.files().open("/data/t-0/00000000000000000003.log", runtime::OpenMode::kReadWrite).value();
    const std::uint64_t at = static_cast<std::uint64_t>(batch - kBatchesPerSegment) * batch_bytes_;
    ASSERT_TRUE(file->write_at(at, as_bytes(std::string(file->size().value() - at, '\0'))));
  }

  Log& start() {
    LoadOptions options{.config_for = [](const std::string&) { return kConfig; }};
    if (is_replicated_) options.directory_of = [](const TopicPartition&) { return std::optional(Uuid{}); };
    world.start({}, options);
    return *world.manager->on(0).find({"t", 0});
  }

  std::vector<std::int64_t> saved_offsets() {
    std::vector<std::int64_t> offsets;
    const auto entries = world.files().list("/data");
    for (const auto& entry : *entries) {
      if (!entry.name.ends_with(kUnconfirmedSuffix)) continue;
      const std::string content = *world.files().content("/data/" + entry.name);
      records::BatchCursor cursor(as_bytes(content).subspan(TruncatedHeader::parse(content).value().format().size()));
      for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
        if ((*batch)->crc_ok() && !is_placeholder(**batch)) offsets.push_back((*batch)->base_offset().value());
      }
    }
    return offsets;
  }

  StorageWorld world;

 private:
  static inline const LogConfig kConfig{.segment_bytes = 250'000};
  bool is_replicated_;
  std::uint64_t batch_bytes_ = 0;
};

TEST(DoubtfulEnd, RecoveryMarksTheLogAndSavesTheLaterBatches) {
  for (const bool is_replicated : {true, false}) {
    for (const std::size_t byte : {records::layout::kLength + 1, records::layout::kMagic, std::size_t{500}}) {
      for (std::int64_t batch = 0; batch < CrashedReplica::kBatchCount; ++batch) {
        SCOPED_TRACE(testing::Message() << "byte " << byte << " of batch " << batch);
        CrashedReplica replica(is_replicated);
        replica.corrupt(batch, byte);
        const Log& log = replica.start();
        EXPECT_EQ(log.log_end(), Offset(batch));
        EXPECT_EQ(log.is_doubtful(), is_replicated);
        std::vector<std::int64_t> later;
        for (std::int64_t offset = batch + 1; offset < CrashedReplica::kBatchCount; ++offset) later.push_back(offset);
        EXPECT_EQ(replica.saved_offsets(), later);
      }
    }
  }
}

TEST(DoubtfulEnd, BatchesThatReadAsZerosCauseDoubt) {
  for (std::int64_t batch = CrashedReplica::kBatchesPerSegment; batch < CrashedReplica::kBatchCount; ++batch) {
    CrashedReplica replica;
    replica.zero_from(batch);
    const Log& log = replica.start();
    EXPECT_EQ(log.log_end(), Offset(batch));
    EXPECT_TRUE(log.is_doubtful());
  }
}

TEST(DoubtfulEnd, FillerCausesNoDoubt) {
  CrashedReplica replica;
  Log& log = replica.start();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(replica.world.append(log, {}));
  ASSERT_TRUE(log.grew_ahead());
  replica.world.crash(runtime::CrashLoss::kNothing);
  EXPECT_FALSE(replica.start().is_doubtful());
}

TEST(DoubtfulEnd, DoubtSurvivesRestartsUntilItIsCleared) {
  CrashedReplica replica;
  replica.corrupt(4, 500);
  replica.start();
  replica.world.crash(runtime::CrashLoss::kUnsynced);
  EXPECT_TRUE(replica.start().is_doubtful());
  replica.world.stop_cleanly();
  Log& log = replica.start();
  EXPECT_TRUE(log.is_doubtful());
  {
    const auto scope = replica.world.shards.enter(0);
    log.clear_doubt();
  }
  replica.world.shards.advance(std::chrono::seconds(1));
  replica.world.crash(runtime::CrashLoss::kUnsynced);
  EXPECT_FALSE(replica.start().is_doubtful());
}

}  // namespace
}  // namespace dohle::storage
