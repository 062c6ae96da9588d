// Partition: one replica of a partition: appends, the high watermark, who waits for it, reads. It belongs to one shard,
// the one its log lives on, and leads or follows as the controller has it.
//
// The high watermark follows the in-sync set. Where acknowledgements wait for the disk (flush.messages=1) the leader
// counts itself with its flushed end, and keeps a commit of the log in flight while there is something to flush; a
// follower reports only offsets that it has flushed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/check.h>
#include <base/ids.h>
#include <base/result.h>
#include <replication/early_acks.h>
#include <replication/handover.h>
#include <replication/in_sync_set.h>
#include <replication/offset_waiters.h>
#include <replication/replica_host.h>
#include <runtime/executor.h>
#include <runtime/sync.h>
#include <storage/log.h>

namespace dohle::replication {

enum class Isolation : std::uint8_t {
  kReadUncommitted,
  kReadCommitted,
  kLogEnd,  // what is not replicated yet, too: for followers
};

struct ReadRequest {
  Offset from{0};
  std::uint32_t max_bytes = 0;
  bool min_one_batch = false;
  bool leader_only = true;  // else a follower answers as well, as far as its high watermark goes (KIP-392)
  Isolation isolation = Isolation::kReadUncommitted;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;  // as the client believes; none: not checked (KIP-320)
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;    // none: no check for divergence (KIP-595)
  // Of a follower. `is_news`: it has just said that it holds everything below `from`.
  std::optional<FollowerFetch> follower;
  bool is_news = true;
};

struct PartitionRead {
  runtime::Fragments records;
  std::uint64_t bytes = 0;
  bool has_more = false;  // a read behind these records would find some
  bool at_end = false;    // there is nothing yet for who reads there
  bool is_remote = false;  // the records are in remote storage only, and were not read
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;
  std::optional<storage::EpochEndOffset> diverging;  // the client's log parts from ours here
  std::vector<storage::AbortedTransaction> aborted;  // for kReadCommitted: see storage::ReadInfo
  Offset segment = kNoOffset;                        // see storage::ReadInfo
  Offset next_offset = kNoOffset;                    // likewise
};

// What a follower tells its leader: how far it has come, and in which epochs.
struct FetchPosition {
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset from{0};                           // the follower holds everything below
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of its last record; none in a log without any
  Offset log_start{0};
  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

// What the leader of a follower said of itself.
struct LeaderMarks {
  Offset high_watermark = kNoOffset;
  Offset log_start = kNoOffset;
};

struct TieredStart;

class Partition final : public std::enable_shared_from_this<Partition> {
 public:
  // `host` and `log` outlive the partition's last use of them, which is the end of close().
  Partition(TopicIdPartition id, std::string topic, ReplicaHost& host, storage::Log& log);
  ~Partition() { DOHLE_CHECK(watches_.first == nullptr && end_watches_.first == nullptr); }
  Partition(const Partition&) = delete;
  Partition& operator=(const Partition&) = delete;

  [[nodiscard]] const TopicIdPartition& id() const { return id_; }
  [[nodiscard]] const std::string& topic() const { return topic_; }
  [[nodiscard]] TopicPartition name() const { return {topic_, id_.partition}; }
  [[nodiscard]] storage::Log& log() { return *log_; }
  [[nodiscard]] const storage::Log& log() const { return *log_; }

  // Leads from now on, or goes on leading with a new in-sync set; nothing happens when something newer is known. A new
  // epoch is noted in the log's epoch cache: nobody may be writing to the log under another one (Log::hold_writes()).
  [[nodiscard]] Result<> lead(const Leadership& leadership);
  // Follows from now on, under `epoch`; likewise. Who waited for the high watermark gets kNotLeader.
  void follow(LeaderEpoch epoch);
  // Leads no longer; all who wait get kNotLeader.
  void stop_leading();
  [[nodiscard]] bool is_leader() const { return role_ == Role::kLeader; }
  [[nodiscard]] bool is_follower() const { return role_ == Role::kFollower; }
  [[nodiscard]] LeaderEpoch leader_epoch() const { return epoch_; }
  // kNotLeader; kFencedEpoch or kUnknownEpoch when the client's epoch is older or newer than ours.
  [[nodiscard]] Result<> check_leader(LeaderEpoch client_epoch) const;
  // The same of any replica: only whether the epochs agree.
  [[nodiscard]] Result<> check_epoch(LeaderEpoch client_epoch) const;
  // The log's configuration has changed: flush.messages and min.insync.replicas decide the high watermark.
  void on_config_changed() { keep_flushing(), advance_high_watermark(); }
  // The log's directory has failed: everything waiting and to come gets kStorage.
  void fail_storage(const Error& error);
  [[nodiscard]] bool has_failed() const { return failed_.has_value(); }

