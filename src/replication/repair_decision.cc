#include <replication/repair_decision.h>

#include <algorithm>

#include <records/batch.h>

namespace dohle::replication {
namespace {

using CopyKind = PeerCopy::Kind;

PeerCopy damaged_copy(const RepairFetch& fetch) {
  return {.kind = CopyKind::kMissing, .end = fetch.range.is_one_batch ? fetch.range.end : fetch.from.next()};
}

// Two logs have the same batch at an offset when it has the same leader epoch in both.
bool is_of_same_log(const records::BatchView& batch, const storage::DamagedRange& range) {
  if (!batch.is_v2()) return true;
  return batch.leader_epoch() >= range.min_epoch &&
         (range.max_epoch == kNoLeaderEpoch || batch.leader_epoch() <= range.max_epoch);
}

// Earlier releases did not mark their placeholders; only compaction leaves other empty batches.
bool stands_for_loss(const records::BatchView& batch, bool is_compacted) {
  return storage::is_placeholder(batch) || (!is_compacted && batch.record_count() == 0 && !batch.has_producer_id());
}

PeerCopy usable_prefix(const RepairFetch& fetch, Offset first) {
  PeerCopy out{.kind = CopyKind::kRecords, .end = first};
  records::BatchCursor cursor(fetch.records);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const records::BatchView& batch = **next;
    // A gap is judged when it comes first in a response.
    const bool fits =
        batch.base_offset() == out.end && batch.next_offset() > out.end && batch.next_offset() <= fetch.range.end;
    if (!fits || !batch.crc_ok() || !is_of_same_log(batch, fetch.range)) break;
    if (stands_for_loss(batch, fetch.is_compacted)) break;
    out.end = batch.next_offset();
    out.bytes = cursor.consumed();
  }
  return out.bytes > 0 ? out : PeerCopy{};
}

}  // namespace

PeerCopy classify_copy(const RepairFetch& fetch) {
  using protocol::ErrorCode;
  const Offset end = fetch.range.end;
  if (fetch.error == ErrorCode::kCorruptMessage) return damaged_copy(fetch);
  if (fetch.error == ErrorCode::kOffsetOutOfRange) return {.kind = CopyKind::kMissing, .end = end};
  if (fetch.error != ErrorCode::kNone) return {};
  if (fetch.records.empty()) {
    if (fetch.high_watermark >= end) return {.kind = CopyKind::kGap, .end = end};
    const bool ends_before = fetch.known_log_end != kNoOffset && fetch.known_log_end <= fetch.from;
    return ends_before ? PeerCopy{.kind = CopyKind::kMissing, .end = end} : PeerCopy{};
  }
  const auto batch = records::BatchView::parse(fetch.records);
  if (!batch || !batch->crc_ok()) return damaged_copy(fetch);
  if (batch->base_offset() > fetch.from) return {.kind = CopyKind::kGap, .end = std::min(batch->base_offset(), end)};
  if (batch->next_offset() <= fetch.from) return damaged_copy(fetch);
  const Offset until = std::min(batch->next_offset(), end);
  if (stands_for_loss(*batch, fetch.is_compacted)) return {.kind = CopyKind::kPlaceholder, .end = until};
  if (!is_of_same_log(*batch, fetch.range)) return {.kind = CopyKind::kMissing, .end = until};
  const bool fits = batch->base_offset() >= fetch.range.first && batch->next_offset() <= end;
  if (fits) return usable_prefix(fetch, batch->base_offset());
  return batch->record_count() == 0 ? PeerCopy{.kind = CopyKind::kGap, .end = until} : PeerCopy{};
}

std::optional<Offset> deleted_elsewhere(std::span<const PeerCopy> copies, const RepairFetch& fetch) {
  std::optional<Offset> end;
  for (const PeerCopy& copy : copies) {
    if (copy.log_start > fetch.from) end = std::min(end.value_or(fetch.range.end), copy.log_start);
  }
  return end;
}

std::optional<storage::Replacement> replacement_without_records(std::span<const PeerCopy> copies, bool is_leader,
                                                                bool is_compacted) {
  const auto gap = std::ranges::find(copies, CopyKind::kGap, &PeerCopy::kind);
  if (is_compacted && gap != copies.end()) return storage::Replacement{.end = gap->end};
  if (copies.empty() || std::ranges::find(copies, CopyKind::kUnknown, &PeerCopy::kind) != copies.end()) {
    return std::nullopt;
  }
  const bool leader_has_decided = std::ranges::any_of(
      copies, [](const PeerCopy& copy) { return copy.is_leader && copy.kind != CopyKind::kMissing; });
  if (!is_leader && !leader_has_decided) return std::nullopt;
  return storage::Replacement{.end = std::ranges::min(copies, {}, &PeerCopy::end).end, .is_lost = gap == copies.end()};
}

}  // namespace dohle::replication
