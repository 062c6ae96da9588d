// ShardTiering: tiered storage for the partitions of one shard.
//
// Every remote.log.manager.task.interval.ms it syncs the segment metadata and reviews each partition. A review needs no
// request to the object store, so retention continues during an outage. Uploads and deletions run beside it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <placement/tiering_report.h>
#include <replication/leadership_listener.h>

#include "metrics/samples.h"
#include "remote/remote_context.h"
#include "remote/remote_reader.h"
#include "remote/slots.h"
#include "shard/auto_topic_creator.h"

namespace dohle::broker {

class ShardTiering final : public replication::LeadershipListener {
 public:
  // Becomes the remote tier of `here`. The arguments outlive the object.
  ShardTiering(BrokerShard& here, TieredStorage& tiered, AutoTopicCreator& topic_creator);

  void start();
  // Fails what is in flight, and saves the snapshot of the metadata. Before the replicas stop.
  [[nodiscard]] runtime::Task<void> stop();
  void add_samples(Samples& out) const;
  // Of this shard's tiered replicas.
  [[nodiscard]] placement::TieringReport status_report() const;
  // Starts to delete the unknown segments that status_report() has for these partitions, and returns their numbers.
  [[nodiscard]] placement::TieringReport delete_unknown_segments(const placement::TieringReport& partitions);

  // replication::LeadershipListener
  void on_leading(const PartitionRef& partition) override;
  void on_stopped_leading(const std::string& /*topic*/, std::int32_t /*partition*/) override {}
  void on_topics_deleted(const std::vector<TopicId>& ids, const std::vector<std::string>& names) override;

 private:
  // Of a partition that has remote segments or is tiered.
  struct Progress {
    bool is_uploading = false;
    bool is_deleting = false;
    Uuid uploading = {};
    std::set<Uuid> failed_uploads = {};  // known never to finish
    bool is_tiered = false;              // at the last tick
    bool is_disabled_to_delete = false;  // outlasts remote.log.delete.on.disable
    std::optional<runtime::MonotonicTime> swept_at = {};
    // In the store, but not part of the log: without metadata, or of a topic that is missing or no longer tiered.
    std::set<Uuid> unknown = {};
    std::set<Uuid> condemned = {};              // those that an operator has asked to delete
    std::int64_t searched_missing_offsets = 0;  // how many were missing when the manifests were last searched
    std::optional<runtime::MonotonicTime> topic_missing_since = {};
    std::optional<tiering::RemoteUsage> usage = {};  // as of the last review, on the leader
    std::uint64_t delete_lag_segments = 0;
    std::uint64_t delete_lag_bytes = 0;
    // For metrics and the status report.
    runtime::MonotonicTime reviewed_at = {};  // or when this entry was created
    runtime::Duration measuring_time{0};
    std::uint64_t total_bytes = 0;
    std::optional<runtime::MonotonicTime> upload_due_since = {};
    bool is_held_by_transaction = false;
    std::string upload_error = {};  // of the last attempt
    std::string delete_error = {};
  };

  runtime::Task<void> run();
  void watch_for_disabling();
  void start_reviews();
  runtime::Task<void> review_source(std::int32_t source, std::set<TopicIdPartition> partitions);
  runtime::Task<Result<>> review(PartitionRef partition);
  void review_missing_topic(const TopicIdPartition& id, std::int32_t source);

  // store_checks.cc
  runtime::Task<void> report_store_problems();
  runtime::Task<void> keep_lease();
  runtime::Task<Result<>> check_store(PartitionRef partition);
  void start_object_checks(const PartitionRef& partition, Offset end);
  runtime::Task<void> run_object_checks(PartitionRef partition, Offset end);
  runtime::Task<Result<>> check_objects(PartitionRef partition, Offset end);
  runtime::Task<Result<>> restore_from_manifests(PartitionRef partition);

  runtime::Task<void> share_snapshot(std::int32_t source);
  runtime::Task<void> run_uploads(PartitionRef partition);
  runtime::Task<Result<bool>> upload_next(PartitionRef partition);
  runtime::Task<void> run_deletions(PartitionRef partition);
  [[nodiscard]] tiering::RemotePartition::Segments deletable_segments(replication::Partition& partition);
  runtime::Task<Result<>> sweep_partition(PartitionRef partition);
  runtime::Task<void> run_topic_deletion(TopicIdPartition id, bool is_final);

  // tiering_samples.cc
  void measure(replication::Partition& partition, std::span<const storage::LocalSegment> segments, Progress& state);
  [[nodiscard]] runtime::Duration stall_timeout() const;
  [[nodiscard]] bool has_current_usage(const replication::Partition& partition, const Progress& state) const;
  [[nodiscard]] std::string upload_problem(const Progress& state) const;
  [[nodiscard]] std::string read_problem(const replication::Partition& partition, const Progress& state) const;
  [[nodiscard]] std::string delete_problem(const replication::Partition& partition, const Progress& state) const;
  // Nothing unless this broker reports unknown segments for it. A missing topic is named with its id, like its folder.
  [[nodiscard]] std::optional<TopicPartition> name_of_unknown(const TopicIdPartition& id, const Progress& state) const;
  void add_leader_samples(replication::Partition& partition, const Progress& state, Samples& out) const;

  [[nodiscard]] Progress& progress(const TopicIdPartition& id);
  [[nodiscard]] bool may_delete(const replication::Partition& partition) const;
  [[nodiscard]] runtime::MonotonicTime now() const { return context_.here.shard().clock().now(); }

  RemoteContext context_;
  RemoteReader reader_;
  AutoTopicCreator& topic_creator_;
  const runtime::Duration interval_;
  Slots upload_slots_{kMaxUploads};
  Slots deletion_slots_{kMaxDeletions};
  Slots check_slots_{kMaxDownloads / 3};           // the other downloads are for readers
  std::map<TopicIdPartition, Progress> progress_;  // an entry stays while a task uses it
  std::set<std::int32_t> sources_in_review_;
  std::set<std::int32_t> unavailable_sources_;
  runtime::MonotonicTime next_review_;
  runtime::MonotonicTime last_upload_at_;  // of any partition
};

}  // namespace dohle::broker
