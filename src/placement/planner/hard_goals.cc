#include "planner/hard_goals.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <base/quantity_text.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::placement {
namespace {

constexpr int kAnyCrowding = INT32_MAX;
constexpr std::size_t kMaxNamedBrokers = 5;

// The best disk of another broker for the slot: in the least crowded rack, then on the least loaded broker.
Index find_destination(Layout& layout, Index slot, Fill fill, int max_crowding) {
  const Part& part = layout.parts[layout.slots[slot].part];
  // The bytes decide only for a replica that is large enough to change them.
  const std::int64_t unit = std::max<std::int64_t>(layout.options.negligible_bytes, 1);
  const bool counts_bytes =
      layout.options.scope != Scope::kTopics && part.bytes >= unit && layout.options.scope != Scope::kReplicationFactor;
  std::optional<std::tuple<int, bool, std::int64_t, std::int64_t, std::int64_t>> best;
  Index best_volume = kNoIndex;
  for (const Index node : layout.targets) {
    const Node& target = layout.nodes[node];
    const int crowding = layout.crowding(slot, target.rack);
    const std::int64_t bytes = counts_bytes ? target.load[kByteLoad] / unit : 0;
    if (crowding > max_crowding || layout.slot_on(part, node) != kNoIndex) continue;
    if (best && std::tuple(crowding, false, bytes, std::int64_t{0}, std::int64_t{0}) > *best) continue;
    Index volume = layout.find_volume(slot, node, Fill::kTarget);
    const bool is_tight = volume == kNoIndex;
    if (is_tight) volume = layout.find_volume(slot, node, fill);
    if (volume == kNoIndex) continue;
    const std::tuple rank(crowding, is_tight, bytes, layout.replicas_of_topic(part.topic, node),
                          target.load[kReplicaLoad]);
    if (best && rank >= *best) continue;
    best = rank;
    best_volume = volume;
  }
  return best_volume;
}

// Brokers that may take replicas again.
bool is_expected_back(const Layout& layout, const Node& node) {
  const Broker& broker = *node.source;
  return broker.liveness != Liveness::kDead && !broker.is_draining && broker.id != layout.options.drained_broker;
}

// Why the brokers that lack the partition, and that `is_wanted` accepts, cannot take the slot.
std::string why_not_placed(const Layout& layout, Index slot, const auto& is_wanted) {
  const Part& part = layout.parts[layout.slots[slot].part];
  std::vector<std::string> causes;
  for (Index node = 0; node < layout.nodes.size() && causes.size() < kMaxNamedBrokers; ++node) {
    const Node& other = layout.nodes[node];
    if (layout.slot_on(part, node) != kNoIndex || !is_wanted(other)) continue;
    causes.push_back(other.is_target
                         ? fmt::format("broker {} has no space for {}", other.source->id, size_text(part.bytes))
                         : other.source->why_no_target());
  }
  return fmt::format("{}", fmt::join(causes, "; "));
}

std::optional<Reason> why_leaving(const Layout& layout, const Slot& slot) {
  const Options& options = layout.options;
  if (slot.node == kNoIndex) return Reason::kReplicationFactor;
  const Broker& broker = *layout.nodes[slot.node].source;
  if (options.scope == Scope::kReplicationFactor) return std::nullopt;
  if (options.scope == Scope::kDrain) {
    return broker.id == options.drained_broker ? std::optional(Reason::kDrain) : std::nullopt;
  }
  if (broker.is_draining) return Reason::kDrain;
  if (broker.liveness == Liveness::kDead) return Reason::kDeadBroker;
  if (broker.has_lost_disk && slot.volume == kNoIndex && slot.is_lagging) return Reason::kLostDisk;
  return std::nullopt;
}

std::string slot_text(const Layout& layout, Index slot) {
  const Slot& one = layout.slots[slot];
  const std::string name = partition_name(layout.parts[one.part].source->id);
  if (one.node == kNoIndex) return "a new replica of " + name;
  return fmt::format("the replica of {} from broker {}", name, layout.nodes[one.node].source->id);
}

// A drain is not urgent, so it waits for a broker that keeps the partition's racks. A missing replica does not wait.
bool must_wait_for_rack(Layout& layout, Index slot, Index volume) {
  const int crowding = layout.crowding(slot, layout.nodes[layout.volumes[volume].node].rack);
  if (crowding <= layout.crowding(slot, layout.nodes[layout.slots[slot].node].rack)) return false;
  const auto is_better = [&](const Node& node) {
    const bool is_rack_unknown = node.rack == kNoIndex && node.source->liveness == Liveness::kDown;
    return is_expected_back(layout, node) && (is_rack_unknown || layout.crowding(slot, node.rack) < crowding);
  };
  const std::string causes = why_not_placed(layout, slot, is_better);
  if (causes.empty()) return false;
  layout.report(IssueKind::kRackUnavailable, [&] {
    return fmt::format("Moving {} now would put two replicas in one rack, because {}.", slot_text(layout, slot),
                       causes);
  });
  return true;
}

bool replace_replica(Layout& layout, Index slot, Reason reason) {
  const Part& part = layout.parts[layout.slots[slot].part];
  if (part.is_excluded && reason != Reason::kDrain) {
    layout.report(IssueKind::kExcluded,
                  [&] { return fmt::format("Cannot move {}: the topic is excluded.", slot_text(layout, slot)); });
    return false;
  }
  if (part.source->leader == kNoBroker) {
    layout.report(IssueKind::kNoLeader, [&] {
      return fmt::format("Cannot place {}: the partition has no leader to copy from.", slot_text(layout, slot));
    });
    return false;
  }
  const Index volume = find_destination(layout, slot, Fill::kReserve, kAnyCrowding);
  if (volume == kNoIndex) {
    layout.report(IssueKind::kNoBroker, [&] {
      const std::string causes = why_not_placed(layout, slot, [](const Node& /*node*/) { return true; });
      return fmt::format("No other live broker can take {}{}{}. Add a broker, or lower the replication factor.",
                         slot_text(layout, slot), causes.empty() ? "" : ": ", causes);
    });
    return false;
  }
  if (reason == Reason::kDrain && must_wait_for_rack(layout, slot, volume)) return false;
  layout.move(slot, volume, reason);
  return true;
}

// Whether one of the racks would be less crowded for the slot than its own.
bool has_better_rack(const Layout& layout, Index slot, const std::vector<Index>& racks) {
  const int crowding = layout.crowding(slot, layout.nodes[layout.slots[slot].node].rack);
  return crowding > 0 && std::ranges::any_of(racks, [&](Index rack) { return layout.crowding(slot, rack) < crowding; });
}

void report_lagging_partition(Layout& layout, const Part& part, const std::vector<Index>& racks) {
  if (layout.options.scope != Scope::kCluster || !part.is_settled || part.is_excluded) return;
  if (std::ranges::none_of(part.slots(), [&](Index slot) { return layout.slots[slot].is_lagging; })) return;
  if (std::ranges::none_of(part.slots(), [&](Index slot) { return has_better_rack(layout, slot, racks); })) return;
  layout.report(IssueKind::kLagging, [&] {
    return fmt::format("Replicas of {} share a rack, and are not moved while one is out of sync.",
                       partition_name(part.source->id));
  });
}

bool spread_partition(Layout& layout, const Part& part, const std::vector<Index>& racks) {
  bool has_changed = false;
  Index crowded = kNoIndex;
  // From the end, so that the preferred leader stays if it can.
  for (Index slot = part.first_slot + part.slot_count; slot-- > part.first_slot;) {
    if (!layout.may_move(slot) || layout.slots[slot].is_lagging || !has_better_rack(layout, slot, racks)) continue;
    const int crowding = layout.crowding(slot, layout.nodes[layout.slots[slot].node].rack);
    const Index volume = find_destination(layout, slot, Fill::kLimit, crowding - 1);
    if (volume == kNoIndex) {
      crowded = slot;
      continue;
    }
    layout.move(slot, volume, Reason::kRacks);
    has_changed = true;
  }
  if (crowded == kNoIndex || has_changed) return has_changed;
  const int crowding = layout.crowding(crowded, layout.nodes[layout.slots[crowded].node].rack);
  const std::string causes = why_not_placed(layout, crowded, [&](const Node& node) {
    return is_expected_back(layout, node) && layout.crowding(crowded, node.rack) < crowding;
  });
  if (causes.empty()) return false;
  layout.report(IssueKind::kRackUnavailable, [&] {
    return fmt::format("Replicas of {} share a rack, because {}.", partition_name(part.source->id), causes);
  });
  return false;
}

Index find_relief(Layout& layout, Index slot) {
  const Slot& one = layout.slots[slot];
  if (layout.options.chooses_disks && layout.nodes[one.node].source->problem.empty()) {
    if (const Index volume = layout.find_volume(slot, one.node, Fill::kTarget); volume != kNoIndex) return volume;
  }
  return find_destination(layout, slot, Fill::kTarget, layout.crowding(slot, layout.nodes[one.node].rack));
}

// Each step moves the smallest replica that is enough, or else the largest.
bool relieve_disk(Layout& layout, const Volume& volume, std::vector<Index> slots) {
  const auto size_of = [&](Index slot) { return layout.slots[slot].bytes; };
  std::ranges::sort(slots, {}, [&](Index slot) { return std::pair(size_of(slot), slot); });
  bool has_changed = false;
  while (!slots.empty()) {
    const std::int64_t excess = volume.used - layout.max_used(volume, Fill::kTarget);
    if (excess <= 0) break;
    const auto chosen = std::min(std::ranges::lower_bound(slots, excess, {}, size_of), slots.end() - 1);
    if (const Index destination = find_relief(layout, *chosen); destination != kNoIndex) {
      layout.move(*chosen, destination, Reason::kDiskLimit);
      has_changed = true;
    }
    slots.erase(chosen);
  }
  return has_changed;
}

}  // namespace

