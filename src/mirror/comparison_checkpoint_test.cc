#include <mirror/comparison_checkpoint.h>

#include <string>

#include <gtest/gtest.h>

namespace dohle::mirror {
namespace {

TEST(ComparisonCheckpointTest, KeepsItsFormatAndRejectsOthers) {
  ComparisonCheckpoint checkpoint;
  checkpoint.source.end = 7;
  checkpoint.last_source.content = UINT64_MAX - 1;
  const std::string bytes = checkpoint.encode();
  ASSERT_EQ(bytes.size(), 37U * 8);
  EXPECT_EQ(bytes[7], 1);
  EXPECT_EQ(bytes[7 * 8 + 7], 7);
  EXPECT_EQ(ComparisonCheckpoint::decode(bytes)->encode(), bytes);
  EXPECT_FALSE(ComparisonCheckpoint::decode(bytes.substr(1)));
  for (const std::size_t at : {7U, 15U, 7U * 8}) {
    std::string damaged = bytes;
    damaged[at] = 0x7f;
    EXPECT_FALSE(ComparisonCheckpoint::decode(damaged)) << at;
  }
}

}  // namespace
}  // namespace dohle::mirror
