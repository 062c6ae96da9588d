// The producer's settings, by Kafka's names; times in ms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <base/result.h>
#include <client/client_config.h>
#include <records/compression.h>

namespace dohle::client {

enum class KeyHash : std::uint8_t { kMurmur2, kCrc32, kFnv1a };

struct ProducerConfig {
  std::int16_t acks = -1;  // all
  records::Compression compression;
  std::size_t batch_size = 16'384;
  std::int64_t linger_ms = 5;
  std::size_t buffer_memory = 33'554'432;
  std::size_t max_request_size = 1'048'576;
  std::int64_t max_block_ms = 60'000;
  std::int64_t delivery_timeout_ms = 120'000;
  std::int64_t retries = 2'147'483'647;
  std::int32_t max_in_flight_requests_per_connection = 5;
  bool enable_idempotence = true;
  bool partitioner_ignore_keys = false;
  bool partitioner_round_robin = false;  // partitioner.class is Kafka's RoundRobinPartitioner
  std::optional<std::string> transactional_id;
  std::int64_t transaction_timeout_ms = 60'000;  // what is open for longer is aborted by the coordinator
  // Not a Kafka setting. Records fail with kUnknownTopicOrPartition once their topic has been missing for this long,
  // instead of waiting until delivery.timeout.ms for it to be created again. Transactions ignore it.
  std::optional<std::int64_t> missing_topic_timeout_ms = {};
  // Not a Kafka setting. When a broker rejects a batch for invalid records, only those fail, and the others are sent
  // again in order. For a producer that unrelated callers share. Not for transactions.
  bool isolates_invalid_records = false;
  // Both come from librdkafka's setting `partitioner`.
  KeyHash key_hash = KeyHash::kMurmur2;
  bool hashes_null_keys = false;
  bool partitioner_rack_aware = false;  // KIP-1123
  // message.timeout.ms without max.block.ms: delivery_timeout_ms alone limits the wait for an unreachable cluster.
  bool has_message_timeout = false;
  // Not a Kafka setting. Unless it is empty, a record whose partition depends on the hash of its key fails with it.
  std::string key_hash_error = {};

  // Takes the keys it knows. kInvalidConfig names what is wrong, contradictions between keys too.
  [[nodiscard]] static Result<ProducerConfig> from(const Properties& properties);
  // The same for an application. One that was written for librdkafka has to name its partitioner, or keys would move.
  [[nodiscard]] static Result<ProducerConfig> for_application(const Properties& properties);
};

}  // namespace dohle::client
