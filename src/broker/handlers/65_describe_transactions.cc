// DescribeTransactions (65): what the coordinator knows of transactional ids.
#include <protocol/messages/describe_transactions_request.h>

#include "handlers/transaction_request.h"

namespace dohle::broker {

Answer<protocol::DescribeTransactionsResponse> handle_describe_transactions(
    RequestContext& /*ctx*/, const protocol::DescribeTransactionsRequest& request, const Access& access,
    ShardTransactions& transactions) {
  protocol::DescribeTransactionsResponse response;
  for (const auto& id : request.transactional_ids) {
    if (!access.allows(AclOperation::kDescribe, AclResource::kTransactionalId, id)) {
      auto& denied = response.transaction_states.emplace_back();
      denied.transactional_id = id;
      denied.error_code = number(protocol::ErrorCode::kTransactionalIdAuthorizationFailed);
      continue;
    }
    auto state = co_await transactions.router().call(id, &coordinator::TransactionCoordinator::describe, id.str());
    std::erase_if(state.topics, [&](const auto& topic) {
      return !access.allows_topic(AclOperation::kDescribe, topic.topic, Audit::kSilent);
    });
    response.transaction_states.push_back(std::move(state));
  }
  co_return response;
}

}  // namespace dohle::broker
