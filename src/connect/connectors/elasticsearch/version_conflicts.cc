#include "connectors/elasticsearch/version_conflicts.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include <base/collections.h>

namespace dohle::connect {

void VersionConflicts::update(std::vector<RecordChange> sent, runtime::MonotonicTime now) {
  // A restarted task repeats about a second of records.
  constexpr runtime::Duration kHoldTime = std::chrono::seconds(1);
  if (held_.empty()) deadline_ = now + kHoldTime;
  for (RecordChange& one : sent) {
    if (held_.empty() && !one.has_conflict) continue;
    auto key = std::pair(one.change.index, one.change.id);
    if (const auto earlier = held_.find(key); earlier != held_.end()) {
      // Only timestamps order the records of different partitions.
      if (earlier->second.partition != one.partition && earlier->second.timestamp_ms > one.timestamp_ms) continue;
      held_.erase(earlier);
    }
    if (one.has_conflict) held_.emplace(std::move(key), std::move(one));
  }
}

bool VersionConflicts::is_due(runtime::MonotonicTime now) const {
  constexpr std::size_t kMaxHeldBytes = std::size_t{32} << 20U;
  std::size_t bytes = 0;
  for (const auto& [key, one] : held_) bytes += sizeof(one) + one.change.document.size();
  return !held_.empty() && (now >= deadline_ || bytes > kMaxHeldBytes);
}

std::vector<RecordChange> VersionConflicts::held() const {
  return to_vector(held_, [](const auto& entry) { return entry.second; });
}

std::map<SinkPartition, std::int64_t> VersionConflicts::first_offsets() const {
  std::map<SinkPartition, std::int64_t> out;
  for (const auto& [key, one] : held_) {
    std::int64_t& first = out.try_emplace(one.partition, one.offset).first->second;
    first = std::min(first, one.offset);
  }
  return out;
}

void VersionConflicts::drop(const SinkPartition& partition) {
  std::erase_if(held_, [&partition](const auto& entry) { return entry.second.partition == partition; });
}

}  // namespace dohle::connect
