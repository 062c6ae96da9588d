// Log::State: what a Log is made of, and what changes it. A log is opened by LogLoader and read by LogReader.
//
// Its functions are by theme, one file each; what one theme alone uses is private.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <runtime/future.h>
#include <runtime/sync.h>
#include <storage/log.h>

#include "cleaner/clean_plan.h"
#include "durability/delayed_deletes.h"
#include "durability/durable_ends.h"
#include "durability/group_commit.h"
#include "durability/journaled_segments.h"
#include "durability/unsynced_files.h"
#include "log/append.h"
#include "log/follower_cache.h"
#include "log/leader_epoch_cache.h"
#include "log/placement.h"
#include "log/retention.h"
#include "log/spare_segments.h"
#include "log/tail_cache.h"
#include "producers/producer_snapshot_files.h"
#include "producers/producer_state.h"
#include "segment/segments.h"
#include "segment/suspect_segments.h"

namespace dohle::storage {

class CleanedSegment;

class Log::State : public std::enable_shared_from_this<Log::State> {
 public:
  State(LogSetup log_setup, LogServices log_services);

  // log.cc
  [[nodiscard]] Result<> check_online() const;
  [[nodiscard]] Result<> check_free() const;
  [[nodiscard]] Result<> check_turn(const std::function<bool()>& still_wanted, std::string_view done) const;
  // Passes `result` on; an error that is not about the caller's data puts the directory offline.
  template <typename T>
  [[nodiscard]] Result<T> guard(Result<T> result);
  [[nodiscard]] Result<ReadInfo> tell_damage(Result<ReadInfo> read);
  [[nodiscard]] Offset local_log_start() {
    return config.tiering.enabled ? std::max(log_start, segments.first().base()) : log_start;
  }
  void update_config(const LogConfig& next);
  void set_high_watermark(Offset offset);
  [[nodiscard]] Offset last_stable_offset() const;
  [[nodiscard]] SegmentSetup segment_setup(Offset base);
  [[nodiscard]] DurableEnds::Place active_end() { return {segments.active().base(), segments.active().size()}; }
  // As the snapshots and the log tell. `clean`: the log was stopped cleanly at `upto`.
  [[nodiscard]] Result<ProducerState> rebuild_producers(Offset upto, bool clean);

  // log_invariants.cc
  void check_invariants() const;

  // log_append.cc
  [[nodiscard]] AppendResult append_as_leader(Slice records, LeaderEpoch epoch, AppendOptions options);
  [[nodiscard]] runtime::Task<AppendResult> append_as_leader_waiting(
      Slice records, LeaderEpoch epoch, AppendOptions options, std::function<bool()> still_wanted);
  [[nodiscard]] Result<AppendInfo> append_given(Slice records, LeaderEpoch epoch, AppendOrigin origin);

  // log_write.cc
  [[nodiscard]] Result<> roll();
  // Makes a new segment the active one without sealing its predecessor.
  [[nodiscard]] Result<> add_empty_segment(Offset base);
  [[nodiscard]] Result<> write_epochs();
  [[nodiscard]] Result<> write_partition_metadata();

  // log_commit.cc
  [[nodiscard]] runtime::Task<Result<>> commit(Offset up_to);
  void commit_in_background();
  [[nodiscard]] runtime::Task<void> wait_idle();

  // log_close.cc
  [[nodiscard]] bool has_to_close() const;
  [[nodiscard]] runtime::Task<Result<>> close_unsynced();
  void note_recovery_synced();
  // What a full disk kept from the files of sealed segments.
  [[nodiscard]] Result<> write_left_behind();

  // log_retention.cc
  [[nodiscard]] runtime::Task<Result<int>> delete_old_segments_waiting(std::int64_t now_ms);
  // Whether the active segment is older than max_active_age_ms(), has been dirty and idle for too long, or would have
  // expired but for recent appends of expired records.
  [[nodiscard]] Result<bool> is_active_overdue(std::int64_t now_ms, Probe probe);
  enum class Retired : std::uint8_t {
    kDiscarded,
    kExpired,   // by retention, so that all later segments have higher offsets
    kReplaced,  // by a segment with the same base offset, which keeps the producer snapshot
  };
  [[nodiscard]] Result<> retire_segment(Offset base, Retired reason = Retired::kDiscarded);
  void advance_log_start(Offset offset);

  // log_reuse.cc
  void review_spares();

  // tiered_log.cc; with the door held.
  [[nodiscard]] runtime::Task<Result<>> save_local_start(Offset start);

  // log_clean.cc
  // `despite_journal`: what could be cleaned if the journal held nothing.
  [[nodiscard]] runtime::Task<Result<CleaningPlan>> plan_cleaning(std::int64_t now_ms, bool despite_journal = false);
  // The journal has no entries of the segments below it.
  [[nodiscard]] Offset first_in_journal() const;
  [[nodiscard]] runtime::Task<Result<CleaningReport>> clean(CleaningLimits limits, std::int64_t now_ms,
                                                            runtime::StopSource& stop);

