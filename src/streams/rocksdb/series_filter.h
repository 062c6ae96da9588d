// Bloom filters of the series that a store has in the database, so that a scan for a new key needs no seek.
// RocksDB's own filters hold whole row keys, which a scan cannot use.
//
// Each segment has its own filter, which expires with it. Filters are not stored: the segments that were in the
// database when it was opened have none, nor does a segment whose filter has outgrown its memory.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "backend/byte_store.h"
#include "rocksdb/range_cache.h"

namespace dohle::v1::streams::detail {

class SeriesFilter {
 public:
  // `last_row` is the greatest row key in the database, or empty if there is none. `memory` must outlive the filter.
  SeriesFilter(ScanMemory& memory, std::string_view last_row);
  SeriesFilter(const SeriesFilter&) = delete;
  SeriesFilter& operator=(const SeriesFilter&) = delete;
  ~SeriesFilter() { remove_range({}); }

  // False only if the database has no row of `series`, apart from removed ranges.
  [[nodiscard]] bool may_contain(std::string_view series) const;
  // For each row that enters the database. Ignores an empty `series`.
  void add(std::string_view series);
  // Drops the filters of the segments that are entirely in `range`.
  void remove_range(KeyRange range);

 private:
  // A Bloom filter cannot be resized, so a full one is followed by a larger one. A series sets bits in one word.
  struct Segment {
    std::vector<std::vector<std::uint64_t>> levels;
    std::size_t free_slots = 0;  // in the last level
    std::int64_t bytes = 0;

    [[nodiscard]] bool may_contain(std::uint64_t hash) const;
  };

  [[nodiscard]] bool grow(Segment& segment);

  ScanMemory& memory_;
  std::string last_unfiltered_;  // this segment and earlier ones may contain any series
  std::map<std::string, Segment, std::less<>> segments_;
};

}  // namespace dohle::v1::streams::detail
