// PartitionChange: from what is wanted of a partition (a smaller ISR, other replicas, an election) to the one
// PartitionChangeRecord that says it, with the election, the ELR (KIP-966) and the end of a reassignment that follow.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include <base/ids.h>
#include <metadata/features.h>
#include <metadata/image.h>
#include <metadata/partition_registration.h>
#include <protocol/messages/partition_change_record.h>

namespace dohle::metadata {

enum class Election : std::uint8_t {
  kPreferred,  // the first replica, if it may lead
  kOnline,     // keep the leader while it may lead, else any that may
  kUnclean,    // any replica that is alive, if nobody else may
};

using ReplicaIds = std::vector<std::int32_t>;

[[nodiscard]] inline bool has_replica_id(std::span<const std::int32_t> ids, std::int32_t id) {
  return std::ranges::find(ids, id) != ids.end();
}
[[nodiscard]] inline bool is_in_isr_or_elr(const PartitionRegistration& partition, std::int32_t broker) {
  return partition.is_in_sync(broker) || has_replica_id(partition.elr, broker);
}
// Whether the step from `before` to `after` elected a leader that may lack committed records.
[[nodiscard]] bool is_unclean_election(const PartitionRegistration& before, const PartitionRegistration& after);
// Whether the replica of `broker` is missing from the log `directories` that the broker has now. `previous` is its
// former registration, or null. No directories means that they are not known.
[[nodiscard]] bool has_lost_directory(const PartitionRegistration& partition, std::int32_t broker,
                                      const BrokerRegistration* previous, std::span<const Uuid> directories);

class PartitionChange {
 public:
  struct Setting {
    const PartitionRegistration& partition;
    TopicId topic;
    std::int32_t id = 0;
    MetadataVersion version;
    std::int32_t min_isr = 1;
    bool elr_enabled = false;
    std::function<bool(std::int32_t)> may_lead;           // alive, and its directory online
    std::function<Uuid(std::int32_t)> default_directory;  // for replicas that are new
  };
  explicit PartitionChange(Setting setting);

  PartitionChange& isr(ReplicaIds isr) {
    isr_ = std::move(isr);
    return *this;
  }
  PartitionChange& replicas(ReplicaIds replicas) {
    replicas_ = std::move(replicas);
    return *this;
  }
  PartitionChange& removing(ReplicaIds removing) {
    removing_ = std::move(removing);
    return *this;
  }
  PartitionChange& adding(ReplicaIds adding) {
    adding_ = std::move(adding);
    return *this;
  }
  PartitionChange& election(Election election) {
    election_ = election;
    return *this;
  }
  PartitionChange& recovery_state(LeaderRecoveryState state) {
    recovery_state_ = state;
    return *this;
  }
  PartitionChange& directory(std::int32_t broker, const Uuid& directory) {
    directories_[broker] = directory;
    return *this;
  }
  // Lost what it had not synced: may be in neither the ISR nor the ELR.
  PartitionChange& unclean_shutdown(std::int32_t broker) {
    unclean_shutdown_ = broker;
    return *this;
  }
  // Lost its whole log: is not the last known leader either, and leaves the ISR even as its last member.
  PartitionChange& lost_directory(std::int32_t broker) {
    lost_directory_ = broker;
    return unclean_shutdown(broker);
  }
  // Elects `leader`, which unclean recovery chose, unless a member of the ISR or ELR can lead.
  PartitionChange& recovered(std::int32_t leader, bool lossless) {
    recovered_ = Elected{leader, !lossless};
    return *this;
  }

  // The record, or nothing when nothing changes. Once.
  [[nodiscard]] std::optional<protocol::PartitionChangeRecord> build();

 private:
  struct Elected {
    std::int32_t leader;
    bool unclean;
  };
  void complete_reassignment();
  void plan_elr();
  [[nodiscard]] Elected elect() const;
  [[nodiscard]] bool is_valid_leader(std::int32_t replica) const;
  [[nodiscard]] bool may_elect_last_known_leader() const;
  void run_election(protocol::PartitionChangeRecord& record);
  void put_elr(protocol::PartitionChangeRecord& record);
  void put_isr(protocol::PartitionChangeRecord& record);
  void put_last_known_leader(protocol::PartitionChangeRecord& record) const;
  void put_assignment(protocol::PartitionChangeRecord& record) const;

  Setting setting_;
  ReplicaIds isr_;
  ReplicaIds replicas_;
  ReplicaIds removing_;
  ReplicaIds adding_;
  ReplicaIds elr_;
  std::map<std::int32_t, Uuid> directories_;
  std::optional<std::int32_t> unclean_shutdown_;
  std::optional<std::int32_t> lost_directory_;
  std::optional<Elected> recovered_;
  Election election_ = Election::kOnline;
  LeaderRecoveryState recovery_state_;
};

}  // namespace dohle::metadata
