// What a producer makes of brokers that die, leaders that move, logs that lose their tail, and batches that are
// refused.
#include <client/producer.h>
#include <client/record_queue.h>

#include <limits>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "producer/accumulator.h"
#include "scripted_cluster.h"

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using runtime::Task;

class ProducerFaults : public testing::Test {
 protected:
  // Runs `body` with a producer for `brokers` brokers and `partitions` partitions; waits for all records.
  template <typename F>
  void with_producer(std::int32_t brokers, std::int32_t partitions, F body) {
    shards_.run(0, [&]() -> Task<void> {
      ScriptedCluster brokers_alive(shards_.at(0), brokers, partitions);
      Cluster cluster(shards_.at(0), brokers_alive.client_config());
      Producer producer(cluster, config_);
      co_await body(producer, brokers_alive);
      co_await producer.close();
      co_await cluster.close();
      co_await brokers_alive.stop();
    });
  }

  // Sends without waiting; fates_ gets an entry when there is one.
  Task<void> send(Producer& producer, std::int32_t partition, std::string value) {
    const auto taken = co_await producer.send({.topic = "t", .partition = partition, .value = as_bytes(value)},
                                              [this, value](const auto& fate) {
                                                if (fate) {
                                                  stored_.push_back(value);
                                                } else {
                                                  lost_.push_back(value + ": " + fate.error().message);
                                                }
                                              });
    EXPECT_TRUE(taken.has_value()) << taken.error().message;
  }

  [[nodiscard]] std::int64_t now_ms() { return shards_.clock().now().ms(); }

  static std::vector<std::string> numbers(int from, int to) {
    std::vector<std::string> out;
    for (int i = from; i < to; ++i) out.push_back(std::to_string(i));
    return out;
  }

  runtime::MemoryShards shards_{1, 29};
  ProducerConfig config_;
  std::vector<std::string> stored_;
  std::vector<std::string> lost_;
};

TEST_F(ProducerFaults, WhatABrokerWasNotThereToTakeHasNotBeenTried) {
  config_.retries = 3;
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    co_await send(producer, 0, "before");
    co_await producer.flush();
    co_await brokers.kill(1);
    co_await send(producer, 0, "first of the outage");
    co_await runtime::sleep_for(std::chrono::seconds(20));
    brokers.start(1);
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[0].values(), (std::vector<std::string>{"before", "first of the outage"}));
  });
  EXPECT_EQ(lost_, std::vector<std::string>{});
}

TEST_F(ProducerFaults, MessageTimeoutOutlastsMaxBlockBeforeFirstContact) {
  config_ = ProducerConfig::from({{"message.timeout.ms", "0"}}).value();
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    co_await runtime::sleep_for(std::chrono::milliseconds(1));  // until the broker accepts connections
    co_await brokers.kill(1);
    RecordQueue records;
    records.push({.topic = "t", .value = as_bytes("a")}, now_ms(), {});
    producer.submit(std::move(records));
    co_await runtime::sleep_for(std::chrono::milliseconds(2 * config_.max_block_ms));
    brokers.start(1);
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[0].values(), std::vector<std::string>{"a"});
  });
}

TEST_F(ProducerFaults, RetriesLastThroughAnElection) {
  config_.retries = 3;
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    co_await send(producer, 0, "before");
    co_await producer.flush();
    const std::int64_t until_ms = now_ms() + 650;
    brokers.refuse = [&, until_ms] { return now_ms() < until_ms ? ErrorCode::kNotEnoughReplicas : ErrorCode::kNone; };
    co_await send(producer, 0, "in between");
    co_await producer.flush();
  });
  EXPECT_EQ(lost_, std::vector<std::string>{});
}

