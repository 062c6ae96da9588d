#include <broker/config/module_settings.h>

#include <algorithm>
#include <chrono>

#include <base/ascii.h>
#include <base/collections.h>
#include <security/ip_address.h>

#include "config/listener_prefix.h"
#include "config/server_checks.h"

namespace dohle::broker::config {
namespace {

storage::BrokerCompression compression(std::string_view name) {
  if (name == "producer") return storage::BrokerCompression::kProducer;
  if (name == "gzip") return storage::BrokerCompression::kGzip;
  if (name == "snappy") return storage::BrokerCompression::kSnappy;
  if (name == "lz4") return storage::BrokerCompression::kLz4;
  if (name == "zstd") return storage::BrokerCompression::kZstd;
  return storage::BrokerCompression::kUncompressed;
}

storage::TieringConfig tiering_config(const Values& topic) {
  const auto value_or = [&topic](std::string_view name, std::int64_t follows, std::int64_t followed) {
    return topic.get_long(name) == follows ? followed : topic.get_long(name);
  };
  storage::TieringConfig out{.enabled = topic.get_bool("remote.storage.enable"),
                             .copy_disabled = topic.get_bool("remote.log.copy.disable"),
                             .delete_on_disable = topic.get_bool("remote.log.delete.on.disable")};
  out.local_retention_ms = value_or("local.retention.ms", -2, topic.get_long("retention.ms"));
  out.local_retention_bytes = value_or("local.retention.bytes", -2, topic.get_long("retention.bytes"));
  out.copy_lag_ms = value_or("remote.copy.lag.ms", -1, out.local_retention_ms);
  out.copy_lag_bytes = value_or("remote.copy.lag.bytes", -1, out.local_retention_bytes);
  return out;
}

// An unknown id means no compression.
records::CompressionType codec_of(std::int32_t id) {
  return static_cast<records::CompressionType>(id >= 0 && id < records::kCompressionTypes ? id : 0);
}

coordinator::ConsumerGroupConfig consumer_group_config(const Values& v) {
  coordinator::ConsumerGroupConfig out;
  out.enabled = contains(v.get_list("group.coordinator.rebalance.protocols"), "consumer");
  out.session_timeout_ms = v.get_int("group.consumer.session.timeout.ms");
  out.heartbeat_interval_ms = v.get_int("group.consumer.heartbeat.interval.ms");
  out.assignment_interval_ms = v.get_int("group.consumer.assignment.interval.ms");
  out.max_size = v.get_int("group.consumer.max.size");
  out.regex_refresh_interval_ms = v.get_int("group.consumer.regex.refresh.interval.ms");
  out.assignors = to_vector(v.get_list("group.consumer.assignors"), assignor_name);
  const std::string policy = ascii_lower(v.get_string("group.consumer.migration.policy"));
  out.may_upgrade = policy == "bidirectional" || policy == "upgrade";
  out.may_downgrade = policy == "bidirectional" || policy == "downgrade";
  return out;
}

coordinator::StreamsGroupConfig streams_group_config(const Values& v) {
  coordinator::StreamsGroupConfig out;
  out.enabled = contains(v.get_list("group.coordinator.rebalance.protocols"), "streams");
  out.session_timeout_ms = v.get_int("group.streams.session.timeout.ms");
  out.heartbeat_interval_ms = v.get_int("group.streams.heartbeat.interval.ms");
  out.assignment_interval_ms = v.get_int("group.streams.assignment.interval.ms");
  out.initial_rebalance_delay_ms = v.get_int("group.streams.initial.rebalance.delay.ms");
  out.standby_replicas = v.get_int("group.streams.num.standby.replicas");
  out.task_offset_interval_ms = v.get_int("group.streams.task.offset.interval.ms");
  out.acceptable_recovery_lag = v.get_long("group.streams.acceptable.recovery.lag");
  out.rack_aware_tags = v.get_list("group.streams.rack.aware.assignment.tags");
  out.max_size = v.get_int("group.streams.max.size");
  return out;
}

coordinator::ShareGroupConfig share_group_config(const Values& v) {
  return {.session_timeout_ms = v.get_int("group.share.session.timeout.ms"),
          .heartbeat_interval_ms = v.get_int("group.share.heartbeat.interval.ms"),
          .assignment_interval_ms = v.get_int("group.share.assignment.interval.ms"),
          .initialize_retry_interval_ms =
              std::max(v.get_int("group.share.initialize.retry.interval.ms"), v.get_int("offsets.commit.timeout.ms")),
          .max_size = v.get_int("group.share.max.size")};
}

}  // namespace

storage::LogConfig log_config(const Values& topic) {
  storage::LogConfig out;
  const auto internal_bytes = topic.find_integer("internal.segment.bytes");
  out.segment_bytes = internal_bytes ? static_cast<std::int32_t>(*internal_bytes) : topic.get_int("segment.bytes");
  out.segment_ms = topic.get_long("segment.ms");
  out.segment_jitter_ms = topic.get_long("segment.jitter.ms");
  out.segment_index_bytes = topic.get_int("segment.index.bytes");
  out.flush_messages = topic.get_long("flush.messages");
  out.flush_ms = topic.get_long("flush.ms");
  out.retention_bytes = topic.get_long("retention.bytes");
  out.retention_ms = topic.get_long("retention.ms");
  out.max_message_bytes = topic.get_int("max.message.bytes");
  out.max_decompressed_message_bytes = topic.get_int("max.decompressed.message.bytes");
  out.index_interval_bytes = topic.get_int("index.interval.bytes");
  out.file_delete_delay_ms = topic.get_duration("file.delete.delay.ms").ms();
  out.delete_retention_ms = topic.get_duration("delete.retention.ms").ms();
  out.min_compaction_lag_ms = topic.get_long("min.compaction.lag.ms");
  out.max_compaction_lag_ms = topic.get_long("max.compaction.lag.ms");
  out.min_cleanable_dirty_ratio = topic.get_double("min.cleanable.dirty.ratio");
  out.cleanup_delete = contains(topic.get_list("cleanup.policy"), "delete");
  out.cleanup_compact = contains(topic.get_list("cleanup.policy"), "compact");
  out.unclean_leader_election = topic.get_bool("unclean.leader.election.enable");
  out.min_insync_replicas = topic.get_int("min.insync.replicas");
  out.compression = compression(topic.get_string("compression.type"));
  out.gzip_level = topic.get_int("compression.gzip.level");
  out.lz4_level = topic.get_int("compression.lz4.level");
  out.zstd_level = topic.get_int("compression.zstd.level");
  out.timestamp_type = topic.get_string("message.timestamp.type") == "LogAppendTime"
                           ? storage::TimestampType::kLogAppendTime
                           : storage::TimestampType::kCreateTime;
  out.timestamp_before_max_ms = topic.get_long("message.timestamp.before.max.ms");
  out.timestamp_after_max_ms = topic.get_long("message.timestamp.after.max.ms");
  out.tiering = tiering_config(topic);
  return out;
}

storage::CleanerConfig cleaner_config(const ServerConfig& server) {
  const Values& v = server.values();
  return {.enabled = v.get_bool("log.cleaner.enable"),
          .backoff_ms = v.get_duration("log.cleaner.backoff.ms").ms(),
          .buffer_bytes = static_cast<std::uint64_t>(v.get_long("log.cleaner.dedupe.buffer.size")),
          .buffer_load_factor = v.get_double("log.cleaner.io.buffer.load.factor"),
          .bytes_per_second = v.get_double("log.cleaner.io.max.bytes.per.second")};
}

storage::LogManagerConfig log_manager_config(const ServerConfig& server) {
  const Values& v = server.values();
  storage::LogManagerConfig out;
  out.log_dirs = server.log_dirs();
  out.metadata_log_dir = server.metadata_log_dir();
  out.retention_check_interval_ms = v.get_long("log.retention.check.interval.ms");
  out.recovery_checkpoint_interval_ms = v.get_int("log.flush.offset.checkpoint.interval.ms");
  out.start_offset_checkpoint_interval_ms = v.get_int("log.flush.start.offset.checkpoint.interval.ms");
  out.high_watermark_checkpoint_interval_ms = v.get_long("replica.high.watermark.checkpoint.interval.ms");
  out.journal_bytes = static_cast<std::uint64_t>(v.get_long("log.dir.journal.bytes"));
  out.reserve_bytes = static_cast<std::uint64_t>(v.get_long("log.dir.reserve.bytes"));
  out.cleaner = cleaner_config(server);
  out.erase_delay_ms = v.get_long("log.erase.delay.ms");
  out.stray_retention_ms = v.get_long("log.stray.retention.ms");
  out.truncation_guard = {.retention_ms = v.get_long("log.truncated.retention.ms"),
                          .retention_bytes = static_cast<std::uint64_t>(v.get_long("log.truncated.retention.bytes"))};
  out.scan = {.bytes_per_second = v.get_long("log.scan.bytes.per.second"),
              .interval_ms = v.get_long("log.scan.interval.ms")};
  out.producer_id_expiration_check_interval_ms = v.get_int("producer.id.expiration.check.interval.ms");
  return out;
}

raft::RaftConfig raft_config(const ServerConfig& server, std::string_view canonical_host_name) {
  const Values& v = server.values();
  raft::RaftConfig out;
  out.node_id = server.node_id();
  out.can_vote = server.is_controller();
  out.listener = server.controller_listener_names().front();
  for (const Endpoint& at : with_hosts(server.advertised_controller_listeners(), canonical_host_name)) {
    if (at.port != 0) out.endpoints.push_back({at.listener, *at.host, static_cast<std::uint16_t>(at.port)});
  }
  for (const HostPort& at : server.quorum_bootstrap_servers()) {
    out.bootstrap_servers.push_back({at.host, static_cast<std::uint16_t>(at.port)});
  }
  if (!server.voters().empty()) {
    std::vector<raft::Voter> voters;
    for (const auto& [id, at] : server.voters()) {
      raft::Voter& voter = voters.emplace_back();
      voter.key.id = id;
      voter.endpoints.push_back({out.listener, at.host, static_cast<std::uint16_t>(at.port)});
    }
    out.static_voters = raft::VoterSet(std::move(voters));
  }
  out.auto_join = v.get_bool("controller.quorum.auto.join.enable");
  out.first_election_wait_ms = v.get_int("controller.quorum.first.election.wait.ms");
  out.election_timeout_ms = v.get_int("controller.quorum.election.timeout.ms");
  out.fetch_timeout_ms = v.get_int("controller.quorum.fetch.timeout.ms");
  out.request_timeout_ms = v.get_int("controller.quorum.request.timeout.ms");
  out.retry_backoff_ms = v.get_int("controller.quorum.retry.backoff.ms");
  out.segment_bytes = v.get_int("metadata.log.segment.bytes");
  out.segment_ms = v.get_long("metadata.log.segment.ms");
  out.retention_bytes = v.get_long("metadata.max.retention.bytes");
  out.retention_ms = v.get_long("metadata.max.retention.ms");
  return out;
}

replication::ReplicationConfig replication_config(const ServerConfig& server, std::size_t shards) {
  const Values& v = server.values();
  const std::int32_t node_bytes = v.get_int("replica.fetch.response.max.bytes");
  const std::int32_t partition_bytes = v.get_int("replica.fetch.max.bytes");
  // A single partition catches up equally fast with any number of shards.
  const std::int32_t shard_bytes =
      std::max(node_bytes / static_cast<std::int32_t>(shards), std::min(node_bytes, partition_bytes));
  return {.fetcher = {.wait_max_ms = v.get_int("replica.fetch.wait.max.ms"),
                      .min_bytes = v.get_int("replica.fetch.min.bytes"),
                      .partition_bytes = partition_bytes,
                      .response_bytes = shard_bytes,
                      .window_bytes = node_bytes,
                      .max_in_flight = v.get_int("replica.fetch.max.in.flight"),
                      .backoff = std::chrono::milliseconds(v.get_int("replica.fetch.backoff.ms")),
                      .timeout = std::chrono::milliseconds(v.get_int("replica.socket.timeout.ms"))},
          .lag_time_max = v.get_duration("replica.lag.time.max.ms"),
          .inter_broker_listener = server.inter_broker_listener(),
          .log_dirs = server.log_dirs(),
          .has_follower_readers = prefers_near_replicas(server)};
}

bool prefers_near_replicas(const ServerConfig& server) {
  return server.values().find_string("replica.selector.class") ==
         "org.apache.kafka.common.replica.RackAwareReplicaSelector";
}

coordinator::GroupConfig group_config(const ServerConfig& server) {
  constexpr std::int64_t kMinuteMs = 60'000;
  const Values& v = server.values();
  coordinator::GroupConfig out;
  out.min_session_timeout_ms = v.get_int("group.min.session.timeout.ms");
  out.max_session_timeout_ms = v.get_int("group.max.session.timeout.ms");
  out.initial_rebalance_delay_ms = v.get_int("group.initial.rebalance.delay.ms");
  out.max_size = v.get_int("group.max.size");
  out.consumer = consumer_group_config(v);
  out.streams = streams_group_config(v);
  out.share = share_group_config(v);
  out.append_linger_ms = v.get_int("group.coordinator.append.linger.ms");
  out.offset_metadata_max_bytes = v.get_int("offset.metadata.max.bytes");
  out.offsets_retention_ms = v.get_int("offsets.retention.minutes") * kMinuteMs;
  out.offsets_retention_check_interval_ms = v.get_duration("offsets.retention.check.interval.ms").ms();
  out.adjusts_offsets = v.get_bool("offsets.adjustment.enable");
  out.offsets_commit_timeout_ms = v.get_int("offsets.commit.timeout.ms");
  out.offsets_load_buffer_bytes = v.get_int("offsets.load.buffer.size");
  out.offsets_topic_partitions = v.get_int("offsets.topic.num.partitions");
  out.max_batch_bytes = v.get_int("message.max.bytes");
  out.offsets_compression.type = codec_of(v.get_int("offsets.topic.compression.codec"));
  return out;
}

coordinator::TransactionConfig transaction_config(const ServerConfig& server) {
  const Values& v = server.values();
  return {.max_timeout_ms = v.get_int("transaction.max.timeout.ms"),
          .id_expiration_ms = v.get_int("transactional.id.expiration.ms"),
          .abort_check_interval_ms = v.get_int("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
          .expiry_check_interval_ms = v.get_int("transaction.remove.expired.transaction.cleanup.interval.ms"),
          .partitions = v.get_int("transaction.state.log.num.partitions"),
          .load_buffer_bytes = v.get_int("transaction.state.log.load.buffer.size"),
          .max_batch_bytes = v.get_int("message.max.bytes"),
          .commit_timeout_ms = v.get_int("request.timeout.ms")};
}

coordinator::ShareCoordinatorConfig share_coordinator_config(const ServerConfig& server) {
  const Values& v = server.values();
  coordinator::ShareCoordinatorConfig out;
  out.partitions = v.get_int("share.coordinator.state.topic.num.partitions");
  out.updates_per_snapshot = v.get_int("share.coordinator.snapshot.update.records.per.snapshot");
  out.cold_snapshot_interval_ms = v.get_int("share.coordinator.cold.partition.snapshot.interval.ms");
  out.prune_interval_ms = v.get_int("share.coordinator.state.topic.prune.interval.ms");
  out.write_timeout_ms = v.get_int("share.coordinator.write.timeout.ms");
  out.append_linger_ms = v.get_int("share.coordinator.append.linger.ms");
  out.load_buffer_bytes = v.get_int("share.coordinator.load.buffer.size");
  out.max_batch_bytes = v.get_int("message.max.bytes");
  out.compression.type = codec_of(v.get_int("share.coordinator.state.topic.compression.codec"));
  return out;
}

transport::ConnectionLimitOptions connection_limits(const ServerConfig& server) {
  const Values& v = server.values();
  transport::ConnectionLimitOptions out;
  out.max_connections = v.get_int("max.connections");
  out.max_per_listener = integers_by_listener(server, "max.connections").value();  // ServerConfig has checked them
  if (server.broker_listeners().size() > 1) out.inter_broker_listener = server.inter_broker_listener();
  out.max_per_address = v.get_int("max.connections.per.ip");
  out.max_per_address_overrides = address_overrides(server).limits;
  return out;
}

transport::ServerOptions server_options(const ServerConfig& server) {
  const Values& v = server.values();
  transport::ServerOptions out;
  out.max_frame_bytes = static_cast<std::uint32_t>(v.get_int("socket.request.max.bytes"));
  const auto idle_ms = v.get_long("connections.max.idle.ms");
  out.max_idle = idle_ms < 0 ? runtime::Duration::max() : runtime::from_ms(idle_ms);
  out.max_unauthenticated_frame_bytes = static_cast<std::uint32_t>(v.get_int("sasl.server.max.receive.size"));
  out.failed_authentication_delay = std::chrono::milliseconds(v.get_int("connection.failed.authentication.delay.ms"));
  out.limits = connection_limits(server);
  return out;
}

constexpr int kBacklog = 4096;  // the system has a limit of its own

std::vector<transport::ListenerOptions> listener_options(const ServerConfig& server,
                                                         const std::vector<Endpoint>& listeners) {
  std::vector<transport::ListenerOptions> out;
  for (const Endpoint& listener : listeners) {
    auto& options = out.emplace_back();
    options.name = listener.listener;
    options.bind = {.host = listener.host.value_or(""), .port = static_cast<std::uint16_t>(listener.port)};
    // Kafka's 50 are full within milliseconds when a thousand clients come back, and each that is turned away tries
    // again after a second.
    options.backlog =
        server.is_set("socket.listen.backlog.size") ? server.values().get_int("socket.listen.backlog.size") : kBacklog;
    options.buffers.send_bytes = server.values().get_int("socket.send.buffer.bytes");
    options.buffers.receive_bytes = server.values().get_int("socket.receive.buffer.bytes");
    options.privileged = contains(server.controller_listener_names(), listener.listener);
  }
  return out;
}

AddressOverrides address_overrides(const ServerConfig& server) {
  AddressOverrides out;
  for (const auto& item : split_map(server.values().get_string("max.connections.per.ip.overrides"))) {
    const auto colon = item.rfind(':');
    const std::int32_t count = *parse_number<std::int32_t>(item.substr(colon + 1));  // ServerConfig has checked it
    std::string_view host = trim(std::string_view(item).substr(0, colon));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    if (const auto address = security::IpAddress::parse(host)) {
      out.limits.insert_or_assign(address->to_string(), count);
    } else if (ascii_lower(host) == "localhost") {
      out.limits.emplace("127.0.0.1", count);
      out.limits.emplace("0:0:0:0:0:0:0:1", count);
    } else {
      out.by_host.insert_or_assign(std::string(host), count);
    }
  }
  return out;
}

}  // namespace dohle::broker::config
