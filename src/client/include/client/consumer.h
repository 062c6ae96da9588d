// Consumer: reads partitions, alone or as a member of a group, of the classic protocol or that of KIP-848. Lives on its
// cluster's shard; one caller at a time. Whoever is in a group calls poll() at least every max.poll.interval.ms.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/buffer.h>
#include <base/bytes.h>
#include <base/ids.h>
#include <client/admin.h>
#include <client/cluster.h>
#include <client/consumer_config.h>
#include <client/group_protocol.h>
#include <client/kafka_error.h>
#include <client/metrics.h>
#include <records/record.h>
#include <runtime/task.h>

namespace dohle::client {

// Views of the ConsumerRecords it is part of.
struct ConsumerRecord {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  records::TimestampType timestamp_type = records::TimestampType::kCreateTime;
  std::int32_t leader_epoch = -1;
  std::optional<Bytes> key;
  std::optional<Bytes> value;
  std::span<const records::Header> headers;
  std::int16_t delivery_count = 0;  // from 1 for a ShareConsumer; 0 otherwise
};

struct ConsumerPosition {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
};
using ConsumerPositions = std::map<TopicPartition, ConsumerPosition>;

// What one poll() gave, with the memory its records lie in. Partition by partition, in the order of offsets.
class ConsumerRecords {
 public:
  ConsumerRecords() = default;
  ConsumerRecords(ConsumerRecords&&) = default;
  ConsumerRecords& operator=(ConsumerRecords&&) = default;

  [[nodiscard]] bool empty() const { return records_.empty(); }
  // Of keys, values and headers.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t size() const { return records_.size(); }
  [[nodiscard]] auto begin() const { return records_.begin(); }
  [[nodiscard]] auto end() const { return records_.end(); }
  [[nodiscard]] const ConsumerRecord& operator[](std::size_t index) const { return records_[index]; }
  // The Consumer's position before it read `record`, which is one of these.
  [[nodiscard]] ConsumerPosition position_before(const ConsumerRecord& record) const;

  // The records that are added next follow this position.
  void begin_partition(ConsumerPosition position) { starts_[size()] = position; }
  // Copies a record in.
  void add(std::string_view topic, std::int32_t partition, std::int32_t leader_epoch, const records::RecordView& record,
           std::int16_t delivery_count = 0);
  void add(const ConsumerRecord& record);

 private:
  [[nodiscard]] Bytes keep(Bytes bytes);
  template <typename Headers>
  void keep_record(ConsumerRecord record, const Headers& headers);

  std::vector<ConsumerRecord> records_;
  std::map<std::size_t, ConsumerPosition> starts_;  // by the index of a partition's first record
  std::deque<std::vector<std::uint8_t>> blocks_;
  std::deque<std::vector<records::Header>> headers_;
  std::deque<std::string> topics_;
  std::size_t bytes_ = 0;
};

// The result of one fetch for a partition.
struct FetchedBatches {
  TopicPartition partition;
  std::int64_t from = 0;  // the position before; the first batch may begin earlier
  ConsumerPosition to;    // and after
  // In any format, without control batches and, with read_committed, without those of aborted transactions. The caller
  // may change their bytes.
  std::vector<Slice> batches;
  std::map<std::int64_t, std::int64_t> marker_times = {};  // the timestamps of the control batches, by offset
};

// Told of changes of a group member's assignment, inside poll() and close().
struct RebalanceListener {
  std::function<void(const std::vector<TopicPartition>&)> assigned = [](const auto&) {};
  std::function<void(const std::vector<TopicPartition>&)> revoked = [](const auto&) {};
  // No longer owned: the group has moved on without this member.
  std::function<void(const std::vector<TopicPartition>&)> lost = [](const auto&) {};
  // Asked before `revoked`: offsets that are committed before the partitions are let go.
  std::function<Offsets(const std::vector<TopicPartition>&)> done_so_far = {};
};

class Consumer {
 public:
  // `cluster` outlives the consumer.
  Consumer(Cluster& cluster, ConsumerConfig config);
  ~Consumer();
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  // Joins the group for these topics, or for all whose name `matches`; replaces what was subscribed before. Needs
  // group.id.
  void subscribe(std::vector<std::string> topics, RebalanceListener listener = {});
  void subscribe(std::function<bool(std::string_view)> matches, RebalanceListener listener = {});
  // With group.protocol=consumer: for all topics whose whole name matches this expression of RE2, which the coordinator
  // looks after.
  void subscribe_pattern(std::string pattern, RebalanceListener listener = {});
  // Without a group's help: exactly these. Replaces what was assigned before; known positions are kept.
  void assign(std::vector<TopicPartition> partitions);
  [[nodiscard]] runtime::Task<void> unsubscribe();
  // After assign() has replaced a subscription: releases the member's partitions for the rest of the group.
  [[nodiscard]] runtime::Task<void> leave_group();
  [[nodiscard]] bool is_subscribed() const;
  [[nodiscard]] bool is_assigned(const TopicPartition& partition) const;
  [[nodiscard]] std::vector<TopicPartition> assignment() const;
  // The next poll() joins the group again.
  void enforce_rebalance(std::string reason);

