// BatchPacker: turns one partition's fetched batches into the batches that are sent to its copy. No I/O.
//
// Batches are packed when they can be sent, so small ones are merged while the target is busy, and no more than one
// outgoing batch is ever decompressed ahead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include <base/buffer.h>
#include <base/result.h>
#include <client/partition_reader.h>
#include <records/compression.h>

namespace dohle::mirror {

// Consecutive offsets of the source.
struct CopiedRange {
  std::int64_t first = 0;
  std::int64_t count = 0;
};

// A record of the source that was copied. If the source later has another timestamp at this offset, its log was
// replaced.
struct CopiedRecord {
  std::int64_t offset = -1;
  std::int64_t timestamp_ms = -1;  // the record's own, or the largest of its batch
};

// The records of one partition in one Produce request.
struct OutgoingBatch {
  std::vector<Slice> parts;  // none if only the position has moved; several only if offsets are kept
  std::size_t bytes = 0;
  std::int64_t records = 0;
  std::vector<CopiedRange> ranges;  // of its records, unless offsets are kept
  CopiedRecord last;                // the same
  client::ConsumerPosition end;     // on the source, after it
  bool moves_log_start = false;     // a gap up to the source's log start offset
  bool may_be_repeated = false;     // it was sent again without idempotence
};

struct PackLimits {
  std::size_t merged_bytes = 0;     // of a batch that is put together from records or from several batches
  std::size_t min_whole_bytes = 0;  // a smaller batch is merged with others; a quarter of this if it is compressed
  std::size_t max_bytes = 0;        // a larger batch is split, and its pieces keep its codec
  records::Compression compression = {};  // unless it is none, batches with another codec are re-encoded
};

class BatchPacker {
 public:
  // For ordinary Produce requests. The sender still has to set each batch's producer state, which renews its CRC.
  [[nodiscard]] static std::unique_ptr<BatchPacker> appending();
  // For a mirror topic that ends at `log_end`, where the first batches that are added must not begin before.
  [[nodiscard]] static std::unique_ptr<BatchPacker> keeping_offsets(std::int64_t log_end, bool is_log_empty);
  virtual ~BatchPacker() = default;

  void add(client::FetchedBatches fetched);
  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // Unless empty(). Fails if a batch cannot be read, and is unusable then.
  [[nodiscard]] virtual Result<OutgoingBatch> next(const PackLimits& limits) = 0;

 protected:
  struct Item {
    Slice batch;            // empty if only the position has moved
    std::int64_t from = 0;  // its records before this offset are not copied
    client::ConsumerPosition end;
    std::size_t bytes = 0;
    std::int64_t marker_time_ms = -1;  // the latest timestamp of the markers between `from` and the batch or `end`
  };
  [[nodiscard]] Item& front() { return items_.front(); }
  void pop_front();

 private:
  std::deque<Item> items_;
  std::size_t bytes_ = 0;
};

// The most offsets that one gap batch stands for.
inline constexpr std::int64_t kMaxGapBatchOffsets = std::int64_t{1} << 30;
// A batch without records that takes the offsets [first, end). Retention counts its timestamp, like a marker's.
[[nodiscard]] Slice gap_batch(std::int64_t first, std::int64_t end, std::int64_t timestamp_ms = -1);

}  // namespace dohle::mirror
