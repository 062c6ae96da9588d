// FileCommitLog: commits on the directory's own thread. What arrives while it syncs is taken together afterwards: runs
// of records that are small go to the journal, with one write and one fdatasync; other files are synced each once, or
// when they are many the whole file system.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <runtime/future.h>
#include <runtime/io_thread.h>
#include <runtime/shard.h>
#include <storage/commit_log.h>

#include "durability/directory_journal.h"
#include "durability/flush_pacer.h"
#include "durability/read_ahead.h"

namespace dohle::storage {

class FileCommitLog final : public CommitLog {
 public:
  // One for what blocks longest, fdatasync; one for cold reads and one for slow appends and new logs, which clients
  // wait for; one for removals and checkpoint files; one for the syncs behind the journal. Nobody waits for these two.
  struct Threads {
    std::unique_ptr<runtime::IoThread> syncs;
    std::unique_ptr<runtime::IoThread> reads;
    std::unique_ptr<runtime::IoThread> writes;
    std::unique_ptr<runtime::IoThread> background;
    std::unique_ptr<runtime::IoThread> checkpoints;
  };
  // `on_failure` is called on `owner`, once.
  FileCommitLog(std::string directory, runtime::Shard& owner, Threads threads,
                std::function<void(const Error&)> on_failure);

  [[nodiscard]] runtime::Task<Result<>> commit(CommitSet set) override;
  [[nodiscard]] runtime::Task<Result<JournalGeneration>> commit_run(CommitSet set,
                                                                    std::optional<CommitRun> run) override;
  void commit_all(std::vector<std::unique_ptr<Commit>> commits) override;
  [[nodiscard]] JournalGeneration journal_cleared() const override { return journal_.cleared(); }
  // See DirectoryJournal.
  [[nodiscard]] runtime::Task<void> begin_journal(std::uint64_t file_bytes) { return journal_.begin(file_bytes); }
  [[nodiscard]] runtime::Task<void> end_journal() { return journal_.end(*syncs_); }
  void settle_journal() override;
  [[nodiscard]] runtime::Task<Result<>> warm(runtime::FileRange range) override;
  void run_in_background(runtime::Work work) override;
  [[nodiscard]] std::string reserve_path() const;
  bool release_reserve() override;
  [[nodiscard]] bool lives_on_reserve() const override { return on_reserve_.load(std::memory_order_relaxed); }
  void note_refused() override;
  [[nodiscard]] bool refuses() const override { return refuses_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool offline() const override { return offline_.load(std::memory_order_relaxed); }
  [[nodiscard]] runtime::Task<Result<runtime::FileRef>> open(std::string path) override;
  void note_write(runtime::Duration took, runtime::MonotonicTime ended) override;
  void watch_writes(runtime::MonotonicTime now) override;
  [[nodiscard]] bool watches_writes(runtime::MonotonicTime now) const override;
  [[nodiscard]] bool is_slow() const override { return slow_.load(std::memory_order_relaxed); }
  [[nodiscard]] runtime::IoThread& writes() override { return *writes_; }
  [[nodiscard]] std::vector<runtime::IoThread*> serving_threads() override {
    return {syncs_.get(), writes_.get(), reads_.get()};
  }
  [[nodiscard]] bool is_stalled() const override { return stalled_.load(std::memory_order_relaxed); }
  void set_stalled(bool is_stalled) override { stalled_.store(is_stalled); }
  void report_failure(const Error& error) override;
  [[nodiscard]] bool is_low_on_space() const override;

  // The reserve of an earlier run counts from here on.
  void adopt_reserve();
  // A sixteenth of the disk.
  [[nodiscard]] static std::uint64_t most_reserve(const runtime::SpaceInfo& space);
  // Unless it is there already, or the disk has no room for it and a little more: then the directory lives on what is
  // left.
  [[nodiscard]] Result<> make_reserve(std::uint64_t bytes);
  // Off the shards, now and then: makes the reserve again, and tells when a disk that was full is not any more.
  void look_for_space(std::uint64_t reserve_bytes);
  // Off the shards, now and then: updates is_low_on_space().
  void measure_space();
  [[nodiscard]] DirectoryCounts counts() const;
  [[nodiscard]] runtime::IoThread& background() override { return *background_; }

 private:
  using Commits = std::vector<std::unique_ptr<Commit>>;
  // These run on syncs_.
  void take(Commits commits);
  void sync_batch();
  [[nodiscard]] Result<> journal_runs();
  [[nodiscard]] Result<> sync_files();
  [[nodiscard]] Result<> settled(Result<> done);
  void release(Commits done, const Result<>& result);
  // On reads_.
  void read_ahead();

  std::string directory_;
  runtime::FileSystem& fs_;
  const runtime::Clock& clock_;
  runtime::Executor& owner_;
  std::shared_ptr<std::function<void(const Error&)>> on_failure_;
  std::atomic<bool> offline_{false};
  std::atomic<bool> has_reserve_{false};
  std::atomic<bool> adopted_{false};  // its blocks may not be there
  std::atomic<bool> on_reserve_{false};
  std::atomic<bool> refuses_{false};
  std::atomic<bool> is_low_on_space_{false};
  std::atomic<std::uint64_t> reserve_bytes_{0};  // of the reserve, while there is one
  std::atomic<std::uint64_t> refused_{0};
  std::atomic<std::uint64_t> sync_turns_{0};
  std::atomic<std::uint64_t> commits_{0};
  std::atomic<std::uint64_t> slow_writes_{0};
  std::atomic<bool> slow_{false};
  std::atomic<bool> stalled_{false};
  std::atomic<runtime::Duration> last_slow_{runtime::Duration{0}};  // when the last slow write ended
  std::atomic<runtime::Duration> watched_until_{runtime::Duration{0}};
  std::atomic<std::size_t> posted_{0};  // messages on their way to syncs_
  Commits batch_;                       // of syncs_ alone, as are the next two
  bool is_shared_ = false;              // the batch has commits of several senders
  FlushPacer pacer_;
  DirectoryJournal journal_;
  ReadAhead ahead_;           // of reads_ alone
  bool reads_ahead_ = false;  // and this: there is a message for it on the way
  std::unique_ptr<runtime::IoThread> background_;
  std::unique_ptr<runtime::IoThread> writes_;
  std::unique_ptr<runtime::IoThread> reads_;
  std::unique_ptr<runtime::IoThread> syncs_;
};

}  // namespace dohle::storage
