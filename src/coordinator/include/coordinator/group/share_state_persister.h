// ShareStatePersister: what the group coordinator needs from the share coordinators (KIP-932).
#pragma once

#include <protocol/messages/delete_share_group_state_request.h>
#include <protocol/messages/initialize_share_group_state_request.h>
#include <runtime/task.h>

namespace dohle::coordinator {

// Called on the group coordinator's shard. Each call ends within a limited time, with a result for every partition of
// its request, in the same order. A partition that reports an error may still have been changed.
class ShareStatePersister {
 public:
  virtual ~ShareStatePersister() = default;
  [[nodiscard]] virtual runtime::Task<protocol::InitializeShareGroupStateResponse> initialize(
      protocol::InitializeShareGroupStateRequest request) = 0;
  [[nodiscard]] virtual runtime::Task<protocol::DeleteShareGroupStateResponse> remove(
      protocol::DeleteShareGroupStateRequest request) = 0;
};

}  // namespace dohle::coordinator
