// LogManager::State: belongs to shard 0. Loading is in log_manager_load.cc.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <runtime/sync.h>
#include <storage/log_manager.h>

#include "directories/partition_names.h"
#include "directories/shard_logs.h"
#include "files/log_summaries.h"

namespace dohle::storage {

class LogManager::State {
 public:
  State(runtime::Shards& all_shards, LogManagerConfig manager_config);

  struct Due {
    bool recovery_points = false;
    bool log_starts = false;
    bool at_stop = false;
  };
  // A partition directory found on disk.
  struct Found {
    std::string path;
    TopicPartition partition;
    DirectorySlot* slot = nullptr;
    std::size_t directory = 0;  // index of the slot
    LogCheckpoint checkpoint;
    const LogSummary* written_down = nullptr;  // by the last clean stop; `summary` when nothing has changed since
    std::optional<TopicId> topic_id;
    std::uint64_t bytes_to_recover = 0;
    std::optional<std::vector<runtime::DirectoryEntry>> entries;  // where they had to be looked at
    std::shared_ptr<const LogSummary> summary;                    // where nothing has changed since a clean stop
  };
  using FoundList = std::vector<std::unique_ptr<Found>>;
  struct Scanned {
    FoundList found;                                             // sorted by partition
    std::vector<std::pair<LogDirectory*, std::string>> deleted;  // whose files were still there
    FoundList copies;                                            // for another directory than the log's, unfinished
  };
  // Counted by all shards, read by shard 0.
  struct Progress {
    std::atomic<std::size_t> partitions_done{0};
    std::atomic<std::uint64_t> bytes_recovered{0};
    std::size_t partitions_total = 0;
    std::uint64_t bytes_to_recover = 0;
    std::int64_t began_ms = 0;
    std::int64_t reported_ms = 0;
  };

  [[nodiscard]] static runtime::Task<Result<>> scan(State* self);
  [[nodiscard]] static runtime::Task<Result<>> load(State* self, LoadOptions options);
  [[nodiscard]] static runtime::Task<Result<>> checkpoint(State* self, Due due);
  [[nodiscard]] static runtime::Task<void> checkpoint_loop(State* self);
  [[nodiscard]] static runtime::Task<void> upkeep_loop(State* self);
  void restore_reserves();
  void sweep_truncated_files();
  // Writes down what shard 0 believes the wall clock says.
  [[nodiscard]] static runtime::Task<Result<>> keep_clock(State* self);
  [[nodiscard]] static runtime::Task<Result<>> shutdown(State* self, std::optional<std::int64_t> broker_epoch);
  [[nodiscard]] static runtime::Task<Result<>> mark_stopped(State* self, LogDirectory* directory,
                                                            std::optional<std::int64_t> broker_epoch);
  [[nodiscard]] static runtime::Task<std::vector<CollectedOffsets>> gather(State* self);

  runtime::Shards& shards;
  LogManagerConfig config;
  std::vector<std::unique_ptr<LogDirectory>> directories;  // all, the metadata log's too
  std::size_t metadata_index = 0;
  std::optional<std::int64_t> settled_ms;  // the wall clock that was believed before this process began
  DirectorySlots slots;                    // those of log.dirs
  PartitionNames names;                    // of all logs on all shards
  BackgroundLocks locks;
  std::vector<std::unique_ptr<ShardLogsImpl>> shard_logs;
  std::vector<OffsetMap> flushed_before;          // by slot, flushed ends when recovery points were last due
  std::vector<DirectoryCheckpoints> checkpoints;  // by slot, as found; empty once the logs are loaded
  std::vector<std::shared_ptr<const LogSummaries>> summaries;  // by slot, as found; null once the logs are loaded
  std::vector<std::string> failed;                             // directories that did not open
  std::optional<Scanned> scanned;                              // by scan(), until load() takes it
  std::vector<std::pair<LogDirectory*, std::string>> strays;   // until the logs are loaded
  std::map<TopicPartition, Uuid> unfinished_moves;
  std::set<TopicId> deleted_topics;  // until the next sweep of truncated files, which follows the load
  bool lost_records = false;  // since the clean stop; set by scan()
  bool loaded = false;
  runtime::StopSource stop;
  runtime::Gate gate;

 private:
  [[nodiscard]] Result<Scanned> scan_directories();
  [[nodiscard]] Result<> scan_directory(std::size_t index, Scanned& into);
  void add_checkpoints(std::size_t index, const FoundList& found) const;
  void find_missing_logs(std::size_t index, const FoundList& found);
  void find_lost_replicas(const Scanned& all, const LoadOptions& options);
  void compare_with_summary(Found& found);
  [[nodiscard]] static runtime::Task<Result<FoundList>> identify(State* self, FoundList found);
  [[nodiscard]] Result<FoundList> identify_part(FoundList part) const;
  [[nodiscard]] bool is_known(Found& found) const;
  [[nodiscard]] Result<> settle_moves(Scanned& all);
  void restore_topic_ids(const FoundList& found, const LoadOptions& options);
  [[nodiscard]] Result<> set_aside(const Found& log);
  [[nodiscard]] bool is_of_unknown_topic(const std::string& stray, const LoadOptions& options) const;
  void settle_strays(const LoadOptions& options);
  [[nodiscard]] Result<> drop_unassigned_copies(FoundList& found, const LoadOptions& options);
  [[nodiscard]] Result<FoundList> drop_strays(FoundList found, const LoadOptions& options);
  [[nodiscard]] static runtime::Task<Result<>> report_until(State* self, const LoadOptions* options, Progress* progress,
                                                            runtime::StopSource* loaded);
  class Loading;
  [[nodiscard]] static runtime::Task<Result<>> load_on(State* self, ShardLogsImpl* logs, FoundList part,
                                                       const LoadOptions* options, Progress* progress);
  [[nodiscard]] LogSetup setup_for(Found& found, const LogConfig& log_config, const LoadOptions& options,
                                   Progress* progress);
  [[nodiscard]] static runtime::Task<void> sync_recovered(State* self);
  [[nodiscard]] static runtime::Task<void> begin_journals(State* self);
  [[nodiscard]] static runtime::Task<void> repair_checkpoints(State* self);
  void report(Progress& progress, const LoadOptions& options, bool last);
};

}  // namespace dohle::storage
