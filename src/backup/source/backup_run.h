// The state that the steps of one run share.
#pragma once

#include <string_view>

#include <backup/backup.h>
#include <base/streams_topics.h>
#include <base/topic_name.h>
#include <client/admin.h>

#include "stored/baseline.h"
#include "stored/run_writer.h"

namespace dohle::backup {

struct BackupRun {
  client::Cluster& cluster;
  Archive& archive;
  Meter& meter;
  BackupOptions options;
  RunWriter writer{archive, cluster.shard()};
  client::Admin admin{cluster};
  Manifest manifest = {};
  Baseline baseline = {};
  SourceChanges changes = {};

  [[nodiscard]] bool copies_topic(std::string_view name) const {
    return !mirror::is_broker_topic(name) && (name == options.schemas_topic || options.names.copies_topic(name));
  }
  [[nodiscard]] std::int64_t wall_ms() const { return cluster.shard().clock().wall_ms(); }
  // Null for a partition that is not copied.
  [[nodiscard]] Log* log_of(const TopicPartition& partition) {
    const auto topic = manifest.topics.find(partition.topic);
    const auto index = static_cast<std::size_t>(partition.partition);
    return topic == manifest.topics.end() || index >= topic->second.logs.size() ? nullptr : &topic->second.logs[index];
  }
  // The effective value for a topic of the manifest; empty if there is none.
  [[nodiscard]] std::string_view setting_of(const std::string& topic, std::string_view key) const {
    for (const PropertyMap* values :
         {&manifest.topics.at(topic).settings, &manifest.broker_defaults, &manifest.builtin_defaults}) {
      if (const auto found = values->find(key); found != values->end()) return found->second;
    }
    return {};
  }
  [[nodiscard]] bool is_compacted(const std::string& topic) const {
    return topic == kConsumerOffsetsTopic || setting_of(topic, "cleanup.policy").contains("compact");
  }
  [[nodiscard]] bool is_repartition_topic(const std::string& name) const {
    const auto topic = manifest.topics.find(name);
    return topic != manifest.topics.end() &&
           streams_topic_kind(name, {.own_settings = &topic->second.settings}) == StreamsTopic::kRepartition;
  }
  // Applies options.check_record to batches that are about to be stored.
  [[nodiscard]] Result<> check_records(const std::string& topic, Bytes batches) const;
  // Null unless the baseline has this partition of the manifest, in the same topic.
  [[nodiscard]] const Log* previous_log_of(const TopicPartition& partition) const;
  // Lets a log of the manifest begin at `start`, which is beyond its copy, and reports the gap.
  void skip_deleted(const TopicPartition& partition, std::int64_t start);
};

}  // namespace dohle::backup
