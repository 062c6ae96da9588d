#include <storage/log_directory.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>

#include "directories/checkpoint_ledger.h"
#include "directories/start_reserve.h"
#include "durability/sync_set.h"
#include "files/checkpoint_file.h"
#include "files/clean_marker.h"
#include "files/kafka_guard.h"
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

// Checkpoints of revision 0 may have entries of a deleted log whose name was reused. Returns the partitions whose log
// received its first record, and with it partition.metadata, after `checkpoint` was written, or has none yet.
std::vector<TopicPartition> logs_newer_than_checkpoint(runtime::FileSystem& files, const std::string& checkpoint,
                                                       const OffsetMap& offsets) {
  std::vector<TopicPartition> newer;
  const auto written_ms = files.modified_ms(checkpoint);
  if (!written_ms) return newer;
  const std::string directory = parent_of(checkpoint);
  for (const auto& [partition, offset] : offsets) {
    if (offset == Offset(0)) continue;
    const std::string log_path = runtime::join_path(directory, partition_directory_name(partition));
    const auto created_ms = files.modified_ms(runtime::join_path(log_path, kPartitionMetadataFile));
    if (created_ms ? *created_ms >= *written_ms : files.exists(log_path)) newer.push_back(partition);
  }
  return newer;
}

}  // namespace

LogDirectory::LogDirectory(const std::string& path, runtime::Shards& shards, std::size_t owner_shard)
    : path_(path),
      owner_(shards.at(owner_shard)),
      files_(owner_.files()),
      ledger_(std::make_unique<CheckpointLedger>()),
      start_reserve_(std::make_unique<StartReserve>(files_, path)),
      disk_(path, shards, owner_, [this](const Error& error) {
        failure_ = error;
        for (auto& callback : callbacks_) callback(error);
      }) {}

LogDirectory::~LogDirectory() = default;

// With the reserve's help where the disk is full.
Result<> LogDirectory::write_whatever_happens(std::string_view name, std::string_view content) {
  const std::string file = path_of(name);
  auto written = runtime::write_file_atomically(files_, file, content);
  return disk_.space().release_reserve_for(written) ? runtime::write_file_atomically(files_, file, content) : written;
}

// Removes the entries of a checkpoint of revision 0 that may be stale. True if there were any.
bool LogDirectory::drop_stale_entries(const std::string& file, OffsetMap& offsets) const {
  // A stale cleaner offset cannot be recognized; without one, the cleaner only has more to read.
  if (name_in(file) == kCleanedFile) return !std::exchange(offsets, {}).empty();
  if (clean_) return false;  // a clean shutdown rewrote the file
  const auto stale = logs_newer_than_checkpoint(files_, file, offsets);
  for (const TopicPartition& partition : stale) offsets.erase(partition);
  if (stale.empty()) return false;
  log::warn("storage", "{}: ignoring {} entries that predate the logs of their names, such as {}", file, stale.size(),
            partition_directory_name(stale.front()));
  return true;
}

runtime::Task<Result<>> LogDirectory::lower_checkpoints_on_owner(TopicPartition partition, LogCheckpoint limits) {
  if (!ledger_->lower(partition, limits)) co_return Result<>{};
  DOHLE_MARK("storage.checkpoint_lowered");
  co_return co_await write_checkpoints_on_owner({});
}

// A file that cannot be written does not keep the others from being tried.
runtime::Task<Result<>> LogDirectory::write_checkpoints_on_owner(CollectedOffsets collected) {
  const auto turn = co_await checkpoint_writes_.lock();
  const auto maps = collected.by_file();
  Result<> result;
  for (std::size_t i = 0; i < maps.size(); ++i) {
    auto due = collected.is_due.at(i) ? std::optional(std::move(*maps.at(i))) : std::nullopt;
    const auto offsets = ledger_->begin_write(i, std::move(due), collected.unopened);
    if (!offsets) continue;
    auto written = co_await runtime::run_on(disk_.background(), [this, i, &offsets]() -> Result<> {
      if (disk_.offline()) return fail(Errc::kStorage, fmt::format("log directory {} is offline", path_));
      return write_whatever_happens(kCheckpointFiles.at(i), format_offset_checkpoint(*offsets));
    });
    ledger_->end_write(i, written.has_value());
    if (!written && written.error().code == Errc::kIo) disk_.report_failure(written.error());
    if (!written && result) result = std::move(written);
  }
  co_return result;
}

// Without them a start takes longer: a full disk goes without.
void LogDirectory::write_log_summaries(std::int64_t epoch, const TransactionIndexFiles& written) const {
  if (epoch < 0) return;
  const auto content = format_log_summaries(epoch, summarize_logs(files_, path_, written));
  const auto saved = runtime::write_file_atomically(files_, path_of(kLogSummariesFile), as_text(content));
  if (!saved) log::warn("storage", "{}", saved.error().message);
}

