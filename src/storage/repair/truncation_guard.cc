// Log::save_before_truncation(): copies the tail of a log to a file of truncated records (storage/truncated_file.h).
// The log's shard chooses the segments, and the background thread copies them in steps.
#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/io_thread.h>
#include <storage/damage.h>
#include <storage/truncated_file.h>

#include "files/log_files.h"
#include "files/truncated_files.h"
#include "log/log_state.h"

namespace dohle::storage {
namespace {

bool precedes_unclean_election(const Log::State& log) {
  const auto latest = log.epochs.latest();
  return latest && latest->epoch < log.unclean_epoch;
}

class TailCopy {
 public:
  TailCopy(std::shared_ptr<Log::State> log, Offset from, bool is_diverged)
      : log_(std::move(log)),
        files_(log_->services.files),
        saved_(*log_->services.truncated_files),
        header_{log_->setup.partition, from, log_->high_watermark, log_->log_end},
        is_committed_(is_diverged && (from < log_->high_watermark || precedes_unclean_election(*log_))),
        next_(from) {
    const auto epoch = log_->epochs.latest();
    stem_ = saved_.path_stem(header_, epoch ? epoch->epoch : LeaderEpoch(0), log_->topic_id);
  }

  runtime::Task<Result<>> run(std::function<bool()> still_wanted) {
    still_wanted_ = std::move(still_wanted);
    const Result<> saved = log_->guard(co_await save());
    if (saved) co_return Result<>{};
    static_cast<void>(co_await in_background([this] { return files_.remove_file(path(kPartialSuffix)); }));
    if (saved.error().code != Errc::kNoSpace) co_return saved;
    if (!is_committed_) {
      log::warn("storage", "{}: no room to save the unconfirmed offsets {} to {} before their truncation", log_->path,
                header_.first.value(), header_.end.prev().value());
      co_return Result<>{};
    }
    co_return fail(Errc::kNoSpace,
                   fmt::format("the committed records from offset {} on are not truncated until {} has room to save "
                               "them; free some space, or lower log.truncated.retention.bytes",
                               header_.first.value(), saved_.directory()));
  }

 private:
  static constexpr std::size_t kStepBytes = 4 << 20;

  [[nodiscard]] std::string path(std::string_view suffix) const { return stem_ + std::string(suffix); }
  [[nodiscard]] std::string final_path() const { return path(is_committed_ ? kCommittedSuffix : kUnconfirmedSuffix); }

  runtime::Task<Result<>> in_background(std::function<Result<>()> work) {
    co_return co_await runtime::run_on(log_->services.disk.background(), std::move(work));
  }

  runtime::Task<Result<>> save() {
    if (files_.exists(final_path())) co_return Result<>{};
    while (next_ < header_.end && !is_at_limit_) {
      DOHLE_CO_TRY(check_wanted());
      DOHLE_CO_TRY(co_await copy_segment());
    }
    DOHLE_CO_TRY(check_wanted());
    if (file_ != nullptr) DOHLE_CO_TRY(co_await in_background([this] { return publish(); }));
    report();
    co_return Result<>{};
  }

  [[nodiscard]] Result<> check_wanted() const { return log_->check_turn(still_wanted_, "the log was truncated"); }

  // The open file stays readable if retention or the cleaner replaces the segment meanwhile.
  runtime::Task<Result<>> copy_segment() {
    const auto at = log_->segments.floor(next_);
    const Offset end = std::next(at) == log_->segments.end() ? header_.end : std::next(at)->first;
    Segment& segment = *at->second;
    const auto place = segment.find(next_);
    const auto source = segment.file();
    if (!source && source.error().code != Errc::kNotFound) co_return fail(source.error());
    if (source && (!place || *place)) {
      const std::uint64_t size = segment.size();
      BatchFileReader reader(*source, place ? (*place)->position : 0, size);
      bytes_left_ = size - reader.position();
      for (auto later = std::next(at); later != log_->segments.end(); ++later) bytes_left_ += later->second->size();
      while (reader.position() < size && !is_at_limit_) {
        DOHLE_CO_TRY(co_await in_background([&] { return copy_step(reader, size); }));
        DOHLE_CO_TRY(check_wanted());
      }
    }
    is_after_damage_ |= !source;
    count_damage_before(end);
    if (!is_at_limit_) next_ = std::max(next_, end);
    co_return Result<>{};
  }

  void count_damage_before(Offset offset) {
    if (!std::exchange(is_after_damage_, false)) return;
    if (!omitted_from_) omitted_from_ = next_;
    damaged_offsets_ += std::max<std::int64_t>(std::min(offset, header_.high_watermark) - next_, 0);
  }

  // A reader must be able to tell omitted batches from a gap of compaction, because one may have been an abort marker.
  void add_placeholder_before(Offset end, std::vector<std::uint8_t>& out) {
    const Offset first = std::exchange(omitted_from_, std::nullopt).value_or(end);
    if (first >= end) return;
    append_placeholder({first, std::min(end, first + std::numeric_limits<std::int32_t>::max())}, kNoLeaderEpoch, out);
  }

