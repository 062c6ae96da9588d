#include <storage/directory_journal.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <storage/disk.h>

#include "durability/sync_set.h"

namespace dohle::storage {

namespace {
constexpr std::uint64_t kShareOfDisk = 64;        // one of so many parts for each file
constexpr std::uint64_t kSmallBytes = 1U << 20U;  // what is written in no time
}  // namespace

DirectoryJournal::DirectoryJournal(std::string path, runtime::FileSystem& fs,
                                   std::unique_ptr<runtime::IoThread> checkpoints, Disk& directory)
    : path_(std::move(path)), fs_(fs), directory_(directory), checkpoints_(std::move(checkpoints)) {}

runtime::Task<void> DirectoryJournal::begin(std::uint64_t file_bytes, bool was_stopped_cleanly) {
  const auto begun = co_await runtime::run_on(
      *checkpoints_, [this, file_bytes, was_stopped_cleanly] { return take_over(file_bytes, was_stopped_cleanly); });
  if (!begun) directory_.report_failure(begun.error());
}

Result<> DirectoryJournal::take_over(std::uint64_t file_bytes, bool was_stopped_cleanly) {
  if (const auto space = fs_.space(path_)) file_bytes = std::min(file_bytes, space->total_bytes / kShareOfDisk);
  if (file_bytes < CommitJournal::kLeastFileBytes) file_bytes = 0;
  DOHLE_ASSIGN(auto earlier, CommitJournal::take_over(fs_, path_, file_bytes, was_stopped_cleanly));
  if (earlier) {
    use(std::move(earlier));
    return {};
  }
  to_make_.store(file_bytes);
  if (file_bytes <= kSmallBytes) make();
  return {};
}

void DirectoryJournal::make_soon() {
  if (to_make_.load() > 0) checkpoints_->post([this] { make(); });
}

// Without it all goes on, more slowly.
void DirectoryJournal::make() {
  const std::uint64_t file_bytes = to_make_.exchange(0);
  if (file_bytes == 0 || directory_.offline() || directory_.space().lives_on_reserve()) return;
  auto made = CommitJournal::make(fs_, path_, file_bytes);
  if (made) return use(std::move(*made));
  if (made.error().code == Errc::kIo) return directory_.report_failure(made.error());
  log::warn("storage", "log directory {} runs without a journal: {}", path_, made.error().message);
}

void DirectoryJournal::use(std::unique_ptr<CommitJournal> journal) {
  opened_ = std::move(journal);
  journal_.store(opened_.get());
}

Result<> DirectoryJournal::append(std::span<CommitRun* const> runs) {
  CommitJournal* const journal = journal_.load();
  std::vector<CommitRun*> small;
  std::ranges::copy_if(runs, std::back_inserter(small), [&](const CommitRun* run) { return journal->takes(*run); });
  DOHLE_TRY(journal->append(small));
  checkpoint_sealed();
  const bool untold = std::ranges::any_of(runs, [](const auto* run) { return run->is_cut() && run->generation == 0; });
  if (!untold) return {};
  // No room. What was cut must not come back: so it is forgotten altogether.
  DOHLE_MARK("storage.journal_started_over");
  DOHLE_TRY(sync_file_system(fs_, path_, directory_.write_buffers()));
  // A concurrent sync may have received a write error first.
  return directory_.offline() ? Result<>{} : journal->start_over();
}

Result<> DirectoryJournal::settle() {
  CommitJournal* const journal = journal_.load();
  if (journal == nullptr) return {};
  DOHLE_TRY(journal->turn());
  checkpoint_sealed();
  return {};
}

Result<> DirectoryJournal::end_period() {
  CommitJournal* const journal = journal_.load();
  if (journal == nullptr) return {};
  DOHLE_TRY(journal->end_period());
  checkpoint_sealed();
  return {};
}

JournalGeneration DirectoryJournal::cleared() const {
  const CommitJournal* const journal = journal_.load();
  return journal == nullptr ? 0 : journal->cleared();
}

void DirectoryJournal::checkpoint_sealed() {
  auto sealed = journal_.load()->take_sealed();
  if (!sealed) return;
  checkpoints_->post([this, sealed = std::move(*sealed)] {
    if (directory_.offline()) return;
    if (const auto done = checkpoint(sealed); !done) directory_.report_failure(done.error());
  });
}

Result<> DirectoryJournal::checkpoint(const CommitJournal::Sealed& sealed) {
  DOHLE_MARK("storage.journal_checkpointed");
  // It should end when the other file is half full, which leaves as much time again for a stall or a burst.
  const auto due_share = [this] { return is_ending_.load() ? 1.0 : 2 * journal_.load()->used_share(); };
  DOHLE_TRY(sync_gradually(fs_, path_, directory_.write_buffers(), sealed.files, due_share));
  return journal_.load()->clear(sealed.generation);
}

// A checkpoint may be under way, and another generation be waiting for it.
runtime::Task<void> DirectoryJournal::end(runtime::IoThread& syncs) {
  to_make_.store(0);
  is_ending_.store(true);
  for (int turn = 0; turn < 2; ++turn) {
    const auto settled =
        co_await runtime::run_on(syncs, [this] { return directory_.offline() ? Result<>{} : settle(); });
    if (!settled) directory_.report_failure(settled.error());
    co_await runtime::run_on(*checkpoints_, [] { return true; });
  }
  const auto erased = co_await runtime::run_on(
      *checkpoints_, [this] { return directory_.offline() || !exists() ? Result<>{} : journal_.load()->erase(); });
  if (!erased) directory_.report_failure(erased.error());
}

}  // namespace dohle::storage