  // Up to max.poll.records; waits at most `timeout_ms` for the first. Fails with what the caller must decide: no offset
  // to begin at (kOffsetOutOfRange), no permission, a fenced or refused member, a corrupt record (kCorruptMessage; the
  // position stays before it).
  [[nodiscard]] runtime::Task<Answer<ConsumerRecords>> poll(std::int64_t timeout_ms);
  // Like poll(), but returns all that has been fetched, in whole batches that are not decompressed.
  [[nodiscard]] runtime::Task<Answer<std::vector<FetchedBatches>>> poll_batches(std::int64_t timeout_ms);
  // `observer` gets a partition's fetched bytes before a poll does: with markers and aborted batches, unchecked, and
  // possibly repeated. It must not call the consumer.
  void on_fetch(std::function<void(const TopicPartition&, Bytes)> observer);
  // Makes a waiting poll() return at once, empty.
  void wakeup();

  // With the leader epoch of the record before `offset`, a later truncation below it moves the position back.
  void seek(const TopicPartition& partition, std::int64_t offset, std::int32_t leader_epoch = -1);
  void seek_to_beginning(const std::vector<TopicPartition>& partitions);  // none named: all assigned
  void seek_to_end(const std::vector<TopicPartition>& partitions);
  // All assigned partitions go back to their committed offsets, which are asked for anew. Needs group.id.
  void rewind();
  // The size of the fetch responses that poll() has not finished reading.
  [[nodiscard]] std::size_t prefetched_bytes() const;
  // Frees all prefetched records, and returns to the position_before() the first unread record of each partition in
  // `unread`. Unlike seek(), it still detects a truncation, and does not move the partitions of take_recreated().
  void give_back(const ConsumerPositions& unread);
  // The partitions whose topic was re-created since the last call. A caller that may give back records calls it after
  // each poll(): their records and offsets from earlier polls are obsolete.
  std::vector<TopicPartition> take_recreated();
  // The offset of the next record; asks where needed.
  [[nodiscard]] runtime::Task<Answer<std::int64_t>> position(TopicPartition partition, std::int64_t timeout_ms);
  void pause(const std::vector<TopicPartition>& partitions);
  void resume(const std::vector<TopicPartition>& partitions);
  [[nodiscard]] std::vector<TopicPartition> paused() const;
  // Records behind the last one that poll() gave, as of the last fetch. While it is unknown, returns nothing and
  // has later polls find it out, also for a paused or idle partition, as Java's currentLag() does (KIP-695).
  [[nodiscard]] std::optional<std::int64_t> lag(const TopicPartition& partition) const;

  // Of all assigned partitions that have one.
  [[nodiscard]] Offsets positions() const;
  // With enable.auto.offset.store=false: the offsets for the next automatic commit. Fails, and stores none, if a
  // partition is not assigned.
  [[nodiscard]] Answer<> store_offsets(Offsets offsets);
  // Those that are not committed yet.
  [[nodiscard]] Offsets stored_offsets() const;
  // The positions of all assigned partitions, or these offsets. Repeats for default.api.timeout.ms. A member that the
  // group no longer counts gets kUnknownMemberId, kIllegalGeneration or kRebalanceInProgress.
  [[nodiscard]] runtime::Task<Answer<>> commit();
  [[nodiscard]] runtime::Task<Answer<>> commit(Offsets offsets);
  [[nodiscard]] runtime::Task<Answer<PerPartition<CommittedOffset>>> committed(std::vector<TopicPartition> partitions);
  [[nodiscard]] runtime::Task<PerPartition<ListedOffset>> offsets_for(
      std::map<TopicPartition, std::int64_t> timestamps);

  [[nodiscard]] GroupIdentity membership() const;
  // For Producer::send_offsets().
  [[nodiscard]] GroupMetadata group_metadata() const;
  [[nodiscard]] Metrics metrics() const;

  // Commits (with auto commit), leaves the group, stops. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();
  // Right after unsubscribe() or close(): the outcome of its commits.
  [[nodiscard]] Answer<> final_commit() const;
  // Whether those commit the positions.
  [[nodiscard]] bool auto_commits_positions() const;
  // Automatic commits use the positions that `unprocessed` returns instead of the consumer's own, which are further.
  void limit_auto_commits(std::function<ConsumerPositions()> unprocessed);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::client
