// GroupCoordinator's entry points for share groups (KIP-932).
#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>

#include "group/machine/group_machine.h"
#include "group/machine/group_partition.h"
#include "group/machine/run_decision.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// The response of AlterShareGroupOffsets or DeleteShareGroupOffsets. Their errors always have a message.
template <typename Response>
Response share_offsets_response(GroupResult<Response> result) {
  if (result) return std::move(*result);
  const GroupError& error = result.error();
  Response response;
  response.error_code = number(error.code);
  response.error_message = error.message.empty() ? Text(protocol::message(error.code)) : Text(error.message);
  return response;
}

}  // namespace

Task<protocol::ShareGroupHeartbeatResponse> GroupCoordinator::share_heartbeat(
    std::int32_t partition, RequestContext context, const protocol::ShareGroupHeartbeatRequest& request) {
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  GroupError error{find(partition, found), {}};
  if (error.code != ErrorCode::kCoordinatorNotAvailable) {
    if (auto checked = share::check_heartbeat(request); !checked) error = std::move(checked.error());
  }
  if (error.code == ErrorCode::kNone) {
    auto result = co_await run_decision(
        found->runtime, [&](Turn& turn) { return found->machine->share().heartbeat(turn, context, request); });
    if (result) {
      if (result->needs_initialization && !found->share_state.is_busy(request.group_id)) {
        runtime::spawn(initialize_share_state(found, request.group_id.str(), gate_.enter()));
      }
      co_return std::move(result->response);
    }
    error = std::move(result.error());
  }
  protocol::ShareGroupHeartbeatResponse response;
  response.error_code = number(error.code);
  if (!error.message.empty()) response.error_message = Text(error.message);
  co_return response;
}

Task<void> GroupCoordinator::initialize_share_state(std::shared_ptr<Partition> partition, std::string group_id,
                                                    [[maybe_unused]] runtime::Gate::Pass pass) {
  co_await partition->share_state.initialize(std::move(group_id));
}

Task<DescribedShareGroups> GroupCoordinator::describe_share_groups(std::int32_t partition, RequestContext /*context*/,
                                                                   std::vector<std::string> group_ids) {
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  ErrorCode error = find(partition, found);
  if (error == ErrorCode::kNone) {
    auto done = co_await found->runtime.run([&](Turn&) -> Decision<DescribedShareGroups> {
      DescribedShareGroups described;
      for (const std::string& id : group_ids) described.push_back(found->machine->share().describe(id));
      return described;
    });
    if (done) co_return std::move(*done);
    error = operation_error(done.error());
  }
  auto failed = failed_descriptions<DescribedShareGroups>(group_ids, error);
  for (auto& group : failed) group.error_message = Text(protocol::message(error));
  co_return failed;
}

Task<SharePartitionList> GroupCoordinator::list_share_partitions(std::int32_t partition, RequestContext /*context*/,
                                                                 const ShareOffsetsGroup& request) {
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  if (const ErrorCode error = find(partition, found); error != ErrorCode::kNone) co_return std::unexpected(error);
  auto done = co_await found->runtime.run(
      [&](Turn&) -> SharePartitionList { return found->machine->share().initialized_partitions(request.group_id); });
  if (!done) co_return std::unexpected(operation_error(done.error()));
  co_return done;
}

Task<protocol::AlterShareGroupOffsetsResponse> GroupCoordinator::alter_share_offsets(
    std::int32_t partition, RequestContext /*context*/, const protocol::AlterShareGroupOffsetsRequest& request) {
  using Response = protocol::AlterShareGroupOffsetsResponse;
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  const ErrorCode error = request.group_id.empty() ? ErrorCode::kInvalidGroupId : find(partition, found);
  if (error != ErrorCode::kNone) co_return share_offsets_response<Response>(refuse(error));
  co_return share_offsets_response(co_await found->share_state.alter_offsets(request));
}

Task<protocol::DeleteShareGroupOffsetsResponse> GroupCoordinator::delete_share_offsets(
    std::int32_t partition, RequestContext /*context*/, const protocol::DeleteShareGroupOffsetsRequest& request) {
  using Response = protocol::DeleteShareGroupOffsetsResponse;
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  const ErrorCode error = request.group_id.empty() ? ErrorCode::kInvalidGroupId : find(partition, found);
  if (error != ErrorCode::kNone) co_return share_offsets_response<Response>(refuse(error));
  co_return share_offsets_response(co_await found->share_state.delete_offsets(request));
}

}  // namespace dohle::coordinator
