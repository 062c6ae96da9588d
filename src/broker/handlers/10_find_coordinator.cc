// FindCoordinator (10): which broker coordinates a group, a transactional id or a share partition. Creates the internal
// topic on first use.
#include <protocol/messages/find_coordinator_request.h>

#include "handlers/group_request.h"
#include "handlers/transaction_request.h"
#include "shard/auto_topic_creator.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;

constexpr std::int16_t kFirstVersionWithKeys = 4;
constexpr std::int16_t kFirstVersionWithShareGroups = 6;
constexpr std::int8_t kGroupKey = 0;
constexpr std::int8_t kTransactionKey = 1;
constexpr std::int8_t kShareKey = 2;

using Found = FindCoordinatorResponse::Coordinator;

Found not_found(ErrorCode error, bool with_message = false) {
  Found out{.node_id = -1, .port = -1, .error_code = number(error)};
  if (with_message) out.error_message = Text(protocol::message(error));
  return out;
}

Found find_coordinator(RequestContext& ctx, const Access& access, std::int8_t key_type, std::string_view key,
                       ShardGroups& groups, ShardTransactions& transactions, ShardShareCoordinator& share_coordinator,
                       AutoTopicCreator& topic_creator) {
  std::string_view name;
  std::int32_t index = 0;
  switch (key_type) {
    case kGroupKey:
      if (!access.allows_group(AclOperation::kDescribe, key)) return not_found(ErrorCode::kGroupAuthorizationFailed);
      name = kConsumerOffsetsTopic;
      index = groups.router().partition_for(key);
      break;
    case kTransactionKey:
      if (!access.allows(AclOperation::kDescribe, AclResource::kTransactionalId, key)) {
        return not_found(ErrorCode::kTransactionalIdAuthorizationFailed);
      }
      name = kTransactionStateTopic;
      index = transactions.router().partition_for(key);
      break;
    case kShareKey: {
      if (ctx.version() < kFirstVersionWithShareGroups) return not_found(ErrorCode::kInvalidRequest);
      if (!access.allows_cluster(AclOperation::kClusterAction)) {
        return not_found(ErrorCode::kClusterAuthorizationFailed, /*with_message=*/true);
      }
      const auto share_key = coordinator::SharePartitionKey::parse(key);
      if (!share_key) return not_found(ErrorCode::kInvalidRequest);
      name = kShareGroupStateTopic;
      index = share_coordinator.partition_for(*share_key);
      break;
    }
    default:
      return not_found(ErrorCode::kInvalidRequest, /*with_message=*/true);
  }
  Found found = not_found(ErrorCode::kCoordinatorNotAvailable);
  const auto image = ctx.here.image();
  const auto* topic = image->topics().find(name);
  if (topic == nullptr) {
    topic_creator.create(std::string(name), {.from_this_node = true});
    return found;
  }
  const auto* partition = topic->find(index);
  const auto* endpoint = partition == nullptr ? nullptr : ctx.endpoint_of(partition->leader);
  if (endpoint == nullptr) return found;
  found.error_code = 0;
  found.node_id = partition->leader;
  std::tie(found.host, found.port) = ctx.broker.advertised(partition->leader, *endpoint, ctx.local());
  return found;
}

}  // namespace

Answer<FindCoordinatorResponse> handle_find_coordinator(RequestContext& ctx, const FindCoordinatorRequest& request,
                                                        const Access& access, ShardGroups& groups,
                                                        ShardTransactions& transactions,
                                                        ShardShareCoordinator& share_coordinator,
                                                        AutoTopicCreator& topic_creator) {
  FindCoordinatorResponse response;
  if (ctx.version() < kFirstVersionWithKeys) {
    Found found = find_coordinator(ctx, access, request.key_type, request.key, groups, transactions, share_coordinator,
                                   topic_creator);
    const ErrorCode error = protocol::error_code_from(found.error_code);
    response.error_code = found.error_code;
    // Kafka's text for success is the code's name.
    response.error_message = Text(error == ErrorCode::kNone ? protocol::name(error) : protocol::message(error));
    response.node_id = found.node_id;
    response.host = std::move(found.host);
    response.port = found.port;
    co_return response;
  }
  for (const auto& key : request.coordinator_keys) {
    Found found =
        find_coordinator(ctx, access, request.key_type, key, groups, transactions, share_coordinator, topic_creator);
    found.key = key;
    response.coordinators.push_back(std::move(found));
  }
  co_return response;
}

}  // namespace dohle::broker
