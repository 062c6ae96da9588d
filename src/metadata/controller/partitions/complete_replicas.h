// CompleteReplicas: the replicas that had every committed record when they left the ISR and ELR. Sans-I/O.
//
// No metadata record says this, because the records stay those of Apache Kafka. It follows from the order of the
// partition changes, so every controller derives it from the log, and a snapshot does not carry it. Knowing too few
// replicas can delay an election but never makes a wrong one.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include <base/ids.h>
#include <controller/configs/configuration_control.h>
#include <controller/core/partition_index.h>
#include <metadata/publisher.h>

namespace dohle::metadata {

class CompleteReplicas {
 public:
  // `configs` and `index` outlive this object and its copies. `index` covers each image that on_change() gets as
  // `after`.
  CompleteReplicas(const ConfigurationControl& configs, const PartitionIndex& index)
      : configs_(&configs), index_(&index) {}

  // Must see every batch of the log, in order; call clear() when a snapshot replaces some of them.
  void on_change(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes);
  void clear() { *this = CompleteReplicas(*configs_, *index_); }

  // Includes the last known leader, which `image` names.
  [[nodiscard]] bool contains(const MetadataImage& image, const TopicIdPartition& id, std::int32_t broker) const;
  // Whether the image alone says as much.
  [[nodiscard]] bool empty() const { return complete_.empty() && lost_.empty(); }

 private:
  using Replicas = std::map<TopicIdPartition, std::set<std::int32_t>>;

  void track_partition(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes,
                       const TopicIdPartition& id);
  void forget_lost_replicas(const MetadataImage& before, const MetadataImage& after, std::int32_t broker);
  void find_lost_eligible_replicas(const MetadataImage& after, const BrokerRegistration* previous,
                                   const BrokerRegistration& broker);
  void forget_reconfigured_partitions(const MetadataImage& before, const MetadataImage& after);
  [[nodiscard]] bool is_high_watermark_frozen(const MetadataImage& image, const TopicId& topic,
                                              const PartitionRegistration& partition) const;

  const ConfigurationControl* configs_;
  const PartitionIndex* index_;
  Replicas complete_;
  // Replicas that lost their log, but that an Apache Kafka controller left in the ELR or as the last known leader.
  Replicas lost_;
};

}  // namespace dohle::metadata
