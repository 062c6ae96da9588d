// ControllerChannel: how everything outside the controller speaks to the active controller, in protocol messages only.
//
// In process on a combined node, over sockets otherwise; the caller cannot tell which. Usable from any shard. Requests
// may view a buffer of the calling shard: the caller keeps them and their buffer alive until the answer is there.
// Answers own their texts. An answer to a change is given when the change is committed and all shards of this node
// have it in their image.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include <base/result.h>
#include <runtime/shard.h>
#include <runtime/task.h>

// X(message name): one overload each of ControllerChannel::send and Controller::handle.
#define DOHLE_CONTROLLER_MESSAGES(X) \
  X(AddRaftVoter)                    \
  X(AllocateProducerIds)             \
  X(AlterClientQuotas)               \
  X(AlterConfigs)                    \
  X(AlterPartition)                  \
  X(AlterPartitionReassignments)     \
  X(AlterUserScramCredentials)       \
  X(AssignReplicasToDirs)            \
  X(BrokerHeartbeat)                 \
  X(BrokerRegistration)              \
  X(ControllerRegistration)          \
  X(CreateAcls)                      \
  X(CreateDelegationToken)           \
  X(CreatePartitions)                \
  X(CreateTopics)                    \
  X(DeleteAcls)                      \
  X(DeleteTopics)                    \
  X(DescribeQuorum)                  \
  X(ElectLeaders)                    \
  X(ExpireDelegationToken)           \
  X(IncrementalAlterConfigs)         \
  X(ListPartitionReassignments)      \
  X(RemoveRaftVoter)                 \
  X(RenewDelegationToken)            \
  X(UnregisterBroker)                \
  X(UnregisterController)            \
  X(UpdateFeatures)

namespace dohle::protocol {
#define DOHLE_X(name)   \
  struct name##Request; \
  struct name##Response;
DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X
}  // namespace dohle::protocol

namespace dohle::metadata {

// Set if the connection of a request closes before the response. Null for a request from the same process.
using ClosedFlag = std::shared_ptr<const std::atomic<bool>>;

// Who asks, and in which version of the message.
struct ControllerRequestContext {
  std::int16_t api_version = 0;
  std::string principal = "User:ANONYMOUS";
  std::string client_id;
  std::string client_host;  // in digits; empty where a node asks for itself
  bool forwarded = true;    // by a broker that has checked it; false when a client asked the controller itself
  bool token_authenticated = false;
  // The node's own request. The controller of this process does not authorize it; another one authorizes the
  // principal of the node's connection. Channels set it for the messages that no client can have forwarded.
  bool from_this_node = false;
  ClosedFlag connection{};
};

// Whether brokers forward this API for clients, in an Envelope (KIP-590).
[[nodiscard]] constexpr bool is_forwarded(std::int16_t api_key) {
  switch (api_key) {
    case 19:  // CreateTopics
    case 20:  // DeleteTopics
    case 30:  // CreateAcls
    case 31:  // DeleteAcls
    case 33:  // AlterConfigs
    case 37:  // CreatePartitions
    case 38:  // CreateDelegationToken
    case 39:  // RenewDelegationToken
    case 40:  // ExpireDelegationToken
    case 43:  // ElectLeaders
    case 44:  // IncrementalAlterConfigs
    case 45:  // AlterPartitionReassignments
    case 46:  // ListPartitionReassignments
    case 49:  // AlterClientQuotas
    case 51:  // AlterUserScramCredentials
    case 55:  // DescribeQuorum
    case 57:  // UpdateFeatures
    case 64:  // UnregisterBroker
    case 80:  // AddRaftVoter
    case 81:  // RemoveRaftVoter
    case 94:  // UnregisterController
      return true;
    default:
      return false;
  }
}

class ControllerChannel {
 public:
  virtual ~ControllerChannel() = default;
  // Errors of the controller travel inside the answer, as on the wire (NOT_CONTROLLER among them); a failed Result
  // means that no controller answered: kTimedOut or kClosed.
#define DOHLE_X(name)                                                                                                \
  [[nodiscard]] virtual runtime::Task<Result<protocol::name##Response>> send(const protocol::name##Request& request, \
                                                                             ControllerRequestContext context) = 0;
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X
};

class Controller;

}  // namespace dohle::metadata
