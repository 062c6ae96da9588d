#include "storage/saved_records.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <random>
#include <set>
#include <string>

#include <records/builder.h>
#include <records/control.h>
#include <runtime/memory/manual_clock.h>
#include <runtime/memory/memory_file_system.h>

namespace dohle::app {
namespace {

// Interleaved transactions of three producers, and plain records.
struct DrawnTail {
  explicit DrawnTail(unsigned seed) {
    std::mt19937 random(seed);
    constexpr std::int64_t kEnd = 140;
    content = storage::TruncatedHeader{{"t", 0}, Offset(100), Offset(kEnd), Offset(kEnd)}.format();
    std::array<std::set<std::int64_t>, 4> pending;
    for (std::int64_t offset = 100; offset < kEnd; ++offset) {
      const std::size_t producer = random() % pending.size();
      const bool is_marker = producer > 0 && random() % 3 == 0;
      records::BatchBuilder builder({.base_offset = Offset(offset),
                                     .producer_id = ProducerId(static_cast<std::int64_t>(producer)),
                                     .producer_epoch = 0,
                                     .base_sequence = 0,
                                     .transactional = producer > 0,
                                     .control = is_marker});
      if (is_marker) {
        const bool commits = random() % 2 == 0;
        builder.append_control(1, commits ? records::ControlType::kCommit : records::ControlType::kAbort,
                               records::encode_end_transaction_marker({}));
        (commits ? complete : aborted).merge(pending[producer]);
      } else {
        builder.append(1, std::nullopt, as_bytes("v"));
        (producer > 0 ? pending[producer] : complete).insert(offset);
      }
      content += as_text(builder.build().bytes());
    }
    for (auto& offsets : pending) open.merge(offsets);
  }
  std::string content;
  std::set<std::int64_t> complete;
  std::set<std::int64_t> aborted;
  std::set<std::int64_t> open;
};

Result<SavedRecords> open_content(runtime::MemoryFileSystem& files, const std::string& content) {
  DOHLE_TRY(files.create_directories("/data"));
  DOHLE_TRY(runtime::write_file_atomically(files, "/data/saved", content));
  return SavedRecords::open(files, "/data/saved");
}

TEST(SavedRecords, RestoresWhatACommittedReaderWouldSee) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    DrawnTail tail(seed);
    const runtime::ManualClock clock;
    runtime::MemoryFileSystem files(clock);
    auto saved = open_content(files, tail.content).value();
    EXPECT_EQ(saved.counts().complete, std::ssize(tail.complete));
    EXPECT_EQ(saved.counts().aborted, std::ssize(tail.aborted));
    EXPECT_EQ(saved.counts().open, std::ssize(tail.open));
    const bool with_open = seed % 2 == 0;
    if (with_open) tail.complete.merge(tail.open);
    std::set<std::int64_t> restored;
    while (const auto batch = saved.next(with_open).value()) restored.insert(batch->base_offset().value());
    EXPECT_EQ(restored, tail.complete) << seed;
  }
}

TEST(SavedRecords, RejectsDamagedAndForeignFiles) {
  const runtime::ManualClock clock;
  runtime::MemoryFileSystem files(clock);
  std::string content = DrawnTail(1).content;
  EXPECT_EQ(open_content(files, content.substr(0, content.size() - 1)).error().code, Errc::kCorrupt);
  EXPECT_EQ(open_content(files, content.substr(content.find('\n') + 1)).error().code, Errc::kMalformed);
  content[content.find(" 1 ") + 1] = '2';
  EXPECT_EQ(open_content(files, content).error().message, "its format is not known to this release");
}

}  // namespace
}  // namespace dohle::app
