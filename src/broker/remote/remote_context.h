// RemoteContext: what the parts of one shard's tiered storage share.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include <runtime/sync.h>
#include <tiering/decisions.h>
#include <tiering/object_names.h>

#include "metrics/duration_histogram.h"
#include "remote/metadata_topic.h"
#include "remote/tiered_storage.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

struct RemoteFailure {
  runtime::MonotonicTime at;
  Errc code = Errc::kStorage;
  std::string message;
  Offset offset = kNoOffset;  // of a read, whose success ends the failure
};

struct OperationCounts {
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;
  std::uint64_t bytes = 0;
  runtime::Duration throttled{0};
  std::map<std::int32_t, RemoteFailure> last_failures;  // by partition
};

// Of one topic.
struct RemoteCounts {
  OperationCounts copies;
  OperationCounts fetches;
  OperationCounts deletions;
  OperationCounts follower_starts;
  DurationHistogram read_durations;
  std::uint64_t expired_fetches = 0;
  std::uint64_t expired_searches = 0;
};

// A remote segment with what is needed to name its objects. Unlike the metadata, it stays valid across a wait.
struct SegmentRef {
  TopicIdPartition partition;
  std::string topic;
  tiering::RemoteSegment segment;
};

// What this broker has found in the store, of the remote segments that overlap one local log.
struct ObjectChecks {
  std::set<Uuid> present;
  std::set<Uuid> lost;
  bool is_running = false;
  std::string error;  // of the last run
};

class RemoteContext {
 public:
  // The arguments outlive the object.
  RemoteContext(BrokerShard& shard, TieredStorage& tiered_storage);

  BrokerShard& here;
  TieredStorage& tiered;
  TieredStorage::ShardResources& resources;
  MetadataTopic metadata;
  runtime::StopSource stop;
  runtime::Gate gate;  // for everything that uses the members above
  std::map<std::string, RemoteCounts> counts;
  std::map<TopicIdPartition, ObjectChecks> object_checks;

  // The node's settings, with the dynamic ones as of the last refresh_settings().
  [[nodiscard]] const config::Values& settings() const { return settings_.current().values(); }
  [[nodiscard]] runtime::Duration duration_setting(std::string_view name) const;
  void refresh_settings();

  // Must pass after every wait before the partition's log is used.
  [[nodiscard]] Result<> check_open(const replication::Partition& partition) const;
  // Must pass before an object that another process may have written is removed or replaced. Fails with kNotLeader
  // while the broker only waits for its lease (tiering/store_lease.h) to expire.
  [[nodiscard]] Result<> check_lease() const;
  // Valid until the next wait.
  [[nodiscard]] tiering::RemoteLog remote_log(replication::Partition& partition) const;
  // The same with only the segments that this broker has found in the store, and without those that it has not found.
  [[nodiscard]] tiering::RemoteLog present_segments(replication::Partition& partition) const;
  [[nodiscard]] tiering::RemoteLog without_lost_segments(replication::Partition& partition) const;
  // Updates a tiered log from the metadata: its log start offset, its leader epochs, and what it may delete locally.
  void reconcile(replication::Partition& partition) const;
  // The same after a sync.
  [[nodiscard]] runtime::Task<Result<>> refresh(PartitionRef partition);
  // Whether the store says that this object of a finished segment does not exist, although nobody has deleted the
  // segment. Fails if the store or the metadata topic is unavailable.
  [[nodiscard]] runtime::Task<Result<bool>> is_object_lost(const SegmentRef& ref, std::string_view suffix);
  // After a sync. A deletion is recorded before the objects are removed.
  [[nodiscard]] runtime::Task<Result<bool>> is_still_finished(const SegmentRef& ref);

  [[nodiscard]] tiering::ObjectNames names(const TopicIdPartition& partition, std::string_view topic) const;
  [[nodiscard]] std::string stem(const SegmentRef& ref) const;
  [[nodiscard]] tiering::SegmentEvent event(const SegmentRef& ref, tiering::SegmentState state) const;

  // Logs a warning at most once a minute for each activity, because an outage makes every partition fail again and
  // again. Failures that come from a shutdown or a change of leader are not counted.
  void report(std::string_view activity, const TopicPartition& partition, const Error& error, OperationCounts* counted,
              Offset offset = kNoOffset);
  // After a sync: ends the read failures of these partitions that the metadata topic has caused.
  void forget_metadata_failures(const std::set<TopicIdPartition>& partitions);

 private:
  config::NodeConfig settings_;
  std::map<std::string, runtime::MonotonicTime, std::less<>> reported_at_;
};

[[nodiscard]] tiering::LocalLog local_log_of(const storage::Log& log,
                                             std::span<const storage::LocalSegment> segments = {});

}  // namespace dohle::broker
