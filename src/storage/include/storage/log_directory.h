// LogDirectory: one entry of log.dirs. It belongs to its owner shard: lock, meta.properties, checkpoints, clean marker,
// the threads that sync and read, the offline state. Once offline it stays so.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <base/uuid.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <storage/checkpoints.h>
#include <storage/disk.h>
#include <storage/incarnations.h>
#include <storage/meta_properties.h>

namespace dohle::storage {

class CheckpointLedger;
class StartReserve;

class LogDirectory final : public CheckpointStore {
 public:
  // Creates the directory when absent, takes its lock, reads and removes the clean marker. Blocks; on the owner shard.
  // kLocked, kPermissionDenied, kMalformed: one sentence that names the file.
  [[nodiscard]] static Result<std::unique_ptr<LogDirectory>> open(const std::string& path, runtime::Shards& shards,
                                                                  std::size_t owner_shard);
  ~LogDirectory() override;

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::size_t owner_shard() const { return owner_.id(); }
  [[nodiscard]] const std::optional<MetaProperties>& meta() const { return meta_; }
  [[nodiscard]] Result<> write_meta(const MetaProperties& meta);
  [[nodiscard]] Uuid id() const;  // directory.id; zero when none

  [[nodiscard]] bool had_clean_shutdown() const { return clean_; }
  // The broker epoch in the clean marker: -1 when there was none or it was of an old release.
  [[nodiscard]] std::int64_t previous_broker_epoch() const { return broker_epoch_; }

  // Its .dohle-incarnations; nothing without one, and empty if that is damaged. These three are for a start, on shard 0.
  [[nodiscard]] const std::optional<Incarnations>& incarnations() const { return incarnations_; }
  // A failure is logged: the next start then takes the directory for an earlier copy, which is safe.
  [[nodiscard]] runtime::Task<void> write_incarnations(Incarnations incarnations);
  // Writes Incarnations::has_lost_records if it changes.
  [[nodiscard]] runtime::Task<void> set_lost_records(bool has_lost_records);

  // What the journal knows after an unclean stop; null otherwise, and once it begins anew.
  [[nodiscard]] std::shared_ptr<const JournalContents> journal() const { return journal_; }
  // Once all logs are durable in their own files, before any is used: what the journal knows is forgotten, and commits
  // may go to it. `file_bytes`: of each of its two files; 0: there is none.
  [[nodiscard]] runtime::Task<void> begin_journal(std::uint64_t file_bytes);

  // Adds or removes the line in meta.properties that keeps Apache Kafka out (files/kafka_guard.h), durably.
  [[nodiscard]] runtime::Task<Result<>> set_kafka_guard(bool is_guarded);

  // Removes the clean marker: from here on a crash means recovery. Blocks.
  [[nodiscard]] Result<> begin_use();
  // Before anything is opened: a start on a full disk writes too, and takes the reserve for it.
  void make_room_to_start(std::uint64_t bytes);
  // Off the shards, now and then: a little that no other use of the disk gets, for the next start on a full one.
  void keep_room_to_start(std::uint64_t bytes);
  // From any shard.
  [[nodiscard]] DirectoryCounts counts() const { return disk_.counts(); }

  // Usable from every shard.
  [[nodiscard]] Disk& disk() { return disk_; }

  // cordoned.log.dirs: new logs go to other directories if possible. From any shard.
  void set_cordoned(bool is_cordoned) { is_cordoned_ = is_cordoned; }
  [[nodiscard]] bool is_cordoned() const { return is_cordoned_; }

  [[nodiscard]] bool offline() const { return disk_.offline(); }
  // Every callback is called on the owner shard, once, when the directory fails.
  void on_offline(std::function<void(const Error&)> callback);
  // On the owner shard: nobody is told any more.
  [[nodiscard]] runtime::Task<runtime::Unit> forget_callbacks();

  // Once, at startup. Blocks.
  [[nodiscard]] Result<DirectoryCheckpoints> read_checkpoints();
  // From any shard, for a log that is opened later: what read_checkpoints() found, unless it was lowered since.
  [[nodiscard]] runtime::Task<LogCheckpoint> initial_checkpoint(TopicPartition partition);
  // From any shard. Completes once the partition's entries on disk do not exceed `limits`, which are all zero for a log
  // that is about to be created. Concurrent calls share writes. After an error write_checkpoints() tries again.
  [[nodiscard]] runtime::Task<Result<>> lower_checkpoints(TopicPartition partition, LogCheckpoint limits) override;
  [[nodiscard]] runtime::Task<Result<>> raise_log_start(TopicPartition partition, Offset start) override;
  // From any shard, before offsets are collected for write_checkpoints(): they then cannot undo a lower_checkpoints().
  [[nodiscard]] runtime::Task<runtime::Unit> begin_collecting_offsets();
  // Of the logs that a clean stop left; none without, and none the second time.
  [[nodiscard]] LogSummaries take_log_summaries();
  // From any shard; each file that changes is replaced atomically, off the shards.
  [[nodiscard]] runtime::Task<Result<>> write_checkpoints(CollectedOffsets offsets);
  // The wall clock as retention believes it; see settled_clock_file.h.
  [[nodiscard]] runtime::Task<Result<>> write_clock(std::int64_t settled_ms);
  // Everything that was written to it so far is durable afterwards, or it is offline.
  [[nodiscard]] runtime::Task<void> sync_everything();
  // Its logs are closed. What they are like is written down too, so that the next start need not look into each.
  [[nodiscard]] runtime::Task<Result<>> write_clean_marker(std::int64_t broker_epoch, TransactionIndexFiles written = {});
  [[nodiscard]] Result<runtime::SpaceInfo> space() { return files_.space(path_); }
  // Gives the lock back. Nothing may be in flight.
  void release() { lock_.reset(); }

 private:
  LogDirectory(const std::string& path, runtime::Shards& shards, std::size_t owner_shard);
  [[nodiscard]] std::string path_of(std::string_view name) const { return runtime::join_path(path_, name); }
  [[nodiscard]] Result<> write_whatever_happens(std::string_view name, std::string_view content);
  [[nodiscard]] bool drop_stale_entries(const std::string& file, OffsetMap& offsets) const;
  [[nodiscard]] runtime::Task<Result<>> lower_checkpoints_on_owner(TopicPartition partition, LogCheckpoint limits);
  [[nodiscard]] runtime::Task<Result<>> write_checkpoints_on_owner(CollectedOffsets collected);
  void write_log_summaries(std::int64_t epoch, const TransactionIndexFiles& written) const;

  std::string path_;
  runtime::Shard& owner_;
  runtime::FileSystem& files_;
  std::unique_ptr<CheckpointLedger> ledger_;
  runtime::Mutex checkpoint_writes_;
  std::unique_ptr<StartReserve> start_reserve_;  // outlives the threads of disk_, which use it
  Disk disk_;
  std::unique_ptr<runtime::FileLock> lock_;
  std::optional<MetaProperties> meta_;
  std::optional<Incarnations> incarnations_;
  std::string_view incarnations_file_ = kIncarnationsFile;
  bool clean_ = false;
  std::atomic<bool> is_cordoned_ = false;
  std::shared_ptr<const JournalContents> journal_;
  std::int64_t broker_epoch_ = -1;
  std::optional<Error> failure_;
  std::vector<std::function<void(const Error&)>> callbacks_;
  bool forgotten_ = false;
};

}  // namespace dohle::storage
