// DeadLetterWriter: writes the records that a share group has rejected, or has failed to process too often, to its dead
// letter topic (KIP-1191), on this broker or another. One for each shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <base/buffer.h>
#include <base/ids.h>
#include <replication/broker_peers.h>
#include <runtime/per_shard.h>
#include <runtime/task.h>
#include <security/authorizer.h>

#include "produce/append_call.h"
#include "produce/slow_appends.h"
#include "shard/broker_shard.h"
#include "share/in_flight_records.h"

namespace dohle::broker {

struct DeadLetterRoute {
  std::string group;
  TopicIdPartition source;  // led on this shard
  std::string source_topic;
  std::string topic;
  bool copies_record = false;  // its key and value
};

struct DeadLetterCounts {
  std::uint64_t written = 0;
  std::uint64_t discarded = 0;
  std::uint64_t failed_writes = 0;
};

class DeadLetterWriter {
 public:
  DeadLetterWriter(BrokerShard& here, security::Authorizer& authorizer,
                   const runtime::PerShard<SlowAppends>& slow_appends,
                   const runtime::PerShard<SchemaValidation>& validations)
      : here_(here),
        authorizer_(authorizer),
        slow_appends_(slow_appends),
        validations_(validations),
        peers_(here, "dead-letters") {}

  // Writes one batch with acks=all, and returns how many of the first `letters` are done. 0 after a failure: try
  // again, which can write a record twice. Letters count as done without a write only if the group has no dead letter
  // topic any more. `letters` are sorted and outlive the task.
  [[nodiscard]] runtime::Task<std::size_t> write(DeadLetterRoute route, std::span<const DeadLetter> letters);
  [[nodiscard]] const DeadLetterCounts& counts() const { return counts_; }
  // Fails the requests to other brokers.
  [[nodiscard]] runtime::Task<void> close() { return peers_.close(); }

 private:
  [[nodiscard]] std::size_t max_batch_bytes(const std::string& topic) const;
  runtime::Task<protocol::ErrorCode> create_topic(std::string topic);
  runtime::Task<protocol::ErrorCode> produce(std::string topic, std::int32_t source_partition, Slice batch);
  void note_failure(const DeadLetterRoute& route, std::string_view reason, bool is_transient = false);

  BrokerShard& here_;
  security::Authorizer& authorizer_;
  const runtime::PerShard<SlowAppends>& slow_appends_;
  const runtime::PerShard<SchemaValidation>& validations_;
  DeadLetterCounts counts_;
  replication::BrokerPeers peers_;
  std::uint64_t transient_failures_ = 0;  // since the last successful write
  runtime::MonotonicTime next_failure_log_{};
};

}  // namespace dohle::broker