bool restore_availability(Layout& layout) {
  std::vector<std::pair<Index, Reason>> leaving;
  for (const Part& part : layout.parts) {
    if (!part.is_in_scope) continue;
    for (const Index slot : part.slots()) {
      if (const auto reason = why_leaving(layout, layout.slots[slot])) leaving.emplace_back(slot, *reason);
    }
  }
  // Large replicas first: they have the fewest choices, and small ones can fill the gaps.
  std::ranges::sort(leaving, {},
                    [&](const auto& entry) { return std::pair(-layout.slots[entry.first].bytes, entry.first); });
  bool has_changed = false;
  for (const auto& [slot, reason] : leaving) has_changed |= replace_replica(layout, slot, reason);
  return has_changed;
}

void lower_replication_factor(Layout& layout) {
  for (const Part& part : layout.parts) {
    while (part.is_in_scope && part.slot_count > layout.options.replication_factor) {
      layout.drop(std::ranges::max(part.slots(), {}, [&](Index slot) {
        const Slot& one = layout.slots[slot];
        const Node& node = layout.nodes[one.node];
        return std::tuple(one.is_lagging, slot != part.leader, !node.is_target, layout.crowding(slot, node.rack),
                          layout.replicas_of_topic(part.topic, one.node), node.load[kReplicaLoad]);
      }));
    }
  }
}

