// GroupCoordinator's entry points for streams groups (KIP-1071).
#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>

#include "core/operation_error.h"
#include "group/machine/group_machine.h"
#include "group/machine/group_partition.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

Task<StreamsHeartbeatResult> GroupCoordinator::streams_heartbeat(
    std::int32_t partition, RequestContext context, const protocol::StreamsGroupHeartbeatRequest& request) {
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  GroupError error{find(partition, found), {}};
  if (error.code != ErrorCode::kCoordinatorNotAvailable) {
    if (auto checked = streams::check_heartbeat(request); !checked) error = std::move(checked.error());
  }
  if (error.code == ErrorCode::kNone) {
    auto done = co_await found->runtime.run([&](Turn& turn) -> Decision<StreamsHeartbeatResult> {
      auto result = found->machine->streams().heartbeat(turn, context, request);
      if (result) return std::move(*result);
      error = std::move(result.error());
      return std::unexpected(error.code);
    });
    if (done) co_return std::move(*done);
    error.code = operation_error(done.error());
  }
  StreamsHeartbeatResult failed;
  failed.response.error_code = number(error.code);
  if (!error.message.empty()) failed.response.error_message = Text(error.message);
  co_return failed;
}

Task<DescribedStreamsGroups> GroupCoordinator::describe_streams_groups(std::int32_t partition, RequestContext,
                                                                       std::vector<std::string> group_ids) {
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  ErrorCode error = find(partition, found);
  if (error == ErrorCode::kNone) {
    auto done = co_await found->runtime.run(
        [&](Turn&) -> Decision<DescribedStreamsGroups> { return found->machine->streams().describe(group_ids); });
    if (done) co_return std::move(*done);
    error = operation_error(done.error());
  }
  co_return failed_descriptions<DescribedStreamsGroups>(group_ids, error);
}

}  // namespace dohle::coordinator
