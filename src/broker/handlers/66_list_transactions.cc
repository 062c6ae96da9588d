// ListTransactions (66): the transactional ids that are coordinated here. Patterns for their names take time in
// proportion to the text, whoever sent them: what such a library has not got of Java's expressions is refused.
#include <memory>

#include <protocol/messages/list_transactions_request.h>
#include <protocol/messages/list_transactions_response.h>
#include <re2/re2.h>

#include "handlers/transaction_request.h"

namespace dohle::broker {

Answer<protocol::ListTransactionsResponse> handle_list_transactions(RequestContext& /*ctx*/,
                                                                    const protocol::ListTransactionsRequest& request,
                                                                    const Access& access,
                                                                    ShardTransactions& transactions) {
  const auto& pattern = request.transactional_id_pattern;
  const auto visible = [&access](protocol::ListTransactionsResponse response) {
    std::erase_if(response.transaction_states, [&](const auto& state) {
      return !access.allows(AclOperation::kDescribe, AclResource::kTransactionalId, state.transactional_id,
                            Audit::kSilent);
    });
    return response;
  };
  if (!pattern || pattern->empty()) {
    co_return visible(co_await transactions.router().list(request, [](std::string_view /*id*/) { return true; }));
  }
  const auto expression = std::make_shared<const re2::RE2>(pattern->str(), re2::RE2::Quiet);
  if (!expression->ok()) {
    protocol::ListTransactionsResponse refused;
    refused.error_code = number(protocol::ErrorCode::kInvalidRegularExpression);
    co_return refused;
  }
  co_return visible(co_await transactions.router().list(
      request, [expression](std::string_view id) { return re2::RE2::FullMatch({id.data(), id.size()}, *expression); }));
}

}  // namespace dohle::broker
