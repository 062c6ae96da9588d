#include "producers/producer_state.h"

#include <algorithm>
#include <atomic>
#include <limits>

#include <base/collections.h>
#include <fmt/format.h>
#include <records/control.h>
#include <records/reader.h>

namespace dohle::storage {

namespace {

constexpr std::int32_t kMaxSequence = std::numeric_limits<std::int32_t>::max();

bool follows(std::int32_t last, std::int32_t next) {
  return next == static_cast<std::int64_t>(last) + 1 || (next == 0 && last == kMaxSequence);
}

// A sequence number may be anything when nothing is known of the producer: its records may have been deleted.
Result<> check_sequence(const records::BatchView& batch, const ProducerEntry& entry) {
  const std::int32_t first = batch.base_sequence();
  if (entry.epoch == records::kNoProducerEpoch) return {};
  if (batch.producer_epoch() != entry.epoch) {
    if (first == 0) return {};
    return fail(Errc::kOutOfOrderSequence, fmt::format("producer {} begins epoch {} with sequence number {}",
                                                       batch.producer_id().value(), batch.producer_epoch(), first));
  }
  const std::int32_t last = entry.has_batches() ? entry.last().last_sequence : records::kNoSequence;
  if (follows(last, first)) return {};
  return fail(Errc::kOutOfOrderSequence,
              fmt::format("producer {} sent sequence number {} after {}", batch.producer_id().value(), first, last));
}

Result<> check_epoch(ProducerId id, std::int16_t epoch, const ProducerEntry& entry, AppendOrigin origin) {
  if (epoch >= entry.epoch || origin == AppendOrigin::kReplication) return {};
  return fail(Errc::kInvalidProducerEpoch,
              fmt::format("producer {} has epoch {}, the last one seen is {}", id.value(), epoch, entry.epoch));
}

// Since transaction.version 2 the end of a transaction has a higher epoch than its records. A marker with theirs is a
// late one of the transaction before, unless that is over: then it is the same one again, and does no harm.
Result<> check_marker_epoch(const records::BatchView& batch, const ProducerEntry& entry,
                            const TransactionCheck& check) {
  constexpr std::int16_t kLastEpoch = std::numeric_limits<std::int16_t>::max();
  if (check.version < 2 || batch.producer_epoch() > entry.epoch) return {};
  if (!entry.txn_first_offset || batch.producer_epoch() == kLastEpoch) return {};
  return fail(Errc::kInvalidProducerEpoch,
              fmt::format("a marker of producer {} has epoch {}, that of the transaction that is open",
                          batch.producer_id().value(), batch.producer_epoch()));
}

// No producer awaits a response for a batch of a transaction that has ended. A batch with the same numbers is from
// another producer, to which a coordinator that was restored from an older copy has given the same id and epoch.
bool may_be_retry(const records::BatchView& batch, const ProducerBatch& original, const ProducerEntry& entry) {
  return !batch.is_transactional() || (entry.txn_first_offset && *entry.txn_first_offset <= original.last_offset);
}

}  // namespace

ProducerBatch ProducerBatch::of(const records::BatchView& batch) {
  return {.last_sequence = batch.last_sequence(),
          .last_offset = batch.last_offset(),
          .offset_delta = static_cast<std::int32_t>(batch.last_offset() - batch.base_offset()),
          .timestamp = batch.max_timestamp()};
}

std::int32_t ProducerBatch::first_sequence() const {
  const std::int64_t first = static_cast<std::int64_t>(last_sequence) - offset_delta;
  return static_cast<std::int32_t>(first >= 0 ? first : first + (std::int64_t{1} << 31U));
}

const ProducerBatch* ProducerEntry::find_duplicate(std::int16_t batch_epoch, std::int32_t first_sequence,
                                                   std::int32_t last_sequence) const {
  if (batch_epoch != epoch) return nullptr;
  for (std::size_t i = 0; i < count_; ++i) {
    const auto& batch = batches_.at(i);
    if (batch.last_sequence == last_sequence && batch.first_sequence() == first_sequence) return &batch;
  }
  return nullptr;
}

void ProducerEntry::set_epoch(std::int16_t new_epoch) {
  if (epoch == new_epoch) return;
  count_ = 0;
  epoch = new_epoch;
}

void ProducerEntry::add(std::int16_t batch_epoch, const ProducerBatch& batch) {
  set_epoch(batch_epoch);
  if (count_ == kBatches) {
    std::ranges::copy(batches_.begin() + 1, batches_.end(), batches_.begin());
    --count_;
  }
  batches_.at(count_++) = batch;
  last_timestamp = batch.timestamp;
}

void ProducerEntry::recall(const ProducerEntry& read) {
  if (!has_batches() || read.count_ <= count_ || read.epoch != epoch) return;
  if (read.last().last_offset != last().last_offset || read.last().last_sequence != last().last_sequence) return;
  batches_ = read.batches_;
  count_ = read.count_;
}

ProducerInfo describe_producer(ProducerId id, const ProducerEntry& entry) {
  const ProducerBatch last = entry.has_batches() ? entry.last() : ProducerBatch{};
  return {.id = id,
          .epoch = entry.epoch,
          .last_sequence = last.last_sequence,
          .last_offset = last.last_offset,
          .offset_delta = last.offset_delta,
          .last_timestamp = entry.last_timestamp,
          .coordinator_epoch = entry.coordinator_epoch,
          .current_txn_first_offset = entry.txn_first_offset.value_or(kNoOffset)};
}

const ProducerEntry* ProducerState::find(ProducerId id) const { return find_or_null(producers_, id); }

Result<> ProducerState::prepare(const records::BatchView& batch, AppendOrigin origin, ProducerUpdate& update,
                                const TransactionCheck& check) const {
  auto [at, fresh] = update.entries.try_emplace(batch.producer_id());
  if (fresh) {
    if (const auto* known = find(batch.producer_id())) at->second = *known;
  }
  if (batch.is_transactional() && !verifications_.empty()) {
    update.transactional.push_back({batch.producer_id(), batch.producer_epoch(), batch.is_control()});
  }
  return batch.is_control() ? prepare_marker(batch, origin, at->second, update, check)
                            : prepare_data(batch, origin, at->second, update);
}

// Records of a transaction are written while it is open here, or once its coordinator has said that it is and nothing
// has happened since: a transaction that nobody would end would hold up all readers of committed records.
Result<> ProducerState::check_open(const records::BatchView& batch, const TransactionCheck& check) const {
  const auto* entry = find(batch.producer_id());
  if (entry != nullptr && entry->txn_first_offset && entry->epoch == batch.producer_epoch()) return {};
  if (entry != nullptr) {
    DOHLE_TRY(check_epoch(batch.producer_id(), batch.producer_epoch(), *entry, AppendOrigin::kClient));
  }
  const auto verification = verifications_.find(batch.producer_id());
  if (verification != verifications_.end() && verification->second.guard == check.guard) return {};
  return fail(Errc::kInvalidRequest, "Record was not part of an ongoing transaction");
}

// While a transaction begins, batches may have overtaken each other on their way through the coordinator.
Result<> ProducerState::check_first_sequence(const records::BatchView& batch, const ProducerEntry& entry) const {
  const auto at = verifications_.find(batch.producer_id());
  if (at == verifications_.end()) return {};
  const std::int32_t first = batch.base_sequence();
  const bool begins_late = at->second.raises_epoch && first != 0 && !entry.has_batches();
  if (!begins_late && first <= at->second.lowest_sequence) return {};
  return fail(Errc::kOutOfOrderSequence, fmt::format("producer {} begins a transaction with sequence number {}",
                                                     batch.producer_id().value(), first));
}

Result<std::uint64_t> ProducerState::begin_verification(ProducerId id, std::int16_t epoch, std::int32_t first_sequence,
                                                        bool raises_epoch, std::int64_t now_ms) {
  if (const auto* entry = find(id)) {
    DOHLE_TRY(check_epoch(id, epoch, *entry, AppendOrigin::kClient));
    if (entry->txn_first_offset && entry->epoch == epoch) return 0;
  }
  auto [at, fresh] = verifications_.try_emplace(id);
  Verification& verification = at->second;
  if (fresh) {
    // Never the same one again, whatever becomes of this log.
    static std::atomic<std::uint64_t> last_guard{0};
    verification = {.guard = last_guard.fetch_add(1, std::memory_order_relaxed) + 1,
                    .began_ms = now_ms,
                    .epoch = epoch,
                    .lowest_sequence = first_sequence,
                    .raises_epoch = raises_epoch};
  } else if (epoch > verification.epoch) {
    verification.epoch = epoch;
    verification.lowest_sequence = first_sequence;
  } else if (epoch == verification.epoch) {
    verification.lowest_sequence = std::min(verification.lowest_sequence, first_sequence);
  }
  return verification.guard;
}

Result<> ProducerState::prepare_data(const records::BatchView& batch, AppendOrigin origin, ProducerEntry& entry,
                                     ProducerUpdate& update) const {
  DOHLE_TRY(check_epoch(batch.producer_id(), batch.producer_epoch(), entry, origin));
  if (origin == AppendOrigin::kClient) {
    DOHLE_TRY(check_first_sequence(batch, entry));
    DOHLE_TRY(check_sequence(batch, entry));
  }
  if (entry.txn_first_offset && !batch.is_transactional()) {
    return fail(Errc::kInvalidRequest,
                fmt::format("producer {} sent records outside its open transaction", batch.producer_id().value()));
  }
  entry.add(batch.producer_epoch(), ProducerBatch::of(batch));
  if (!entry.txn_first_offset && batch.is_transactional()) {
    entry.txn_first_offset = batch.base_offset();
    update.started.emplace(batch.base_offset(), batch.producer_id());
  }
  return {};
}

Result<> ProducerState::prepare_marker(const records::BatchView& batch, AppendOrigin origin, ProducerEntry& entry,
                                       ProducerUpdate& update, const TransactionCheck& check) const {
  records::RecordReader reader(batch);
  DOHLE_ASSIGN(const bool any, reader.next());
  if (!any) return {};  // compaction removed the whole transaction
  const auto& record = reader.record();
  DOHLE_ASSIGN(const auto type, records::decode_control_key(record.key.value_or(Bytes{})));
  if (type != records::ControlType::kAbort && type != records::ControlType::kCommit) return {};
  DOHLE_ASSIGN(const auto marker, records::decode_end_transaction_marker(record.value.value_or(Bytes{})));
  DOHLE_TRY(check_epoch(batch.producer_id(), batch.producer_epoch(), entry, origin));
  if (origin != AppendOrigin::kReplication) DOHLE_TRY(check_marker_epoch(batch, entry, check));
  if (entry.coordinator_epoch > marker.coordinator_epoch && origin != AppendOrigin::kReplication) {
    return fail(Errc::kFencedEpoch, fmt::format("transaction coordinator epoch {} is older than {}",
                                                marker.coordinator_epoch, entry.coordinator_epoch));
  }
  if (entry.txn_first_offset) {
    update.completed.push_back({.producer_id = batch.producer_id(),
                                .first_offset = *entry.txn_first_offset,
                                .last_offset = batch.base_offset(),
                                .aborted = type == records::ControlType::kAbort});
  }
  entry.set_epoch(batch.producer_epoch());
  entry.coordinator_epoch = marker.coordinator_epoch;
  entry.last_timestamp = record.timestamp_ms;
  entry.txn_first_offset.reset();
  return {};
}

Result<const ProducerBatch*> ProducerState::prepare_all(Bytes batches, AppendOrigin origin, ProducerUpdate& update,
                                                        const TransactionCheck& check) const {
  records::BatchCursor cursor(batches);
  for (;;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch) return nullptr;
    if (!batch->has_producer_id()) continue;
    if (const auto* known = origin == AppendOrigin::kClient ? find(batch->producer_id()) : nullptr) {
      const auto* duplicate =
          known->find_duplicate(batch->producer_epoch(), batch->base_sequence(), batch->last_sequence());
      if (duplicate != nullptr && may_be_retry(*batch, *duplicate, *known)) return duplicate;
    }
    if (check.must_be_open && batch->is_transactional() && !batch->is_control()) DOHLE_TRY(check_open(*batch, check));
    DOHLE_TRY(prepare(*batch, origin, update, check));
  }
}

