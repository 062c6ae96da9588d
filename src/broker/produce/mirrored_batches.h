// MirroredBatches: checks the batches that a mirror sends, and makes them fit for this cluster's log. No I/O.
//
// The source has accepted these records, so the topic's limits on size, timestamps and keys do not apply, and neither
// does its compression.type.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <base/bytes.h>
#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <records/reader.h>

namespace dohle::broker {

class MirroredBatches {
 public:
  // `batches` is changed in place, and outlives this object.
  explicit MirroredBatches(MutableBytes batches) : batches_(batches), cursor_(batches) {}

  // Works on about `budget_bytes` of decompressed records; true when all batches are done. Producer IDs, sequence
  // numbers and the transactional flag are removed, since they mean nothing in this cluster. Fails with kCorrupt for a
  // wrong CRC or length, and otherwise with kInvalidRecord.
  [[nodiscard]] Result<bool> advance(std::size_t budget_bytes);
  // After advance() has returned true.
  void set_leader_epoch(LeaderEpoch epoch);

 private:
  [[nodiscard]] Result<> begin_batch(const records::BatchView& batch);
  [[nodiscard]] MutableBytes writable(const records::BatchView& batch) const;

  MutableBytes batches_;
  records::BatchCursor cursor_;
  records::Decompressor decompressor_;
  std::optional<records::RecordReader> reader_;  // of the current batch
  Offset first_ = kNoOffset;
  Offset next_record_ = kNoOffset;  // the lowest offset that the next record may have
  Offset end_ = kNoOffset;          // of the current batch
};

}  // namespace dohle::broker
