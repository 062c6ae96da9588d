// CommitLog: makes a log directory's data durable, in two stages. The first writes small runs of records to the
// journal. The second syncs all other files once each, or the whole file system if there are many. The rounds of each
// stage overlap on its lanes, so commits may complete in any order.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/file_system.h>
#include <runtime/io_thread.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <storage/commit_journal.h>
#include <storage/commit_stage.h>
#include <storage/directory_journal.h>
#include <storage/flush_times.h>

namespace dohle::storage {

class Disk;

class CommitLog {
 public:
  // A failed write or sync is reported to `disk`.
  CommitLog(const std::string& directory, runtime::Shards& shards, runtime::Shard& owner, Disk& disk);

  // Completes once everything written before the call is durable. From any shard; completes there. After the first
  // failure every call fails with kStorage: a failed fsync is never retried, and the directory is offline for good.
  [[nodiscard]] runtime::Task<Result<>> commit(CommitSet set);
  // The same, and `run` with it: in its own file (0), or in the directory's journal, of the generation that is
  // returned, until journal_cleared() has reached that. The journal records a truncation before `set` is synced.
  [[nodiscard]] runtime::Task<Result<JournalGeneration>> commit_run(CommitSet set, std::optional<CommitRun> run);
  // commit() for the creations, renames and removals in the directory at `path`.
  [[nodiscard]] runtime::Task<Result<>> commit_names(std::string path);
  // Several calls of commit_run(), from the shard that made them.
  void commit_all(Commits commits);
  // From any shard: whether a commit can start while others run.
  [[nodiscard]] bool overlaps_commits() const { return overlaps_.load(std::memory_order_relaxed); }
  // From any shard: what was journaled up to this generation is durable in its own files too.
  [[nodiscard]] JournalGeneration journal_cleared() const { return journal_.cleared(); }
  // From any shard: makes what the journal holds durable in its own files soon.
  void settle_journal();
  // The same at regular intervals, which also bound how long the journal's files keep a record.
  void end_journal_period();
  // See DirectoryJournal.
  [[nodiscard]] runtime::Task<void> begin_journal(std::uint64_t file_bytes, bool was_stopped_cleanly) {
    return journal_.begin(file_bytes, was_stopped_cleanly);
  }
  [[nodiscard]] runtime::Task<void> end_journal() { return journal_.end(journal_stage_.thread()); }

  // The stages' threads, and the lanes that are flushing.
  [[nodiscard]] std::vector<runtime::IoThread*> serving_threads();
  [[nodiscard]] std::uint64_t completed_commits() const { return commits_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t completed_rounds() const { return rounds_.load(std::memory_order_relaxed); }
  [[nodiscard]] FlushTimes& flush_times() { return flush_times_; }

 private:
  // On the journal stage's thread.
  void journal_round(Commits round, bool is_shared);
  [[nodiscard]] Result<> journal_runs(const Commits& round);
  void flush_on_lane(Commits round, std::size_t lane, runtime::MonotonicTime began);
  // On the file stage's thread.
  void sync_files(Commits round);
  void make_journal_if_useful(const Commits& round);
  // On any thread.
  [[nodiscard]] Result<> flush_journal(const Commits& round, std::optional<std::size_t> lane);
  [[nodiscard]] Result<> flush_files(CommitSet set);
  [[nodiscard]] runtime::Duration measure_round(runtime::MonotonicTime began);
  void finish_round(Commits round, const Result<>& result);
  [[nodiscard]] Result<> settled(Result<> done);
  void release(Commits done, const Result<>& result);

  std::string directory_;
  runtime::FileSystem& fs_;
  const runtime::Clock& clock_;
  Disk& disk_;
  std::atomic<std::uint64_t> rounds_{0};
  std::atomic<std::uint64_t> commits_{0};
  std::atomic<bool> overlaps_{false};
  std::size_t delayed_commits_ = 0;  // of the file stage: small ones that waited for their log's previous commit
  FlushTimes flush_times_;
  DirectoryJournal journal_;
  CommitStage file_stage_;
  CommitStage journal_stage_;  // submits to file_stage_, so it ends first
};

}  // namespace dohle::storage
