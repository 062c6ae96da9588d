// LogLoader: opens a log. Reads what its directory holds, recovers what no clean stop vouches for, and leaves a
// Log::State that is ready. Lives as long as that takes; blocks. What has rotted is in log_damage.cc.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "log/log_state.h"

namespace dohle::storage {

class LogLoader {
 public:
  explicit LogLoader(Log::State& log) : log_(log), setup_(log.setup), stored_(log.setup.checkpoint) {}
  [[nodiscard]] Result<> load();
  // For Log::State::end_is_unread: before something follows the end, it is looked at.
  [[nodiscard]] Result<Offset> read_log_end();

 private:
  // The files.
  using Entries = std::vector<runtime::DirectoryEntry>;
  [[nodiscard]] Result<Entries> list_or_create();
  [[nodiscard]] Result<> load_files(const Entries& entries);
  [[nodiscard]] Result<> load_whole_files(const Entries& entries);
  [[nodiscard]] Result<> clean_temporary_files(const Entries& entries);
  [[nodiscard]] Result<> finish_swaps(const Entries& entries);
  [[nodiscard]] Result<> load_epochs(const Entries& entries);
  [[nodiscard]] Result<> load_segments(const Entries& entries);
  [[nodiscard]] Result<> open_segments(const Entries& entries, std::map<Offset, SegmentSizes> sizes);

  // log_missing_segments.cc
  void load_local_start(const std::map<Offset, SegmentSizes>& sizes);
  void load_segment_list(const std::map<Offset, SegmentSizes>& sizes);
  void load_checksums(const Entries& listed);
  [[nodiscard]] bool has_changed_transaction_index(Segment& segment) const;
  [[nodiscard]] bool has_lost_transaction_index(Offset base, const SegmentSizes& sizes) const;
  [[nodiscard]] std::set<Offset> find_absent_segments(const Entries& entries,
                                                      const std::map<Offset, SegmentSizes>& sizes) const;
  [[nodiscard]] Offset expected_log_start() const;
  [[nodiscard]] Result<Offset> scan_segment_end(Offset base, std::uint64_t size) const;
  [[nodiscard]] Result<bool> recreate_missing_segments(const Entries& entries,
                                                       const std::map<Offset, SegmentSizes>& sizes);
  [[nodiscard]] Result<> create_stub(Offset base, std::optional<Offset> end) const;
  void pass_stub(const Segment& stub, Offset& next);
  [[nodiscard]] Result<> find_short_segments();
  void find_lost_end();

  // log_doubtful_end.cc. Recovery is about to discard the segments from `first` on, or with `damaged_at` the bytes from
  // that position of `first` on. The log will end at `next`.
  [[nodiscard]] Result<> prepare_to_discard(const Segment& first, std::optional<std::uint64_t> damaged_at, Offset next);
  [[nodiscard]] Result<> mark_doubtful();
  [[nodiscard]] Result<> save_valid_batches(const Segment& first, std::optional<std::uint64_t> damaged_at, Offset next);

  // Recovery.
  [[nodiscard]] Result<> recover_from_recovery_point();
  [[nodiscard]] Result<> recover_segment(Segment& segment, ProducerState& state, std::uint64_t& cut, Offset& next);
  [[nodiscard]] Result<> recover_batches(Segment& segment, ProducerState& state, std::uint64_t& cut, Offset& next);
  [[nodiscard]] Result<> note_recovered(const records::BatchView& view, Segment& segment, ProducerState& state);
  [[nodiscard]] Result<> finish_recovered(Segment& segment, const ProducerState& state);
  [[nodiscard]] Result<> write_snapshot(const ProducerState& state);

  // What it all comes to.
  [[nodiscard]] Result<> settle_offsets();
  [[nodiscard]] Result<> settle_producers();
  [[nodiscard]] Result<> settle_recovered();
  [[nodiscard]] Result<> sync_recovered();

  // Where recovery came to a batch that it cannot use.
  struct Damage {
    std::uint64_t at = 0;         // its position
    Offset next;                  // after the batch before it
    std::int64_t timestamp = -1;  // of the batch before it
  };
  [[nodiscard]] Offset checkpointed_end() const { return std::max(stored_.recovery_point, stored_.high_watermark); }
  [[nodiscard]] Offset durable_before() const;
  [[nodiscard]] Result<bool> pass_damage(const Segment& segment, BatchFileReader& reader, const Damage& damage);
  [[nodiscard]] std::optional<Offset> base_after(const Segment& segment) const;
  [[nodiscard]] Result<bool> is_misplaced(Segment& segment, const records::BatchView& batch, Offset next,
                                          std::uint64_t end_position) const;
  [[nodiscard]] bool is_outdated(const records::BatchView& batch);
  [[nodiscard]] Result<bool> restore_from_journal(Segment& segment, BatchFileReader& reader, const Damage& damage);
  [[nodiscard]] Result<> refuse_rot(const Segment& segment, BatchFileReader& reader, const Damage& damage) const;
  [[nodiscard]] Result<> mark_metadata_incomplete() const;

  // The end of the log.
  struct SoundEnd {
    Offset next;
    bool damaged = false;
  };
  [[nodiscard]] Result<Offset> find_log_end();
  [[nodiscard]] Offset newest_snapshot() const;
  [[nodiscard]] static Result<SoundEnd> sound_end(Segment& segment);
  [[nodiscard]] Offset end_by_witnesses(const SoundEnd& sound, Offset base) const;

  Log::State& log_;
  LogSetup& setup_;                                        // of it
  LogCheckpoint& stored_;                                  // its entries in the directory's checkpoints
  std::optional<std::vector<EpochEntry>> epochs_on_disk_;  // as they were found
  // The segment, seen by recovery, whose end has rotted, and where it ended.
  struct RottenTail {
    Offset base;
    Offset end;
  };
  std::optional<RottenTail> rotten_tail_;
  // The sizes that the files of each segment had, according to a clean stop or .dohle-segments.
  struct ListedSizes {
    std::uint64_t log = 0;
    std::uint64_t transaction_index = 0;
  };
  std::map<Offset, ListedSizes> listed_;
  std::map<Offset, std::uint64_t> txn_index_checksums_;  // by segment, from the same sources
  Offset local_start_{0};  // earlier segments were deleted because they are in remote storage
  bool is_discard_prepared_ = false;
  bool has_restored_ = false;  // any batch from the journal
};

}  // namespace dohle::storage
