// The handlers that this folder defines. dispatch/handler_table.cc lists all APIs, including those that a template
// passes on to the controller or to a coordinator.
//
// A handler runs on the shard of its connection. The request's texts and bytes view the request's frame, which lives as
// long as the context. It returns the answer, or nothing when it has seen to the connection itself.
//
// Its last parameters name the services that it uses, and the dispatcher passes them: `Service&` is the instance of the
// connection's shard, and AllShards<Service> has those of all shards.
#pragma once

#include <algorithm>
#include <concepts>
#include <optional>
#include <string_view>
#include <vector>

#include <protocol/error_code.h>
#include <runtime/per_shard.h>
#include <runtime/task.h>
#include <security/authorizer.h>

#include "handlers/api_versions.h"
#include "handlers/request_context.h"
#include "shard/broker.h"
#include "shard/broker_shard.h"

namespace dohle::coordinator {
class GroupCoordinator;
}
namespace dohle::replication {
class DirectoryMover;
}

namespace dohle::broker {

template <typename Request, typename... Requests>
concept OneOf = (std::same_as<Request, Requests> || ...);

class AutoTopicCreator;
class FetchSessions;
class ProducerIds;
class SchemaValidation;
class ShardGroups;
class ShardShareCoordinator;
class ShardShares;
class ShardTiering;
class ShardTransactions;
class ShareStateClient;
class SlowAppends;

template <typename Service>
using AllShards = const runtime::PerShard<Service>&;

template <typename Response>
using Answer = runtime::Task<std::optional<Response>>;

using security::Access;
using security::AclOperation;
using security::AclResource;
using security::Audit;

// What the sender of the request may do. `request_name` is for the log.
[[nodiscard]] inline Access access_of(const RequestContext& ctx, std::string_view request_name = {}) {
  const auto& connection = ctx.request.connection();
  return {ctx.authorizer, connection.principal, connection.peer().host, request_name};
}

[[nodiscard]] inline bool may_create_topic(const Access& access, std::string_view name, Audit audit = Audit::kLog) {
  return access.allows_cluster(AclOperation::kCreate, Audit::kSilent) ||
         access.allows_topic(AclOperation::kCreate, name, audit);
}

[[nodiscard]] bool may_describe_all(const Access& access, const auto& topic_names) {
  return std::ranges::all_of(
      topic_names, [&](std::string_view topic) { return access.allows_topic(AclOperation::kDescribe, topic); });
}

// A response with only its top-level error code set.
template <typename Request>
[[nodiscard]] Request::Response reject_request(const Request& /*request*/, protocol::ErrorCode error) {
  return {.error_code = number(error)};
}

}  // namespace dohle::broker

#define DOHLE_HANDLER(function, name, ...)                                                                      \
  namespace dohle::protocol {                                                                                   \
  struct name##Request;                                                                                         \
  struct name##Response;                                                                                        \
  }                                                                                                             \
  namespace dohle::broker {                                                                                     \
  Answer<protocol::name##Response> function(RequestContext& ctx,                                                \
                                            const protocol::name##Request& request __VA_OPT__(, ) __VA_ARGS__); \
  }
// A handler that authorizes the resources of its request one by one; see dispatch/authorization.h.
#define DOHLE_RESOURCE_HANDLER(function, name, ...) \
  DOHLE_HANDLER(function, name, const Access& access __VA_OPT__(, ) __VA_ARGS__)

DOHLE_RESOURCE_HANDLER(handle_produce, Produce, AllShards<ShardTransactions>, AllShards<SlowAppends>,
                       AllShards<SchemaValidation>)
DOHLE_RESOURCE_HANDLER(handle_fetch, Fetch, AllShards<FetchSessions>)
DOHLE_RESOURCE_HANDLER(handle_list_offsets, ListOffsets)
DOHLE_RESOURCE_HANDLER(handle_metadata, Metadata, AutoTopicCreator&)
DOHLE_RESOURCE_HANDLER(handle_offset_commit, OffsetCommit, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_offset_fetch, OffsetFetch, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_find_coordinator, FindCoordinator, ShardGroups&, ShardTransactions&,
                       ShardShareCoordinator&, AutoTopicCreator&)
