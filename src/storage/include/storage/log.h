// Log: one replica's log in Kafka's files. It belongs to one shard and is used from there only.
//
// Offsets: log_start <= high_watermark <= log_end, and flushed_end <= log_end. The caller (a partition, raft) decides
// the high watermark. Appends are written to the page cache inline, on the directory's write thread if they may block;
// commit() waits for the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/buffer.h>
#include <base/ids.h>
#include <base/result.h>
#include <runtime/fragment.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <storage/checkpoints.h>
#include <storage/commit_journal.h>
#include <storage/damage.h>
#include <storage/log_config.h>
#include <storage/log_services.h>
#include <storage/log_types.h>

namespace dohle::storage {

struct LogSetup {
  std::string path;  // <log dir>/<topic>-<partition>; created when absent
  TopicPartition partition;
  std::optional<TopicId> topic_id;  // written to partition.metadata before the first byte of data
  bool topic_id_was_read = false;   // there, just now
  std::optional<std::vector<runtime::DirectoryEntry>> entries;  // of `path`, if somebody has just listed them
  std::shared_ptr<const LogSummary> summary;  // what a clean stop left there, and is there still: not read again
  bool synced_together = false;  // whoever opens it syncs the file system, and then calls note_recovery_synced()
  std::vector<runtime::DirectoryEntry> files_at_stop;  // what a clean stop left there, if that has changed since
  bool is_replicated = false;  // missing segments can be repaired, so every sign of one counts
  LogConfig config;
  bool had_clean_shutdown = true;                  // false: recover from the recovery point
  std::shared_ptr<const JournalContents> journal;  // of its directory, after an unclean stop
  // In the part that is recovered, what follows a missing segment was never committed and goes. Not when the recovery
  // point is unknown: the hole may be old and compaction's.
  bool cut_at_holes = true;
  LogCheckpoint checkpoint;
  // Has those checkpoints, and outlives the log; null: none.
  CheckpointStore* checkpointed_in = nullptr;
  std::function<void(std::uint64_t bytes)> on_recovered_bytes;  // progress, may be empty
  // For the metadata log: a damaged batch that was durable is an error, not the end of the log. Some are known by a
  // clean stop, the others by their age.
  bool refuse_rot = false;
  bool directory_was_clean = false;
  // All file work stays on the shard, however slow the disk: for the metadata log, which is appended to without
  // waiting.
  bool writes_inline = false;
};

class Log {
 public:
  // Loads or creates; blocks, for start-up. kInconsistentTopicId when partition.metadata disagrees.
  [[nodiscard]] static Result<std::unique_ptr<Log>> open(LogSetup setup, LogServices services);
  // The same for several of a directory, on its write thread, while the shard does something else.
  using Opened = Result<std::unique_ptr<Log>>;
  [[nodiscard]] static runtime::Task<std::vector<Opened>> open_waiting(std::vector<LogSetup> setups,
                                                                       LogServices services);
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  // For LogSetup::synced_together: what was recovered is durable.
  void note_recovery_synced();
  // After open(): the checkpoints claim more than the log has. Then lower_checkpoints() must precede the first append.
  [[nodiscard]] bool is_behind_checkpoints() const;
  // After open() of a replicated log: its end is gone, and with it an unknown number of committed records.
  [[nodiscard]] bool has_lost_records() const;
  // Recovery has truncated this replicated log at a torn write or at corruption, so it may lack committed records. That
  // holds across restarts until clear_doubt(), which is for a replica that is known to be in sync again.
  [[nodiscard]] bool is_doubtful() const;
  void clear_doubt();
  // Completes once its entries in the checkpoints of LogSetup::checkpointed_in do not exceed its present offsets.
  [[nodiscard]] runtime::Task<Result<>> lower_checkpoints();

  [[nodiscard]] const TopicPartition& partition() const;
  [[nodiscard]] std::optional<TopicId> topic_id() const;
  [[nodiscard]] Result<> assign_topic_id(TopicId id);  // kInconsistentTopicId when it has another
  [[nodiscard]] const std::string& path() const;
  [[nodiscard]] const LogConfig& config() const;
  void update_config(const LogConfig& config);

