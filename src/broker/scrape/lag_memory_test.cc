#include "scrape/lag_memory.h"

#include <limits>

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

const TopicIdPartition kPartition{TopicId(Uuid{1, 2}), 0};
const TopicIdPartition kOther{TopicId(Uuid{1, 2}), 1};

TEST(LagMemory, KeepsWhatIsAskedFor) {
  LagMemory memory;
  memory.begin();
  memory.remember(kPartition, Offset(5), 50);
  memory.remember(kPartition, Offset(9), 90);
  memory.begin();
  EXPECT_EQ(memory.timestamp(kPartition, Offset(5)), 50);
  EXPECT_EQ(memory.timestamp(kOther, Offset(5)), std::nullopt);
  memory.begin();
  EXPECT_EQ(memory.timestamp(kPartition, Offset(5)), 50);
  EXPECT_EQ(memory.timestamp(kPartition, Offset(9)), std::nullopt);
}

TEST(LagMemory, KnowsTheLastOneBefore) {
  LagMemory memory;
  memory.begin();
  memory.remember(kPartition, Offset(5), 50);
  memory.remember(kPartition, Offset(9), 90);
  memory.begin();
  memory.remember(kPartition, Offset(7), 70);
  memory.remember(kOther, Offset(1), 10);
  EXPECT_EQ(memory.timestamp_before(kPartition, Offset(5)), std::nullopt);
  EXPECT_EQ(memory.timestamp_before(kPartition, Offset(8)), 70);
  EXPECT_EQ(memory.timestamp_before(kPartition, Offset(100)), 90);
  EXPECT_EQ(memory.timestamp_before(kOther, Offset(1)), std::nullopt);
}

TEST(LagMemory, TellsWhenNothingWillBeLeft) {
  LagMemory memory;
  const auto look = [&](std::int64_t lag, double now_s) {
    memory.begin();
    return memory.seconds_to_drain("g", lag, now_s);
  };
  EXPECT_EQ(look(1000, 0), std::nullopt);
  EXPECT_EQ(look(900, 5), std::nullopt);
  EXPECT_EQ(look(800, 10), 40);   // 20 a second
  EXPECT_EQ(look(700, 60), 140);  // 5 a second
  // From here on the pace is that of the last minute or two.
  EXPECT_EQ(look(700, 120), 280);
  EXPECT_EQ(look(700, 180), std::numeric_limits<double>::infinity());
  EXPECT_EQ(look(900, 181), std::numeric_limits<double>::infinity());
  EXPECT_EQ(look(0, 182), 0);
  EXPECT_EQ(memory.seconds_to_drain("another", 0, 0), 0);
}

}  // namespace
}  // namespace dohle::broker
