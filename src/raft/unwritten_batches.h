// UnwrittenBatches: the end of a follower's metadata log while its disk is full. The batches stay in memory, so that
// the node keeps learning what the quorum decides. They are never reported to the leader as replicated. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>
#include <base/result.h>

#include "core/log_view.h"

namespace dohle::raft {

class UnwrittenBatches {
 public:
  static constexpr std::size_t kMaxBytes = std::size_t{64} << 20U;

  struct Batch {
    OffsetAndEpoch end;
    std::vector<std::uint8_t> bytes;
  };

  // Adds the whole batches of epochs up to `epoch`, all or none; the log ends at `log_end` so far. kCorrupt for a batch
  // that is damaged or out of order; kNoSpace once kMaxBytes are held.
  [[nodiscard]] Result<> append(Bytes batches, Offset log_end, LeaderEpoch epoch);
  // Drops the batches that hold `offset` or later offsets.
  void truncate_to(Offset offset);
  void pop_front();

  [[nodiscard]] bool empty() const { return batches_.empty(); }
  // Not when empty.
  [[nodiscard]] const Batch& front() const { return batches_.front(); }
  [[nodiscard]] OffsetAndEpoch end() const { return batches_.back().end; }
  // The largest epoch here that is not above `epoch`, and where it ends.
  [[nodiscard]] std::optional<OffsetAndEpoch> end_offset_for_epoch(LeaderEpoch epoch) const;
  // The batch that holds `offset`; null beyond the end.
  [[nodiscard]] const Batch* find(Offset offset) const;

 private:
  std::deque<Batch> batches_;
  std::size_t bytes_ = 0;
};

}  // namespace dohle::raft
