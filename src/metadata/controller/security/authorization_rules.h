// How each request to a controller is authorized. A request type without a rule here cannot be served: neither
// Controller::handle nor ControllerApis compiles for it.
#pragma once

#include <metadata/config_validator.h>
#include <security/authorizer.h>

namespace dohle::metadata {

// The request fails as a whole without this operation on the cluster.
template <security::AclOperation kNeeded>
struct OnCluster {
  static constexpr security::AclOperation kOperation = kNeeded;
};
// Unauthorized resources are removed before the controller sees the request; see resource_authorization.h.
struct PerResource {};
// deny_token_request() decides, also on a node without an authorizer.
struct TokenRequest {};
// Open to every client: the request reads and changes nothing.
struct Unrestricted {};

template <typename Request>
struct Rule;

// `code`, or Kafka's error for a denial that comes before the ACLs are loaded.
[[nodiscard]] inline protocol::ErrorCode denial(const security::Authorizer& authorizer, protocol::ErrorCode code) {
  return authorizer.is_ready() ? code : protocol::ErrorCode::kUnknownServerError;
}

}  // namespace dohle::metadata

// NOLINTBEGIN(bugprone-macro-parentheses): a base class cannot be in parentheses
#define DOHLE_RULE(name, rule)                    \
  namespace dohle::protocol {                     \
  struct name##Request;                           \
  }                                               \
  namespace dohle::metadata {                     \
  template <>                                     \
  struct Rule<protocol::name##Request> : rule {}; \
  }
// NOLINTEND(bugprone-macro-parentheses)
#define DOHLE_CLUSTER_RULE(name, operation) DOHLE_RULE(name, OnCluster<security::AclOperation::operation>)

DOHLE_CLUSTER_RULE(AddRaftVoter, kAlter)
DOHLE_CLUSTER_RULE(AllocateProducerIds, kClusterAction)
DOHLE_CLUSTER_RULE(AlterClientQuotas, kAlterConfigs)
DOHLE_RULE(AlterConfigs, PerResource)
DOHLE_CLUSTER_RULE(AlterPartition, kClusterAction)
DOHLE_CLUSTER_RULE(AlterPartitionReassignments, kAlter)
DOHLE_CLUSTER_RULE(AlterUserScramCredentials, kAlter)
DOHLE_CLUSTER_RULE(AssignReplicasToDirs, kClusterAction)
DOHLE_CLUSTER_RULE(BeginQuorumEpoch, kClusterAction)
DOHLE_CLUSTER_RULE(BrokerHeartbeat, kClusterAction)
DOHLE_CLUSTER_RULE(BrokerRegistration, kClusterAction)
DOHLE_CLUSTER_RULE(ControllerRegistration, kClusterAction)
DOHLE_CLUSTER_RULE(CreateAcls, kAlter)
DOHLE_RULE(CreateDelegationToken, TokenRequest)
DOHLE_RULE(CreatePartitions, PerResource)
DOHLE_RULE(CreateTopics, PerResource)
DOHLE_CLUSTER_RULE(DeleteAcls, kAlter)
DOHLE_RULE(DeleteTopics, PerResource)
DOHLE_CLUSTER_RULE(DescribeAcls, kDescribe)
DOHLE_CLUSTER_RULE(DescribeCluster, kAlter)
DOHLE_RULE(DescribeDelegationToken, Unrestricted)  // announced, and always fails
DOHLE_CLUSTER_RULE(DescribeQuorum, kDescribe)
DOHLE_RULE(DescribeUserScramCredentials, Unrestricted)  // announced, and always fails
DOHLE_CLUSTER_RULE(ElectLeaders, kAlter)
DOHLE_CLUSTER_RULE(EndQuorumEpoch, kClusterAction)
DOHLE_CLUSTER_RULE(Envelope, kClusterAction)
DOHLE_RULE(ExpireDelegationToken, TokenRequest)
DOHLE_CLUSTER_RULE(Fetch, kClusterAction)
DOHLE_CLUSTER_RULE(FetchSnapshot, kClusterAction)
DOHLE_RULE(IncrementalAlterConfigs, PerResource)
DOHLE_CLUSTER_RULE(ListPartitionReassignments, kDescribe)
DOHLE_CLUSTER_RULE(RemoveRaftVoter, kAlter)
DOHLE_RULE(RenewDelegationToken, TokenRequest)
DOHLE_RULE(SaslAuthenticate, Unrestricted)
DOHLE_RULE(SaslHandshake, Unrestricted)
DOHLE_CLUSTER_RULE(UnregisterBroker, kAlter)
DOHLE_CLUSTER_RULE(UnregisterController, kAlter)
DOHLE_CLUSTER_RULE(UpdateFeatures, kAlter)
DOHLE_CLUSTER_RULE(UpdateRaftVoter, kClusterAction)
DOHLE_CLUSTER_RULE(Vote, kClusterAction)

#undef DOHLE_CLUSTER_RULE
#undef DOHLE_RULE
