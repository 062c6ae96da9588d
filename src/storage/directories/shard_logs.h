// ShardLogsImpl: the logs of one shard, what they share, and their periodic work.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <records/codec.h>
#include <runtime/settled_clock.h>
#include <runtime/sync.h>
#include <storage/cleaner_status.h>
#include <storage/log_manager.h>

#include "directories/node_lock.h"
#include "directories/partition_names.h"
#include "files/log_files.h"
#include "files/truncated_files.h"
#include "log/tail_cache.h"
#include "segment/open_files.h"

namespace dohle::storage {

// A directory as all shards see it.
struct DirectorySlot {
  LogDirectory* directory = nullptr;
  std::atomic<std::size_t> logs{0};
  std::atomic<std::size_t> unopened{0};      // logs that have had no room to be opened so far
  std::atomic<bool> has_lost_records{false};  // found by the load
  std::atomic<bool> closed_unsynced{false};  // some logs were, at a clean stop
  bool recovery_points_damaged = false;      // set before any log is opened
  std::shared_ptr<TruncatedFiles> truncated;  // shared with work on the background thread
  std::atomic<std::uint64_t> scanned_bytes{0};
  // Replicated logs without a topic id, which get_or_create() opens. Set before any log is opened.
  std::set<TopicPartition> unidentified_replicas;
  TransactionIndexFiles transaction_indexes;  // at a clean stop; the shards add theirs one after another
};
using DirectorySlots = std::vector<std::unique_ptr<DirectorySlot>>;

class ShardLogsImpl final : public ShardLogs {
 public:
  // Everything outlives it.
  ShardLogsImpl(runtime::Shards& shards, std::size_t id, const LogManagerConfig& config, DirectorySlots& directories,
                PartitionNames& names, BackgroundLocks& locks);

  [[nodiscard]] Log* find(const TopicPartition& partition) override;
  [[nodiscard]] runtime::Task<Result<Log*>> get_or_create(TopicPartition partition, TopicId topic_id, LogConfig config,
                                                          std::optional<Uuid> directory, Offset known_at) override;
  [[nodiscard]] runtime::Task<Result<>> remove(TopicPartition partition) override;
  [[nodiscard]] std::vector<Log*> all() override;
  [[nodiscard]] LogDirectory* directory_of(const TopicPartition& partition) override;
  [[nodiscard]] std::optional<CleanerStatus> cleaner_status();  // shard_cleaner.cc
  [[nodiscard]] runtime::SettledClock& settled_clock() override { return settled_clock_; }
  [[nodiscard]] Result<std::unique_ptr<Log>> open_unmanaged(LogDirectory& directory, LogSetup setup) override;
  void set_replication_check(ReplicationCheck check) override { replication_check_ = std::move(check); }
  void set_cleaned_end_query(CleanedEndQuery query) override { cleaned_end_query_ = std::move(query); }
  void set_cleaner_config(const CleanerConfig& config) override;  // shard_cleaner.cc

  // shard_strays.cc
  // Renames the partition's directory, which no open log uses; returns the new path.
  [[nodiscard]] Result<std::string> rename_to_stray(const LogDirectory& directory, const TopicPartition& partition);
  // Removes it log.stray.retention.ms after the first such call, restarts included.
  void schedule_stray_removal(LogDirectory& directory, std::string path);
  // Whether an earlier run has called that.
  [[nodiscard]] bool is_stray_removal_scheduled(const std::string& path);

  // shard_moves.cc
  [[nodiscard]] runtime::Task<Result<Log*>> begin_move(TopicPartition partition, Uuid directory) override;
  [[nodiscard]] runtime::Task<void> cancel_move(TopicPartition partition) override;
  [[nodiscard]] runtime::Task<Result<Log*>> finish_move(TopicPartition partition) override;
  [[nodiscard]] runtime::Task<void> drop_replaced(TopicPartition partition) override;

