#include <storage/commit_log.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <runtime/io_pause.h>
#include <runtime/wake_batch.h>
#include <storage/disk.h>
#include <storage/invariant.h>

#include "durability/sync_set.h"

namespace dohle::storage {

namespace {
constexpr std::size_t kDelayedCommitsForJournal = 256;

// Of the records; where a log was cut is no place for them.
JournalGeneration generation_of(const Commit& commit) {
  return commit.run && !commit.run->is_cut() ? commit.run->generation : 0;
}

bool is_done(const Commit& commit) {
  const CommitSet& set = commit.set;
  return generation_of(commit) > 0 && set.files.empty() && set.small_files.empty() && set.directories.empty();
}

// A log whose own file is synced anyhow has no use for the journal, but for saying that it was cut.
bool needs_journal(const Commit& commit) {
  if (!commit.run || commit.run->bytes() > CommitJournal::kMostRunBytes) return false;
  return commit.run->is_cut() || std::ranges::find(commit.set.files, commit.run->file) == commit.set.files.end();
}

// Removes and returns the commits that are not kept. Both parts stay in order.
Commits split_off(Commits& commits, const auto& is_kept) {
  Commits others;
  for (auto& commit : commits) {
    if (!is_kept(*commit)) others.push_back(std::move(commit));
  }
  if (!others.empty()) std::erase(commits, nullptr);
  return others;
}

}  // namespace

CommitLog::CommitLog(const std::string& directory, runtime::Shards& shards, runtime::Shard& owner, Disk& disk)
    : directory_(directory),
      fs_(owner.files()),
      clock_(owner.clock()),
      disk_(disk),
      journal_(directory, fs_, shards.make_io_thread("checkpoint " + directory), disk),
      file_stage_(shards, directory, [this](Commits round, bool /*is_shared*/) { sync_files(std::move(round)); }),
      journal_stage_(shards, directory,
                     [this](Commits round, bool is_shared) { journal_round(std::move(round), is_shared); }) {}

std::vector<runtime::IoThread*> CommitLog::serving_threads() {
  std::vector threads{&journal_stage_.thread(), &file_stage_.thread()};
  journal_stage_.lanes().add_busy_threads(threads);
  file_stage_.lanes().add_busy_threads(threads);
  return threads;
}

runtime::Task<Result<>> CommitLog::commit(CommitSet set) {
  DOHLE_CO_TRY(co_await commit_run(std::move(set), std::nullopt));
  co_return Result<>{};
}

runtime::Task<Result<>> CommitLog::commit_names(std::string path) { return commit({.directories = {std::move(path)}}); }

runtime::Task<Result<JournalGeneration>> CommitLog::commit_run(CommitSet set, std::optional<CommitRun> run) {
  Commits commits;
  commits.push_back(std::make_unique<Commit>(std::move(set), std::move(run)));
  auto done = commits.front()->done.future();
  commit_all(std::move(commits));
  co_return co_await done;
}

void CommitLog::commit_all(Commits commits) {
  if (!journal_.exists()) return file_stage_.submit(std::move(commits));
  file_stage_.submit(split_off(commits, needs_journal));
  journal_stage_.submit(std::move(commits));
}

void CommitLog::journal_round(Commits round, bool is_shared) {
  const auto began = clock_.now();
  FlushPacer& pacer = journal_stage_.lanes().pacer();
  is_shared = is_shared || journal_stage_.lanes().is_any_busy();
  if (const auto written = journal_runs(round); !written) return release(std::move(round), written);
  if (const auto lane = journal_stage_.lanes().acquire()) {
    flush_on_lane(std::move(round), *lane, began);
  } else {
    const Result<> flushed = flush_journal(round, std::nullopt);
    // Before the release, after which a single sender's next commit may be waiting too.
    is_shared = is_shared || journal_stage_.has_waiting();
    finish_round(std::move(round), flushed);
    pacer.record(measure_round(began));
  }
  overlaps_.store(pacer.overlaps(), std::memory_order_relaxed);
  runtime::pause_io_thread(began + pacer.interval_after(began, is_shared) - clock_.now());
}

void CommitLog::flush_on_lane(Commits round, std::size_t lane, runtime::MonotonicTime began) {
  journal_stage_.lanes().thread(lane).post([this, round = std::move(round), lane, began]() mutable {
    const Result<> flushed = flush_journal(round, lane);
    journal_stage_.lanes().release(lane, measure_round(began));
    finish_round(std::move(round), flushed);
  });
}

Result<> CommitLog::flush_journal(const Commits& round, std::optional<std::size_t> lane) {
  JournalGeneration newest = 0;
  for (const auto& commit : round) newest = std::max(newest, commit->run->generation);
  return newest == 0 ? Result<>{} : settled(journal_.flush(newest, lane));
}

runtime::Duration CommitLog::measure_round(runtime::MonotonicTime began) {
  const runtime::Duration took = clock_.now() - began;
  flush_times_.record(took);
  return took;
}

void CommitLog::finish_round(Commits round, const Result<>& result) {
  if (result) file_stage_.submit(split_off(round, is_done));
  for (const auto& commit : round) DOHLE_INVARIANT(!result || is_done(*commit));
  release(std::move(round), result);
}

// A failure of the disk is for good: those who wait are told, and so is the directory.
Result<> CommitLog::settled(Result<> done) {
  if (done && disk_.offline()) return fail(Errc::kStorage, fmt::format("log directory {} is offline", directory_));
  if (done) return done;
  disk_.report_failure(done.error());
  return fail(Errc::kStorage, done.error().message);
}

void CommitLog::release(Commits done, const Result<>& result) {
  // A log's later commits must not succeed after one that failed, because their records would follow a hole.
  DOHLE_INVARIANT(result || disk_.offline());
  if (done.empty()) return;
  rounds_.fetch_add(1, std::memory_order_relaxed);
  if (result) commits_.fetch_add(done.size(), std::memory_order_relaxed);
  // One message for each shard, in the order of their first commits.
  const runtime::WakeBatch batch;
  while (!done.empty()) {
    runtime::Executor* const home = done.front()->home;
    Commits others = split_off(done, [home](const Commit& commit) { return commit.home == home; });
    home->post([result, group = std::exchange(done, std::move(others))]() mutable {
      for (auto& commit : group) {
        commit->done.set(result ? Result<JournalGeneration>(generation_of(*commit)) : std::unexpected(result.error()));
      }
    });
  }
}

Result<> CommitLog::journal_runs(const Commits& round) {
  for (const auto& commit : round) DOHLE_INVARIANT(needs_journal(*commit) && commit->run->generation == 0);
  DOHLE_TRY(settled({}));
  return settled(journal_.append(to_vector(round, [](const auto& commit) { return &*commit->run; })));
}

void CommitLog::settle_journal() {
  journal_stage_.thread().post([this] {
    if (!disk_.offline()) static_cast<void>(settled(journal_.settle()));
  });
}

void CommitLog::end_journal_period() {
  journal_stage_.thread().post([this] {
    if (!disk_.offline()) static_cast<void>(settled(journal_.end_period()));
  });
}

// A journal takes disk space, so a quiet directory has none.
void CommitLog::make_journal_if_useful(const Commits& round) {
  std::size_t small_commits = 0;
  for (const auto& commit : round) {
    if (!needs_journal(*commit)) continue;
    ++small_commits;
    if (commit->run->was_delayed) ++delayed_commits_;
  }
  if (small_commits > 1 || delayed_commits_ >= kDelayedCommitsForJournal) journal_.make_soon();
}

Result<> CommitLog::flush_files(CommitSet set) {
  return settled(disk_.offline() ? Result<>{} : sync_set(fs_, directory_, disk_.write_buffers(), std::move(set)));
}

void CommitLog::sync_files(Commits round) {
  const auto began = clock_.now();
  make_journal_if_useful(round);
  CommitSet all;
  for (const auto& commit : round) {
    const CommitSet& set = commit->set;
    std::ranges::copy(set.files, std::back_inserter(all.files));
    if (commit->run && commit->run->file && commit->run->generation == 0) all.files.push_back(commit->run->file);
    std::ranges::copy(set.small_files, std::back_inserter(all.small_files));
    std::ranges::copy(set.directories, std::back_inserter(all.directories));
  }
  // Small commits without a journal gain more from sharing the next round.
  const bool has_small = std::ranges::any_of(round, [](const auto& commit) { return needs_journal(*commit); });
  const auto lane = !has_small && may_overlap_other_syncs(all) ? file_stage_.lanes().acquire() : std::nullopt;
  if (!lane) {
    release(std::move(round), flush_files(std::move(all)));
    return file_stage_.lanes().pacer().record(measure_round(began));
  }
  file_stage_.lanes().thread(*lane).post(
      [this, round = std::move(round), all = std::move(all), lane = *lane, began]() mutable {
        const Result<> flushed = flush_files(std::move(all));
        file_stage_.lanes().release(lane, measure_round(began));
        release(std::move(round), flushed);
      });
}

}  // namespace dohle::storage
