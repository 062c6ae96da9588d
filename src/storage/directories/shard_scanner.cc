// The background scan of one shard: reads every segment at a bounded rate, so that corruption is found and repaired
// also in logs that nobody reads. The shards take turns segment by segment, each at the whole rate.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "directories/shard_logs.h"
#include "directories/unless_stalled.h"

namespace dohle::storage {

runtime::Task<void> ShardLogsImpl::keep_scanning(ShardLogsImpl* self) {
  const auto pass = self->gate_.enter();
  const std::chrono::milliseconds interval(self->config_.scan.interval_ms);
  std::chrono::milliseconds pause = std::min<std::chrono::milliseconds>(interval, std::chrono::minutes(5));
  while (co_await runtime::sleep_for(std::exchange(pause, interval), &self->stop_)) {
    if (self->logs_.empty()) continue;
    // A node that restarts more often than a pass takes must not always scan the same logs.
    const auto first =
        std::next(self->logs_.begin(), static_cast<std::ptrdiff_t>(self->shard_.random().below(self->logs_.size())));
    TopicPartition partition = first->first;
    for (std::size_t left = self->logs_.size(); left > 0 && !self->stop_.stopped(); --left) {
      co_await scan(self, partition);
      if (self->logs_.empty()) break;
      const auto next = self->logs_.upper_bound(partition);
      partition = (next == self->logs_.end() ? self->logs_.begin() : next)->first;
    }
  }
}

// Stops at the log end that it found at first, because a log can grow faster than the scan reads.
runtime::Task<void> ShardLogsImpl::scan(ShardLogsImpl* self, TopicPartition partition) {
  const auto bytes_per_second = static_cast<double>(self->config_.scan.bytes_per_second);
  const Offset end = self->logs_.at(partition).log->log_end();
  for (Offset next(0); next < end && co_await self->locks_.scanner.lock();) {
    const Offset from = std::exchange(next, end);
    if (const auto at = self->logs_.find(partition); at != self->logs_.end()) {
      DirectorySlot& slot = *at->second.slot;
      const auto scanned = co_await unless_stalled(&slot.directory->disk(),
                                                   at->second.log->scan_segment(from, bytes_per_second, self->stop_),
                                                   self->gate_.enter());
      if (scanned && *scanned && (*scanned)->end > from) {
        slot.scanned_bytes += (*scanned)->bytes;
        next = (*scanned)->end;
      }
    }
    co_await self->locks_.scanner.unlock();
  }
}

}  // namespace dohle::storage
