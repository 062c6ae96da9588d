// TopicHistory: the changes of topics after which committed offsets must be adjusted: added partitions, and partitions
// that may have lost records. It outlives the coordinators of a shard, so that a new one can finish the work. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <base/ids.h>
#include <coordinator/group/metadata_view.h>
#include <metadata/publisher.h>

namespace dohle::broker {

class TopicHistory {
 public:
  struct Changes {
    std::vector<coordinator::TopicGrowth> growths;
    std::set<TopicIdPartition> truncated;
  };

  // Unless `is_enabled`, the history stays empty.
  explicit TopicHistory(bool is_enabled) : is_enabled_(is_enabled) {}

  // Records the changes of `update` and returns them. The history of a deleted topic is dropped.
  // Of an update that is replayed at startup, only the unclean elections count: they usually happen while the
  // coordinators are down too.
  Changes record(const metadata::MetadataUpdate& update, bool is_replay);

  [[nodiscard]] std::span<const coordinator::TopicGrowth> growths() const { return growths_; }
  // The last unclean election that was recorded or the cluster's last restore of disks, whichever is later.
  [[nodiscard]] std::optional<coordinator::LogTruncation> truncation(const metadata::MetadataImage& image,
                                                                     const TopicIdPartition& partition) const;
  // False if truncation() has no value for any partition.
  [[nodiscard]] bool may_have_truncations(const metadata::MetadataImage& image) const;

 private:
  const bool is_enabled_;
  std::vector<coordinator::TopicGrowth> growths_;
  std::map<TopicIdPartition, coordinator::LogTruncation> unclean_elections_;
};

}  // namespace dohle::broker
