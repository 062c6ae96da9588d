#include <controller/core/partition_index.h>

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include <controller/core/record_list.h>
#include <controller/partitions/partition_change.h>
#include <protocol/messages/partition_record.h>
#include <protocol/messages/remove_topic_record.h>
#include <protocol/messages/topic_record.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::metadata {
namespace {

// The two images of a controller, which random batches change. The reference is a walk over all partitions.
class PartitionIndexTest : public ::testing::Test {
 protected:
  static constexpr std::int32_t kBrokers = 8;

  void append() {
    RecordList records;
    const Uuid topic{1 + random.below(3), 1};
    const bool exists = newest->topics().find(TopicId{topic}) != nullptr;
    if (exists && random.below(8) == 0) {
      records.add(protocol::RemoveTopicRecord{.topic_id = topic}, 0);
    } else {
      if (!exists) records.add(protocol::TopicRecord{.name = Text(topic.to_string()), .topic_id = topic}, 0);
      for (int i = 0; i < 2; ++i) records.add(random_partition(topic), 2);
    }
    replay(records, newest, committed);
    uncommitted.push_back(std::move(records));
  }
  void commit() {
    replay(uncommitted.front(), committed, newest);
    uncommitted.pop_front();
  }
  void lose_leadership() {
    uncommitted.clear();
    newest = committed;
  }
  [[nodiscard]] std::vector<TopicIdPartition> found(const ImageRef& image, const ReplicaIds& brokers,
                                                    bool drop_extra) const {
    std::vector<TopicIdPartition> ids;
    for (const auto& [topic, id, partition] : index.find(*image, brokers)) {
      EXPECT_EQ(partition, image->topics().find({topic->id, id}));
      if (!drop_extra || names_any(*partition, brokers)) ids.push_back({topic->id, id});
    }
    return ids;
  }
  static std::vector<TopicIdPartition> walked(const ImageRef& image, const ReplicaIds& brokers) {
    std::vector<TopicIdPartition> ids;
    for (const auto& [topic_id, topic] : image->topics().by_id()) {
      for (const auto& [id, partition] : topic->partitions) {
        if (names_any(*partition, brokers)) ids.push_back({topic_id, id});
      }
    }
    return ids;
  }

  runtime::SeededRandom random{7};
  PartitionIndex index;
  ImageRef committed = MetadataImage::empty();
  ImageRef newest = committed;
  std::deque<RecordList> uncommitted;

 private:
  static bool names_any(const PartitionRegistration& partition, const ReplicaIds& brokers) {
    return std::ranges::any_of(brokers, [&](std::int32_t broker) {
      return partition.leader == broker || partition.is_replica(broker) || is_in_isr_or_elr(partition, broker) ||
             has_replica_id(partition.last_known_elr, broker);
    });
  }
  // The fields are independent, because Kafka's controller can leave a former replica in the ELR.
  protocol::PartitionRecord random_partition(const Uuid& topic) {
    const auto broker = [this] { return static_cast<std::int32_t>(random.below(kBrokers)); };
    protocol::PartitionRecord record;
    record.topic_id = topic;
    record.partition_id = static_cast<std::int32_t>(random.below(3));
    record.replicas = {broker(), broker()};
    record.isr = {broker()};
    record.eligible_leader_replicas = ReplicaIds{broker()};
    record.last_known_elr = ReplicaIds{broker()};
    record.leader = random.below(3) == 0 ? kNoLeader : broker();
    return record;
  }
  void replay(const RecordList& records, ImageRef& image, const ImageRef& other) {
    MetadataDelta delta(image);
    for (const EncodedRecord& record : records.all()) ASSERT_TRUE(delta.replay(record).has_value());
    image = delta.apply({});
    index.on_change(*delta.base(), *image, delta.changes(), *other);
  }
};

TEST_F(PartitionIndexTest, CoversBothImagesAcrossCommitsAndLostLeaderships) {
  for (int step = 0; step < 600; ++step) {
    const std::uint64_t action = random.below(20);
    if (action == 0) {
      lose_leadership();
    } else if (action < 10 && !uncommitted.empty()) {
      commit();
    } else {
      append();
    }
    for (std::int32_t broker = kNoLeader; broker < kBrokers; ++broker) {
      for (const ImageRef& image : {committed, newest}) {
        ASSERT_EQ(found(image, {broker}, true), walked(image, {broker})) << "step " << step << ", broker " << broker;
      }
    }
    ASSERT_EQ(found(newest, {5, 2, 3}, true), walked(newest, {5, 2, 3})) << "step " << step;
  }
}

TEST_F(PartitionIndexTest, IsExactOnceEverythingIsCommitted) {
  for (int round = 0; round < 50; ++round) {
    for (int i = 0; i < 6; ++i) append();
    while (!uncommitted.empty()) commit();
    if (round % 10 == 9) {
      index = {};
      index.add_all(*committed);
    }
    for (std::int32_t broker = kNoLeader; broker < kBrokers; ++broker) {
      ASSERT_EQ(found(committed, {broker}, false), walked(committed, {broker})) << "round " << round;
    }
  }
}

}  // namespace
}  // namespace dohle::metadata
