// SharePartition: one partition as one share group consumes it, on the partition's leader. It connects InFlightRecords
// to the log, the share coordinator, the lock timer, the dead letter topic and waiting fetches. Lives on the
// partition's shard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <runtime/future.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "shard/broker_shard.h"
#include "share/in_flight_records.h"
#include "share/share_settings.h"

namespace dohle::broker {

class ShardShares;
class SharePartition;
struct ReadOutcome;

// A waiting fetch, on one shard. Records wake one waiter at a time, which wakes the next once it has fetched or left.
struct ShareWaiter {
  std::function<void()> wake;
  bool counts_bytes = false;  // it waits for min_bytes, and is woken whenever there are records
  std::vector<std::shared_ptr<SharePartition>> partitions{};

  // Must be called before it is destroyed.
  void leave();
};

struct ShareReadRequest {
  AcquireLimits limits;
  std::uint32_t max_bytes = 0;
  bool min_one_batch = true;
  bool only_counts_bytes = false;  // acquire nothing
};

struct ShareRead {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  bool is_load_error = false;  // the fetch goes on waiting, so that the client does not retry in a tight loop
  bool was_read = false;       // the state is loaded and the limit of record locks is not reached
  bool is_throttled = false;   // the records are near the delivery count limit, so the response takes no others
  std::vector<AcquiredRange> acquired{};
  runtime::Fragments records{};
  std::uint64_t bytes = 0;  // of `records`, or as counted
};

class SharePartition final : public std::enable_shared_from_this<SharePartition>,
                             private replication::Partition::Watch {
 public:
  // `partition` is led by this broker.
  SharePartition(BrokerShard& here, ShardShares& owner, std::string group, PartitionRef partition);
  ~SharePartition() override { Watch::leave(); }

  // Reads the state from the share coordinator, in the background.
  void load();
  // Does not wait for records. If it acquires none, `waiter` (may be null) is woken when it should try again.
  [[nodiscard]] runtime::Task<ShareRead> fetch(std::string_view member, ShareReadRequest request, ShareWaiter* waiter);
  // Takes effect before it returns; completes once the share coordinator has stored the result.
  [[nodiscard]] runtime::ValueTask<AcknowledgeResult> acknowledge(std::string_view member,
                                                                  std::span<const AcknowledgedRange> ranges);
  void release(std::string_view member);
  // The group has no session on this broker, and its offsets may be reset or deleted: unload once all is stored.
  void retire();
  // The leader epoch has changed, and this broker leads.
  void on_new_epoch();
  // Unloads it now. Waiters are woken, and acknowledgements that are not being written fail.
  void fence();

  [[nodiscard]] const std::string& group() const { return group_; }
  [[nodiscard]] const replication::Partition& partition() const { return *partition_; }
  [[nodiscard]] const InFlightRecords& records() const { return records_; }

 private:
  friend struct ShareWaiter;
  enum class Phase : std::uint8_t { kLoading, kLoadFailed, kActive, kFenced };

  [[nodiscard]] runtime::MonotonicTime now() const;
  void refresh_settings();
  [[nodiscard]] replication::Isolation isolation() const;

  runtime::Task<void> run_load(std::shared_ptr<SharePartition> self);
  runtime::Task<protocol::ErrorCode> read_state();
  runtime::Task<Result<Offset>> reset_offset();
  // A fetch has arrived after retire().
  void resume();

  // Where a fetch would find records now.
  [[nodiscard]] std::optional<std::int64_t> readable_offset() const;
  runtime::Task<ShareRead> read_and_acquire(std::string_view member, ShareReadRequest request);
  runtime::Task<ReadOutcome> read_log(std::int64_t from, std::uint32_t max_bytes, bool min_one_batch);
  [[nodiscard]] std::uint32_t estimate_bytes(std::int64_t offsets, std::uint32_t max_bytes) const;
  // Whether the share coordinator has to accept a write before records are delivered.
  [[nodiscard]] bool needs_confirmation() const;

  [[nodiscard]] bool is_write_required() const { return last_stored_write_ < required_write_; }
  void start_required_write();
  void start_writing();
  runtime::Task<void> run_writes(std::shared_ptr<SharePartition> self);
  runtime::Task<protocol::ErrorCode> write_state(DeliveryUpdate update);
  void start_dead_letters();
  runtime::Task<void> run_dead_letters(std::shared_ptr<SharePartition> self);
  void arm_lock_timer();
  void unload_if_retired();

  void remove_waiter(ShareWaiter* waiter);
  void wake_next_waiter();
  void watch_log();
  void wake() override;
  runtime::Task<void> on_log_changed(std::shared_ptr<SharePartition> self);

  BrokerShard& here_;
  ShardShares& owner_;
  const std::string group_;
  const PartitionRef partition_;
  const LeaderEpoch loaded_epoch_;  // what the share coordinator knows this leader by
  LeaderEpoch last_epoch_;
  std::int32_t state_epoch_ = 0;
  Phase phase_ = Phase::kLoading;
  protocol::ErrorCode load_error_ = protocol::ErrorCode::kNone;
  bool is_retired_ = false;
  runtime::StopSource fenced_;

  ShareSettings settings_;
  std::optional<Offset> settings_version_;  // of the metadata
  InFlightRecords records_;
  runtime::TimerId lock_timer_ = runtime::kNoTimer;
  runtime::MonotonicTime lock_timer_at_;
  std::uint64_t bytes_per_offset_ = 0;  // in the last read
  Offset empty_up_to_ = kNoOffset;      // a read at empty_from_ found nothing below this end of the log
  std::int64_t empty_from_ = -1;

  bool is_writing_ = false;
  bool is_writing_dead_letters_ = false;
  bool has_dead_letter_write_failed_ = false;                      // the last one
  std::vector<runtime::Promise<protocol::ErrorCode>> next_write_;  // acknowledgements that wait for it
  std::uint64_t writes_begun_ = 0;
  std::uint64_t last_stored_write_ = 0;
  std::uint64_t required_write_ = 0;     // no delivery until this write or a later one is stored
  runtime::MonotonicTime confirmed_at_;  // when the last successful read or write began

  std::vector<ShareWaiter*> waiters_;  // oldest first
  ShareWaiter* woken_ = nullptr;
  bool is_watching_ = false;
};

}  // namespace dohle::broker
