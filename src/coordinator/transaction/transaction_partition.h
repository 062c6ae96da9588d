// One partition of __transaction_state while this node leads it: its transactions, and what follows from their ends.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <coordinator/core/partition_runtime.h>
#include <coordinator/transaction/transaction_coordinator.h>

#include "transaction/transaction_machine.h"

namespace dohle::coordinator {

// Tasks that work on a partition hold it by shared_ptr, so that one that was resigned outlives them.
class TransactionCoordinator::Partition final : public TransactionHost,
                                                public PartitionRuntime,
                                                public std::enable_shared_from_this<TransactionCoordinator::Partition> {
 public:
  Partition(std::int32_t partition, LeaderEpoch epoch, const Parts& parts, const TransactionConfig& config);

  [[nodiscard]] TransactionMachine& machine() { return static_cast<TransactionMachine&>(PartitionRuntime::machine()); }

  // For PartitionTable. These include the tasks that end transactions.
  void close();
  [[nodiscard]] runtime::Task<void> drained();

  // Runs a decision that may lack a producer id, with one if it does.
  using Decide = std::function<ProducerIdentity(Turn&, std::optional<ProducerId> spare)>;
  [[nodiscard]] runtime::Task<ProducerIdentity> run_with_producer_id(Decide decide);

  // TransactionHost
  void on_decided(const std::string& transactional_id, const Transaction& transaction) override;
  void on_timed_out(const std::string& transactional_id, const Transaction& transaction) override;

 private:
  static runtime::Task<void> finish(std::shared_ptr<Partition> self, std::string transactional_id,
                                    Transaction transaction);
  static runtime::Task<void> abort(std::shared_ptr<Partition> self, std::string transactional_id,
                                   Transaction transaction);

  const Parts& parts_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::coordinator
