#include <placement/move_watch.h>

#include <algorithm>
#include <utility>

#include <base/quantity_text.h>
#include <fmt/format.h>

namespace dohle::placement {
namespace {

// Moves share a throttle, so one of them may have to wait for a while.
constexpr std::int64_t kMaxIdleMs = 60'000;
constexpr std::int64_t kMaxWithoutGainMs = 300'000;
// A broker creates a new replica within this time, unless its disk has failed.
constexpr std::int64_t kMaxCreationMs = 10'000;

bool is_copying(const Replica& replica) {
  return (replica.is_adding && !replica.is_in_sync) || replica.future_disk != kNoDisk;
}

std::int64_t copied_bytes(const Replica& replica) {
  return replica.future_disk != kNoDisk ? replica.future_bytes : std::max<std::int64_t>(replica.bytes, 0);
}

std::string why_blocked(const Cluster& cluster, const Partition& partition, const Replica& replica) {
  const Broker& broker = *cluster.broker(replica.broker);
  if (broker.liveness != Liveness::kUp || !broker.problem.empty()) return broker.why_no_target();
  const std::int32_t index = replica.future_disk != kNoDisk ? replica.future_disk : replica.disk;
  if (index == kNoDisk) return "";
  const Disk& disk = broker.disks[static_cast<std::size_t>(index)];
  const std::int64_t missing = partition.bytes() - copied_bytes(replica);
  if (!disk.has_known_size() || disk.usable_bytes >= missing) return "";
  return fmt::format("{} of broker {} has no space for the remaining {}", disk.path, broker.id, size_text(missing));
}

// A broker with a failed disk stays healthy, and lists none of the replicas on that disk.
std::string why_missing(const Cluster& cluster, const Partition& partition) {
  for (const Replica& replica : partition.replicas) {
    if (!replica.is_adding || replica.is_in_sync || replica.disk != kNoDisk) continue;
    const std::vector<Disk>& disks = cluster.broker(replica.broker)->disks;
    const auto failed = std::ranges::find_if(disks, &Disk::is_offline);
    if (failed == disks.end()) continue;
    return fmt::format("{} of broker {} has failed, and its other disks lack the replica", failed->path,
                       replica.broker);
  }
  return "";
}

std::string why_idle(const Cluster& cluster, const Partition& partition) {
  const auto copying = std::ranges::find_if(partition.replicas, is_copying);
  if (copying == partition.replicas.end()) {
    for (const Replica& replica : partition.replicas) {
      if (replica.is_in_sync || replica.is_removing) continue;
      return fmt::format("it waits for the replica on broker {} to return to the ISR", replica.broker);
    }
    return "all replicas are in sync, and the controller has not completed it";
  }
  const Broker& broker = *cluster.broker(copying->broker);
  if (broker.disks.empty()) return fmt::format("its progress is unknown, because {}", broker.why_no_target());
  return fmt::format("broker {} has copied nothing for a minute; check the throttles, and its log for errors",
                     broker.id);
}

}  // namespace

std::vector<RunningMove> MoveWatch::observe(const Cluster& cluster, std::int64_t now_ms) {
  std::vector<RunningMove> moves;
  const std::map<TopicPartition, Progress> earlier = std::exchange(progress_, {});
  for (const Partition& partition : cluster.partitions) {
    if (!partition.is_moving()) continue;
    RunningMove& move = moves.emplace_back(RunningMove{.partition = &partition});
    const std::int64_t size = std::max<std::int64_t>(partition.bytes(), 0);
    for (const Replica& replica : partition.replicas) {
      if (!replica.is_adding && replica.future_disk == kNoDisk) continue;
      move.bytes += size;
      move.copied += is_copying(replica) ? std::min(copied_bytes(replica), size) : size;
      if (is_copying(replica) && move.stuck_cause.empty()) move.stuck_cause = why_blocked(cluster, partition, replica);
    }
    const auto known = earlier.find(partition.id);
    Progress& progress = progress_[partition.id] = known == earlier.end() ? Progress{} : known->second;
    if (std::exchange(progress.copied, move.copied) != move.copied) progress.copied_at_ms = now_ms;
    if (move.bytes - move.copied < progress.least_left) {
      progress.least_left = move.bytes - move.copied;
      progress.gained_at_ms = now_ms;
    }
    move.without_gain_ms = now_ms - progress.gained_at_ms;
    if (partition.bytes() == kUnknown) move.bytes = kUnknown;
    if (move.stuck_cause.empty() && now_ms - progress.copied_at_ms >= kMaxCreationMs) {
      move.stuck_cause = why_missing(cluster, partition);
    }
    if (!move.stuck_cause.empty()) {
      if (progress.blocked_since_ms == kUnknown) progress.blocked_since_ms = now_ms;
      move.blocked_ms = now_ms - progress.blocked_since_ms;
      continue;
    }
    progress.blocked_since_ms = kUnknown;
    if (partition.leader == kNoBroker) {
      move.stuck_cause = "the partition has no leader to copy from";
    } else if (now_ms - progress.copied_at_ms >= kMaxIdleMs) {
      move.stuck_cause = why_idle(cluster, partition);
    } else if (move.without_gain_ms >= kMaxWithoutGainMs) {
      move.stuck_cause = progress.least_left > 0 ? "the partition grows as fast as it is copied; raise the throttle"
                                                 : "its replicas are copied, and not all of them are in the ISR";
    }
  }
  return moves;
}

}  // namespace dohle::placement