Result<std::unique_ptr<LogDirectory>> LogDirectory::open(const std::string& path, runtime::Shards& shards,
                                                         std::size_t owner_shard) {
  std::unique_ptr<LogDirectory> out(new LogDirectory(path, shards, owner_shard));
  auto& files = out->files_;
  if (!files.exists(path)) {
    auto made = files.create_directories(path);
    if (made) made = files.sync_directory(parent_of(path));
    if (!made) {
      return fail(made.error().code, fmt::format("log directory {} cannot be created: {}", path, made.error().message));
    }
  }
  // From the lock on, sync_all() reports every write error of the file system, and also an earlier one that nobody has
  // received yet. That one must not fail a repaired disk: recovery writes again what it may concern.
  const bool has_crashed = files.exists(out->path_of(kLockFile)) && !files.exists(out->path_of(kCleanMarkerFile));
  if (has_crashed) static_cast<void>(files.sync_all(path));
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
  out->lock_ = std::move(*lock);
  out->disk_.space().adopt_reserve();
  auto meta = read_meta_properties(files, path);
  if (!meta && meta.error().code != Errc::kNotFound) return fail(meta.error());
  if (meta) out->meta_ = std::move(*meta);
  const auto marker = runtime::read_file(files, runtime::join_path(path, kCleanMarkerFile), 1U << 16U);
  out->clean_ = marker.has_value();
  if (marker) out->broker_epoch_ = parse_clean_marker(*marker);
  if (marker && files.exists(runtime::join_path(path, kStoppedIncarnationsFile))) {
    out->incarnations_file_ = kStoppedIncarnationsFile;
  }
  const auto runs = runtime::read_file(files, runtime::join_path(path, out->incarnations_file_), 1U << 16U);
  if (runs) out->incarnations_ = parse_incarnations(*runs).value_or(Incarnations{});
  if (runs && out->incarnations_file_ != kIncarnationsFile &&
      files.exists(runtime::join_path(path, kIncarnationsFile))) {
    log::warn("storage", "Log directory {} has files of two different runs: a backup was copied over it.", path);
    out->incarnations_->has_lost_records = true;
  }
  if (!marker) {
    DOHLE_ASSIGN(out->journal_, JournalContents::read(files, path));
  }
  return out;
}

Result<> LogDirectory::write_meta(const MetaProperties& meta) {
  DOHLE_TRY(write_meta_properties(files_, path_, meta));
  meta_ = meta;
  return {};
}

Uuid LogDirectory::id() const { return meta_ ? meta_->directory_id.value_or(kZeroUuid) : kZeroUuid; }

runtime::Task<void> LogDirectory::write_incarnations(Incarnations incarnations) {
  const std::string text = format_incarnations(incarnations);
  incarnations_ = std::move(incarnations);
  if (offline()) co_return;
  const auto written = co_await runtime::run_on(
      disk_.background(), [this, &text] { return write_whatever_happens(incarnations_file_, text); });
  if (written) co_return;
  log::warn("storage", "{}", written.error().message);
  if (written.error().code == Errc::kIo) disk_.report_failure(written.error());
}

runtime::Task<void> LogDirectory::set_lost_records(bool has_lost_records) {
  Incarnations next = incarnations_.value_or(Incarnations{});
  if (std::exchange(next.has_lost_records, has_lost_records) == has_lost_records) co_return;
  co_await write_incarnations(std::move(next));
}

runtime::Task<void> LogDirectory::begin_journal(std::uint64_t file_bytes) {
  journal_.reset();
  return disk_.commit_log().begin_journal(file_bytes, clean_);
}

runtime::Task<Result<>> LogDirectory::set_kafka_guard(bool is_guarded) {
  const auto done = co_await runtime::run_on(disk_.background(), [this, is_guarded]() -> Result<> {
    if (!meta_) return {};
    DOHLE_ASSIGN(const std::string text, runtime::read_file(files_, path_of(kMetaPropertiesFile)));
    if (has_kafka_guard(text) == is_guarded) return {};
    return write_whatever_happens(kMetaPropertiesFile, is_guarded ? with_kafka_guard(text) : without_kafka_guard(text));
  });
  if (!done && done.error().code == Errc::kIo) disk_.report_failure(done.error());
  co_return done;
}

Result<> LogDirectory::begin_use() {
  const std::string runs = path_of(kIncarnationsFile);
  const std::string stopped = path_of(kStoppedIncarnationsFile);
  if (std::exchange(incarnations_file_, kIncarnationsFile) == kStoppedIncarnationsFile) {
    DOHLE_TRY(files_.rename(stopped, runs));
  } else if (files_.exists(stopped)) {
    DOHLE_TRY(files_.remove_file(stopped));
  }
  auto removed = files_.remove_file(path_of(kCleanMarkerFile));
  if (!removed) return removed.error().code == Errc::kNotFound ? Result<>{} : removed;
  return files_.sync_directory(path_);
}

