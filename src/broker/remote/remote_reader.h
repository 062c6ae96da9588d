// RemoteReader: serves a shard's reads, searches and new followers from remote storage.
//
// A read waits in a queue until its memory is reserved, downloads, and keeps its result until fetches have taken it.
// When memory is short, partitions therefore take turns instead of evicting each other's records.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include <base/collections.h>
#include <replication/remote_tier.h>

#include "remote/remote_context.h"
#include "remote/segment_downloads.h"

namespace dohle::broker {

class RemoteReader final : public replication::RemoteTier {
 public:
  explicit RemoteReader(RemoteContext& context) : context_(context), downloads_(context) {}

  // Once a second: drops the reads that nobody wants any more, and retries those that wait for memory or a quota.
  void tick();
  [[nodiscard]] SegmentDownloads& downloads() { return downloads_; }
  [[nodiscard]] const SegmentDownloads& downloads() const { return downloads_; }
  // After the context's gate has emptied.
  void close();
  [[nodiscard]] std::size_t pending_reads() const;
  // How long the partition's oldest unfinished read has been running.
  [[nodiscard]] runtime::Duration longest_wait(const TopicIdPartition& partition) const;

  // replication::RemoteTier
  [[nodiscard]] runtime::Task<Result<replication::PartitionRead>> read(PartitionRef partition,
                                                                       replication::ReadRequest request,
                                                                       replication::PartitionRead described,
                                                                       ReadOptions options) override;
  [[nodiscard]] std::uint64_t progress() const override { return progress_; }
  void on_progress(std::uint64_t seen, runtime::Work callback) override;
  [[nodiscard]] runtime::Duration max_wait() const override {
    return context_.duration_setting("remote.fetch.max.wait.ms");
  }
  [[nodiscard]] runtime::Task<Result<std::optional<storage::TimestampOffset>>> offset_for_timestamp(
      PartitionRef partition, std::int64_t timestamp) override;
  [[nodiscard]] runtime::Task<Result<replication::TieredStart>> find_start(
      PartitionRef partition, Offset log_start, Offset first, replication::EpochEndQuery ask_leader) override;

 private:
  using Found = std::optional<storage::TimestampOffset>;

  // A segment, for the offsets [from, end).
  struct Located {
    SegmentRef ref;
    Offset from;
    Offset end;
  };
  // One attempt at a read or a search.
  struct Attempt {
    PartitionRef partition;
    Uuid segment = {};           // the last one that it used
    std::set<Uuid> failed = {};  // of earlier attempts; used only for offsets that no other segment holds
  };
  struct Records {
    SegmentDownloads::Window window = {};
    Uuid segment = {};
    SegmentDownloads::Indexes indexes = {};  // for the bookmark
    std::vector<storage::TransactionIndexEntry> aborted = {};
    Offset continues_locally_at = kNoOffset;  // after a gap that reaches the local log
  };
  struct Decrement {
    void operator()(std::atomic<std::size_t>* count) const { --*count; }
  };
  // Counts in TieredStorage::pending_reads.
  using PendingSlot = std::unique_ptr<std::atomic<std::size_t>, Decrement>;
  // Outlives a fetch that stops waiting. A delivered result stays while there is room, for readers that follow.
  struct PendingRead {
    PartitionRef partition;  // until it starts
    replication::ReadRequest request;
    PendingSlot slot;  // until it has a result
    std::uint64_t reserved_bytes = 0;
    std::optional<Result<Records>> result = {};
    Offset end = kNoOffset;     // the result serves the offsets below this
    bool is_delivered = false;  // all of it, or the bookmark has the rest
    runtime::MonotonicTime created_at;
    runtime::MonotonicTime used_at;     // when it was last asked for, or finished
    runtime::MonotonicTime expires_at;  // for the metric of expired fetches
  };
  using ReadKey = std::tuple<TopicIdPartition, LeaderEpoch, replication::Isolation, Offset>;
  enum class Goal : std::uint8_t { kFirst, kLargest };

