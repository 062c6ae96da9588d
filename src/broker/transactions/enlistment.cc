#include "transactions/enlistment.h"

#include <chrono>

#include <base/log.h>
#include <base/topic_name.h>
#include <protocol/error_map.h>
#include <protocol/messages/add_partitions_to_txn_request.h>

#include "shard/broker_shard.h"

namespace dohle::broker {

using coordinator::AddedTransaction;
using coordinator::TransactionToAdd;
using protocol::ErrorCode;
using runtime::Task;

namespace {

EnlistmentErrors all_with(const TransactionToAdd& transaction, ErrorCode error) {
  EnlistmentErrors out;
  for (const auto& topic : transaction.topics) {
    for (const std::int32_t partition : topic.partitions) out[{topic.name.str(), partition}] = error;
  }
  return out;
}

ErrorCode as_producers_expect(ErrorCode error, Enlistment how) {
  if (error == ErrorCode::kProducerFenced) return ErrorCode::kInvalidProducerEpoch;
  if (error == ErrorCode::kTransactionAbortable && how == Enlistment::kVerify) return ErrorCode::kInvalidTxnState;
  return error;
}

EnlistmentErrors errors_in(const AddedTransaction& result, Enlistment how) {
  EnlistmentErrors out;
  for (const auto& topic : result.topic_results) {
    for (const auto& partition : topic.results_by_partition) {
      if (partition.partition_error_code == 0) continue;
      const ErrorCode error = protocol::error_code_from(partition.partition_error_code);
      out[{topic.name.str(), partition.partition_index}] = as_producers_expect(error, how);
    }
  }
  return out;
}

}  // namespace

Enlistment enlistment_of_produce(std::int16_t version) {
  if (version >= 12) return Enlistment::kAdd;
  return version == 11 ? Enlistment::kVerifyAndTellAbort : Enlistment::kVerify;
}

Enlistment enlistment_of_offset_commit(std::int16_t version) {
  if (version >= 5) return Enlistment::kAdd;
  return version == 4 ? Enlistment::kVerifyAndTellAbort : Enlistment::kVerify;
}

runtime::ValueTask<Verification> begin_verification(BrokerShard& shard, VerificationRequest asked) {
  const auto partition = shard.leader_of(asked.id);
  if (!partition) return Verification{.error = partition.error()};
  const auto guard =
      (*partition)->log().begin_verification(asked.producer_id, asked.epoch, asked.first_sequence, asked.raises_epoch);
  if (!guard) return Verification{.error = protocol::error_code_of(guard.error(), protocol::ErrorFamily::kPartition)};
  return Verification{.guard = *guard};
}

Task<AddedTransaction> add_to_transaction(BrokerShard& here, ShardTransactions& transactions,
                                          const security::Access* client, const TransactionToAdd& transaction) {
  const auto image = here.image();
  AddedTransaction refused;
  refused.transactional_id = Text(transaction.transactional_id.get());
  bool may_all = true;
  for (const auto& topic : transaction.topics) {
    auto& row = refused.topic_results.emplace_back();
    row.name = Text(topic.name.get());
    // A client's offsets come with a request of their own.
    const bool is_forbidden = client != nullptr && (is_internal_topic(topic.name.get()) ||
                                                    !client->allows_topic(security::AclOperation::kWrite, topic.name));
    for (const std::int32_t partition : topic.partitions) {
      const bool exists = image->topics().find(topic.name.get(), partition) != nullptr;
      may_all = may_all && exists && !is_forbidden;
      auto& result = row.results_by_partition.emplace_back();
      result.partition_index = partition;
      result.partition_error_code = number(is_forbidden ? ErrorCode::kTopicAuthorizationFailed
                                           : exists     ? ErrorCode::kOperationNotAttempted
                                                        : ErrorCode::kUnknownTopicOrPartition);
    }
  }
  if (!may_all) co_return refused;  // all or none
  const auto client_version = static_cast<std::int16_t>(client == nullptr ? 2 : 0);
  co_return co_await transactions.router().call(
      transaction.transactional_id, &coordinator::TransactionCoordinator::add_partitions, client_version, transaction);
}

Task<EnlistmentErrors> enlist(BrokerShard& here, ShardTransactions& transactions, TransactionToAdd transaction,
                              Enlistment how) {
  transaction.verify_only = how != Enlistment::kAdd;
  const auto image = here.image();
  const std::int32_t partition = transactions.router().partition_for(transaction.transactional_id);
  const auto* known = image->topics().find(kTransactionStateTopic, partition);
  if (known == nullptr || !known->has_leader()) co_return all_with(transaction, ErrorCode::kCoordinatorNotAvailable);
  if (known->leader == here.broker().id().value()) {
    co_return errors_in(co_await add_to_transaction(here, transactions, nullptr, transaction), how);
  }
  const auto peer = transactions.coordinators().to(known->leader);
  if (peer == nullptr) co_return all_with(transaction, ErrorCode::kCoordinatorNotAvailable);
  protocol::AddPartitionsToTxnRequest request;
  request.transactions.push_back(transaction);
  const std::chrono::milliseconds timeout(here.broker().settings().request_timeout_ms);
  const auto reply = co_await peer->call(request, timeout);
  if (!reply) {
    log::info("broker", "Failed to query broker {} about a transaction: {}", known->leader, reply.error().message);
    co_return all_with(transaction, ErrorCode::kNetworkException);
  }
  const auto& results = reply->message.results_by_transaction;
  if (reply->message.error_code != 0 || results.size() != 1) {
    co_return all_with(transaction, reply->message.error_code == 0
                                        ? ErrorCode::kUnknownServerError
                                        : protocol::error_code_from(reply->message.error_code));
  }
  co_return errors_in(results.front(), how);
}

}  // namespace dohle::broker
