#include "dispatch/handler_table.h"

#include <algorithm>
#include <array>

#include <metadata/refusals.h>
#include <protocol/messages/add_offsets_to_txn_request.h>
#include <protocol/messages/add_partitions_to_txn_request.h>
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/alter_configs_request.h>
#include <protocol/messages/alter_partition_reassignments_request.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/alter_share_group_offsets_request.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/consumer_group_describe_request.h>
#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_delegation_token_request.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/delete_groups_request.h>
#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/delete_share_group_offsets_request.h>
#include <protocol/messages/delete_share_group_state_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_client_quotas_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_configs_request.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <protocol/messages/describe_groups_request.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/describe_producers_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/describe_share_group_offsets_request.h>
#include <protocol/messages/describe_topic_partitions_request.h>
#include <protocol/messages/describe_transactions_request.h>
#include <protocol/messages/describe_user_scram_credentials_request.h>
#include <protocol/messages/elect_leaders_request.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/expire_delegation_token_request.h>
#include <protocol/messages/fetch_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/get_telemetry_subscriptions_request.h>
#include <protocol/messages/heartbeat_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/initialize_share_group_state_request.h>
#include <protocol/messages/join_group_request.h>
#include <protocol/messages/leave_group_request.h>
#include <protocol/messages/list_config_resources_request.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/list_partition_reassignments_request.h>
#include <protocol/messages/list_transactions_request.h>
#include <protocol/messages/metadata_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/messages/offset_delete_request.h>
#include <protocol/messages/offset_fetch_request.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>
#include <protocol/messages/produce_request.h>
#include <protocol/messages/push_telemetry_request.h>
#include <protocol/messages/read_share_group_state_request.h>
#include <protocol/messages/read_share_group_state_summary_request.h>
#include <protocol/messages/remove_raft_voter_request.h>
#include <protocol/messages/renew_delegation_token_request.h>
#include <protocol/messages/sasl_authenticate_request.h>
#include <protocol/messages/sasl_handshake_request.h>
#include <protocol/messages/share_acknowledge_request.h>
#include <protocol/messages/share_fetch_request.h>
#include <protocol/messages/share_group_describe_request.h>
#include <protocol/messages/share_group_heartbeat_request.h>
#include <protocol/messages/streams_group_describe_request.h>
#include <protocol/messages/streams_group_heartbeat_request.h>
#include <protocol/messages/streams_group_topology_description_update_request.h>
#include <protocol/messages/sync_group_request.h>
#include <protocol/messages/txn_offset_commit_request.h>
#include <protocol/messages/unregister_broker_request.h>
#include <protocol/messages/unregister_controller_request.h>
#include <protocol/messages/update_features_request.h>
#include <protocol/messages/write_share_group_state_request.h>
#include <protocol/messages/write_txn_markers_request.h>

#include "handlers/config_resources.h"
#include "handlers/controller_forwarding.h"
#include "handlers/encoded_descriptions.h"
#include "handlers/group_request.h"
#include "handlers/handlers.h"
#include "handlers/share_request.h"
#include "handlers/token_request.h"

