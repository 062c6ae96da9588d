// PartitionCopy: the state of one partition that is being copied, and its position. No I/O.
//
//   kHalted -> kInspecting -> kLocating or kValidating -> kCopying <-> kThrottled
//   kHalted -> kResuming -> kCopying                      if offsets are kept
//
// A state that has no work is skipped. A partition begins after kHalted, and returns there when a write is rejected or
// its outcome is unknown. It enters kRemoved from any state.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <mirror/forwarding/batch_forwarder.h>
#include <mirror/log_bounds.h>
#include <mirror/offset_map.h>
#include <mirror/preserving/resume_points.h>

namespace dohle::mirror {

// Where copying of a partition continues, and what that offset is valid for. Java and users store only the offset.
struct SourcePosition {
  std::int64_t next = -1;          // on the source; -1 if it is not known
  std::int32_t leader_epoch = -1;  // of the record before it
  Uuid source_id = {};             // zero if it is not known
  Uuid target_id = {};
  bool replaces = false;         // of the run that the next record begins
  std::int64_t target_end = -1;  // the target offset after the last record that was copied; -1 if it is not known
  ForeignRange foreign = {};
  // The source offset that corresponds to target_end; -1 if that is `next`. Single records are acknowledged later.
  std::int64_t acknowledged = -1;
  ForeignRange inherited = {};  // target offsets that another mirror has written, and that have not been inspected
  // The largest jump in source offsets that has not been compared with the log start offset yet.
  ForeignRange unchecked_gap = {};
  CopiedRecord last = {};  // before `next`; its offset is -1 if it is not known
};

[[nodiscard]] inline bool is_other_topic(const Uuid& before, const Uuid& now) {
  return !before.is_zero() && !now.is_zero() && before != now;
}

class PartitionCopy;

enum class CopyMode : std::uint8_t { kRecords, kBatches, kSameOffsets };

// The same for all partitions of a mirror.
struct CopyRules {
  CopyMode mode = CopyMode::kBatches;
  bool tracks_foreign_records = false;
  bool starts_at_log_start = true;  // if no position is stored
  bool fails_back = false;
  std::string source = {};  // the clusters' names in messages
  std::string target = {};
  // Reports lost records in a sentence. The owner must store it before it stores a later position.
  std::function<void(const std::string& topic, std::string text)> on_loss = {};
  std::function<void(PartitionCopy&, const OffsetRun&)> on_sync = {};
};

struct CopyAssignment {
  TopicPartition source;
  Uuid source_id;
  Destination destination;
  bool is_compacted = false;    // the copy; only if offsets are kept
  bool is_repartition = false;  // the source, according to streams_topic_kind()
};

class PartitionCopy {
 public:
  enum class State : std::uint8_t {
    kHalted,      // until its retry time
    kInspecting,  // the records that the copy has from position().target_end on may be another producer's
    kLocating,    // auto.offset.reset chooses its first offset
    kValidating,  // the source may have been truncated below its position, or restored
    kResuming,    // it continues at the end of its copy, if that has not diverged
    kCopying,
    kThrottled,  // not read until the target has caught up
    kRemoved,    // batches that were read before may still be acknowledged
  };
  static constexpr std::int64_t kRetryMs = 3'000;

  // `rules` outlives this object. `previous` is the stored position, or that of an earlier assignment.
  PartitionCopy(const CopyRules& rules, CopyAssignment assignment, const SourcePosition& previous, bool was_assigned);

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] bool is_started() const { return state_ == State::kCopying || state_ == State::kThrottled; }
  [[nodiscard]] bool is_assigned() const { return state_ != State::kRemoved; }
  [[nodiscard]] const CopyAssignment& assignment() const { return assignment_; }
  [[nodiscard]] const TopicPartition& source() const { return assignment_.source; }
  [[nodiscard]] const TopicPartition& target() const { return assignment_.destination.partition; }
  // The position to store: after the last acknowledged batch, or after the last single record that was taken.
  [[nodiscard]] const SourcePosition& position() const { return position_; }
  // The source offset after all that has been read; -1 if it is not known.
  [[nodiscard]] std::int64_t read_end() const { return read_end_ < 0 ? position_.next : read_end_; }
  // Why it makes no progress, as a sentence; empty if there is no known reason.
  [[nodiscard]] const std::string& problem() const { return problem_; }
  // Whether records have been copied into this copy before.
  [[nodiscard]] bool has_history() const { return has_history_; }

