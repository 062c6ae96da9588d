#include "transaction/transaction_machine.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <base/reader.h>
#include <protocol/messages/transaction_log_key.h>

#include "transaction/transaction_records.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

namespace {

ProducerIdentity refuse(ErrorCode error) { return {.error = error}; }

// A producer that goes on after an error: it is who it says, or nobody is anybody yet, or it has been given a new id
// and did not hear of it.
bool is_same_producer(const Transaction& known, const InitProducer::Known& producer) {
  return known.epoch == -1 || producer.producer_id == known.producer_id ||
         (producer.producer_id == known.previous_producer_id && producer.epoch >= kLastClientEpoch);
}

}  // namespace

Result<> TransactionMachine::replay(const ReplayedRecord& record, UndoLog& undo) {
  Reader reader(record.key);
  const auto type = reader.read<std::int16_t>();
  if (!reader.ok()) return fail(Errc::kMalformed, "a record key without a type");
  if (type != protocol::TransactionLogKey::kType) return {};  // left alone, for whoever understands it
  DOHLE_ASSIGN(const auto key, protocol::TransactionLogKey::decode(reader, 0));
  if (!record.value) {
    undo.put(transactions_, key.transactional_id.str(), std::nullopt);
    return {};
  }
  auto transaction = decode_transaction(*record.value);
  if (!transaction && transaction.error().code == Errc::kUnsupported) {
    log::warn("coordinator", "{} is left unchanged: {}", key.transactional_id.get(), transaction.error().message);
    return {};
  }
  if (!transaction) return fail(std::move(transaction).error());
  undo.put(transactions_, key.transactional_id.str(), std::move(*transaction));
  return {};
}

void TransactionMachine::on_loaded(Turn& turn) {
  std::vector<std::string> decided;
  for (const auto& [id, transaction] : transactions_) {
    if (transaction.is_ending()) decided.push_back(id);
  }
  if (!decided.empty()) DOHLE_MARK("transactions.ended_after_load");
  tell_when_committed(turn, std::move(decided), std::make_shared<bool>(false));
  schedule_periodic(turn, "abort", config_.abort_check_interval_ms, [this](Turn& later) { look_for_timed_out(later); });
  schedule_periodic(turn, "expire", config_.expiry_check_interval_ms, [this](Turn& later) { expire(later); });
}

// What other partitions are told must not be taken back here: the decision is committed first. An error of the
// outcome may be that of a later, unrelated write which the wait has joined; only `undone` says that the decision fell.
void TransactionMachine::tell_when_committed(Turn& turn, std::vector<std::string> transactional_ids,
                                             std::shared_ptr<const bool> undone) {
  if (transactional_ids.empty()) return;
  turn.on_outcome([this, ids = std::move(transactional_ids), undone = std::move(undone)](Turn& later, ErrorCode error) {
    if (*undone || error == ErrorCode::kNotCoordinator) return;
    if (error != ErrorCode::kNone) return tell_when_committed(later, ids, undone);
    for (const std::string& id : ids) {
      const Transaction* known = find(id);
      if (known != nullptr && known->is_ending()) host_.on_decided(id, *known);
    }
  });
}

// The state is set here and not by a replay: the record does not hold all of it.
void TransactionMachine::change(Turn& turn, const std::string& transactional_id, Transaction next) {
  next.updated_ms = turn.wall_ms();
  turn.add(transaction_record(transactional_id, next, cluster_version_()));
  turn.already_applied();
  turn.undo().put(transactions_, transactional_id, std::move(next));
}

ProducerIdentity TransactionMachine::init(Turn& turn, const InitProducer& request, std::optional<ProducerId> spare) {
  const std::string id(request.transactional_id);
  const Transaction* known = find(id);
  if (known == nullptr && !spare) return {.needs_producer_id = true};
  Transaction next = known != nullptr ? *known : Transaction{.producer_id = *spare};
  if (next.is_ending()) return refuse(ErrorCode::kConcurrentTransactions);
  if (request.known && !is_same_producer(next, *request.known)) return refuse(ErrorCode::kProducerFenced);
  // The producer comes again until the transaction that it, or one before it, has left open is aborted.
  if (next.status == TransactionStatus::kOngoing) return abort(turn, id, next, spare);

  next.previous_producer_id = next.producer_id;
  const bool is_current = !request.known || request.known->epoch == next.epoch;
  if (next.is_epoch_exhausted() || (!request.known && next.producer_id < request.min_producer_id)) {
    if (!is_current) return refuse(ErrorCode::kUnknownServerError);  // as Kafka has it
    if (!spare) return {.needs_producer_id = true};
    next.producer_id = *spare;
    next.last_epoch = request.known ? next.epoch : static_cast<std::int16_t>(-1);
    next.epoch = 0;
  } else if (is_current || next.epoch == -1) {
    next.last_epoch = request.known ? next.epoch : static_cast<std::int16_t>(-1);
    ++next.epoch;
  } else if (request.known->epoch != next.last_epoch) {
    return refuse(ErrorCode::kProducerFenced);
  }  // else it asks again for what it has been given
  next.status = TransactionStatus::kEmpty;
  next.timeout_ms = request.timeout_ms;
  next.partitions.clear();
  next.started_ms = -1;
  const ProducerIdentity out{.producer_id = next.producer_id, .epoch = next.epoch};
  change(turn, id, std::move(next));
  return out;
}