bool spread_over_racks(Layout& layout) {
  if (layout.racks.empty()) return false;
  std::vector<Index> racks;
  for (const Node& node : layout.nodes) {
    if (!is_expected_back(layout, node)) continue;
    if (node.rack != kNoIndex && std::ranges::count(racks, node.rack) == 0) racks.push_back(node.rack);
    if (node.rack != kNoIndex || node.source->liveness != Liveness::kUp) continue;
    layout.report(IssueKind::kMissingRack, [&] {
      return fmt::format("Broker {} has no broker.rack, so replicas are not spread over racks.", node.source->id);
    });
  }
  if (racks.size() < 2 || layout.issues.contains(IssueKind::kMissingRack)) return false;
  bool has_changed = false;
  for (const Part& part : layout.parts) {
    if (!part.is_in_scope) continue;
    has_changed |= spread_partition(layout, part, racks);
    report_lagging_partition(layout, part, racks);
    if (part.slot_count <= racks.size()) continue;
    layout.report(IssueKind::kFewRacks, [&] {
      return fmt::format("{} has {} replicas, and there are only {} racks.", partition_name(part.source->id),
                         part.slot_count, racks.size());
    });
  }
  return has_changed;
}

bool relieve_disks(Layout& layout) {
  const auto is_above_limit = [&](const Volume& volume) {
    return !volume.source->is_offline && volume.used > layout.max_used(volume, Fill::kLimit);
  };
  std::map<Index, std::vector<Index>> movable;  // by volume
  for (Index volume = 0; volume < layout.volumes.size(); ++volume) {
    if (is_above_limit(layout.volumes[volume])) movable[volume];
  }
  if (movable.empty()) return false;
  for (Index slot = 0; slot < layout.slots.size(); ++slot) {
    const auto found = movable.find(layout.slots[slot].volume);
    if (found != movable.end() && layout.slots[slot].bytes > 0 && layout.may_move(slot)) found->second.push_back(slot);
  }
  bool has_changed = false;
  for (auto& [index, slots] : movable) {
    const Volume& volume = layout.volumes[index];
    has_changed |= relieve_disk(layout, volume, std::move(slots));
    const Node& node = layout.nodes[volume.node];
    if (!is_above_limit(volume) || !is_expected_back(layout, node)) continue;
    layout.report(IssueKind::kDiskAboveLimit, [&] {
      return fmt::format("{} of broker {} stays {} % full, above the limit of {} %: {}.", volume.source->path,
                         node.source->id, volume.used * 100 / volume.source->total_bytes,
                         layout.options.disk_limit_percent,
                         volume.log_bytes == 0 ? "other files fill it" : "no disk can take its remaining replicas");
    });
  }
  return has_changed;
}

}  // namespace dohle::placement
