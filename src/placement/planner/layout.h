// Layout: the placement that a plan has reached so far, with the loads that follow from it. The goals change it only
// through its methods, and the plan is the difference between its end and its start.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <ranges>
#include <string>
#include <vector>

#include <base/hash_map.h>
#include <placement/planner.h>

namespace dohle::placement {

using Index = std::uint32_t;
inline constexpr Index kNoIndex = UINT32_MAX;

// In the order of the goals.
enum Measure : std::uint8_t { kByteLoad, kTrafficLoad, kReplicaLoad, kLeaderLoad, kMeasures };
using Load = std::array<std::int64_t, kMeasures>;

// How full a move may make a disk. kTarget is below the limit, so that growth does not undo a move at once.
enum class Fill : std::uint8_t { kTarget, kLimit, kReserve };

// One replica of a partition, wherever the plan puts it.
struct Slot {
  Index part = kNoIndex;
  Index node = kNoIndex;  // kNoIndex for an added replica that has no broker yet
  Index volume = kNoIndex;
  Index home_node = kNoIndex;  // before the plan
  Index home_volume = kNoIndex;
  bool is_lagging = false;  // out of sync, or on a broker that is down
  std::int64_t bytes = 0;
};

struct Part {
  const Partition* source = nullptr;
  Index topic = 0;
  Index first_slot = 0;
  Index slot_count = 0;
  Index leader = 0;  // a slot
  std::int64_t bytes = 0;
  bool is_in_scope = true;
  bool is_excluded = false;
  bool is_settled = true;  // it has a leader and a known size, and is not moving
  Reason reason = Reason::kLeaders;
  Index reason_node = kNoIndex;

  [[nodiscard]] auto slots() const { return std::views::iota(first_slot, first_slot + slot_count); }
};

struct Volume {
  const Disk* source = nullptr;
  Index node = kNoIndex;
  std::int64_t log_bytes = 0;
  std::int64_t used = 0;  // after the plan, other files included
  std::int64_t peak = 0;  // if every copy is made before any replica is deleted

  [[nodiscard]] bool is_open() const { return !source->is_offline && !source->is_cordoned; }
};

struct Node {
  const Broker* source = nullptr;
  Index rack = kNoIndex;
  bool is_target = false;
  Index first_volume = 0;
  Index volume_count = 0;
  Load load{};

  [[nodiscard]] auto volumes() const { return std::views::iota(first_volume, first_volume + volume_count); }
};

class Layout {
 public:
  // Both outlive it.
  Layout(const Cluster& cluster, const Options& plan_options);

  [[nodiscard]] Index slot_on(const Part& part, Index node) const;  // kNoIndex if there is none
  // How many other replicas of the slot's partition are in `rack`. Brokers without a rack may share one, so in a
  // cluster with racks the result for them is 1.
  [[nodiscard]] int crowding(Index slot, Index rack) const;
  [[nodiscard]] std::int64_t replicas_of_topic(Index topic, Index node) const;
  [[nodiscard]] Load weight(Index slot) const;
  // Whether balancing may move the slot: no other replica of its partition is lagging, and nothing else forbids it.
  [[nodiscard]] bool may_move(Index slot) const;
  [[nodiscard]] bool has_left(const Part& part, Index node) const;
  [[nodiscard]] std::int64_t max_used(const Volume& volume, Fill fill) const;
  [[nodiscard]] bool has_room(Index slot, Index volume, Fill fill);
  // The disk of a target broker that would take the slot, other than its present one; kNoIndex if none has room.
  [[nodiscard]] Index find_volume(Index slot, Index node, Fill fill);
  // Log bytes relative to the disk's size.
  [[nodiscard]] double share(const Volume& volume) const;

  void move(Index slot, Index volume, Reason reason);
  // Lowers the replication factor. It renumbers the partition's slots.
  void drop(Index slot);
  void set_leader(Index slot);
  // Counts a case; `make_text` is called for the first of each kind.
  template <typename MakeText>
  void report(IssueKind kind, const MakeText& make_text) {
    if (const auto found = issues.find(kind); found != issues.end()) {
      ++found->second.count;
    } else {
      issues.emplace(kind, Issue{kind, make_text()});
    }
  }

  const Options& options;
  std::vector<Node> nodes;  // in the order of Cluster::brokers
  std::vector<Index> targets;
  std::vector<Volume> volumes;
  std::vector<Part> parts;
  std::vector<Slot> slots;
  std::vector<std::string> racks;
  std::map<IssueKind, Issue> issues;
  bool is_short_of_room_for_copies = false;

 private:
  void add_node(const Broker& broker);
  void add_part(const Cluster& cluster, const Partition& partition);
  void add_slot(const Replica& replica, Index node);
  void count(Index slot, int sign);
  // Changes Volume::used and Volume::peak of all volumes on the same file system.
  void use_space(Index volume, std::int64_t used, std::int64_t peak);
  [[nodiscard]] bool is_home(const Part& part, Index volume) const;
  [[nodiscard]] std::int64_t space_of(Index slot, Index volume) const;

  HashMap<std::uint64_t, std::int64_t> topic_replicas_;  // by topic and node
};

}  // namespace dohle::placement