namespace dohle::broker {
namespace {

using namespace protocol;  // NOLINT: the names of all messages, in this table only
using namespace rule;      // NOLINT: likewise
using enum AclOperation;

template <typename Request, auto kMethod>
constexpr HandlerRow group_row() {
  return row<Request, handle_in_group<Request, kMethod>, OnGroup<kRead>>();
}

template <typename Request, AnswerOnce kOnce = AnswerOnce::kKnown>
constexpr HandlerRow controller_row() {
  return row<Request, forward_to_controller<Request, kOnce>, ByController>();
}

template <typename Request>
constexpr HandlerRow share_state_row() {
  return row<Request, handle_share_state<Request>, OnCluster<kClusterAction>>();
}

// A SASL request reaches a handler only on a connection that needs no authentication.
template <typename Request>
Answer<typename Request::Response> reject_sasl(RequestContext& ctx, const Request& request) {
  co_return metadata::refuse(request, ctx.request.connection().principal);
}

constexpr std::array kTable{
    // Old clients decide from the announced minimum whether they can produce at all (KAFKA-18659); versions below 3
    // are
    // refused all the same.
    row<ProduceRequest, handle_produce, PerResource<>>(/*announced_min_version=*/0),
    row<FetchRequest, handle_fetch, PerResource<>>(),
    row<ListOffsetsRequest, handle_list_offsets, PerResource<>>(),
    row<MetadataRequest, handle_metadata, PerResource<>>(),
    row<OffsetCommitRequest, handle_offset_commit, PerResource<OnGroup<kRead>>>(),
    row<OffsetFetchRequest, handle_offset_fetch, PerResource<>>(),
    row<FindCoordinatorRequest, handle_find_coordinator, PerResource<>>(),
    group_row<JoinGroupRequest, &GroupCoordinator::join_group>(),
    group_row<HeartbeatRequest, &GroupCoordinator::heartbeat>(),
    group_row<LeaveGroupRequest, &GroupCoordinator::leave_group>(),
    group_row<SyncGroupRequest, &GroupCoordinator::sync_group>(),
    row<DescribeGroupsRequest, handle_describe_groups, PerResource<>>(),
    row<ListGroupsRequest, handle_list_groups, PerResource<>>(),
    row<SaslHandshakeRequest, reject_sasl<SaslHandshakeRequest>, Unrestricted>(),
    row<ApiVersionsRequest, handle_api_versions, Unrestricted>(),
    controller_row<CreateTopicsRequest, AnswerOnce::kCarriedOut>(),
    controller_row<DeleteTopicsRequest>(),
    row<DeleteRecordsRequest, handle_delete_records, PerResource<>>(),
    row<InitProducerIdRequest, handle_init_producer_id, ToInitProducer>(),
    row<OffsetForLeaderEpochRequest, handle_offset_for_leader_epoch, PerResource<>>(),
    row<AddPartitionsToTxnRequest, handle_add_partitions_to_txn, PerResource<ToAddPartitions>>(),
    row<AddOffsetsToTxnRequest, handle_add_offsets_to_txn, OnTransactionAndGroup>(),
    row<EndTxnRequest, handle_end_txn, OnTransaction>(),
    row<WriteTxnMarkersRequest, handle_write_txn_markers, ToWriteMarkers>(),
    row<TxnOffsetCommitRequest, handle_txn_offset_commit, PerResource<OnTransactionAndGroup>>(),
    row<DescribeAclsRequest, handle_describe_acls, OnCluster<kDescribe>>(),
    controller_row<CreateAclsRequest>(),
    controller_row<DeleteAclsRequest>(),
    row<DescribeConfigsRequest, handle_describe_configs, PerResource<>>(),
    row<AlterConfigsRequest, handle_alter_configs, PerResource<>>(),
    row<AlterReplicaLogDirsRequest, handle_alter_replica_log_dirs, OnCluster<kAlter>>(),
    row<DescribeLogDirsRequest, handle_describe_log_dirs, OnCluster<kDescribe>>(),
    row<SaslAuthenticateRequest, reject_sasl<SaslAuthenticateRequest>, Unrestricted>(),
    controller_row<CreatePartitionsRequest, AnswerOnce::kCarriedOut>(),
    row<CreateDelegationTokenRequest, forward_token_request<CreateDelegationTokenRequest>, PerResource<>>(),
    row<RenewDelegationTokenRequest, forward_token_request<RenewDelegationTokenRequest>, PerResource<>>(),
    row<ExpireDelegationTokenRequest, forward_token_request<ExpireDelegationTokenRequest>, PerResource<>>(),
    row<DescribeDelegationTokenRequest, handle_describe_delegation_token, PerResource<>>(),
    row<DeleteGroupsRequest, handle_delete_groups, PerResource<>>(),
    controller_row<ElectLeadersRequest, AnswerOnce::kCarriedOut>(),
    row<IncrementalAlterConfigsRequest, handle_incremental_alter_configs, PerResource<>>(),
    controller_row<AlterPartitionReassignmentsRequest>(),
    controller_row<ListPartitionReassignmentsRequest>(),
    row<OffsetDeleteRequest, handle_offset_delete, PerResource<OnGroup<kDelete>>>(),
    row<DescribeClientQuotasRequest, handle_describe_client_quotas, OnCluster<kDescribeConfigs>>(),
    controller_row<AlterClientQuotasRequest, AnswerOnce::kCarriedOut>(),
    row<DescribeUserScramCredentialsRequest, handle_describe_user_scram_credentials, OnCluster<kDescribe>>(),
    controller_row<AlterUserScramCredentialsRequest>(),
    controller_row<DescribeQuorumRequest>(),
    controller_row<UpdateFeaturesRequest>(),
    row<DescribeClusterRequest, handle_describe_cluster, PerResource<>>(),
    row<DescribeProducersRequest, handle_describe_producers, PerResource<>>(),
    controller_row<UnregisterBrokerRequest>(),
    row<DescribeTransactionsRequest, handle_describe_transactions, PerResource<>>(),
    row<ListTransactionsRequest, handle_list_transactions, PerResource<>>(),
    row<ConsumerGroupHeartbeatRequest, handle_consumer_group_heartbeat, ToSubscribe>(),
    row<ConsumerGroupDescribeRequest, handle_consumer_group_describe, PerResource<>>(),
    row<GetTelemetrySubscriptionsRequest, handle_get_telemetry_subscriptions, Unrestricted>(),
    row<PushTelemetryRequest, handle_push_telemetry, Unrestricted>(),
    row<ListConfigResourcesRequest, handle_list_config_resources, OnCluster<kDescribeConfigs>>(),
    row<DescribeTopicPartitionsRequest, handle_describe_topic_partitions, PerResource<>>(),
    row<ShareGroupHeartbeatRequest, handle_share_group_heartbeat, PerResource<>>(),
    row<ShareGroupDescribeRequest, handle_share_group_describe, PerResource<>>(),
    row<ShareFetchRequest, handle_share_fetch, PerResource<>>(),
    row<ShareAcknowledgeRequest, handle_share_acknowledge, PerResource<>>(),
    controller_row<AddRaftVoterRequest>(),
    controller_row<RemoveRaftVoterRequest>(),
    share_state_row<InitializeShareGroupStateRequest>(),
    share_state_row<ReadShareGroupStateRequest>(),
    share_state_row<WriteShareGroupStateRequest>(),
    share_state_row<DeleteShareGroupStateRequest>(),
    share_state_row<ReadShareGroupStateSummaryRequest>(),
    row<StreamsGroupHeartbeatRequest, handle_streams_group_heartbeat, PerResource<>>(),
    row<StreamsGroupDescribeRequest, handle_streams_group_describe, PerResource<>>(),
    row<DescribeShareGroupOffsetsRequest, handle_describe_share_group_offsets, PerResource<>>(),
    row<AlterShareGroupOffsetsRequest, handle_alter_share_group_offsets, PerResource<>>(),
    row<DeleteShareGroupOffsetsRequest, handle_delete_share_group_offsets, PerResource<>>(),
    row<StreamsGroupTopologyDescriptionUpdateRequest, handle_streams_group_topology_description_update,
        PerResource<>>(),
    controller_row<UnregisterControllerRequest>(),
};
static_assert(std::ranges::is_sorted(kTable, {}, &HandlerRow::api_key));

// Places in kTable by API key; behind its end where there is none.
constexpr auto kPlaces = [] {
  std::array<std::uint8_t, static_cast<std::size_t>(kTable.back().api_key) + 1> out{};
  out.fill(kTable.size());
  for (std::size_t i = 0; i < kTable.size(); ++i) out[static_cast<std::size_t>(kTable[i].api_key)] = i;
  return out;
}();

}  // namespace

std::span<const HandlerRow> handler_table() { return kTable; }

std::vector<AnnouncedApi> announced_apis() {
  std::vector<AnnouncedApi> apis;
  for (const HandlerRow& each : kTable) apis.push_back({each.api_key, each.announced_min_version, each.max_version});
  return apis;
}

const HandlerRow* find_handler(std::int16_t api_key) {
  if (api_key < 0 || static_cast<std::size_t>(api_key) >= kPlaces.size()) return nullptr;
  const std::size_t at = kPlaces[static_cast<std::size_t>(api_key)];
  return at == kTable.size() ? nullptr : &kTable[at];
}

}  // namespace dohle::broker