  // Opens a log found on disk.
  [[nodiscard]] Result<> load(DirectorySlot& slot, LogSetup setup);
  // Opens several on the directory's write thread.
  [[nodiscard]] runtime::Task<std::vector<Result<>>> load_waiting(DirectorySlot& slot, std::vector<LogSetup> setups);
  // There was no room for it; its checkpoints stay.
  void open_later(DirectorySlot& slot, const TopicPartition& partition, bool is_replicated);
  // After the sync that LogSetup::synced_together promises.
  [[nodiscard]] runtime::Task<runtime::Unit> note_recovery_synced();
  // Of the loaded logs that need it. The directories remember what could not be written.
  [[nodiscard]] runtime::Task<runtime::Unit> lower_checkpoints();
  void add(DirectorySlot& slot, std::unique_ptr<Log> log);
  // Removes the directory `after_ms` from now.
  void remove_later(LogDirectory& directory, std::string path, std::int64_t after_ms);
  // Starts the periodic work.
  void start();
  // A clean stop: everything is written, and synced unless the directory is marked `closed_unsynced`.
  [[nodiscard]] runtime::Task<Result<>> close_logs();
  // Then, with those directories synced or offline: what the checkpoints are to say, and no logs any more.
  [[nodiscard]] runtime::Task<runtime::Unit> drop_logs();
  // By index of the directory. It yields, so the offsets of different logs are from different moments.
  [[nodiscard]] runtime::Task<std::vector<CollectedOffsets>> offsets();
  [[nodiscard]] std::vector<std::vector<DirectoryDescription::Replica>> describe();
  [[nodiscard]] runtime::Shard& shard() { return shard_; }

 private:
  struct Managed {
    std::unique_ptr<Log> log;
    DirectorySlot* slot = nullptr;
    std::int64_t flushed_ms = 0;  // monotonic, when all was last flushed
    Offset seen_end{0};           // at the last look
    bool has_grown = false;       // before that
  };
  struct DueDirectory {
    LogDirectory* directory;
    std::string path;
  };
  [[nodiscard]] LogServices services(LogDirectory& directory);
  [[nodiscard]] Result<> take_in(DirectorySlot& slot, Log::Opened opened);
  [[nodiscard]] CommitOutbox& outbox_to(CommitLog& log);
  [[nodiscard]] runtime::Task<Result<Log*>> create(TopicPartition partition, TopicId topic_id, LogConfig config,
                                                   std::optional<Uuid> directory);
  // Makes the partition's directory stray if it belongs to another topic id. True if it did.
  [[nodiscard]] Result<bool> set_aside_other_topic(LogDirectory& directory, const TopicPartition& partition,
                                                   TopicId topic_id);
  // Before a new log of that name appears in `directory`: its checkpoints may have entries of an earlier one.
  [[nodiscard]] static runtime::Task<Result<>> erase_checkpoints(LogDirectory* directory, TopicPartition partition);
  [[nodiscard]] runtime::Task<Log::Opened> open_in(DirectorySlot* slot, LogSetup setup);
  // On the directory's write thread.
  [[nodiscard]] runtime::Task<Log::Opened> open_log(LogDirectory& directory, LogSetup setup);
  [[nodiscard]] runtime::Task<Result<>> retire(TopicPartition partition);
  [[nodiscard]] Result<DirectorySlot*> choose(const TopicPartition& partition, const std::optional<Uuid>& id);
  [[nodiscard]] static runtime::Task<void> housekeeping(ShardLogsImpl* self);
  [[nodiscard]] runtime::Task<void> tick();
  void rest(Managed& managed);
  void flush_due(Managed& managed, std::int64_t now_ms);
  // Awaits `work`, which a clean stop waits for too, and logs its failure.
  [[nodiscard]] runtime::Task<void> run_logged(const char* action, TopicPartition partition,
                                               runtime::Task<Result<>> work);
  [[nodiscard]] static runtime::Task<void> run_retention(ShardLogsImpl* self, std::int64_t wall_ms);
  [[nodiscard]] static runtime::Task<void> run_erasure(ShardLogsImpl* self);
  // shard_file_checks.cc
  void start_file_checks(std::int64_t now_ms);
  [[nodiscard]] static runtime::Task<void> check_files(ShardLogsImpl* self, std::vector<TopicPartition> due);
  // shard_cleaner.cc
  [[nodiscard]] static runtime::Task<void> keep_clean(ShardLogsImpl* self);
  [[nodiscard]] static runtime::Task<std::optional<TopicPartition>> find_dirtiest(ShardLogsImpl* self);
  [[nodiscard]] static runtime::Task<std::int64_t> delay_of(ShardLogsImpl* self, TopicPartition partition);
  [[nodiscard]] static runtime::Task<bool> clean(ShardLogsImpl* self, TopicPartition partition);
  // shard_scanner.cc
  [[nodiscard]] static runtime::Task<void> keep_scanning(ShardLogsImpl* self);
  [[nodiscard]] static runtime::Task<void> scan(ShardLogsImpl* self, TopicPartition partition);

