// SinkPositions: ties the positions of a sink task to its topics, and remembers what the task has missed.
//
// The brokers delete a group's offsets with their topic, so each partition also has an entry among Connect's source
// offsets: the topic id, when it replaced another id, and any loss that nobody has acknowledged.
// Used on the task's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>

#include "api/resuming_sink.h"
#include "runtime/sink_offsets.h"
#include "runtime/task_run.h"

namespace dohle::connect {

using RecordSpan = std::span<const kafka::ConsumerRecord>;

[[nodiscard]] inline bool starts_partition(RecordSpan records, std::size_t i) {
  return i == 0 || records[i - 1].partition != records[i].partition || records[i - 1].topic != records[i].topic;
}

// What replaces a partition's entry when an operator alters or resets its offset.
[[nodiscard]] Value acknowledged_entry(const Value& entry);

[[nodiscard]] inline std::string sink_group_id(const kafka::Settings& consumer, const std::string& connector) {
  return find_or(consumer, "group.id", "connect-" + connector);
}

// Whether a sink with these consumer settings fails at records that were deleted before it read them.
[[nodiscard]] inline bool stops_at_gap(const kafka::Settings& consumer) {
  return !consumer.contains("auto.offset.reset");
}
// The error of such a sink.
[[nodiscard]] Error gap_error(const std::string& gap);

class SinkPositions {
 public:
  SinkPositions(const TaskServices& services, std::string connector, TaskConsumer& consumer,
                runtime::Cancellation& interruption, bool stops_at_gap)
      : services_(services),
        connector_(std::move(connector)),
        consumer_(consumer),
        interruption_(interruption),
        stops_at_gap_(stops_at_gap) {}

  // Precedes the delivery of each poll, and updates gap(). kSourceChanged if a topic was re-created or a partition
  // truncated. Asks the brokers only about partitions that are new to the task, or whose offsets go back or jump.
  [[nodiscard]] Result<> verify(const ConsumerLag& lag, RecordSpan records);
  // Where the task begins in the partitions that verify() has found without a committed offset. Unless these are
  // committed, the next run cannot tell which records were deleted in the meantime.
  [[nodiscard]] PartitionOffsets take_starts() { return std::exchange(starts_, {}); }
  // Requires that all polled records were delivered. Advances idle partitions past their transaction markers and
  // aborted records, and returns their new positions. Updates gap() for a partition whose unread records are all gone.
  [[nodiscard]] PartitionOffsets skip_empty_offsets();
  void advance(const kafka::TopicPartition& partition, std::int64_t next) { states_[partition].next = next; }
  void forget(const kafka::TopicPartition& partition) { states_.erase(partition); }
  [[nodiscard]] std::string topic_id(const kafka::TopicPartition& partition) const;
  // Describes records that were deleted before the task read them. Empty if there are none.
  [[nodiscard]] std::string gap() const;
  // The same for a gap at which the task must stop. That excludes one that an earlier run has passed.
  [[nodiscard]] const std::string& fatal_gap() const { return fatal_gap_; }
  // Follows the delivery of each poll. Returns the partitions whose buffered records retention may soon delete.
  [[nodiscard]] std::vector<SinkPartition> expiring(RecordSpan delivered, const BufferedOffsets& buffered);

 private:
  struct Buffer {
    std::int64_t first_offset = -1;
    std::int64_t opened_ms = 0;
    std::int64_t oldest_ms = 0;
    std::int64_t bytes = 0;
  };
  struct State {
    Value key;
    Value entry;
    std::int64_t next = -1;
    bool has_records = false;
    bool is_at_log_start = false;  // `next` is the log start offset, of which the consumer may have seen an earlier one
    Buffer buffer = {};
  };
  // The first polled offset of each partition; nothing for one without records.
  using FirstOffsets = std::map<kafka::TopicPartition, std::optional<std::int64_t>>;
  // The offset that the task has expected, and the later one at which the consumer continues.
  using Jumps = std::map<kafka::TopicPartition, std::pair<std::int64_t, std::int64_t>>;

  [[nodiscard]] Jumps first_jumps(RecordSpan records) const;
  // Stores a gap for each jump over deleted offsets. Returns the ends of the other jumps.
  [[nodiscard]] Result<PartitionOffsets> check_jumps(const Jumps& jumps);
  [[nodiscard]] Result<> verify_with_brokers(const FirstOffsets& partitions);
  [[nodiscard]] Result<> verify_partition(const kafka::TopicPartition& partition, const std::string& topic_id,
                                          std::optional<std::int64_t> first, State& state);
  void find_starts(const std::vector<kafka::TopicPartition>& partitions);
  void store(State& state, Value entry);

  const TaskServices& services_;
  std::string connector_;
  TaskConsumer& consumer_;
  runtime::Cancellation& interruption_;
  bool stops_at_gap_;
  std::string fatal_gap_;
  PartitionOffsets starts_;
  std::map<kafka::TopicPartition, State> states_;
  Retentions retentions_;
  runtime::MonotonicTime next_retention_check_;
};

}  // namespace dohle::connect
