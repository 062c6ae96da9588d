#include <tiering/store_sample.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/crc32c.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::tiering {
namespace {

class StoreSampleTest : public testing::Test {
 protected:
  // Appends a segment to the partition. Its timestamp also identifies it.
  void upload(std::int32_t partition, std::int32_t broker, std::int64_t timestamp, bool finishes = true) {
    SegmentEvent event{.partition = {TopicId{Uuid{1, 2}}, partition},
                       .topic = "t",
                       .broker = BrokerId(broker),
                       .segment = {.id = Uuid{7, static_cast<std::uint64_t>(timestamp)},
                                   .start = Offset(timestamp),
                                   .end = Offset(timestamp + 1),
                                   .max_timestamp = timestamp,
                                   .epochs = {{LeaderEpoch(0), Offset(timestamp)}}}};
    cache_.apply(event);
    event.segment.state = SegmentState::kCopyFinished;
    if (finishes) cache_.apply(event);
  }
  // The timestamps of the sampled segments, if `leader` leads all partitions.
  [[nodiscard]] std::vector<std::int64_t> sampled(std::optional<BrokerId> excluded, std::int32_t leader) const {
    StoreSample sample(excluded);
    for (const auto& [id, partition] : cache_.partitions) sample.add(id, partition, BrokerId(leader));
    std::vector<std::int64_t> timestamps;
    for (const StoreSample::Entry& entry : sample.entries()) {
      for (const RemoteSegment& segment : entry.segments) timestamps.push_back(segment.max_timestamp);
    }
    return timestamps;
  }

  // Old versions lack the last fields of the only segment. The length and the checksum precede the version.
  void load_old_snapshot(std::uint16_t version, std::size_t missing_bytes) {
    std::vector<std::uint8_t> bytes = CacheSnapshot::encode(cache_, 1);
    bytes.resize(bytes.size() - missing_bytes);
    store_be(bytes.data() + 8, version);
    const Bytes body = Bytes(bytes).subspan(8);
    store_be(bytes.data(), static_cast<std::uint32_t>(body.size()));
    store_be(bytes.data() + 4, crc32c(body));
    cache_ = CacheSnapshot::decode_all(bytes, 1).value().at(0);
  }

  MetadataCache cache_;
};

TEST_F(StoreSampleTest, ExcludesOwnUploadsWhicheverBrokerLeads) {
  upload(0, 1, 10);
  upload(1, 2, 20);
  for (const std::int32_t leader : {1, 2, 3}) {
    EXPECT_THAT(sampled(BrokerId(1), leader), testing::ElementsAre(20));
    EXPECT_THAT(sampled(BrokerId(2), leader), testing::ElementsAre(10));
    EXPECT_THAT(sampled(std::nullopt, leader), testing::ElementsAre(20, 10));
  }
}

TEST_F(StoreSampleTest, TakesNewestAndOldestFinishedSegmentOfOtherBrokers) {
  upload(0, 1, 10);
  upload(0, 2, 20);
  upload(0, 2, 30);
  upload(0, 3, 40);
  upload(0, 3, 50, false);
  upload(0, 1, 60);
  EXPECT_THAT(sampled(BrokerId(1), 3), testing::ElementsAre(40, 20));
}

TEST_F(StoreSampleTest, PrefersPartitionsWithLatestTimestamps) {
  std::int32_t partition = 0;
  for (const std::int64_t timestamp : {10, 20, 70, 30, 80, 60, 40, 50}) {
    upload(partition, partition + 2, timestamp);
    ++partition;
  }
  EXPECT_THAT(sampled(BrokerId(1), 2), testing::ElementsAre(80, 70, 60, 50));
}

TEST_F(StoreSampleTest, OneUploaderCannotFillTheSample) {
  upload(0, 3, 10);
  for (const std::int32_t partition : {1, 2, 3, 4, 5}) upload(partition, 2, 100 + partition);
  upload(6, 4, 20);
  EXPECT_THAT(sampled(BrokerId(1), 2), testing::ElementsAre(105, 104, 20, 10));
}

TEST_F(StoreSampleTest, SnapshotKeepsTheUploader) {
  upload(0, 1, 10);
  upload(1, 2, 20);
  cache_ = CacheSnapshot::decode_all(CacheSnapshot::encode(cache_, 1), 1).value().at(0);
  EXPECT_THAT(sampled(BrokerId(1), 2), testing::ElementsAre(20));
}

TEST_F(StoreSampleTest, LeaderCountsAsUploaderInSnapshotOfVersion2) {
  upload(0, 1, 10);
  load_old_snapshot(2, sizeof(std::int32_t) + sizeof(std::int64_t));
  EXPECT_THAT(sampled(BrokerId(1), 2), testing::ElementsAre(10));
  EXPECT_THAT(sampled(BrokerId(2), 2), testing::IsEmpty());
}

TEST_F(StoreSampleTest, SnapshotOfVersion3HasTheUploaderButNoUploadTime) {
  upload(0, 1, 10);
  load_old_snapshot(3, sizeof(std::int64_t));
  const RemoteSegment& segment = cache_.partitions.begin()->second.segments().front();
  EXPECT_EQ(segment.uploader, BrokerId(1));
  EXPECT_EQ(segment.uploaded_ms, -1);
}

}  // namespace
}  // namespace dohle::tiering
