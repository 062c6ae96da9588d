// Connector: what reads from or writes to one kind of system. It knows that system alone: conversion, retries, errors,
// dead letters, offsets and progress are the worker's.
//
// Threads: each task has one of its own, where it is made, used and destroyed, and may block. It asks its interruption
// in between, or waits there, so that it ends soon when it is to.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <connect/schema.h>
#include <connect/transform.h>
#include <runtime/clock.h>
#include <runtime/file_system.h>
#include <runtime/live/cancellation.h>

namespace dohle::connect {

class Sensors;

// Whether the same may work later: the other side is away, or busy.
[[nodiscard]] inline bool is_worth_another_try(const Error& error) {
  return error.code == Errc::kClosed || error.code == Errc::kTimedOut || error.code == Errc::kWouldBlock;
}

struct TaskContext {
  const Config& config;
  std::size_t task = 0;  // of so many
  std::size_t tasks = 1;
  // Where a source goes on: the last offset of a partition whose records are stored; null for a new one.
  std::function<Value(const Value& partition)> stored_offset;
  runtime::Cancellation& interruption;
  runtime::FileSystem& files;
  runtime::Clock& clock;
  // All partitions of the source that have one, with it.
  std::function<std::vector<std::pair<Value, Value>>()> stored_offsets = {};
  Sensors* sensors = nullptr;  // of the task; a worker always sets it
  // For a sink: asks the brokers how many partitions a topic has. Blocks.
  std::function<Result<std::size_t>(const std::string& topic)> partition_count = {};
  // The tracked topics of the connector that it first used on a worker of Kafka, or of release 1.3 or earlier.
  std::set<std::string> inherited_topics = {};
};

struct SourceRecord {
  Value partition;    // of the source: a map that names a table, a file ...
  Value offset;       // in it, after this record; null: none
  std::string topic;  // empty: nothing is sent, the offset alone is kept
  std::optional<std::int64_t> timestamp_ms = {};
  SchemaAndValue key = {};
  SchemaAndValue value = {};
  std::vector<Header> headers = {};
  std::optional<std::int32_t> topic_partition = {};  // nothing: the producer chooses
  std::optional<Error> error = {};  // kMalformed: the source could not convert this record; errors.tolerance applies
  std::size_t forwarded = 0;  // above 0: nothing is sent, because the task has itself stored so many records in `topic`
};

// Whether a source has more than the task has read.
enum class Backlog : std::uint8_t { kUnknown, kNone, kSome };

// What a source adds to its task's status. The runtime asks after every poll, and derives the task's health from it.
struct SourceHealth {
  std::optional<std::int64_t> lag = {};  // records that are not stored yet
  std::optional<std::int64_t> lag_ms = {};
  std::string trouble = {};  // what it is waiting for
  std::string warning = {};
  std::optional<std::int64_t> lag_bytes = {};  // of a log
  // From the source itself, not from the absence of records. If it is kUnknown and `lag` is set, `lag` decides.
  Backlog backlog = Backlog::kUnknown;
  std::string unknown_because = {};  // why the source cannot be asked for its backlog; the health is then UNKNOWN
  // When the source last responded about its backlog; nothing: in this poll. The response expires
  // task.stall.timeout.ms after the next one was due.
  std::optional<runtime::MonotonicTime> measured_at = {};
  runtime::Duration measure_interval = {};
  // How far the task has read. If it is set, only a change of it is progress, so that heartbeats are not, and skipped
  // events are. Otherwise stored records are progress.
  std::string position = {};
  std::string incomplete_because = {};  // why the copy differs from the source; the health is then FAILING
};

class SourceTask {
 public:
  virtual ~SourceTask() = default;
  // What has come since the last call; waits for some time when nothing has. Whatever it gave was stored before it is
  // called again, or the task is made anew, unless max_polls_in_flight() is above 1.
  [[nodiscard]] virtual Result<std::vector<SourceRecord>> poll() = 0;
  // Makes a blocked poll() return soon, with any result. Must be thread-safe and should not block: the runtime calls it
  // from another thread when a stopping task does not return. It may be called more than once, and between two calls
  // of poll(), but never during construction or destruction.
  virtual void cancel() {}
  // Called once when the task stops in order, for a task that stores records itself. It may wait a few seconds for
  // those in flight, and returns their offsets like a last poll.
  [[nodiscard]] virtual std::vector<SourceRecord> drain() { return {}; }