void ProducerState::apply(const ProducerUpdate& update) {
  for (const auto& [id, entry] : update.entries) producers_.insert_or_assign(id, entry);
  for (const auto& [first, id] : update.started) ongoing_.emplace(first, id);
  for (const auto& touched : update.transactional) {
    const auto at = verifications_.find(touched.id);
    if (at == verifications_.end()) continue;
    // With epochs that rise, a marker of the epoch that is asked about has ended the transaction before.
    const bool ended_before = touched.is_marker && at->second.raises_epoch && touched.epoch == at->second.epoch;
    if (!ended_before) verifications_.erase(at);
  }
}

Offset ProducerState::last_stable_offset(const CompletedTxn& txn) const {
  for (const auto& [first, id] : ongoing_) {
    // A follower applies many batches at once, so `first` may be after the marker.
    if (id != txn.producer_id) return std::min(first, txn.last_offset.next());
  }
  return txn.last_offset.next();
}

void ProducerState::complete(const CompletedTxn& txn) {
  ongoing_.erase(txn.first_offset);
  unreplicated_.insert_or_assign(txn.first_offset, txn.last_offset);
}

Result<std::optional<AbortedTxn>> ProducerState::replay(const records::BatchView& batch, std::int64_t written_ms) {
  if (!batch.has_producer_id()) return std::nullopt;
  ProducerUpdate update;
  DOHLE_TRY(prepare(batch, AppendOrigin::kReplication, update));
  update.set_appended_ms(written_ms);
  apply(update);
  if (update.completed.empty()) return std::nullopt;
  const CompletedTxn& txn = update.completed.front();
  const AbortedTxn entry{txn.producer_id, txn.first_offset, txn.last_offset, last_stable_offset(txn)};
  complete(txn);
  return txn.aborted ? std::optional(entry) : std::nullopt;
}

