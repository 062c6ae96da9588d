// Decides which restore points a prune keeps. No I/O.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <backup/stored/archive.h>

namespace dohle::backup {

struct Retention {
  std::int64_t keep_ms = 0;  // all points up to this age
  // The last point of each of this many calendar periods in UTC, including the current one. Weeks begin on Monday.
  std::int64_t days = 0;
  std::int64_t weeks = 0;
  std::int64_t months = 0;
};

struct ListedPoint {
  ManifestName name;
  Result<Summary> summary;  // kCorrupt if the manifest is damaged

  [[nodiscard]] bool is_consistent() const { return summary && summary->is_consistent(); }
};

// The keys of the points that the retention selects, of the newest point and the newest consistent one, and of the last
// point before a recent loss. A period keeps a point of each series, and prefers a consistent one. `points` are oldest
// first.
[[nodiscard]] std::set<std::string> retained_points(const std::vector<ListedPoint>& points, const Retention& retention,
                                                    std::int64_t now_ms);

// The newest consistent point of each series, or its newest if it has none. Newest first.
[[nodiscard]] std::vector<ManifestName> last_of_each_series(const std::vector<ListedPoint>& points);

}  // namespace dohle::backup
