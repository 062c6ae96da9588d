// Controller: AlterPartition, AssignReplicasToDirs, ElectLeaders and the reassignments.
#include <chrono>
#include <utility>

#include <controller/controller_state.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {
namespace {

constexpr std::chrono::milliseconds kElectionCheckInterval{20};

}  // namespace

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
  const auto pass = gate_.enter();
  const std::shared_ptr<Term> term = term_;
  auto response = co_await respond(
      request, [this, &request](Term& active) { return managers_->partitions.elect_leaders(active.view(), request); });
  if (term == nullptr || term->requested_offers.empty() || request.election_type != std::to_underlying(ElectionType::kPreferred)) co_return response;
  // Some of the elections wait for their leaders to drain.
  const runtime::MonotonicTime deadline = shard_.clock().now() + kMaxOfferWait + kDelayReportInterval;
  for (auto& topic : response.replica_election_results) {
    for (auto& result : topic.partition_result) {
      const auto is_pending = [&] {
        const auto* partition = loader_.publisher().image()->topics().find(topic.topic.get(), result.partition_id);
        return result.error_code == 0 && partition != nullptr && !partition->has_preferred_leader();
      };
      while (is_pending() && shard_.clock().now() < deadline) {
        if (!co_await runtime::sleep_for(kElectionCheckInterval, &term->stop)) break;
      }
      if (!is_pending()) continue;
      result.error_code = number(protocol::ErrorCode::kPreferredLeaderNotAvailable);
      result.error_message = "The followers lack records that the leader has acknowledged with acks=1.";
    }
  }
  co_return response;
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
