#include <placement/cluster.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>
#include <string_view>

#include <base/collections.h>
#include <fmt/format.h>
#include <placement/latency_report.h>
#include <protocol/error_code.h>
#include <protocol/health_conditions.h>
#include <protocol/messages/describe_log_dirs_response.h>

namespace dohle::placement {
namespace {

// Bounds on what a peer reports, so that sums over millions of replicas cannot overflow.
constexpr std::int64_t kMaxReplicaBytes = std::int64_t{1} << 42;
constexpr std::int64_t kMaxDiskBytes = std::int64_t{1} << 55;

template <typename Items, typename Id>
auto* find_by_id(Items& items, const Id& id) {
  const auto found = std::ranges::lower_bound(items, id, {}, [](const auto& item) -> const Id& { return item.id; });
  return found != items.end() && found->id == id ? &*found : nullptr;
}

// Brokers do not report which directories share a file system. Two of the same size do if it holds the logs of both,
// and if their free space does not differ as their logs do. While both are empty, that cannot be seen.
void find_shared_file_systems(std::vector<Disk>& disks, const std::vector<std::int64_t>& log_bytes) {
  constexpr std::size_t kMaxCompared = 256;
  for (std::size_t later = 1; later < std::min(disks.size(), kMaxCompared); ++later) {
    Disk& disk = disks[later];
    for (std::size_t earlier = 0; earlier < later && disk.has_known_size(); ++earlier) {
      Disk& other = disks[earlier];
      const std::int64_t both = log_bytes[earlier] + log_bytes[later];
      if (other.total_bytes != disk.total_bytes || both == 0 || both > disk.total_bytes - disk.usable_bytes) continue;
      if (std::abs(other.usable_bytes - disk.usable_bytes) * 2 > std::abs(log_bytes[earlier] - log_bytes[later]))
        continue;
      if (other.file_system == kNoDisk) other.file_system = disk.file_system;
      if (other.file_system == kNoDisk) other.file_system = static_cast<std::int32_t>(earlier);
      disk.file_system = other.file_system;
    }
  }
}

}  // namespace

std::int64_t Disk::reserve_bytes() const { return std::min(total_bytes / 20, std::int64_t{8} << 30); }

std::string Broker::why_no_target() const {
  if (liveness != Liveness::kUp) return fmt::format("broker {} is down", id);
  if (is_draining) return fmt::format("broker {} is marked as drained", id);
  if (!problem.empty()) return fmt::format("broker {} is not healthy ({})", id, problem);
  if (disks.empty()) return fmt::format("the disks of broker {} are unknown ({})", id, why_disks_unknown);
  const auto is_open = [](const Disk& disk) { return !disk.is_offline && !disk.is_cordoned; };
  if (std::ranges::none_of(disks, is_open)) return fmt::format("the disks of broker {} are offline or cordoned", id);
  const auto has_room = [&](const Disk& disk) {
    return is_open(disk) && (!disk.has_known_size() || disk.usable_bytes >= disk.reserve_bytes());
  };
  return std::ranges::any_of(disks, has_room) ? "" : fmt::format("broker {} is full", id);
}

const Replica* Partition::replica_on(std::int32_t broker) const { return find_by(replicas, &Replica::broker, broker); }

bool Partition::is_reassigning() const {
  return std::ranges::any_of(replicas, [](const Replica& replica) { return replica.is_adding || replica.is_removing; });
}

bool Partition::is_moving() const {
  return is_reassigning() ||
         std::ranges::any_of(replicas, [](const Replica& replica) { return replica.future_disk != kNoDisk; });
}

BrokerIds Partition::settled_replicas() const {
  BrokerIds ids;
  for (const Replica& replica : replicas) {
    if (!replica.is_removing) ids.push_back(replica.broker);
  }
  return ids;
}

std::int64_t Partition::bytes() const {
  std::int64_t largest = kUnknown;
  for (const Replica& replica : replicas) {
    if (replica.broker == leader && replica.bytes != kUnknown) return replica.bytes;
    if (!replica.is_adding) largest = std::max(largest, replica.bytes);
  }
  return largest;
}

const Broker* Cluster::broker(std::int32_t id) const { return find_by_id(brokers, id); }
Broker* Cluster::broker(std::int32_t id) { return find_by_id(brokers, id); }
const Partition* Cluster::partition(const TopicPartition& id) const { return find_by_id(partitions, id); }
Partition* Cluster::partition(const TopicPartition& id) { return find_by_id(partitions, id); }

void Cluster::normalize() {
  std::ranges::sort(brokers, {}, &Broker::id);
  if (!std::ranges::is_sorted(partitions, {}, &Partition::id)) std::ranges::sort(partitions, {}, &Partition::id);
  std::set<std::int32_t> missing;
  for (const Partition& one : partitions) {
    for (const Replica& replica : one.replicas) {
      if (broker(replica.broker) == nullptr) missing.insert(replica.broker);
    }
  }
  for (const std::int32_t id : missing) brokers.push_back({.id = id, .liveness = Liveness::kDown});
  std::ranges::sort(brokers, {}, &Broker::id);
}

void Cluster::add_log_dirs(std::int32_t broker_id, const protocol::DescribeLogDirsResponse& response) {
  Broker* owner = broker(broker_id);
  if (owner == nullptr) return;
  if (response.error_code != 0 || response.results.empty()) {
    owner->why_disks_unknown = response.error_code == 0
                                   ? "it lists no log directory"
                                   : protocol::message(protocol::error_code_from(response.error_code));
    return;
  }
  owner->latency = read_latency_report(response.unknown_tags);
  std::vector<std::int64_t> log_bytes(owner->disks.size() + response.results.size());
  for (const auto& result : response.results) {
    const auto disk = static_cast<std::int32_t>(owner->disks.size());
    const std::int64_t total = std::clamp(result.total_bytes, kUnknown, kMaxDiskBytes);
    owner->disks.push_back({result.log_dir.str(), total, std::clamp(result.usable_bytes, kUnknown, total),
                            result.error_code != 0, result.is_cordoned});
    for (const auto& topic : result.topics) {
      TopicPartition id{topic.name.str(), 0};
      if (id.topic == "__cluster_metadata") continue;
      for (const auto& log : topic.partitions) {
        const std::int64_t bytes = std::clamp<std::int64_t>(log.partition_size, 0, kMaxReplicaBytes);
        std::int64_t& sum = log_bytes[static_cast<std::size_t>(disk)];
        sum = std::min(sum + bytes, kMaxDiskBytes);
        id.partition = log.partition_index;
        Partition* found = partition(id);
        if (found == nullptr) {
          ++owner->unlisted_replicas;
          continue;
        }
        const auto replica = std::ranges::find(found->replicas, broker_id, &Replica::broker);
        if (replica == found->replicas.end()) continue;
        (log.is_future_key ? replica->future_disk : replica->disk) = disk;
        (log.is_future_key ? replica->future_bytes : replica->bytes) = bytes;
      }
    }
  }
  find_shared_file_systems(owner->disks, log_bytes);
}

void Cluster::add_health(const std::vector<protocol::HealthReport>& reports) {
  for (const protocol::HealthReport& report : reports) {
    Broker* reporter = broker(report.node_id);
    if (reporter == nullptr) continue;
    for (const protocol::HealthProblem& problem : report.problems) {
      if (!reporter->problem.empty() || !protocol::blocks_placement({&problem, 1})) continue;
      reporter->problem = problem.detail.empty() ? "no reason was given" : problem.detail;
    }
  }
}

std::string partition_name(const TopicPartition& id) { return fmt::format("{}-{}", id.topic, id.partition); }

}  // namespace dohle::placement
