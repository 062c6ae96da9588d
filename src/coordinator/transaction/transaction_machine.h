// TransactionMachine: the transactions of one partition of __transaction_state. Sans-I/O.
//
// One rule keeps a late or repeated EndTxn away from the next transaction of its producer: it ends the transaction that
// has exactly its epoch, and each end raises the epoch (transaction.version 2, KIP-890). Clients of version 1 keep
// their epoch over many transactions; of them nobody can tell.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/collections.h>
#include <base/ids.h>
#include <coordinator/core/partition_runtime.h>
#include <coordinator/core/state_machine.h>
#include <coordinator/transaction/transaction.h>
#include <coordinator/transaction/transaction_config.h>
#include <protocol/error_code.h>

namespace dohle::coordinator {

// What a producer is from now on, or why it is not; what it is told is committed by then either way.
struct ProducerIdentity {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  ProducerId producer_id = kNoProducerId;
  std::int16_t epoch = -1;
  // Nothing was done: the epochs are used up, or the transactional id is new. Again, with a producer id at hand.
  bool needs_producer_id = false;
};

struct InitProducer {
  std::string_view transactional_id;
  std::int32_t timeout_ms = 0;
  // As the producer was before; it goes on after an error (KIP-360).
  struct Known {
    ProducerId producer_id;
    std::int16_t epoch;
  };
  std::optional<Known> known;
  // Lower ids are from before a restore of disks, so partitions may know later epochs of them than this log does.
  ProducerId min_producer_id{0};
};

struct EndTransaction {
  std::string_view transactional_id;
  ProducerId producer_id;
  std::int16_t epoch = -1;
  bool commit = false;
  std::int16_t client_version = 0;  // transaction.version that the client speaks
};

struct AddPartitions {
  std::string_view transactional_id;
  ProducerId producer_id;
  std::int16_t epoch = -1;
  std::int16_t client_version = 0;
};

// What follows from a decision once it is committed. Called from the partition's shard.
class TransactionHost {
 public:
  virtual ~TransactionHost() = default;
  // All partitions get the marker that the status says, and then complete() is due.
  virtual void on_decided(const std::string& transactional_id, const Transaction& transaction) = 0;
  // Open for longer than its producer said: abort() is due.
  virtual void on_timed_out(const std::string& transactional_id, const Transaction& transaction) = 0;
};

class TransactionMachine final : public StateMachine {
 public:
  // `cluster_version`: the cluster's transaction.version. All must outlive this object.
  TransactionMachine(const TransactionConfig& config, std::function<std::int16_t()> cluster_version,
                     TransactionHost& host)
      : config_(config), cluster_version_(std::move(cluster_version)), host_(host) {}

  // StateMachine
  [[nodiscard]] Result<> replay(const ReplayedRecord& record, UndoLog& undo) override;
  void on_loaded(Turn& turn) override;

  // `spare`: a producer id that nobody has, where one was missing before.
  [[nodiscard]] ProducerIdentity init(Turn& turn, const InitProducer& request, std::optional<ProducerId> spare);
  // Into the transaction that is open, or one that begins with them.
  [[nodiscard]] protocol::ErrorCode add(Turn& turn, const AddPartitions& request,
                                        const std::set<TopicPartition>& partitions);
  // Whether they are in the open transaction: TRANSACTION_ABORTABLE for each that is not.
  [[nodiscard]] protocol::ErrorCode verify(const AddPartitions& request, const TopicPartition& partition) const;
  [[nodiscard]] ProducerIdentity end(Turn& turn, const EndTransaction& request, std::optional<ProducerId> spare);
  // Aborts a transaction that is open still, and shuts its producer out. CONCURRENT_TRANSACTIONS when it does.
  [[nodiscard]] ProducerIdentity abort(Turn& turn, const std::string& transactional_id, const Transaction& seen,
                                       std::optional<ProducerId> spare);
  // Every partition has its marker.
  void complete(Turn& turn, const std::string& transactional_id, const Transaction& decided);

  [[nodiscard]] const Transaction* find(std::string_view id) const { return find_or_null(transactions_, id); }
  [[nodiscard]] const std::map<std::string, Transaction, std::less<>>& all() const { return transactions_; }

 private:
  // Records the new state of a transaction, and shows it from now on.
  void change(Turn& turn, const std::string& transactional_id, Transaction next);
  [[nodiscard]] ProducerIdentity decide(Turn& turn, const std::string& transactional_id, Transaction next,
                                        const EndTransaction& how, std::optional<ProducerId> spare);
  [[nodiscard]] ProducerIdentity end_with_epochs_raised(Turn& turn, const Transaction& known,
                                                        const EndTransaction& request, std::optional<ProducerId> spare);
  [[nodiscard]] ProducerIdentity end_with_epochs_kept(Turn& turn, const Transaction& known,
                                                      const EndTransaction& request);
  void tell_when_committed(Turn& turn, std::vector<std::string> transactional_ids, std::shared_ptr<const bool> undone);
  void look_for_timed_out(Turn& turn);
  void expire(Turn& turn);

  const TransactionConfig& config_;
  std::function<std::int16_t()> cluster_version_;
  TransactionHost& host_;
  std::map<std::string, Transaction, std::less<>> transactions_;
};

}  // namespace dohle::coordinator
