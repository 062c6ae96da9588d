// A share consumer against scripted brokers: the faults that a real cluster does not produce on demand.
#include <client/share_consumer.h>

#include <deque>
#include <string>
#include <vector>

#include <fmt/core.h>
#include <gtest/gtest.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/share_acknowledge_request.h>
#include <protocol/messages/share_fetch_request.h>
#include <protocol/messages/share_group_heartbeat_request.h>

#include "scripted_cluster.h"

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using runtime::Task;

class ShareConsumerTest : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;
  static constexpr Uuid kScriptedTopic{7, 7};

  template <typename F>
  void with_consumer(F body) {
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
    shards_.run(0, [&]() -> Task<void> {
      ScriptedCluster brokers(shards_.at(0), 2, 1);
      brokers.add(0, {"a", "b"});
      brokers.add(0, {"c"});
      for (const std::int32_t id : {1, 2}) script(brokers, id);
      Cluster cluster(shards_.at(0), brokers.client_config());
      ShareConsumer consumer(cluster, config_);
      consumer.subscribe({ScriptedCluster::kTopic});
      co_await body(consumer, brokers);
      co_await consumer.close();
      co_await cluster.close();
      co_await brokers.stop();
    });
  }

  // The values of the next poll, or its error.
  static Task<std::string> values(ShareConsumer& consumer) {
    const auto records = co_await consumer.poll(2'000);
    if (!records) co_return std::string(protocol::name(records.error().code));
    std::string out;
    for (const ConsumerRecord& record : **records) out += as_text(*record.value);
    co_return out;
  }

  static Task<ErrorCode> commit(ShareConsumer& consumer) {
    const auto outcomes = co_await consumer.commit_sync(5'000);
    const Answer<>& outcome = outcomes.at({ScriptedCluster::kTopic, 0});
    co_return outcome ? ErrorCode::kNone : outcome.error().code;
  }

  runtime::MemoryShards shards_{1, 41};
  ShareConsumerConfig config_{.group_id = "g"};
  Lines acknowledged_;  // "broker: first-last type"
  std::vector<std::int32_t> heartbeat_epochs_;
  std::deque<ErrorCode> heartbeat_errors_;
  std::deque<ErrorCode> session_errors_;    // of ShareAcknowledge
  std::deque<ErrorCode> partition_errors_;  // of ShareAcknowledge
  std::size_t next_batch_ = 0;
  std::int32_t opened_sessions_ = 0;
  std::int32_t closed_sessions_ = 0;

 private:
  static std::int16_t next_error(std::deque<ErrorCode>& errors) {
    if (errors.empty()) return 0;
    const ErrorCode code = errors.front();
    errors.pop_front();
    return number(code);
  }

  template <typename Request>
  void note(std::int32_t broker, const Request& request) {
    opened_sessions_ += request.share_session_epoch == 0 ? 1 : 0;
    closed_sessions_ += request.share_session_epoch == -1 ? 1 : 0;
    if (request.topics.empty()) return;
    for (const auto& batch : request.topics.at(0).partitions.at(0).acknowledgement_batches) {
      EXPECT_NE(request.share_session_epoch, 0);
      acknowledged_.push_back(
          fmt::format("{}: {}-{} {}", broker, batch.first_offset, batch.last_offset, batch.acknowledge_types.at(0)));
    }
  }

  protocol::ShareFetchResponse fetch(const ScriptedCluster::Partition& log, std::int32_t broker) {
    protocol::ShareFetchResponse response;
    response.acquisition_lock_timeout_ms = 30'000;
    response.responses.emplace_back().topic_id = kScriptedTopic;
    auto& row = response.responses.back().partitions.emplace_back();
    if (log.leader != broker) {
      row.error_code = row.acknowledge_error_code = number(ErrorCode::kNotLeaderOrFollower);
    } else if (next_batch_ < log.batches.size()) {
      const auto& batch = log.batches[next_batch_++];
      row.records = protocol::Records::view(batch.bytes.bytes());
      auto& acquired = row.acquired_records.emplace_back();
      acquired.first_offset = batch.base_offset;
      acquired.last_offset = batch.base_offset + std::ssize(batch.values) - 1;
      acquired.delivery_count = 1;
    }
    return response;
  }

  void script(ScriptedCluster& brokers, std::int32_t id) {
    ScriptedBroker& broker = brokers.broker(id);
    broker.on<protocol::FindCoordinatorRequest>([](const auto&) {
      protocol::FindCoordinatorResponse response;
      auto& found = response.coordinators.emplace_back();
      found.node_id = 1;
      found.host = "host";
      found.port = ScriptedCluster::kPort + 1;
      return std::optional(std::move(response));
    });
    broker.on<protocol::ShareGroupHeartbeatRequest>([this](const auto& request) {
      heartbeat_epochs_.push_back(request.member_epoch);
      protocol::ShareGroupHeartbeatResponse response;
      response.error_code = next_error(heartbeat_errors_);
      response.member_epoch = 5;
      response.heartbeat_interval_ms = 1'000;
      if (!request.subscribed_topic_names) return std::optional(std::move(response));
      auto& assigned = response.assignment.emplace().topic_partitions.emplace_back();
      assigned.topic_id = kScriptedTopic;
      assigned.partitions = {0};
      return std::optional(std::move(response));
    });
    broker.on<protocol::ShareFetchRequest>([this, &brokers, id](const auto& request) {
      note(id, request);
      return std::optional(fetch(brokers.partitions.at(0), id));
    });
    broker.delay(protocol::ShareFetchRequest::kApiKey, [] { return std::chrono::milliseconds(50); });
    broker.on<protocol::ShareAcknowledgeRequest>([this, id](const auto& request) {
      note(id, request);
      protocol::ShareAcknowledgeResponse response;
      response.error_code = next_error(session_errors_);
      response.responses.emplace_back().topic_id = kScriptedTopic;
      response.responses.back().partitions.emplace_back().error_code = next_error(partition_errors_);
      return std::optional(std::move(response));
    });
  }
};

TEST_F(ShareConsumerTest, RetriesAnAcknowledgementAfterARetriableError) {
  partition_errors_ = {ErrorCode::kCoordinatorNotAvailable};
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster&) -> Task<void> {
    EXPECT_EQ(co_await values(consumer), "ab");
    EXPECT_EQ(co_await commit(consumer), ErrorCode::kNone);
  });
  EXPECT_EQ(acknowledged_, (Lines{"1: 0-1 1", "1: 0-1 1"}));
  EXPECT_EQ(closed_sessions_, 1);
  EXPECT_EQ(heartbeat_epochs_.back(), -1);
}

