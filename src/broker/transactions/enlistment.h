// Enlistment: partitions become part of a transaction, or are looked up in it (KIP-890). A partition takes a
// transaction's first records only after its coordinator has confirmed them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include <coordinator/transaction/transaction_coordinator.h>
#include <protocol/error_code.h>
#include <runtime/task.h>
#include <security/authorizer.h>

#include "transactions/shard_transactions.h"

namespace dohle::broker {

// What a client's version of Produce or TxnOffsetCommit allows.
enum class Enlistment : std::uint8_t {
  kVerify,              // the client has added the partitions itself
  kVerifyAndTellAbort,  // and knows TRANSACTION_ABORTABLE
  kAdd,                 // they are added by being written to
};
[[nodiscard]] Enlistment enlistment_of_produce(std::int16_t version);
[[nodiscard]] Enlistment enlistment_of_offset_commit(std::int16_t version);

using EnlistmentErrors = std::map<TopicPartition, protocol::ErrorCode>;  // of those that are not in the transaction

// On the node that coordinates: checks that the partitions exist, and asks the coordinator. `client` is null when a
// broker asks; otherwise it needs WRITE on every topic.
[[nodiscard]] runtime::Task<coordinator::AddedTransaction> add_to_transaction(
    BrokerShard& here, ShardTransactions& transactions, const security::Access* client,
    const coordinator::TransactionToAdd& transaction);

// On any node. Errors as Kafka's producers expect them from a partition.
[[nodiscard]] runtime::Task<EnlistmentErrors> enlist(BrokerShard& here, ShardTransactions& transactions,
                                                     coordinator::TransactionToAdd transaction, Enlistment how);

}  // namespace dohle::broker
