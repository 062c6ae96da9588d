// Transactions in a log: what holds the last stable offset, the index of aborted ones, and both after a restart, a kill
// and a truncation.
#include <gtest/gtest.h>
#include <records/builder.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

constexpr ProducerId kAnna(1);
constexpr ProducerId kBen(2);

class Transactions : public ::testing::Test {
 protected:
  Transactions() {
    config.segment_bytes = 1000;
    open();
  }
  void open() {
    world.start();
    log = &world.log("t", 0, config);
  }
  void send(ProducerId producer, std::int32_t sequence, std::size_t value_bytes = 10) {
    const auto done = world.append(*log, {.value_bytes = value_bytes,
                                          .producer = producer,
                                          .producer_epoch = 0,
                                          .base_sequence = sequence,
                                          .transactional = true});
    ASSERT_TRUE(done) << done.error().error.message;
  }
  void end(ProducerId producer, records::ControlType type) {
    const auto scope = world.shards.enter(0);
    records::BatchBuilder builder(
        {.producer_id = producer, .producer_epoch = 0, .transactional = true, .control = true});
    builder.append_control(1, type, records::encode_end_transaction_marker({.coordinator_epoch = 3}));
    const auto done = log->append_as_leader(builder.build(), LeaderEpoch(0), {.origin = AppendOrigin::kCoordinator});
    ASSERT_TRUE(done) << done.error().error.message;
  }
  void replicate() {
    const auto scope = world.shards.enter(0);
    log->set_high_watermark(log->log_end());
  }
  [[nodiscard]] std::vector<std::pair<std::int64_t, std::int64_t>> aborted(std::int64_t from) {
    std::vector<std::pair<std::int64_t, std::int64_t>> out;
    const auto read = world.read(*log, from, {.upper_bound = log->last_stable_offset(), .tell_aborted = true});
    for (const auto& txn : read->aborted) out.emplace_back(txn.producer_id.value(), txn.first_offset.value());
    return out;
  }
  using Aborted = std::vector<std::pair<std::int64_t, std::int64_t>>;

  // Anna's begins at 0 and is aborted at 4, Ben's begins at 1 and stays open.
  void write_some() {
    send(kAnna, 0);
    send(kBen, 0);
    send(kAnna, 1);
    send(kBen, 1);
    EXPECT_EQ(log->last_stable_offset(), Offset(0));
    end(kAnna, records::ControlType::kAbort);
    EXPECT_EQ(log->last_stable_offset(), Offset(0));  // until its end is replicated
    replicate();
    EXPECT_EQ(log->last_stable_offset(), Offset(1));
  }

  StorageWorld world;
  LogConfig config;
  Log* log = nullptr;
};

TEST_F(Transactions, EveryChangedByteOfTheIndexIsRepairedAtStartup) {
  const std::string index = "/data/t-0/00000000000000000000.txnindex";
  write_some();
  const std::string written = world.files().content(index).value();
  const auto corrupt_each_byte = [&](const std::function<void()>& stop) {
    for (std::size_t byte = 0; byte < written.size(); ++byte) {
      stop();
      ASSERT_TRUE(world.files().flip_bit(index, byte * 8));
      open();
      ASSERT_EQ(world.files().content(index).value(), written) << byte;
    }
  };
  corrupt_each_byte([&] { world.stop_cleanly(); });
  // Recovery does not read a segment below the recovery point.
  log->update_config(config);
  for (int sequence = 2; sequence < 8; ++sequence) send(kBen, sequence, 400);
  ASSERT_GT(log->segment_count(), 2U);
  world.stop_cleanly();
  open();
  ASSERT_TRUE(world.shards.run(0, [&] { return log->check_files([] { return true; }); }));
  corrupt_each_byte([&] { world.crash(runtime::CrashLoss::kNothing); });
}