TEST_F(ShareConsumerTest, FailsAcknowledgementsOfALostSessionAndOpensAnother) {
  config_.explicit_acknowledgement = true;
  session_errors_ = {ErrorCode::kShareSessionNotFound};
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster&) -> Task<void> {
    EXPECT_EQ(co_await values(consumer), "ab");
    for (const std::int64_t offset : {0, 1}) {
      EXPECT_TRUE(consumer.acknowledge("t", 0, offset, AcknowledgeType::kAccept));
      EXPECT_EQ(co_await commit(consumer), ErrorCode::kNetworkException);
    }
    EXPECT_EQ(co_await values(consumer), "c");
  });
  EXPECT_EQ(acknowledged_, (Lines{"1: 0-0 1"}));
  EXPECT_EQ(opened_sessions_, 2);
}

TEST_F(ShareConsumerTest, AcknowledgesAtTheOldLeaderAndFetchesFromTheNewOne) {
  std::vector<ErrorCode> outcomes;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster& brokers) -> Task<void> {
    consumer.set_acknowledgement_callback([&](const auto&, const auto&, const Answer<>& outcome) {
      outcomes.push_back(outcome ? ErrorCode::kNone : outcome.error().code);
    });
    EXPECT_EQ(co_await values(consumer), "ab");
    brokers.move(0, 2);
    EXPECT_EQ(co_await values(consumer), "c");
    EXPECT_EQ(closed_sessions_, 1);
    EXPECT_EQ(co_await commit(consumer), ErrorCode::kNone);
  });
  EXPECT_EQ(acknowledged_, (Lines{"1: 0-1 1", "2: 2-2 1"}));
  EXPECT_EQ(outcomes, (std::vector{ErrorCode::kNotLeaderOrFollower, ErrorCode::kNone}));
}