void LogDirectory::make_room_to_start(std::uint64_t bytes) {
  const auto left = files_.space(path_);
  if (left && left->usable_bytes < std::min(bytes, DiskSpace::max_reserve(*left)) / 4 &&
      disk_.space().release_reserve()) {
    DOHLE_MARK("storage.start_on_the_reserve");
  }
  start_reserve_->give(bytes);
}

void LogDirectory::keep_room_to_start(std::uint64_t bytes) {
  start_reserve_->make(bytes);
  disk_.space().measure();
}

runtime::Task<runtime::Unit> LogDirectory::forget_callbacks() {
  forgotten_ = true;
  callbacks_.clear();
  co_return runtime::Unit{};
}

void LogDirectory::on_offline(std::function<void(const Error&)> callback) {
  if (forgotten_) return;  // asked for before, and carried out after
  if (failure_) callback(*failure_);
  callbacks_.push_back(std::move(callback));
}

Result<DirectoryCheckpoints> LogDirectory::read_checkpoints() {
  DirectoryCheckpoints out;
  const auto maps = out.by_file();
  for (std::size_t i = 0; i < maps.size(); ++i) {
    OffsetMap& offsets = *maps.at(i);
    const std::string file = path_of(kCheckpointFiles.at(i));
    bool may_be_stale = false;
    auto read = read_offset_checkpoint(files_, file, &may_be_stale);
    if (!read && read.error().code != Errc::kMalformed) return fail(read.error());
    if (read) offsets = std::move(*read);
    // Offsets that are missing count as the log's start: more is recovered, nothing is lost.
    if (!read) log::warn("storage", "{}; ignoring the file", read.error().message);
    const bool dropped = read && may_be_stale && drop_stale_entries(file, offsets);
    if (&offsets == &out.recovery_points) out.recovery_points_damaged = !read || dropped;
    ledger_->load(i, offsets, dropped);
  }
  return out;
}

runtime::Task<LogCheckpoint> LogDirectory::initial_checkpoint(TopicPartition partition) {
  return runtime::submit_to(owner_, [this, name = std::move(partition)] { return ledger_->initial(name); });
}

runtime::Task<Result<>> LogDirectory::lower_checkpoints(TopicPartition partition, LogCheckpoint limits) {
  return runtime::submit_to(owner_, [this, name = std::move(partition), limits] {
    return lower_checkpoints_on_owner(name, limits);
  });
}

runtime::Task<Result<>> LogDirectory::raise_log_start(TopicPartition partition, Offset start) {
  return runtime::submit_to(owner_, [this, name = std::move(partition), start] {
    ledger_->raise_log_start(name, start);
    return write_checkpoints_on_owner({});
  });
}

runtime::Task<runtime::Unit> LogDirectory::begin_collecting_offsets() {
  return runtime::submit_to(owner_, [this] {
    ledger_->begin_collecting();
    return runtime::Unit{};
  });
}

LogSummaries LogDirectory::take_log_summaries() {
  if (!clean_ || broker_epoch_ < 0) return {};
  const std::string file = path_of(kLogSummariesFile);
  const auto content = runtime::read_file(files_, file, kMostSummaryBytes);
  if (!content) return {};
  static_cast<void>(files_.remove_file(file));
  auto summaries = parse_log_summaries(as_bytes(*content), broker_epoch_);
  if (summaries) return std::move(*summaries);
  log::info("storage", "{} is not used: {}", file, summaries.error().message);
  return {};
}

runtime::Task<Result<>> LogDirectory::write_checkpoints(CollectedOffsets offsets) {
  return runtime::submit_to(owner_, [this, all = std::move(offsets)]() mutable {
    return write_checkpoints_on_owner(std::move(all));
  });
}

// A full disk may keep it from being written: then the one before it serves.
runtime::Task<Result<>> LogDirectory::write_clock(std::int64_t settled_ms) {
  co_return co_await runtime::run_on(disk_.background(),
                                     [this, settled_ms] { return write_settled_clock(files_, path_, settled_ms); });
}

runtime::Task<void> LogDirectory::sync_everything() {
  const auto synced = co_await runtime::run_on(disk_.background(), [this] { return sync_file_system(files_, path_, disk_.write_buffers()); });
  if (!synced) disk_.report_failure(synced.error());
}

runtime::Task<Result<>> LogDirectory::write_clean_marker(std::int64_t broker_epoch, TransactionIndexFiles written) {
  co_return co_await runtime::run_on(disk_.background(), [this, broker_epoch, &written]() -> Result<> {
    write_log_summaries(broker_epoch, written);
    DOHLE_TRY(write_whatever_happens(kCleanMarkerFile, format_clean_marker(broker_epoch)));
    if (!incarnations_ || incarnations_->has_lost_records) return {};
    static_cast<void>(files_.rename(path_of(incarnations_file_), path_of(kStoppedIncarnationsFile)));
    return {};
  });
}

}  // namespace dohle::storage