ErrorCode TransactionMachine::add(Turn& turn, const AddPartitions& request,
                                  const std::set<TopicPartition>& partitions) {
  const Transaction* known = find(request.transactional_id);
  if (known == nullptr) return ErrorCode::kInvalidProducerIdMapping;
  // First: the producer may have an id already that counts from the end on.
  if (known->is_ending()) return ErrorCode::kConcurrentTransactions;
  if (known->producer_id != request.producer_id) return ErrorCode::kInvalidProducerIdMapping;
  if (known->epoch != request.epoch) return ErrorCode::kProducerFenced;
  const bool is_open = known->status == TransactionStatus::kOngoing;
  if (is_open && std::ranges::includes(known->partitions, partitions)) return ErrorCode::kNone;
  Transaction next = *known;
  if (!is_open) next.started_ms = turn.wall_ms();
  next.previous_producer_id = next.producer_id;
  next.status = TransactionStatus::kOngoing;
  next.client_version = request.client_version;
  next.partitions.insert(partitions.begin(), partitions.end());
  change(turn, std::string(request.transactional_id), std::move(next));
  return ErrorCode::kNone;
}

ErrorCode TransactionMachine::verify(const AddPartitions& request, const TopicPartition& partition) const {
  const Transaction* known = find(request.transactional_id);
  if (known == nullptr || known->producer_id != request.producer_id) return ErrorCode::kInvalidProducerIdMapping;
  if (known->epoch != request.epoch) return ErrorCode::kProducerFenced;
  if (known->is_ending()) return ErrorCode::kConcurrentTransactions;
  return known->partitions.contains(partition) ? ErrorCode::kNone : ErrorCode::kTransactionAbortable;
}

ProducerIdentity TransactionMachine::end(Turn& turn, const EndTransaction& request, std::optional<ProducerId> spare) {
  const Transaction* known = find(request.transactional_id);
  if (known == nullptr) return refuse(ErrorCode::kInvalidProducerIdMapping);
  return request.client_version >= 2 ? end_with_epochs_raised(turn, *known, request, spare)
                                     : end_with_epochs_kept(turn, *known, request);
}

// Whoever asks with the epoch before asks again. Whoever asks with the present one means what is open now.
ProducerIdentity TransactionMachine::end_with_epochs_raised(Turn& turn, const Transaction& known,
                                                            const EndTransaction& request,
                                                            std::optional<ProducerId> spare) {
  // First: the producer may have an id already that counts from the end on.
  if (known.is_ending()) return refuse(ErrorCode::kConcurrentTransactions);
  const bool is_again_with_new_id = known.previous_producer_id == request.producer_id &&
                                    request.epoch == kLastClientEpoch && known.epoch == 0 &&
                                    known.previous_producer_id != known.producer_id;
  const bool is_again = known.is_over() && (is_again_with_new_id || known.epoch == request.epoch + 1);
  if (known.producer_id != request.producer_id && !is_again_with_new_id) {
    return refuse(ErrorCode::kInvalidProducerIdMapping);
  }
  const bool is_late = known.epoch != request.epoch && !is_again;
  if (is_late) {
    DOHLE_MARK("transactions.late_end_refused");
    return refuse(ErrorCode::kProducerFenced);
  }
  if (is_again) {
    const bool was_committed = known.status == TransactionStatus::kCompleteCommit;
    if (request.commit != was_committed) return refuse(ErrorCode::kInvalidTxnState);
    return {.producer_id = known.producer_id, .epoch = known.epoch};
  }
  // Without an open one there is nothing to commit. An abort is how a producer makes sure that nothing is left.
  if (known.status != TransactionStatus::kOngoing && request.commit) return refuse(ErrorCode::kInvalidTxnState);
  Transaction next = known;
  if (known.status != TransactionStatus::kOngoing) next.started_ms = turn.wall_ms();
  return decide(turn, std::string(request.transactional_id), std::move(next), request, spare);
}

