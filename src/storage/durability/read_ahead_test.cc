#include <storage/read_ahead.h>

#include <gtest/gtest.h>

#include <string>

#include <runtime/memory/memory_shards.h>

namespace dohle::storage {
namespace {

constexpr std::uint64_t kMiB = 1U << 20U;

class ReadAheadTest : public testing::Test {
 protected:
  runtime::FileRef file(const std::string& path) {
    return shards_.at(0).files().open(path, runtime::OpenMode::kCreate).value();
  }
  // Takes all that is to be read, and returns how far that is.
  std::uint64_t read_all(std::uint64_t from) {
    while (const auto piece = ahead_.next()) {
      EXPECT_EQ(piece->offset, from) << "without a gap";
      EXPECT_LE(piece->length, ReadAhead::kPieceBytes);
      from += piece->length;
    }
    return from;
  }

  runtime::MemoryShards shards_{1};
  runtime::MemoryShards::Scope scope_ = shards_.enter(0);
  ReadAhead ahead_;
};

TEST_F(ReadAheadTest, ReadsNothingAheadOfWhoReadsOnce) {
  const auto log = file("/log");
  ahead_.note({log, 0, kMiB});
  EXPECT_FALSE(ahead_.next());
  ahead_.note({log, 100 * kMiB, kMiB});
  EXPECT_FALSE(ahead_.next()) << "elsewhere";
  ahead_.note({file("/other"), 101 * kMiB, kMiB});
  EXPECT_FALSE(ahead_.next()) << "another file";
}

TEST_F(ReadAheadTest, GoesFurtherEachTimeThatAReaderGoesOn) {
  const auto log = file("/log");
  ahead_.note({log, 0, kMiB});
  std::uint64_t end = kMiB;
  for (const std::uint64_t further : {1, 2, 4, 8, 8}) {
    // It begins in what was read ahead, and ends behind it.
    ahead_.note({log, end - kMiB / 2, kMiB});
    end += kMiB / 2;
    EXPECT_EQ(read_all(end), end + further * kMiB);
    end += further * kMiB;
  }
}

TEST_F(ReadAheadTest, AReaderWhoIsFasterDoesNotHaveItReadTwice) {
  const auto log = file("/log");
  ahead_.note({log, 0, 4 * kMiB});
  ahead_.note({log, 4 * kMiB, 4 * kMiB});
  EXPECT_EQ(ahead_.next()->offset, 8 * kMiB);
  ahead_.note({log, 8 * kMiB, 4 * kMiB});
  EXPECT_EQ(read_all(12 * kMiB), 20 * kMiB);
}

TEST_F(ReadAheadTest, StartsAnewWhereAReaderGoesElsewhere) {
  const auto log = file("/log");
  ahead_.note({log, 0, kMiB});
  ahead_.note({log, kMiB, kMiB});
  EXPECT_EQ(read_all(2 * kMiB), 3 * kMiB);
  ahead_.note({log, 50 * kMiB, kMiB});
  EXPECT_FALSE(ahead_.next());
  ahead_.note({log, 51 * kMiB, kMiB});
  EXPECT_EQ(read_all(52 * kMiB), 53 * kMiB);
}

TEST_F(ReadAheadTest, TakesReadersInTurnAndKeepsNoFileOpenForThem) {
  auto one = file("/one");
  auto two = file("/two");
  for (const std::uint64_t at : {0, 2}) {
    ahead_.note({one, at * kMiB, 2 * kMiB});
    ahead_.note({two, at * kMiB, 2 * kMiB});
  }
  EXPECT_NE(ahead_.next()->file, ahead_.next()->file);
  EXPECT_NE(ahead_.next()->file, ahead_.next()->file);
  EXPECT_FALSE(ahead_.next());
  EXPECT_EQ(one.use_count(), 1);
  EXPECT_EQ(two.use_count(), 1);
}

}  // namespace
}  // namespace dohle::storage
