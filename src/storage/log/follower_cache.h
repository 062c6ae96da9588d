// FollowerCache: decides which part of a follower's active segment leaves the page cache. Nobody reads most followers,
// and their pages would displace those of the leaders. No I/O.
//
// A truncation rebuilds the producer state from the last snapshot, which may be a whole segment back. So that it does
// not read that from the disk, the state is kept in memory at a mark, and only the bytes before the mark are dropped.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include <base/ids.h>

#include "producers/producer_state.h"

namespace dohle::storage {

class FollowerCache {
 public:
  struct Range {
    std::uint64_t position = 0;
    std::uint64_t length = 0;
  };
  struct Mark {
    Offset offset;
    std::uint64_t position = 0;  // of that offset, in the active segment
    std::map<ProducerId, ProducerEntry> producers;
  };
  // The log between two appends.
  struct End {
    Offset offset;
    std::uint64_t position = 0;
    std::uint64_t segment_bytes = 0;  // segment.bytes
    Offset high_watermark;
    const std::map<ProducerId, ProducerEntry>& producers;
  };

  // Before each append. Now and then returns a range of the active segment to drop.
  [[nodiscard]] std::optional<Range> advance(const End& end);
  // A log that has readers keeps its pages.
  void note_read() { was_read_ = true; }
  // The producer state at or below `offset`, or null.
  [[nodiscard]] const Mark* mark_before(Offset offset) const {
    return committed_ && committed_->offset <= offset ? &*committed_ : nullptr;
  }

 private:
  std::optional<Mark>
      committed_;  // at or below the high watermark, so every transaction that ended before it is stable
  std::optional<Mark> next_;
  std::uint64_t drop_from_ = 0;
  bool was_read_ = false;  // since the last mark
};

}  // namespace dohle::storage
