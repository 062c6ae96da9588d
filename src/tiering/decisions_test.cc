// The numbers in the tests' comments are those of Kafka's bugs.
#include <tiering/decisions.h>

#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

#include "allocations.h"
#include "used_heap.h"

namespace dohle::tiering {
namespace {

using enum SegmentState;
using EpochList = std::vector<std::pair<int, std::int64_t>>;

const TopicIdPartition kPartition{TopicId{Uuid{1, 2}}, 3};

std::vector<EpochEntry> entries_of(const EpochList& epochs) {
  std::vector<EpochEntry> out;
  for (const auto& [epoch, start] : epochs) out.push_back({LeaderEpoch(epoch), Offset(start)});
  return out;
}

class TieringTest : public testing::Test {
 protected:
  // One byte for each offset; the largest timestamp is the end offset.
  RemoteSegment start_copy(std::int64_t start, std::int64_t end, const EpochList& epochs = {}) {
    RemoteSegment segment{Uuid{7, ++ids_}, Offset(start), Offset(end), end, static_cast<std::uint32_t>(end - start)};
    for (const EpochEntry& entry : entries_of(epochs.empty() ? EpochList{{0, start}} : epochs)) {
      segment.epochs.push_back(entry);
    }
    move_to(segment, kCopyStarted);
    return segment;
  }
  RemoteSegment copy(std::int64_t start, std::int64_t end, const EpochList& epochs = {}) {
    RemoteSegment segment = start_copy(start, end, epochs);
    move_to(segment, kCopyFinished);
    return segment;
  }
  void move_to(RemoteSegment& segment, SegmentState state) {
    segment.state = state;
    cache_.apply({.partition = kPartition, .topic = "t", .segment = segment});
  }
  // The last number is the log end.
  void set_local(const std::vector<std::int64_t>& bounds) {
    segments_.clear();
    for (std::size_t i = 0; i + 1 < bounds.size(); ++i) {
      segments_.push_back({Offset(bounds[i]), Offset(bounds[i + 1]),
                           static_cast<std::uint64_t>(bounds[i + 1] - bounds[i]), bounds[i + 1]});
    }
    local_.segments = segments_;
    local_.local_log_start = Offset(bounds.front());
    local_.high_watermark = local_.last_stable_offset = Offset(bounds.back());
    local_.config.tiering.enabled = true;
    local_.config.retention_ms = -1;
  }
  RemotePartition& partition() { return cache_.partitions[kPartition]; }
  RemoteLog remote(const EpochList& history = {{0, 0}}) {
    return {partition(), entries_of(history), segments_.back().end};
  }