  // Handovers (<replication/handover.h>). The host calls review_handover() when its handover_need() may have changed.
  void review_handover();
  // Requires a handover of this partition alone.
  void set_unfit(bool is_unfit) { is_unfit_ = is_unfit, review_handover(); }
  [[nodiscard]] bool is_drained() const { return handover_.is_drained(); }
  // Call it after each append with acks=1 or acks=0. False if the response has to wait for the ISR, because the
  // controller could replace this leader without its consent. That normally ends within a second.
  [[nodiscard]] bool may_acknowledge_early(bool expects_response);

  // `wait_for_all`: acks=all, refused with kNotEnoughReplicas when the in-sync set is too small.
  [[nodiscard]] storage::AppendResult append(Slice records, bool wait_for_all, storage::AppendOptions options = {});
  // For batches that append() gave back with kWouldBlock: waits for its turn while the rest of the shard goes on.
  [[nodiscard]] runtime::Task<storage::AppendResult> append_waiting(
      Slice records, bool wait_for_all, storage::AppendOptions options = {});
  // Nothing to wait for: the high watermark has reached `end` already.
  [[nodiscard]] bool has_reached(Offset end) const { return !failed_ && high_watermark() >= end && !is_lost(end); }
  // Completes once the high watermark has reached `end` (exclusive end of what was appended).
  [[nodiscard]] runtime::Task<Result<>> wait_high_watermark(Offset end, runtime::Duration timeout);
  // A placeholder is about to replace these offsets. If they are not committed, no append that has one of them is
  // acknowledged: it fails with kTimedOut, as do all that are waiting, so that the producer sends it again.
  void fail_appends_in(storage::OffsetSpan lost);
  // Records that were acknowledged with acks=1 stay above the high watermark until the leader has flushed them. The end
  // of those that wait for nothing else, if there are any. A request that has to see them waits for it first.
  [[nodiscard]] std::optional<Offset> unflushed_acknowledged_end() const;
  // Completes once the high watermark has reached such an `end`. kTimedOut after `timeout`; or as
  // wait_high_watermark().
  [[nodiscard]] runtime::Task<Result<>> wait_visible(Offset end, runtime::Duration timeout);
  // As many replicas are in sync as acks=all wants.
  [[nodiscard]] bool has_enough_in_sync() const { return in_sync_.has_enough(log_->config().min_insync_replicas); }

  // kWouldBlock: the records lie on the disk alone, and read() has to wait for them.
  [[nodiscard]] Result<PartitionRead> read_now(const ReadRequest& request);
  [[nodiscard]] runtime::Task<Result<PartitionRead>> read(ReadRequest request);
  [[nodiscard]] Offset high_watermark() const { return log_->high_watermark(); }
  // Consumers read up to here.
  [[nodiscard]] Offset fetchable_end(Isolation isolation) const;
  // ListOffsets: the first record at or after `timestamp`, or one of storage's special ones. Without `isolation`, of
  // the whole replica.
  [[nodiscard]] runtime::Task<Result<std::optional<storage::TimestampOffset>>> offset_for_timestamp(
      std::int64_t timestamp, std::optional<Isolation> isolation);
  // The followers of a new leader have not confirmed yet what it holds: where the partition ends nobody can say.
  [[nodiscard]] bool is_catching_up() const { return is_leader() && in_sync_.epoch_start() > high_watermark(); }
  // DeleteRecords: -1 stands for the high watermark. Returns the new log start.
  [[nodiscard]] Result<Offset> delete_records_before(Offset offset);
  // Completes once the logs of all replicas that live begin at `start` or later.
  [[nodiscard]] runtime::Task<Result<>> wait_deleted_before(Offset start, runtime::Duration timeout);

