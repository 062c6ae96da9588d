// GroupCoordinator's entry points for consumer, share and streams groups.
#include <utility>

#include "group/machine/group_partition.h"
#include "group/machine/run_decision.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// `checked` is the result of the checks that need no state.
template <typename F>
Task<std::invoke_result_t<F&, Turn&>> run_heartbeat(const GroupPin& found, GroupResult<> checked, F decide) {
  if (!checked && found.error != ErrorCode::kCoordinatorNotAvailable) co_return std::unexpected(checked.error());
  if (found.error != ErrorCode::kNone) co_return refuse(found.error);
  co_return co_await run_decision(*found.partition, std::move(decide));
}

template <typename Request>
Request::Response error_response(const Request& /*request*/, const GroupError& error) {
  typename Request::Response response;
  response.error_code = number(error.code);
  if (!error.message.empty()) response.error_message = Text(error.message);
  return response;
}

Task<void> initialize_share_state(GroupPin found, std::string group_id) {
  co_await found->share_state.initialize(std::move(group_id));
}

// Runs a method of StateOperations. The errors of these requests always have a message.
template <typename Request>
Task<typename Request::Response> change_share_offsets(GroupPin found, const Request& request, auto operation) {
  GroupError error{request.group_id.empty() ? ErrorCode::kInvalidGroupId : found.error};
  if (error.code == ErrorCode::kNone) {
    auto result = co_await (found->share_state.*operation)(request);
    if (result) co_return std::move(*result);
    error = result.error();
  }
  if (error.message.empty()) error.message = protocol::message(error.code);
  co_return error_response(request, error);
}

}  // namespace

Task<protocol::ConsumerGroupHeartbeatResponse> GroupCoordinator::consumer_heartbeat(
    std::int32_t partition, RequestContext context, const protocol::ConsumerGroupHeartbeatRequest& request) {
  const auto found = partitions_.pin(partition);
  auto result =
      co_await run_heartbeat(found, check_heartbeat(request, context.api_version, config_.consumer.assignors),
                             [&](Turn& turn) { return found->machine().consumer().heartbeat(turn, context, request); });
  co_return result ? std::move(*result) : error_response(request, result.error());
}

Task<protocol::ShareGroupHeartbeatResponse> GroupCoordinator::share_heartbeat(
    std::int32_t partition, RequestContext context, const protocol::ShareGroupHeartbeatRequest& request) {
  auto found = partitions_.pin(partition);
  auto result = co_await run_heartbeat(found, share::check_heartbeat(request), [&](Turn& turn) {
    return found->machine().share().heartbeat(turn, context, request);
  });
  if (!result) co_return error_response(request, result.error());
  if (result->needs_initialization && !found->share_state.is_busy(request.group_id)) {
    runtime::spawn(initialize_share_state(std::move(found), request.group_id.str()));
  }
  co_return std::move(result->response);
}

Task<StreamsHeartbeatResult> GroupCoordinator::streams_heartbeat(
    std::int32_t partition, RequestContext context, const protocol::StreamsGroupHeartbeatRequest& request) {
  const auto found = partitions_.pin(partition);
  auto result = co_await run_heartbeat(found, streams::check_heartbeat(request), [&](Turn& turn) {
    return found->machine().streams().heartbeat(turn, context, request);
  });
  co_return result ? std::move(*result) : StreamsHeartbeatResult{error_response(request, result.error()), {}};
}

Task<DescribedConsumerGroups> GroupCoordinator::describe_consumer_groups(std::int32_t partition,
                                                                         RequestContext /*context*/,
                                                                         std::vector<std::string> group_ids) {
  const auto found = partitions_.pin(partition);
  auto done = co_await found.run([&](Turn&) -> Decision<DescribedConsumerGroups> {
    return found->machine().groups().describe<ConsumerGroup>(group_ids, found->machine().consumer());
  });
  co_return done ? std::move(*done) : failed_descriptions<DescribedConsumerGroups>(group_ids, done.error());
}

Task<DescribedShareGroups> GroupCoordinator::describe_share_groups(std::int32_t partition, RequestContext /*context*/,
                                                                   std::vector<std::string> group_ids) {
  const auto found = partitions_.pin(partition);
  auto done = co_await found.run([&](Turn&) -> Decision<DescribedShareGroups> {
    return found->machine().groups().describe<share::ShareGroup>(group_ids, found->machine().share());
  });
  if (done) co_return std::move(*done);
  auto failed = failed_descriptions<DescribedShareGroups>(group_ids, done.error());
  for (auto& group : failed) group.error_message = Text(protocol::message(done.error()));
  co_return failed;
}

Task<DescribedStreamsGroups> GroupCoordinator::describe_streams_groups(std::int32_t partition,
                                                                       RequestContext /*context*/,
                                                                       std::vector<std::string> group_ids) {
  const auto found = partitions_.pin(partition);
  auto done = co_await found.run([&](Turn&) -> Decision<DescribedStreamsGroups> {
    return found->machine().groups().describe<streams::StreamsGroup>(group_ids, found->machine().streams());
  });
  co_return done ? std::move(*done) : failed_descriptions<DescribedStreamsGroups>(group_ids, done.error());
}

Task<SharePartitionList> GroupCoordinator::list_share_partitions(std::int32_t partition, RequestContext /*context*/,
                                                                 const ShareOffsetsGroup& request) {
  const auto found = partitions_.pin(partition);
  co_return co_await found.run(
      [&](Turn&) -> SharePartitionList { return found->machine().share().initialized_partitions(request.group_id); });
}

Task<protocol::AlterShareGroupOffsetsResponse> GroupCoordinator::alter_share_offsets(
    std::int32_t partition, RequestContext /*context*/, const protocol::AlterShareGroupOffsetsRequest& request) {
  co_return co_await change_share_offsets(partitions_.pin(partition), request, &share::StateOperations::alter_offsets);
}

Task<protocol::DeleteShareGroupOffsetsResponse> GroupCoordinator::delete_share_offsets(
    std::int32_t partition, RequestContext /*context*/, const protocol::DeleteShareGroupOffsetsRequest& request) {
  co_return co_await change_share_offsets(partitions_.pin(partition), request, &share::StateOperations::delete_offsets);
}

}  // namespace dohle::coordinator
