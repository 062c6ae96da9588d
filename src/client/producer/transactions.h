// Transactions: what a producer with a transactional.id says to the coordinators of its transactions and of groups.
// What may be asked for, and what follows from an answer, is decided by its TransactionManager.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <client/cluster.h>
#include <client/producer.h>
#include <client/producer_config.h>
#include <protocol/messages/add_partitions_to_txn_request.h>
#include <protocol/messages/txn_offset_commit_request.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "producer/transaction_manager.h"

namespace dohle::client {

class Transactions {
 public:
  // Both outlive it. `config` has a transactional.id.
  Transactions(Cluster& cluster, const ProducerConfig& config)
      : cluster_(cluster), config_(config), manager_(*config.transactional_id) {}

  [[nodiscard]] TransactionManager& manager() { return manager_; }

  // Gets an id and an epoch, which shuts out others with this transactional.id and ends what they left open.
  [[nodiscard]] runtime::Task<Answer<>> initialize(std::int64_t deadline_ms);
  // Before transaction.version 2: tells the coordinator of new partitions, until it has answered.
  [[nodiscard]] runtime::Task<void> add_partitions();
  [[nodiscard]] runtime::Task<Answer<>> send_offsets(Offsets offsets, GroupMetadata group, std::int64_t deadline_ms);
  // Lets what is repeated fail. Before the producer ends.
  void stop() { stop_.stop(); }
  // After start_ending(), once it is known of every record what became of it.
  [[nodiscard]] runtime::Task<Answer<>> end(std::int64_t deadline_ms);

 private:
  using Request = TransactionManager::Request;
  using Next = TransactionManager::Next;

  // Sends the request that `make` returns to its coordinator, again until the manager considers it done. What a
  // response means is `take(response) -> KafkaError`.
  template <typename Make, typename Take>
  runtime::Task<Answer<>> ask(Request kind, std::int64_t deadline_ms, CallOptions options, Make make, Take take);
  [[nodiscard]] KafkaError take_added(const protocol::AddPartitionsToTxnResponse& response);
  // `message` with the transactional id, and the producer's current id and epoch.
  template <typename Message>
  [[nodiscard]] Message with_identity(Message message) const;

  Cluster& cluster_;
  const ProducerConfig& config_;
  TransactionManager manager_;
  runtime::StopSource stop_;
};

}  // namespace dohle::client