  // In any state.
  void update(CopyAssignment assignment) { assignment_ = std::move(assignment); }
  void remove() { state_ = State::kRemoved; }
  void clear_problem() { problem_.clear(); }
  // Forgets what has been read and not acknowledged. `rejection` is the target's reason, or empty.
  void halt(std::int64_t retry_ms, const std::string& rejection = {});
  void report_deletion(std::int64_t first, std::int64_t end) const;
  // Compares position().unchecked_gap with the source's log start offset.
  void on_log_start(std::int64_t offset);
  // Emits the sync of the records that have none, if there are at least so many.
  void sync(std::int64_t min_records);
  void on_sync_lost();

  // Each of these ends the state that it names.
  void on_time(std::int64_t now_ms);  // kHalted, at the retry time
  void on_inspected(const ForeignRange& foreign, LogBounds copy);
  void on_located(const client::ListedOffset& start);
  // `epoch_end` is where the position's leader epoch ends on the source; nothing if the source cannot tell.
  void on_validated(const std::optional<client::ListedOffset>& epoch_end);
  // Ends kValidating too: the source's leader epochs have repeated, so it is unknown where its log has diverged.
  void on_replaced(std::int64_t log_start);
  // Returns whether the position is to be stored.
  [[nodiscard]] bool on_resumed(const client::Answer<ResumePoint>& point, std::int64_t now_ms);
  // True a few times in kInspecting: the marker of the mirror's own transaction may be on its way.
  [[nodiscard]] bool may_delay_inspection();

  // For batches. These two return false if they halt the partition, whose batches must then be dropped.
  [[nodiscard]] bool on_fetched(std::int64_t from, std::int64_t to);
  [[nodiscard]] bool on_forwarded(const OutgoingBatch& batch, std::int64_t base_offset);
  // The batches that were not acknowledged have been dropped, and none of them was written.
  void read_again();
  // `bytes` are read and not acknowledged. Moves between kCopying and kThrottled, and returns whether it did.
  [[nodiscard]] bool on_backlog(std::size_t bytes);

  // For single records. The source continues at this offset, which may report a loss.
  void move_to(std::int64_t offset, std::int32_t leader_epoch);
  // Passes the record at the position. Returns whether it replaces records that were copied before.
  [[nodiscard]] bool take_record(std::int64_t timestamp_ms);
  void on_record_stored(std::int64_t offset, std::int64_t target_offset, bool replaces);
  void on_transaction_committed() { awaits_marker_ = true; }
  // Before halt(): moves the position back to a record that was not stored.
  void rewind(std::int64_t offset, std::int32_t leader_epoch, bool replaces);

 private:
  void prepare();
  void check_position();
  void set_next(std::int64_t offset);
  void report_loss(std::string text) const { rules_->on_loss(source().topic, std::move(text)); }
  void report_truncation(std::int64_t expected, std::int64_t offset) const;
  void emit(const std::optional<OffsetRun>& run);

  const CopyRules* rules_;
  CopyAssignment assignment_;
  State state_ = State::kHalted;
  SourcePosition position_;
  std::int64_t read_end_ = -1;  // only for batches
  std::int64_t retry_ms_ = 0;
  std::string problem_;
  RunTracker tracker_;
  std::int64_t synced_end_ = 0;  // if offsets are kept: as far as the last sync went
  int inspection_delays_ = 0;
  bool has_history_ = false;
  bool starts_late_ = false;        // it has no position, and is not copied from its log start offset
  bool expects_log_start_ = false;  // nothing has been copied, so offsets that the source has deleted are no loss
  bool awaits_marker_ = false;      // position_.target_end does not count the marker of the last transaction
};

}  // namespace dohle::mirror
