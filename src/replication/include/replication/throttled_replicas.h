// ThrottledReplicas: whose copying is throttled, as leader.replication.throttled.replicas and
// follower.replication.throttled.replicas of the topics have it; and the rates, as the brokers have them (KIP-73).
#pragma once

#include <string_view>
#include <vector>

#include <base/hash_map.h>
#include <base/ids.h>
#include <metadata/publisher.h>
#include <replication/replication_quota.h>

namespace dohle::replication {

class ThrottledReplicas {
 public:
  explicit ThrottledReplicas(BrokerId self) : self_(self) {}

  void on_metadata_update(const metadata::MetadataUpdate& update);
  // This broker feeds the partition's followers within a limit, or follows within one.
  [[nodiscard]] bool leads(const TopicIdPartition& id) const { return contains(as_leader_, id); }
  [[nodiscard]] bool follows(const TopicIdPartition& id) const { return contains(as_follower_, id); }

 private:
  struct Partitions {
    bool all = false;
    std::vector<std::int32_t> some;
  };
  using ByTopic = HashMap<TopicId, Partitions>;
  [[nodiscard]] static bool contains(const ByTopic& topics, const TopicIdPartition& id);
  void set(ByTopic& topics, const TopicId& topic, std::string_view value) const;

  BrokerId self_;
  ByTopic as_leader_;
  ByTopic as_follower_;
};

// Applies the rates that are in force on this broker: its own, else those of all brokers. It also discards unused
// quota, because a change of the throttle settings precedes a reassignment.
void set_replication_rates(const metadata::MetadataImage& image, BrokerId self, ReplicationQuotas& quotas,
                           runtime::MonotonicTime now);

}  // namespace dohle::replication
