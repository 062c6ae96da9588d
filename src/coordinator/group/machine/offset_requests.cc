// GroupCoordinator's answers about offsets, and about groups as a whole.

#include <coordinator/core/partition_runtime.h>
#include <coordinator/group/group_coordinator.h>
#include <coordinator/group/offset_errors.h>

#include "group/machine/group_machine.h"
#include "group/machine/group_partition.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// Consumers before 3.9 neither expect these nor COORDINATOR_NOT_AVAILABLE in OffsetFetch.
ErrorCode fetch_operation_error(ErrorCode error) {
  error = operation_error(error);
  return error == ErrorCode::kCoordinatorNotAvailable ? ErrorCode::kNotCoordinator : error;
}

}  // namespace

Task<protocol::OffsetCommitResponse> GroupCoordinator::commit_offsets(std::int32_t partition, RequestContext context,
                                                                      const protocol::OffsetCommitRequest& request) {
  const auto found = partitions_.pin(partition);
  auto done = co_await found.run([&](Turn& turn) { return found->machine().commit_offsets(turn, context, request); });
  co_return done ? std::move(*done) : commit_error(request, done.error());
}

Task<protocol::TxnOffsetCommitResponse> GroupCoordinator::commit_in_transaction(
    std::int32_t partition, RequestContext context, const protocol::TxnOffsetCommitRequest& request,
    std::uint64_t guard) {
  const auto found = partitions_.pin(partition);
  if (found.error != ErrorCode::kNone) co_return commit_error(request, found.error);
  const TransactionalWrite write{ProducerId(request.producer_id), request.producer_epoch, guard};
  auto done = co_await found->run_in_transaction(
      write, [&](Turn& turn) { return found->machine().commit_in_transaction(turn, context, request); });
  co_return done ? std::move(*done) : commit_error(request, operation_error(done.error()));
}

Task<ErrorCode> GroupCoordinator::end_transaction(std::int32_t partition, TransactionEnd end) {
  const auto found = partitions_.pin(partition);
  if (found.error != ErrorCode::kNone) co_return found.error;
  co_return co_await found->end_transaction(end);
}

Task<FetchedGroup> GroupCoordinator::fetch_offsets(std::int32_t partition, RequestContext context,
                                                   const FetchGroup& request, bool require_stable) {
  const auto found = partitions_.pin(partition);
  if (found.error != ErrorCode::kNone) co_return fetch_error(request, found.error, context.api_version);
  auto done = co_await found->run([&](Turn&) { return found->machine().fetch_offsets(request, require_stable); });
  if (!done) co_return fetch_error(request, fetch_operation_error(done.error()), context.api_version);
  co_return std::move(*done);
}

Task<protocol::OffsetDeleteResponse> GroupCoordinator::delete_offsets(std::int32_t partition, RequestContext,
                                                                      const protocol::OffsetDeleteRequest& request) {
  const auto found = partitions_.pin(partition, check_group_id(request.group_id));
  auto done = co_await found.run([&](Turn& turn) { return found->machine().delete_offsets(turn, request); });
  co_return done ? std::move(*done) : protocol::OffsetDeleteResponse{.error_code = number(done.error())};
}

Task<DescribedGroups> GroupCoordinator::describe_groups(std::int32_t partition, RequestContext context,
                                                        std::vector<std::string> group_ids) {
  const auto found = partitions_.pin(partition);
  auto done = co_await found.run(
      [&](Turn&) -> Decision<DescribedGroups> { return found->machine().describe(group_ids, context.api_version); });
  co_return done ? std::move(*done) : failed_descriptions<DescribedGroups>(group_ids, done.error());
}

Task<DeletedGroups> GroupCoordinator::delete_groups(std::int32_t partition, RequestContext,
                                                    std::vector<std::string> group_ids) {
  const auto found = partitions_.pin(partition);
  DeletedGroups results(group_ids.size());
  std::vector<std::size_t> with_share_state;  // indexes
  const auto done = co_await found.run([&](Turn& turn) {
    for (std::size_t i = 0; i < group_ids.size(); ++i) {
      results[i].group_id = Text(group_ids[i]);
      const Group* group = found->machine().groups().find_any(group_ids[i]);
      if (group != nullptr && group->is_empty() && group->has_share_state()) {
        with_share_state.push_back(i);
      } else {
        results[i].error_code = number(found->machine().delete_group(turn, group_ids[i]));
      }
    }
  });
  if (!done) co_return failed_descriptions<DeletedGroups>(group_ids, done.error());
  for (const std::size_t i : with_share_state) {
    const ErrorCode outcome = co_await found->share_state.delete_group(group_ids[i]);
    results[i].error_code = number(outcome);
  }
  co_return results;
}

Task<protocol::ListGroupsResponse> GroupCoordinator::list_groups(const protocol::ListGroupsRequest& request) {
  return partitions_.list(&protocol::ListGroupsResponse::groups, [&request](GroupPartition& each, Turn&, auto& rows) {
    each.machine().list(request, rows);
  });
}

}  // namespace dohle::coordinator
