// Controller: what clients ask of the quorum itself, DescribeQuorum, AddRaftVoter and RemoveRaftVoter. Raft answers,
// whether it leads or not; they come this way so that brokers reach them like everything else of the controller.
#include <controller/core/controller_messages.h>
#include <metadata/controller.h>

namespace dohle::metadata {

runtime::Task<protocol::DescribeQuorumResponse> Controller::execute(const protocol::DescribeQuorumRequest& request,
                                                                    ControllerRequestContext context) {
  return raft_.handle(request, {.version = context.api_version, .listener = {}});
}

runtime::Task<protocol::AddRaftVoterResponse> Controller::execute(const protocol::AddRaftVoterRequest& request,
                                                                  ControllerRequestContext context) {
  return raft_.handle(request, {.version = context.api_version, .listener = {}});
}

runtime::Task<protocol::RemoveRaftVoterResponse> Controller::execute(const protocol::RemoveRaftVoterRequest& request,
                                                                     ControllerRequestContext context) {
  return raft_.handle(request, {.version = context.api_version, .listener = {}});
}

}  // namespace dohle::metadata
