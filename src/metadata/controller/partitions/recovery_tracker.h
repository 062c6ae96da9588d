// RecoveryTracker: the active controller's soft state for unclean recovery: which partitions have no leader, which
// replicas are complete, and what brokers reported about their logs. Sans-I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <controller/configs/configuration_control.h>
#include <controller/core/control_view.h>
#include <controller/partitions/complete_replicas.h>
#include <controller/partitions/unclean_recovery.h>
#include <metadata/publisher.h>

namespace dohle::metadata {

// A question about one replica. The broker responds only once it knows this leader epoch, so its log no longer changes.
struct ReplicaLogQuery {
  TopicIdPartition id;
  std::string topic;
  std::int32_t leader_epoch = 0;
};

class RecoveryTracker {
 public:
  // `configs` outlives the tracker. `index` and `complete` have followed the log up to `image`.
  RecoveryTracker(const ConfigurationControl& configs, const MetadataImage& image, const PartitionIndex& index,
                  CompleteReplicas complete);

  // Must see every batch of records that the controller appends.
  void on_change(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes);
  [[nodiscard]] bool has_work() const { return !leaderless_.empty(); }
  [[nodiscard]] std::size_t partition_count() const { return leaderless_.size(); }

  // The logs that are still unknown, by broker.
  [[nodiscard]] std::map<std::int32_t, std::vector<ReplicaLogQuery>> queries(const MetadataImage& image) const;
  // Ignored when the broker has restarted or the partition has changed since the query was made.
  void on_response(const MetadataImage& image, BrokerIdAndEpoch broker, const ReplicaLogQuery& query,
                   const ReplicaLog& log);

  struct Outcome {
    TopicIdPartition id;
    std::optional<RecoveryChoice> choice;  // none: the partition has waited long enough to report it, once
    std::string logs;                      // see describe_replica_logs
  };
  // The elections that are due. Call it regularly while has_work(): waiting times start here.
  [[nodiscard]] std::vector<Outcome> decide(const ControlView& view, runtime::MonotonicTime now);
  // For an unclean election that an operator asks for: the replica with the most complete reported log.
  [[nodiscard]] std::optional<RecoveryChoice> best_known(const ControlView& view, const TopicIdPartition& id) const;

 private:
  struct Report {
    std::int64_t broker_epoch = -1;
    std::int32_t leader_epoch = -1;
    ReplicaLog log;
  };
  // The best kind of candidate that is online; waiting starts again when it changes.
  enum class Candidates : std::uint8_t { kNone, kIncomplete, kComplete };
  struct Leaderless {
    std::map<std::int32_t, Report> reports;
    Candidates candidates = Candidates::kNone;
    runtime::MonotonicTime since;
    bool logged = false;
    [[nodiscard]] std::int32_t highest_epoch(std::int32_t leader_epoch) const;
  };

  [[nodiscard]] static std::optional<ReplicaLog> reported_log(const MetadataImage& image,
                                                              const PartitionRegistration& partition,
                                                              const Leaderless& entry, std::int32_t broker);
  [[nodiscard]] RecoveryState state_of(const ControlView& view, const TopicIdPartition& id, const Leaderless& entry,
                                       runtime::MonotonicTime now) const;

  const ConfigurationControl& configs_;
  std::map<TopicIdPartition, Leaderless> leaderless_;
  CompleteReplicas complete_;
  // Log directories in which a complete replica had records, with the epoch of the broker that reported it.
  std::map<Uuid, std::int64_t> directories_with_data_;
};

}  // namespace dohle::metadata
