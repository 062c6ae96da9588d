// StateOperations: runs the operations that change a group's share state. Each takes three steps: a turn records it, a
// request goes to the share coordinators, and another turn records the result. One for each partition of
// __consumer_offsets.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/share_state_persister.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "group/machine/group_machine.h"

namespace dohle::coordinator::share {

// The operations of one group run one at a time. Otherwise a deletion could overtake an initialization, and leave a
// partition that is recorded as initialized without state. This object and the arguments must outlive the tasks.
class StateOperations {
 public:
  StateOperations(PartitionRuntime& runtime, GroupMachine& machine, ShareStatePersister& persister)
      : runtime_(runtime), machine_(machine), persister_(persister) {}

  [[nodiscard]] bool is_busy(std::string_view group_id) const { return locks_.contains(group_id); }

  // Initializes the subscribed partitions that have no state. After a failure the next heartbeat asks again.
  [[nodiscard]] runtime::Task<void> initialize(std::string group_id);
  [[nodiscard]] runtime::Task<GroupResult<protocol::AlterShareGroupOffsetsResponse>> alter_offsets(
      const protocol::AlterShareGroupOffsetsRequest& request);
  [[nodiscard]] runtime::Task<GroupResult<protocol::DeleteShareGroupOffsetsResponse>> delete_offsets(
      const protocol::DeleteShareGroupOffsetsRequest& request);
  // Deletes the share state, and then the group.
  [[nodiscard]] runtime::Task<protocol::ErrorCode> delete_group(std::string group_id);

 private:
  struct GroupLock {
    std::shared_ptr<runtime::Mutex> mutex;
    runtime::Mutex::Hold hold;
  };
  [[nodiscard]] runtime::Task<GroupLock> lock(std::string group_id);

  PartitionRuntime& runtime_;
  GroupMachine& machine_;
  ShareStatePersister& persister_;
  std::map<std::string, std::weak_ptr<runtime::Mutex>, std::less<>> locks_;  // those that are held
};

}  // namespace dohle::coordinator::share
