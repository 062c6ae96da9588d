#include <controller/partitions/complete_replicas.h>

#include <cstdint>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include <controller/partitions/partition_change.h>
#include <protocol/messages/config_record.h>
#include <protocol/messages/partition_change_record.h>
#include <testing/control_fixture.h>

namespace dohle::metadata {
namespace {

class CompleteReplicasTest : public ControlFixture {
 protected:
  CompleteReplicasTest() {
    set_levels(33, 1);
    for (const std::int32_t broker : replicas) add_broker(broker);
    add_topic("t", {replicas}, {{"min.insync.replicas", "3"}});
    id = {image->topics().find("t")->id, 0};
    on_applied = [this](const MetadataImage& before, const MetadataChanges& changes) {
      complete.on_change(before, *image, changes);
    };
  }
  void add_change(const ReplicaIds& isr, RecordList& out, protocol::PartitionChangeRecord record = {}) const {
    record.topic_id = id.topic.uuid;
    record.partition_id = id.partition;
    record.isr = isr;
    out.add(record, 2);
  }
  void change(const ReplicaIds& isr, const protocol::PartitionChangeRecord& record = {}) {
    RecordList records;
    add_change(isr, records, record);
    apply(records);
  }
  void change(const ReplicaIds& isr, const ReplicaIds& elr, const ReplicaIds& last_known_leader) {
    protocol::PartitionChangeRecord record;
    record.eligible_leader_replicas = elr;
    record.last_known_elr = last_known_leader;
    change(isr, record);
  }
  // As Kafka's controller does it: the partitions stay as they are.
  void register_with_new_disk(std::int32_t broker) {
    protocol::RegisterBrokerRecord record;
    record.broker_id = broker;
    record.broker_epoch = next.value();
    record.log_dirs = {directory_of(broker, 5)};
    RecordList records;
    records.add(record, 4);
    apply(records);
  }
  [[nodiscard]] std::set<std::int32_t> known() const {
    std::set<std::int32_t> out;
    for (const std::int32_t broker : replicas) {
      if (complete.contains(*image, id, broker)) out.insert(broker);
    }
    return out;
  }

  ReplicaIds replicas{1, 2, 3, 4};
  TopicIdPartition id;
  CompleteReplicas complete{configs, partition_index};
};

// The model: a leader commits a record under every ISR of the minimum size, and only that ISR has the record.
TEST_F(CompleteReplicasTest, KnowsWhoHasEveryCommittedRecordHoweverTheLogIsBatched) {
  std::set<std::int32_t> up_to_date(replicas.begin(), replicas.end());
  int non_empty = 0;
  for (int batch = 0; batch < 2000; ++batch) {
    RecordList records;
    for (auto left = 1 + random.below(4); left > 0; --left) {
      ReplicaIds isr{1};
      for (const std::int32_t broker : {2, 3, 4}) {
        if (random.below(2) == 0) isr.push_back(broker);
      }
      if (isr.size() >= 3) up_to_date.clear();
      up_to_date.insert(isr.begin(), isr.end());
      add_change(isr, records);
    }
    apply(records);
    std::set<std::int32_t> expected = up_to_date;
    for (const std::int32_t broker : partition("t").isr) expected.erase(broker);
    ASSERT_EQ(known(), expected) << "after batch " << batch;
    ASSERT_EQ(complete.empty(), expected.empty());
    non_empty += expected.empty() ? 0 : 1;
  }
  EXPECT_GT(non_empty, 500);
}

TEST_F(CompleteReplicasTest, ForgetsAPartitionWhoseStatesWereNotAllSeen) {
  change({1});
  ASSERT_EQ(known(), (std::set<std::int32_t>{2, 3, 4}));
  const ImageRef before = image;
  on_applied = nullptr;
  RecordList records;
  add_change({1, 2, 3}, records);
  add_change({1}, records);
  apply(records);
  complete.on_change(*before, *image, compare(*before, *image));
  EXPECT_TRUE(complete.empty());
}

TEST_F(CompleteReplicasTest, AReplicaThatKafkaLeftEligibleWithANewDiskIsNotComplete) {
  change({}, {1, 2, 3, 4}, {1});
  register_with_new_disk(1);
  register_with_new_disk(2);
  change({}, {4}, {1});
  EXPECT_EQ(known(), std::set<std::int32_t>{3});
  change({4, 1, 2}, {}, {});
  EXPECT_TRUE(complete.empty());
  change({4});
  EXPECT_EQ(known(), (std::set<std::int32_t>{1, 2}));
}

TEST_F(CompleteReplicasTest, AReplicaThatWasRemovedWhileInTheElrIsNotComplete) {
  change({1, 2}, {3, 4}, {});
  protocol::PartitionChangeRecord record;
  record.replicas = ReplicaIds{1, 2, 3};
  record.directories = {directory_of(1), directory_of(2), directory_of(3)};
  change({1, 2}, record);
  record.replicas = replicas;
  record.directories->push_back(directory_of(4));
  change({1, 2}, record);
  change({1, 2}, {}, {});
  EXPECT_EQ(known(), std::set<std::int32_t>{3});
}

TEST_F(CompleteReplicasTest, AnUnregisteredBrokerMayHaveLostAReplicaWhoseDirectoryItNeverReported) {
  const PartitionRegistration unreported{.replicas = {1}, .directories = {kDirectoryUnassigned}};
  const BrokerRegistration* registered = image->cluster().broker(1);
  EXPECT_FALSE(has_lost_directory(unreported, 1, registered, registered->directories));
  EXPECT_TRUE(has_lost_directory(unreported, 1, nullptr, registered->directories));
}

TEST_F(CompleteReplicasTest, OnlyAChangedMinimumEndsWhatIsKnown) {
  change({1});
  for (const char* minimum : {"3", "4"}) {
    EXPECT_FALSE(complete.empty());
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kTopic);
    record.resource_name = "t";
    record.name = "min.insync.replicas";
    record.value = Text(minimum);
    RecordList records;
    records.add(record, 0);
    apply(records);
  }
  EXPECT_TRUE(complete.empty());
}

}  // namespace
}  // namespace dohle::metadata
