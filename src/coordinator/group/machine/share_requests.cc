// GroupCoordinator's entry points for the offsets of share groups (KIP-932).
#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>

#include "group/machine/group_machine.h"
#include "group/machine/group_partition.h"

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

Task<SharePartitionList> GroupCoordinator::list_share_partitions(std::int32_t partition, RequestContext /*context*/,
                                                                 const ShareOffsetsGroup& request) {
  const auto found = partitions_.pin(partition);
  co_return co_await found.run(
      [&](Turn&) -> SharePartitionList { return found->machine().share().initialized_partitions(request.group_id); });
}

Task<protocol::AlterShareGroupOffsetsResponse> GroupCoordinator::alter_share_offsets(
    std::int32_t partition, RequestContext /*context*/, const protocol::AlterShareGroupOffsetsRequest& request) {
  using Response = protocol::AlterShareGroupOffsetsResponse;
  const auto found = partitions_.pin(partition);
  const ErrorCode error = request.group_id.empty() ? ErrorCode::kInvalidGroupId : found.error;
  if (error != ErrorCode::kNone) co_return share_offsets_response<Response>(refuse(error));
  co_return share_offsets_response(co_await found->share_state.alter_offsets(request));
}

Task<protocol::DeleteShareGroupOffsetsResponse> GroupCoordinator::delete_share_offsets(
    std::int32_t partition, RequestContext /*context*/, const protocol::DeleteShareGroupOffsetsRequest& request) {
  using Response = protocol::DeleteShareGroupOffsetsResponse;
  const auto found = partitions_.pin(partition);
  const ErrorCode error = request.group_id.empty() ? ErrorCode::kInvalidGroupId : found.error;
  if (error != ErrorCode::kNone) co_return share_offsets_response<Response>(refuse(error));
  co_return share_offsets_response(co_await found->share_state.delete_offsets(request));
}

}  // namespace dohle::coordinator