TEST_F(ProducerFaults, APartitionWithoutALeaderHoldsUpNoOther) {
  with_producer(1, 3, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    brokers.move(1, -1);
    const std::int64_t before_ms = now_ms();
    co_await send(producer, 1, "waits");
    const auto fate = co_await producer.send_and_wait({.topic = "t", .partition = 0, .value = as_bytes("goes")});
    EXPECT_TRUE(fate.has_value());
    for (int i = 0; i < 20; ++i) {  // without a key: to one that has a leader
      const auto any = co_await producer.send_and_wait({.topic = "t", .value = as_bytes("any")});
      EXPECT_TRUE(any.has_value());
    }
    EXPECT_LT(now_ms() - before_ms, 1'000);
    EXPECT_EQ(stored_, std::vector<std::string>{});
    brokers.move(1, 1);
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[1].values(), std::vector<std::string>{"waits"});
  });
}

TEST_F(ProducerFaults, AnUnreachableLeaderHoldsUpNoOther) {
  with_producer(2, 2, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    co_await send(producer, 0, "0");
    co_await send(producer, 1, "0");
    co_await producer.flush();
    co_await brokers.kill(2);
    co_await send(producer, 1, "1");
    // A record that is given up elsewhere takes no partition's numbers away.
    brokers.refuse = [] { return ErrorCode::kInvalidRecord; };
    const auto refused = co_await producer.send_and_wait({.topic = "t", .partition = 0, .value = as_bytes("bad")});
    EXPECT_FALSE(refused.has_value());
    brokers.refuse = {};
    const std::int64_t before_ms = now_ms();
    const auto fate = co_await producer.send_and_wait({.topic = "t", .partition = 0, .value = as_bytes("1")});
    EXPECT_TRUE(fate.has_value());
    EXPECT_LT(now_ms() - before_ms, 1'000);
    brokers.start(2);
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[0].values(), numbers(0, 2));
    EXPECT_EQ(brokers.partitions[1].values(), numbers(0, 2));
  });
}

TEST_F(ProducerFaults, ANodeThatDoesNotAnswerDoesNotHoldBackTheNews) {
  config_.delivery_timeout_ms = 10'000;
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    co_await send(producer, 0, "before");
    co_await producer.flush();
    brokers.lose_answer = [&] { return true; };
    const std::int64_t before_ms = now_ms();
    const auto fate = co_await producer.send_and_wait({.topic = "t", .partition = 0, .value = as_bytes("hangs")});
    EXPECT_FALSE(fate.has_value());
    EXPECT_LT(now_ms() - before_ms, 10'500);
    EXPECT_EQ(producer.unsettled(), 0);
    brokers.lose_answer = {};
    co_await runtime::sleep_for(std::chrono::seconds(30));  // request.timeout.ms, and what was under way is dropped
    co_await send(producer, 0, "after");
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[0].values(), (std::vector<std::string>{"before", "hangs", "after"}));
    EXPECT_EQ(producer.metrics().at("record-error-total"), 1);
  });
}

TEST_F(ProducerFaults, ABatchThatIsTooLargeIsSplit) {
  config_.compression.type = records::CompressionType::kLz4;
  config_.max_in_flight_requests_per_connection = 1;
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    brokers.max_message_bytes = 200;
    runtime::SeededRandom random(3);
    std::string large;
    for (int i = 0; i < 1000; ++i) large += static_cast<char>(random.below(256));
    for (const auto& value : numbers(0, 100)) co_await send(producer, 0, value);
    bool told = false;
    (void)co_await producer.send({.topic = "t", .partition = 0, .value = as_bytes(large)}, [&](const auto& fate) {
      told = true;
      EXPECT_FALSE(fate.has_value());
      if (!fate) EXPECT_EQ(fate.error().code, ErrorCode::kMessageTooLarge);
    });
    for (const auto& value : numbers(100, 200)) co_await send(producer, 0, value);
    co_await producer.flush();
    EXPECT_TRUE(told);
    EXPECT_EQ(producer.metrics().at("buffer-available-bytes"), producer.metrics().at("buffer-total-bytes"));
    EXPECT_EQ(brokers.partitions[0].values(), numbers(0, 200));
  });
  EXPECT_EQ(stored_, numbers(0, 200));
  EXPECT_EQ(lost_, std::vector<std::string>{});
}

