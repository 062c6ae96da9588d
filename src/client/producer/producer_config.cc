#include <client/producer_config.h>

#include <algorithm>
#include <limits>

#include <base/config_keys.h>
#include <base/property_lists.h>
#include <fmt/core.h>
#include <runtime/clock.h>

#include "core/foreign_settings.h"
#include "core/setting_names.h"

namespace dohle::client {

namespace {

constexpr std::int64_t kMaxInt = std::numeric_limits<std::int32_t>::max();
constexpr std::int32_t kMaxInFlightWithIdempotence = 5;

Result<records::Compression> compression_of(const Properties& properties, std::string_view name) {
  records::Compression out{*records::compression_type(name), std::nullopt};
  const std::string key = fmt::format("compression.{}.level", name);
  if (!properties.contains(key)) return out;
  std::int64_t min = 1;
  std::int64_t max = 17;
  if (out.type == records::CompressionType::kGzip) min = -1, max = 9;
  if (out.type == records::CompressionType::kZstd) min = -131072, max = 22;
  DOHLE_TRY(read_keys(properties, {config_key(key, out.level.emplace(), min, max, "Codec level.")}, kKafkaWording));
  return out;
}

Result<bool> is_round_robin(std::string_view name) {
  if (name.empty()) return false;
  if (name == "org.apache.kafka.clients.producer.RoundRobinPartitioner") return true;
  return fail(Errc::kInvalidConfig,
              fmt::format("partitioner.class {} is a Java class that is not supported: only "
                          "org.apache.kafka.clients.producer.RoundRobinPartitioner is, and functions of the program",
                          name));
}

// Values that are checked or converted after they are read.
struct ProducerInputs {
  std::string acks = "all";
  std::string codec = "none";
  std::string partitioner = "murmur2_random";
  std::string partitioner_class;
  std::string transactional_id;
  bool two_phases = false;
  std::int64_t request_timeout_ms = 30'000;
};

Result<> read_partitioning(const Properties& properties, const ProducerInputs& inputs, ProducerConfig& config) {
  DOHLE_ASSIGN(config.partitioner_round_robin, is_round_robin(inputs.partitioner_class));
  if (inputs.partitioner == "random") config.partitioner_ignore_keys = true;
  if (inputs.partitioner.starts_with("consistent")) config.key_hash = KeyHash::kCrc32;
  if (inputs.partitioner.starts_with("fnv1a")) config.key_hash = KeyHash::kFnv1a;
  config.hashes_null_keys = !inputs.partitioner.ends_with("random");
  if (config.partitioner_rack_aware && setting_text(properties, "client.rack").empty()) {
    return fail(Errc::kInvalidConfig, "partitioner.rack.aware=true needs a client.rack");
  }
  return {};
}

Result<> read_transactions(const Properties& properties, const ProducerInputs& inputs, ProducerConfig& config) {
  if (inputs.two_phases) return fail(Errc::kInvalidConfig, "transaction.two.phase.commit.enable is not supported yet");
  if (!properties.contains("transactional.id")) return {};
  config.transactional_id = inputs.transactional_id;
  if (config.transactional_id->empty()) {
    return fail(Errc::kInvalidConfig, "Invalid value  for configuration transactional.id: String must be non-empty");
  }
  if (!config.enable_idempotence) {
    return fail(Errc::kInvalidConfig, "Cannot set a transactional.id without also enabling idempotence.");
  }
  return {};
}

ConfigKeys producer_keys(ProducerConfig& config, ProducerInputs& inputs) {
  return {
      choice_key("acks", inputs.acks, {"all", "-1", "0", "1"}, "Replicas that must acknowledge a batch.", kExactCase),
      choice_key("compression.type", inputs.codec, {"none", "gzip", "snappy", "lz4", "zstd"}, "The codec.", kExactCase),
      config_key("batch.size", config.batch_size, 0, kMaxInt, "Size at which a batch is sent."),
      config_key("linger.ms", config.linger_ms, 0, kMaxInt, "How long a batch waits for more records."),
      config_key("buffer.memory", config.buffer_memory, 0, INT64_MAX, "Memory for unacknowledged records."),
      config_key("max.request.size", config.max_request_size, 0, kMaxInt, "Size limit of a request."),
      config_key("max.block.ms", config.max_block_ms, 0, INT64_MAX, "How long a send waits for metadata or memory."),
      config_key("delivery.timeout.ms", config.delivery_timeout_ms, 0, kMaxInt, "Time limit of a send, with retries."),
      config_key("retries", config.retries, 0, kMaxInt, "How often a batch is sent again."),
      config_key("max.in.flight.requests.per.connection", config.max_in_flight_requests_per_connection, 1, kMaxInt,
                 "Unacknowledged requests per broker."),
      config_key("partitioner.ignore.keys", config.partitioner_ignore_keys, "Chooses partitions without the key."),
      config_key("partitioner.rack.aware", config.partitioner_rack_aware, "Prefers leaders in client.rack."),
      config_key("partitioner.class", inputs.partitioner_class, "One of Java's built-in partitioners."),
      choice_key("partitioner", inputs.partitioner,
                 {"random", "consistent", "consistent_random", "murmur2", "murmur2_random", "fnv1a", "fnv1a_random"},
                 "One of librdkafka's partitioners."),
      config_key("enable.idempotence", config.enable_idempotence, "Deduplicates retries."),
      config_key("transactional.id", inputs.transactional_id, "Enables transactions."),
      config_key("transaction.timeout.ms", config.transaction_timeout_ms, 0, kMaxInt, "Time limit of a transaction."),
      config_key("transaction.two.phase.commit.enable", inputs.two_phases, "Not supported."),
      config_key("request.timeout.ms", inputs.request_timeout_ms, 0, kMaxInt, "Time limit of one request.")};
}

}  // namespace

SettingNames producer_setting_names() {
  ProducerConfig config;
  ProducerInputs inputs;
  return key_names(producer_keys(config, inputs),
                   {"compression.gzip.level", "compression.lz4.level", "compression.zstd.level"});
}

Result<ProducerConfig> ProducerConfig::from(const Properties& given) {
  const Properties properties = translate_librdkafka(given);
  ProducerConfig config;
  ProducerInputs inputs;
  DOHLE_TRY(read_keys(properties, producer_keys(config, inputs), kKafkaWording));
  config.max_block_ms = runtime::from_ms(config.max_block_ms).ms();
  config.acks = static_cast<std::int16_t>(setting_integer(inputs.acks).value_or(-1));
  DOHLE_ASSIGN(config.compression, compression_of(properties, inputs.codec));
  DOHLE_TRY(read_partitioning(properties, inputs, config));
  // Without a word about it, idempotence gives way to settings that exclude it.
  const bool excluded = config.acks != -1 || config.retries == 0 ||
                        config.max_in_flight_requests_per_connection > kMaxInFlightWithIdempotence;
  if (!properties.contains("enable.idempotence")) config.enable_idempotence = !excluded;
  if (config.enable_idempotence && excluded) {
    return fail(
        Errc::kInvalidConfig,
        "enable.idempotence needs acks=all, retries above 0 and max.in.flight.requests.per.connection of at most 5");
  }
  DOHLE_TRY(read_transactions(properties, inputs, config));
  // librdkafka's time limit may be shorter than that of a request.
  if (given.contains("message.timeout.ms") && !given.contains("delivery.timeout.ms")) {
    config.has_message_timeout = !given.contains("max.block.ms");
    if (config.delivery_timeout_ms > config.linger_ms) return config;
    return fail(Errc::kInvalidConfig, "message.timeout.ms must be greater than linger.ms");
  }
  const std::int64_t least_ms = std::min(config.linger_ms + inputs.request_timeout_ms, kMaxInt);
  if (config.delivery_timeout_ms < least_ms && properties.contains("delivery.timeout.ms")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("delivery.timeout.ms is {} and must be at least linger.ms + request.timeout.ms, {}",
                            config.delivery_timeout_ms, least_ms));
  }
  config.delivery_timeout_ms = std::max(config.delivery_timeout_ms, least_ms);
  return config;
}

Result<ProducerConfig> ProducerConfig::for_application(const Properties& properties) {
  DOHLE_ASSIGN(ProducerConfig config, from(properties));
  const std::string_view name = librdkafka_setting_in(properties);
  if (name.empty() || properties.contains("partitioner")) return config;
  config.key_hash_error = fmt::format(
      "{} is a setting of librdkafka, which places keys in other partitions than Java's clients do. To send records "
      "with keys, set partitioner=consistent_random for librdkafka's partitions, or murmur2_random for Java's",
      name);
  return config;
}

}  // namespace dohle::client
