// A partition that follows another broker's: what it does with what its leader says.
#include <algorithm>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <records/batch.h>
#include <replication/partition.h>
#include <replication/remote_tier.h>

#include "follower_log.h"

namespace dohle::replication {

using runtime::Task;

void Partition::follow(LeaderEpoch epoch) {
  stop_leading();
  role_ = Role::kFollower;
  hear_commits();
  if (epoch != epoch_) enter_epoch(epoch);
}

FetchPosition Partition::position() const {
  return {.leader_epoch = epoch_,
          .from = log_->log_end(),
          .last_epoch = log_->latest_epoch().value_or(kNoLeaderEpoch),
          .log_start = log_->stored_log_start()};
}

bool Partition::stands_at(const FetchPosition& asked) const {
  return is_follower() && !failed_ && epoch_ == asked.leader_epoch && log_->log_end() == asked.from;
}

std::function<bool()> Partition::still_stands(const FetchPosition& asked) const {
  return [this, &asked, log = log_] { return log_ == log && stands_at(asked); };
}

namespace {

// How many of the bytes are whole batches that fit together into `limit`; at least the first one. What is cut or no
// batch goes along, for the log to judge.
std::size_t batches_within(Bytes records, std::size_t limit) {
  std::size_t size = 0;
  while (size < records.size()) {
    const auto batch = records::BatchView::parse(records.subspan(size));
    if (!batch) return records.size();
    const std::size_t next = size + batch->bytes().size();
    if (size > 0 && next > limit) break;
    size = next;
  }
  return size;
}

// No checksum covers a base offset, and one that is too high looks like a gap. The leader checks the first batch of a
// response. A later batch after a gap counts only if the next one confirms it; otherwise it is fetched again, as the first.
std::size_t size_with_confirmed_offsets(Bytes records) {
  records::BatchCursor cursor(records);
  std::optional<Offset> next;
  std::optional<std::size_t> unconfirmed_at;
  for (;;) {
    const std::size_t at = cursor.consumed();
    const auto batch = cursor.next();
    if (!batch || !*batch || !(*batch)->is_v2() || (*batch)->base_offset() < next) {
      return unconfirmed_at.value_or(records.size());
    }
    unconfirmed_at = next && (*batch)->base_offset() > *next ? std::optional(at) : std::nullopt;
    next = (*batch)->next_offset();
  }
}

}  // namespace

Task<Result<>> Partition::take_fetched(FetchPosition asked, Slice records, LeaderMarks marks) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  const auto stands = still_stands(asked);
  if (!stands()) co_return fail(Errc::kNotLeader, "the records were fetched for another epoch");
  if (log_->is_disk_stalled()) {
    host_->on_no_space(*this);
    co_return fail(Errc::kStorage, "the disk has stalled");
  }
  // The leader's log may begin inside a batch, and batches come whole.
  const auto first = records::BatchView::parse(records.bytes());
  const bool begins_before = first && first->base_offset() < asked.from && first->last_offset() >= asked.from;
  if (begins_before && log_->log_start() == log_->log_end()) {
    DOHLE_MARK("replication.began_inside_a_batch");
    const Offset base = first->base_offset();
    DOHLE_CO_TRY(co_await log_->truncate_fully_and_start_at_waiting(base, std::nullopt, stands));
    asked.from = base;
  } else if (begins_before && (marks.log_start >= asked.from || first->record_count() == 0)) {
    // The leader has deleted the offsets before ours, and the epochs that would show a divergence with them; or one
    // empty batch has replaced several of ours.
    co_return co_await discard_from(asked, first->base_offset(), Discard::kToFetchAgain);
  }
  records = records.sub(0, size_with_confirmed_offsets(records.bytes()));
  // One fetch may bring more than a segment holds.
  const auto segment_bytes = static_cast<std::size_t>(log_->config().segment_bytes);
  while (!records.empty()) {
    const std::size_t size = batches_within(records.bytes(), segment_bytes);
    const auto appended = co_await log_->append_as_follower_waiting(records.sub(0, size), asked.leader_epoch, stands,
                                                                    marks.high_watermark);
    if (!appended) after_failed_append(appended.error());
    // The leader's log start offset is what frees space on a full disk.
    if (!appended && appended.error().code == Errc::kNoSpace && stands()) take_marks(marks);
    DOHLE_CO_TRY(appended);
    records = records.sub(size, records.size() - size);
    asked.from = log_->log_end();
  }
  take_marks(marks);
  co_return Result<>{};
}