TEST_F(ProducerFaults, WhenALogHasLostItsTailRecordsGoOnUnderANewEpoch) {
  config_.linger_ms = 0;
  with_producer(2, 2, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    for (const auto& value : numbers(0, 6)) {
      co_await send(producer, 0, value);
      co_await producer.flush();
    }
    brokers.cut(0, 3);
    brokers.move(0, 2);
    for (const auto& value : numbers(6, 12)) co_await send(producer, 0, value);
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[0].values(),
              (std::vector<std::string>{"0", "1", "2", "6", "7", "8", "9", "10", "11"}));
    const auto& last = brokers.partitions[0].batches.back();
    EXPECT_EQ(last.producer, brokers.partitions[0].batches.front().producer);
    EXPECT_EQ(last.producer_epoch, 1);
  });
  EXPECT_EQ(lost_, std::vector<std::string>{});
}

TEST_F(ProducerFaults, APartitionThatWasJustAddedIsWaitedFor) {
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    co_await send(producer, 0, "0");
    co_await producer.flush();
    brokers.partitions.emplace_back().leader = 1;
    co_await send(producer, 1, "1");
    co_await producer.flush();
    EXPECT_EQ(brokers.partitions[1].values(), std::vector<std::string>{"1"});
  });
  config_.max_block_ms = 2'000;
  with_producer(1, 1, [&](Producer& producer, ScriptedCluster&) -> Task<void> {
    const auto never = co_await producer.send({.topic = "t", .partition = 5, .value = as_bytes("v")});
    EXPECT_FALSE(never.has_value());
    if (!never) EXPECT_EQ(never.error().code, ErrorCode::kRequestTimedOut);
    const auto bad = co_await producer.send({.topic = "t", .partition = -1, .value = as_bytes("v")});
    EXPECT_FALSE(bad.has_value());
  });
}

// Metadata may name a leader whose address it does not: the node has just gone, or just come.
TEST_F(ProducerFaults, ALeaderWithoutAnAddressIsWaitedFor) {
  with_producer(2, 2, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    brokers.is_listed = [](std::int32_t broker) { return broker != 2; };
    co_await send(producer, 1, "0");
    co_await runtime::sleep_for(std::chrono::seconds(3));
    EXPECT_EQ(lost_, std::vector<std::string>{});
    brokers.is_listed = {};
    co_await producer.flush();
    EXPECT_EQ(stored_, std::vector<std::string>{"0"});
  });
}

// Whoever is asked in vain says who leads: nothing need be asked, nor waited for.
TEST_F(ProducerFaults, ANewLeaderIsLearntFromTheOldOne) {
  with_producer(3, 3, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
    for (std::int32_t partition = 0; partition < 3; ++partition) co_await send(producer, partition, "0");
    co_await producer.flush();
    brokers.is_listed = [](std::int32_t) { return false; };  // metadata would be of no help
    brokers.move(0, 3);
    const std::int64_t before_ms = now_ms();
    co_await send(producer, 0, "1");
    co_await producer.flush();
    EXPECT_LT(now_ms() - before_ms, 50);
    EXPECT_EQ(brokers.partitions[0].values(), numbers(0, 2));
  });
}

// Three brokers, of which one after the other dies or is deposed, while answers are lost and batches refused.
TEST_F(ProducerFaults, NothingIsLostDoubledOrReorderedWhileLeadersComeAndGo) {
  constexpr std::int32_t kPartitions = 4;
  constexpr int kRecords = 400;
  config_.linger_ms = 1;
  config_.batch_size = 200;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    stored_.clear();
    with_producer(3, kPartitions, [&](Producer& producer, ScriptedCluster& brokers) -> Task<void> {
      runtime::SeededRandom random(seed);
      brokers.lose_answer = [&random] { return random.below(10) == 0; };
      brokers.refuse = [&random] { return random.below(10) == 0 ? ErrorCode::kNotEnoughReplicas : ErrorCode::kNone; };
      for (int i = 0; i < kRecords; ++i) {
        for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
          co_await send(producer, partition, std::to_string(i));
        }
        co_await runtime::sleep_for(std::chrono::milliseconds(random.below(8)));
        const auto broker = static_cast<std::int32_t>(1 + random.below(3));
        if (random.below(20) == 0) brokers.move(static_cast<std::int32_t>(random.below(kPartitions)), broker);
        if (random.below(40) != 0) continue;
        if (!brokers.runs(broker)) {
          brokers.start(broker);
          continue;
        }
        co_await brokers.kill(broker);
        for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
          if (brokers.partitions[static_cast<std::size_t>(partition)].leader == broker) {
            brokers.move(partition, broker % 3 + 1);
          }
        }
      }
      for (std::int32_t broker = 1; broker <= 3; ++broker) {
        if (!brokers.runs(broker)) brokers.start(broker);
      }
      co_await producer.flush();
      for (const auto& partition : brokers.partitions) EXPECT_EQ(partition.values(), numbers(0, kRecords));
    });
    EXPECT_EQ(stored_.size(), static_cast<std::size_t>(kRecords * kPartitions)) << "seed " << seed;
    EXPECT_EQ(lost_, std::vector<std::string>{});
  }
}

