// ListTransactions (66): the transactional ids that are coordinated here. Patterns for their names take time in
// proportion to the text, whoever sent them: what such a library has not got of Java's expressions is refused.
#include <algorithm>
#include <optional>

#include <metadata/error_responses.h>
#include <protocol/messages/list_transactions_request.h>
#include <re2/re2.h>

#include "handlers/transaction_request.h"

namespace dohle::broker {

Answer<protocol::ListTransactionsResponse> handle_list_transactions(RequestContext& /*ctx*/,
                                                                    const protocol::ListTransactionsRequest& request,
                                                                    const Access& access,
                                                                    ShardTransactions& transactions) {
  const auto& pattern = request.transactional_id_pattern;
  std::optional<re2::RE2> expression;
  if (pattern && !pattern->empty() && !expression.emplace(pattern->str(), re2::RE2::Quiet).ok()) {
    co_return metadata::error_response(request, protocol::ErrorCode::kInvalidRegularExpression);
  }
  const auto matches = [&expression](std::string_view id) {
    return !expression || re2::RE2::FullMatch({id.data(), id.size()}, *expression);
  };
  auto response = co_await transactions.router().call_all(&protocol::ListTransactionsResponse::transaction_states,
                                                          &coordinator::TransactionCoordinator::list, request, matches);
  if (response.error_code != 0) co_return response;
  // The order must not depend on the number of shards.
  std::ranges::sort(response.transaction_states, {}, [](const auto& row) { return row.transactional_id.get(); });
  std::erase_if(response.transaction_states, [&](const auto& state) {
    return !access.allows(AclOperation::kDescribe, AclResource::kTransactionalId, state.transactional_id,
                          Audit::kSilent);
  });
  for (const Text& name : request.state_filters) {
    if (!coordinator::transaction_status(name.get())) response.unknown_state_filters.push_back(name);
  }
  co_return response;
}

}  // namespace dohle::broker
