// AddedPartitions: a group starts a partition that was added to its topic at offset 0. With auto.offset.reset=latest,
// its consumers would otherwise skip the records that arrive before they learn of the partition. No I/O.
//
// A missing offset does not show that a partition was added: librdkafka commits nothing for a quiet partition.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>

#include <coordinator/core/turn.h>
#include <coordinator/group/metadata_view.h>

#include "group/group_map.h"
#include "group/offset_store.h"

namespace dohle::coordinator {

class AddedPartitions {
 public:
  // All must outlive this object.
  AddedPartitions(const GroupMap& groups, const OffsetStore& offsets, const MetadataView& metadata)
      : groups_(groups), offsets_(offsets), metadata_(metadata) {}

  // Commits offset 0 for the groups that have offsets on the topic, and retries until that is written. Other groups
  // with subscribed members get it only in memory and for a limited time, because they may never commit.
  void on_growth(Turn& turn, const TopicGrowth& growth);
  // Repeats earlier growths for the groups whose offsets predate them, because the previous coordinator may have
  // failed.
  void on_loaded(Turn& turn);
  // For a partition without a committed offset.
  [[nodiscard]] bool starts_at_zero(const Group& group, std::string_view topic, std::int32_t partition) const;

 private:
  using Key = std::tuple<std::string, Uuid, std::int32_t>;  // group, topic, first partition

  void add(Turn& turn, const Group& group, const TopicGrowth& growth, bool is_stored);
  void commit(Turn& turn, const Key& key, std::int32_t end) const;

  const GroupMap& groups_;
  const OffsetStore& offsets_;
  const MetadataView& metadata_;
  std::map<Key, std::int32_t> ends_;  // the partitions whose start is not committed
};

}  // namespace dohle::coordinator
