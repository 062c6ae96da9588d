// PartitionControl: leaders and in-sync sets of partitions that exist: what fencing, unfencing, shutdowns, offline
// directories, AlterPartition, elections and reassignments do to them. Sans-I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include <controller/configs/configuration_control.h>
#include <controller/core/control_view.h>
#include <controller/core/controller_messages.h>
#include <controller/core/record_list.h>
#include <controller/partitions/partition_change.h>
#include <controller/partitions/unclean_recovery.h>

namespace dohle::metadata {

// ElectionType of the protocol.
enum class ElectionType : std::int8_t { kPreferred = 0, kUnclean = 1 };

class PartitionControl {
 public:
  explicit PartitionControl(const ConfigurationControl& configs) : configs_(configs) {}

  // How a broker leaves or comes back; each appends one change per partition concerned.
  void broker_may_lead(const ControlView& view, std::int32_t broker, RecordList& out) const;  // about to be unfenced
  void broker_is_gone(const ControlView& view, std::int32_t broker, RecordList& out) const;   // unregistered
  // Brokers that are fenced together leave each ISR in one step, so none of them counts as its last member.
  void brokers_stop_leading(const ControlView& view, const ReplicaIds& brokers, RecordList& out) const;
  // A new incarnation registers with these log `directories`, after a `clean` stop or not.
  void broker_restarted(const ControlView& view, std::int32_t broker, bool clean, std::span<const Uuid> directories,
                        RecordList& out) const;
  void directory_goes_offline(const ControlView& view, std::int32_t broker, const Uuid& directory,
                              RecordList& out) const;
  // Moves those that `broker` offers (sorted), and those of topics that are not among its EarlyAckTopics; for kPreferred,
  // only requested ones. The ISRs stay as they are: the new leaders know where it is dispensable.
  void move_leaderships_from(const ControlView& view, std::int32_t broker, std::span<const TopicIdPartition> offers,
                             Election election, RecordList& out) const;
  [[nodiscard]] bool has_leaderships(const ControlView& view, std::int32_t broker) const;

  [[nodiscard]] Decided<protocol::AlterPartitionResponse> alter_partition(
      const ControlView& view, const protocol::AlterPartitionRequest& request, std::int16_t request_version) const;
  [[nodiscard]] Decided<protocol::AssignReplicasToDirsResponse> assign_replicas_to_dirs(
      const ControlView& view, const protocol::AssignReplicasToDirsRequest& request) const;
  [[nodiscard]] Decided<protocol::ElectLeadersResponse> elect_leaders(
      const ControlView& view, const protocol::ElectLeadersRequest& request) const;
  // Periodic elections of at most `limit` partitions, starting at `from`. Returns where to continue, if anywhere.
  [[nodiscard]] std::optional<TopicIdPartition> elect_preferred(const ControlView& view, const TopicIdPartition& from,
                                                                std::size_t limit, RecordList& out) const;
  // Periodic elections of at most `limit` partitions; true when there may be more to do.
  [[nodiscard]] bool elect_unclean(const ControlView& view, std::size_t limit, RecordList& out) const;
  // Elects the leader that unclean recovery chose for a partition of `view`.
  void elect_recovered(const ControlView& view, const TopicIdPartition& id, RecoveryChoice choice,
                       RecordList& out) const;

  [[nodiscard]] Decided<protocol::AlterPartitionReassignmentsResponse> alter_reassignments(
      const ControlView& view, const protocol::AlterPartitionReassignmentsRequest& request) const;
  [[nodiscard]] protocol::ListPartitionReassignmentsResponse list_reassignments(
      const MetadataImage& image, const protocol::ListPartitionReassignmentsRequest& request) const;

  // Of brokers named by hand; `replication_factor` 0 when any number will do.
  [[nodiscard]] static ApiError check_manual_assignment(const ControlView& view, const ReplicaIds& replicas,
                                                        std::size_t replication_factor);

 private:
  // Appends the record that takes the partition to `target`, and returns it. Nothing if the partition does not change.
  std::optional<protocol::PartitionChangeRecord> change(const ControlView& view, const IndexedPartition& at,
                                                        PartitionTarget target, RecordList& out) const;
  // change() for a broker that leaves or returns, with the kind of election that the topic allows.
  void update(const ControlView& view, const IndexedPartition& at, PartitionTarget target, RecordList& out) const;
  using Filter = std::function<bool(const PartitionRegistration&)>;
  // Updates the `concerned` partitions among those that the index lists under `brokers`.
  void update_leaders_and_isrs(const ControlView& view, const ReplicaIds& brokers, const PartitionTarget& target,
                               const Filter& concerned, RecordList& out) const;
  // Returns whether the leader changes, now or after its offer.
  bool elect_preferred_leader(const ControlView& view, const IndexedPartition& at, RecordList& out) const;
  [[nodiscard]] ApiError elect_one(const ControlView& view, std::string_view topic, std::int32_t id, ElectionType type,
                                   RecordList& out) const;
  [[nodiscard]] ApiError reassign_one(const ControlView& view, std::string_view topic,
                                      const protocol::AlterPartitionReassignmentsRequest::ReassignablePartition& target,
                                      bool allow_replication_factor_change, RecordList& out) const;
  [[nodiscard]] ApiError cancel_reassignment(const ControlView& view, const IndexedPartition& at,
                                             RecordList& out) const;

  const ConfigurationControl& configs_;
};

}  // namespace dohle::metadata
