#include "planner/layout.h"

#include <algorithm>

namespace dohle::placement {
namespace {

constexpr std::int64_t kTargetBelowLimitPercent = 5;

std::uint64_t topic_node_key(Index topic, Index node) { return (std::uint64_t{topic} << 32U) | node; }

bool is_excluded(const std::string& topic, const std::vector<std::string>& patterns) {
  return std::ranges::any_of(patterns, [&](std::string_view pattern) {
    return pattern.ends_with('*') ? topic.starts_with(pattern.substr(0, pattern.size() - 1)) : topic == pattern;
  });
}

}  // namespace

Layout::Layout(const Cluster& cluster, const Options& plan_options) : options(plan_options) {
  for (const Broker& broker : cluster.brokers) add_node(broker);
  parts.reserve(cluster.partitions.size());
  for (const Partition& partition : cluster.partitions) add_part(cluster, partition);
}

void Layout::add_node(const Broker& broker) {
  const auto index = static_cast<Index>(nodes.size());
  Node node{.source = &broker,
            .is_target = broker.id != options.drained_broker && broker.why_no_target().empty(),
            .first_volume = static_cast<Index>(volumes.size()),
            .volume_count = static_cast<Index>(broker.disks.size())};
  if (broker.rack && options.uses_racks) {
    node.rack = static_cast<Index>(std::ranges::find(racks, *broker.rack) - racks.begin());
    if (node.rack == racks.size()) racks.push_back(*broker.rack);
  }
  for (const Disk& disk : broker.disks) {
    const std::int64_t used = disk.has_known_size() ? disk.total_bytes - disk.usable_bytes : 0;
    volumes.push_back({.source = &disk, .node = index, .used = used, .peak = used});
  }
  if (node.is_target) targets.push_back(index);
  nodes.push_back(node);
}

void Layout::add_part(const Cluster& cluster, const Partition& partition) {
  Part part = parts.empty() ? Part{} : parts.back();
  if (parts.empty() || part.source->id.topic != partition.id.topic) {
    ++part.topic;
    const bool is_all = options.scope == Scope::kCluster || options.scope == Scope::kDrain;
    part.is_in_scope = is_all || options.topics.contains(partition.id.topic);
    part.is_excluded = is_excluded(partition.id.topic, options.excluded_topics);
  }
  const std::int64_t bytes = partition.bytes();
  part.source = &partition;
  part.first_slot = part.leader = static_cast<Index>(slots.size());
  part.slot_count = 0;
  part.bytes = std::max<std::int64_t>(bytes, 0);
  part.is_settled = partition.leader != kNoBroker && bytes != kUnknown && !partition.is_moving();
  parts.push_back(part);
  for (const Replica& replica : partition.replicas) {
    add_slot(replica, static_cast<Index>(cluster.broker(replica.broker) - cluster.brokers.data()));
  }
  if (options.scope != Scope::kReplicationFactor || !part.is_in_scope) return;
  for (Index& size = parts.back().slot_count; size > 0 && size < options.replication_factor; ++size) {
    slots.push_back({.part = static_cast<Index>(parts.size() - 1), .bytes = part.bytes});
  }
}

// A running move counts as completed at both ends.
void Layout::add_slot(const Replica& replica, Index node) {
  Part& part = parts.back();
  const Node& owner = nodes[node];
  const std::int64_t stored = std::max<std::int64_t>(replica.bytes, 0);
  Index volume = replica.disk == kNoDisk ? kNoIndex : owner.first_volume + static_cast<Index>(replica.disk);
  if (volume != kNoIndex && (replica.is_removing || replica.future_disk != kNoDisk)) use_space(volume, -stored, 0);
  if (replica.is_removing) return;
  const bool is_complete = replica.is_in_sync && replica.bytes != kUnknown;
  const std::int64_t bytes = is_complete ? stored : std::max(stored, part.bytes);
  std::int64_t missing = bytes - stored;
  if (replica.future_disk != kNoDisk) {
    volume = owner.first_volume + static_cast<Index>(replica.future_disk);
    missing = std::max<std::int64_t>(bytes - replica.future_bytes, 0);
  } else if (volume == kNoIndex && replica.is_adding && owner.volume_count > 0) {
    volume = owner.first_volume;
  }
  if (volume != kNoIndex) use_space(volume, missing, missing);
  const bool is_lagging = !replica.is_in_sync || owner.source->liveness != Liveness::kUp;
  slots.push_back({static_cast<Index>(parts.size() - 1), node, volume, node, volume, is_lagging, bytes});
  ++part.slot_count;
  count(static_cast<Index>(slots.size() - 1), 1);
}

void Layout::count(Index slot, int sign) {
  const Slot& one = slots[slot];
  if (one.node == kNoIndex) return;
  const Load load = weight(slot);
  for (std::size_t measure = 0; measure < kMeasures; ++measure) nodes[one.node].load[measure] += sign * load[measure];
  if (one.volume != kNoIndex) volumes[one.volume].log_bytes += sign * one.bytes;
  topic_replicas_[topic_node_key(parts[one.part].topic, one.node)] += sign;
}

void Layout::use_space(Index volume, std::int64_t used, std::int64_t peak) {
  const std::int32_t file_system = volumes[volume].source->file_system;
  for (const Index other : nodes[volumes[volume].node].volumes()) {
    if (other != volume && (file_system == kNoDisk || volumes[other].source->file_system != file_system)) continue;
    volumes[other].used += used;
    volumes[other].peak += peak;
  }
}

Index Layout::slot_on(const Part& part, Index node) const {
  for (const Index slot : part.slots()) {
    if (slots[slot].node == node) return slot;
  }
  return kNoIndex;
}

int Layout::crowding(Index slot, Index rack) const {
  if (rack == kNoIndex) return racks.empty() ? 0 : 1;
  int others = 0;
  for (const Index other : parts[slots[slot].part].slots()) {
    if (other != slot && slots[other].node != kNoIndex && nodes[slots[other].node].rack == rack) ++others;
  }
  return others;
}

std::int64_t Layout::replicas_of_topic(Index topic, Index node) const {
  const std::int64_t* found = topic_replicas_.find(topic_node_key(topic, node));
  return found == nullptr ? 0 : *found;
}

Load Layout::weight(Index slot) const {
  const Part& part = parts[slots[slot].part];
  return {slots[slot].bytes, part.source->write_rate, 1, part.leader == slot ? 1 : 0};
}

bool Layout::may_move(Index slot) const {
  const Part& part = parts[slots[slot].part];
  return part.is_in_scope && part.is_settled && !part.is_excluded &&
         std::ranges::none_of(part.slots(), [&](Index other) { return other != slot && slots[other].is_lagging; });
}

bool Layout::has_left(const Part& part, Index node) const {
  return std::ranges::count(part.source->recently_left, nodes[node].source->id) > 0;
}

bool Layout::is_home(const Part& part, Index volume) const {
  return std::ranges::any_of(part.slots(), [&](Index slot) { return slots[slot].home_volume == volume; });
}

// A new copy is as large as the leader's log, which may be larger than the replica that it replaces.
std::int64_t Layout::space_of(Index slot, Index volume) const {
  const Part& part = parts[slots[slot].part];
  return is_home(part, volume) ? slots[slot].bytes : std::max(slots[slot].bytes, part.bytes);
}

std::int64_t Layout::max_used(const Volume& volume, Fill fill) const {
  const Disk& disk = *volume.source;
  if (!disk.has_known_size()) return INT64_MAX;
  const std::int64_t most = disk.total_bytes - disk.reserve_bytes();
  if (fill == Fill::kReserve) return most;
  const std::int64_t percent = options.disk_limit_percent - (fill == Fill::kTarget ? kTargetBelowLimitPercent : 0);
  return std::min(most, disk.total_bytes * percent / 100);
}

bool Layout::has_room(Index slot, Index volume, Fill fill) {
  const Volume& disk = volumes[volume];
  const std::int64_t space = space_of(slot, volume);
  if (!disk.is_open() || disk.used + space > max_used(disk, fill)) return false;
  if (disk.peak + space <= max_used(disk, Fill::kReserve) || is_home(parts[slots[slot].part], volume)) return true;
  is_short_of_room_for_copies = true;
  return false;
}

double Layout::share(const Volume& volume) const {
  return static_cast<double>(volume.log_bytes) /
         static_cast<double>(std::max<std::int64_t>(volume.source->total_bytes, 1));
}

Index Layout::find_volume(Index slot, Index node, Fill fill) {
  Index best = kNoIndex;
  for (const Index volume : nodes[node].volumes()) {
    if (volume == slots[slot].volume || !has_room(slot, volume, fill)) continue;
    if (is_home(parts[slots[slot].part], volume)) return volume;
    if (best == kNoIndex || share(volumes[volume]) < share(volumes[best])) best = volume;
  }
  return best;
}

void Layout::move(Index slot, Index volume, Reason reason) {
  Slot& one = slots[slot];
  Part& part = parts[one.part];
  const auto occupy = [&](int sign) {
    count(slot, sign);
    if (one.volume == kNoIndex) return;
    const std::int64_t space = sign * space_of(slot, one.volume);
    use_space(one.volume, space, is_home(part, one.volume) ? 0 : space);
  };
  if (reason < part.reason) {
    part.reason = reason;
    part.reason_node = one.node;
  }
  occupy(-1);
  if (one.node != volumes[volume].node) one.is_lagging = false;
  one.node = volumes[volume].node;
  one.volume = volume;
  occupy(1);
}

void Layout::drop(Index slot) {
  Part& part = parts[slots[slot].part];
  for (const Index one : part.slots()) count(one, -1);
  if (slots[slot].volume != kNoIndex) use_space(slots[slot].volume, -slots[slot].bytes, 0);
  const auto end = slots.begin() + part.first_slot + part.slot_count;
  std::rotate(slots.begin() + slot, slots.begin() + slot + 1, end);
  --part.slot_count;
  part.reason = Reason::kReplicationFactor;
  for (const Index one : part.slots()) count(one, 1);
}

void Layout::set_leader(Index slot) {
  Part& part = parts[slots[slot].part];
  --nodes[slots[part.leader].node].load[kLeaderLoad];
  ++nodes[slots[slot].node].load[kLeaderLoad];
  part.leader = slot;
}

}  // namespace dohle::placement
