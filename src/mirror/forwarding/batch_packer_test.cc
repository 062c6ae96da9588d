#include <mirror/forwarding/batch_packer.h>

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <protocol/mirror_produce.h>
#include <records/builder.h>
#include <records/reader.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::mirror {
namespace {

// A log with gaps of all sizes, in and between its batches. Each record's value is its offset.
struct GeneratedLog {
  explicit GeneratedLog(std::uint64_t seed) : random(seed) {
    std::int64_t next = below(2) == 0 ? 0 : below(std::int64_t{1} << 34);
    fetched.from = next + below(3);
    for (int batches = 0; batches < 20; ++batches) {
      const bool is_dense = below(2) == 0;
      records::BatchBuilder builder({.compression = {static_cast<records::CompressionType>(below(5)), std::nullopt},
                                     .base_offset = Offset(next)});
      for (std::int64_t left = 3 + below(30); left > 0; --left, ++next) {
        next += is_dense ? 0 : below(3);
        builder.append_at(Offset(next), next, std::nullopt, as_bytes(std::to_string(next)));
        if (next >= fetched.from) offsets.push_back(next);
      }
      fetched.batches.push_back(builder.build());
      next += below(10) == 0 ? below(std::int64_t{1} << 33) : below(2);
    }
    fetched.to.offset = next;
    limits = {.merged_bytes = static_cast<std::size_t>(below(2000)),
              .min_whole_bytes = static_cast<std::size_t>(below(600)),
              .max_bytes = static_cast<std::size_t>(1 + below(1000))};
  }
  std::int64_t below(std::int64_t limit) { return static_cast<std::int64_t>(random() >> 1U) % limit; }

  std::mt19937_64 random;
  client::FetchedBatches fetched;
  std::vector<std::int64_t> offsets;
  PackLimits limits;
};

// Appends the source offset of each record to `out`.
void read_packed(const records::BatchView& batch, bool keeps_offsets, std::vector<std::int64_t>& out) {
  std::int64_t index = 0;
  EXPECT_TRUE(records::for_each(batch, [&](const records::RecordView& record) -> Result<> {
    out.push_back(std::stoll(std::string(as_text(*record.value))));
    EXPECT_EQ(record.timestamp_ms, out.back());
    EXPECT_EQ(record.offset.value(), keeps_offsets ? out.back() : index++);
    return {};
  }));
}

TEST(BatchPacker, AppendsEachRecordOnceAndNamesItsSourceOffset) {
  runtime::MemoryShards shards(1);
  const auto scope = shards.enter(0);
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    GeneratedLog log(seed);
    const auto packer = BatchPacker::appending();
    packer->add(log.fetched);
    std::vector<std::int64_t> copied;
    std::vector<std::int64_t> named;
    std::int64_t end = -1;
    while (!packer->empty()) {
      const OutgoingBatch out = packer->next(log.limits).value();
      for (const Slice& part : out.parts) read_packed(*records::BatchView::parse(part.bytes()), false, copied);
      for (const CopiedRange& range : out.ranges) {
        for (std::int64_t index = 0; index < range.count; ++index) named.push_back(range.first + index);
      }
      end = out.end.offset;
      ASSERT_TRUE(copied.size() == log.offsets.size() || end <= log.offsets[copied.size()]) << seed;
    }
    EXPECT_EQ(copied, log.offsets) << seed;
    EXPECT_EQ(named, log.offsets) << seed;
    EXPECT_EQ(end, log.fetched.to.offset) << seed;
  }
}

TEST(BatchPacker, KeepsTheCodecOfSmallBatchesAndTheTimeOfMarkers) {
  runtime::MemoryShards shards(1);
  const auto scope = shards.enter(0);
  client::FetchedBatches fetched;
  for (const auto codec : {records::CompressionType::kNone, records::CompressionType::kZstd}) {
    records::BatchBuilder builder({.compression = {codec, std::nullopt}, .base_offset = Offset(fetched.to.offset++)});
    builder.append(5, std::nullopt, as_bytes("value"));
    fetched.batches.push_back(builder.build());
  }
  fetched.marker_times[fetched.to.offset++] = 900;
  const PackLimits limits{.merged_bytes = 10'000, .min_whole_bytes = 10'000, .max_bytes = 10'000};
  const auto last_batch = [&](BatchPacker& packer) {
    Slice last;
    for (packer.add(fetched); !packer.empty();) last = packer.next(limits).value().parts.back();
    return last;
  };
  EXPECT_TRUE(records::BatchView::parse(last_batch(*BatchPacker::appending()).bytes())->is_compressed());
  EXPECT_EQ(records::BatchView::parse(last_batch(*BatchPacker::keeping_offsets(0, true)).bytes())->max_timestamp(),
            900);
}

TEST(BatchPacker, CoversEveryOffsetWhenItKeepsThem) {
  runtime::MemoryShards shards(1);
  const auto scope = shards.enter(0);
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    GeneratedLog log(seed);
    const auto packer = BatchPacker::keeping_offsets(0, true);
    packer->add(log.fetched);
    std::vector<std::int64_t> copied;
    std::int64_t start = 0;
    std::int64_t end = 0;
    while (!packer->empty()) {
      const OutgoingBatch out = packer->next(log.limits).value();
      const std::int64_t first = end;
      for (const Slice& part : out.parts) {
        const records::BatchView batch = *records::BatchView::parse(part.bytes());
        ASSERT_TRUE(batch.crc_ok());
        ASSERT_EQ(std::exchange(end, batch.next_offset().value()), batch.base_offset().value()) << seed;
        read_packed(batch, true, copied);
      }
      ASSERT_LE(end - first, protocol::kMaxMirrorSpan) << seed;
      ASSERT_EQ(out.end.offset, end) << seed;
      if (out.moves_log_start) start = end;
    }
    EXPECT_EQ(copied, log.offsets) << seed;
    EXPECT_EQ(start, log.fetched.from) << seed;
    EXPECT_EQ(end, log.fetched.to.offset) << seed;
  }
}

}  // namespace
}  // namespace dohle::mirror
