#include "segment/offset_index.h"

#include <algorithm>
#include <random>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::storage {
namespace {

constexpr Offset kBase{1000};

// Entries of batches that are small for a while, and then large.
std::vector<OffsetIndexEntry> uneven_entries(std::size_t count, std::mt19937_64& random) {
  std::vector<OffsetIndexEntry> entries;
  OffsetIndexEntry at{kBase, 0};
  std::int64_t records = 1;
  for (std::size_t i = 0; i < count; ++i) {
    if (random() % 100 == 0) records = 1 << random() % 12;
    at.offset = at.offset + 1 + static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(records));
    at.position += 4097 + static_cast<std::uint32_t>(random() % 10'000);
    entries.push_back(at);
  }
  return entries;
}

class OffsetIndexTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  OffsetIndexTest() {
    for (const auto& entry : entries) {
      index.append(entry.offset, entry.position);
      if (random() % 500 == 0) EXPECT_TRUE(index.file().write_out(true));  // the rest is in memory
    }
  }
  // Of the entries at or below `offset`.
  [[nodiscard]] std::size_t count_below(Offset offset) const {
    return static_cast<std::size_t>(std::ranges::upper_bound(entries, offset, {}, &OffsetIndexEntry::offset) -
                                    entries.begin());
  }

  runtime::MemoryShards shards{1};
  runtime::MemoryShards::Scope scope = shards.enter(0);
  OpenFiles pool{10};
  OffsetIndex index{shards.at(0).files(), pool, "/index", kBase};
  std::mt19937_64 random{GetParam()};
  std::vector<OffsetIndexEntry> entries = uneven_entries(GetParam(), random);
};

TEST_P(OffsetIndexTest, FindsWhatItHoldsInAnyOrder) {
  const std::int64_t last = entries.back().offset.value();
  for (int i = 0; i < 5000; ++i) {
    const Offset target(kBase.value() - 5 + static_cast<std::int64_t>(random() % (last - kBase.value() + 20)));
    OffsetIndex::Window window;
    const auto found = index.find(target, window).value();
    const std::size_t count = count_below(target);
    ASSERT_EQ(found.count, count) << target.value();
    EXPECT_EQ(found.last.position, count == 0 ? 0 : entries[count - 1].position);
    if (found.next) EXPECT_EQ(found.next->offset, entries.at(count).offset);
    const std::uint64_t end = found.last.position + random() % 10'000'000;
    const auto before = index.batch_before(end, window).value();
    const auto behind = std::ranges::upper_bound(entries, end, {}, &OffsetIndexEntry::position);
    if (before) EXPECT_EQ(*before, (behind - 1)->position);
    if (!before) EXPECT_TRUE(behind == entries.begin() || (behind - 1)->position <= found.last.position);
  }
}

// Readers that are far from each other, as their fetches come.
TEST_P(OffsetIndexTest, SearchesTakeOneReadWhereBatchesAreAlike) {
  OffsetIndex alike(shards.at(0).files(), pool, "/alike", kBase);
  for (std::size_t i = 0; i < 10'000; ++i) {
    alike.append(kBase + static_cast<std::int64_t>(100 * i + 99), static_cast<std::uint32_t>(100'000 * i));
  }
  ASSERT_TRUE(alike.file().write_out(true));
  constexpr std::uint64_t kSearches = 1000;
  const std::uint64_t before = shards.files().count(runtime::FileOperation::kRead);
  for (std::uint64_t i = 0; i < kSearches; ++i) {
    const Offset target = kBase + static_cast<std::int64_t>((i % 16) * 60'000 + i * 25);
    const auto found = static_cast<std::size_t>(target - kBase + 1) / 100;
    ASSERT_EQ(alike.lookup(target).value().position, found == 0 ? 0 : 100'000 * (found - 1));
  }
  EXPECT_LE(shards.files().count(runtime::FileOperation::kRead) - before, kSearches + 5);
}

INSTANTIATE_TEST_SUITE_P(Entries, OffsetIndexTest, ::testing::Values(1, 2, 127, 128, 129, 3000, 100'000));

}  // namespace
}  // namespace dohle::storage