Task<Result<>> Partition::secure() {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  if (failed_) co_return fail(*failed_);
  if (log_->acknowledged_end() == log_->log_end()) co_return Result<>{};
  const storage::Log* const log = log_;
  auto done = co_await log_->commit(log_->log_end());
  if (log != log_) co_return Result<>{};  // what took its place was durable before that
  co_return done;
}

void Partition::take_marks(const LeaderMarks& marks) {
  if (!is_follower()) return;
  leader_high_watermark_ = marks.high_watermark;
  if (log_->log_end() >= marks.high_watermark) has_leaders_purged_end_ = false;
  // A new leader may know less of the high watermark than we do; it was true nonetheless.
  move_high_watermark(std::min(marks.high_watermark, log_->log_end()));
  if (marks.log_start > log_->log_start()) {
    const auto moved = log_->delete_records_before(std::min(marks.log_start, high_watermark()));
    if (moved) tell_log_start();
  }
}

Task<Result<>> Partition::cut_to(FetchPosition asked, Offset end) {
  const FetchPosition before = position();
  // No batch boundary is known inside damage: once its range is, the log is truncated where that begins.
  const auto truncated = co_await log_->truncate_to_waiting(log_->start_of_damage_at(end), still_stands(asked));
  if (!truncated && truncated.error().code == Errc::kCorrupt) log_->suspect_damage({end, end.next()});
  DOHLE_CO_TRY(truncated);
  if (position() != before) co_return Result<>{};
  co_return fail(Errc::kInvalidRequest, "the leader reports a divergent log, but there is nothing to truncate");
}

// After an unclean election committed records may have to go. In a compacted log they may have replaced earlier records
// of their keys, which the leader still has and which are the latest again: so the whole log is fetched again.
Task<Result<>> Partition::discard_from(FetchPosition asked, Offset end, Discard reason) {
  DOHLE_CO_TRY(co_await log_->save_before_truncation(end, reason == Discard::kDiverged, still_stands(asked)));
  if (const Offset local_start = log_->local_log_start(); std::max(end, log_->log_start()) < local_start) {
    log::warn("replication",
              "{}-{}: the leader lacks the committed offsets {} to {}; they stay in remote storage until "
              "the log start offset passes them",
              topic_, id_.partition, end.value(), local_start.prev().value());
  }
  const Offset compacted_end = std::max(log_->cleaned_end(), log_->config().cleanup_compact ? high_watermark() : end);
  if (end >= compacted_end || end <= log_->log_start()) {
    co_return co_await cut_to(asked, end);
  }
  DOHLE_MARK("replication.compacted_log_fetched_again");
  log::warn("replication", "{}-{}: truncating committed records from offset {} on; fetching the compacted log again",
            topic_, id_.partition, end.value());
  co_return co_await log_->truncate_fully_and_start_at_waiting(log_->log_start(), std::nullopt, still_stands(asked));
}

bool Partition::needs_purged_end(const LeaderMarks& marks) const {
  return log_->config().cleanup_compact && !has_leaders_purged_end_ && log_->log_end() < marks.high_watermark;
}

