// Batches of transactions: records that count once their transaction is committed, and the markers that end it. Each
// lies alone, as its header names the producer. Whether it may be written is asked before its records are replayed: a
// refusal then concerns nobody else.
#include <utility>

#include <base/mark.h>
#include <coordinator/core/partition_runtime.h>
#include <protocol/error_map.h>

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

ErrorCode refusal(const Error& error) {
  switch (error.code) {
    case Errc::kInvalidRequest:
      return ErrorCode::kInvalidTxnState;
    case Errc::kFencedEpoch:
      return ErrorCode::kTransactionCoordinatorFenced;
    default:
      return protocol::error_code_of(error, protocol::ErrorFamily::kPartition);
  }
}

}  // namespace

TransactionCheck PartitionRuntime::Transactional::check() const {
  if (end) return {.version = end->version};
  return {.must_be_open = true, .guard = write->guard};
}

Decision<runtime::Future<>> PartitionRuntime::queue_transactional(const Turn& turn, Transactional transactional) {
  Batch batch;
  batch.records = turn.records();
  batch.record_count = transactional.end ? 1 : static_cast<std::int64_t>(batch.records.size());
  batch.undo_mark = turn.undo_mark();
  batch.sealed = true;
  batch.transactional = std::move(transactional);
  const Slice encoded = encode(batch);
  if (encoded.size() > max_batch_bytes()) return std::unexpected(ErrorCode::kMessageTooLarge);
  if (auto allowed = writer_.check(partition_, encoded, batch.transactional->check()); !allowed) {
    DOHLE_MARK("coordinator.transactional_write_refused");
    return std::unexpected(refusal(allowed.error()));
  }
  if (batch.transactional->end) {
    machine_->replay_transaction_end(batch.transactional->end->producer_id, batch.transactional->end->committed, undo_);
  } else {
    std::vector<UndoLog::Mark> marks(batch.records.size(), turn.undo_mark());
    auto replayed = replay_records(turn, batch.transactional->write->producer_id, marks);
    if (!replayed) {
      undo_.revert_to(turn.undo_mark());
      return std::unexpected(replayed.error());
    }
  }
  if (!pending_.empty()) pending_.back().sealed = true;
  batch.id = next_batch_id_++;
  batch.base = next_offset_;
  next_offset_ = next_offset_ + batch.record_count;
  auto settled = batch.settled.emplace().future();
  pending_.push_back(std::move(batch));
  schedule_append();
  return settled;
}

runtime::Task<ErrorCode> PartitionRuntime::end_transaction(TransactionEnd end) {
  return write_transactional({.end = end}, [](Turn&) { return true; });
}

runtime::Task<ErrorCode> PartitionRuntime::write_transactional(Transactional transactional,
                                                               std::function<bool(Turn&)> decide) {
  auto pass = gate_.enter();
  runtime::Promise<ErrorCode> promise;
  auto future = promise.future();
  {
    const auto in_row = co_await transactions_.lock();
    if (auto error = not_active()) co_return *error;
    Turn turn = begin_turn();
    if (!decide(turn)) co_return ErrorCode::kNone;
    auto queued = queue_transactional(turn, transactional);
    if (!queued) co_return queued.error();
    attach(pending_.back(), nullptr, [promise](ErrorCode error) mutable { promise.set(error); });
    co_await *queued;
  }
  co_return co_await future;
}

}  // namespace dohle::coordinator
