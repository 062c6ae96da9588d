#include "stored/chunk_batches.h"

#include <algorithm>
#include <map>
#include <vector>

#include <gtest/gtest.h>
#include <records/builder.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::backup {
namespace {

TEST(ChunkBatches, NarrowingToAnyStartKeepsExactlyTheCommittedRecords) {
  runtime::SeededRandom random(1);
  Chunk whole;
  std::vector<std::uint8_t> bytes;
  std::vector<std::int64_t> committed;
  std::map<std::int64_t, std::vector<std::int64_t>> open;  // offsets by producer
  while (whole.to < 200 || !open.empty()) {
    const auto producer = static_cast<std::int64_t>(random.below(3));
    records::BuilderOptions options;
    options.base_offset = Offset(whole.to);
    options.producer_id = ProducerId(producer);
    options.producer_epoch = 0;
    options.transactional = true;
    options.control = open.contains(producer) && random.below(2) == 0;
    records::BatchBuilder builder(options);
    if (options.control) {
      const bool commits = random.below(2) == 0;
      builder.append_control(0, commits ? records::ControlType::kCommit : records::ControlType::kAbort, {});
      if (commits) committed.insert(committed.end(), open[producer].begin(), open[producer].end());
      if (!commits) whole.hidden.push_back({producer, open[producer].front()});
      open.erase(producer);
    } else {
      for (int i = 0; i < 3; ++i) open[producer].push_back(builder.append(0, std::nullopt, std::nullopt).value());
    }
    whole.to = builder.next_offset().value();
    builder.build_onto(bytes);
  }
  for (std::int64_t start = 0; start < whole.to; ++start) {
    Chunk chunk = whole;
    const Bytes narrowed = narrow_chunk(chunk, bytes, start, whole.to);
    EXPECT_GE(records::BatchView::parse(narrowed).value().last_offset().value(), start);
    EXPECT_EQ(count_records(chunk, narrowed),
              std::ranges::count_if(committed, [start](std::int64_t offset) { return offset >= start; }));
  }
}

}  // namespace
}  // namespace dohle::backup