  // Damaged batches are left out.
  Result<> copy_step(BatchFileReader& reader, std::uint64_t size) {
    std::vector<std::uint8_t> out;
    while (reader.position() < size && out.size() < kStepBytes) {
      const std::uint64_t position = reader.position();
      DOHLE_ASSIGN(const auto batch, reader.next_sound());
      if (!batch) {
        DOHLE_ASSIGN(const bool has_more, reader.skip_damage(position, next_));
        is_after_damage_ = true;
        if (!has_more) break;
        continue;
      }
      count_damage_before(batch->base_offset());
      if (batch->next_offset() <= next_) continue;
      if (file_ == nullptr && saved_.room(is_committed_) >= batch->size_bytes()) DOHLE_TRY(create_file());
      is_at_limit_ = file_ == nullptr || !saved_.reserve(batch->size_bytes(), is_committed_);
      if (is_at_limit_) break;
      add_placeholder_before(batch->base_offset(), out);
      out.insert(out.end(), batch->bytes().begin(), batch->bytes().end());
      next_ = batch->next_offset();
    }
    if (out.empty()) return {};
    return file_->write_at(std::exchange(written_, written_ + out.size()), Bytes(out));
  }

  // The copy never takes more than half of the free space, which the other replicas need too.
  Result<> create_file() {
    DOHLE_ASSIGN(const auto space, files_.space(saved_.directory()));
    if (std::min(bytes_left_, saved_.room(is_committed_)) > space.usable_bytes / 2) {
      return fail(Errc::kNoSpace, "too little free space");
    }
    DOHLE_ASSIGN(file_, files_.open(path(kPartialSuffix), runtime::OpenMode::kTruncate));
    const std::string line = header_.format();
    written_ = line.size();
    return file_->write_at(0, as_bytes(line));
  }

  Result<> publish() {
    DOHLE_TRY(file_->sync());
    DOHLE_TRY(files_.rename(path(kPartialSuffix), final_path()));
    saved_.note_saved(is_committed_);
    return files_.sync_directory(saved_.directory());
  }

  void report() {
    if (!is_committed_) {
      if (file_ != nullptr) log::info("storage", "{}: saved the truncated tail in {}", log_->path, final_path());
      return;
    }
    DOHLE_MARK("storage.committed_records_saved");
    if (header_.first >= header_.high_watermark) {
      if (is_at_limit_) saved_.note_unsaved(header_.end - next_);
      log::warn("storage",
                "{}: the offsets {} to {} are truncated after an unclean election, and may have been committed. {} of "
                "them are saved in {}; `dohle restore-records` writes them to a topic",
                log_->path, header_.first.value(), header_.end.prev().value(), next_ - header_.first, final_path());
      return;
    }
    if (file_ != nullptr) {
      log::error("storage",
                 "{}: the leader lacks the committed offsets {} to {}, which are now truncated. They are saved in {}; "
                 "`dohle restore-records` writes them to a topic",
                 log_->path, header_.first.value(), header_.high_watermark.prev().value(), final_path());
    }
    if (damaged_offsets_ > 0) {
      saved_.note_unsaved(damaged_offsets_);
      log::error("storage", "{}: {} of the truncated offsets are damaged and NOT saved", log_->path, damaged_offsets_);
    }
    if (!is_at_limit_ || next_ >= header_.high_watermark) return;
    saved_.note_unsaved(header_.high_watermark - next_);
    log::error("storage",
               "{}: the committed offsets {} to {} are truncated and NOT saved (log.truncated.retention.bytes)",
               log_->path, next_.value(), header_.high_watermark.prev().value());
  }

  std::shared_ptr<Log::State> log_;
  runtime::FileSystem& files_;
  TruncatedFiles& saved_;
  const TruncatedHeader header_;
  const bool is_committed_;
  std::function<bool()> still_wanted_;
  std::string stem_;
  runtime::FileRef file_;
  Offset next_;                   // the first offset that is not copied yet
  std::uint64_t bytes_left_ = 0;  // to copy, from the start of the current segment's part
  std::uint64_t written_ = 0;
  std::int64_t damaged_offsets_ = 0;    // below the high watermark
  std::optional<Offset> omitted_from_;  // damage that has no placeholder yet
  bool is_after_damage_ = false;
  bool is_at_limit_ = false;
};

}  // namespace

void Log::note_unclean_election(LeaderEpoch epoch) { state_->unclean_epoch = epoch; }

runtime::Task<Result<>> Log::save_before_truncation(Offset from, bool is_diverged, std::function<bool()> still_wanted) {
  from = std::max(from, local_log_start());
  // A copy for another log directory repeats a truncation for which the log itself was saved.
  const auto name = parse_partition_directory(name_in(path()));
  const bool is_copy = name && name->kind == DirectoryKind::kFuture;
  if (from >= log_end() || is_copy || state_->services.truncated_files == nullptr) co_return Result<>{};
  TailCopy copy(state_, from, is_diverged);
  co_return co_await copy.run(std::move(still_wanted));
}

}  // namespace dohle::storage
