// TruncatedOffsets: moves a group back to where a partition lost records. An offset beyond that point would skip the
// records that are written in their place. No I/O: the broker asks the partitions' leaders where that point is.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <base/ids.h>
#include <coordinator/core/turn.h>
#include <coordinator/group/metadata_view.h>

#include "group/offset_store.h"

namespace dohle::coordinator {

class TruncatedOffsets {
 public:
  // Both must outlive this object.
  TruncatedOffsets(const OffsetStore& offsets, const MetadataView& metadata) : offsets_(offsets), metadata_(metadata) {}

  // Marks all offsets of these partitions as unverified.
  void on_truncation(const std::set<TopicIdPartition>& partitions);
  // Marks the offsets that predate their partition's truncation as unverified.
  void on_loaded();

  // Whether the group's present offset must not be returned yet.
  [[nodiscard]] bool is_unverified(std::string_view group, std::string_view topic, std::int32_t partition) const;
  // The existing partitions that have unverified offsets.
  void add_unverified(std::set<TopicIdPartition>& partitions) const;
  // Lowers the unverified offsets of each partition to its entry in `ends`, which is the first offset after the loss.
  void verify(Turn& turn, const std::map<TopicIdPartition, std::int64_t>& ends);

 private:
  // By group, the position of the commit's record. A later commit has another, and is not changed.
  using Commits = std::map<std::string, std::int64_t, std::less<>>;

  template <typename Predicate>
  void mark(Predicate is_affected);

  const OffsetStore& offsets_;
  const MetadataView& metadata_;
  std::map<TopicIdPartition, Commits> unverified_;
};

}  // namespace dohle::coordinator