TEST_F(Transactions, TheFirstOpenOneHoldsTheStableOffset) {
  write_some();
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}}));
  end(kBen, records::ControlType::kCommit);
  replicate();
  EXPECT_EQ(log->last_stable_offset(), Offset(6));
  EXPECT_EQ(aborted(3), (Aborted{{1, 0}}));
  EXPECT_EQ(aborted(5), Aborted{});
}

TEST_F(Transactions, AnAbortMarkerIsWrittenWithItsIndexEntryOrNotAtAll) {
  send(kAnna, 0);
  for (std::uint64_t room = 0; log->log_end() == Offset(1); room += 10) {
    ASSERT_LT(room, 1U << 20U);
    world.files().set_capacity(world.files().used_bytes() + room);
    const auto scope = world.shards.enter(0);
    records::BatchBuilder builder({.producer_id = kAnna, .producer_epoch = 0, .transactional = true, .control = true});
    builder.append_control(1, records::ControlType::kAbort, records::encode_end_transaction_marker({}));
    const auto done = log->append_as_leader(builder.build(), LeaderEpoch(0), {.origin = AppendOrigin::kCoordinator});
    ASSERT_EQ(log->log_end(), Offset(done ? 2 : 1)) << "with " << room << " bytes of space";
  }
  world.files().set_capacity(1U << 30U);
  replicate();
  EXPECT_EQ(log->last_stable_offset(), Offset(2));
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}}));
}

TEST_F(Transactions, AbortEndsWhenTheIndexHasNoSpace) {
  world.files().inject(
      {.operation = runtime::FileOperation::kWrite, .path_part = ".txnindex", .error = Errc::kNoSpace});
  write_some();
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}}));
  {
    const auto scope = world.shards.enter(0);
    EXPECT_FALSE(log->roll()) << "no segment is sealed with an incomplete index";
  }
  world.files().clear_faults();
  world.stop_cleanly();
  open();
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}}));
}

TEST_F(Transactions, AbortEndsWhenTheDirectoryWasRemoved) {
  send(kAnna, 0);
  ASSERT_TRUE(world.files().remove_all(log->path()));
  end(kAnna, records::ControlType::kAbort);
  replicate();
  EXPECT_EQ(log->last_stable_offset(), Offset(2));
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}}));
}

TEST_F(Transactions, OutliveACleanStop) {
  write_some();
  world.stop_cleanly();
  open();
  EXPECT_EQ(log->last_stable_offset(), Offset(1));
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}}));
  end(kBen, records::ControlType::kAbort);
  replicate();
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}, {2, 1}}));
}

TEST_F(Transactions, OutliveAPowerLoss) {
  write_some();
  for (int i = 2; i < 30; ++i) send(kBen, i, 100);  // over several segments
  end(kBen, records::ControlType::kAbort);
  send(kAnna, 2);
  ASSERT_TRUE(world.commit(*log));
  EXPECT_GT(log->segment_count(), 2U);
  const Offset end_before = log->log_end();
  world.crash(runtime::CrashLoss::kUnsynced);
  open();
  ASSERT_EQ(log->log_end(), end_before);
  replicate();
  EXPECT_EQ(log->last_stable_offset(), end_before.prev());
  EXPECT_EQ(aborted(0), (Aborted{{1, 0}, {2, 1}}));
  EXPECT_EQ(aborted(20), (Aborted{{2, 1}}));
}

TEST_F(Transactions, OpenAgainWhenTheirEndIsCut) {
  write_some();
  end(kBen, records::ControlType::kAbort);
  {
    const auto scope = world.shards.enter(0);
    ASSERT_TRUE(log->truncate_to(Offset(4)));
  }
  EXPECT_EQ(log->last_stable_offset(), Offset(0));
  EXPECT_EQ(aborted(0), Aborted{});
  end(kAnna, records::ControlType::kCommit);
  replicate();
  EXPECT_EQ(log->last_stable_offset(), Offset(1));
  EXPECT_EQ(aborted(0), Aborted{});
}

}  // namespace
}  // namespace dohle::storage
