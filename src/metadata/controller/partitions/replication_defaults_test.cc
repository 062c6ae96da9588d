#include <controller/partitions/replication_defaults.h>

#include <algorithm>
#include <string>
#include <utility>

#include <base/property_lists.h>
#include <gtest/gtest.h>
#include <image/record_builders.h>
#include <lifecycle/registration_parts.h>
#include <testing/control_fixture.h>

namespace dohle::metadata {
namespace {

class ReplicationDefaultsTest : public ControlFixture {
 protected:
  using Result = protocol::CreateTopicsResponse::CreatableTopicResult;
  static constexpr std::int16_t kNotReported = -1;

  // The last broker's file has these values, and the others have none.
  void start(std::int32_t brokers, std::int16_t factor = 0, std::int16_t min_isr = 0) {
    image = MetadataImage::empty();
    heartbeats.reset(image->cluster(), now, -1);
    set_levels(33, 1);
    store_min_isr("", "1");
    for (std::int32_t id = 1; id <= brokers; ++id) {
      protocol::RegisterBrokerRecord record;
      record.broker_id = id;
      record.fenced = false;
      record.log_dirs.push_back(directory_of(id));
      for (const auto& [feature, value] :
           {std::pair(kFileReplicationFactorFeature, factor), std::pair(kFileMinIsrFeature, min_isr)}) {
        const std::int16_t reported = id == brokers ? value : std::int16_t{0};
        if (reported != kNotReported) add_feature(record.features, feature, {0, reported});
      }
      RecordList records;
      records.add(record, 4);
      apply(records);
      heartbeats.register_broker(id, false);
    }
  }
  void store_min_isr(const std::string& broker, const std::string& value) {
    RecordList records;
    records.add(config_record({ConfigResourceType::kBroker, broker}, "min.insync.replicas", value), 0);
    apply(records);
  }
  Result create(const std::string& name, std::int16_t factor = -1, bool is_forming = false) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = 1, .replication_factor = factor});
    ControlView seen = view();
    seen.is_forming = is_forming;
    auto decided = TopicControl(configs, {}, random).create_topics(seen, request, true);
    apply(decided->records);
    return decided->response.topics.at(0);
  }
  std::string own_min_isr(std::string_view topic) const {
    return std::string(setting_text(image->configs().of(ConfigResourceType::kTopic, topic), "min.insync.replicas"));
  }
};

TEST_F(ReplicationDefaultsTest, NewTopicGetsThreeReplicasOrOneOnEachBroker) {
  for (std::int32_t brokers = 1; brokers <= 5; ++brokers) {
    start(brokers);
    const Result created = create("t");
    EXPECT_EQ(created.replication_factor, std::min(brokers, 3));
    EXPECT_EQ(own_min_isr("t"), brokers >= 3 ? "2" : "");
    EXPECT_EQ(created.configs->at(1).value, Text(brokers >= 3 ? "2" : "1"));
  }
}

TEST_F(ReplicationDefaultsTest, MinIsrDependsOnTheTopicsOwnReplicas) {
  start(4);
  create("two", 2);
  create("four", 4);
  add_topic("assigned", {{1, 2, 3}});
  add_topic("chosen", {{1, 2, 3}}, {{"min.insync.replicas", "1"}});
  EXPECT_EQ(own_min_isr("two"), "");
  EXPECT_EQ(own_min_isr("four"), "2");
  EXPECT_EQ(own_min_isr("assigned"), "2");
  EXPECT_EQ(own_min_isr("chosen"), "1");
}

TEST_F(ReplicationDefaultsTest, ValueInAnyFileIsKept) {
  start(3, 1, 1);  // also what release 1.3 reports
  EXPECT_EQ(create("default").replication_factor, 1);
  create("three", 3);
  EXPECT_EQ(own_min_isr("three"), "");
  start(3);
  EXPECT_EQ(configured_replication_factor(image->cluster(), 1), 1);
  EXPECT_FALSE(needs_default_min_isr(view(), 3, true));
}

TEST_F(ReplicationDefaultsTest, StoredMinIsrIsKept) {
  start(3);
  store_min_isr("", "3");
  EXPECT_FALSE(needs_default_min_isr(view(), 3, false));
  start(3);
  store_min_isr("2", "1");
  EXPECT_FALSE(needs_default_min_isr(view(), 3, false));
  start(3);
  set_levels(33, 0);
  EXPECT_FALSE(needs_default_min_isr(view(), 3, false)) << "without the ELR, somebody has stored the 1";
}

TEST_F(ReplicationDefaultsTest, KafkaBrokerMayHaveAMinIsrInItsFile) {
  start(3, kNotReported, kNotReported);
  EXPECT_EQ(create("t").replication_factor, 3);
  EXPECT_EQ(own_min_isr("t"), "");
}

TEST_F(ReplicationDefaultsTest, BrokersThatStartOrStopDoNotLowerTheFactor) {
  const std::int16_t retriable = protocol::number(protocol::ErrorCode::kRequestTimedOut);
  start(2);
  EXPECT_EQ(create("default", -1, true).error_code, retriable);
  EXPECT_EQ(create("explicit", 2, true).error_code, 0);
  start(3);
  EXPECT_EQ(create("t", -1, true).replication_factor, 3);
  heartbeats.set_controlled_shutdown_offset(3, 10);
  EXPECT_EQ(create("during_shutdown").error_code, retriable);
}

}  // namespace
}  // namespace dohle::metadata
