#include "producer/transaction_manager.h"

#include <gtest/gtest.h>

namespace dohle::client {
namespace {

using protocol::ErrorCode;
using State = TransactionManager::State;
using Request = TransactionManager::Request;
using Next = TransactionManager::Next;

KafkaError error(ErrorCode code) { return {code, "why"}; }

class TransactionManagerTest : public testing::Test {
 protected:
  // Ready for transactions, in a cluster of this transaction.version.
  void initialize(std::int16_t version) {
    ASSERT_TRUE(manager_.start_initializing());
    manager_.learn_version(version);
    manager_.initialized({ProducerId(7), 3});
  }
  void begin(std::int16_t version) {
    initialize(version);
    ASSERT_TRUE(manager_.begin());
  }

  TransactionManager manager_{"id"};
};

TEST_F(TransactionManagerTest, RefusesWhatMakesNoSense) {
  const auto refuses = [](const Answer<>& answer) {
    return !answer && answer.error().code == ErrorCode::kInvalidRequest && !answer.error().is_fatal;
  };
  EXPECT_TRUE(refuses(manager_.begin()));
  EXPECT_TRUE(refuses(manager_.check_open()));
  initialize(2);
  EXPECT_TRUE(refuses(manager_.start_initializing()));
  EXPECT_TRUE(refuses(manager_.start_ending(true)));
  EXPECT_TRUE(refuses(manager_.check_open()));
  ASSERT_TRUE(manager_.begin());
  EXPECT_TRUE(refuses(manager_.begin()));
  ASSERT_TRUE(manager_.start_ending(true));
  EXPECT_TRUE(refuses(manager_.start_ending(false)));  // the commit may have been carried out
  EXPECT_TRUE(refuses(manager_.check_open()));
  EXPECT_TRUE(refuses(manager_.begin()));
  EXPECT_TRUE(manager_.start_ending(true));  // the same again goes on
  manager_.ended(std::nullopt);
  EXPECT_TRUE(manager_.begin());
}

TEST_F(TransactionManagerTest, AddsPartitionsOneByOneBeforeVersion2) {
  begin(1);
  manager_.add({"t", 1});
  EXPECT_FALSE(manager_.is_added({"t", 1}));
  EXPECT_FALSE(manager_.is_started());
  EXPECT_EQ(manager_.not_added(), (std::vector<TopicPartition>{{"t", 1}}));
  manager_.added({{"t", 1}});
  manager_.add({"t", 1});
  EXPECT_TRUE(manager_.is_added({"t", 1}));
  EXPECT_TRUE(manager_.is_started());
  EXPECT_TRUE(manager_.not_added().empty());
}

TEST_F(TransactionManagerTest, AddsPartitionsByWritingFromVersion2On) {
  begin(2);
  EXPECT_FALSE(manager_.is_started());
  manager_.add({"t", 1});
  EXPECT_TRUE(manager_.is_added({"t", 1}));
  EXPECT_TRUE(manager_.is_started());
}

TEST_F(TransactionManagerTest, TakesTheEpochThatTheEndGives) {
  begin(2);
  ASSERT_TRUE(manager_.start_ending(true));
  manager_.ended(TransactionManager::Identity{ProducerId(7), 4});
  EXPECT_EQ(manager_.state(), State::kReady);
  EXPECT_EQ(manager_.identity(), (TransactionManager::Identity{ProducerId(7), 4}));
}

// An upgrade while the producer runs: the old epoch is none that a transaction of the new kind can begin with.
TEST_F(TransactionManagerTest, NeedsANewEpochWhenTheClusterTurnsToVersion2) {
  begin(1);
  ASSERT_TRUE(manager_.start_ending(true));
  manager_.learn_version(2);
  manager_.ended(std::nullopt);
  EXPECT_TRUE(manager_.needs_new_epoch());
  EXPECT_EQ(manager_.state(), State::kCommitting);
  manager_.initialized({ProducerId(7), 4});
  EXPECT_EQ(manager_.state(), State::kReady);
}

TEST_F(TransactionManagerTest, ALostRecordAsksForAnAbort) {
  for (const std::int16_t version : {1, 2}) {
    manager_ = TransactionManager("id");
    begin(version);
    manager_.lose_record(error(ErrorCode::kMessageTooLarge));
    EXPECT_EQ(manager_.state(), State::kAbortableError);
    const auto committed = manager_.start_ending(true);
    ASSERT_FALSE(committed);
    EXPECT_EQ(committed.error().code, ErrorCode::kMessageTooLarge);
    EXPECT_FALSE(committed.error().is_fatal);
    EXPECT_FALSE(manager_.check_open());
    ASSERT_TRUE(manager_.start_ending(false));
    EXPECT_EQ(manager_.needs_new_epoch(), version == 1);
  }
}

TEST_F(TransactionManagerTest, ARecordLostOutsideATransactionChangesNothing) {
  initialize(2);
  manager_.lose_record(error(ErrorCode::kMessageTooLarge));
  EXPECT_EQ(manager_.state(), State::kReady);
}

// The classes of Kafka's producer: what it repeats, what an abort mends, and what ends it.
TEST_F(TransactionManagerTest, ClassesErrorsAsKafkaDoes) {
  struct Case {
    Request request;
    ErrorCode code;
    std::optional<Next> next;
    State state;
  };
  constexpr State kOpen = State::kInTransaction;
  const Case cases[] = {
      {Request::kEndTransaction, ErrorCode::kNotCoordinator, Next::kFindCoordinator, kOpen},
      {Request::kEndTransaction, ErrorCode::kCoordinatorLoadInProgress, Next::kAgain, kOpen},
      {Request::kAddPartitions, ErrorCode::kConcurrentTransactions, Next::kAgainSoon, kOpen},
      {Request::kCommitOffsets, ErrorCode::kUnstableOffsetCommit, Next::kAgain, kOpen},
      {Request::kAddPartitions, ErrorCode::kTopicAuthorizationFailed, {}, State::kAbortableError},
      {Request::kAddOffsets, ErrorCode::kGroupAuthorizationFailed, {}, State::kAbortableError},
      {Request::kCommitOffsets, ErrorCode::kIllegalGeneration, {}, State::kAbortableError},
      {Request::kCommitOffsets, ErrorCode::kStaleMemberEpoch, {}, State::kAbortableError},
      {Request::kCommitOffsets, ErrorCode::kFencedInstanceId, {}, State::kAbortableError},
      {Request::kEndTransaction, ErrorCode::kTransactionAbortable, {}, State::kAbortableError},
      {Request::kEndTransaction, ErrorCode::kInvalidProducerEpoch, {}, State::kFatalError},
      {Request::kEndTransaction, ErrorCode::kInvalidTxnState, {}, State::kFatalError},
      {Request::kAddPartitions, ErrorCode::kInvalidProducerIdMapping, {}, State::kFatalError},
      {Request::kAddOffsets, ErrorCode::kTransactionalIdAuthorizationFailed, {}, State::kFatalError},
      {Request::kCommitOffsets, ErrorCode::kUnsupportedVersion, {}, State::kFatalError},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(protocol::name(one.code));
    manager_ = TransactionManager("id");
    begin(2);
    const auto next = manager_.take(one.request, error(one.code));
    EXPECT_EQ(next.has_value(), one.next.has_value());
    if (next && one.next) EXPECT_EQ(*next, *one.next);
    EXPECT_EQ(manager_.state(), one.state);
    if (!next) EXPECT_EQ(next.error().is_fatal, one.state == State::kFatalError);
  }
}

TEST_F(TransactionManagerTest, FencedIsTheEnd) {
  begin(2);
  const auto next = manager_.take(Request::kEndTransaction, error(ErrorCode::kInvalidProducerEpoch));
  ASSERT_FALSE(next);
  EXPECT_EQ(next.error().code, ErrorCode::kProducerFenced);
  for (const auto& answer : {manager_.begin(), manager_.start_ending(false), manager_.start_initializing()}) {
    ASSERT_FALSE(answer);
    EXPECT_TRUE(answer.error().is_fatal);
  }
}

TEST_F(TransactionManagerTest, AnIdThatIsNotAllowedYetMayBeTriedAgain) {
  ASSERT_TRUE(manager_.start_initializing());
  const auto next = manager_.take(Request::kInitProducerId, error(ErrorCode::kTransactionalIdAuthorizationFailed));
  ASSERT_FALSE(next);
  EXPECT_FALSE(next.error().is_fatal);
  EXPECT_TRUE(manager_.start_initializing());
}

}  // namespace
}  // namespace dohle::client