ProducerIdentity TransactionMachine::end_with_epochs_kept(Turn& turn, const Transaction& known,
                                                          const EndTransaction& request) {
  if (known.producer_id != request.producer_id) return refuse(ErrorCode::kInvalidProducerIdMapping);
  if (known.epoch != request.epoch) return refuse(ErrorCode::kProducerFenced);
  if (known.is_ending()) return refuse(ErrorCode::kConcurrentTransactions);
  if (known.status == TransactionStatus::kOngoing) {
    auto ended = decide(turn, std::string(request.transactional_id), known, request, std::nullopt);
    return {.error = ended.error};
  }
  const auto done = request.commit ? TransactionStatus::kCompleteCommit : TransactionStatus::kCompleteAbort;
  if (known.status != done) return refuse(ErrorCode::kInvalidTxnState);
  // This is a retry, unless another coordinator has replaced this one and opened the producer's next transaction, which
  // has the same epoch. Only a replicated write rules that out.
  change(turn, std::string(request.transactional_id), known);
  return {};
}

ProducerIdentity TransactionMachine::decide(Turn& turn, const std::string& transactional_id, Transaction next,
                                            const EndTransaction& how, std::optional<ProducerId> spare) {
  next.previous_producer_id = next.producer_id;
  next.next_producer_id = kNoProducerId;
  next.client_version = how.client_version;
  next.status = how.commit ? TransactionStatus::kPrepareCommit : TransactionStatus::kPrepareAbort;
  if (how.client_version >= 2) {
    if (next.is_epoch_exhausted()) {
      if (!spare) return {.needs_producer_id = true};
      next.next_producer_id = *spare;
    }
    next.last_epoch = next.epoch;
    if (next.epoch < std::numeric_limits<std::int16_t>::max()) ++next.epoch;
  }
  const bool gets_new_id = next.next_producer_id != kNoProducerId;
  const ProducerIdentity out{.producer_id = gets_new_id ? next.next_producer_id : next.producer_id,
                             .epoch = gets_new_id ? std::int16_t{0} : next.epoch};
  change(turn, transactional_id, std::move(next));
  const auto undone = std::make_shared<bool>(false);
  turn.undo().push([undone] { *undone = true; });
  tell_when_committed(turn, {transactional_id}, undone);
  return out;
}

ProducerIdentity TransactionMachine::abort(Turn& turn, const std::string& transactional_id, const Transaction& seen,
                                           std::optional<ProducerId> spare) {
  const Transaction* known = find(transactional_id);
  const bool is_the_same = known != nullptr && known->status == TransactionStatus::kOngoing &&
                           known->producer_id == seen.producer_id && known->epoch == seen.epoch &&
                           known->started_ms == seen.started_ms;
  if (!is_the_same) return {};
  Transaction next = *known;
  const auto version = cluster_version_();
  // Where epochs are not raised by each end, they are by this one: its producer is to notice.
  if (version < 2) {
    next.last_epoch = -1;
    if (next.epoch < std::numeric_limits<std::int16_t>::max()) ++next.epoch;
  }
  const EndTransaction how{.commit = false, .client_version = static_cast<std::int16_t>(version < 2 ? 0 : version)};
  const ProducerIdentity ended = decide(turn, transactional_id, std::move(next), how, spare);
  if (ended.needs_producer_id) return ended;
  return refuse(ErrorCode::kConcurrentTransactions);
}

void TransactionMachine::complete(Turn& turn, const std::string& transactional_id, const Transaction& decided) {
  const Transaction* known = find(transactional_id);
  if (known == nullptr || !known->is_ending() || known->producer_id != decided.producer_id ||
      known->epoch != decided.epoch) {
    return;
  }
  Transaction next = *known;
  next.status = known->status == TransactionStatus::kPrepareCommit ? TransactionStatus::kCompleteCommit
                                                                   : TransactionStatus::kCompleteAbort;
  next.previous_producer_id = next.producer_id;
  if (next.next_producer_id != kNoProducerId) {
    next.producer_id = std::exchange(next.next_producer_id, kNoProducerId);
    next.epoch = 0;
  }
  next.partitions.clear();
  change(turn, transactional_id, std::move(next));
}

void TransactionMachine::look_for_timed_out(Turn& turn) {
  std::vector<std::pair<std::string, Transaction>> due;
  for (const auto& [id, transaction] : transactions_) {
    if (transaction.status != TransactionStatus::kOngoing || transaction.has_no_timeout()) continue;
    if (turn.settled_wall_ms() - transaction.started_ms > transaction.timeout_ms) due.emplace_back(id, transaction);
  }
  for (const auto& [id, transaction] : due) host_.on_timed_out(id, transaction);
}

void TransactionMachine::expire(Turn& turn) {
  turn.may_split();
  for (const auto& [id, transaction] : transactions_) {
    const bool is_idle = transaction.status == TransactionStatus::kEmpty || transaction.is_over();
    if (!is_idle || transaction.updated_ms > turn.settled_wall_ms() - config_.id_expiration_ms) continue;
    turn.add(transaction_tombstone(id));
  }
}

}  // namespace dohle::coordinator