std::optional<Offset> ProducerState::first_unstable_offset() const {
  std::optional<Offset> first;
  if (!ongoing_.empty()) first = ongoing_.begin()->first;
  if (!unreplicated_.empty() && (!first || unreplicated_.begin()->first < *first)) first = unreplicated_.begin()->first;
  return first;
}

void ProducerState::on_high_watermark(Offset high_watermark) {
  std::erase_if(unreplicated_, [&](const auto& txn) { return txn.second < high_watermark; });
}

void ProducerState::on_log_start(Offset log_start) {
  std::erase_if(unreplicated_, [&](const auto& txn) { return txn.second < log_start; });
  end_ = std::max(end_, log_start);
}

void ProducerState::load(const std::map<ProducerId, ProducerEntry>& producers, Offset end,
                         std::optional<std::int64_t> now_ms) {
  for (const auto& [id, entry] : producers) {
    if (now_ms && expired(entry, *now_ms)) continue;
    producers_.insert_or_assign(id, entry);
    if (entry.txn_first_offset) ongoing_.emplace(*entry.txn_first_offset, id);
  }
  end_ = end;
}

void ProducerState::recall(const std::map<ProducerId, ProducerEntry>& read) {
  for (auto& [id, entry] : producers_) {
    if (const auto at = read.find(id); at != read.end()) entry.recall(at->second);
  }
}

bool ProducerState::expired(const ProducerEntry& entry, std::int64_t now_ms) const {
  return !entry.txn_first_offset && now_ms - entry.last_active_ms() >= expiration_ms_;
}

void ProducerState::remove_expired(std::int64_t now_ms) {
  std::erase_if(producers_, [&](const auto& producer) { return expired(producer.second, now_ms); });
  std::erase_if(verifications_, [&](const auto& asked) { return now_ms - asked.second.began_ms >= expiration_ms_; });
}

}  // namespace dohle::storage
