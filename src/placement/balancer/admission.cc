#include "balancer/admission.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <vector>

#include <base/collections.h>

namespace dohle::placement {
namespace {

// Keeps a topic's lists of throttled replicas below the size limit of a setting.
constexpr std::int64_t kMaxMovesAtOnce = 400;
// Ten small moves count as one.
constexpr std::int64_t kMoveCost = 10;
constexpr std::int64_t kSmallMoveBytes = 1 << 20;
// The rest of a throttle is kept for copying the logs.
constexpr double kMaxThrottleShareOfWrites = 0.5;

std::int64_t cost_of(const Move& move) { return move.bytes < kSmallMoveBytes ? 1 : kMoveCost; }

// The brokers that the move copies to, each with its disk; the path is empty if the move names none.
std::vector<DiskChoice> destinations_of(const Move& move) {
  std::vector<DiskChoice> destinations = move.disks;
  for (const std::int32_t broker : move.to) {
    if (std::ranges::count(move.from, broker) > 0) continue;
    if (std::ranges::count(move.disks, broker, &DiskChoice::broker) == 0) destinations.push_back({broker, ""});
  }
  return destinations;
}

}  // namespace

// The destinations, and the leader that they copy from.
BrokerIds Admission::brokers_of(const Move& move) const {
  BrokerIds brokers = to_vector(destinations_of(move), &DiskChoice::broker);
  const Partition* partition = cluster_.partition(move.partition);
  if (partition != nullptr && !std::ranges::is_permutation(move.from, move.to)) brokers.push_back(partition->leader);
  return brokers;
}

// The part of each throttle that new writes to the partition use while it moves. The leader's throttle also counts
// what it sends to the followers that are in sync. A large partition whose rate is unknown may need all of it.
Admission::Rates Admission::rates_of(const Move& move) const {
  Rates rates;
  const Partition* partition = cluster_.partition(move.partition);
  if (partition == nullptr) return rates;
  double rate = static_cast<double>(std::max(partition->recent_write_rate, partition->write_rate));
  if (partition->recent_write_rate == kUnknown && move.bytes >= kSmallMoveBytes) {
    rate = std::numeric_limits<double>::infinity();
  }
  std::size_t added = 0;
  for (const DiskChoice& destination : destinations_of(move)) {
    const bool is_new = std::ranges::count(move.from, destination.broker) == 0;
    rates[{is_new ? kFollowerRateSetting : kDiskRateSetting, destination.broker}] = rate;
    added += is_new ? 1 : 0;
  }
  const std::size_t followers = move.from.size() + added - 1;
  if (added > 0) rates[{kLeaderRateSetting, partition->leader}] = rate * static_cast<double>(followers);
  return rates;
}

// The first move under a throttle is always admitted: it has the whole rate, and waiting would not give it more.
bool Admission::has_rate_for(const Move& move) const {
  return std::ranges::all_of(rates_of(move), [this](const auto& needed) {
    const auto used = rates_.find(needed.first);
    const auto limit = throttles_.operator_rate(needed.first.first, needed.first.second).value_or(settings_.throttle);
    return used == rates_.end() ||
           used->second + needed.second <= static_cast<double>(limit) * kMaxThrottleShareOfWrites;
  });
}

void Admission::add(const Move& move, std::int64_t bytes_left) {
  ++moves_;
  for (const auto& [throttle, rate] : rates_of(move)) rates_[throttle] += rate;
  for (const std::int32_t broker : brokers_of(move)) costs_[broker] += cost_of(move);
  const auto destinations = destinations_of(move);
  for (const auto& [broker, path] : destinations) incoming_[{broker, path}] += bytes_left / std::ssize(destinations);
}

// What running moves have yet to copy to the disk, and to those that may be on its file system.
std::int64_t Admission::promised_bytes(const Broker& broker, const Disk& disk) const {
  std::int64_t bytes = find_or(incoming_, {broker.id, ""});
  for (const Disk& other : broker.disks) {
    const bool looks_alike = other.total_bytes == disk.total_bytes &&
                             std::abs(other.usable_bytes - disk.usable_bytes) <= disk.total_bytes / 1000;
    if (looks_alike || (disk.file_system != kNoDisk && other.file_system == disk.file_system))
      bytes += find_or(incoming_, {broker.id, other.path});
  }
  return bytes;
}

bool Admission::admits(const Move& move) const {
  if (moves_ >= kMaxMovesAtOnce) return false;
  for (const std::int32_t broker : brokers_of(move)) {
    const auto cost = costs_.find(broker);
    if (cost != costs_.end() && cost->second + cost_of(move) > settings_.max_moves_per_broker * kMoveCost) return false;
  }
  if (!has_rate_for(move)) return false;
  const std::int64_t bytes = std::max<std::int64_t>(cluster_.partition(move.partition)->bytes(), 0);
  return std::ranges::all_of(destinations_of(move), [&](const DiskChoice& destination) {
    const std::vector<Disk>& disks = cluster_.broker(destination.broker)->disks;
    const auto disk =
        destination.path.empty() ? disks.begin() : std::ranges::find(disks, destination.path, &Disk::path);
    if (disk == disks.end() || disk->is_offline) return false;
    if (!disk->has_known_size()) return true;
    const std::int64_t promised = promised_bytes(*cluster_.broker(destination.broker), *disk);
    // One move at a time may pass the limit, because the plan may count on space that a later move frees.
    const bool keeps_limit = promised > 0 && move.reason >= Reason::kRacks;
    const std::int64_t free_at_limit = keeps_limit ? disk->total_bytes * (100 - settings_.disk_limit_percent) / 100 : 0;
    return disk->usable_bytes - promised - bytes >= std::max(disk->reserve_bytes(), free_at_limit);
  });
}

}  // namespace dohle::placement