  [[nodiscard]] Offset log_start() const;
  // The first offset that read() serves. Above log_start() only in a tiered log (storage/tiered_log.h).
  [[nodiscard]] Offset local_log_start() const;
  [[nodiscard]] Offset log_end() const;
  [[nodiscard]] Offset flushed_end() const;  // durable up to here (exclusive), in its files or in the journal
  [[nodiscard]] Offset synced_end();         // durable up to here in its own files: Kafka's recovery point
  // What the leader counts itself into the high watermark with, and a follower reports as its fetch offset: flushed_end
  // when flush.messages is 1, log_end otherwise.
  [[nodiscard]] Offset acknowledged_end() const;
  [[nodiscard]] Offset high_watermark() const;
  // Clamped to [log_start, log_end]; returns what was set.
  Offset set_high_watermark(Offset offset);
  [[nodiscard]] Offset last_stable_offset() const;
  [[nodiscard]] std::uint64_t size_bytes() const;
  [[nodiscard]] std::size_t segment_count() const;
  [[nodiscard]] Offset first_segment_base() const;

  // Validates as Kafka does, assigns offsets and `epoch`, rolls when due, writes. All or nothing. kWouldBlock, and
  // nothing has changed, where it has to wait: for a slow disk, for an append that waits already, or after
  // inline_bytes.
  [[nodiscard]] AppendResult append_as_leader(Slice records, LeaderEpoch epoch, AppendOptions options = {});
  // The same for what has to wait, while the rest of the shard goes on: validates in slices, then takes its turn at the
  // log, and writes on the directory's write thread while that is slow. Until then nothing of it can be seen. When its
  // turn comes it asks `still_wanted`, and fails with kNotLeader when not.
  [[nodiscard]] runtime::Task<AppendResult> append_as_leader_waiting(
      Slice records, LeaderEpoch epoch, AppendOptions options, std::function<bool()> still_wanted);
  // Batches with the offsets and epochs of the leader. Batches of an epoch above `current_epoch` are left out
  // (KAFKA-18723). kWouldBlock, and nothing has changed, where it has to wait: for a slow disk, for retention, or for
  // an append that waits already. kOffsetOutOfRange below the log end.
  [[nodiscard]] Result<AppendInfo> append_as_follower(Slice records, LeaderEpoch current_epoch);
  // The same for what has to wait, as append_as_leader_waiting(). kOffsetOutOfRange also when the log was truncated
  // before its turn came: what was fetched for its old end would leave a gap. Producers expire by the time of
  // this append only if it reaches `leader_high_watermark`: a replica that catches up must not keep all past producers.
  [[nodiscard]] runtime::Task<Result<AppendInfo>> append_as_follower_waiting(
      Slice records, LeaderEpoch current_epoch, std::function<bool()> still_wanted,
      Offset leader_high_watermark = Offset(kMaxLong));

  // While the result lives no append writes and none can begin: for whoever moves or removes a log that clients may be
  // appending to.
  [[nodiscard]] runtime::Task<runtime::Mutex::Hold> hold_writes();

  // Never waits for the disk: kWouldBlock when the answer is not in memory. kOffsetOutOfRange outside
  // [local_log_start, log_end]; no records at log_end or at the upper bound.
  [[nodiscard]] Result<ReadInfo> read(Offset from, const ReadLimits& limits);
  // Somebody waits at the end: what is appended next is kept in memory for it.
  void expect_readers();
  // The same as read(), warming the page cache on the directory's I/O thread where needed.
  [[nodiscard]] runtime::Task<Result<ReadInfo>> read_cold(Offset from, ReadLimits limits);

  // Completes once everything below `up_to` is durable; calls share one fdatasync.
  [[nodiscard]] runtime::Task<Result<>> commit(Offset up_to);
  // The same for nobody in particular: one sync, and another one for what comes while it runs.
  void flush_soon();
  // Told how each sync of this log went, after flushed_end() has moved.
  void set_commit_listener(std::function<void(const Result<>&)> listener);

  // A real timestamp: the first record at or after it; or one of the special ones. Nothing: no such record. kWouldBlock
  // when the answer is not in memory.
  [[nodiscard]] Result<std::optional<TimestampOffset>> offset_for_timestamp(std::int64_t timestamp);
  // The same, warming the page cache where needed.
  [[nodiscard]] runtime::Task<Result<std::optional<TimestampOffset>>> offset_for_timestamp_cold(std::int64_t timestamp);
  [[nodiscard]] std::optional<LeaderEpoch> latest_epoch() const;
  [[nodiscard]] std::optional<LeaderEpoch> epoch_at(Offset offset) const;
  // OffsetForLeaderEpoch: the largest epoch <= `epoch` known here, and where it ends.
  [[nodiscard]] EpochEndOffset end_offset_for_epoch(LeaderEpoch epoch) const;
  // A new leader's first act; harmless when repeated.
  [[nodiscard]] Result<> assign_epoch_start(LeaderEpoch epoch, Offset start);

