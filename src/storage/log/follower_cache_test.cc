#include "log/follower_cache.h"

#include <gtest/gtest.h>

#include <runtime/memory/seeded_random.h>

namespace dohle::storage {
namespace {

// One offset for each byte, so that offsets and positions compare.
struct GrowingFollower {
  std::optional<FollowerCache::Range> append(std::uint64_t bytes, std::uint64_t uncommitted_bytes) {
    high_watermark = std::max(high_watermark, size - std::min(size, uncommitted_bytes));
    const auto range = cache.advance({.offset = Offset(static_cast<std::int64_t>(size)),
                                      .position = size,
                                      .segment_bytes = std::uint64_t{1} << 30U,
                                      .high_watermark = Offset(static_cast<std::int64_t>(high_watermark)),
                                      .producers = producers});
    size += bytes;
    return range;
  }
  FollowerCache cache;
  std::map<ProducerId, ProducerEntry> producers;
  std::uint64_t size = 0;
  std::uint64_t high_watermark = 0;
};

TEST(FollowerCache, DropsAllButTheTailAndNothingThatATruncationReads) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    runtime::SeededRandom random(seed);
    GrowingFollower follower;
    std::uint64_t dropped_end = 0;
    while (follower.size < 100'000'000) {
      const auto range = follower.append(1 + random.below(300'000), random.below(2'000'000));
      if (!range) continue;
      ASSERT_LE(range->position, dropped_end) << "a hole, with seed " << seed;
      dropped_end = range->position + range->length;
      const auto* mark = follower.cache.mark_before(Offset(static_cast<std::int64_t>(follower.high_watermark)));
      ASSERT_NE(mark, nullptr) << seed;
      ASSERT_LE(dropped_end, mark->position) << seed;
    }
    EXPECT_LT(follower.size - dropped_end, 6'000'000U) << seed;
  }
}

TEST(FollowerCache, KeepsWhatWasWrittenWhileTheLogHadReaders) {
  GrowingFollower follower;
  for (int i = 0; i < 100; ++i) {
    follower.cache.note_read();
    ASSERT_FALSE(follower.append(200'000, 0));
  }
  const std::uint64_t read_end = follower.size - 200'000;
  int drops = 0;
  for (int i = 0; i < 100; ++i) {
    const auto range = follower.append(200'000, 0);
    drops += range ? 1 : 0;
    if (range) EXPECT_GE(range->position, read_end);
  }
  EXPECT_GT(drops, 10);
}

}  // namespace
}  // namespace dohle::storage
