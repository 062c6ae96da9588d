// The transaction coordinator over partitions in memory: who may begin, add to and end a transaction, and what becomes
// of it when the coordinator fails or moves at any point.
#include <chrono>
#include <deque>

#include <coordinator/transaction/transaction_coordinator.h>
#include <gtest/gtest.h>
#include <records/builder.h>
#include <runtime/memory/memory_shards.h>

#include "memory_partition.h"
#include "transaction/transaction_records.h"

namespace dohle::coordinator {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using std::chrono::seconds;

constexpr std::int16_t kRaised = 2;  // transaction.version of clients whose epochs rise with each end
constexpr std::int16_t kKept = 0;

// Partitions that take their markers at once, or when the test lets them.
class Markers final : public MarkerWriter {
 public:
  struct Written {
    TransactionEnd end;
    std::vector<TopicPartition> partitions;
  };
  Task<bool> write(TransactionEnd end, std::vector<TopicPartition> partitions, runtime::StopSource& stop) override {
    ++asked;
    while (held) {
      if (!co_await runtime::sleep_for(std::chrono::milliseconds(10), &stop)) co_return false;
    }
    written.push_back({end, std::move(partitions)});
    co_return true;
  }
  std::vector<Written> written;
  int asked = 0;
  bool held = false;
};

class Ids final : public ProducerIdSource {
 public:
  Task<std::expected<ProducerId, ErrorCode>> next() override {
    if (refuses) co_return std::unexpected(ErrorCode::kCoordinatorLoadInProgress);
    co_return ProducerId(next_id++);
  }
  std::int64_t next_id = 1000;
  bool refuses = false;
};

struct Producer {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  friend bool operator==(const Producer&, const Producer&) = default;
};

class TransactionTest : public ::testing::Test {
 protected:
  TransactionTest() { start(); }
  ~TransactionTest() override { stop(); }
  void start() {
    auto scope = shards.enter(0);
    coordinator = std::make_unique<TransactionCoordinator>(
        TransactionCoordinator::Parts{.shard = shards.at(0),
                                      .writer = writer,
                                      .markers = markers,
                                      .producer_ids = ids,
                                      .clock = clock,
                                      .cluster_version = [this] { return cluster_version; }},
        config);
    coordinator->elected(0, LeaderEpoch(++epoch));
    shards.run_until_idle();
  }
  void stop() {
    shards.run(0, [this] { return coordinator->stop(); });
    auto scope = shards.enter(0);
    coordinator.reset();
  }
  // Another node takes over, with what is written.
  void move() {
    stop();
    start();
  }

  std::pair<ErrorCode, Producer> init(const std::string& id, std::optional<Producer> known = std::nullopt,
                                      std::int32_t timeout_ms = 60'000) {
    protocol::InitProducerIdRequest request;
    request.transactional_id = Text(id);
    request.transaction_timeout_ms = timeout_ms;
    if (known) {
      request.producer_id = known->id;
      request.producer_epoch = known->epoch;
    }
    const auto answer = shards.run(0, [&] { return coordinator->init_producer(0, request); });
    return {static_cast<ErrorCode>(answer.error_code), {answer.producer_id, answer.producer_epoch}};
  }
  Producer start_producer(const std::string& id) {
    const auto [error, producer] = init(id);
    EXPECT_EQ(error, ErrorCode::kNone);
    return producer;
  }
  ErrorCode add(const std::string& id, Producer producer, std::int32_t partition = 0, std::int16_t version = kRaised,
                bool verify = false) {
    TransactionToAdd request;
    request.transactional_id = Text(id);
    request.producer_id = producer.id;
    request.producer_epoch = producer.epoch;
    request.verify_only = verify;
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    topic.partitions = {partition};
    const auto answer = shards.run(0, [&] { return coordinator->add_partitions(0, version, request); });
    return static_cast<ErrorCode>(answer.topic_results.at(0).results_by_partition.at(0).partition_error_code);
  }
  std::pair<ErrorCode, Producer> end(const std::string& id, Producer producer, bool commit,
                                     std::int16_t version = kRaised) {
    protocol::EndTxnRequest request;
    request.transactional_id = Text(id);
    request.producer_id = producer.id;
    request.producer_epoch = producer.epoch;
    request.committed = commit;
    const auto answer = shards.run(0, [&] { return coordinator->end(0, version, request); });
    return {static_cast<ErrorCode>(answer.error_code), {answer.producer_id, answer.producer_epoch}};
  }
  std::string state(const std::string& id) {
    return shards.run(0, [&] { return coordinator->describe(0, id); }).transaction_state.str();
  }
  void settle() { shards.run_until_idle(); }
  void advance(runtime::Duration by) { shards.advance(by); }

