#include "directories/checkpoint_ledger.h"

#include <gtest/gtest.h>

#include <array>

namespace dohle::storage {
namespace {

class Ledger : public ::testing::Test {
 protected:
  static constexpr std::size_t kStarts = 1;
  Ledger() { ledger.load(kStarts, {{first, Offset(50)}, {second, Offset(7)}}, false); }

  const TopicPartition first{"t", 0};
  const TopicPartition second{"t", 1};
  const OffsetMap without_first{{second, Offset(7)}};
  CheckpointLedger ledger;
};

TEST_F(Ledger, WritesNothingWhileEntriesAreWithinTheirLimits) {
  EXPECT_FALSE(ledger.lower({"new", 0}, {}));
  EXPECT_FALSE(ledger.lower(first, {.log_start = Offset(50)}));
  EXPECT_EQ(ledger.begin_write(kStarts, std::nullopt), nullptr);
  EXPECT_EQ(ledger.initial(first).log_start, Offset(50));
}

TEST_F(Ledger, ARaisedLogStartSurvivesOlderCollectedOffsetsButNotItsLog) {
  ledger.begin_collecting();
  ledger.raise_log_start(first, Offset(60));
  ledger.raise_log_start(second, Offset(9));
  ASSERT_NE(ledger.begin_write(kStarts, std::nullopt), nullptr);
  ledger.end_write(kStarts, true);
  EXPECT_TRUE(ledger.lower(second, {}));
  const auto written = ledger.begin_write(kStarts, OffsetMap{{first, Offset(50)}, {second, Offset(7)}});
  ASSERT_NE(written, nullptr);
  EXPECT_EQ(*written, (OffsetMap{{first, Offset(60)}}));
}

TEST_F(Ledger, OneWriteServesAllLimits) {
  EXPECT_TRUE(ledger.lower(first, {}));
  EXPECT_TRUE(ledger.lower(second, {.log_start = Offset(3)}));
  EXPECT_EQ(ledger.initial(first).log_start, Offset(0));
  EXPECT_EQ(*ledger.begin_write(kStarts, std::nullopt), (OffsetMap{{second, Offset(3)}}));
  EXPECT_TRUE(ledger.lower(first, {})) << "the write has not completed";
  ledger.end_write(kStarts, true);
  EXPECT_EQ(ledger.begin_write(kStarts, std::nullopt), nullptr);
}

TEST_F(Ledger, OffsetsCollectedEarlierDoNotUndoALimit) {
  ledger.begin_collecting();
  const OffsetMap collected{{first, Offset(60)}, {second, Offset(7)}};
  EXPECT_TRUE(ledger.lower(first, {}));
  EXPECT_EQ(*ledger.begin_write(kStarts, collected), without_first);
  ledger.end_write(kStarts, true);
  ledger.begin_collecting();
  EXPECT_EQ(*ledger.begin_write(kStarts, collected), collected) << "now they are the new log's";
}

TEST_F(Ledger, UnopenedLogKeepsItsEntriesUntilItsNameIsReused) {
  const std::array unopened{first};
  EXPECT_EQ(ledger.begin_write(kStarts, without_first, unopened), nullptr);
  EXPECT_TRUE(ledger.lower(first, {}));
  ledger.begin_collecting();
  EXPECT_EQ(*ledger.begin_write(kStarts, without_first, unopened), without_first);
}

TEST_F(Ledger, EntriesOfAFailedWriteCountAsWritten) {
  const TopicPartition third{"t", 2};
  EXPECT_TRUE(ledger.lower(first, {}));
  ASSERT_NE(ledger.begin_write(kStarts, OffsetMap{{second, Offset(7)}, {third, Offset(9)}}), nullptr);
  ledger.end_write(kStarts, false);
  EXPECT_TRUE(ledger.lower(third, {}));
  EXPECT_EQ(*ledger.begin_write(kStarts, std::nullopt), without_first);
}

}  // namespace
}  // namespace dohle::storage
