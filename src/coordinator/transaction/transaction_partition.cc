#include "transaction/transaction_partition.h"

#include <chrono>
#include <memory>
#include <utility>

#include <base/log.h>

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::chrono::milliseconds kWriteAgain{100};

RuntimeConfig runtime_config(const TransactionConfig& config) {
  return {.load_buffer_bytes = static_cast<std::size_t>(config.load_buffer_bytes),
          .max_batch_bytes = static_cast<std::size_t>(config.max_batch_bytes),
          .commit_timeout_ms = config.commit_timeout_ms};
}

}  // namespace

TransactionCoordinator::Partition::Partition(std::int32_t partition, LeaderEpoch epoch, const Parts& parts,
                                             const TransactionConfig& config)
    : PartitionRuntime(partition, epoch, std::make_unique<TransactionMachine>(config, parts.cluster_version, *this),
                       parts.writer, parts.clock, runtime_config(config)),
      parts_(parts) {}

void TransactionCoordinator::Partition::close() {
  stop_.stop();
  PartitionRuntime::close();
}

Task<void> TransactionCoordinator::Partition::drained() {
  co_await gate_.wait_empty();
  co_await PartitionRuntime::drained();
}

Task<ProducerIdentity> TransactionCoordinator::Partition::run_with_producer_id(Decide decide) {
  const auto self = shared_from_this();
  std::optional<ProducerId> spare;
  for (;;) {
    auto done = co_await run([&](Turn& turn) -> Decision<ProducerIdentity> { return decide(turn, spare); });
    if (!done) co_return ProducerIdentity{.error = operation_error(done.error())};
    if (!done->needs_producer_id) co_return *done;
    const auto next = co_await parts_.producer_ids.next();
    if (!next) co_return ProducerIdentity{.error = next.error()};
    spare = *next;
  }
}

void TransactionCoordinator::Partition::on_decided(const std::string& transactional_id,
                                                   const Transaction& transaction) {
  runtime::spawn(finish(shared_from_this(), transactional_id, transaction));
}

void TransactionCoordinator::Partition::on_timed_out(const std::string& transactional_id,
                                                     const Transaction& transaction) {
  runtime::spawn(abort(shared_from_this(), transactional_id, transaction));
}

// Not within the turn that has decided.
Task<void> TransactionCoordinator::Partition::finish(std::shared_ptr<Partition> self, std::string transactional_id,
                                                     Transaction transaction) {
  const auto pass = self->gate_.enter();
  co_await runtime::yield();
  const TransactionEnd end{.producer_id = transaction.producer_id,
                           .producer_epoch = transaction.epoch,
                           .coordinator_epoch = self->epoch().value(),
                           .version = static_cast<std::int8_t>(transaction.client_version),
                           .committed = transaction.status == TransactionStatus::kPrepareCommit};
  std::vector<TopicPartition> partitions(transaction.partitions.begin(), transaction.partitions.end());
  if (!partitions.empty() && !co_await self->parts_.markers.write(end, std::move(partitions), self->stop_)) co_return;
  // A write that timed out may yet be committed or undone. It is repeated only when undone: where epochs are kept, a
  // second complete() could end the producer's next transaction before that has its markers.
  const auto stands = std::make_shared<bool>(false);
  while (!self->stop_.stopped()) {
    const auto done = co_await self->run([&](Turn& turn) {
      if (std::exchange(*stands, true)) return;
      turn.undo().push([stands] { *stands = false; });
      self->machine().complete(turn, transactional_id, transaction);
    });
    if (done || done.error() == ErrorCode::kNotCoordinator) co_return;
    if (!*stands) {
      log::info("coordinator", "Retrying the write that ends the transaction of {}: {}", transactional_id,
                protocol::name(done.error()));
    }
    co_await runtime::sleep_for(kWriteAgain, &self->stop_);
  }
}

Task<void> TransactionCoordinator::Partition::abort(std::shared_ptr<Partition> self, std::string transactional_id,
                                                    Transaction transaction) {
  const auto pass = self->gate_.enter();
  co_await runtime::yield();
  const auto done = co_await self->run_with_producer_id([&](Turn& turn, std::optional<ProducerId> spare) {
    return self->machine().abort(turn, transactional_id, transaction, spare);
  });
  if (done.error == ErrorCode::kConcurrentTransactions) {
    log::info("coordinator", "{}'s transaction was open for more than {} ms and is aborted.", transactional_id,
              transaction.timeout_ms);
  }
}

}  // namespace dohle::coordinator
