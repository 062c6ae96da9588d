#include "dispatch/authorization.h"

#include <protocol/messages/add_partitions_to_txn_request.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_client_quotas_request.h>
#include <protocol/messages/describe_user_scram_credentials_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/write_txn_markers_request.h>

namespace dohle::broker::rule {
namespace {

constexpr std::int16_t kFirstAddPartitionsOfBrokers = 4;
constexpr std::int16_t kFirstJoinWithNullProtocol = 7;

ErrorCode error_unless(bool allowed, ErrorCode error) { return allowed ? ErrorCode::kNone : error; }

template <typename Row>
void add_denied_partitions(std::vector<Row>& rows, const std::vector<std::int32_t>& partitions, ErrorCode error) {
  for (const std::int32_t partition : partitions) {
    Row& row = rows.emplace_back();
    row.partition_index = partition;
    row.error_code = number(error);
  }
}

}  // namespace

ErrorCode ToInitProducer::check(const Access& access, const protocol::InitProducerIdRequest& request,
                                std::int16_t /*version*/) {
  if (!request.transactional_id) {
    return error_unless(access.allows_cluster(AclOperation::kIdempotentWrite, Audit::kSilent) ||
                            access.allows_any(AclOperation::kWrite, AclResource::kTopic) ||
                            access.allows_cluster(AclOperation::kIdempotentWrite),  // logs the denial
                        ErrorCode::kClusterAuthorizationFailed);
  }
  const auto allows = [&](AclOperation operation) {
    return access.allows(operation, AclResource::kTransactionalId, *request.transactional_id);
  };
  return error_unless(allows(AclOperation::kWrite) && (!request.enable2_pc || allows(AclOperation::kTwoPhaseCommit)),
                      ErrorCode::kTransactionalIdAuthorizationFailed);
}

ErrorCode ToAddPartitions::check(const Access& access, const protocol::AddPartitionsToTxnRequest& request,
                                 std::int16_t version) {
  if (version >= kFirstAddPartitionsOfBrokers)
    return OnCluster<AclOperation::kClusterAction>::check(access, request, version);
  return error_unless(
      access.allows(AclOperation::kWrite, AclResource::kTransactionalId, request.v3_and_below_transactional_id),
      ErrorCode::kTransactionalIdAuthorizationFailed);
}

ErrorCode ToWriteMarkers::check(const Access& access, const protocol::WriteTxnMarkersRequest& request,
                                std::int16_t version) {
  if (access.allows_cluster(AclOperation::kAlter, Audit::kSilent)) return ErrorCode::kNone;
  return OnCluster<AclOperation::kClusterAction>::check(access, request, version);
}

ErrorCode ToSubscribe::check(const Access& access, const protocol::ConsumerGroupHeartbeatRequest& request,
                             std::int16_t version) {
  const ErrorCode error = OnGroup<AclOperation::kRead>::check(access, request, version);
  if (error != ErrorCode::kNone || !request.subscribed_topic_names) return error;
  return error_unless(may_describe_all(access, *request.subscribed_topic_names), ErrorCode::kTopicAuthorizationFailed);
}

protocol::AddPartitionsToTxnResponse denied_response(const protocol::AddPartitionsToTxnRequest& request,
                                                     std::int16_t version, ErrorCode error) {
  protocol::AddPartitionsToTxnResponse response;
  if (version >= kFirstAddPartitionsOfBrokers) response.error_code = number(error);
  for (const auto& topic : request.v3_and_below_topics) {
    auto& result = response.results_by_topic_v3_and_below.emplace_back();
    result.name = topic.name;
    for (const std::int32_t partition : topic.partitions) {
      auto& row = result.results_by_partition.emplace_back();
      row.partition_index = partition;
      row.partition_error_code = number(error);
    }
  }
  return response;
}

protocol::AlterReplicaLogDirsResponse denied_response(const protocol::AlterReplicaLogDirsRequest& request,
                                                      std::int16_t /*version*/, ErrorCode error) {
  protocol::AlterReplicaLogDirsResponse response;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic.name;
      add_denied_partitions(result.partitions, topic.partitions, error);
    }
  }
  return response;
}

protocol::DescribeAclsResponse denied_response(const protocol::DescribeAclsRequest& request, std::int16_t /*version*/,
                                               ErrorCode error) {
  return metadata::error_response(request, error);
}

protocol::DescribeClientQuotasResponse denied_response(const protocol::DescribeClientQuotasRequest& request,
                                                       std::int16_t /*version*/, ErrorCode error) {
  auto response = metadata::error_response(request, metadata::ApiError::without_message(error));
  response.entries.reset();
  return response;
}

protocol::DescribeUserScramCredentialsResponse denied_response(
    const protocol::DescribeUserScramCredentialsRequest& request, std::int16_t /*version*/, ErrorCode error) {
  const auto denial = metadata::ApiError::without_message(error);
  auto response = metadata::error_response(request, denial);
  response.results.resize(request.users ? request.users->size() : 0);
  for (auto& result : response.results) metadata::set_error(result, denial);
  return response;
}

protocol::InitProducerIdResponse denied_response(const protocol::InitProducerIdRequest& request,
                                                 std::int16_t /*version*/, ErrorCode error) {
  auto response = metadata::error_response(request, error);
  response.producer_epoch = -1;
  return response;
}

protocol::JoinGroupResponse denied_response(const protocol::JoinGroupRequest& request, std::int16_t version,
                                            ErrorCode error) {
  auto response = metadata::error_response(request, error);
  if (version >= kFirstJoinWithNullProtocol) response.protocol_name.reset();
  return response;
}

protocol::WriteTxnMarkersResponse denied_response(const protocol::WriteTxnMarkersRequest& request,
                                                  std::int16_t /*version*/, ErrorCode error) {
  protocol::WriteTxnMarkersResponse response;
  for (const auto& marker : request.markers) {
    auto& result = response.markers.emplace_back();
    result.producer_id = marker.producer_id;
    for (const auto& topic : marker.topics) {
      auto& row = result.topics.emplace_back();
      row.name = topic.name;
      add_denied_partitions(row.partitions, topic.partition_indexes, error);
    }
  }
  return response;
}

}  // namespace dohle::broker::rule
