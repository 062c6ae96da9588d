// Enlistment: partitions become part of a transaction, or are looked up in it (KIP-890). A partition takes a
// transaction's first records only after its coordinator has confirmed them.
#pragma once

#include <cstdint>
#include <map>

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

struct VerificationRequest {
  TopicIdPartition id;
  std::size_t item = 0;  // for the caller
  ProducerId producer_id;
  std::int16_t epoch = -1;
  std::int32_t first_sequence = -1;  // offset commits have none
  bool raises_epoch = false;
};

struct Verification {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::uint64_t guard = 0;  // 0: the transaction is already open in the partition
};

// On the partition's shard, before the coordinator is asked.
[[nodiscard]] runtime::ValueTask<Verification> begin_verification(BrokerShard& shard, VerificationRequest asked);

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