  // The rest must not block.

  // How many polls may have records that are not stored yet. It does not apply to exactly-once delivery.
  [[nodiscard]] virtual std::size_t max_polls_in_flight() const { return 1; }
  // Called once for each poll that gave records, in order, when they are stored: the offset that each got in its
  // topic, or -1 if it was not sent.
  virtual void stored(std::span<const std::int64_t> /*offsets*/) {}
  // Whether a task that restarts soon sends a rejected record without the others. If not, it is not restarted.
  [[nodiscard]] virtual bool isolates_rejected_records() const { return false; }
  [[nodiscard]] virtual SourceHealth health() const { return {}; }
};

struct SinkRecord {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  SchemaAndValue key = {};
  SchemaAndValue value = {};
  std::vector<Header> headers = {};
  // Where the record was consumed, before any transform. The view is valid until put() returns.
  std::string_view original_topic = {};
  std::int32_t original_partition = 0;
};

// A consumed partition: topic and partition number, before any transform.
using SinkPartition = std::pair<std::string, std::int32_t>;

class SinkTask {
 public:
  virtual ~SinkTask() = default;
  // Delivers all of them, or none and says why. They come again after an error that is worth another try; after
  // kMalformed one by one, where the worker may pass over the one that cannot be delivered.
  [[nodiscard]] virtual Result<> put(const std::vector<SinkRecord>& records) = 0;
  // Makes a blocked call return soon. The contract is that of SourceTask::cancel().
  virtual void cancel() {}

  // Whether a record can overwrite an earlier one. The records of a topic's partitions then come by their timestamps.
  [[nodiscard]] virtual bool needs_timestamp_order() const { return false; }

  // The rest is for a sink whose put() only buffers records.

  // Writes the buffered records that are due; errors are as for put(). While records are buffered, it is called after
  // every poll and every put(), and again as long as first_buffered_offsets() changes. Those offsets are committed
  // before each call.
  [[nodiscard]] virtual Result<> flush_due() { return {}; }
  // For each partition with buffered records, the offset of the first one. The runtime commits no offset beyond it.
  [[nodiscard]] virtual std::map<SinkPartition, std::int64_t> first_buffered_offsets() const { return {}; }
  // Whether those offsets must be committed again before the next flush_due(). The commit proves that the task still
  // owns its partitions.
  [[nodiscard]] virtual bool awaits_ownership_check() const { return false; }
  // Drops what is buffered for a partition that was revoked or lost. Its next owner starts at the committed offset.
  virtual void close(const SinkPartition& /*partition*/) {}
};

struct Plugin {
  std::string_view class_name;
  bool is_source = false;
  const ConfigKeys& (*keys)() = nullptr;  // its own, beside those of every connector
  // What a look at several settings, or at the other side, tells. May block for some seconds.
  ConfigErrors (*check)(const Config& config) = [](const Config&) { return ConfigErrors(); };
  // Set if the class also exists as a vendor's jar, which may accept more: the part of `check` that needs no server.
  ConfigErrors (*check_offline)(const Config& config) = nullptr;
  // How many tasks there is work for, of at most `most`.
  std::size_t (*tasks)(const Config& config, std::size_t most) = [](const Config&, std::size_t most) { return most; };
  Result<std::unique_ptr<SourceTask>> (*make_source)(TaskContext context) = nullptr;
  Result<std::unique_ptr<SinkTask>> (*make_sink)(TaskContext context) = nullptr;
  bool needs_permission = false;  // it reaches the worker's own machine: plugin.path has to name it
  // Whether the settings of this worker allow what the connector's ask for; none: always.
  ConfigErrors (*permit)(const PropertyMap& worker, const Config& config) = nullptr;
  bool takes_any_key = false;                         // beside those that it names
  bool (*takes_key)(std::string_view key) = nullptr;  // whether it knows one whose name holds a part of what is asked
};

}  // namespace dohle::connect
