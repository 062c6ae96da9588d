#include "node/request_settings.h"

#include <algorithm>
#include <chrono>

#include <base/topic_name.h>
#include <broker/config/authorizer_settings.h>
#include <broker/config/module_settings.h>

#include "config/remote_settings.h"

namespace dohle::broker {

using config::ServerConfig;
using config::Values;

RequestSettings request_settings(const ServerConfig& server, const NodeOptions& options) {
  const Values& values = server.values();
  RequestSettings out;
  out.auto_create_topics = values.get_bool("auto.create.topics.enable");
  out.fetch_max_bytes = values.get_int("fetch.max.bytes");
  out.max_request_partition_size_limit = values.get_int("max.request.partition.size.limit");
  out.request_timeout_ms = values.get_int("request.timeout.ms");
  out.enlist_pause_ms = values.get_int("add.partitions.to.txn.retry.backoff.ms");
  out.enlist_patience_ms =
      std::min(values.get_int("add.partitions.to.txn.retry.backoff.max.ms"), out.request_timeout_ms);
  out.quota_window = {.count = values.get_int("quota.window.num"),
                      .size = std::chrono::seconds(values.get_int("quota.window.size.seconds"))};
  out.prefer_near_replicas = config::prefers_near_replicas(server);
  out.authorizer = config::authorizer_config(server);
  out.token_secret_key = config::token_config(server).secret_key;
  out.advertise_peer_address = options.advertise_peer_address;
  out.working_directory = options.working_directory;
  return out;
}

InternalTopicShape topic_shape(const ServerConfig& server, std::string_view topic) {
  const Values& values = server.values();
  const auto text = [&](std::string_view name) { return std::to_string(values.get_int(name)); };
  const auto factor = [&](std::string_view name) { return static_cast<std::int16_t>(values.get_int(name)); };
  if (topic == kConsumerOffsetsTopic) {
    return {values.get_int("offsets.topic.num.partitions"),
            factor("offsets.topic.replication.factor"),
            {{"cleanup.policy", "compact"},
             {"compression.type", "producer"},
             {"segment.bytes", text("offsets.topic.segment.bytes")}}};
  }
  if (topic == kTransactionStateTopic) {
    return {values.get_int("transaction.state.log.num.partitions"),
            factor("transaction.state.log.replication.factor"),
            {{"cleanup.policy", "compact"},
             {"compression.type", "uncompressed"},
             {"min.insync.replicas", text("transaction.state.log.min.isr")},
             {"segment.bytes", text("transaction.state.log.segment.bytes")},
             {"unclean.leader.election.enable", "false"}}};
  }
  if (topic == kShareGroupStateTopic) {
    // Updates of one key build on each other, so the topic is pruned by its coordinator and not compacted.
    return {values.get_int("share.coordinator.state.topic.num.partitions"),
            factor("share.coordinator.state.topic.replication.factor"),
            {{"cleanup.policy", "delete"},
             {"compression.type", "producer"},
             {"min.insync.replicas", text("share.coordinator.state.topic.min.isr")},
             {"retention.ms", "-1"},
             {"segment.bytes", text("share.coordinator.state.topic.segment.bytes")}}};
  }
  if (topic == tiering::kMetadataTopic) {
    const auto remote = config::remote_storage_config(server).value_or(std::nullopt);
    const config::MetadataTopicConfig wanted = remote ? remote->metadata_topic : config::MetadataTopicConfig{};
    // Its records are the only way to the remote segments, so no default of the cluster may endanger them.
    return {wanted.partitions,
            wanted.replication_factor,
            {{"cleanup.policy", "delete"},
             {"flush.messages", "1"},
             {"min.insync.replicas", std::to_string(wanted.min_insync_replicas)},
             {"remote.storage.enable", "false"},
             {"retention.bytes", "-1"},
             {"retention.ms", std::to_string(wanted.retention_ms)},
             {"unclean.leader.election.enable", "false"}}};
  }
  // -1 leaves the choice to the controller.
  const auto if_set = [&](std::string_view name) { return server.is_set(name) ? values.get_int(name) : -1; };
  return {if_set("num.partitions"), static_cast<std::int16_t>(if_set("default.replication.factor")), {}};
}

}  // namespace dohle::broker
