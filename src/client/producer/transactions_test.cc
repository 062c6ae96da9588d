// Transactions of a producer, against brokers in memory.
#include <client/producer.h>

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "scripted_cluster.h"
#include "scripted_coordinator.h"

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using Strings = std::vector<std::string>;

class TransactionsTest : public testing::Test {
 protected:
  TransactionsTest() { config_.transactional_id = "id"; }

  template <typename F>
  void with_producer(std::int16_t transaction_version, F body) {
    shards_.run(0, [&]() -> Task<void> {
      ScriptedCluster brokers(shards_.at(0), 2, 2);
      ScriptedCoordinator coordinator(brokers, transaction_version);
      Cluster cluster(shards_.at(0), brokers.client_config());
      Producer producer(cluster, config_);
      expect(co_await producer.init_transactions());
      co_await body(producer, brokers, coordinator);
      co_await producer.close();
      events_ = coordinator.events;
      co_await cluster.close();
      co_await brokers.stop();
    });
  }
  static void expect(const Answer<>& answer) { EXPECT_TRUE(answer.has_value()) << answer.error().message; }
  static Task<void> send(Producer& producer, std::int32_t partition, std::string value) {
    expect(co_await producer.send({.topic = "t", .partition = partition, .value = as_bytes(value)}));
  }

  runtime::MemoryShards shards_{1, 31};
  ProducerConfig config_;
  Strings events_;
};

TEST_F(TransactionsTest, CommitsRecordsAndOffsets) {
  with_producer(2, [&](Producer& producer, ScriptedCluster& brokers, ScriptedCoordinator&) -> Task<void> {
    for (const char* value : {"a", "b"}) {
      expect(producer.begin_transaction());
      co_await send(producer, 0, value);
      co_await send(producer, 1, value);
      const Offsets offsets{{{"in", 0}, {5, 2, ""}}};
      expect(co_await producer.send_offsets(offsets, {"g", 3, "m", std::nullopt}));
      expect(co_await producer.commit_transaction());
    }
    EXPECT_EQ(brokers.partitions[0].values(), (Strings{"a", "b"}));
    EXPECT_EQ(brokers.partitions[1].batches.back().producer_epoch, 1);
    EXPECT_EQ(brokers.partitions[1].batches.back().sequence, 0);
  });
  EXPECT_EQ(events_, (Strings{"init 0", "offset in-0 5 of m 3", "commit 0", "offset in-0 5 of m 3", "commit 1"}));
}

TEST_F(TransactionsTest, AddsPartitionsAndGroupsBeforeVersion2) {
  with_producer(1, [&](Producer& producer, ScriptedCluster& brokers, ScriptedCoordinator&) -> Task<void> {
    for (const char* value : {"a", "b"}) {
      expect(producer.begin_transaction());
      co_await send(producer, 0, value);
      const Offsets offsets{{{"in", 0}, {5, 2, ""}}};
      expect(co_await producer.send_offsets(offsets, {"g", 3, "m", std::nullopt}));
      co_await producer.flush();
      expect(co_await producer.commit_transaction());
    }
    EXPECT_EQ(brokers.partitions[0].batches.back().producer_epoch, 0);
    EXPECT_EQ(brokers.partitions[0].batches.back().sequence, 1);  // numbers go on over transactions
  });
  EXPECT_EQ(std::ranges::count(events_, "add t-0"), 2);
  EXPECT_EQ(std::ranges::count(events_, "group g"), 2);
  EXPECT_EQ(std::ranges::count(events_, "commit 0"), 2);
}

TEST_F(TransactionsTest, AnEmptyTransactionCostsNothing) {
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator&) -> Task<void> {
    expect(producer.begin_transaction());
    expect(co_await producer.commit_transaction());
    expect(producer.begin_transaction());
    expect(co_await producer.abort_transaction());
  });
  EXPECT_EQ(events_, Strings{"init 0"});
}

TEST_F(TransactionsTest, AnEndWhoseAnswerIsLostHappensOnce) {
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator& coordinator) -> Task<void> {
    coordinator.lose_end = [lost = 0]() mutable { return lost++ == 0; };
    expect(producer.begin_transaction());
    co_await send(producer, 0, "a");
    expect(co_await producer.commit_transaction());
    expect(producer.begin_transaction());
    co_await send(producer, 0, "b");
    expect(co_await producer.commit_transaction());
  });
  EXPECT_EQ(events_, (Strings{"init 0", "commit 0", "commit 1"}));
}

// One record is refused: nothing of the transaction counts, and the next one goes well.
void refuse_one(ScriptedCluster& brokers) {
  brokers.refuse = [refused = 0]() mutable { return refused++ == 0 ? ErrorCode::kInvalidRecord : ErrorCode::kNone; };
}

TEST_F(TransactionsTest, ALostRecordIsAbortedAndTheNextTransactionGoesOn) {
  for (const std::int16_t version : {1, 2}) {
    SCOPED_TRACE(version);
    with_producer(version, [&](Producer& producer, ScriptedCluster& brokers, ScriptedCoordinator&) -> Task<void> {
      refuse_one(brokers);
      expect(producer.begin_transaction());
      co_await send(producer, 0, "refused");
      const auto committed = co_await producer.commit_transaction();
      EXPECT_FALSE(committed.has_value());
      if (committed) co_return;
      EXPECT_EQ(committed.error().code, ErrorCode::kInvalidRecord);
      EXPECT_FALSE(committed.error().is_fatal);
      expect(co_await producer.abort_transaction());
      expect(producer.begin_transaction());
      co_await send(producer, 0, "good");
      expect(co_await producer.commit_transaction());
      EXPECT_EQ(brokers.partitions[0].values(), Strings{"good"});
    });
    // Before version 2 a new epoch has to be asked for, as numbers were lost.
    const Strings expected = version == 2 ? Strings{"init 0", "abort 0", "commit 1"}
                                          : Strings{"init 0", "add t-0", "abort 0", "init 1", "add t-0", "commit 1"};
    EXPECT_EQ(events_, expected);
  }
}

