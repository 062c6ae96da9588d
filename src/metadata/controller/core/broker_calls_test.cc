#include <controller/core/broker_calls.h>

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <gtest/gtest.h>

#include <runtime/memory/memory_shards.h>

namespace dohle::metadata {
namespace {

class BrokerCallsTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kEpoch = 7;

  void TearDown() override {
    calls.close();
    shards.run_until_idle();
  }
  // The result is empty until the task has completed.
  template <typename T>
  std::shared_ptr<std::optional<T>> start(runtime::Task<T> task) {
    auto result = std::make_shared<std::optional<T>>();
    runtime::spawn([](runtime::Task<T> running, std::shared_ptr<std::optional<T>> out) -> runtime::Task<void> {
      *out = co_await std::move(running);
    }(std::move(task), result));
    shards.run_until_idle();
    return result;
  }
  auto call() {
    auto broker = std::make_shared<BrokerRegistration>();
    broker->id = 1;
    broker->epoch = kEpoch;
    broker->endpoints.push_back({.listener = "PLAINTEXT", .host = "127.0.0.1", .port = 9092});
    const auto direct = [](std::shared_ptr<transport::Peer>) -> runtime::Task<Result<Blob>> {
      co_return Blob::copy_of(as_bytes("direct"));
    };
    return start(calls.call(broker, CallKind::kReplicaLogs, Blob::copy_of(as_bytes("request")), direct));
  }
  auto poll(std::int64_t after) { return start(calls.exchange(1, {.broker_epoch = kEpoch, .id = after})); }
  void respond(CallFrame frame) {
    frame.body = Blob::copy_of(as_bytes("polled"));
    start(calls.exchange(1, std::move(frame)));
  }

  runtime::MemoryShards shards{1};
  runtime::MemoryShards::Scope scope{shards.enter(0)};
  runtime::Gate gate;
  BrokerCalls calls{{.shard = shards.at(0), .gate = gate}, LeaderEpoch(3)};
};

TEST_F(BrokerCallsTest, CountsEachRecentReporterOfAnEndedBrokerOnce) {
  EXPECT_EQ(calls.add_ended_report({1, kEpoch}, 2), 1);
  EXPECT_EQ(calls.add_ended_report({1, kEpoch}, 2), 1);
  EXPECT_EQ(calls.add_ended_report({1, kEpoch}, 3), 2);
  calls.cancel(1);
  EXPECT_EQ(calls.add_ended_report({1, kEpoch}, 2), 1);
  shards.advance(std::chrono::seconds(4));
  EXPECT_EQ(calls.add_ended_report({1, kEpoch}, 3), 1);
  EXPECT_EQ(calls.add_ended_report({1, kEpoch + 1}, 2), 1);
}

TEST_F(BrokerCallsTest, RepeatsACallUntilAPollConfirmsIt) {
  const auto lost = poll(0);
  ASSERT_FALSE(*lost);
  const auto result = call();
  const CallFrame received = poll(0)->value();
  EXPECT_EQ(lost->value(), received);
  EXPECT_EQ(as_text(received.body.get()), "request");
  const auto next = poll(received.id);
  respond(received);
  EXPECT_EQ(as_text(result->value().value().get()), "polled");
  ASSERT_FALSE(*next);
  shards.advance(kMaxCallPollWait);
  EXPECT_EQ(next->value().kind, CallKind::kNone);
}

TEST_F(BrokerCallsTest, ConnectsOnlyAfterAHeartbeatWithoutTheFields) {
  const auto result = call();
  shards.advance(std::chrono::seconds(2));
  ASSERT_FALSE(*result);
  calls.set_polls({1, kEpoch}, false);
  shards.run_until_idle();
  EXPECT_EQ(as_text(result->value().value().get()), "direct");
  EXPECT_TRUE(calls.is_known_not_to_poll({1, kEpoch}));
  EXPECT_FALSE(calls.is_known_not_to_poll({1, kEpoch + 1}));
}

TEST_F(BrokerCallsTest, TheNextIncarnationCannotCompleteACall) {
  const auto result = call();
  CallFrame received = poll(0)->value();
  ++received.broker_epoch;
  respond(received);
  EXPECT_FALSE(result->value().has_value());
}

TEST_F(BrokerCallsTest, TheResultOfAnEarlierTermIsIgnored) {
  const auto result = call();
  CallFrame received = poll(0)->value();
  received.id -= std::int64_t{1} << 32U;
  respond(received);
  ASSERT_FALSE(*result);
  shards.advance(std::chrono::seconds(5));
  EXPECT_EQ(result->value().error().code, Errc::kTimedOut);
}

}  // namespace
}  // namespace dohle::metadata
