#include "transaction/transaction_records.h"

#include <string>

#include <protocol/messages/transaction_log_key.h>
#include <protocol/messages/transaction_log_value.h>

#include "group/record_bytes.h"

namespace dohle::coordinator {

using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

CoordinatorRecord transaction_record(std::string_view transactional_id, const Transaction& transaction,
                                     std::int16_t cluster_version) {
  TransactionLogValue value;
  value.producer_id = transaction.producer_id.value();
  value.previous_producer_id = transaction.previous_producer_id.value();
  value.next_producer_id = transaction.next_producer_id.value();
  value.producer_epoch = transaction.epoch;
  value.transaction_timeout_ms = transaction.timeout_ms;
  value.transaction_status = static_cast<std::int8_t>(transaction.status);
  value.transaction_last_update_timestamp_ms = transaction.updated_ms;
  value.transaction_start_timestamp_ms = transaction.started_ms;
  value.client_transaction_version = transaction.client_version;
  if (transaction.status == TransactionStatus::kEmpty) {
    value.transaction_partitions.reset();
  } else {
    auto& topics = value.transaction_partitions.emplace();
    for (const TopicPartition& partition : transaction.partitions) {
      if (topics.empty() || topics.back().topic.get() != partition.topic) {
        topics.emplace_back().topic = Text::view(partition.topic);
      }
      topics.back().partition_ids.push_back(partition.partition);
    }
  }
  const auto version = static_cast<std::int16_t>(cluster_version >= 1 ? 1 : 0);
  return make_record(TransactionLogKey{Text::view(transactional_id)}, value, version);
}

CoordinatorRecord transaction_tombstone(std::string_view transactional_id) {
  return tombstone(TransactionLogKey{transactional_id});
}

Result<Transaction> decode_transaction(Bytes bytes) {
  DOHLE_ASSIGN(const auto value, decode_value<TransactionLogValue>(bytes));
  if (value.transaction_status < 0 ||
      value.transaction_status > static_cast<std::int8_t>(TransactionStatus::kPrepareEpochFence)) {
    return fail(Errc::kMalformed, "a transaction in state " + std::to_string(value.transaction_status));
  }
  Transaction out;
  out.producer_id = ProducerId(value.producer_id);
  out.previous_producer_id = ProducerId(value.previous_producer_id);
  out.next_producer_id = ProducerId(value.next_producer_id);
  out.epoch = value.producer_epoch;
  out.timeout_ms = value.transaction_timeout_ms;
  out.status = static_cast<TransactionStatus>(value.transaction_status);
  out.started_ms = value.transaction_start_timestamp_ms;
  out.updated_ms = value.transaction_last_update_timestamp_ms;
  out.client_version = value.client_transaction_version;
  if (out.status == TransactionStatus::kEmpty || !value.transaction_partitions) return out;
  for (const auto& topic : *value.transaction_partitions) {
    for (const std::int32_t partition : topic.partition_ids) out.partitions.insert({topic.topic.str(), partition});
  }
  return out;
}

}  // namespace dohle::coordinator
