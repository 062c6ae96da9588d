// InFlightRecords: the delivery state of one share partition (KIP-932), without I/O. It covers every offset from the
// start offset to the last one that was read, as ranges of offsets with the same state.
//
// Acquisitions live in memory only. Every other transition is pending until the share coordinator has stored it:
// begin_write() collects the pending transitions, and end_write() applies them or rolls them back. Records with a
// pending transition can be neither acquired nor acknowledged.
//
// A record that is released at the delivery count limit and may not be archived is stored as available, which Kafka
// can load. Its backoff lives in memory, like a lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <protocol/error_code.h>
#include <runtime/clock.h>

namespace dohle::broker {

// The numbers are those of the wire.
enum class DeliveryState : std::int8_t { kAvailable, kAcquired, kAcknowledged, kArchiving, kArchived };
enum class AcknowledgeType : std::int8_t { kGap, kAccept, kRelease, kReject, kRenew };

// In all of these, `last` is inclusive.
struct StoredRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  DeliveryState state = DeliveryState::kAvailable;
  std::int16_t delivery_count = 0;
};

struct AcquiredRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int16_t delivery_count = 0;
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

struct AcknowledgedRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  AcknowledgeType type = AcknowledgeType::kAccept;
};

// A record batch of the log.
struct LogBatch {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::uint64_t end_position = 0;  // in the bytes that were read
  bool is_aborted = false;         // for read_committed; also a batch without records
};

// A record that waits to be written to the dead letter topic (KIP-1191).
struct DeadLetter {
  std::int64_t offset = 0;
  std::int16_t delivery_count = 0;
  bool is_rejected = false;  // otherwise it has reached the delivery count limit
};

struct DeliveryLimits {
  std::int32_t delivery_count = 5;
  std::int32_t record_locks = 2000;
  runtime::Duration lock_duration = std::chrono::seconds(30);
  bool may_renew = true;
  bool has_dead_letter_topic = false;
  bool archives_at_limit = true;  // otherwise delivery continues beyond delivery_count, with a backoff
};

struct AcquireLimits {
  std::int64_t max_records = 0;
  std::int32_t batch_size = 0;
  bool is_record_limit = false;  // max_records is exact (KIP-1206); otherwise it is rounded up to whole batches
  bool follows_others = false;   // the response already has records of another partition
};

struct AcknowledgeResult {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string_view message{};  // static text
  bool needs_write = false;
};

struct DeliveryUpdate {
  std::int64_t start_offset = 0;
  std::int32_t delivery_complete_count = 0;  // from start_offset on, once this update is applied
  std::vector<StoredRange> ranges;
};

class InFlightRecords {
 public:
  explicit InFlightRecords(const DeliveryLimits& limits) : limits_(limits) {}
  void set_limits(const DeliveryLimits& limits) { limits_ = limits; }

  // Starts from what the share coordinator has stored. kCorrupt if the ranges overlap or are out of order.
  [[nodiscard]] Result<> restore(std::int64_t start_offset, std::span<const StoredRange> stored,
                                 runtime::MonotonicTime now);

  [[nodiscard]] std::int64_t start_offset() const { return start_; }
  // One past the last offset in flight.
  [[nodiscard]] std::int64_t end_offset() const { return ranges_.empty() ? start_ : ranges_.back().last + 1; }
  [[nodiscard]] std::size_t range_count() const { return ranges_.size(); }
  // Where the next acquisition begins. Nothing while the limit of record locks is reached.
  [[nodiscard]] std::optional<std::int64_t> next_fetch_offset() const;
  // The last offset that an acquisition of `max_records` needs to know the batch of.
  [[nodiscard]] std::int64_t last_wanted(std::int64_t max_records) const;

