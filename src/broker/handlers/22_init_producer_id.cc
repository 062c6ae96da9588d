// InitProducerId (22): ids for idempotent producers from any broker, for transactional ones from their coordinator.
#include <protocol/messages/init_producer_id_request.h>

#include "handlers/transaction_request.h"
#include "shard/producer_ids.h"

namespace dohle::broker {

using protocol::ErrorCode;
using protocol::InitProducerIdRequest;
using protocol::InitProducerIdResponse;

namespace {

constexpr std::int16_t kFirstVersionWithFenced = 4;

InitProducerIdResponse refuse(ErrorCode error) { return {.error_code = number(error), .producer_epoch = -1}; }

}  // namespace

Answer<InitProducerIdResponse> handle_init_producer_id(RequestContext& ctx, const InitProducerIdRequest& request,
                                                       ShardTransactions& transactions, ProducerIds& producer_ids) {
  // KIP-360: a producer may name both the id and the epoch it had, or neither.
  if ((request.producer_id == -1) != (request.producer_epoch == -1)) co_return refuse(ErrorCode::kInvalidRequest);
  if (request.transactional_id) {
    if (request.transactional_id->empty()) co_return refuse(ErrorCode::kInvalidRequest);
    auto out = co_await transactions.router().call(*request.transactional_id,
                                                   &coordinator::TransactionCoordinator::init_producer, request);
    out.error_code = fenced_error(out.error_code, ctx.version(), kFirstVersionWithFenced);
    co_return out;
  }
  const auto id = co_await producer_ids.next();
  if (!id) co_return refuse(id.error());
  InitProducerIdResponse out;
  out.producer_id = id->value();
  co_return out;
}

}  // namespace dohle::broker
