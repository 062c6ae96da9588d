// What a run is compared with: each topic as the newest restore point of any series has it. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <backup/stored/format.h>

namespace dohle::backup {

struct Baseline {
  std::set<std::int64_t> points;           // the times of all restore points
  std::map<std::string, LastCopy> copies;  // of all topics, except those whose loss has been reported
  std::map<std::string, Topic> selected;   // those of `copies` that the run selects
  std::map<std::pair<std::int64_t, std::string>, TopicLoss> losses;  // by their last point and topic
  bool has_own_point = false;                                        // one of the run's series

  // Takes the last point of each series, newest first. None is needed after that of the run's own series.
  void add(Manifest point, bool is_own, const std::function<bool(std::string_view)>& selects);
};

// What a run has seen of the source, besides its manifest.
struct SourceChanges {
  std::map<std::string, Uuid> topic_ids;  // including the unselected topics
  // By topic and partition: the offset from which the source lacks the baseline's records.
  std::map<std::string, std::map<std::int32_t, std::int64_t>> rewinds;
};

// Sets the losses and the other topics of `next`. If most of the data is lost, it returns the time of the point to
// restore. Losses that were found up to `accepted_ms` do not count for that.
[[nodiscard]] std::optional<std::int64_t> compare_with_baseline(const Baseline& baseline, const SourceChanges& source,
                                                                std::int64_t accepted_ms, Manifest& next);

}  // namespace dohle::backup