  // log_checkpoints.cc
  [[nodiscard]] runtime::Task<Result<>> lower_checkpoints();
  [[nodiscard]] runtime::Task<Result<>> store_log_start();

  // log_erasure.cc
  [[nodiscard]] runtime::Task<Result<>> erase_deleted_records(std::int64_t delay_ms, runtime::StopSource& stop);

  // log_file_check.cc
  struct SegmentLayout {
    std::size_t count = 1;
    std::uint64_t closed_bytes = 0;
    Offset durable_end{0};  // of the closed segments
    friend bool operator==(const SegmentLayout&, const SegmentLayout&) = default;
  };
  [[nodiscard]] SegmentLayout segment_layout();
  [[nodiscard]] runtime::Task<Result<>> check_files(std::function<bool()> is_current);

  // log_cut.cc
  [[nodiscard]] runtime::Task<Result<bool>> truncate_to_waiting(Offset offset, std::function<bool()> still_wanted);

  LogSetup setup;
  // With the truncations so far: a sync that one overtook proves nothing.
  std::shared_ptr<JournaledLog> journaled_log;
  std::int64_t made_ms;  // when the object was, on its shard: a settled clock is not for other threads
  LogServices services;
  LogConfig config;
  std::string path;
  std::optional<TopicId> topic_id;
  ProducerSnapshotFiles snapshots;
  DelayedDeletes deletes;
  std::unique_ptr<SpareSegments> spares;  // null until the log has filled a segment
  OpenFiles* pool;              // of the shard, once loaded
  std::int64_t roll_jitter_ms;  // of the next segment

  // What each append and each idle fetch looks at: side by side.
  Segments segments;
  LeaderEpochCache epochs;
  bool metadata_written = false;
  bool touched = false;           // since it was loaded: a clean stop has work to do
  bool may_have_aborted = false;  // transactions: some segment has an index of them
  bool end_is_unread = false;     // a clean stop vouches for it; whoever changes it looks first
  bool abandoned = false;         // the Log is going
  ProducerState producers;
  Offset log_start{0};
  Offset log_end{0};
  Offset high_watermark{0};
  TailCache tail;
  BatchPlaces batches;  // of the append under way
  std::uint64_t size_bytes = 0;
  DurableEnds durable;
  Offset cleaned_end{0};
  std::optional<std::int64_t> tombstones_kept_ms;  // see CleaningInput; unknown after a load
  std::optional<Offset> unverified_gap;
  JournaledSegments journaled_segments;
  // The last commit needed only the journal, and the log was not truncated since. Recovery trusts a valid batch in the
  // file, so later records must not reach the journal before a truncation has reached the file.
  bool commits_may_overlap = false;
  // What was appended last, for the commit that is to come.
  struct Uncommitted {
    DurableEnds::Place at;
    Slice bytes;
  };
  Uncommitted uncommitted;
  // Of the active segment; reset when that changes, or the producers do other than by an append. Null in most logs.
  std::unique_ptr<FollowerCache> follower_cache;

  // Held by whoever changes files in more than one step. While a write runs elsewhere its append holds it: others wait,
  // and readers see the log as it was before.
  runtime::Mutex door;
  // Held while the cleaner works on files by their paths, which a later log of this name would reuse.
  runtime::Mutex cleaner_step;
  // Held while the log start offset is stored under the log's name, for the same reason. Null until it first is.
  std::unique_ptr<runtime::Mutex> storing_log_start;
  std::optional<Offset> stored_log_start;  // while it is behind log_start

  GroupCommit group;
  UnsyncedFiles unsynced;
  std::set<Offset> left_behind;  // sealed segments whose indexes wait for space
  std::uint64_t looks = 0;       // at whether records are in the page cache
  std::string told_damage;
  SuspectSegments suspects;
  SegmentLayout listed_layout;    // at the last check_files()
  bool has_lost_records = false;  // see Log
  bool is_doubtful = false;       // see Log
  LeaderEpoch unclean_epoch = kNoLeaderEpoch;  // see Log::note_unclean_election()
  Offset tiered_end{0};           // see TieredLog
  Offset saved_local_start{0};    // in .dohle-local-start
  runtime::Mutex rewriting;  // held by the cleaner or a repair: they use the same temporary files
  std::vector<Offset> damaged_files;  // the offsets in their names
  struct Erasure {
    Offset erased_end{0};        // no record below it is left
    Offset segment = kNoOffset;  // the first one, while it has deleted records
    std::int64_t since_ms = 0;   // monotonic
  };
  Erasure erasure;

  // log.cc: makes the segments suspect in which a start skipped damage.
  void collect_damage();

 private:
  friend class Log;
  friend class LogRepair;
  friend class TieredLog;

  // log.cc
  [[nodiscard]] std::int64_t draw_roll_jitter();
  [[nodiscard]] Result<> read_end_once();

  // log_file_check.cc
  [[nodiscard]] std::vector<ExpectedFile> expected_files(bool with_descriptors);
  [[nodiscard]] std::vector<runtime::DirectoryEntry> segment_list();
  [[nodiscard]] runtime::Task<Result<>> restore_files(std::function<bool()> is_current);

