// A consumer in a group of the consumer protocol (KIP-848), against a coordinator in memory.
#include <client/consumer.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/messages/offset_fetch_request.h>

#include "scripted_cluster.h"

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using Strings = std::vector<std::string>;

const Uuid kTopicId{7, 7};  // of the scripted cluster's topic

class ConsumerMembershipTest : public testing::Test {
 protected:
  ConsumerMembershipTest() {
    config_.group_id = "g";
    config_.uses_consumer_protocol = true;
    config_.auto_offset_reset = OffsetReset::kEarliest;
  }

  std::optional<protocol::ConsumerGroupHeartbeatResponse> beat(const protocol::ConsumerGroupHeartbeatRequest& request) {
    protocol::ConsumerGroupHeartbeatResponse response;
    response.heartbeat_interval_ms = 1'000;
    if (request.subscribed_topic_regex) patterns_.push_back(request.subscribed_topic_regex->str());
    if (request.member_epoch < 0) {
      farewells_.push_back(request.member_epoch);
      response.member_epoch = request.member_epoch;
      return response;
    }
    if (const ErrorCode error = std::exchange(error_, ErrorCode::kNone); error != ErrorCode::kNone) {
      response.error_code = number(error);
      response.error_message = Text("as the test wants it");
      return response;
    }
    if (request.topic_partitions) {
      owned_.clear();
      for (const auto& topic : *request.topic_partitions) {
        EXPECT_EQ(topic.topic_id, kTopicId);
        owned_.insert(topic.partitions.begin(), topic.partitions.end());
      }
    }
    const bool joins = request.member_epoch == 0;
    if (joins) ++joins_;
    response.member_epoch = epoch_;
    response.member_id = request.member_id.str();
    if (!joins && told_epoch_ == epoch_) return response;
    told_epoch_ = epoch_;
    auto& assigned = response.assignment.emplace().topic_partitions.emplace_back();
    assigned.topic_id = kTopicId;
    assigned.partitions.assign(assignment_.begin(), assignment_.end());
    return response;
  }

  void script(ScriptedBroker& broker) {
    broker.on<protocol::FindCoordinatorRequest>([](const auto& request) {
      protocol::FindCoordinatorResponse response;
      auto& found = response.coordinators.emplace_back();
      found.key = request.coordinator_keys.at(0).str();
      found.node_id = 1;
      found.host = "host";
      found.port = ScriptedCluster::kPort + 1;
      return std::optional(std::move(response));
    });
    broker.on<protocol::ConsumerGroupHeartbeatRequest>([this](const auto& request) { return beat(request); });
    broker.on<protocol::OffsetCommitRequest>([this](const protocol::OffsetCommitRequest& request) {
      protocol::OffsetCommitResponse response;
      for (const auto& asked : request.topics) {
        auto& topic = response.topics.emplace_back();
        topic.name = asked.name.str();
        for (const auto& partition : asked.partitions) {
          auto& answer = topic.partitions.emplace_back();
          answer.partition_index = partition.partition_index;
          const bool stale = request.generation_id_or_member_epoch != epoch_;
          if (stale) answer.error_code = number(ErrorCode::kStaleMemberEpoch);
          if (!stale) committed_[partition.partition_index] = partition.committed_offset;
        }
      }
      return std::optional(std::move(response));
    });
    broker.on<protocol::OffsetFetchRequest>([this](const protocol::OffsetFetchRequest& request) {
      protocol::OffsetFetchResponse response;
      auto& group = response.groups.emplace_back();
      group.group_id = request.groups.at(0).group_id.str();
      for (const auto& asked : *request.groups.at(0).topics) {
        auto& topic = group.topics.emplace_back();
        topic.name = asked.name.str();
        for (const std::int32_t index : asked.partition_indexes) {
          auto& partition = topic.partitions.emplace_back();
          partition.partition_index = index;
          partition.committed_offset = committed_.contains(index) ? committed_.at(index) : -1;
        }
      }
      return std::optional(std::move(response));
    });
  }

