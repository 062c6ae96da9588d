// TransactionCoordinator: the transaction coordinator of one runtime shard, for the partitions of __transaction_state
// that live there and are led here. Router finds the right one for a transactional id.
//
// Requests are passed by reference and must stay alive until the task ends. Answers own what they hold.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <coordinator/core/partition_table.h>
#include <coordinator/partition_writer.h>
#include <coordinator/transaction/marker_writer.h>
#include <coordinator/transaction/transaction.h>
#include <coordinator/transaction/transaction_config.h>
#include <protocol/error_code.h>
#include <protocol/messages/add_partitions_to_txn_request.h>
#include <protocol/messages/describe_transactions_response.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/list_transactions_request.h>
#include <runtime/settled_clock.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::coordinator {

using TransactionToAdd = protocol::AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using AddedTransaction = protocol::AddPartitionsToTxnResponse::AddPartitionsToTxnResult;
using DescribedTransaction = protocol::DescribeTransactionsResponse::TransactionState;

class TransactionCoordinator {
 public:
  struct Parts {
    runtime::Shard& shard;  // runs everything
    PartitionWriter& writer;
    MarkerWriter& markers;
    ProducerIdSource& producer_ids;
    runtime::SettledClock& clock;
    std::function<std::int16_t()> cluster_version;  // the cluster's transaction.version
    std::function<ProducerId()> min_producer_id = [] { return ProducerId(0); };  // transaction.min.producer.id
  };
  // What `parts` refers to must outlive this object. Call stop() before destroying it.
  TransactionCoordinator(Parts parts, TransactionConfig config);
  TransactionCoordinator(const TransactionCoordinator&) = delete;
  TransactionCoordinator& operator=(const TransactionCoordinator&) = delete;

  // As GroupCoordinator's.
  void elected(std::int32_t partition, LeaderEpoch epoch);
  void resigned(std::int32_t partition);
  [[nodiscard]] runtime::Task<void> stop();

  // `partition` is the one of the transactional id.
  [[nodiscard]] runtime::Task<protocol::InitProducerIdResponse> init_producer(
      std::int32_t partition, const protocol::InitProducerIdRequest& request);
  // Adds the partitions, or looks whether they are there. `client_version`: transaction.version that who asks speaks.
  [[nodiscard]] runtime::Task<AddedTransaction> add_partitions(std::int32_t partition, std::int16_t client_version,
                                                               const TransactionToAdd& request);
  [[nodiscard]] runtime::Task<protocol::EndTxnResponse> end(std::int32_t partition, std::int16_t client_version,
                                                            const protocol::EndTxnRequest& request);
  [[nodiscard]] runtime::Task<DescribedTransaction> describe(std::int32_t partition, std::string transactional_id);
  // Of all partitions of this shard. `matches` picks transactional ids.
  [[nodiscard]] runtime::Task<protocol::ListTransactionsResponse> list(const protocol::ListTransactionsRequest& request,
                                                                       std::function<bool(std::string_view)> matches);

  struct Open {
    std::int32_t partition = 0;
    std::size_t count = 0;
    std::int64_t oldest_started_ms = -1;  // -1: none
  };
  // Of each partition that is coordinated here; for the metrics.
  [[nodiscard]] std::vector<Open> open_transactions() const;

 private:
  class Partition;

  const Parts parts_;
  const TransactionConfig config_;
  PartitionTable<Partition> partitions_;
};

}  // namespace dohle::coordinator