  // log_append.cc
  [[nodiscard]] Result<> check_given(Append& append) const;
  [[nodiscard]] Result<> check_append(Append& append) const;
  [[nodiscard]] Result<AppendInfo> write(const Append& append);
  [[nodiscard]] runtime::Task<Result<AppendInfo>> write_in_turn(const Append& append);
  [[nodiscard]] bool may_use_reserve(const Result<>& placed) const;
  [[nodiscard]] bool may_block(std::size_t bytes);
  [[nodiscard]] Result<> place(const Append& append);
  [[nodiscard]] runtime::Task<Result<>> place_in_turn(const Append& append);
  [[nodiscard]] Result<Placement> prepare_placement(const Append& append, Probe probe);
  void finish_placement(Placement& placement);
  void note_epochs();
  void release_follower_pages();
  [[nodiscard]] Result<> finish_append(const Append& append);

  // log_write.cc
  [[nodiscard]] Result<std::unique_ptr<Roll>> prepare_roll(Offset expected_next, Probe probe);
  void finish_roll(Roll& roll);
  [[nodiscard]] runtime::Task<Result<>> write_epochs_in_turn();
  void finish_epochs(const WholeFile& checkpoint);
  [[nodiscard]] std::optional<WholeFile> prepare_partition_metadata() const;
  void finish_partition_metadata(const WholeFile& metadata);
  [[nodiscard]] runtime::Task<Result<>> fit_file_in_turn();

  // log_reuse.cc
  [[nodiscard]] bool may_reuse_files() const;
  // For a roll of a full segment.
  void plan_reuse(Roll& roll);
  // `paths` are the renamed files of an expired segment. Removes the one that is kept.
  void keep_as_spare(Segment& segment, std::vector<std::string>& paths);
  void delete_spares(const SpareSegments::Spares& unwanted);
  // Deletes the spares, and keeps none of the present segments as one, because an
  // operator who lowers the retention wants the space.
  void give_up_reuse();

  // log_commit.cc
  struct TakenCommit {
    CommitSet set;
    std::optional<CommitRun> run;
    DurableEnds::Extent extent;
  };
  [[nodiscard]] static runtime::Task<void> run_syncs(std::shared_ptr<State> self);
  [[nodiscard]] runtime::Future<Result<>> wait_for_sync(Offset up_to, GroupCommit::From from);
  [[nodiscard]] std::uint64_t untaken_bytes();
  [[nodiscard]] bool may_commit_beside(std::size_t running);
  [[nodiscard]] Result<TakenCommit> take_commit();
  void note_durable(const DurableEnds::Extent& extent, JournalGeneration in);

  // log_close.cc
  [[nodiscard]] Result<> write_last();
  [[nodiscard]] runtime::Task<Result<>> close_files();
  std::optional<DurableEnds::Extent> closing_;  // written by close_unsynced()

  // log_retention.cc
  [[nodiscard]] Result<std::vector<LocalSegment>> describe_segments(Probe probe);
  [[nodiscard]] RetentionPlan plan_deletion(const std::vector<LocalSegment>& facts, std::int64_t now_ms) const;
  [[nodiscard]] Result<int> delete_by_plan(const std::vector<LocalSegment>& facts, const RetentionPlan& plan);

  // log_clean.cc
  [[nodiscard]] Result<std::vector<CleanableSegment>> describe_cleanable(Probe probe);
  [[nodiscard]] runtime::Task<Result<bool>> run_cleaner_step(std::function<Result<bool>()> step);
  [[nodiscard]] runtime::Task<void> discard_cleaned(CleanedSegment& cleaned);
  [[nodiscard]] runtime::Task<Result<bool>> take_in_cleaned(CleanedSegment& cleaned,
                                                            const std::vector<CleanableSegment>& from,
                                                            std::uint64_t cuts);
  [[nodiscard]] Result<> replace_segments(CleanedSegment& cleaned, const std::vector<CleanableSegment>& from);

  // log_erasure.cc
  void remove_damaged_files();
  [[nodiscard]] bool is_erasure_due(std::int64_t delay_ms);
  [[nodiscard]] runtime::Task<Result<>> roll_for_erasure();
  [[nodiscard]] runtime::Task<Result<bool>> rewrite_first_segment(runtime::StopSource& stop);

  // log_cut.cc; with the door held, or where nobody can hold it.
  // `replayed`: the producers' state at `offset`; without it they are rebuilt on the shard.
  [[nodiscard]] Result<bool> cut_to(Offset offset, std::optional<ProducerState> replayed);
  [[nodiscard]] Result<> start_anew_at(Offset offset, std::optional<Offset> new_start);
  [[nodiscard]] Result<> cut_producers(Offset end, std::optional<ProducerState> replayed);
  [[nodiscard]] runtime::Task<Result<ProducerState>> replay_producers(Offset end);
};

template <typename T>
Result<T> Log::State::guard(Result<T> result) {
  if (result) return result;
  if (result.error().code != Errc::kIo && result.error().code != Errc::kPermissionDenied) return result;
  services.disk.report_failure(result.error());
  return fail(Errc::kStorage, result.error().message);
}

}  // namespace dohle::storage
