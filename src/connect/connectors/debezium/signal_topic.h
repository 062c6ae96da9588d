// SignalTopic: the signals of signal.kafka.topic, if signal.enabled.channels has "kafka". Blocks.
//
// A record's key is topic.prefix, and its value is {"type": ..., "data": {...}}. How far the topic has been read is
// part of the connector's offset, so a signal and its effect are stored together. Without that, reading begins at the
// offset that Debezium has committed for the group, or at the first record.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <base/result.h>
#include <connect/connector.h>

#include "api/clients.h"
#include "connectors/debezium/incremental_snapshot.h"

namespace dohle::connect::debezium {

class SignalTopic {
 public:
  // Continues from `offset`, which may be null. `config` must outlive this.
  SignalTopic(const Config& config, const Value& offset);

  // Passes the signals that have arrived to `snapshot`. The first call waits for all that the topic has. After an
  // error, continue with a new SignalTopic.
  [[nodiscard]] Result<> deliver(IncrementalSnapshot& snapshot, ChunkSource& source,
                                 runtime::Cancellation& interruption, runtime::MonotonicTime now);
  // Adds the progress to a connector's offset.
  void save(Value& offset) const;

 private:
  using Ends = std::map<kafka::TopicPartition, std::int64_t>;
  [[nodiscard]] Result<> read(IncrementalSnapshot& snapshot, ChunkSource& source, runtime::Cancellation& interruption);
  // Opens the consumer at the next signals. Returns the end offsets.
  [[nodiscard]] Result<Ends> open(runtime::Cancellation& interruption);
  // Does not block. True if the topic has been created or has got more partitions.
  [[nodiscard]] bool has_new_partitions(runtime::MonotonicTime now);
  [[nodiscard]] Result<> take(const kafka::ConsumerRecord& record, IncrementalSnapshot& snapshot, ChunkSource& source);

  const Config& config_;
  std::string topic_;  // empty: the channel is off
  std::optional<kafka::Admin> admin_;
  std::optional<kafka::Consumer> consumer_;
  std::size_t assigned_partitions_ = 0;
  std::optional<kafka::Future<kafka::TopicDescription>> description_;
  runtime::MonotonicTime next_description_;
  std::map<std::int32_t, std::int64_t> next_offsets_;  // by partition, after this connector's last signal
};

}  // namespace dohle::connect::debezium