  template <typename F>
  void with_consumer(F body) {
    shards_.run(0, [&]() -> Task<void> {
      ScriptedCluster brokers(shards_.at(0), 1, 2);
      script(brokers.broker(1));
      brokers.add(0, {"a"});
      brokers.add(1, {"b"});
      Cluster cluster(shards_.at(0), brokers.client_config());
      Consumer consumer(cluster, config_);
      co_await body(consumer, brokers);
      co_await consumer.close();
      co_await cluster.close();
      co_await brokers.stop();
    });
  }

  RebalanceListener listener() {
    const auto note = [this](std::string what) {
      return [this, what](const std::vector<TopicPartition>& partitions) {
        for (const auto& partition : partitions) what_happened_.push_back(what + std::to_string(partition.partition));
      };
    };
    return {.assigned = note("assigned "), .revoked = note("revoked "), .lost = note("lost "), .done_so_far = {}};
  }

  // Polls for so long; the values that came, sorted.
  static Task<Strings> read(Consumer& consumer, int milliseconds) {
    Strings out;
    for (; milliseconds > 0; milliseconds -= 100) {
      const auto records = co_await consumer.poll(100);
      EXPECT_TRUE(records.has_value()) << records.error().message;
      if (!records) break;
      for (const auto& record : *records) out.emplace_back(as_text(*record.value));
    }
    std::ranges::sort(out);
    co_return out;
  }

  void assign(std::set<std::int32_t> partitions) {
    assignment_ = std::move(partitions);
    ++epoch_;
  }

  runtime::MemoryShards shards_{1, 37};
  ConsumerConfig config_;
  std::set<std::int32_t> assignment_ = {0, 1};
  std::int32_t epoch_ = 1;
  std::int32_t told_epoch_ = 0;
  std::set<std::int32_t> owned_;
  int joins_ = 0;
  Strings patterns_;
  std::vector<std::int32_t> farewells_;
  ErrorCode error_ = ErrorCode::kNone;
  std::map<std::int32_t, std::int64_t> committed_;
  Strings what_happened_;
};

TEST_F(ConsumerMembershipTest, ReadsWhatTheCoordinatorAssigns) {
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe({"t"}, listener());
    EXPECT_EQ(co_await read(consumer, 2'000), (Strings{"a", "b"}));
    EXPECT_EQ(owned_, (std::set<std::int32_t>{0, 1}));
    EXPECT_EQ(consumer.group_metadata().generation, 1);
    EXPECT_FALSE(consumer.group_metadata().member_id.empty());
  });
  EXPECT_EQ(joins_, 1);
  EXPECT_EQ(farewells_, std::vector<std::int32_t>{-1});
  EXPECT_EQ(committed_, (std::map<std::int32_t, std::int64_t>{{0, 1}, {1, 1}}));
}