  // Acquires available records of `batches`, which are consecutive in the log and begin at or before end_offset().
  // Aborted batches are archived. The result is sorted.
  [[nodiscard]] std::vector<AcquiredRange> acquire(std::string_view member, const AcquireLimits& request,
                                                   std::span<const LogBatch> batches, runtime::MonotonicTime now);
  // A record that has had this many deliveries no longer shares a response with other units or partitions.
  [[nodiscard]] std::int32_t throttling_threshold() const;
  // The log has no records in [first, last]: compaction has removed them. `first` is at most end_offset().
  void archive_missing(std::int64_t first, std::int64_t last);
  // Forgets everything below the log start offset. While a record there may still need a dead letter, it only archives
  // the available ones.
  void advance_start(std::int64_t log_start);

  // All or nothing. `ranges` are sorted by their first offset.
  [[nodiscard]] AcknowledgeResult acknowledge(std::string_view member, std::span<const AcknowledgedRange> ranges,
                                              runtime::MonotonicTime now);
  void release(std::string_view member);
  // Releases the records whose locks have expired, and returns their number. Also ends the backoffs that are over.
  std::int64_t expire_locks(runtime::MonotonicTime now);
  // Of a lock or a backoff. Nothing if there is neither.
  [[nodiscard]] std::optional<runtime::MonotonicTime> next_expiry() const;
  // Whether a member holds a record.
  [[nodiscard]] bool has_locks() const;

  // The first records that wait for the dead letter topic, in order; and that they have been written there.
  [[nodiscard]] std::vector<DeadLetter> dead_letters(std::size_t max_count) const;
  void archive_dead_letters(std::span<const DeadLetter> letters);

  [[nodiscard]] bool has_pending() const;
  // One write at a time.
  [[nodiscard]] DeliveryUpdate begin_write();
  // After a failure, acknowledged records return to their member. Other transitions stay pending for the next write.
  void end_write(bool is_stored, runtime::MonotonicTime now);

 private:
  struct Range {
    std::int64_t first = 0;
    std::int64_t last = 0;
    // The offsets that were first acquired together, and are redelivered together. Size 0: never acquired.
    std::int64_t unit_first = 0;
    std::int64_t unit_size = 0;
    std::shared_ptr<const std::string> member{};
    runtime::MonotonicTime expires_at{};  // of the lock or the backoff
    std::int16_t delivery_count = 0;
    DeliveryState state = DeliveryState::kAvailable;
    std::optional<DeliveryState> pending{};
    bool is_in_write = false;
    bool rolls_back = false;
    bool is_rejected = false;
    bool is_backing_off = false;

    [[nodiscard]] std::int64_t size() const { return last - first + 1; }
    [[nodiscard]] bool is_available() const { return state == DeliveryState::kAvailable && !is_backing_off; }
    [[nodiscard]] bool is_held() const { return state == DeliveryState::kAcquired && !pending; }
  };
  struct Acquisition;

  // The index of the range that holds `offset`, or of the first one after it.
  [[nodiscard]] std::size_t index_of(std::int64_t offset) const;
  // The same, after making `offset` the first of its range.
  std::size_t split_at(std::int64_t offset);
  // The ranges that cover exactly the offsets in flight of [first, last]; valid until the next split.
  std::span<Range> isolate(std::int64_t first, std::int64_t last);
  void extend_to(std::int64_t last);
  // Each returns the offset at which the acquisition continues.
  std::int64_t acquire_new(Acquisition& acquisition, std::int64_t first, std::int64_t last);
  std::int64_t acquire_again(Acquisition& acquisition, std::size_t index);
  void lock(Acquisition& acquisition, std::int64_t first, std::int64_t last);
  void archive_aborted(Acquisition& acquisition);
  [[nodiscard]] AcknowledgeResult check(std::string_view member, const AcknowledgedRange& range) const;
  void begin_transition(Range& range, AcknowledgeType type) const;
  void back_off_at_limit(Range& range, std::int64_t retries, runtime::MonotonicTime now) const;
  // Moves the start offset past the records that are done, and merges those that remain.
  void drop_completed();

  DeliveryLimits limits_;
  std::int64_t start_ = 0;
  std::vector<Range> ranges_;  // contiguous from start_
};

}  // namespace dohle::broker