  // DeleteRecords and the leader's log start on a follower; true when it moved. kOffsetOutOfRange above the high
  // watermark.
  [[nodiscard]] Result<bool> delete_records_before(Offset offset);
  // Completes once the present log start offset survives a crash. On a full disk, where deleting is the remedy, it may
  // complete without that; the periodic checkpoint then stores the offset when there is space.
  [[nodiscard]] runtime::Task<Result<>> store_log_start();
  // log_start(), without what delete_records_before() has added since store_log_start().
  [[nodiscard]] Offset stored_log_start() const;
  // Call after each retention check. Once the first segment has held records below the log start offset for `delay_ms`
  // (-1: never), it is rolled if necessary, and rewritten without them. Also removes their .damaged files.
  [[nodiscard]] runtime::Task<Result<>> erase_deleted_records(std::int64_t delay_ms, runtime::StopSource& stop);
  // Retention by log start offset, size and time. `now_ms` is the accepted wall clock. Returns the segments deleted.
  // Blocks where the indexes are cold. kWouldBlock as truncate_to(), and so does roll().
  [[nodiscard]] Result<int> delete_old_segments(std::int64_t now_ms);
  // The same for a log that serves: waits for appends, and for the disk off the shard.
  [[nodiscard]] runtime::Task<Result<int>> delete_old_segments_waiting(std::int64_t now_ms);
  [[nodiscard]] Result<> roll();
  // Compaction, for a log that serves. `now_ms` as above. kCorrupt when a batch is damaged: nothing is dropped then.
  [[nodiscard]] runtime::Task<Result<CleaningNeed>> needs_cleaning(std::int64_t now_ms);
  [[nodiscard]] runtime::Task<Result<CleaningReport>> clean(CleaningLimits limits, std::int64_t now_ms,
                                                            runtime::StopSource& stop);
  [[nodiscard]] Offset cleaned_end() const;
  // Where recovery found offsets missing between two segments that were not known to be durable, and kept both: either
  // compaction or a power loss removed them. Forgotten once the log is truncated there or leads.
  [[nodiscard]] std::optional<Offset> unverified_gap() const;
  // Cuts everything at and above `offset`; true when something was cut. kWouldBlock, and nothing has changed, while an
  // append or retention is under way. These two leave the checkpoints as they are. A tiered log that is cut below its
  // local segments becomes empty at its log start offset.
  [[nodiscard]] Result<bool> truncate_to(Offset offset);
  [[nodiscard]] Result<> truncate_fully_and_start_at(Offset offset, std::optional<Offset> log_start = std::nullopt);
  // The same for a log that serves: they take their turn at it, and then ask `still_wanted`, for who was to follow may
  // lead meanwhile. kNotLeader when not. Producer state is rebuilt off the shard, and the checkpoints are lowered
  // before the next append.
  [[nodiscard]] runtime::Task<Result<bool>> truncate_to_waiting(Offset offset, std::function<bool()> still_wanted);
  [[nodiscard]] runtime::Task<Result<>> truncate_fully_and_start_at_waiting(Offset offset,
                                                                            std::optional<Offset> log_start,
                                                                            std::function<bool()> still_wanted);
  // The truncation guard. A follower calls it before it truncates at `from`, and appends nothing in between: it saves
  // the batches from there on durably, within the size limit (storage/truncated_file.h). If the leader has other
  // records there (`is_diverged`), those below the high watermark are reported, and kNoSpace forbids the truncation.
  [[nodiscard]] runtime::Task<Result<>> save_before_truncation(Offset from, bool is_diverged,
                                                               std::function<bool()> still_wanted);
  // A leader that may lack committed records was elected in `epoch`. While this log ends in an earlier epoch, the guard
  // treats the records above the high watermark as committed too, because a replica learns of a commit only later.
  void note_unclean_election(LeaderEpoch epoch);

