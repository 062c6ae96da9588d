// GroupCoordinator's answers to members of the consumer protocol (KIP-848).
#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>

#include "core/operation_error.h"
#include "group/machine/group_machine.h"
#include "group/machine/group_partition.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

Task<protocol::ConsumerGroupHeartbeatResponse> GroupCoordinator::consumer_heartbeat(
    std::int32_t partition, RequestContext context, const protocol::ConsumerGroupHeartbeatRequest& request) {
  auto pass = gate_.enter();
  protocol::ConsumerGroupHeartbeatResponse response;
  std::shared_ptr<Partition> found;
  GroupError error{find(partition, found), {}};
  if (error.code != ErrorCode::kCoordinatorNotAvailable) {
    auto checked = check_heartbeat(request, context.api_version, config_.consumer.assignors);
    if (!checked) error = std::move(checked.error());
  }
  if (error.code == ErrorCode::kNone) {
    auto done = co_await found->runtime.run([&](Turn& turn) -> Decision<protocol::ConsumerGroupHeartbeatResponse> {
      auto answer = found->machine->consumer().heartbeat(turn, context, request);
      if (answer) return std::move(*answer);
      error = std::move(answer.error());
      return std::unexpected(error.code);
    });
    if (done) co_return std::move(*done);
    error.code = operation_error(done.error());
  }
  response.error_code = number(error.code);
  if (!error.message.empty()) response.error_message = Text(error.message);
  co_return response;
}

Task<DescribedConsumerGroups> GroupCoordinator::describe_consumer_groups(std::int32_t partition, RequestContext,
                                                                         std::vector<std::string> group_ids) {
  auto pass = gate_.enter();
  std::shared_ptr<Partition> found;
  ErrorCode error = find(partition, found);
  if (error == ErrorCode::kNone) {
    auto done = co_await found->runtime.run(
        [&](Turn&) -> Decision<DescribedConsumerGroups> { return found->machine->describe_consumers(group_ids); });
    if (done) co_return std::move(*done);
    error = operation_error(done.error());
  }
  co_return failed_descriptions<DescribedConsumerGroups>(group_ids, error);
}

}  // namespace dohle::coordinator