TEST_F(ShareConsumerTest, DoesNotReturnARecordWhoseRenewalFailed) {
  config_.explicit_acknowledgement = true;
  partition_errors_ = {ErrorCode::kInvalidRecordState};
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster&) -> Task<void> {
    EXPECT_EQ(co_await values(consumer), "ab");
    EXPECT_TRUE(consumer.acknowledge("t", 0, 1, AcknowledgeType::kRenew));
    EXPECT_TRUE(consumer.acknowledge("t", 0, 0, AcknowledgeType::kReject));
    EXPECT_EQ(co_await values(consumer), "c");
  });
  EXPECT_EQ(acknowledged_, (Lines{"1: 0-0 3", "1: 1-1 4"}));
}

TEST_F(ShareConsumerTest, DoesNotReturnARecordThatWasRenewedAfterItsLockExpired) {
  config_.explicit_acknowledgement = true;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster&) -> Task<void> {
    EXPECT_EQ(co_await values(consumer), "ab");
    co_await runtime::sleep_for(std::chrono::seconds(31));
    for (const std::int64_t offset : {0, 1}) EXPECT_TRUE(consumer.acknowledge("t", 0, offset, AcknowledgeType::kRenew));
    EXPECT_EQ(co_await values(consumer), "c");
  });
}

TEST_F(ShareConsumerTest, ReportsFatalHeartbeatErrorsAndRejoinsAfterFencing) {
  heartbeat_errors_ = {ErrorCode::kGroupMaxSizeReached, ErrorCode::kNone, ErrorCode::kUnknownMemberId};
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster&) -> Task<void> {
    for (const char* expected : {"GROUP_MAX_SIZE_REACHED", "ab", "c", ""})
      EXPECT_EQ(co_await values(consumer), expected);
  });
  heartbeat_epochs_.resize(4);
  EXPECT_EQ(heartbeat_epochs_, (std::vector{0, 0, 5, 0}));
}

TEST_F(ShareConsumerTest, LeavesTheGroupWhileItIsNotPolled) {
  config_.max_poll_interval_ms = 3'000;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives run()
  with_consumer([&](ShareConsumer& consumer, ScriptedCluster&) -> Task<void> {
    EXPECT_EQ(co_await values(consumer), "ab");
    co_await runtime::sleep_for(std::chrono::seconds(10));
    EXPECT_EQ(heartbeat_epochs_.back(), -1);
    EXPECT_EQ(co_await values(consumer), "c");
    EXPECT_EQ(heartbeat_epochs_.back(), 0);
  });
}

TEST(ShareConsumerConfig, ReadsModesAndRejectsConsumerGroupSettings) {
  const auto config = ShareConsumerConfig::from(
      {{"group.id", "g"}, {"share.acknowledgement.mode", "Explicit "}, {"share.acquire.mode", "RECORD_LIMIT"}});
  ASSERT_TRUE(config);
  EXPECT_TRUE(config->explicit_acknowledgement);
  EXPECT_EQ(config->acquire_mode, ShareAcquireMode::kRecordLimit);
  EXPECT_FALSE(ShareConsumerConfig::from({{"group.id", "g"}, {"share.acquire.mode", ""}}));
  EXPECT_EQ(ShareConsumerConfig::from({{"group.id", "g"}, {"isolation.level", "read_committed"}}).error().message,
            "isolation.level cannot be set when using a share group.");
}

}  // namespace
}  // namespace dohle::client
