// MirrorHistory: what mirrors have stored on the target, and what the clusters' present records cannot show.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <client/admin.h>
#include <mirror/comparison_checkpoint.h>
#include <mirror/record_reader.h>

#include "connectors/mirror/mirror_records.h"
#include "connectors/mirror/replication_policy.h"

namespace dohle::connect::mm2 {

class MirrorHistory {
 public:
  // Where a record is stored.
  struct Location {
    TopicPartition partition;
    std::string key;
  };

  // Both outlive this object.
  MirrorHistory(client::Admin& target, const ReplicationPolicy& policy) : target_(target), policy_(policy) {}

  // Reads what is new in the offsets and checkpoints topics. The admin has the metadata of all topics.
  [[nodiscard]] runtime::Task<client::Answer<>> catch_up();

  // The verifier's checkpoints, by the source's partition. The key is "TOPIC-PARTITION".
  [[nodiscard]] runtime::Task<client::Answer<std::map<std::string, mirror::ComparisonCheckpoint>>> read_verified();
  // Writes those that have changed since the last call; an empty one is deleted. Creates the topic.
  [[nodiscard]] runtime::Task<Result<>> store_verified(std::map<std::string, std::string> checkpoints,
                                                       std::int64_t replication_factor);

  // Those of selected topics that have not been acknowledged.
  [[nodiscard]] const std::map<StoredWarning, Location>& warnings() const { return warnings_; }
  // By the partitions of the source.
  [[nodiscard]] const std::map<TopicPartition, SourcePosition>& positions() const { return positions_; }
  // The groups that have had a checkpoint, with its partition on the target.
  [[nodiscard]] const std::set<std::pair<std::string, TopicPartition>>& copied_groups() const { return copied_groups_; }

 private:
  void take_offset(const client::ConsumerRecord& record);

  client::Admin& target_;
  const ReplicationPolicy& policy_;
  mirror::LogFollower follower_;
  std::map<std::string, std::string> stored_verified_;
  std::map<StoredWarning, Location> warnings_;
  std::map<TopicPartition, SourcePosition> positions_;
  std::set<std::pair<std::string, TopicPartition>> copied_groups_;
};

}  // namespace dohle::connect::mm2
