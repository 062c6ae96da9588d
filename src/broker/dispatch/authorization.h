// How a row of the handler table is authorized. Every row names one of these rules, and the table applies it.
//
// A rule with check() covers the whole request: if it returns an error, the handler does not run and the client gets
// denied_response(). PerResource is for requests whose resources succeed or fail one by one: its handler takes the
// client's Access as a third parameter, and does not compile without that parameter or without using it.
#pragma once

#include <cstdint>

#include <coordinator/group/offset_errors.h>
#include <coordinator/share/state_messages.h>
#include <metadata/error_responses.h>
#include <protocol/error_code.h>
#include <protocol/messages/join_group_request.h>
#include <security/authorizer.h>

#include "handlers/handlers.h"

namespace dohle::broker::rule {

using protocol::ErrorCode;

// Open to every client.
struct Unrestricted {};

// Forwarded with the client's principal and address; the controller applies its own rule.
struct ByController {};

template <AclOperation kOperation>
struct OnCluster {
  static ErrorCode check(const Access& access, const auto& /*request*/, std::int16_t /*version*/) {
    return access.allows_cluster(kOperation) ? ErrorCode::kNone : ErrorCode::kClusterAuthorizationFailed;
  }
};

template <AclOperation kOperation>
struct OnGroup {
  static ErrorCode check(const Access& access, const auto& request, std::int16_t /*version*/) {
    return access.allows_group(kOperation, request.group_id) ? ErrorCode::kNone : ErrorCode::kGroupAuthorizationFailed;
  }
};

// WRITE on the transactional id.
struct OnTransaction {
  static ErrorCode check(const Access& access, const auto& request, std::int16_t /*version*/) {
    return access.allows(AclOperation::kWrite, AclResource::kTransactionalId, request.transactional_id)
               ? ErrorCode::kNone
               : ErrorCode::kTransactionalIdAuthorizationFailed;
  }
};

// WRITE on the transactional id, then READ on the group.
struct OnTransactionAndGroup {
  static ErrorCode check(const Access& access, const auto& request, std::int16_t version) {
    const ErrorCode error = OnTransaction::check(access, request, version);
    return error == ErrorCode::kNone ? OnGroup<AclOperation::kRead>::check(access, request, version) : error;
  }
};

// With a transactional id, WRITE on it; without, IDEMPOTENT_WRITE on the cluster or WRITE on any topic (KIP-679).
struct ToInitProducer {
  static ErrorCode check(const Access& access, const protocol::InitProducerIdRequest& request, std::int16_t version);
};

// From clients (versions 0 to 3), WRITE on the transactional id; from brokers, CLUSTER_ACTION.
struct ToAddPartitions {
  static ErrorCode check(const Access& access, const protocol::AddPartitionsToTxnRequest& request,
                         std::int16_t version);
};

// ALTER or CLUSTER_ACTION on the cluster.
struct ToWriteMarkers {
  static ErrorCode check(const Access& access, const protocol::WriteTxnMarkersRequest& request, std::int16_t version);
};

// READ on the group, then DESCRIBE on every topic that is subscribed to by name.
struct ToSubscribe {
  static ErrorCode check(const Access& access, const protocol::ConsumerGroupHeartbeatRequest& request,
                         std::int16_t version);
};

// `First` is checked before the handler runs.
template <typename First = Unrestricted>
struct PerResource : First {
  static constexpr bool kPassesAccess = true;
};

// The response to a request that is denied as a whole.
template <typename Request>
[[nodiscard]] Request::Response denied_response(const Request& request, std::int16_t /*version*/, ErrorCode error) {
  if constexpr (OneOf<Request, protocol::InitializeShareGroupStateRequest, protocol::ReadShareGroupStateRequest,
                      protocol::WriteShareGroupStateRequest, protocol::DeleteShareGroupStateRequest,
                      protocol::ReadShareGroupStateSummaryRequest>) {
    return coordinator::state_error_response(request, error);
  } else if constexpr (OneOf<Request, protocol::OffsetCommitRequest, protocol::TxnOffsetCommitRequest>) {
    return coordinator::commit_error(request, error);
  } else {
    return metadata::error_response(request, metadata::ApiError::without_message(error));
  }
}

#define DOHLE_X(name)                                                                                                  \
  [[nodiscard]] protocol::name##Response denied_response(const protocol::name##Request& request, std::int16_t version, \
                                                         ErrorCode error);
DOHLE_X(AddPartitionsToTxn)
DOHLE_X(AlterReplicaLogDirs)
DOHLE_X(DescribeAcls)
DOHLE_X(DescribeClientQuotas)
DOHLE_X(DescribeUserScramCredentials)
DOHLE_X(InitProducerId)
DOHLE_X(JoinGroup)
DOHLE_X(WriteTxnMarkers)
#undef DOHLE_X

}  // namespace dohle::broker::rule