TEST_F(ConsumerMembershipTest, LetsGoOfOnePartitionAndKeepsTheOther) {
  with_consumer([&](Consumer& consumer, ScriptedCluster& brokers) -> Task<void> {
    consumer.subscribe({"t"}, listener());
    (void)co_await read(consumer, 2'000);
    assign({1});
    (void)co_await read(consumer, 3'000);
    EXPECT_EQ(owned_, std::set<std::int32_t>{1});
    EXPECT_EQ(committed_.at(0), 1);  // before it went
    brokers.add(0, {"not ours"});
    brokers.add(1, {"c"});
    EXPECT_EQ(co_await read(consumer, 1'000), Strings{"c"});
  });
  EXPECT_EQ(what_happened_, (Strings{"assigned 0", "assigned 1", "revoked 0", "revoked 1"}));
}

TEST_F(ConsumerMembershipTest, JoinsAgainWhenItWasFenced) {
  config_.enable_auto_commit = false;
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe({"t"}, listener());
    EXPECT_EQ((co_await read(consumer, 2'000)).size(), 2U);
    const GroupMetadata before = consumer.group_metadata();
    error_ = ErrorCode::kFencedMemberEpoch;
    co_await runtime::sleep_for(std::chrono::seconds(2));
    // Until poll() has told of it, offsets are committed as who read the records.
    EXPECT_EQ(consumer.group_metadata().member_id, before.member_id);
    EXPECT_EQ(consumer.group_metadata().generation, before.generation);
    assign({0, 1});
    EXPECT_EQ((co_await read(consumer, 3'000)).size(), 2U);  // nothing was committed
  });
  EXPECT_EQ(joins_, 2);
  EXPECT_EQ(what_happened_, (Strings{"assigned 0", "assigned 1", "lost 0", "lost 1", "assigned 0", "assigned 1",
                                     "revoked 0", "revoked 1"}));
}

TEST_F(ConsumerMembershipTest, CommitsAgainWithTheEpochThatHasJustRisen) {
  config_.enable_auto_commit = false;
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe({"t"});
    (void)co_await read(consumer, 2'000);
    assign({0, 1});
    const auto committed = co_await consumer.commit();
    EXPECT_TRUE(committed.has_value()) << committed.error().message;
    EXPECT_EQ(committed_.at(1), 1);
  });
}

TEST_F(ConsumerMembershipTest, HasTheCoordinatorLookForAPattern) {
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe_pattern("t+");
    EXPECT_EQ(co_await read(consumer, 2'000), (Strings{"a", "b"}));
  });
  EXPECT_EQ(patterns_, Strings{"t+"});
}

TEST_F(ConsumerMembershipTest, TellsWhatTryingAgainDoesNotMend) {
  error_ = ErrorCode::kUnsupportedAssignor;
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe({"t"});
    Answer<ConsumerRecords> records;
    for (int i = 0; i < 10 && records; ++i) records = co_await consumer.poll(500);
    EXPECT_FALSE(records.has_value());
    if (!records) EXPECT_EQ(records.error().code, ErrorCode::kUnsupportedAssignor);
    records = co_await consumer.poll(500);
    EXPECT_FALSE(records.has_value());
  });
}

TEST_F(ConsumerMembershipTest, SaysWhatToDoWhereTheClusterHasNoSuchGroups) {
  with_consumer([&](Consumer& consumer, ScriptedCluster& brokers) -> Task<void> {
    brokers.broker(1).on_nothing(protocol::ConsumerGroupHeartbeatRequest::kApiKey);
    consumer.subscribe({"t"});
    Answer<ConsumerRecords> records;
    for (int i = 0; i < 10 && records; ++i) records = co_await consumer.poll(500);
    EXPECT_FALSE(records.has_value());
    if (!records) EXPECT_NE(records.error().message.find("group.protocol=classic"), std::string::npos);
  });
}

TEST_F(ConsumerMembershipTest, LeavesWhenPollIsNotCalledAndComesBack) {
  config_.max_poll_interval_ms = 5'000;
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe({"t"}, listener());
    (void)co_await read(consumer, 2'000);
    co_await runtime::sleep_for(std::chrono::seconds(10));
    EXPECT_EQ(farewells_, std::vector<std::int32_t>{-1});
    (void)co_await read(consumer, 2'000);
    EXPECT_EQ(joins_, 2);
  });
}

TEST_F(ConsumerMembershipTest, DoesNotJoinAfterItHasLeft) {
  shards_.run(0, [&]() -> Task<void> {
    ScriptedCluster brokers(shards_.at(0), 2, 2);
    // Only the first lookup is slow, so that the farewell finds the coordinator through the other broker.
    runtime::Duration lookup_delay = std::chrono::seconds(1);
    for (const std::int32_t id : {1, 2}) {
      script(brokers.broker(id));
      brokers.broker(id).delay(protocol::FindCoordinatorRequest::kApiKey,
                               [&] { return std::exchange(lookup_delay, {}); });
    }
    Cluster cluster(shards_.at(0), brokers.client_config());
    EXPECT_TRUE(co_await cluster.refresh_metadata(Strings{"t"}));
    Consumer consumer(cluster, config_);
    consumer.subscribe({"t"});
    EXPECT_TRUE(co_await consumer.poll(100));
    co_await consumer.unsubscribe();
    co_await runtime::sleep_for(std::chrono::seconds(5));
    EXPECT_EQ(joins_, 0);
    co_await consumer.close();
    co_await cluster.close();
    co_await brokers.stop();
  });
}

TEST_F(ConsumerMembershipTest, AStaticMemberKeepsItsPlace) {
  config_.group_instance_id = "one";
  with_consumer([&](Consumer& consumer, ScriptedCluster&) -> Task<void> {
    consumer.subscribe({"t"});
    (void)co_await read(consumer, 2'000);
  });
  EXPECT_EQ(farewells_, std::vector<std::int32_t>{-2});
}

}  // namespace
}  // namespace dohle::client
