#include <storage/log_directory.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/sync.h>

#include "directories/checkpoint_ledger.h"
#include "directories/stale_checkpoints.h"
#include "directories/start_reserve.h"
#include "durability/file_commit_log.h"
#include "files/checkpoint_file.h"
#include "files/clean_marker.h"
#include "files/log_files.h"
#include "files/log_summaries.h"
#include "files/settled_clock_file.h"

namespace dohle::storage {

namespace {
constexpr std::string_view kLockFile = ".lock";
constexpr std::uint64_t kMostSummaryBytes = 1U << 30U;
constexpr std::array<std::string_view, CheckpointLedger::kFiles> kCheckpointFiles{kRecoveryPointFile, kLogStartFile,
                                                                                  kHighWatermarkFile, kCleanedFile};
// The name of .dohle-incarnations after a clean stop. It counts only together with the clean marker: without that,
// Apache Kafka or an earlier release has run here since, and has not recorded its run. It keeps this name for as long
// as the marker exists, so a .dohle-incarnations beside both shows that a backup was copied over the directory.
constexpr std::string_view kStoppedIncarnationsFile = ".dohle-incarnations-stopped";
}  // namespace

class LogDirectory::State {
 public:
  State(std::string directory, runtime::Shards& all_shards, std::size_t owner)
      : path(std::move(directory)),
        shards(all_shards),
        owner_shard(owner),
        files(all_shards.at(owner).files()),
        commit_log(path, all_shards.at(owner),
                   {.syncs = all_shards.make_io_thread("sync " + path),
                    .reads = all_shards.make_io_thread("read " + path),
                    .writes = all_shards.make_io_thread("write " + path),
                    .background = all_shards.make_io_thread("tidy " + path),
                    .checkpoints = all_shards.make_io_thread("checkpoint " + path)},
                   [this](const Error& error) { failed(error); }),
        start_reserve(files, path) {}

  [[nodiscard]] runtime::Shard& owner() const { return shards.at(owner_shard); }

  void failed(const Error& error) {
    failure = error;
    for (auto& callback : callbacks) callback(error);
  }

  // With the reserve's help where the disk is full.
  Result<> write_whatever_happens(const std::string& file, std::string_view content) {
    auto written = runtime::write_file_atomically(files, file, content);
    if (!written && written.error().code == Errc::kNoSpace && commit_log.release_reserve()) {
      written = runtime::write_file_atomically(files, file, content);
    }
    return written;
  }

  // Removes the entries of a checkpoint of revision 0 that may be stale. True if there were any.
  bool drop_stale_entries(const std::string& file, OffsetMap& offsets) const {
    // A stale cleaner offset cannot be recognized; without one, the cleaner only has more to read.
    if (name_in(file) == kCleanedFile) return !std::exchange(offsets, {}).empty();
    if (clean) return false;  // a clean shutdown rewrote the file
    const auto stale = logs_newer_than_checkpoint(files, file, offsets);
    for (const TopicPartition& partition : stale) offsets.erase(partition);
    if (stale.empty()) return false;
    log::warn("storage", "{}: ignoring {} entries that predate the logs of their names, such as {}", file, stale.size(),
              partition_directory_name(stale.front()));
    return true;
  }

  // The next two run on the owner shard.
  runtime::Task<Result<>> lower_checkpoints(TopicPartition partition, LogCheckpoint limits) {
    if (!ledger.lower(partition, limits)) co_return Result<>{};
    DOHLE_MARK("storage.checkpoint_lowered");
    co_return co_await write_checkpoints({});
  }

  // A file that cannot be written does not keep the others from being tried.
  runtime::Task<Result<>> write_checkpoints(CollectedOffsets collected) {
    const auto turn = co_await checkpoint_writes.lock();
    const std::array maps{&collected.recovery_points, &collected.log_starts, &collected.high_watermarks,
                          &collected.cleaned_ends};
    Result<> result;
    for (std::size_t i = 0; i < maps.size(); ++i) {
      const auto offsets = ledger.begin_write(i, std::move(*maps.at(i)), collected.unopened);
      if (!offsets) continue;
      auto written = co_await runtime::run_on(commit_log.background(), [this, i, &offsets]() -> Result<> {
        if (commit_log.offline()) return fail(Errc::kStorage, fmt::format("log directory {} is offline", path));
        return write_whatever_happens(runtime::join_path(path, kCheckpointFiles.at(i)),
                                      format_offset_checkpoint(*offsets));
      });
      ledger.end_write(i, written.has_value());
      if (!written && written.error().code == Errc::kIo) commit_log.report_failure(written.error());
      if (!written && result) result = std::move(written);
    }
    co_return result;
  }

