#include "segment/file_work.h"

#include <gtest/gtest.h>

#include <string>

#include <runtime/memory/memory_shards.h>

namespace dohle::storage {
namespace {

using runtime::FileOperation;

TEST(SegmentWrite, AFileThatWasClosedGrowsAheadIntoTheBlocksItHas) {
  runtime::MemoryShards shards{1};
  const auto scope = shards.enter(0);
  auto& files = shards.files();
  files.grow_ahead(1);
  const std::string path = "/log";
  const std::string batch(100, 'b');
  SegmentWrite write{.log = {.path = &path}, .bytes = as_bytes(batch)};
  const auto append = [&] {
    const auto before = files.count(FileOperation::kAllocate);
    EXPECT_TRUE(write.run(files));
    write.size += batch.size();
    return files.count(FileOperation::kAllocate) - before;
  };
  EXPECT_EQ(append(), 1U);
  EXPECT_EQ(append(), 0U);
  EXPECT_TRUE(write.log.file->truncate(write.size));
  EXPECT_TRUE(write.log.file->allocate(write.size, write.tail.allocated - write.size));
  write.tail.length = write.size;
  write.log.file = nullptr;
  EXPECT_EQ(append(), 0U);
  EXPECT_GT(write.tail.length, write.size);
}

TEST(SegmentWrite, AFileSystemWithoutReservationsTakesTheBytesAllTheSame) {
  runtime::MemoryShards shards{1};
  const auto scope = shards.enter(0);
  auto& files = shards.files();
  files.grow_ahead(1);
  files.inject({.operation = FileOperation::kAllocate, .error = Errc::kUnsupported, .times = 2});
  const std::string path = "/log";
  SegmentWrite write{.log = {.path = &path}, .bytes = as_bytes("batch")};
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(write.run(files));
    write.size += write.bytes.size();
    EXPECT_EQ(write.tail.length, write.size);
  }
  EXPECT_EQ(runtime::read_file(files, path).value(), "batchbatch");
}

}  // namespace
}  // namespace dohle::storage
