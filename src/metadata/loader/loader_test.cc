#include <metadata/loader.h>

#include <memory>
#include <utility>

#include <gtest/gtest.h>

#include <controller/core/record_list.h>
#include <metadata/features.h>
#include <metadata/publisher.h>
#include <protocol/messages/feature_level_record.h>
#include <runtime/memory/memory_shards.h>
#include <testing/fake_raft_node.h>

namespace dohle::metadata {
namespace {

class MetadataLoaderTest : public ::testing::Test {
 protected:
  runtime::MemoryShards shards{1};
  runtime::MemoryShards::Scope scope = shards.enter(0);
  FakeRaftNode raft;
  ShardMetadata metadata;
  Publisher publisher{{{&shards.at(0).executor(), &metadata}}};
  std::unique_ptr<runtime::IoThread> io = shards.make_io_thread("io");
};

TEST_F(MetadataLoaderTest, ARecordThatCannotBeReplayedEndsTheWait) {
  int faults = 0;
  MetadataLoader loader{shards.at(0), raft, *io, publisher, {}, [&faults](const Error&) { ++faults; }};
  const std::uint8_t nonsense[] = {0xff, 0xff, 0xff};
  raft::CommittedBatch batch{.last_offset = Offset(0), .size_bytes = sizeof(nonsense)};
  batch.records.emplace_back(nonsense);
  loader.on_commit(batch);
  EXPECT_EQ(faults, 1);
  shards.run(0, [this] { return publisher.wait_published(Offset(0)); });
}

struct NeedsTheLog final : LeadershipListener {
  void on_leader_change(const raft::LeaderAndEpoch& /*leader*/) override {}
  void on_batch_committed(const MetadataUpdate& /*update*/) override {}
  void on_snapshot_loaded() override {}
  [[nodiscard]] bool needs_log() const override { return needs; }
  bool needs = true;
};

TEST_F(MetadataLoaderTest, PostponesSnapshotsForABoundedAmountOfLogWhileTheListenerNeedsIt) {
  MetadataLoader loader{shards.at(0), raft, *io, publisher, {.max_new_bytes = 1000}, [](const Error&) { FAIL(); }};
  NeedsTheLog listener;
  loader.set_leadership_listener(&listener);
  protocol::FeatureLevelRecord record;
  record.name = kMetadataVersionFeature;
  record.feature_level = 33;
  RecordList records;
  records.add(record, 0);
  Offset next(0);
  const auto takes_snapshot_after = [&](std::size_t bytes) {
    raft::CommittedBatch batch{.base_offset = next, .last_offset = next, .size_bytes = bytes};
    batch.records.emplace_back(records.all().front());
    next = next.next();
    loader.on_commit(batch);
    shards.run(0, [&loader] { return loader.close(); });
    return std::exchange(raft.asked_snapshot, std::nullopt).has_value();
  };
  EXPECT_FALSE(takes_snapshot_after(2000));
  listener.needs = false;
  EXPECT_TRUE(takes_snapshot_after(1));
  listener.needs = true;
  EXPECT_FALSE(takes_snapshot_after((64 << 20) - 1));
  EXPECT_TRUE(takes_snapshot_after(1));
}

}  // namespace
}  // namespace dohle::metadata