  // Before a producer's first records of a transaction are appended its coordinator is asked, with this number at hand:
  // the append brings it along, and it is void once anything else ended or began a transaction of the producer
  // meanwhile. 0: the transaction is open here, nobody has to be asked. `raises_epoch`: the client speaks
  // transaction.version 2. kInvalidProducerEpoch.
  [[nodiscard]] Result<std::uint64_t> begin_verification(ProducerId producer, std::int16_t epoch,
                                                         std::int32_t first_sequence, bool raises_epoch);
  // What an append of this batch would say of its producer and its transaction; for who must know before. Errors:
  // kInvalidProducerEpoch; kInvalidRequest: the transaction is not open; kFencedEpoch: a marker of an older
  // coordinator.
  [[nodiscard]] Result<> check_producer(Bytes batch, const AppendOptions& options) const;
  [[nodiscard]] std::vector<ProducerInfo> producer_states() const;
  void remove_expired_producers(std::int64_t now_ms);

  // Damage. A start, a read or the cleaner that meets a damaged batch makes its segment suspect; so does this call, for
  // the segments that hold `offsets`. The listener is called for each new suspect, from inside the call that found it.
  void suspect_damage(OffsetSpan offsets);
  void set_damage_listener(std::function<void()> listener);
  [[nodiscard]] bool has_damage() const;
  // Scans the suspect segments, each once; those without damage are cleared. Sorted by offset.
  [[nodiscard]] runtime::Task<Result<std::vector<DamagedRange>>> find_damage(runtime::StopSource& stop);
  // Checks the segment that holds `from`, at about this rate, and makes it suspect if it is damaged.
  [[nodiscard]] runtime::Task<Result<ScannedSegment>> scan_segment(Offset from, double bytes_per_second,
                                                                   runtime::StopSource& stop);
  // Where the range begins that find_damage() found around `offset`; else `offset`.
  [[nodiscard]] Offset start_of_damage_at(Offset offset) const;
  // Rewrites the segment with what `source` gives for its damaged ranges, all or nothing, while the log serves.
  [[nodiscard]] runtime::Task<Result<RepairReport>> repair_segment(Offset base, ReplacementSource source,
                                                                   runtime::StopSource& stop);
  // Whether a segment was repaired since the last call.
  [[nodiscard]] bool take_repaired();
  // Its directory has rejected appends for lack of space, and has not seen enough free space since.
  [[nodiscard]] bool is_disk_full() const;
  // See Disk::is_stalled().
  [[nodiscard]] bool is_disk_stalled() const;

  // Compares its files with what it has written, off the shard. A removed file is restored from its descriptor if that
  // is open; otherwise a removed or short segment becomes suspect. Also updates .dohle-segments. Nothing is changed
  // unless `is_current` confirms that the log's directory is still its own.
  [[nodiscard]] runtime::Task<Result<>> check_files(std::function<bool()> is_current);
  // The names of its transaction indexes and the sizes that it has written, whatever is on disk now.
  [[nodiscard]] std::vector<runtime::DirectoryEntry> transaction_index_files() const;
  // Whether its closed segments have changed since check_files().
  [[nodiscard]] bool has_new_segment_list() const;
  // Removes files whose file.delete.delay.ms has passed; on a full disk, without that delay. A busy log keeps some
  // for reuse.
  void delete_due_files();
  // Indexes that a start on a full disk could not write; now and then.
  void write_left_behind();
  // For a log that is not appended to for the moment: whether its file goes on beyond the last batch; ends it there.
  [[nodiscard]] bool grew_ahead() const;
  [[nodiscard]] runtime::Task<Result<>> fit_file();
  // Whether its file is a reused one whose old data must now be removed, by fit_file().
  [[nodiscard]] bool has_expired_tail() const;
  // Without a clean stop: waits for what is in flight; commits that wait fail with kClosed.
  [[nodiscard]] runtime::Task<void> quiesce();
  // For a quiesced log whose directory was renamed durably: the journal must not restore its records into a later
  // replica of the same partition.
  [[nodiscard]] runtime::Task<Result<>> erase_from_journal();
  // Clean stop: indexes trimmed, producer snapshot, everything synced. close() or quiesce() before the Log is
  // destroyed.
  [[nodiscard]] runtime::Task<Result<>> close();
  // The same in two steps, for many logs: what a clean stop writes; and once the caller has synced the file system.
  [[nodiscard]] runtime::Task<Result<>> close_unsynced();
  void note_close_synced();
  // A clean stop has to write something.
  [[nodiscard]] bool has_to_close() const;

  class State;  // private to the module

 private:
  friend class TieredLog;
  explicit Log(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace dohle::storage
