// PartitionIndex: finds the partitions of a broker without walking all partitions. Sans-I/O.
//
// A partition is listed under each broker that it names as its leader, as a replica, or in its ISR, ELR or last known
// ELR. One without a leader is also listed under kNoLeader.
//
// One index covers both images of a controller, the committed one and the newest one, so a failover has nothing to
// rebuild. A lookup may therefore return more partitions than name the broker, but never fewer.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include <absl/container/btree_set.h>

#include <base/ids.h>
#include <metadata/image.h>
#include <metadata/publisher.h>

namespace dohle::metadata {

// The pointers live as long as the image.
struct IndexedPartition {
  const TopicImage* topic;
  std::int32_t id;
  const PartitionRegistration* partition;
};

class PartitionIndex {
 public:
  // Makes the index cover `image` as well.
  void add_all(const MetadataImage& image);
  // A covered image has changed from `before` to `after`. `other` is the second covered image, or `after` if there is
  // none; its entries are kept.
  void on_change(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes,
                 const MetadataImage& other);

  // The partitions of a covered `image` that are listed under any of `brokers`, once each, by topic id and partition.
  [[nodiscard]] std::vector<IndexedPartition> find(const MetadataImage& image,
                                                   std::span<const std::int32_t> brokers) const;
  [[nodiscard]] std::vector<IndexedPartition> find(const MetadataImage& image, std::int32_t broker) const {
    return find(image, {&broker, 1});
  }

 private:
  std::map<std::int32_t, absl::btree_set<TopicIdPartition>> by_broker_;
};

}  // namespace dohle::metadata
