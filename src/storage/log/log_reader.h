// LogReader: one look at a log, as a reader takes it. With a probe it never waits for the disk: kWouldBlock, and the
// probe says what was missing.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "log/log_state.h"

namespace dohle::storage {

class LogReader {
 public:
  LogReader(Log::State& log, Probe probe) : log_(log), probe_(probe) {}
  // See Log.
  [[nodiscard]] Result<ReadInfo> read(Offset from, const ReadLimits& limits);
  [[nodiscard]] Result<std::optional<TimestampOffset>> offset_for_timestamp(std::int64_t timestamp);
  [[nodiscard]] std::vector<AbortedTransaction> aborted_between(Offset from, Offset below);

 private:
  [[nodiscard]] Result<ReadInfo> read_records(Offset from, const ReadLimits& limits);
  [[nodiscard]] Result<std::uint64_t> end_position(Segments::Map::iterator segment, Offset upper);
  [[nodiscard]] Result<std::uint64_t> whole_batches(Segment& segment, OffsetIndex::Window& window,
                                                    const BatchPlace& first, std::uint64_t bytes);
  [[nodiscard]] Result<> end_before_indexed_batch(Segment& segment, OffsetIndex::Window& window, const BatchPlace& first,
                                                  std::uint64_t bytes, ReadInfo& info);
  [[nodiscard]] Result<runtime::Fragment> fragment(Segment& segment, std::uint64_t position, std::uint64_t length);
  [[nodiscard]] Result<std::optional<TimestampOffset>> offset_of_max_timestamp();

  Log::State& log_;
  Probe probe_;
  Offset segment_ = kNoOffset;  // the last one that read_records() looked into
};

}  // namespace dohle::storage