  // The replicas, as their leader sees them.
  [[nodiscard]] const InSyncSet& in_sync() const { return in_sync_; }
  // A follower has flushed the pushed rows below `end`. An error if that does not count.
  [[nodiscard]] Result<> acknowledge(LeaderEpoch epoch, const FollowerFetch& follower, Offset end);
  // Asks the controller for another in-sync set if one is due. `drop_laggards`: see InSyncSet::propose().
  void review_isr(bool drop_laggards);
  void settle_isr(std::uint64_t proposal, const IsrAnswer& answer);
  // Suspends a follower that holds up a commit; see InSyncSet::check_pace(). Also reviews a handover. Returns whether
  // to call it again.
  [[nodiscard]] bool check_pace(runtime::MonotonicTime awake_since);
  // The host's FollowerPace has other verdicts or exclusions than before.
  void on_verdicts_changed() { review_isr(false), advance_high_watermark(), review_handover(); }
  // Whether this replica has been in the ISR since it was opened.
  [[nodiscard]] bool has_been_in_isr() const { return has_been_in_isr_; }
  void note_in_isr() { has_been_in_isr_ = true; }

  // For a follower. Where it goes on.
  [[nodiscard]] FetchPosition position() const;
  // What came is for who asked at `asked`: it still follows under that epoch.
  [[nodiscard]] bool stands_at(const FetchPosition& asked) const;
  // Appends what the leader gave. kNotLeader when what was asked is of no interest any more.
  [[nodiscard]] runtime::Task<Result<>> take_fetched(FetchPosition asked, Slice records, LeaderMarks marks);
  // The leader's high watermark, as far as we have come, and its log start.
  void take_marks(const LeaderMarks& marks);
  // Completes when the follower may say that it holds its log: once it is on disk where flush.messages is 1.
  [[nodiscard]] runtime::Task<Result<>> secure();
  // Cuts the log where it parts from the leader's, whose largest epoch not above ours ends at `leader`.
  [[nodiscard]] runtime::Task<Result<>> cut_diverging(FetchPosition asked, storage::EpochEndOffset leader);
  // Records of the formats before Kafka 0.11 tell no epochs, and nobody can compare them: a log that has no others goes
  // back to its high watermark, as in Kafka. Likewise a log that has an unverified gap goes back to it. Before the
  // first fetch.
  [[nodiscard]] runtime::Task<Result<>> cut_without_epochs();
  // The leader's log does not have our position: cuts at its end, or begins anew at its start.
  [[nodiscard]] runtime::Task<Result<>> fit_into(FetchPosition asked, Offset leader_start, Offset leader_end);
  // The leader has our position in remote storage only: discards the log, and continues after the remote offsets.
  [[nodiscard]] runtime::Task<Result<>> skip_tiered(FetchPosition asked, TieredStart start);

  // Tombstones and transaction markers below this offset may have been removed from a compacted log.
  [[nodiscard]] Offset purged_end() const { return purged_end_; }
  void raise_purged_end(Offset end) { purged_end_ = std::max(purged_end_, end); }
  // A follower of a compacted log that has fallen behind needs its leader's purged_end() before it appends.
  [[nodiscard]] bool needs_purged_end(const LeaderMarks& marks) const;
  // Empties the log if it ends below `leader`, since it may hold values whose tombstones it can never fetch.
  [[nodiscard]] runtime::Task<Result<>> take_purged_end(FetchPosition asked, Offset leader);
  // Moving to another log directory (KIP-113). Gives `copy`, which follows this replica there, some of what it lacks.
  struct Copied {
    std::uint64_t bytes = 0;
    bool has_all = false;  // so far
  };
  [[nodiscard]] runtime::Task<Result<Copied>> copy_to(Partition& copy, std::uint32_t max_bytes);
  // Goes on in `log`, which holds all that the present one does; that one is not used any more. The caller holds its
  // writes.
  void replace_log(storage::Log& log);

  // Records that the leader's clients can read and that are missing here.
  [[nodiscard]] std::int64_t lag() const { return std::max<std::int64_t>(leader_high_watermark_ - log_->log_end(), 0); }