  runtime::MemoryShards shards{1};
  runtime::SettledClock clock{shards.clock()};
  TransactionConfig config;
  MemoryPartition writer;
  Markers markers;
  Ids ids;
  std::int16_t cluster_version = 2;
  std::int32_t epoch = 0;
  std::unique_ptr<TransactionCoordinator> coordinator;
};

TEST_F(TransactionTest, EachEndRaisesTheEpoch) {
  Producer producer = start_producer("a");
  EXPECT_EQ(producer, (Producer{1000, 0}));
  for (std::int16_t i = 1; i < 4; ++i) {
    ASSERT_EQ(add("a", producer), ErrorCode::kNone);
    const auto [error, next] = end("a", producer, true);
    ASSERT_EQ(error, ErrorCode::kNone);
    EXPECT_EQ(next, (Producer{1000, i}));
    settle();
    EXPECT_EQ(state("a"), "CompleteCommit");
    ASSERT_EQ(markers.written.size(), static_cast<std::size_t>(i));
    EXPECT_EQ(markers.written.back().end.producer_epoch, i);
    EXPECT_TRUE(markers.written.back().end.committed);
    EXPECT_EQ(markers.written.back().end.version, 2);
    EXPECT_EQ(markers.written.back().partitions, (std::vector<TopicPartition>{{"orders", 0}}));
    producer = next;
  }
}

TEST_F(TransactionTest, ALateOrRepeatedEndDoesNotTouchTheNextTransaction) {
  const Producer first = start_producer("a");
  ASSERT_EQ(add("a", first), ErrorCode::kNone);
  const Producer second = end("a", first, true).second;
  settle();
  // Again, before the next one: the same answer, and nothing is written.
  const Offset written = writer.log_end(0);
  EXPECT_EQ(end("a", first, true), (std::pair{ErrorCode::kNone, second}));
  EXPECT_EQ(end("a", first, false).first, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(writer.log_end(0), written);
  // And when the next one is open, by whatever way it comes.
  ASSERT_EQ(add("a", second, 1), ErrorCode::kNone);
  for (const bool commit : {true, false}) EXPECT_EQ(end("a", first, commit).first, ErrorCode::kProducerFenced);
  EXPECT_EQ(state("a"), "Ongoing");
  move();
  for (const bool commit : {true, false}) EXPECT_EQ(end("a", first, commit).first, ErrorCode::kProducerFenced);
  EXPECT_EQ(state("a"), "Ongoing");
  EXPECT_EQ(markers.written.size(), 1U);
  EXPECT_EQ(end("a", second, false).first, ErrorCode::kNone);
}

TEST_F(TransactionTest, OlderClientsKeepTheirEpoch) {
  const Producer producer = start_producer("a");
  EXPECT_EQ(end("a", producer, true, kKept).first, ErrorCode::kInvalidTxnState);
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(add("a", producer, i, kKept), ErrorCode::kNone);
    EXPECT_EQ(end("a", producer, i % 2 == 0, kKept), (std::pair{ErrorCode::kNone, Producer{}}));
    settle();
    EXPECT_EQ(markers.written.back().end.producer_epoch, producer.epoch);
    EXPECT_EQ(markers.written.back().end.version, 0);
    EXPECT_EQ(end("a", producer, i % 2 == 0, kKept).first, ErrorCode::kNone);
    EXPECT_EQ(end("a", producer, i % 2 != 0, kKept).first, ErrorCode::kInvalidTxnState);
  }
}

TEST_F(TransactionTest, ACoordinatorThatCannotReplicateConfirmsNoEndOfAnOlderClient) {
  for (const bool commit : {true, false}) {
    const Producer producer = start_producer("a");
    ASSERT_EQ(add("a", producer, 0, kKept), ErrorCode::kNone);
    ASSERT_EQ(end("a", producer, commit, kKept).first, ErrorCode::kNone);
    settle();
    const std::size_t marker_count = markers.written.size();
    writer.hold_commits(true);
    EXPECT_EQ(end("a", producer, commit, kKept).first, ErrorCode::kCoordinatorNotAvailable);
    writer.hold_commits(false);
    EXPECT_EQ(end("a", producer, commit, kKept).first, ErrorCode::kNone);
    move();
    EXPECT_EQ(state("a"), commit ? "CompleteCommit" : "CompleteAbort");
    EXPECT_EQ(markers.written.size(), marker_count);
  }
}

TEST_F(TransactionTest, ANewProducerShutsTheOldOneOut) {
  const Producer old = start_producer("a");
  ASSERT_EQ(add("a", old), ErrorCode::kNone);
  markers.held = true;
  EXPECT_EQ(init("a").first, ErrorCode::kConcurrentTransactions);
  settle();
  EXPECT_EQ(state("a"), "PrepareAbort");
  EXPECT_EQ(init("a").first, ErrorCode::kConcurrentTransactions);
  markers.held = false;
  advance(seconds(1));
  EXPECT_FALSE(markers.written.at(0).end.committed);
  EXPECT_EQ(markers.written.at(0).end.producer_epoch, 1);
  const auto [error, fresh] = init("a");
  EXPECT_EQ(error, ErrorCode::kNone);
  EXPECT_EQ(fresh, (Producer{old.id, 2}));
  EXPECT_EQ(add("a", old), ErrorCode::kProducerFenced);
  EXPECT_EQ(end("a", old, true).first, ErrorCode::kProducerFenced);
  EXPECT_EQ(init("a", old).first, ErrorCode::kProducerFenced);
  EXPECT_EQ(add("a", fresh), ErrorCode::kNone);
}

TEST_F(TransactionTest, WhatIsDecidedIsCarriedOutByWhoeverCoordinates) {
  const Producer producer = start_producer("a");
  ASSERT_EQ(add("a", producer, 0), ErrorCode::kNone);
  ASSERT_EQ(add("a", producer, 3), ErrorCode::kNone);
  markers.held = true;
  ASSERT_EQ(end("a", producer, true).first, ErrorCode::kNone);
  settle();
  EXPECT_EQ(add("a", {producer.id, 1}), ErrorCode::kConcurrentTransactions);
  move();
  EXPECT_EQ(state("a"), "PrepareCommit");
  move();
  markers.held = false;
  advance(seconds(1));
  EXPECT_EQ(state("a"), "CompleteCommit");
  ASSERT_EQ(markers.written.size(), 1U);
  EXPECT_EQ(markers.written[0].end.coordinator_epoch, 3);
  EXPECT_EQ(markers.written[0].partitions.size(), 2U);
}

TEST_F(TransactionTest, NothingIsToldToPartitionsBeforeItIsCommitted) {
  const Producer producer = start_producer("a");
  ASSERT_EQ(add("a", producer), ErrorCode::kNone);
  writer.hold_commits(true);
  protocol::EndTxnRequest request;
  request.transactional_id = Text("a");
  request.producer_id = producer.id;
  request.producer_epoch = producer.epoch;
  request.committed = true;
  {
    auto scope = shards.enter(0);
    runtime::spawn([](TransactionCoordinator* at, const protocol::EndTxnRequest* what) -> Task<void> {
      (void)co_await at->end(0, kRaised, *what);
    }(coordinator.get(), &request));
  }
  advance(seconds(100));  // its client has given up
  EXPECT_EQ(markers.asked, 0);
  writer.hold_commits(false);
  settle();
  EXPECT_EQ(markers.written.size(), 1U);
  EXPECT_EQ(state("a"), "CompleteCommit");
}

TEST_F(TransactionTest, ADecisionThatCouldNotBeWrittenIsNone) {
  const Producer producer = start_producer("a");
  ASSERT_EQ(add("a", producer), ErrorCode::kNone);
  writer.fail_append(Errc::kNotEnoughReplicas);
  EXPECT_EQ(end("a", producer, true).first, ErrorCode::kCoordinatorNotAvailable);
  settle();
  EXPECT_EQ(markers.asked, 0);
  EXPECT_EQ(state("a"), "Ongoing");
  EXPECT_EQ(end("a", producer, false).first, ErrorCode::kNone);
}

TEST_F(TransactionTest, TimeOutsAbort) {
  const auto [error, producer] = init("slow", std::nullopt, 20'000);
  ASSERT_EQ(error, ErrorCode::kNone);
  ASSERT_EQ(add("slow", producer), ErrorCode::kNone);
  advance(seconds(19));
  EXPECT_EQ(state("slow"), "Ongoing");
  EXPECT_EQ(coordinator->open_transactions().at(0).count, 1U);
  advance(seconds(12));
  EXPECT_EQ(state("slow"), "CompleteAbort");
  EXPECT_EQ(coordinator->open_transactions().at(0).count, 0U);
  ASSERT_EQ(markers.written.size(), 1U);
  EXPECT_FALSE(markers.written[0].end.committed);
  EXPECT_EQ(end("slow", producer, true).first, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(add("slow", producer), ErrorCode::kProducerFenced);
  EXPECT_EQ(init("slow", std::nullopt, 900'001).first, ErrorCode::kInvalidTransactionTimeout);
  EXPECT_EQ(init("slow", std::nullopt, 0).first, ErrorCode::kInvalidTransactionTimeout);
}

TEST_F(TransactionTest, TimesOutWhenElectionsAreMoreFrequentThanTheCheck) {
  const auto [error, producer] = init("slow", std::nullopt, 20'000);
  ASSERT_EQ(error, ErrorCode::kNone);
  ASSERT_EQ(add("slow", producer), ErrorCode::kNone);
  for (int i = 0; i < 6; ++i) {
    move();
    advance(seconds(5));
  }
  EXPECT_EQ(state("slow"), "CompleteAbort");
}

TEST_F(TransactionTest, IdleIdsAreForgotten) {
  start_producer("idle");
  const Producer open = start_producer("open");
  (void)open;
  advance(std::chrono::hours(24 * 7 + 2));
  EXPECT_EQ(state("idle"), "");
  move();
  EXPECT_EQ(state("idle"), "");
  EXPECT_GT(start_producer("idle").id, 1001) << "a new producer id: nobody knows what the old one did";
}

TEST_F(TransactionTest, ProducersThatGoOnAfterAnError) {
  const Producer producer = start_producer("a");
  const auto raised = init("a", producer);
  EXPECT_EQ(raised, (std::pair{ErrorCode::kNone, Producer{producer.id, 1}}));
  EXPECT_EQ(init("a", producer), raised) << "it did not hear the answer";
  EXPECT_EQ(init("a", Producer{producer.id + 5, 0}).first, ErrorCode::kProducerFenced);
  EXPECT_EQ(init("a").second, (Producer{producer.id, 2}));
  EXPECT_EQ(init("a", raised.second).first, ErrorCode::kProducerFenced);
}

TEST_F(TransactionTest, AnAbortMayComeWithoutATransaction) {
  const Producer producer = start_producer("a");
  EXPECT_EQ(end("a", producer, true).first, ErrorCode::kInvalidTxnState);
  const auto [error, next] = end("a", producer, false);
  EXPECT_EQ(error, ErrorCode::kNone);
  EXPECT_EQ(next.epoch, 1);
  settle();
  EXPECT_EQ(state("a"), "CompleteAbort");
  EXPECT_EQ(markers.asked, 0);
  EXPECT_EQ(end("a", next, false).second.epoch, 2);
}

TEST_F(TransactionTest, VerifiesWhatOthersAskAbout) {
  const Producer producer = start_producer("a");
  constexpr bool kVerify = true;
  EXPECT_EQ(add("nobody", producer, 0, kRaised, kVerify), ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(add("a", producer, 0, kRaised, kVerify), ErrorCode::kTransactionAbortable);
  ASSERT_EQ(add("a", producer, 0, kKept), ErrorCode::kNone);
  EXPECT_EQ(add("a", producer, 0, kRaised, kVerify), ErrorCode::kNone);
  EXPECT_EQ(add("a", producer, 1, kRaised, kVerify), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(add("a", {producer.id, 4}, 0, kRaised, kVerify), ErrorCode::kProducerFenced);
  EXPECT_EQ(add("", producer), ErrorCode::kInvalidRequest);
}

// Epochs are used up one transaction at a time.
TEST_F(TransactionTest, ANewProducerIdWhenTheEpochsAreUsedUp) {
  start_producer("a");
  stop();
  Transaction known{.producer_id = ProducerId(1000),
                    .epoch = kLastClientEpoch,
                    .timeout_ms = 60'000,
                    .status = TransactionStatus::kCompleteCommit,
                    .started_ms = 1,
                    .updated_ms = clock.wall_ms(),
                    .client_version = 2};
  known.partitions.clear();
  {
    auto scope = shards.enter(0);
    const auto record = transaction_record("a", known, 2);
    records::BatchBuilder builder({});
    builder.append(1, Bytes(record.key), Bytes(*record.value));
    const Slice batch = builder.build();
    writer.set_log(0, {batch.bytes().begin(), batch.bytes().end()});
  }
  start();
  const Producer last{1000, kLastClientEpoch};
  ASSERT_EQ(add("a", last), ErrorCode::kNone);
  const auto [error, next] = end("a", last, true);
  EXPECT_EQ(error, ErrorCode::kNone);
  EXPECT_EQ(next, (Producer{1001, 0}));
  settle();
  EXPECT_EQ(markers.written.at(0).end.producer_id, ProducerId(1000));
  EXPECT_EQ(markers.written.at(0).end.producer_epoch, std::numeric_limits<std::int16_t>::max());
  EXPECT_EQ(end("a", last, true), (std::pair{ErrorCode::kNone, next})) << "it did not hear the answer";
  ASSERT_EQ(add("a", next), ErrorCode::kNone);
  EXPECT_EQ(end("a", last, true).first, ErrorCode::kInvalidProducerIdMapping);
}

TEST_F(TransactionTest, ADecisionSurvivesATimeoutAndTheRejectionOfALaterWrite) {
  const Producer producer = start_producer("a");
  const Producer other = start_producer("b");
  ASSERT_EQ(add("a", producer), ErrorCode::kNone);
  writer.hold_commits(true);
  EXPECT_NE(end("a", producer, true).first, ErrorCode::kNone);
  // The wait for the decision times out again and joins this write, which is then rejected.
  writer.hold_appends(true);
  writer.fail_append(Errc::kNoSpace);
  EXPECT_NE(add("b", other), ErrorCode::kNone);
  writer.hold_appends(false);
  settle();
  EXPECT_EQ(markers.asked, 0) << "the decision is not committed yet";
  writer.hold_commits(false);
  settle();
  EXPECT_EQ(state("a"), "CompleteCommit");
  EXPECT_EQ(markers.written.size(), 1U);
}

TEST_F(TransactionTest, ACompletionThatTimesOutAndIsThenRejectedIsWrittenAgain) {
  const Producer producer = start_producer("a");
  ASSERT_EQ(add("a", producer), ErrorCode::kNone);
  markers.held = true;
  ASSERT_EQ(end("a", producer, true).first, ErrorCode::kNone);
  writer.hold_appends(true);
  writer.fail_append(Errc::kNoSpace);
  markers.held = false;
  advance(std::chrono::milliseconds(config.commit_timeout_ms) + seconds(1));
  writer.hold_appends(false);
  advance(seconds(1));
  EXPECT_EQ(state("a"), "CompleteCommit");
  EXPECT_EQ(markers.written.size(), 1U);
}

TEST_F(TransactionTest, Lists) {
  const Producer a = start_producer("a");
  start_producer("b");
  ASSERT_EQ(add("a", a), ErrorCode::kNone);
  protocol::ListTransactionsRequest request;
  const auto count = [&] {
    const auto any = [](std::string_view) { return true; };
    return shards.run(0, [&] { return coordinator->list(request, any); }).transaction_states.size();
  };
  EXPECT_EQ(count(), 2U);
  request.state_filters = {Text("Ongoing")};
  EXPECT_EQ(count(), 1U);
  request.state_filters = {Text("Nonsense")};
  EXPECT_EQ(count(), 0U);
  request.state_filters.clear();
  request.producer_id_filters = {a.id, 5};
  EXPECT_EQ(count(), 1U);
  request.duration_filter = 1000;
  EXPECT_EQ(count(), 0U);
  advance(seconds(2));
  EXPECT_EQ(count(), 1U);
}

}  // namespace
}  // namespace dohle::coordinator
