// One partition of __consumer_offsets while this node leads it.
#pragma once

#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>

#include "group/machine/group_machine.h"
#include "group/machine/state_operations.h"

namespace dohle::coordinator {

// Tasks that work on a partition hold it by shared_ptr, so that one that was resigned outlives them.
struct GroupCoordinator::Partition {
  Partition(std::int32_t partition, LeaderEpoch epoch, GroupMachine* machine_in, std::unique_ptr<StateMachine> owned,
            PartitionWriter& writer, ShareStatePersister& persister, runtime::SettledClock& clock,
            const RuntimeConfig& config)
      : machine(machine_in),
        runtime(partition, epoch, std::move(owned), writer, clock, config),
        share_state(runtime, *machine, persister) {}
  GroupMachine* machine;  // owned by the runtime
  PartitionRuntime runtime;
  share::StateOperations share_state;
};

// The result of a describe request that the partition cannot serve: every group with the same error.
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
