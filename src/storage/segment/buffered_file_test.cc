#include "segment/buffered_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include <runtime/live/io_threads.h>
#include <runtime/live/system.h>
#include <runtime/memory/memory_shards.h>
#include <runtime/random.h>

#include "durability/sync_set.h"
#include "segment/file_work.h"

namespace dohle::storage {
namespace {

using runtime::OpenMode;

std::string read_range(const runtime::File& file, std::uint64_t offset, std::size_t size) {
  std::vector<std::uint8_t> bytes(size);
  bytes.resize(file.read_at(offset, bytes).value());
  return std::string(as_text(Bytes(bytes)));
}

struct BufferedFiles {
  BufferedFiles() {
    buffers.set_capacity(WriteBuffers::kBufferBytes);
    EXPECT_TRUE(shards.files().create_directories("/d"));
  }
  std::shared_ptr<BufferedFile> open(const std::string& path) {
    auto file = BufferedFile::wrap(shards.files().open(path, OpenMode::kCreate).value(), buffers);
    EXPECT_TRUE(shards.files().sync_all("/"));
    return file;
  }
  Result<> sync_all() { return sync_file_system(shards.files(), "/d", buffers); }

  runtime::MemoryShards shards{1};
  int losses = 0;
  WriteBuffers buffers{[this](const Error& /*error*/) { ++losses; }};
};

void change_at_random(BufferedFiles& files, BufferedFile& file, runtime::Random& random, std::string& model) {
  const std::string piece(1 + random.below(9000), static_cast<char>('a' + random.below(26)));
  const std::uint64_t action = random.below(20);
  if (action == 0) {
    model.resize(random.below(model.size() + 1));
    ASSERT_TRUE(file.truncate(model.size()));
  } else if (action <= 2) {
    ASSERT_TRUE(action == 1 ? file.sync() : files.sync_all());
    ASSERT_EQ(files.shards.files().durable_content("/d/a"), model);
  } else {
    ASSERT_TRUE(action == 3 ? file.append_at(model.size(), as_bytes(piece), 0).has_value()
                            : file.collect(model.size(), as_bytes(piece)).has_value());
    model += piece;
  }
}

TEST(BufferedFile, BehavesLikeAnUnbufferedFile) {
  std::size_t buffered_bytes = 0;
  for (std::uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    BufferedFiles files;
    runtime::SeededRandom random(seed);
    const auto file = files.open("/d/a");
    std::string model;
    for (int step = 0; step < 200 && !HasFailure(); ++step) {
      change_at_random(files, *file, random, model);
      buffered_bytes += file->buffered_bytes();
      ASSERT_EQ(file->size().value(), model.size());
      ASSERT_EQ(files.shards.files().content("/d/a"), model.substr(0, model.size() - file->buffered_bytes()));
      const std::size_t offset = model.size() - std::min<std::size_t>(model.size(), random.below(60'000));
      const std::size_t size = random.below(60'000);
      ASSERT_EQ(read_range(*file, offset, size), model.substr(offset, size));
    }
  }
  EXPECT_GT(buffered_bytes, 0U);
}

TEST(BufferedFile, WritesAtOnceUntilAnIdleFileHasFreedItsBuffer) {
  BufferedFiles files;
  const auto first = files.open("/d/a");
  const auto second = files.open("/d/b");
  ASSERT_TRUE(first->collect(0, as_bytes("a")));
  ASSERT_TRUE(second->collect(0, as_bytes("b")));
  EXPECT_EQ(files.shards.files().content("/d/a"), "");
  EXPECT_EQ(files.shards.files().content("/d/b"), "b");
  ASSERT_TRUE(files.buffers.write_all());
  ASSERT_TRUE(files.buffers.write_all());
  EXPECT_TRUE(files.buffers.empty());
  EXPECT_TRUE(second->try_collect(1, as_bytes("b")));
}

// Otherwise a checkpoint would clear the journal, which has the only copy.
TEST(BufferedFile, NoSyncSucceedsAfterAFileWasClosedWithUnwrittenBytes) {
  BufferedFiles files;
  auto file = files.open("/d/a");
  ASSERT_TRUE(file->collect(0, as_bytes("records")));
  files.shards.files().inject({.operation = runtime::FileOperation::kWrite});
  file->close();
  EXPECT_EQ(files.losses, 1);
  EXPECT_FALSE(file->sync());
  file.reset();
  EXPECT_FALSE(files.sync_all());
}

TEST(BufferedFile, OtherThreadsWriteAndReadDuringAppends) {
  const auto fs = runtime::make_system_files();
  std::string directory = ::testing::TempDir() + "buffered-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const std::string path = directory + "/a";
  WriteBuffers buffers([](const Error& error) { ADD_FAILURE() << error.message; });
  buffers.set_capacity(WriteBuffers::kBufferBytes);
  const auto file = BufferedFile::wrap(fs->open(path, OpenMode::kTruncate).value(), buffers);
  constexpr std::size_t kPieces = 5000;
  constexpr std::size_t kPieceBytes = 700;
  std::string model;
  for (std::size_t i = 0; i < kPieces; ++i) model.append(kPieceBytes, static_cast<char>('a' + (i % 26)));
  std::atomic<std::size_t> end{0};
  {
    const auto writer = runtime::make_live_io_thread("writer");
    const auto reader = runtime::make_live_io_thread("reader");
    writer->post([&] {
      while (end < model.size()) EXPECT_TRUE(buffers.write_all());
    });
    reader->post([&] {
      while (end < model.size()) {
        const std::size_t size = end.load();
        const std::size_t from = size - std::min<std::size_t>(size, 5000);
        ASSERT_EQ(read_range(*file, from, size - from), model.substr(from, size - from));
      }
    });
    for (; end < model.size(); end += kPieceBytes) {
      EXPECT_TRUE(file->collect(end, as_bytes(model).subspan(end, kPieceBytes)));
    }
  }
  file->close();
  EXPECT_TRUE(runtime::read_file(*fs, path).value() == model);
  EXPECT_TRUE(fs->remove_all(directory));
}

TEST(BufferedFile, AppendWhoseIndexFailsLeavesNothingInTheBuffer) {
  BufferedFiles files;
  const auto file = files.open("/d/a");
  const std::string index_path = "/missing/a.index";
  SegmentWrite write{.log = {.file = file},
                     .offset_index = {.file = {.path = &index_path}, .entries = as_bytes("an entry")},
                     .bytes = as_bytes("a batch"),
                     .buffered = file.get()};
  EXPECT_FALSE(write.run(files.shards.files()));
  EXPECT_EQ(file->buffered_bytes(), 0U);
  write.offset_index = {};
  EXPECT_TRUE(write.run(files.shards.files()));
  EXPECT_EQ(file->buffered_bytes(), write.bytes.size());
}

}  // namespace
}  // namespace dohle::storage
