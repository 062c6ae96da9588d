// ExpiredPrefix: the batches at the start of a log that its retention no longer guarantees. Brokers delete whole
// segments, so a copy with the same settings may delete them before its source does. No I/O.
#pragma once

#include <cstdint>

#include <records/batch.h>

namespace dohle::mirror {

struct RetentionLimits {
  std::int64_t cutoff_ms = 0;     // older batches have expired
  std::int64_t excess_bytes = 0;  // by which the log is larger than its retention.bytes
};

struct ExpiredPrefix {
  std::int64_t end = 0;        // the offsets before it have expired
  std::int64_t log_start = 0;  // from which `bytes` count
  std::int64_t scanned = 0;    // the offset of the next batch
  std::int64_t bytes = 0;

  // Before add(). Sizes count from the log start offset, so the scan begins again if that has moved.
  void rebase(std::int64_t start, const RetentionLimits& limits);
  // Takes the batch at `scanned`. False if it has not expired, which ends the scan.
  [[nodiscard]] bool add(const records::BatchView& batch, const RetentionLimits& limits);
};

// How much later than its records a log expires because of its transaction markers, which have the time of the commit.
// A copy with new offsets has no markers, so it expires that much earlier.
struct MarkerLead {
  std::int64_t ms = 0;
  std::int64_t newest_record_ms = -1;
  bool awaits_marker = false;

  // In the order of their offsets. Batches may be repeated.
  void add(const records::BatchView& batch);
};

}  // namespace dohle::mirror
