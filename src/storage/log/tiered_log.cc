#include <storage/tiered_log.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/io_thread.h>

#include "durability/look_until_warm.h"
#include "files/checkpoint_file.h"
#include "files/local_start_file.h"
#include "files/log_files.h"
#include "log/log_reader.h"
#include "log/log_state.h"
#include "producers/producer_snapshot.h"

namespace dohle::storage {

using runtime::Task;

// A full disk must not prevent the deletions that free it. An outdated file only makes the next start after a crash
// treat those segments as damaged, until it has seen that they are in remote storage.
Task<Result<>> Log::State::save_local_start(Offset start) {
  if (start == saved_local_start) co_return Result<>{};
  auto saved = co_await runtime::run_on(services.disk.writes(),
                                        [this, start] { return write_local_start(services.files, path, start); });
  if (saved) saved_local_start = start;
  if (!saved && saved.error().code == Errc::kNoSpace) co_return Result<>{};
  co_return guard(std::move(saved));
}

std::vector<EpochEntry> TieredLog::leader_epochs() const { return state_->epochs.entries(); }

void TieredLog::prepend_leader_epochs(const std::vector<EpochEntry>& earlier) {
  std::vector<EpochEntry> all = earlier;
  std::ranges::copy(state_->epochs.entries(), std::back_inserter(all));
  state_->epochs = LeaderEpochCache(all);
  state_->epochs.truncate_from_start(state_->log_start);
  state_->epochs.set_unwritten(true);
  state_->commit_in_background();
}

void TieredLog::set_tiered_end(Offset end) { state_->tiered_end = end; }

Offset TieredLog::active_segment_base() const { return state_->segments.active().base(); }

Task<Result<std::vector<LocalSegment>>> TieredLog::segments() const {
  const auto log = state_;
  const auto describe = [&log](Probe probe) -> Result<std::vector<LocalSegment>> {
    if (log->abandoned) return fail(Errc::kClosed, "the log was removed");
    return log->describe_segments(probe);
  };
  co_return co_await look_until_warm(log->services.disk, describe);
}

Result<> TieredLog::check_closed_segment(Offset base) const {
  if (state_->abandoned) return fail(Errc::kClosed, "the log was removed");
  if (!state_->segments.contains(base) || base == state_->segments.active().base()) {
    return fail(Errc::kNotFound, fmt::format("there is no closed segment at offset {}", base.value()));
  }
  if (state_->suspects.by_base.contains(base)) {
    return fail(Errc::kCorrupt, fmt::format("the local segment at offset {} is damaged", base.value()));
  }
  return state_->check_online();
}

Task<Result<runtime::FileRange>> TieredLog::open_segment(Offset base) const {
  const auto open = [this, base](Probe probe) -> Result<runtime::FileRange> {
    DOHLE_TRY(check_closed_segment(base));
    const auto at = state_->segments.floor(base);
    if (auto whole = at->second->check_tail(std::next(at)->first, probe); !whole) {
      if (whole.error().code == Errc::kCorrupt) state_->suspects.add(base);
      return fail(whole.error());
    }
    DOHLE_ASSIGN(auto file, at->second->file(probe));
    return runtime::FileRange{std::move(file), 0, at->second->size()};
  };
  co_return co_await look_until_warm(state_->services.disk, open);
}

Result<std::string> TieredLog::transaction_index(Offset base) const {
  DOHLE_TRY(check_closed_segment(base));
  std::string out;
  for (const AbortedTxn& txn : state_->segments.holding(base).transaction_index().entries()) {
    out += as_text(encode_transaction(txn));
  }
  return out;
}

std::vector<AbortedTransaction> TieredLog::aborted_between(Offset from, Offset below) const {
  return LogReader(*state_, nullptr).aborted_between(from, below);
}

Task<Result<LogState>> TieredLog::state_at(Offset base) const {
  const auto log = state_;
  runtime::FileSystem& files = log->services.files;
  runtime::IoThread& thread = log->services.disk.background();
  const std::string path = runtime::join_path(log->path, file_name(base, kSnapshotSuffix));
  auto snapshot = co_await runtime::run_on(thread, [&]() -> Result<std::string> {
    DOHLE_ASSIGN(auto content, runtime::read_file(files, path));
    DOHLE_TRY(parse_producer_snapshot(as_bytes(content)));
    return content;
  });
  if (!snapshot) {
    DOHLE_MARK("storage.snapshot_rebuilt_for_upload");
    const auto turn = co_await log->door.lock();
    DOHLE_CO_TRY(log->check_turn([&] { return log->segments.contains(base); }, "producer state was rebuilt"));
    DOHLE_CO_ASSIGN(const ProducerState producers, co_await log->replay_producers(base));
    snapshot = std::string(as_text(format_producer_snapshot(producers.producers())));
    // The replay for the next segment starts here.
    const auto write = [&] { return runtime::write_file_atomically(files, path, *snapshot); };
    if (co_await runtime::run_on(log->services.disk.writes(), write)) log->snapshots.add_existing(base);
  }
  std::vector<EpochEntry> epochs = log->epochs.entries();
  std::erase_if(epochs, [base](const EpochEntry& entry) { return entry.start >= base; });
  co_return LogState{base, format_epoch_checkpoint(epochs), std::move(*snapshot)};
}

Result<std::vector<EpochEntry>> LogState::parse_leader_epochs() const {
  auto entries = parse_epoch_checkpoint(leader_epochs);
  if (!entries) return fail(Errc::kCorrupt, "invalid leader epochs: " + entries.error().message);
  return entries;
}

// The two files are durable before the segments change. A start ignores what they say beyond the end of the log.
Task<Result<>> TieredLog::restart_with(LogState state, Offset log_start, std::function<bool()> still_wanted) {
  const auto log = state_;
  if (state.offset < Offset(0)) co_return fail(Errc::kCorrupt, "the tiered state has a negative offset");
  DOHLE_CO_ASSIGN(const auto entries, state.parse_leader_epochs());
  DOHLE_CO_ASSIGN(const auto producers, parse_producer_snapshot(as_bytes(state.producer_snapshot)));
  LeaderEpochCache epochs(entries);
  epochs.truncate_from_end(state.offset);
  std::optional turn = co_await log->door.lock();
  DOHLE_CO_TRY(log->check_turn(still_wanted, "the log was truncated"));
  DOHLE_CO_TRY(log->guard(co_await runtime::run_on(log->services.disk.writes(), [&]() -> Result<> {
    const auto write = [&](std::string_view name, std::string_view content) {
      return runtime::write_file_atomically(log->services.files, runtime::join_path(log->path, name), content);
    };
    DOHLE_TRY(write(file_name(state.offset, kSnapshotSuffix), state.producer_snapshot));
    return write(kLeaderEpochFile, format_checksummed_epoch_checkpoint(epochs.entries()));
  })));
  DOHLE_CO_TRY(co_await log->save_local_start(state.offset));
  DOHLE_MARK("storage.restarted_after_tiered_offsets");
  log_start = std::clamp(log_start, Offset(0), state.offset);
  log->snapshots.forget(state.offset);  // so that it is not removed with the others
  DOHLE_CO_TRY(log->start_anew_at(state.offset, log_start));
  log->snapshots.add_existing(state.offset);
  log->producers.load(producers, state.offset, log->made_ms);
  log->epochs = std::move(epochs);
  log->epochs.truncate_from_start(log_start);
  log->epochs.set_unwritten(true);
  log->check_invariants();
  DOHLE_CO_TRY(co_await log->lower_checkpoints());
  // The replica may join the ISR without another append, so the new segment has to be durable first.
  auto synced = log->wait_for_sync(state.offset, GroupCommit::From::kNextSync);
  turn.reset();
  co_return co_await synced;
}

}  // namespace dohle::storage
