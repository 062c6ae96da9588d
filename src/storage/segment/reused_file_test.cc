// Every state in which a crash can leave an append to a reused file, for every position of a header in a sector.
#include "segment/reused_file.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <records/batch.h>
#include <runtime/memory/manual_clock.h>
#include <runtime/memory/memory_file_system.h>

#include "storage_world.h"

namespace dohle::storage {
namespace {

constexpr std::size_t kSectorBytes = 512;
constexpr std::int64_t kStaleTimestamp = 1000;
constexpr std::int64_t kNewTimestamp = 2000;
constexpr Offset kNewBase(0x100);

// Three batches, of which the second starts at about `first_value_bytes`.
std::string batches(std::size_t first_value_bytes, Offset base, std::int64_t timestamp_ms,
                    std::vector<std::uint32_t>* split_headers = nullptr) {
  std::string bytes;
  for (const std::size_t value_bytes : {first_value_bytes, std::size_t{100}, std::size_t{100}}) {
    if (split_headers != nullptr && is_header_split(bytes.size())) {
      split_headers->push_back(static_cast<std::uint32_t>(bytes.size()));
    }
    bytes +=
        as_text(make_batch({.value_bytes = value_bytes, .timestamp_ms = timestamp_ms, .base_offset = base}).bytes());
    base = base.next();
  }
  return bytes;
}

// Whether a recovery that stops at the first invalid batch, or at one below `lowest`, accepts a stale one.
bool accepts_stale(const std::string& file, Offset lowest) {
  records::BatchCursor cursor(as_bytes(file));
  for (auto batch = cursor.next(); batch && *batch && (*batch)->crc_ok(); batch = cursor.next()) {
    if ((*batch)->base_offset() < lowest) return false;
    if ((*batch)->max_timestamp() == kStaleTimestamp) return true;
  }
  return false;
}

// A scrubbed file whose stale batches start where the new ones will. The scrubbing of its first block hides none.
class ReusedFile {
 public:
  static constexpr std::size_t kFirstBlock = 4096;

  explicit ReusedFile(std::size_t shift) : fresh(batches(kFirstBlock + shift, kNewBase, kNewTimestamp)) {
    std::vector<std::uint32_t> split_headers;
    const std::string stale = batches(kFirstBlock + shift, Offset(0xf0), kStaleTimestamp, &split_headers);
    EXPECT_TRUE(files.create_directories("/log") && files.sync_directory("/"));
    EXPECT_TRUE(runtime::write_file_atomically(files, "/log/old", stale) && files.rename("/log/old", path_));
    EXPECT_TRUE(scrub_for_reuse(files, path_, split_headers));
    files.crash(runtime::CrashLoss::kUnsynced);
    EXPECT_FALSE(files.exists("/log/old"));
  }

  [[nodiscard]] Result<> append() {
    DOHLE_ASSIGN(const auto file, files.open(path_, runtime::OpenMode::kReadWrite));
    return append_over_stale(*file, 0, as_bytes(fresh), fresh.size());
  }
  [[nodiscard]] std::string content() { return files.content(path_).value_or(""); }

  runtime::ManualClock clock;
  runtime::MemoryFileSystem files{clock};
  std::string fresh;

 private:
  std::string path_ = "/log/spare";
};

TEST(ReusedFileTest, NoMixOfOldAndNewSectorsHasAStaleBatchAtANewOffset) {
  for (std::size_t shift = 0; shift < kSectorBytes; ++shift) {
    ReusedFile file(shift);
    const std::string before = file.content();
    ASSERT_TRUE(starts_with_end_marker(as_bytes(before)));
    ASSERT_TRUE(file.append());
    ASSERT_EQ(file.content(), file.fresh);
    const std::size_t sectors = (before.size() - ReusedFile::kFirstBlock + kSectorBytes - 1) / kSectorBytes;
    for (std::size_t lost = 0; lost < (std::size_t{1} << sectors); ++lost) {
      std::string mixed = file.fresh;
      for (std::size_t sector = 0; sector < sectors; ++sector) {
        const std::size_t at = ReusedFile::kFirstBlock + (sector * kSectorBytes);
        if (((lost >> sector) & 1U) != 0) mixed.replace(at, kSectorBytes, before, at, kSectorBytes);
      }
      ASSERT_FALSE(accepts_stale(mixed, kNewBase)) << "shift " << shift << ", lost sectors " << lost;
    }
  }
}

TEST(ReusedFileTest, AnInterruptedAppendLeavesNoStaleBatchWithinReach) {
  constexpr std::size_t kStep = 7;
  for (const std::size_t completed_writes : {0, 1}) {
    for (std::size_t written = 0; written < ReusedFile::kFirstBlock + kSectorBytes; written += kStep) {
      ReusedFile file(0);
      file.files.inject(
          {.operation = runtime::FileOperation::kWrite, .skip = completed_writes, .write_bytes = written});
      ASSERT_FALSE(file.append());
      ASSERT_FALSE(accepts_stale(file.content(), Offset(0))) << completed_writes << " writes and " << written;
    }
  }
}

}  // namespace
}  // namespace dohle::storage
