// The settings of an instance, by Java's names.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <client/client_config.h>
#include <client/consumer_config.h>
#include <client/producer_config.h>
#include <dohle/streams/kafka_streams.h>

#include "core/task_config.h"

namespace dohle::v1::streams::detail {

template <typename Config>
struct ClientSettings {
  client::ClientConfig client;
  Config own;
};

struct StreamsConfig {
  TaskConfig task;
  bool is_exactly_once = false;
  bool is_classic = false;        // group.protocol
  bool fences_changelogs = true;  // with at_least_once
  std::int64_t threads = 1;
  std::int64_t standby_replicas = 0;  // in a classic group
  std::int64_t commit_interval_ms = 30'000;
  std::int64_t poll_ms = 100;
  std::int64_t task_timeout_ms = 300'000;
  std::int64_t purge_interval_ms = 30'000;
  std::int64_t buffered_records = 1000;  // per partition
  std::int64_t replication_factor = -1;
  std::int64_t cache_bytes = std::int64_t{10} << 20U;
  std::int64_t memory_bytes = std::int64_t{128} << 20U;
  std::int64_t checkpoint_interval_ms = 30'000;
  std::int64_t cleanup_delay_ms = 600'000;
  std::string state_dir = "/tmp/kafka-streams";
  std::optional<HostInfo> server;
  Settings tags;
  std::vector<std::string> trusted_names;  // of stores and repartition topics that an upgrade does not check

  client::ClientConfig admin;
  ClientSettings<client::ConsumerConfig> consumer;  // with the application's reset policy and instance id
  ClientSettings<client::ConsumerConfig> restore_consumer;
  ClientSettings<client::ConsumerConfig> global_consumer;
  ClientSettings<client::ProducerConfig> producer;

  // Logs a warning for each setting that has no effect. Topic patterns need a classic group.
  [[nodiscard]] static Result<StreamsConfig> parse(const Settings& settings, bool has_patterns = false);
};

}  // namespace dohle::v1::streams::detail
