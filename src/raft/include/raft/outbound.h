// Outbound: how RaftNode reaches other voters; raft/network.h has the one over the network. A single voter needs none.
#pragma once

#include <base/buffer.h>
#include <base/result.h>
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/begin_quorum_epoch_request.h>
#include <protocol/messages/end_quorum_epoch_request.h>
#include <protocol/messages/fetch_request.h>
#include <protocol/messages/fetch_snapshot_request.h>
#include <protocol/messages/remove_raft_voter_request.h>
#include <protocol/messages/update_raft_voter_request.h>
#include <protocol/messages/vote_request.h>
#include <runtime/network.h>
#include <runtime/task.h>
#include <transport/client_traffic.h>

// X(message name): one overload each of Outbound::call. ApiVersions goes to a node that is to become a voter.
#define DOHLE_RAFT_CALLS(X) \
  X(AddRaftVoter)           \
  X(ApiVersions)            \
  X(BeginQuorumEpoch)       \
  X(EndQuorumEpoch)         \
  X(Fetch)                  \
  X(FetchSnapshot)          \
  X(RemoveRaftVoter)        \
  X(UpdateRaftVoter)        \
  X(Vote)

namespace dohle::raft {

// A response and the frame that its records lie in.
template <typename Response>
struct Answer {
  Response response;
  Slice frame;
};

// All calls on the raft shard. Each picks the version both sides know; it fails with kUnsupported when there is none,
// or when the peer's versions cannot carry what the request says (a pre-vote). No call may take longer than the request
// time-out of RaftConfig.
class Outbound {
 public:
  virtual ~Outbound() = default;
  template <typename Request>
  using Call = runtime::Task<Result<Answer<typename Request::Response>>>;

#define DOHLE_X(name) \
  [[nodiscard]] virtual Call<protocol::name##Request> call(runtime::Endpoint to, protocol::name##Request request) = 0;
  DOHLE_RAFT_CALLS(DOHLE_X)
#undef DOHLE_X

  // The process that answered at this address has ended: its connection closed, and new ones are refused. Silence is no
  // such evidence. Asked after a call that failed.
  [[nodiscard]] virtual bool is_gone(const runtime::Endpoint& /*to*/) const { return false; }
  // Of all calls; null without a network.
  [[nodiscard]] virtual const transport::ClientTraffic* traffic() const { return nullptr; }
};

}  // namespace dohle::raft
