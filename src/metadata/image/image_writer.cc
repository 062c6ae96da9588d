#include <image/partition_records.h>
#include <image/record_builders.h>
#include <image/record_codec.h>
#include <image/security_records.h>
#include <metadata/delta.h>
#include <metadata/scram.h>
#include <protocol/metadata_records.h>

namespace dohle::metadata {
namespace {

using Sink = std::function<Result<>(EncodedRecord)>;

Result<> write_features(const FeaturesImage& features, const Sink& sink) {
  // metadata.version comes first: readers decide by it how to understand the rest.
  DOHLE_TRY(sink(encode_record(feature_level_record(kMetadataVersionFeature, features.metadata_version()), 0)));
  for (const auto& [name, level] : features.finalized) {
    if (name != kMetadataVersionFeature) DOHLE_TRY(sink(encode_record(feature_level_record(name, level), 0)));
  }
  return {};
}

Result<> write_cluster(const ClusterImage& cluster, MetadataVersion version, const Sink& sink) {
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
    DOHLE_TRY(sink(encode_record(record, version.register_broker_record())));
  }
  if (!version.has_controller_registration()) return {};
  for (const auto& [id, controller] : cluster.controllers) {
    protocol::RegisterControllerRecord record;
    record.controller_id = id;
    record.incarnation_id = controller->incarnation_id;
    record.zk_migration_ready = controller->zk_migration_ready;
    add_listeners(record.end_points, controller->endpoints);
    for (const auto& [name, range] : controller->features) add_feature(record.features, name, range);
    DOHLE_TRY(sink(encode_record(record, 0)));
  }
  return {};
}

Result<> write_topics(const TopicsImage& topics, MetadataVersion version, bool elr_enabled, const Sink& sink) {
  for (auto [id, topic] : topics.by_id()) {
    protocol::TopicRecord record;
    record.name = topic->name;
    record.topic_id = id.uuid;
    DOHLE_TRY(sink(encode_record(record, 0)));
    for (auto [index, partition] : topic->partitions) {
      DOHLE_TRY(
          sink(encode_record(to_record(*partition, id, index, version, elr_enabled), version.partition_record())));
    }
  }
  return {};
}

Result<> write_configs(const ConfigsImage& configs, const Sink& sink) {
  for (auto [resource, values] : configs.all()) {
    for (const auto& [name, value] : *values) {
      DOHLE_TRY(sink(encode_record(config_record(resource, name, value), 0)));
    }
  }
  return {};
}

Result<> write_client_quotas(const SecurityImage& security, const Sink& sink) {
  for (auto [key, value] : security.client_quotas) {
    DOHLE_TRY(sink(encode_record(quota_record(key.entity, key.key, value), 0)));
  }
  return {};
}

Result<> write_scram(const SecurityImage& security, const Sink& sink) {
  for (auto [key, credential] : security.scram) {
    const auto mechanism = static_cast<ScramMechanism>(key.mechanism);
    DOHLE_TRY(sink(encode_record(to_record(key.user, mechanism, *credential), 0)));
  }
  return {};
}

}  // namespace

Result<> write_image(const MetadataImage& image, const Sink& sink) {
  const MetadataVersion version(image.features().metadata_version());
  const bool elr_enabled = image.features().level(kElrFeature) > 0;
  DOHLE_TRY(write_features(image.features(), sink));
  DOHLE_TRY(write_cluster(image.cluster(), version, sink));
  DOHLE_TRY(write_topics(image.topics(), version, elr_enabled, sink));
  DOHLE_TRY(write_configs(image.configs(), sink));
  DOHLE_TRY(write_client_quotas(image.security(), sink));
  if (image.producer_ids().next_producer_id >= 0) {
    DOHLE_TRY(sink(encode_record(next_producer_id_record(image.producer_ids().next_producer_id), 0)));
  }
  for (auto [id, acl] : image.security().acls.by_id()) DOHLE_TRY(sink(encode_record(to_record(id, *acl), 0)));
  if (version.has_scram()) DOHLE_TRY(write_scram(image.security(), sink));
  for (auto [id, token] : image.security().delegation_tokens) DOHLE_TRY(sink(encode_record(to_record(*token), 0)));
  return {};
}

}  // namespace dohle::metadata