DOHLE_RESOURCE_HANDLER(handle_describe_groups, DescribeGroups, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_list_groups, ListGroups, ShardGroups&)
DOHLE_HANDLER(handle_api_versions, ApiVersions, const std::vector<AnnouncedApi>&)
DOHLE_RESOURCE_HANDLER(handle_delete_records, DeleteRecords)
DOHLE_HANDLER(handle_init_producer_id, InitProducerId, ShardTransactions&, ProducerIds&)
DOHLE_RESOURCE_HANDLER(handle_offset_for_leader_epoch, OffsetForLeaderEpoch)
DOHLE_RESOURCE_HANDLER(handle_add_partitions_to_txn, AddPartitionsToTxn, ShardTransactions&)
DOHLE_HANDLER(handle_add_offsets_to_txn, AddOffsetsToTxn, ShardGroups&, ShardTransactions&)
DOHLE_HANDLER(handle_end_txn, EndTxn, ShardTransactions&)
DOHLE_HANDLER(handle_write_txn_markers, WriteTxnMarkers, AllShards<coordinator::GroupCoordinator>)
DOHLE_RESOURCE_HANDLER(handle_txn_offset_commit, TxnOffsetCommit, ShardGroups&, ShardTransactions&)
DOHLE_HANDLER(handle_describe_acls, DescribeAcls)
DOHLE_RESOURCE_HANDLER(handle_alter_configs, AlterConfigs)
DOHLE_HANDLER(handle_alter_replica_log_dirs, AlterReplicaLogDirs, AllShards<replication::DirectoryMover>,
              AllShards<ShardTiering>)
DOHLE_HANDLER(handle_describe_log_dirs, DescribeLogDirs, AllShards<ShardTiering>)
DOHLE_RESOURCE_HANDLER(handle_describe_delegation_token, DescribeDelegationToken)
DOHLE_RESOURCE_HANDLER(handle_delete_groups, DeleteGroups, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_incremental_alter_configs, IncrementalAlterConfigs)
DOHLE_RESOURCE_HANDLER(handle_offset_delete, OffsetDelete, ShardGroups&)
DOHLE_HANDLER(handle_describe_client_quotas, DescribeClientQuotas)
DOHLE_HANDLER(handle_describe_user_scram_credentials, DescribeUserScramCredentials)
DOHLE_RESOURCE_HANDLER(handle_describe_cluster, DescribeCluster, AllShards<ClientTable>)
DOHLE_RESOURCE_HANDLER(handle_describe_producers, DescribeProducers)
DOHLE_RESOURCE_HANDLER(handle_describe_transactions, DescribeTransactions, ShardTransactions&)
DOHLE_RESOURCE_HANDLER(handle_list_transactions, ListTransactions, ShardTransactions&)
DOHLE_HANDLER(handle_consumer_group_heartbeat, ConsumerGroupHeartbeat, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_consumer_group_describe, ConsumerGroupDescribe, ShardGroups&)
DOHLE_HANDLER(handle_get_telemetry_subscriptions, GetTelemetrySubscriptions)
DOHLE_HANDLER(handle_push_telemetry, PushTelemetry)
DOHLE_HANDLER(handle_list_config_resources, ListConfigResources)
DOHLE_RESOURCE_HANDLER(handle_describe_topic_partitions, DescribeTopicPartitions)
DOHLE_RESOURCE_HANDLER(handle_share_group_heartbeat, ShareGroupHeartbeat, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_share_group_describe, ShareGroupDescribe, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_share_fetch, ShareFetch, AllShards<ShardShares>)
DOHLE_RESOURCE_HANDLER(handle_share_acknowledge, ShareAcknowledge, AllShards<ShardShares>)
DOHLE_RESOURCE_HANDLER(handle_streams_group_heartbeat, StreamsGroupHeartbeat, ShardGroups&, AutoTopicCreator&)
DOHLE_RESOURCE_HANDLER(handle_streams_group_describe, StreamsGroupDescribe, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_describe_share_group_offsets, DescribeShareGroupOffsets, ShardGroups&, ShareStateClient&)
DOHLE_RESOURCE_HANDLER(handle_alter_share_group_offsets, AlterShareGroupOffsets, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_delete_share_group_offsets, DeleteShareGroupOffsets, ShardGroups&)
DOHLE_RESOURCE_HANDLER(handle_streams_group_topology_description_update, StreamsGroupTopologyDescriptionUpdate,
                       ShardGroups&)

#undef DOHLE_RESOURCE_HANDLER
#undef DOHLE_HANDLER
