#include "shard/sender_connections.h"

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

TEST(SenderConnections, OnlyTheSendersOwnNewerConnectionReplacesOne) {
  SenderConnections senders;
  EXPECT_FALSE(senders.begin_wait(1, 10));
  EXPECT_FALSE(senders.begin_wait(2, 20));
  EXPECT_FALSE(senders.begin_wait(1, 10));
  EXPECT_FALSE(senders.begin_wait(1, 11));
  EXPECT_TRUE(senders.begin_wait(1, 10));
  EXPECT_TRUE(senders.begin_wait(1, 10));
  EXPECT_FALSE(senders.begin_wait(1, 11));
}

TEST(SenderConnections, APoolIsAcceptedUntilTheNextNewConnection) {
  SenderConnections senders;
  EXPECT_FALSE(senders.begin_wait(1, 12));
  EXPECT_TRUE(senders.begin_wait(1, 10));
  senders.end_wait(1, 10, false);
  EXPECT_TRUE(senders.begin_wait(1, 11));
  senders.end_wait(1, 11, true);
  EXPECT_FALSE(senders.begin_wait(1, 10));
  EXPECT_FALSE(senders.begin_wait(1, 12));
  EXPECT_FALSE(senders.begin_wait(1, 11));
  EXPECT_FALSE(senders.begin_wait(1, 13));
  EXPECT_TRUE(senders.begin_wait(1, 12));
}

TEST(SenderConnections, ARequestDoesNotOvertakeOneThatWaits) {
  SenderConnections senders;
  EXPECT_FALSE(senders.begin_wait(1, 11));
  EXPECT_TRUE(senders.begin_wait(1, 10));
  EXPECT_TRUE(senders.begin_wait(1, 10));
  senders.end_wait(1, 10, true);
  EXPECT_TRUE(senders.begin_wait(1, 10));
  senders.end_wait(1, 10, true);
  senders.end_wait(1, 10, true);
  EXPECT_FALSE(senders.begin_wait(1, 10));
}

TEST(SenderConnections, AfterAnAbortWithoutARequestEveryConnectionWaitsUntilOneStaysOpen) {
  SenderConnections senders;
  senders.end_transaction(1, true);
  EXPECT_FALSE(senders.begin_wait(1, 10));
  senders.end_transaction(1, false);
  EXPECT_FALSE(senders.begin_wait(1, 10));
  senders.end_transaction(1, true);

  senders.end_transaction(1, false);
  EXPECT_TRUE(senders.begin_wait(1, 10));
  senders.end_wait(1, 10, false);
  EXPECT_TRUE(senders.begin_wait(1, 12));
  senders.end_wait(1, 12, true);
  EXPECT_FALSE(senders.begin_wait(1, 12));
  EXPECT_TRUE(senders.begin_wait(1, 11));
}

TEST(SenderConnections, IdleSendersAreForgottenAndActiveOnesKept) {
  constexpr SenderConnections::Sender kIdle = 0;
  constexpr SenderConnections::Sender kActive = 1;
  SenderConnections senders;
  EXPECT_FALSE(senders.begin_wait(kIdle, 10));
  EXPECT_FALSE(senders.begin_wait(kActive, 10));
  SenderConnections::Sender other = 2;
  for (int generation = 0; generation < 3; ++generation) {
    for (std::size_t i = 1; i < SenderConnections::kSendersPerGeneration; ++i) {
      ASSERT_FALSE(senders.begin_wait(other++, 10));
    }
    EXPECT_TRUE(senders.begin_wait(kActive, 9));
  }
  EXPECT_FALSE(senders.begin_wait(kIdle, 9));
}

}  // namespace
}  // namespace dohle::broker
