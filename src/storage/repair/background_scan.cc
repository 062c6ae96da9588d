// Log::scan_segment(): one step of the background scan.
#include <algorithm>
#include <chrono>
#include <map>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <records/control.h>
#include <records/reader.h>

#include "repair/log_repair.h"

namespace dohle::storage {
namespace {

// Compares a transaction index with the abort markers of its segment. One that Apache Kafka wrote had no checksum.
class AbortedTxnCheck {
 public:
  explicit AbortedTxnCheck(const std::vector<AbortedTxn>& entries) {
    for (const AbortedTxn& entry : entries) unmatched_.emplace(entry.last_offset, entry);
  }

  void add(const records::BatchView& batch) {
    if (!batch.is_transactional() || batch.record_count() == 0) return;
    if (!batch.is_control()) {
      first_offsets_.try_emplace(batch.producer_id(), batch.base_offset());
      return;
    }
    const auto first = first_offsets_.extract(batch.producer_id());
    if (!is_abort_marker(batch)) return;
    const auto entry = unmatched_.extract(batch.base_offset());
    if (entry.empty()) {
      has_mismatch_ |= !first.empty();  // a transaction without records has no entry
      return;
    }
    // The transaction may have begun in an earlier segment, or its first records were compacted.
    const AbortedTxn& txn = entry.mapped();
    const Offset latest_start = first.empty() ? txn.last_offset : first.mapped();
    has_mismatch_ |= txn.producer_id != batch.producer_id() || txn.first_offset > latest_start;
  }

  // After all batches of the segment.
  [[nodiscard]] bool is_index_valid() const { return !has_mismatch_ && unmatched_.empty(); }

 private:
  static bool is_abort_marker(const records::BatchView& batch) {
    records::RecordReader reader(batch);
    if (!reader.next().value_or(false)) return false;
    const auto type = records::decode_control_key(reader.record().key.value_or(Bytes()));
    return type && *type == records::ControlType::kAbort;
  }

  std::map<Offset, AbortedTxn> unmatched_;      // by the offset of the marker
  std::map<ProducerId, Offset> first_offsets_;  // of the open transactions, within this segment
  bool has_mismatch_ = false;
};

}  // namespace

runtime::Task<Result<ScannedSegment>> Log::scan_segment(Offset from, double bytes_per_second,
                                                        runtime::StopSource& stop) {
  LogRepair repair(state_, stop);
  co_return co_await repair.scan_slowly(from, bytes_per_second);
}

// Takes no lock, so that a long scan delays neither the cleaner nor a repair. They or a truncation may change the
// segment meanwhile, so whatever looks damaged is confirmed by scan_suspect().
runtime::Task<Result<ScannedSegment>> LogRepair::scan_slowly(Offset from, double bytes_per_second) {
  // Opening a file costs the disk about as much as reading this.
  constexpr std::uint64_t kMinStepBytes = 64 << 10;
  DOHLE_CO_TRY(check_wanted());
  const Offset base = log_->segments.floor(from)->first;
  SegmentScan scan = scan_of(base);
  const ScannedSegment out{.end = scan.setup().offsets.end, .bytes = scan.setup().size};
  const std::vector<AbortedTxn> aborted = log_->segments.holding(base).transaction_index().entries();
  const std::uint64_t cuts = log_->journaled_log->cuts;
  AbortedTxnCheck transactions(aborted);
  Result<bool> is_valid = true;
  while (!scan.is_done() && is_valid.value_or(false) && !log_->suspects.by_base.contains(base)) {
    std::uint64_t bytes = 0;
    is_valid = co_await log_->run_cleaner_step([&]() -> Result<bool> {
      DOHLE_ASSIGN(const auto damage, scan.advance([&](const records::BatchView& batch) {
        transactions.add(batch);
        bytes += batch.size_bytes();
        return Result<>{};
      }));
      return !damage;
    });
    const std::chrono::duration<double> pause(static_cast<double>(std::max(bytes, kMinStepBytes)) / bytes_per_second);
    co_await runtime::sleep_for(runtime::Duration(pause), &stop_);
    DOHLE_CO_TRY(check_wanted());
  }
  if (is_valid.value_or(false) && scan.is_done() && !transactions.is_index_valid()) {
    DOHLE_CO_TRY(co_await rebuild_transaction_index(scan.setup(), aborted, cuts));
  }
  if (is_valid.value_or(false) || !log_->segments.contains(base)) co_return out;
  if (!is_valid) {
    // One unreadable sector must not take a directory offline whose other logs may have no second replica.
    log::error("storage", "{}: the scan cannot read the segment: {}", scan.setup().path, is_valid.error().message);
    if (is_valid.error().code == Errc::kIo || is_valid.error().code == Errc::kNotFound) log_->suspects.add(base);
    co_return out;
  }
  DOHLE_CO_TRY(co_await scan_suspect(base));
  const auto found = log_->suspects.by_base.find(base);
  if (found == log_->suspects.by_base.end() || found->second.ranges.empty()) co_return out;
  DOHLE_MARK("storage.scan_found_damage");
  log::error("storage", "{}: the scan found damage at offset {}", scan.setup().path,
             found->second.ranges.front().first.value());
  if (log_->suspects.listener) log_->suspects.listener();
  co_return out;
}

// Unless the segment has changed since `scanned`, `entries` and `cuts` were taken.
runtime::Task<Result<>> LogRepair::rebuild_transaction_index(const SegmentScan::Setup& scanned,
                                                             const std::vector<AbortedTxn>& entries,
                                                             std::uint64_t cuts) {
  const auto no_rewrite = co_await log_->rewriting.lock();
  const Offset base = scanned.offsets.first;
  if (!log_->segments.contains(base) || cuts != log_->journaled_log->cuts) co_return Result<>{};
  Segment& segment = log_->segments.holding(base);
  if (segment.size() < scanned.size || segment.transaction_index().entries() != entries) co_return Result<>{};
  log::warn("storage", "{}: the transaction index does not match the batches; rebuilding it", scanned.path);
  co_return co_await replay_producers(base);
}

}  // namespace dohle::storage