  [[nodiscard]] Result<Located> locate(Attempt& attempt, Offset offset) const;
  template <typename T>
  [[nodiscard]] runtime::Task<Result<T>> run_attempts(PartitionRef partition,
                                                      std::function<runtime::Task<Result<T>>(Attempt&)> run);

  // remote_reader.cc
  [[nodiscard]] runtime::MonotonicTime now() const { return context_.here.shard().clock().now(); }
  [[nodiscard]] std::uint64_t pool_bytes() const;
  [[nodiscard]] bool has_buffers();
  [[nodiscard]] bool make_room(std::uint64_t bytes);
  // Null if remote.log.reader.max.pending.tasks is reached.
  [[nodiscard]] PendingSlot take_pending_slot();
  void schedule_reads();
  runtime::Task<void> start_reads();
  void announce_progress();
  [[nodiscard]] std::shared_ptr<PendingRead> find_read(const ReadKey& key) const;
  [[nodiscard]] std::shared_ptr<PendingRead> find_or_queue(const ReadKey& key, const PartitionRef& partition,
                                                           replication::ReadRequest request, ReadOptions options);
  runtime::Task<void> run_read(std::shared_ptr<PendingRead> pending, std::uint64_t spare_bytes);
  [[nodiscard]] runtime::Task<void> wait_for_progress(runtime::Duration timeout);
  void deliver(const std::string& topic, PendingRead& pending, const replication::ReadRequest& request,
               bool is_provisional, replication::PartitionRead& out);
  [[nodiscard]] runtime::Task<Result<Records>> read_records(Attempt& attempt, replication::ReadRequest request,
                                                            std::uint64_t spare_bytes);
  [[nodiscard]] runtime::Task<Result<>> add_aborted(Attempt& attempt, Offset from, Records& records);

  // remote_search.cc
  runtime::Task<void> run_search(runtime::Promise<Result<Found>> done, PartitionRef partition, std::int64_t timestamp);
  [[nodiscard]] runtime::Task<Result<Found>> find_uploaded_end(PartitionRef partition, std::int64_t timestamp);
  [[nodiscard]] runtime::Task<Result<Found>> find_first(Attempt& attempt, std::int64_t timestamp);
  [[nodiscard]] runtime::Task<Result<Found>> find_largest(Attempt& attempt);
  [[nodiscard]] runtime::Task<Result<Found>> search_segment(const Located& at, std::int64_t timestamp, Goal goal);
  [[nodiscard]] runtime::Task<Result<Offset>> find_stored_end(PartitionRef partition, Offset from);

  RemoteContext& context_;
  SegmentDownloads downloads_;
  std::map<ReadKey, std::shared_ptr<PendingRead>> reads_;
  std::deque<ReadKey> queue_;  // of reads that wait for memory
  bool is_scheduled_ = false;
  runtime::MonotonicTime throttled_until_;  // as far as the metric has counted
  runtime::MonotonicTime had_buffers_at_;
  std::uint64_t progress_ = 0;
  std::vector<runtime::Work> progress_callbacks_;
};

// The cache may hold bytes that were damaged in transit, and the segment may be new to this broker, or deleted.
// It gives up when the same segment fails twice.
template <typename T>
runtime::Task<Result<T>> RemoteReader::run_attempts(PartitionRef partition,
                                                    std::function<runtime::Task<Result<T>>(Attempt&)> run) {
  Attempt attempt{partition};
  for (;;) {
    auto result = co_await run(attempt);
    if (result || (result.error().code != Errc::kCorrupt && result.error().code != Errc::kNotFound)) co_return result;
    downloads_.evict(attempt.segment);
    if (!attempt.failed.insert(attempt.segment).second) {
      if (result.error().code == Errc::kNotFound) result.error().code = Errc::kStorage;
      co_return result;
    }
    DOHLE_CO_TRY(co_await context_.refresh(partition));
  }
}

}  // namespace dohle::broker