  MetadataCache cache_;
  std::vector<storage::LocalSegment> segments_;
  LocalLog local_;
  std::uint64_t ids_ = 0;
};

TEST_F(TieringTest, RecordsRoundTrip) {
  runtime::MemoryShards shards(1);
  const auto scope = shards.enter(0);
  SegmentEvent event{kPartition, "t", BrokerId(4), 99, start_copy(10, 20, {{1, 10}, {4, 15}})};
  event.segment.is_txn_index_empty = true;
  const auto decoded = decode_event(encode_event(event));
  ASSERT_TRUE(decoded && *decoded);
  EXPECT_EQ((*decoded)->segment, event.segment);
  EXPECT_EQ((*decoded)->partition, kPartition);

  event.segment.end = event.segment.start;
  EXPECT_FALSE(decode_event(encode_event(event)));
}

TEST_F(TieringTest, IgnoresIllegalAndRepeatedEvents) {
  RemoteSegment segment = copy(0, 10);
  move_to(segment, kCopyStarted);
  move_to(segment, kDeleteFinished);
  ASSERT_EQ(partition().segments().size(), 1U);
  EXPECT_EQ(partition().segments()[0].state, kCopyFinished);
  move_to(segment, kDeleteStarted);
  move_to(segment, kCopyFinished);
  EXPECT_EQ(partition().segments()[0].state, kDeleteStarted);
  move_to(segment, kDeleteFinished);
  EXPECT_TRUE(partition().segments().empty());
  EXPECT_EQ(partition().deleted_end(), Offset(10));
}

TEST_F(TieringTest, SnapshotHoldsTheStateAndNotTheHistory) {
  copy(100'000, 100'010, {{2, 100'000}, {5, 100'003}});
  const std::size_t size = CacheSnapshot::encode(cache_, 2).size();
  for (std::int64_t start = 0; start < 10'000; start += 10) {
    RemoteSegment old = copy(start, start + 10);
    move_to(old, kDeleteStarted);
    move_to(old, kDeleteFinished);
  }
  auto bytes = CacheSnapshot::encode(cache_, 2);
  EXPECT_EQ(bytes.size(), size);
  const auto loaded = CacheSnapshot::decode_all(bytes, 2);
  ASSERT_TRUE(loaded);
  EXPECT_EQ(loaded->at(0).partitions.at(kPartition).segments(), partition().segments());
  EXPECT_EQ(loaded->at(0).partitions.at(kPartition).deleted_end(), Offset(10'000));
  EXPECT_FALSE(CacheSnapshot::decode_all(bytes, 3));
  bytes[bytes.size() / 2] ^= 1U;
  EXPECT_FALSE(CacheSnapshot::decode_all(bytes, 2));
}

#ifndef DOHLE_SANITIZED
TEST_F(TieringTest, MillionSegmentsTakeLessThan300MiB) {
  constexpr std::int64_t kSegments = 100'000;
  const UsedHeap used;
  for (std::int64_t i = 0; i < kSegments; ++i) {
    RemoteSegment segment = start_copy(i * 10, (i * 10) + 10);
    segment.custom_metadata.assign(128, 'x');  // the most that Kafka allows by default
    move_to(segment, kCopyFinished);
  }
  EXPECT_LT(used.bytes() * (1'000'000 / kSegments), 300U << 20U);
  EXPECT_GT(used.bytes(), kSegments * 128U);
}
#endif

// 15241
TEST_F(TieringTest, UncleanElectionEndsASegmentWhereTheHistoriesDiverge) {
  copy(0, 200);
  set_local({100, 180, 300, 310});
  const EpochList history{{0, 0}, {1, 150}};
  EXPECT_EQ(remote(history).find(Offset(20))->end, Offset(150));
  EXPECT_FALSE(remote(history).find(Offset(150)));
  const Offset tiered_end = remote(history).covered_end(local_.local_log_start, Match::kWhole);
  EXPECT_EQ(tiered_end, Offset(100));
  const auto next = next_upload(remote(history), local_, tiered_end, 0);
  ASSERT_TRUE(next);
  EXPECT_THAT(next->epochs, testing::ElementsAreArray(entries_of({{0, 100}, {1, 150}})));
  const RemoteSegment own = copy(100, 180, {{0, 100}, {1, 150}});
  EXPECT_EQ(remote(history).find(Offset(160))->segment->id, own.id);
}

// 16890, 16511, 15479, 17062
TEST_F(TieringTest, RetentionCountsEachOffsetOnce) {
  const EpochList history{{0, 0}, {1, 30}, {2, 60}};
  copy(0, 100, history);
  copy(50, 150, {{1, 50}, {2, 60}});
  start_copy(150, 200, {{2, 150}});
  copy(150, 200, {{2, 150}});
  set_local({150, 200, 250});
  local_.config.retention_bytes = 151;
  EXPECT_EQ(retained_log_start(remote(history), local_, 0), Offset(0));
  local_.config.retention_bytes = 150;
  EXPECT_EQ(retained_log_start(remote(history), local_, 0), Offset(100));
  local_.config.retention_bytes = 100;
  EXPECT_EQ(retained_log_start(remote(history), local_, 0), Offset(150));
}

// 17995, 20091, 19952
TEST_F(TieringTest, RetentionByTimeCoversSegmentsThatAreNotUploaded) {
  copy(0, 100);
  set_local({100, 200, 300, 400});
  local_.config.retention_ms = storage::kMaxLong;
  EXPECT_EQ(retained_log_start(remote(), local_, 1000), Offset(0));
  local_.config.retention_ms = 900;
  EXPECT_EQ(retained_log_start(remote(), local_, 1000), Offset(0));
  EXPECT_EQ(retained_log_start(remote(), local_, 1001), Offset(100));
  EXPECT_EQ(retained_log_start(remote(), local_, 1201), Offset(300));
  local_.high_watermark = Offset(350);
  EXPECT_EQ(retained_log_start(remote(), local_, 9999), Offset(300));
}

TEST_F(TieringTest, RetentionByTimeSparesRecentUploadsAndAppends) {
  constexpr std::int64_t kUploadMs = 50'000;
  RemoteSegment segment{Uuid{7, 1}, Offset(0), Offset(100), 100, 100};
  segment.epochs.push_back({LeaderEpoch(0), Offset(0)});
  cache_.apply({.partition = kPartition, .topic = "t", .time_ms = kUploadMs, .segment = segment});
  move_to(segment, kCopyFinished);
  cache_ = CacheSnapshot::decode_all(CacheSnapshot::encode(cache_, 1), 1).value().at(0);
  set_local({100, 200, 300});
  for (storage::LocalSegment& each : segments_) each.written_ms = kUploadMs + 50;
  local_.config.retention_ms = local_.config.tiering.local_retention_ms = 1000;
  EXPECT_EQ(retained_log_start(remote(), local_, kUploadMs + 1000), Offset(0));
  EXPECT_EQ(retained_log_start(remote(), local_, kUploadMs + 1001), Offset(100));
  EXPECT_EQ(retained_log_start(remote(), local_, kUploadMs + 1051), Offset(300));
  EXPECT_EQ(retained_log_start(remote(), local_, kUploadMs - 1001), Offset(100)) << "the uploader's clock was wrong";
  EXPECT_EQ(local_retention_end(local_, kUploadMs + 50), Offset(300));
}

// 15351, 16146
TEST_F(TieringTest, LogStartPassesAHoleOnlyWithEvidence) {
  set_local({300, 400});
  EXPECT_EQ(recovered_log_start(remote(), local_), Offset(0)) << "the metadata is lost";
  EXPECT_EQ(measure_usage(remote(), local_).missing_offsets, 300);
  EXPECT_EQ(sweep_limit(remote(), local_), Offset(0));
  EXPECT_EQ(recovered_log_start(remote({{0, 300}}), local_), Offset(300)) << "tiering was enabled just now";
  RemoteSegment first = copy(0, 100);
  copy(100, 300);
  EXPECT_EQ(recovered_log_start(remote({{0, 300}}), local_), Offset(0)) << "the epochs were rebuilt";
  EXPECT_EQ(sweep_limit(remote(), local_), Offset(300));
  move_to(first, kDeleteStarted);
  EXPECT_EQ(recovered_log_start(remote(), local_), Offset(100));
}

TEST_F(TieringTest, RestoresLostEpochsFromTheSegments) {
  copy(0, 100, {{0, 0}, {2, 40}});
  copy(100, 250, {{2, 100}});  // abandoned from 150 on
  copy(100, 200, {{2, 100}, {3, 150}});
  set_local({200, 300});
  EXPECT_EQ(remote({{4, 200}}).missing_epochs(Offset(0)), entries_of({{0, 0}, {2, 40}, {3, 150}}));
  EXPECT_TRUE(remote({{2, 50}}).missing_epochs(Offset(50)).empty());
}

TEST_F(TieringTest, UploadsClosedStableSegmentsAfterTheirLag) {
  set_local({0, 100, 200, 250});
  const auto start_of_next = [&](std::int64_t tiered_end, std::int64_t now_ms) {
    const auto next = next_upload(remote(), local_, Offset(tiered_end), now_ms);
    return next ? next->start.value() : -1;
  };
  EXPECT_EQ(start_of_next(0, 0), 0);
  EXPECT_EQ(start_of_next(130, 0), 100);
  EXPECT_EQ(start_of_next(200, 0), -1);
  local_.last_stable_offset = Offset(199);
  EXPECT_EQ(start_of_next(100, 0), -1);
  local_.config.tiering.copy_lag_ms = 1000;
  EXPECT_EQ(start_of_next(0, 1099), -1);
  EXPECT_EQ(start_of_next(0, 1100), 0);
  EXPECT_EQ(start_of_next(0, 50), 0) << "a timestamp in the future";
  local_.config.tiering.copy_lag_bytes = 150;
  EXPECT_EQ(start_of_next(0, 1099), 0);
  local_.config.tiering.copy_disabled = true;
  EXPECT_EQ(start_of_next(0, 9999), -1);
}

// 17428, 15352
TEST_F(TieringTest, DeletesOnlyWhatNobodyCanNeed) {
  set_local({0, 100, 300});
  const auto deletes = [&](const RemoteSegment& segment) {
    return is_deletable(segment, remote(), local_, LeaderEpoch(1));
  };
  const RemoteSegment unfinished = start_copy(0, 100);
  EXPECT_FALSE(deletes(unfinished));
  const RemoteSegment finished = copy(0, 100);
  EXPECT_TRUE(deletes(unfinished));
  local_.log_start = Offset(99);
  EXPECT_FALSE(deletes(finished));
  local_.log_start = Offset(100);
  EXPECT_TRUE(deletes(finished));
  EXPECT_FALSE(deletes(copy(0, 50, {{2, 0}}))) << "of a later leader";
  const RemoteSegment later = copy(100, 200);
  local_.config.tiering.enabled = false;
  EXPECT_FALSE(deletes(later));
  EXPECT_FALSE(deletes(finished)) << "the setting may have been lost";
  local_.config.tiering.delete_on_disable = true;
  EXPECT_TRUE(deletes(later));
}

}  // namespace
}  // namespace dohle::tiering