  // Without them a start takes longer: a full disk goes without.
  void write_log_summaries(std::int64_t epoch) const {
    if (epoch < 0) return;
    const auto content = format_log_summaries(epoch, summarize_logs(files, path));
    const auto written =
        runtime::write_file_atomically(files, runtime::join_path(path, kLogSummariesFile), as_text(content));
    if (!written) log::warn("storage", "{}", written.error().message);
  }

  std::string path;
  runtime::Shards& shards;
  std::size_t owner_shard;
  runtime::FileSystem& files;
  CheckpointLedger ledger;
  runtime::Mutex checkpoint_writes;
  FileCommitLog commit_log;
  StartReserve start_reserve;
  std::unique_ptr<runtime::FileLock> lock;
  std::optional<MetaProperties> meta;
  std::optional<Incarnations> incarnations;
  std::string_view incarnations_file = kIncarnationsFile;
  bool clean = false;
  std::atomic<bool> is_cordoned = false;
  std::shared_ptr<const JournalContents> journal;
  std::int64_t broker_epoch = -1;
  std::optional<Error> failure;
  std::vector<std::function<void(const Error&)>> callbacks;
  bool forgotten = false;
};

LogDirectory::LogDirectory(std::unique_ptr<State> state) : state_(std::move(state)) {}
LogDirectory::~LogDirectory() = default;

Result<std::unique_ptr<LogDirectory>> LogDirectory::open(const std::string& path, runtime::Shards& shards,
                                                         std::size_t owner_shard) {
  auto state = std::make_unique<State>(path, shards, owner_shard);
  auto& files = state->files;
  if (!files.exists(path)) {
    auto made = files.create_directories(path);
    if (made) made = files.sync_directory(parent_of(path));
    if (!made) {
      return fail(made.error().code, fmt::format("log directory {} cannot be created: {}", path, made.error().message));
    }
  }
  auto lock = files.lock(runtime::join_path(path, kLockFile));
  if (!lock) {
    if (lock.error().code == Errc::kLocked) {
      return fail(Errc::kLocked,
                  fmt::format("log directory {} is in use by another process (its .lock is held); stop that "
                              "process or name another directory in log.dirs",
                              path));
    }
    return fail(lock.error().code, fmt::format("log directory {} cannot be locked: {}", path, lock.error().message));
  }
  state->lock = std::move(*lock);
  state->commit_log.adopt_reserve();
  auto meta = read_meta_properties(files, path);
  if (meta) {
    state->meta = std::move(*meta);
  } else if (meta.error().code != Errc::kNotFound) {
    return fail(meta.error());
  }
  const auto marker = runtime::read_file(files, runtime::join_path(path, kCleanMarkerFile), 1U << 16U);
  state->clean = marker.has_value();
  if (marker) state->broker_epoch = parse_clean_marker(*marker);
  if (marker && files.exists(runtime::join_path(path, kStoppedIncarnationsFile))) {
    state->incarnations_file = kStoppedIncarnationsFile;
  }
  const auto runs = runtime::read_file(files, runtime::join_path(path, state->incarnations_file), 1U << 16U);
  if (runs) state->incarnations = parse_incarnations(*runs).value_or(Incarnations{});
  if (runs && state->incarnations_file != kIncarnationsFile &&
      files.exists(runtime::join_path(path, kIncarnationsFile))) {
    log::warn("storage", "Log directory {} has files of two different runs: a backup was copied over it.", path);
    state->incarnations->has_lost_records = true;
  }
  if (!marker) {
    DOHLE_ASSIGN(state->journal, JournalContents::read(files, path));
  }
  return std::unique_ptr<LogDirectory>(new LogDirectory(std::move(state)));
}

const std::string& LogDirectory::path() const { return state_->path; }
std::size_t LogDirectory::owner_shard() const { return state_->owner_shard; }
const std::optional<MetaProperties>& LogDirectory::meta() const { return state_->meta; }

Result<> LogDirectory::write_meta(const MetaProperties& meta) {
  DOHLE_TRY(write_meta_properties(state_->files, state_->path, meta));
  state_->meta = meta;
  return {};
}

Uuid LogDirectory::id() const {
  return state_->meta && state_->meta->directory_id ? *state_->meta->directory_id : kZeroUuid;
}

bool LogDirectory::had_clean_shutdown() const { return state_->clean; }
std::int64_t LogDirectory::previous_broker_epoch() const { return state_->broker_epoch; }

const std::optional<Incarnations>& LogDirectory::incarnations() const { return state_->incarnations; }

runtime::Task<void> LogDirectory::write_incarnations(Incarnations incarnations) {
  State* state = state_.get();
  const std::string text = format_incarnations(incarnations);
  state->incarnations = std::move(incarnations);
  if (offline()) co_return;
  const auto written = co_await runtime::run_on(state->commit_log.background(), [state, &text] {
    return state->write_whatever_happens(runtime::join_path(state->path, state->incarnations_file), text);
  });
  if (written) co_return;
  log::warn("storage", "{}", written.error().message);
  if (written.error().code == Errc::kIo) state->commit_log.report_failure(written.error());
}

runtime::Task<void> LogDirectory::set_lost_records(bool has_lost_records) {
  Incarnations next = state_->incarnations.value_or(Incarnations{});
  if (std::exchange(next.has_lost_records, has_lost_records) == has_lost_records) co_return;
  co_await write_incarnations(std::move(next));
}

std::shared_ptr<const JournalContents> LogDirectory::journal() const { return state_->journal; }

runtime::Task<void> LogDirectory::begin_journal(std::uint64_t file_bytes) {
  state_->journal.reset();
  return state_->commit_log.begin_journal(file_bytes);
}

void LogDirectory::settle_journal() { state_->commit_log.settle_journal(); }
runtime::Task<void> LogDirectory::end_journal() { return state_->commit_log.end_journal(); }

Result<> LogDirectory::begin_use() {
  const std::string runs = runtime::join_path(state_->path, kIncarnationsFile);
  const std::string stopped = runtime::join_path(state_->path, kStoppedIncarnationsFile);
  if (std::exchange(state_->incarnations_file, kIncarnationsFile) == kStoppedIncarnationsFile) {
    DOHLE_TRY(state_->files.rename(stopped, runs));
  } else if (state_->files.exists(stopped)) {
    DOHLE_TRY(state_->files.remove_file(stopped));
  }
  auto removed = state_->files.remove_file(runtime::join_path(state_->path, kCleanMarkerFile));
  if (!removed) return removed.error().code == Errc::kNotFound ? Result<>{} : removed;
  return state_->files.sync_directory(state_->path);
}

Result<> LogDirectory::make_reserve(std::uint64_t bytes) { return state_->commit_log.make_reserve(bytes); }

void LogDirectory::look_for_space(std::uint64_t reserve_bytes) { state_->commit_log.look_for_space(reserve_bytes); }

void LogDirectory::make_room_to_start(std::uint64_t bytes) {
  const auto left = state_->files.space(state_->path);
  if (left && left->usable_bytes < std::min(bytes, FileCommitLog::most_reserve(*left)) / 4 &&
      state_->commit_log.release_reserve()) {
    DOHLE_MARK("storage.start_on_the_reserve");
  }
  state_->start_reserve.give(bytes);
}

void LogDirectory::keep_room_to_start(std::uint64_t bytes) {
  state_->start_reserve.make(bytes);
  state_->commit_log.measure_space();
}

DirectoryCounts LogDirectory::counts() const { return state_->commit_log.counts(); }
CommitLog& LogDirectory::commit_log() { return state_->commit_log; }
void LogDirectory::set_cordoned(bool is_cordoned) { state_->is_cordoned = is_cordoned; }
bool LogDirectory::is_cordoned() const { return state_->is_cordoned; }
bool LogDirectory::offline() const { return state_->commit_log.offline(); }

runtime::Task<runtime::Unit> LogDirectory::forget_callbacks() {
  state_->forgotten = true;
  state_->callbacks.clear();
  co_return runtime::Unit{};
}

void LogDirectory::on_offline(std::function<void(const Error&)> callback) {
  if (state_->forgotten) return;  // asked for before, and carried out after
  if (state_->failure) callback(*state_->failure);
  state_->callbacks.push_back(std::move(callback));
}

Result<DirectoryCheckpoints> LogDirectory::read_checkpoints() {
  DirectoryCheckpoints out;
  const std::array maps{&out.recovery_points, &out.log_starts, &out.high_watermarks, &out.cleaned_ends};
  for (std::size_t i = 0; i < maps.size(); ++i) {
    OffsetMap& offsets = *maps.at(i);
    const std::string file = runtime::join_path(state_->path, kCheckpointFiles.at(i));
    bool may_be_stale = false;
    auto read = read_offset_checkpoint(state_->files, file, &may_be_stale);
    if (!read && read.error().code != Errc::kMalformed) return fail(read.error());
    if (read) offsets = std::move(*read);
    // Offsets that are missing count as the log's start: more is recovered, nothing is lost.
    if (!read) log::warn("storage", "{}; ignoring the file", read.error().message);
    const bool dropped = read && may_be_stale && state_->drop_stale_entries(file, offsets);
    if (&offsets == &out.recovery_points) out.recovery_points_damaged = !read || dropped;
    state_->ledger.load(i, offsets, dropped);
  }
  return out;
}

runtime::Task<LogCheckpoint> LogDirectory::initial_checkpoint(TopicPartition partition) {
  return runtime::submit_to(
      state_->owner(), [state = state_.get(), name = std::move(partition)] { return state->ledger.initial(name); });
}

runtime::Task<Result<>> LogDirectory::lower_checkpoints(TopicPartition partition, LogCheckpoint limits) {
  return runtime::submit_to(state_->owner(), [state = state_.get(), name = std::move(partition), limits] {
    return state->lower_checkpoints(name, limits);
  });
}

runtime::Task<runtime::Unit> LogDirectory::begin_collecting_offsets() {
  return runtime::submit_to(state_->owner(), [state = state_.get()] {
    state->ledger.begin_collecting();
    return runtime::Unit{};
  });
}

LogSummaries LogDirectory::take_log_summaries() {
  if (!state_->clean || state_->broker_epoch < 0) return {};
  const std::string file = runtime::join_path(state_->path, kLogSummariesFile);
  const auto content = runtime::read_file(state_->files, file, kMostSummaryBytes);
  if (!content) return {};
  static_cast<void>(state_->files.remove_file(file));
  auto summaries = parse_log_summaries(as_bytes(*content), state_->broker_epoch);
  if (summaries) return std::move(*summaries);
  log::info("storage", "{} is not used: {}", file, summaries.error().message);
  return {};
}

runtime::Task<Result<>> LogDirectory::write_checkpoints(CollectedOffsets offsets) {
  return runtime::submit_to(state_->owner(), [state = state_.get(), all = std::move(offsets)]() mutable {
    return state->write_checkpoints(std::move(all));
  });
}

// A full disk may keep it from being written: then the one before it serves.
runtime::Task<Result<>> LogDirectory::write_clock(std::int64_t settled_ms) {
  State* state = state_.get();
  co_return co_await runtime::run_on(state->commit_log.background(), [state, settled_ms] {
    return write_settled_clock(state->files, state->path, settled_ms);
  });
}

runtime::Task<void> LogDirectory::sync_everything() {
  State* state = state_.get();
  const auto synced =
      co_await runtime::run_on(state->commit_log.background(), [state] { return state->files.sync_all(state->path); });
  if (!synced) state->commit_log.report_failure(synced.error());
}

runtime::Task<Result<>> LogDirectory::write_clean_marker(std::int64_t broker_epoch) {
  State* state = state_.get();
  co_return co_await runtime::run_on(state->commit_log.background(), [state, broker_epoch]() -> Result<> {
    state->write_log_summaries(broker_epoch);
    DOHLE_TRY(state->write_whatever_happens(runtime::join_path(state->path, kCleanMarkerFile),
                                            format_clean_marker(broker_epoch)));
    if (!state->incarnations || state->incarnations->has_lost_records) return {};
    static_cast<void>(state->files.rename(runtime::join_path(state->path, state->incarnations_file),
                                          runtime::join_path(state->path, kStoppedIncarnationsFile)));
    return {};
  });
}

Result<runtime::SpaceInfo> LogDirectory::space() { return state_->files.space(state_->path); }
void LogDirectory::release() { state_->lock.reset(); }

}  // namespace dohle::storage
