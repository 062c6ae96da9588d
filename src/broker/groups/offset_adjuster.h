// OffsetAdjuster: reports added partitions and truncated logs to a shard's group coordinator, and asks the leaders of
// those logs where they were truncated. One per shard.
#pragma once

#include <coordinator/group/group_coordinator.h>
#include <metadata/publisher.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "groups/end_offsets.h"
#include "groups/topic_history.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

class OffsetAdjuster final : public metadata::MetadataListener {
 public:
  // All must outlive this object. Call close() before destroying it.
  OffsetAdjuster(BrokerShard& here, metadata::ShardMetadata& metadata, TopicHistory& history,
                 coordinator::GroupCoordinator& coordinator, EndOffsets& end_offsets);

  // Verifies offsets in the background until none is left. Call it when a coordinator's partition starts to load.
  void verify_offsets();
  // After the coordinator has stopped and `end_offsets` is closed.
  [[nodiscard]] runtime::Task<void> close();

  void on_metadata_update(const metadata::MetadataUpdate& update) override;

 private:
  [[nodiscard]] runtime::Task<void> verify_until_done(runtime::Gate::Pass pass);

  BrokerShard& here_;
  metadata::ShardMetadata& metadata_;
  TopicHistory& history_;
  coordinator::GroupCoordinator& coordinator_;
  EndOffsets& end_offsets_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