  void remove_due_directories(std::int64_t now_ms);
  void choose_closed_unsynced();
  [[nodiscard]] std::size_t index_of(const DirectorySlot* slot) const;
  // Paths of the log that was and of its copy, before and after.
  struct MovedNames {
    std::string old;
    std::string away;
    std::string copy;
    std::string fresh;
  };
  [[nodiscard]] std::string name_for(const LogDirectory& directory, const TopicPartition& partition,
                                     DirectoryKind kind);
  [[nodiscard]] runtime::Task<Result<>> exchange_names(const MovedNames& names, LogDirectory& from, LogDirectory& to);
  void restore_names(const MovedNames& names, LogDirectory& from);
  [[nodiscard]] runtime::Task<void> end_moves();

  runtime::Shard& shard_;
  const LogManagerConfig& config_;
  CleanerConfig cleaner_config_;
  runtime::StopSource* cleaner_pause_ = nullptr;  // while the cleaner backs off
  DirectorySlots& directories_;
  PartitionNames& names_;
  BackgroundLocks& locks_;
  TailCachePool tail_cache_;
  OpenFiles open_files_;
  records::Decompressor decompressor_;
  std::vector<std::unique_ptr<CommitOutbox>> outboxes_;  // one for each directory that has logs of this shard
  runtime::SettledClock settled_clock_;
  std::map<TopicPartition, Managed> logs_;
  std::map<TopicPartition, std::size_t> unopened_;  // by its directory
  std::set<TopicPartition> unopened_replicas_;      // those of them that have other replicas
  std::map<TopicPartition, Managed> copies_;        // in other directories; without a log while it is being made
  std::map<TopicPartition, std::unique_ptr<Log>> replaced_;
  ReplicationCheck replication_check_;
  CleanedEndQuery cleaned_end_query_;
  std::multimap<std::int64_t, DueDirectory> due_directories_;
  std::optional<std::vector<CollectedOffsets>> stopped_offsets_;  // after drop_logs()
  std::optional<CleanerStatus> cleaner_status_;               // while it is on
  runtime::MonotonicTime cleaner_looked_;
  bool is_cleaner_queued_ = false;  // behind another shard's
  std::map<TopicPartition, std::uint64_t> uncleanable_;  // with their dirty bytes
  std::vector<Disk*> wanted_checkpoints_;                // by the last search for the dirtiest log
  std::set<TopicPartition> not_cleaned_;                 // what failed is tried again in the next round
  std::int64_t last_retention_ms_ = 0;
  bool retention_running_ = false;
  bool erasure_running_ = false;
  bool file_checks_running_ = false;
  std::int64_t file_round_ms_ = 0;              // when the last round over all logs began
  std::optional<TopicPartition> file_round_at_;  // the last log that it checked, while it lasts
  std::int64_t last_expiry_ms_ = 0;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::storage
