// PartitionReader: reads assigned partitions without a group, record by record like a Consumer, or in whole batches
// that are not decompressed. Lives on its cluster's shard; one caller at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include <base/buffer.h>
#include <base/ids.h>
#include <client/consumer.h>

namespace dohle::client {

// What one fetch has brought for a partition.
struct FetchedBatches {
  TopicPartition partition;
  std::int64_t from = 0;  // the position before; the first batch may begin earlier
  ConsumerPosition to;    // and after
  // In any format, without control batches and, with read_committed, without those of aborted transactions. The caller
  // may change their bytes.
  std::vector<Slice> batches;
  std::map<std::int64_t, std::int64_t> marker_times = {};  // the timestamps of the control batches, by offset
};

class PartitionReader {
 public:
  // `cluster` outlives the reader. The group settings of `config` are ignored.
  PartitionReader(Cluster& cluster, ConsumerConfig config);
  ~PartitionReader();
  PartitionReader(const PartitionReader&) = delete;
  PartitionReader& operator=(const PartitionReader&) = delete;

  // These work like those of Consumer.
  void assign(const std::vector<TopicPartition>& partitions);
  // With the leader epoch of the record before `offset`, a later truncation below it moves the position back.
  void seek(const TopicPartition& partition, std::int64_t offset, std::int32_t leader_epoch = -1);
  void seek_to_beginning(const std::vector<TopicPartition>& partitions);
  void pause(const std::vector<TopicPartition>& partitions);
  void resume(const std::vector<TopicPartition>& partitions);
  [[nodiscard]] Offsets positions() const;
  [[nodiscard]] runtime::Task<Answer<ConsumerRecords>> poll(std::int64_t timeout_ms);
  void wakeup();

  // All that has been fetched for the partitions that are not paused. Waits and fails like poll().
  [[nodiscard]] runtime::Task<Answer<std::vector<FetchedBatches>>> poll_batches(std::int64_t timeout_ms);

  // `observer` gets a partition's fetched bytes before a poll does: with markers and aborted batches, unchecked, and
  // possibly repeated. It must not call the reader.
  void on_fetch(std::function<void(const TopicPartition&, Bytes)> observer);

  // Must be awaited before destruction, when no poll is running.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::client
