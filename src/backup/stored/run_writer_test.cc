#include "stored/run_writer.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>
#include <runtime/start_all.h>

#include "memory_store.h"

namespace dohle::backup {
namespace {

// Counts the chunks of 1 MiB that the writer has accepted, and that the store does not have yet.
struct SlowUpload {
  static constexpr int kBrokers = 12;

  runtime::Task<runtime::Unit> read_broker(RunWriter& writer, std::int64_t log) {
    for (std::int64_t offset = 0; offset < 10; ++offset) {
      const Chunk chunk{.log = log, .from = offset, .to = offset + 1};
      EXPECT_TRUE(co_await writer.add("", chunk, as_bytes(batches)));
      std::size_t stored = 0;
      for (const auto& [key, object] : bucket.objects) stored += object.bytes.size() / batches.size();
      max_held = std::max(max_held, ++added - stored);
    }
    co_return runtime::Unit{};
  }

  runtime::Task<Result<Index>> run(runtime::Shard& shard) {
    bucket.faults = [](objects::Operation /*operation*/, std::string_view /*key*/) {
      return objects::Fault{.delay = std::chrono::seconds(1)};
    };
    const auto store = objects::make_memory_store(bucket, shard.clock());
    Archive archive(*store, "");
    RunWriter writer(archive, shard);
    std::vector<runtime::Task<runtime::Unit>> readers;
    readers.reserve(kBrokers);
    for (int broker = 0; broker < kBrokers; ++broker) readers.push_back(read_broker(writer, broker));
    co_await runtime::start_all(std::move(readers));
    co_return co_await writer.finish_packs();
  }

  objects::MemoryBucket bucket;
  std::string batches = std::string(std::size_t{1} << 20U, 'x');
  std::size_t added = 0;
  std::size_t max_held = 0;
};

TEST(RunWriter, MemoryDoesNotGrowWithTheBrokersWhileTheStoreIsSlow) {
  runtime::MemoryShards shards(1);
  SlowUpload upload;
  EXPECT_TRUE(shards.run(0, [&] { return upload.run(shards.at(0)); }));
  EXPECT_LE(upload.max_held, 32U);
}

}  // namespace
}  // namespace dohle::backup
