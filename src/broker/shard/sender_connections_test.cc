#include "shard/sender_connections.h"

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

TEST(SenderConnections, OnlyTheSendersOwnNewerConnectionReplacesOne) {
  SenderConnections senders;
  EXPECT_FALSE(senders.is_replaced(1, 10));
  EXPECT_FALSE(senders.is_replaced(2, 20));
  EXPECT_FALSE(senders.is_replaced(1, 10));
  EXPECT_FALSE(senders.is_replaced(1, 11));
  EXPECT_TRUE(senders.is_replaced(1, 10));
  EXPECT_TRUE(senders.is_replaced(1, 10));
  EXPECT_FALSE(senders.is_replaced(1, 11));
}

TEST(SenderConnections, APoolIsAcceptedUntilTheNextNewConnection) {
  SenderConnections senders;
  EXPECT_FALSE(senders.is_replaced(1, 12));
  senders.note_pool(1);
  EXPECT_FALSE(senders.is_replaced(1, 10));
  EXPECT_FALSE(senders.is_replaced(1, 12));
  EXPECT_FALSE(senders.is_replaced(1, 11));
  EXPECT_FALSE(senders.is_replaced(1, 13));
  EXPECT_TRUE(senders.is_replaced(1, 12));
}

TEST(SenderConnections, IdleSendersAreForgottenAndActiveOnesKept) {
  constexpr SenderConnections::Sender kIdle = 0;
  constexpr SenderConnections::Sender kActive = 1;
  SenderConnections senders;
  EXPECT_FALSE(senders.is_replaced(kIdle, 10));
  EXPECT_FALSE(senders.is_replaced(kActive, 10));
  SenderConnections::Sender other = 2;
  for (int generation = 0; generation < 3; ++generation) {
    for (std::size_t i = 1; i < SenderConnections::kSendersPerGeneration; ++i) {
      ASSERT_FALSE(senders.is_replaced(other++, 10));
    }
    EXPECT_TRUE(senders.is_replaced(kActive, 9));
  }
  EXPECT_FALSE(senders.is_replaced(kIdle, 9));
}

}  // namespace
}  // namespace dohle::broker
