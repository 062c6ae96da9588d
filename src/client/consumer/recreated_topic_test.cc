// A consumer whose topic is deleted and created again.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <client/consumer.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/offset_commit_request.h>

#include "scripted_cluster.h"

namespace dohle::client {
namespace {

// The parameter is the broker's highest version of OffsetCommit, which has topic ids from version 10 on.
class RecreatedTopic : public testing::TestWithParam<std::int16_t> {
 protected:
  RecreatedTopic() : brokers_(make_brokers()) {
    brokers_->broker(1).on<protocol::FindCoordinatorRequest>([](const auto& request) {
      protocol::FindCoordinatorResponse response;
      auto& found = response.coordinators.emplace_back();
      found.key = request.coordinator_keys.at(0).str();
      found.node_id = 1;
      found.host = "host";
      found.port = ScriptedCluster::kPort + 1;
      return std::optional(response);
    });
    brokers_->broker(1).on<protocol::OffsetCommitRequest>([this](const auto& request) { return commit(request); },
                                                          GetParam());
  }

  ~RecreatedTopic() override {
    shards_.run(0, [this] { return consumer_->close(); });
    shards_.run(0, [this] { return cluster_->close(); });
    shards_.run(0, [this] { return brokers_->stop(); });
    const auto scope = shards_.enter(0);
    consumer_.reset();
    cluster_.reset();
    brokers_.reset();
  }

  std::unique_ptr<ScriptedCluster> make_brokers() {
    const auto scope = shards_.enter(0);
    return std::make_unique<ScriptedCluster>(shards_.at(0), 1, 1);
  }

  std::optional<protocol::OffsetCommitResponse> commit(const protocol::OffsetCommitRequest& request) {
    protocol::OffsetCommitResponse response;
    const auto& topic = request.topics.at(0);
    auto& row = response.topics.emplace_back().partitions.emplace_back();
    if (topic.topic_id.is_zero() || topic.topic_id == brokers_->topic_id) {
      committed_.push_back(topic.partitions.at(0).committed_offset);
    } else {
      row.error_code = static_cast<std::int16_t>(protocol::ErrorCode::kUnknownTopicId);
    }
    return response;
  }

  // Reads two records, and then replaces the topic with one that has three.
  void read_and_recreate(OffsetReset policy) {
    {
      const auto scope = shards_.enter(0);
      ConsumerConfig config;
      if (policy != OffsetReset::kNone) config.group_id = "g";
      config.enable_auto_commit = false;
      config.auto_offset_reset = policy;
      cluster_.emplace(shards_.at(0), brokers_->client_config());
      consumer_.emplace(*cluster_, config);
      brokers_->add(0, {"old1", "old2"});
      consumer_->assign({partition_});
      consumer_->seek(partition_, 0);
    }
    ASSERT_THAT(poll_for_a_while(), testing::ElementsAre("old1", "old2"));
    const auto scope = shards_.enter(0);
    brokers_->cut(0, 0);
    brokers_->topic_id = {8, 8};
    for (const char* value : {"new1", "new2", "new3"}) brokers_->add(0, {value});
  }

  // The values, or the message of the first error.
  std::vector<std::string> poll_for_a_while() {
    std::vector<std::string> values;
    for (int i = 0; i < 30; ++i) {
      const auto records = shards_.run(0, [this] { return consumer_->poll(100); });
      if (!records) return {records.error().message};
      for (const ConsumerRecord& record : *records) values.emplace_back(as_text(*record.value));
    }
    return values;
  }

  bool commit_positions() {
    return shards_.run(0, [this] { return consumer_->commit(); }).has_value();
  }

  const TopicPartition partition_{"t", 0};
  runtime::MemoryShards shards_{1, 5};
  std::unique_ptr<ScriptedCluster> brokers_;
  std::optional<Cluster> cluster_;
  std::optional<Consumer> consumer_;
  std::vector<std::int64_t> committed_;
};

TEST_P(RecreatedTopic, IsReadFromItsBeginningEvenWithThePolicyLatest) {
  read_and_recreate(OffsetReset::kLatest);
  EXPECT_THAT(poll_for_a_while(), testing::ElementsAre("new1", "new2", "new3"));
  EXPECT_TRUE(commit_positions());
  EXPECT_THAT(committed_, testing::ElementsAre(3));
}

TEST_P(RecreatedTopic, IsAnErrorWithoutAResetPolicy) {
  read_and_recreate(OffsetReset::kNone);
  EXPECT_THAT(poll_for_a_while(), testing::ElementsAre(testing::HasSubstr("was re-created")));
}

TEST_P(RecreatedTopic, GetsNoOldOffsetFromAPausedConsumer) {
  read_and_recreate(OffsetReset::kEarliest);
  consumer_->pause({partition_});
  EXPECT_TRUE(commit_positions());
  EXPECT_THAT(committed_, testing::IsEmpty());
  consumer_->resume({partition_});
  EXPECT_THAT(poll_for_a_while(), testing::ElementsAre("new1", "new2", "new3"));
}

TEST_P(RecreatedTopic, IgnoresOldRecordsThatAreGivenBack) {
  read_and_recreate(OffsetReset::kEarliest);
  ASSERT_TRUE(shards_.run(0, [this] { return cluster_->refresh_metadata(std::vector{partition_.topic}); }));
  {
    const auto scope = shards_.enter(0);
    consumer_->give_back({{partition_, {.offset = 1, .leader_epoch = 0}}});
  }
  EXPECT_THAT(poll_for_a_while(), testing::ElementsAre("new1", "new2", "new3"));
  EXPECT_EQ(consumer_->take_recreated(), std::vector{partition_});
  EXPECT_TRUE(consumer_->take_recreated().empty());
}

INSTANTIATE_TEST_SUITE_P(ByNameAndById, RecreatedTopic, testing::Values<std::int16_t>(9, 10));

}  // namespace
}  // namespace dohle::client