  // Someone who waits for news of the partition. Told once, or never when it goes away first; belongs to the
  // partition's shard. A long poll has one for each of its partitions, in memory of its own.
  class Watch;
  // Wakes it when the high watermark is or moves above `seen`, when the log's start moves, when the role or the epoch
  // changes, or at close().
  void watch(Offset seen, Watch& watch);
  // For a follower: the same when the log goes on behind `seen_end`, and when the high watermark moves from
  // `seen_high_watermark`, if there is one. Also when a Fetch ends the stay of a follower on a stream.
  void watch_end(Offset seen_end, Offset seen_high_watermark, Watch& watch);

  // Ends everything that waits, and waits for what is in flight. The log may go after that.
  [[nodiscard]] runtime::Task<void> close(Error reason);

 private:
  enum class Role : std::uint8_t { kNone, kLeader, kFollower };
  struct WatchList {
    Watch* first = nullptr;  // the youngest
  };

  [[nodiscard]] bool is_lost(Offset end) const { return lost_.first < end && end <= lost_.end; }
  void enter_epoch(LeaderEpoch epoch);
  void hear_commits();
  // All but the records.
  [[nodiscard]] Result<PartitionRead> describe_read(const ReadRequest& request);
  [[nodiscard]] Result<> note_follower(const ReadRequest& request);
  [[nodiscard]] storage::ReadLimits limits_of(const ReadRequest& request) const;
  [[nodiscard]] std::optional<Error> refuse_append(bool wait_for_all) const;
  [[nodiscard]] bool is_held(bool wait_for_all) const { return !wait_for_all && handover_.holds_appends(); }
  void after_failed_append(const Error& error);
  void after_append(const storage::AppendInfo& appended, bool wait_for_all);
  [[nodiscard]] Circumstances circumstances() const;
  void advance_high_watermark();
  void move_high_watermark(Offset target);
  void keep_flushing();
  void on_commit(const Result<>& done);
  void end_waits(const Error& reason);
  void wake_all();
  static void wake(WatchList& list);
  void place(WatchList& list, Watch& watch);
  void tell_log_start();
  [[nodiscard]] runtime::Task<Result<>> cut_to(FetchPosition asked, Offset end);
  // cut_to() where committed records may go: saves them first.
  enum class Discard : std::uint8_t { kDiverged, kToFetchAgain };
  [[nodiscard]] runtime::Task<Result<>> discard_from(FetchPosition asked, Offset end, Discard reason);
  // For a turn at the log as it is now: whoever asked at `asked` still stands there, and the log has not been replaced.
  [[nodiscard]] std::function<bool()> still_stands(const FetchPosition& asked) const;

  // First what each append and each idle fetch looks at: side by side.
  storage::Log* log_;
  WatchList watches_;      // for the high watermark
  WatchList end_watches_;  // for the log's end
  Offset watched_start_;   // of the log
  Role role_ = Role::kNone;
  bool is_unfit_ = false;
  bool is_pin_granted_ = false;
  bool is_pace_watched_ = false;
  bool has_been_in_isr_ = false;
  LeaderEpoch epoch_ = kNoLeaderEpoch;
  std::optional<Error> failed_;
  InSyncSet in_sync_;
  ReplicaHost* host_;
  Offset leader_high_watermark_{0};  // as a follower heard last
  Offset leader_acknowledged_end_{0};  // of the last append that did not wait for the high watermark
  Handover handover_;
  EarlyAcks::Pin pin_;
  storage::OffsetSpan lost_{Offset(0), Offset(0)};  // uncommitted offsets of this epoch that no replica has
  Offset purged_end_ = log_->cleaned_end();         // how far an earlier run has purged is not stored
  bool has_leaders_purged_end_ = false;             // since this follower last caught up
  OffsetWaiters waiters_;
  std::unique_ptr<OffsetWaiters> deletions_;  // for the low watermark; seldom any
  TopicIdPartition id_;
  std::string topic_;
  runtime::Gate gate_;
};

class Partition::Watch {
 public:
  Watch() = default;
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;
  virtual ~Watch() { leave(); }

 protected:
  void leave();

 private:
  friend class Partition;
  virtual void wake() = 0;
  WatchList* in_ = nullptr;
  Watch* before_ = nullptr;
  Watch* after_ = nullptr;
  bool hears_high_watermark_ = false;  // in the list for the log's end
};

}  // namespace dohle::replication
