// The names that resources use for Kafka's values. The reader and the writer share them.
#pragma once

#include <array>
#include <string_view>
#include <utility>

#include <security/acl.h>

namespace dohle::apply {

template <typename T>
using Term = std::pair<std::string_view, T>;

inline constexpr std::string_view kStrimziGroup = "kafka.strimzi.io/";
inline constexpr std::string_view kDohleApiVersion = "dohle/v1";

inline constexpr auto kResourceTerms = std::to_array<Term<security::AclResource>>({
    {"topic", security::AclResource::kTopic},
    {"group", security::AclResource::kGroup},
    {"cluster", security::AclResource::kCluster},
    {"transactionalId", security::AclResource::kTransactionalId},
    {"delegationToken", security::AclResource::kDelegationToken},
    {"user", security::AclResource::kUser},
});
inline constexpr auto kPatternTerms = std::to_array<Term<security::AclPattern>>({
    {"literal", security::AclPattern::kLiteral},
    {"prefix", security::AclPattern::kPrefixed},
});
inline constexpr auto kPermissionTerms = std::to_array<Term<security::AclPermission>>({
    {"allow", security::AclPermission::kAllow},
    {"deny", security::AclPermission::kDeny},
});
inline constexpr auto kOperationTerms = std::to_array<Term<security::AclOperation>>({
    {"Read", security::AclOperation::kRead},
    {"Write", security::AclOperation::kWrite},
    {"Create", security::AclOperation::kCreate},
    {"Delete", security::AclOperation::kDelete},
    {"Alter", security::AclOperation::kAlter},
    {"Describe", security::AclOperation::kDescribe},
    {"ClusterAction", security::AclOperation::kClusterAction},
    {"AlterConfigs", security::AclOperation::kAlterConfigs},
    {"DescribeConfigs", security::AclOperation::kDescribeConfigs},
    {"IdempotentWrite", security::AclOperation::kIdempotentWrite},
    {"CreateTokens", security::AclOperation::kCreateTokens},
    {"DescribeTokens", security::AclOperation::kDescribeTokens},
    {"TwoPhaseCommit", security::AclOperation::kTwoPhaseCommit},
    {"All", security::AclOperation::kAll},
});
inline constexpr auto kQuotaTerms = std::to_array<Term<std::string_view>>({
    {"producerByteRate", "producer_byte_rate"},
    {"consumerByteRate", "consumer_byte_rate"},
    {"requestPercentage", "request_percentage"},
    {"controllerMutationRate", "controller_mutation_rate"},
    {"connectionCreationRate", "connection_creation_rate"},
});
inline constexpr auto kEntityTerms = std::to_array<Term<std::string_view>>({
    {"user", "user"},
    {"clientId", "client-id"},
    {"ip", "ip"},
});
inline constexpr auto kConnectorStateTerms = std::to_array<Term<std::string_view>>({
    {"running", "RUNNING"},
    {"paused", "PAUSED"},
    {"stopped", "STOPPED"},
});
inline constexpr auto kSchemaTypeTerms = std::to_array<Term<std::string_view>>({
    {"avro", "AVRO"},
    {"protobuf", "PROTOBUF"},
    {"json", "JSON"},
});
// The SCRAM mechanism of each type of authentication; empty for a client certificate.
inline constexpr auto kAuthenticationTerms = std::to_array<Term<std::string_view>>({
    {"scram-sha-512", "SCRAM-SHA-512"},
    {"scram-sha-256", "SCRAM-SHA-256"},
    {"tls", ""},
    {"tls-external", ""},
});

}  // namespace dohle::apply
