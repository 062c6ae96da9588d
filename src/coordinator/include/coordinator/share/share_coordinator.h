// ShareCoordinator: the share coordinator of one shard (KIP-932), for the partitions of __share_group_state that live
// on that shard and are led by this broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include <base/ids.h>
#include <coordinator/core/partition_table.h>
#include <coordinator/group/metadata_view.h>
#include <coordinator/partition_writer.h>
#include <coordinator/share/share_coordinator_config.h>
#include <coordinator/share/share_partition_key.h>
#include <coordinator/share/state_messages.h>
#include <runtime/clock.h>
#include <runtime/settled_clock.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::coordinator {

class ShareCoordinator {
 public:
  using EpochStartLookup = std::function<runtime::Task<std::optional<std::int64_t>>(TopicIdPartition, std::int32_t)>;
  struct Parts {
    runtime::Shard& shard;
    PartitionWriter& writer;
    runtime::SettledClock& clock;
    const MetadataView& metadata;
    // Deletes the records of a partition of __share_group_state before a committed offset.
    std::function<Result<>(std::int32_t partition, Offset offset)> delete_records;
    // The first offset of a data partition from the given leader epoch on. No value if its leader does not respond.
    EpochStartLookup find_epoch_start;
  };
  struct Metrics {
    std::size_t share_partitions = 0;
    std::uint64_t writes = 0;         // partitions of WriteShareGroupState requests
    runtime::Duration write_time{0};  // of all those, until they were committed or failed
    std::map<std::int32_t, Offset> pruned_offsets;
  };

  // What `parts` refers to must outlive this object. Call stop() before destroying it.
  ShareCoordinator(Parts parts, const ShareCoordinatorConfig& config);
  ShareCoordinator(const ShareCoordinator&) = delete;
  ShareCoordinator& operator=(const ShareCoordinator&) = delete;

  // Loads the partition in the background; requests fail with COORDINATOR_LOAD_IN_PROGRESS meanwhile.
  void elected(std::int32_t partition, LeaderEpoch epoch);
  // Pending requests of the partition fail with NOT_COORDINATOR.
  void resigned(std::int32_t partition);
  // Deletes the state of all share partitions of these topics, in the background.
  void topics_deleted(std::span<const Uuid> topic_ids);
  [[nodiscard]] runtime::Task<void> stop();

  // Executes one share partition of a request of state_messages.h, and completes when all that the result depends on is
  // committed. `partition` is key.state_partition(). `key` and `input` must outlive the task, and may belong to another
  // shard.
  template <typename Request>
  [[nodiscard]] runtime::Task<StateResult<Request>> execute(std::int32_t partition, const SharePartitionKey& key,
                                                            const StateInput<Request>& input);

  [[nodiscard]] Metrics metrics() const;
  // Of the share partitions that have a start offset, in all loaded partitions.
  [[nodiscard]] std::vector<ShareProgress> progress() const;

 private:
  void prune(std::int32_t partition, Offset offset);
  [[nodiscard]] runtime::Task<Decision<void>> follow_truncation(const PartitionTable<PartitionRuntime>::Pin& led,
                                                                const SharePartitionKey& key);

  const Parts parts_;
  const ShareCoordinatorConfig config_;
  PartitionTable<PartitionRuntime> partitions_;
  Metrics metrics_;
};

}  // namespace dohle::coordinator
