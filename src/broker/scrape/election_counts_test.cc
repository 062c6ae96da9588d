#include "scrape/election_counts.h"

#include <gtest/gtest.h>

#include <metadata/delta.h>
#include <protocol/messages/partition_change_record.h>
#include <protocol/messages/partition_record.h>
#include <protocol/messages/topic_record.h>
#include <protocol/metadata_record.h>

namespace dohle::broker {
namespace {

using Ids = std::vector<std::int32_t>;

class Elections : public testing::Test {
 protected:
  void SetUp() override {
    protocol::TopicRecord topic;
    topic.name = "t";
    topic.topic_id = {9, 1};
    add(topic, 0);
    protocol::PartitionRecord partition;
    partition.topic_id = {9, 1};
    partition.replicas = {1, 2, 3};
    partition.isr = {1, 2};
    partition.leader = 1;
    add(partition, 0);
    EXPECT_EQ(counts().all, 0U) << "a new partition has its first leader";
  }
  template <typename Record>
  void add(const Record& record, std::int16_t version) {
    protocol::Writer writer;
    protocol::encode_metadata_record(writer, record, version);
    const auto replayed = delta_->replay(writer.bytes());
    ASSERT_TRUE(replayed) << replayed.error().message;
  }
  void change(std::int32_t leader, const Ids& isr, bool recovering = false) {
    protocol::PartitionChangeRecord record;
    record.topic_id = {9, 1};
    record.leader = leader;
    record.isr = isr;
    if (recovering) record.leader_recovery_state = 1;
    add(record, 2);
  }
  // Since the last time.
  ElectionCounts::Counts counts() {
    metadata::MetadataUpdate update{.previous = image_,
                                    .image = delta_->apply({Offset(++last_), LeaderEpoch(1), 0}),
                                    .changes = std::make_shared<const metadata::MetadataChanges>(delta_->changes())};
    image_ = update.image;
    delta_.emplace(image_);
    return elections_in(update);
  }

 private:
  metadata::ImageRef image_ = metadata::MetadataImage::empty();
  std::optional<metadata::MetadataDelta> delta_{image_};
  std::int64_t last_ = 0;
};

TEST_F(Elections, AreTheChangesOfLeaders) {
  change(2, {2});
  EXPECT_EQ(counts().all, 1U);
  change(metadata::kNoLeader, {2});
  EXPECT_EQ(counts().all, 0U);
  change(2, {2});
  const auto back = counts();
  EXPECT_EQ(back.all, 1U);
  EXPECT_EQ(back.unclean, 0U);
}

TEST_F(Elections, AreUncleanWhenTheLeaderMayLackRecords) {
  change(3, {3}, true);
  EXPECT_EQ(counts().unclean, 1U);
  change(1, {1, 3});
  const auto joined = counts();
  EXPECT_EQ(joined.all, 1U);
}

TEST_F(Elections, OfOneThatHasJustJoinedAreClean) {
  change(1, {1, 2, 3});
  change(3, {1, 2, 3});
  const auto one = counts();
  EXPECT_EQ(one.all, 1U);
  EXPECT_EQ(one.unclean, 0U);
}

}  // namespace
}  // namespace dohle::broker
