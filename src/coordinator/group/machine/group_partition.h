// One partition of __consumer_offsets while this node leads it.
#pragma once

#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>

#include "group/machine/group_machine.h"
#include "group/machine/state_operations.h"

namespace dohle::coordinator {

struct GroupPartition : PartitionRuntime {
  GroupPartition(std::int32_t partition, LeaderEpoch epoch, std::unique_ptr<GroupMachine> owned,
                 PartitionWriter& writer, ShareStatePersister& persister, runtime::SettledClock& clock,
                 const RuntimeConfig& config)
      : PartitionRuntime(partition, epoch, std::move(owned), writer, clock, config),
        share_state(*this, machine(), persister) {}

  [[nodiscard]] GroupMachine& machine() { return static_cast<GroupMachine&>(PartitionRuntime::machine()); }

  share::StateOperations share_state;
};

using GroupPin = PartitionTable<GroupPartition>::Pin;

[[nodiscard]] inline protocol::ErrorCode check_group_id(std::string_view group_id) {
  return group_id.empty() ? protocol::ErrorCode::kInvalidGroupId : protocol::ErrorCode::kNone;
}

// The result of a request about several groups that the partition cannot serve: every group with the same error.
template <typename Described>
[[nodiscard]] Described failed_descriptions(const std::vector<std::string>& group_ids, protocol::ErrorCode error) {
  Described failed(group_ids.size());
  for (std::size_t i = 0; i < group_ids.size(); ++i) {
    failed[i].group_id = Text(group_ids[i]);
    failed[i].error_code = number(error);
  }
  return failed;
}

}  // namespace dohle::coordinator
