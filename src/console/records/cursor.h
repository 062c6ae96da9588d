// Cursor: the part of a topic that a search has yet to read. The page holds it between requests, so the server keeps
// nothing for a search, and a search ends when its page stops asking. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/uuid.h>

namespace dohle::console {

// The offsets in [from, to).
struct OffsetRange {
  // For a live tail.
  static constexpr std::int64_t kNoEnd = INT64_MAX;
  std::int64_t from = 0;
  std::int64_t to = 0;
  // The timestamp that reading has reached, if known. The next record is not expected to come before it in the order of
  // the search.
  std::optional<std::int64_t> next_timestamp_ms;
  [[nodiscard]] bool empty() const { return from >= to; }
  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};
using Cursor = std::map<std::int32_t, OffsetRange>;  // by partition

// A cursor as the page holds it, with the topic as it was at the last step.
struct SavedCursor {
  Uuid topic_id;
  std::int32_t partitions = 0;
  Cursor unread;
  friend bool operator==(const SavedCursor&, const SavedCursor&) = default;
};

// "TOPIC_ID:2,0:10:20,1:0:5:1700000000000"
[[nodiscard]] std::string to_text(const SavedCursor& cursor);
[[nodiscard]] std::optional<SavedCursor> parse_cursor(std::string_view text);

struct Match {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
  std::string json;
  std::int32_t partition = 0;
};

// What one request has read of a partition.
struct PartitionScan {
  std::int32_t partition = 0;
  OffsetRange unread;
  std::deque<Match> matches;  // in the order of reading
  std::size_t reads = 0;
  std::size_t misses = 0;  // backward reads that found at most half of the matches that they looked for
  bool is_idle = false;    // a tail has reached the end of the log
};

// Merges the partitions by timestamp, and keeps the order within each. A match is taken only when no other partition
// can have one that comes before it, except in a tail, where such a record may not have been written yet.
class PartitionMerge {
 public:
  // Among partitions of equal rank, the one at position `first` of the cursor is read first.
  PartitionMerge(const Cursor& cursor, bool is_newest_first, std::size_t first = 0);

  // Up to `count` partitions that have to be read before more matches can be taken, the most urgent first.
  [[nodiscard]] std::vector<PartitionScan*> next_reads(std::size_t count);
  // Moves matches to `page` until it has `limit`, or a partition has to be read.
  void take(std::vector<Match>& page, std::size_t limit);
  // What is unread, including the matches that were not taken.
  [[nodiscard]] Cursor cursor() const;

 private:
  [[nodiscard]] bool comes_before(const PartitionScan& a, const PartitionScan& b) const;

  std::vector<PartitionScan> scans_;
  bool is_newest_first_;
};

}  // namespace dohle::console