TEST_F(TransactionsTest, ARecordThatIsNotTakenIsLostToo) {
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator&) -> Task<void> {
    expect(producer.begin_transaction());
    const std::string large(config_.max_request_size, 'x');
    EXPECT_FALSE((co_await producer.send({.topic = "t", .value = as_bytes(large)})).has_value());
    EXPECT_FALSE((co_await producer.commit_transaction()).has_value());
    expect(co_await producer.abort_transaction());
  });
}

TEST_F(TransactionsTest, RecordsBelongToATransaction) {
  with_producer(2, [&](Producer& producer, ScriptedCluster& brokers, ScriptedCoordinator&) -> Task<void> {
    const auto sent = co_await producer.send({.topic = "t", .value = as_bytes("x")});
    EXPECT_FALSE(sent.has_value());
    expect(producer.begin_transaction());
    expect(co_await producer.commit_transaction());
    EXPECT_EQ(brokers.produce_requests, 0);
  });
}

TEST_F(TransactionsTest, AnAbortDropsWhatWasNotSent) {
  config_.linger_ms = 60'000;
  config_.delivery_timeout_ms = 120'000;
  with_producer(2, [&](Producer& producer, ScriptedCluster& brokers, ScriptedCoordinator&) -> Task<void> {
    expect(producer.begin_transaction());
    std::string fate;
    const auto taken = co_await producer.send({.topic = "t", .partition = 0, .value = as_bytes("x")},
                                              [&](const auto& answer) { fate = answer ? "stored" : "lost"; });
    expect(taken);
    expect(co_await producer.abort_transaction());
    EXPECT_EQ(fate, "lost");
    EXPECT_EQ(brokers.produce_requests, 0);
  });
}

TEST_F(TransactionsTest, AMemberThatTheGroupForgotCommitsNothing) {
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator& coordinator) -> Task<void> {
    coordinator.refuse_offsets = [] { return ErrorCode::kIllegalGeneration; };
    expect(producer.begin_transaction());
    co_await send(producer, 0, "a");
    const Offsets offsets{{{"in", 0}, {5, -1, ""}}};
    const auto sent = co_await producer.send_offsets(offsets, {"g", 3, "m", std::nullopt});
    EXPECT_FALSE(sent.has_value());
    if (!sent) EXPECT_EQ(sent.error().code, ErrorCode::kIllegalGeneration);
    EXPECT_FALSE((co_await producer.commit_transaction()).has_value());
    expect(co_await producer.abort_transaction());
  });
  EXPECT_EQ(events_, (Strings{"init 0", "abort 0"}));
}

TEST_F(TransactionsTest, WhoIsFencedEnds) {
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator& coordinator) -> Task<void> {
    expect(producer.begin_transaction());
    co_await send(producer, 0, "a");
    co_await producer.flush();
    coordinator.epoch = 9;  // another has begun with this id
    const auto committed = co_await producer.commit_transaction();
    EXPECT_FALSE(committed.has_value());
    if (!committed) EXPECT_EQ(committed.error().code, ErrorCode::kProducerFenced);
    if (!committed) EXPECT_TRUE(committed.error().is_fatal);
    EXPECT_FALSE(producer.begin_transaction().has_value());
  });
}

TEST_F(TransactionsTest, WhatIsOpenAtCloseIsAborted) {
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator&) -> Task<void> {
    expect(producer.begin_transaction());
    co_await send(producer, 0, "a");
    co_await producer.flush();
  });
  EXPECT_EQ(events_, (Strings{"init 0", "abort 0"}));
}

// Nobody answers: the producer ends all the same.
TEST_F(TransactionsTest, EndsWithoutItsCoordinator) {
  config_.max_block_ms = 2'000;
  with_producer(1, [&](Producer& producer, ScriptedCluster& brokers, ScriptedCoordinator&) -> Task<void> {
    expect(producer.begin_transaction());
    co_await brokers.kill(1);
    const auto taken = co_await producer.send({.topic = "t", .partition = 1, .value = as_bytes("x")});
    expect(taken);
    const std::int64_t before_ms = shards_.clock().now().ms();
    co_await producer.close(5'000);
    EXPECT_LT(shards_.clock().now().ms() - before_ms, 60'000);
  });
}

// The coordinator is away for longer than max.block.ms: the same call goes on where it was.
TEST_F(TransactionsTest, AnEndThatTookTooLongGoesOn) {
  config_.max_block_ms = 5'000;
  with_producer(2, [&](Producer& producer, ScriptedCluster&, ScriptedCoordinator& coordinator) -> Task<void> {
    expect(producer.begin_transaction());
    co_await send(producer, 0, "a");
    const std::int64_t until_ms = shards_.clock().now().ms() + 8'000;
    coordinator.refuse_end = [&, until_ms] {
      const bool is_away = shards_.clock().now().ms() < until_ms;
      return is_away ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
    };
    const auto late = co_await producer.commit_transaction();
    EXPECT_FALSE(late.has_value());
    if (!late) EXPECT_EQ(late.error().code, ErrorCode::kRequestTimedOut);
    EXPECT_FALSE((co_await producer.abort_transaction()).has_value());
    expect(co_await producer.commit_transaction());
  });
  EXPECT_EQ(events_, (Strings{"init 0", "commit 0"}));
}

}  // namespace
}  // namespace dohle::client
