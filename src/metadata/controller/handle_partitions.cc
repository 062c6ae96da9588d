// Controller: AlterPartition, AssignReplicasToDirs, ElectLeaders and the reassignments.
#include <controller/controller_state.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {

runtime::Task<protocol::AlterPartitionResponse> Controller::execute(const protocol::AlterPartitionRequest& request,
                                                                    ControllerRequestContext context) {
  co_return co_await respond(request, [this, &request, version = context.api_version](Term& term) {
    return managers_->partitions.alter_partition(term.view(), request, version);
  });
}

runtime::Task<protocol::AssignReplicasToDirsResponse> Controller::execute(
    const protocol::AssignReplicasToDirsRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request, [this, &request](Term& term) {
    return managers_->partitions.assign_replicas_to_dirs(term.view(), request);
  });
}

runtime::Task<protocol::ElectLeadersResponse> Controller::execute(const protocol::ElectLeadersRequest& request,
                                                                  ControllerRequestContext /*context*/) {
  co_return co_await respond(
      request, [this, &request](Term& term) { return managers_->partitions.elect_leaders(term.view(), request); });
}

runtime::Task<protocol::AlterPartitionReassignmentsResponse> Controller::execute(
    const protocol::AlterPartitionReassignmentsRequest& request, ControllerRequestContext /*context*/) {
  co_return co_await respond(request, [this, &request](Term& term) {
    return managers_->partitions.alter_reassignments(term.view(), request);
  });
}

runtime::Task<protocol::ListPartitionReassignmentsResponse> Controller::execute(
    const protocol::ListPartitionReassignmentsRequest& request, ControllerRequestContext /*context*/) {
  // Of what is committed.
  if (is_active()) co_return managers_->partitions.list_reassignments(*loader_.image(), request);
  co_return error_response(request, protocol::ErrorCode::kNotController);
}

}  // namespace dohle::metadata