// No tombstone is removed before every assigned replica has it. So this log was restored from a copy, has lost its end,
// or was not assigned for a time; or the leader has restarted, and knows only an upper bound.
Task<Result<>> Partition::take_purged_end(FetchPosition asked, Offset leader) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  if (!stands_at(asked)) co_return fail(Errc::kNotLeader, "the offset was requested for another epoch");
  if (const Offset start = log_->log_start(); start < asked.from && asked.from < leader) {
    DOHLE_CO_TRY(co_await log_->save_before_truncation(start, false, still_stands(asked)));
    DOHLE_MARK("replication.stale_compacted_log");
    log::warn("replication",
              "{}-{}: the log ends at offset {}, and the leader may have removed tombstones up to {}; fetching the "
              "compacted log again",
              topic_, id_.partition, asked.from.value(), leader.value());
    DOHLE_CO_TRY(co_await log_->truncate_fully_and_start_at_waiting(start, std::nullopt, still_stands(asked)));
  }
  raise_purged_end(leader);
  has_leaders_purged_end_ = true;
  co_return Result<>{};
}

Task<Result<>> Partition::cut_diverging(FetchPosition asked, storage::EpochEndOffset leader) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  if (leader.epoch < LeaderEpoch(0) || leader.end_offset < Offset(0)) {
    co_return fail(Errc::kInvalidRequest, "the leader did not return the end offset of its epoch");
  }
  const Offset end = end_in_common(leader, log_->end_offset_for_epoch(leader.epoch), log_->log_end());
  DOHLE_MARK("replication.log_parts_from_leader");
  co_return co_await discard_from(asked, end, Discard::kDiverged);
}

Task<Result<>> Partition::cut_without_epochs() {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  if (const auto gap = log_->unverified_gap()) {
    DOHLE_MARK("replication.gap_fetched_again");
    DOHLE_CO_TRY(co_await discard_from(position(), *gap, Discard::kToFetchAgain));
  }
  const bool compares = log_->latest_epoch().has_value() || log_->log_end() == log_->log_start();
  if (compares || log_->log_end() == high_watermark()) co_return Result<>{};
  co_return co_await cut_to(position(), high_watermark());
}

Task<Result<>> Partition::fit_into(FetchPosition asked, Offset leader_start, Offset leader_end) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  // The leader's offsets took two requests, during which this replica may have been closed and its log deleted.
  if (!stands_at(asked)) co_return fail(Errc::kNotLeader, "the offsets were requested for another epoch");
  if (leader_end < Offset(0)) co_return fail(Errc::kInvalidRequest, "the leader did not return its log end offset");
  if (log_->latest_epoch() > epoch_) {
    // The metadata has gone back in time, or a batch has a corrupt epoch. No leader can compare such a log with its own.
    log::warn("replication", "{}-{}: truncating the records of leader epochs above the current one, {}", topic_,
              id_.partition, epoch_.value());
    co_return co_await discard_from(asked, log_->end_offset_for_epoch(epoch_).end_offset, Discard::kDiverged);
  }
  const Refit wanted = refit(log_->log_end(), leader_start, leader_end);
  switch (wanted.way) {
    case Refit::Way::kGoOn:
      co_return Result<>{};
    case Refit::Way::kCut:
      co_return co_await discard_from(asked, wanted.at, Discard::kDiverged);
    case Refit::Way::kStartAnew:
      DOHLE_MARK("replication.began_anew");
      log::info("replication",
                "{}-{}: truncating fully and restarting at {}, where the leader's log starts", topic_, id_.partition,
                wanted.at.value());
      co_return co_await log_->truncate_fully_and_start_at_waiting(wanted.at, std::nullopt, still_stands(asked));
  }
  co_return Result<>{};
}

Task<Result<>> Partition::skip_tiered(FetchPosition asked, TieredStart start) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  if (!stands_at(asked)) co_return fail(Errc::kNotLeader, "the state was read for another epoch");
  if (!log_->config().tiering.enabled) co_return fail(Errc::kInvalidConfig, "the topic is not known to be tiered");
  DOHLE_CO_TRY(co_await log_->save_before_truncation(start.tiered_end, true, still_stands(asked)));
  DOHLE_MARK("replication.skipped_tiered_offsets");
  log::info("replication", "{}-{}: continuing at offset {}; the offsets from {} on are in remote storage", topic_,
            id_.partition, start.state.offset.value(), start.log_start.value());
  storage::TieredLog tiered(*log_);
  co_return co_await tiered.restart_with(std::move(start.state), start.log_start, still_stands(asked));
}

}  // namespace dohle::replication
