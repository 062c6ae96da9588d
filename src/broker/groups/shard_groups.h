// ShardGroups: groups on one shard of the broker: the coordinator of the __consumer_offsets partitions led here, the
// partitions under it, and the way from any group to its coordinator.
#pragma once

#include <string>
#include <vector>

#include <base/topic_name.h>
#include <coordinator/group/group_coordinator.h>
#include <replication/leadership_listener.h>
#include <runtime/shard.h>

#include "groups/end_offsets.h"
#include "groups/group_metadata.h"
#include "groups/offset_adjuster.h"
#include "groups/topic_history.h"
#include "shard/broker_shard.h"
#include "shard/led_partitions.h"
#include "share/share_state_client.h"

namespace dohle::broker {

class ShardGroups final : public replication::LeadershipListener {
 public:
  // On the shard of `here`. All arguments but `config` must outlive this object.
  ShardGroups(BrokerShard& here, runtime::Shards& shards,
              const runtime::PerShard<coordinator::GroupCoordinator>& coordinators, ShareStateClient& share_state,
              metadata::ShardMetadata& metadata, const coordinator::GroupConfig& config);

  [[nodiscard]] coordinator::GroupCoordinator& coordinator() { return coordinator_; }
  [[nodiscard]] coordinator::Router<coordinator::GroupCoordinator>& router() { return router_; }
  [[nodiscard]] const coordinator::MetadataView& metadata_view() const { return metadata_; }
  // Whether group.coordinator.rebalance.protocols has the consumer protocol.
  [[nodiscard]] bool serves_consumer_protocol() const { return serves_consumer_protocol_; }
  [[nodiscard]] bool serves_streams_protocol() const { return serves_streams_protocol_; }
  [[nodiscard]] EndOffsets& end_offsets() { return end_offsets_; }
  // Of the groups that are led here. Others run in between.
  [[nodiscard]] runtime::Task<std::vector<coordinator::CommittedPosition>> committed_positions();
  // Answers everyone who is parked, and waits until nothing runs. Before the partitions close.
  [[nodiscard]] runtime::Task<void> stop();

  // LeadershipListener
  void on_leading(const PartitionRef& partition) override;
  void on_stopped_leading(const std::string& topic, std::int32_t partition) override;
  void on_topics_deleted(const std::vector<TopicId>& ids, const std::vector<std::string>& names) override;

 private:
  const bool serves_consumer_protocol_;
  const bool serves_streams_protocol_;
  EndOffsets end_offsets_;
  LedPartitions partitions_;
  TopicHistory history_;
  GroupMetadata metadata_;
  coordinator::GroupCoordinator coordinator_;
  coordinator::Router<coordinator::GroupCoordinator> router_;
  OffsetAdjuster adjuster_;
};

}  // namespace dohle::broker
