// How a log becomes durable: what each sync takes along, and when the next one starts.
#include <algorithm>
#include <utility>

#include <storage/invariant.h>

#include "log/log_state.h"

namespace dohle::storage {

runtime::Task<Result<>> Log::State::commit(Offset up_to) {
  if (up_to <= durable.flushed()) co_return Result<>{};
  DOHLE_CO_TRY(check_online());
  co_return co_await wait_for_sync(std::min(up_to, log_end), GroupCommit::From::kAnySync);
}

runtime::Future<Result<>> Log::State::wait_for_sync(Offset up_to, GroupCommit::From from) {
  auto synced = group.wait(up_to, from);
  if (may_commit_beside(group.runners())) runtime::spawn(run_syncs(shared_from_this()));
  return synced;
}

void Log::State::commit_in_background() {
  group.ask();
  if (may_commit_beside(group.runners())) runtime::spawn(run_syncs(shared_from_this()));
}

void Log::flush_soon() {
  // A commit without records would sync the segment's file.
  const bool is_covered = state_->group.runners() > 0 && state_->untaken_bytes() == 0;
  if (!is_covered) state_->commit_in_background();
}

std::uint64_t Log::State::untaken_bytes() { return durable.untaken_bytes(segments.active().size()); }

// Only commits through the journal gain from overlapping, because the syncs of one file take turns.
bool Log::State::may_commit_beside(std::size_t running) {
  if (running == 0) return true;
  if (running >= kFlushLanes || !commits_may_overlap || !services.disk.commit_log().overlaps_commits()) return false;
  return untaken_bytes() > 0 && untaken_bytes() <= CommitJournal::kMostRunBytes && !epochs.is_unwritten();
}

runtime::Task<void> Log::State::run_syncs(std::shared_ptr<State> self) {
  GroupCommit& group = self->group;
  group.start();
  bool is_delayed = false;
  do {
    // A full disk may keep an epoch without records off its checkpoint; one with records got there before them.
    Result<> result;
    if (self->epochs.is_unwritten()) result = co_await self->write_epochs_in_turn();
    const std::uint64_t round = group.begin_round();
    const std::uint64_t cuts = self->journaled_log->cuts;
    const bool written = result || result.error().code == Errc::kNoSpace;
    auto commit = self->guard(written ? self->take_commit() : Result<TakenCommit>(std::unexpected(result.error())));
    Result<JournalGeneration> done = commit ? Result<JournalGeneration>(0) : std::unexpected(commit.error());
    if (commit && commit->run) commit->run->was_delayed = std::exchange(is_delayed, true);
    if (commit) done = co_await self->services.commits.commit_run(std::move(commit->set), std::move(commit->run));
    while (!group.is_oldest(round)) {
      DOHLE_MARK("storage.commit_overtook_another");
      static_cast<void>(co_await group.wait_until_oldest(round));
    }
    // If an earlier commit has failed, the directory is offline, and this one's records follow a hole.
    result = done ? self->check_online() : Result<>(std::unexpected(done.error()));
    if (result && self->journaled_log->cuts == cuts) self->note_durable(commit->extent, *done);
    self->check_invariants();
    DOHLE_INVARIANT(group.is_oldest(round));
    if (self->abandoned) result = fail(Errc::kClosed, "the log was removed");
    group.finish_round(result, self->log_end, self->durable.flushed());
    if (!result) break;
  } while (group.is_due() && self->may_commit_beside(group.runners() - 1));
  group.stop();
}

// What a sync holds belongs to the shard and the directory: it ends before they do.
runtime::Task<void> Log::State::wait_idle() {
  static_cast<void>(co_await cleaner_step.lock());
  if (storing_log_start) static_cast<void>(co_await storing_log_start->lock());
  static_cast<void>(co_await door.lock());  // appends under way
  co_await group.wait_idle();
}

Result<Log::State::TakenCommit> Log::State::take_commit() {
  DOHLE_ASSIGN(const auto file, segments.active().file());
  TakenCommit out{.set = unsynced.take(path), .run = std::nullopt, .extent = {log_end, active_end()}};
  const auto stretch = durable.take_stretch(active_end());
  if (stretch && topic_id) {
    out.run = CommitRun{.log = journaled_log,
                        .topic_id = *topic_id,
                        .file = file,
                        .segment = stretch->segment,
                        .from = stretch->from,
                        .to = stretch->to,
                        .cuts = journaled_log->cuts};
    const bool is_last = uncommitted.at == DurableEnds::Place{stretch->segment, stretch->from};
    if (is_last && uncommitted.bytes.size() == out.run->bytes()) out.run->records = uncommitted.bytes;
  }
  uncommitted = {};
  if (!out.run || out.run->is_cut()) out.set.files.push_back(file);
  return out;
}

void Log::State::note_durable(const DurableEnds::Extent& extent, JournalGeneration in) {
  journaled_segments.note(extent.active_end.first, in);
  commits_may_overlap = in > 0;
  durable.note_durable(extent, in, services.disk.commit_log().journal_cleared());
}

}  // namespace dohle::storage