class AccumulatorTest : public testing::Test {
 protected:
  void append(std::string_view value) {
    (void)accumulator_.append(kPartition, {.topic = "t", .value = as_bytes(value)}, 0, 0, {});
  }
  BatchPtr take() { return accumulator_.take(kPartition, {.now_ms = 1'000, .hurry = true}); }

  const TopicPartition kPartition{"t", 0};
  ProducerConfig config_{.batch_size = 0};
  Accumulator accumulator_{config_};
};

// Sequence numbers begin again after 2^31 - 1: what came first is not what has the smaller number.
TEST_F(AccumulatorTest, OrderDoesNotGoByNumbers) {
  accumulator_.set_producer_id(ProducerId(7), 0);
  append("a");
  accumulator_.settle(take(), 0, -1);
  append("b");
  append("c");
  BatchPtr b = take();
  BatchPtr c = take();
  ASSERT_TRUE(b && c);
  b->base_sequence = std::numeric_limits<std::int32_t>::max();
  c->base_sequence = 0;
  EXPECT_TRUE(accumulator_.is_oldest_numbered(*b));
  EXPECT_FALSE(accumulator_.is_oldest_numbered(*c));
  accumulator_.retry(std::move(c), 0);
  accumulator_.retry(std::move(b), 0);
  b = take();
  EXPECT_EQ(b->base_sequence, std::numeric_limits<std::int32_t>::max());
  accumulator_.settle(std::move(b), 1, -1);
  accumulator_.settle(take(), 2, -1);
}

// A leader that knows nothing of a producer would take the second batch without the first.
TEST_F(AccumulatorTest, TheFirstOfAnEpochGoesAlone) {
  accumulator_.set_producer_id(ProducerId(7), 0);
  for (const auto* value : {"a", "b", "c"}) append(value);
  BatchPtr first = take();
  EXPECT_EQ(take(), nullptr);
  accumulator_.settle(std::move(first), 0, -1);
  BatchPtr second = take();
  BatchPtr third = take();
  ASSERT_TRUE(second && third);
  accumulator_.settle(std::move(second), 1, -1);
  accumulator_.settle(std::move(third), 2, -1);
}

TEST_F(AccumulatorTest, WithoutEpochsLeftAnotherProducerIdIsWanted) {
  EXPECT_TRUE(accumulator_.wants_producer_id());
  accumulator_.set_producer_id(ProducerId(7), std::numeric_limits<std::int16_t>::max());
  append("a");
  accumulator_.fail(take(), {ErrorCode::kInvalidRecord, "no"});
  append("b");
  EXPECT_EQ(take(), nullptr);
  EXPECT_TRUE(accumulator_.wants_producer_id());
  accumulator_.set_producer_id(ProducerId(8), 0);
  BatchPtr batch = take();
  ASSERT_TRUE(batch);
  const auto view = records::BatchView::parse(batch->bytes.bytes()).value();
  EXPECT_EQ(view.producer_id(), ProducerId(8));
  EXPECT_EQ(view.producer_epoch(), 0);
  EXPECT_EQ(view.base_sequence(), 0);
  accumulator_.settle(std::move(batch), 0, -1);
}

}  // namespace
}  // namespace dohle::client
