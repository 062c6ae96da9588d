#include <image/partition_records.h>
#include <image/record_builders.h>
#include <image/record_codec.h>
#include <image/security_records.h>
#include <metadata/delta.h>
#include <metadata/early_ack_field.h>
#include <metadata/scram.h>
#include <protocol/metadata_records.h>

namespace dohle::metadata {
namespace {

// Drops the records that follow a failure of the sink.
struct RecordSink {
  const std::function<Result<>(EncodedRecord)>& sink;
  Result<> result;

  void add(const auto& record, std::int16_t version = 0) {
    if (result) result = sink(encode_record(record, version));
  }
};

void write_cluster(const ClusterImage& cluster, MetadataVersion version, RecordSink& out) {
  for (const auto& [id, broker] : cluster.brokers) {
    protocol::RegisterBrokerRecord record;
    record.broker_id = id;
    record.rack = broker->rack;
    record.broker_epoch = broker->epoch;
    record.incarnation_id = broker->incarnation_id;
    record.fenced = broker->fenced;
    record.in_controlled_shutdown = broker->in_controlled_shutdown;
    record.is_migrating_zk_broker = broker->is_migrating_zk_broker;
    if (version.has_directory_assignment()) record.log_dirs = broker->directories;
    if (version.has_cordoned_directories()) record.cordoned_log_dirs = broker->cordoned_directories;
    add_listeners(record.end_points, broker->endpoints);
    for (const auto& [name, range] : broker->features) add_feature(record.features, name, range);
    if (broker->early_ack_topics.version > 0) add_early_ack_topics(record.unknown_tags, broker->early_ack_topics);
    out.add(record, version.register_broker_record());
  }
  if (!version.has_controller_registration()) return;
  for (const auto& [id, controller] : cluster.controllers) {
    protocol::RegisterControllerRecord record;
    record.controller_id = id;
    record.incarnation_id = controller->incarnation_id;
    record.zk_migration_ready = controller->zk_migration_ready;
    add_listeners(record.end_points, controller->endpoints);
    for (const auto& [name, range] : controller->features) add_feature(record.features, name, range);
    out.add(record);
  }
}

}  // namespace

Result<> write_image(const MetadataImage& image, const std::function<Result<>(EncodedRecord)>& sink) {
  const MetadataVersion version(image.features().metadata_version());
  const bool elr_enabled = image.features().level(kElrFeature) > 0;
  RecordSink out{sink};
  // metadata.version comes first: readers decide by it how to understand the rest.
  out.add(feature_level_record(kMetadataVersionFeature, version.level()));
  for (const auto& [name, level] : image.features().finalized) {
    if (name != kMetadataVersionFeature) out.add(feature_level_record(name, level));
  }
  write_cluster(image.cluster(), version, out);
  for (auto [id, topic] : image.topics().by_id()) {
    out.add(protocol::TopicRecord{.name = topic->name, .topic_id = id.uuid});
    for (auto [index, partition] : topic->partitions) {
      out.add(to_record(*partition, id, index, version, elr_enabled), version.partition_record());
    }
  }
  for (auto [resource, values] : image.configs().all()) {
    for (const auto& [name, value] : *values) out.add(config_record(resource, name, value));
  }
  for (auto [key, value] : image.security().client_quotas) out.add(quota_record(key.entity, key.key, value));
  if (const std::int64_t next = image.producer_ids().next_producer_id; next >= 0) {
    out.add(next_producer_id_record(next));
  }
  for (auto [id, acl] : image.security().acls.by_id()) out.add(to_record(id, *acl));
  for (auto [key, credential] : image.security().scram) {
    if (version.has_scram()) out.add(to_record(key.user, static_cast<ScramMechanism>(key.mechanism), *credential));
  }
  for (auto [id, token] : image.security().delegation_tokens) out.add(to_record(*token));
  return out.result;
}

}  // namespace dohle::metadata
