// StreamsGroup: one group of the streams protocol (KIP-1071). Decisions are made in streams_groups.h. Model: Kafka's
// StreamsGroup.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "group/reconciled_group.h"
#include "group/streams/configured_topology.h"
#include "group/streams/tasks.h"
#include "group/streams/topology.h"

namespace dohle::coordinator::streams {

using Settings = std::map<std::string, std::string, std::less<>>;

// The numbers are stored in records.
enum class MemberState : std::int8_t {
  kStable = 1,
  kUnrevokedTasks = 2,   // the member must give up tasks before it advances to the target epoch
  kUnreleasedTasks = 3,  // the member waits for tasks that other members still hold
  kUnknown = 127,        // written by a newer Kafka
};

struct Endpoint {
  std::string host;
  std::uint16_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// The content of a member's metadata record.
struct MemberMetadata {
  std::string id;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::int32_t rebalance_timeout_ms = -1;
  std::int32_t topology_epoch = -1;
  std::string process_id;            // shared by the threads of one application instance
  std::optional<Endpoint> endpoint;  // for interactive queries
  Settings tags;
  friend bool operator==(const MemberMetadata&, const MemberMetadata&) = default;
};

// The content of a member's current assignment record.
struct MemberAssignment {
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = 0;
  MemberState state = MemberState::kStable;
  Tasks assigned;
  Tasks revoking;  // still held until the member reports that it has given them up

  [[nodiscard]] bool has_reached(std::int32_t target_epoch) const {
    return state == MemberState::kStable && epoch == target_epoch;
  }
  [[nodiscard]] bool is_revoking() const { return state == MemberState::kUnrevokedTasks; }
  friend bool operator==(const MemberAssignment&, const MemberAssignment&) = default;
};

// One stream thread.
struct Member : MemberMetadata, MemberAssignment {
  [[nodiscard]] const MemberMetadata& metadata() const { return *this; }
  [[nodiscard]] const MemberAssignment& assignment() const { return *this; }
};

// The content of the group's metadata record, apart from epoch and metadata hash.
struct GroupDetails {
  std::int32_t validated_topology_epoch = -1;  // -1 while the topics do not fit the topology
  Settings assignment_settings;
  // Used by Kafka's topology description plugins; only preserved here.
  std::int32_t stored_description_epoch = -1;
  std::int32_t failed_description_epoch = -1;
  friend bool operator==(const GroupDetails&, const GroupDetails&) = default;
};

// State that no record holds. It is lost when the coordinator moves, and heartbeats rebuild it.
struct SoftState {
  struct Offsets {
    TaskOffsets current;
    TaskOffsets end;
  };
  std::map<std::string, Offsets, std::less<>> offsets;  // by member
  std::optional<std::string> shutdown_requested_by;     // until the group is empty
  std::int32_t endpoint_epoch = 0;
  std::shared_ptr<const ConfiguredTopology> configured;  // as of the last heartbeat; may be null
  std::int64_t configured_at = -1;                       // MetadataView::topics_changed_at()
};

inline constexpr std::array<std::string_view, 6> kStateNames{"Empty",       "NotReady", "Assigning",
                                                             "Reconciling", "Stable",   "Dead"};

class StreamsGroup final : public ReconciledGroup<Member, Tasks> {
 public:
  static constexpr GroupType kType = GroupType::kStreams;

  explicit StreamsGroup(std::string id) : ReconciledGroup(kType, std::move(id)) {}

  // Group
  [[nodiscard]] std::string_view state_name() const override;
  void add_tombstones(Records& records) const override;
  [[nodiscard]] bool is_subscribed(std::string_view topic) const override;

  // Null only if its record is missing.
  [[nodiscard]] const std::shared_ptr<const Topology>& topology() const { return topology_; }
  [[nodiscard]] const GroupDetails& details() const { return details_; }
  // The ids of the members that are assigned the task in any role, or are revoking it.
  [[nodiscard]] const std::set<std::string>& holders(const TaskId& task) const;
  [[nodiscard]] SoftState& soft() { return soft_; }
  [[nodiscard]] const SoftState& soft() const { return soft_; }

  void set_topology(std::shared_ptr<const Topology> topology, UndoLog& undo);
  void set_details(GroupDetails details, UndoLog& undo) { undo.assign(details_, std::move(details)); }

 private:
  void reindex(const Member* before, const Member* after) override;
  [[nodiscard]] std::optional<std::int32_t> owned_since(const Member& member, std::string_view topic,
                                                        const Uuid& topic_id, std::int32_t partition) const override;

  std::shared_ptr<const Topology> topology_;
  GroupDetails details_;
  std::map<TaskId, std::set<std::string>> holders_;
  SoftState soft_;
};

}  // namespace dohle::coordinator::streams
