#include "log/leader_epoch_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <storage/invariant.h>

#include "files/log_files.h"

namespace dohle::storage {

LeaderEpochCache::LeaderEpochCache(const std::vector<EpochEntry>& entries) {
  for (const auto& entry : entries) assign(entry.epoch, entry.start);
  is_unwritten_ = false;
}

bool LeaderEpochCache::note(bool changed) {
  is_unwritten_ = is_unwritten_ || changed;
  return changed;
}

bool LeaderEpochCache::assign(LeaderEpoch epoch, Offset start) {
  if (!starts_.empty() && epoch == starts_.back().epoch && start >= starts_.back().start) return false;
  while (!starts_.empty() && (starts_.back().epoch >= epoch || starts_.back().start >= start)) starts_.pop_back();
  starts_.push_back({epoch, start});
  return note(true);
}

std::optional<EpochEntry> LeaderEpochCache::latest() const {
  if (starts_.empty()) return std::nullopt;
  return starts_.back();
}

std::optional<EpochEntry> LeaderEpochCache::earliest() const {
  if (starts_.empty()) return std::nullopt;
  return starts_.front();
}

std::optional<LeaderEpoch> LeaderEpochCache::epoch_at(Offset offset) const {
  const auto after = std::ranges::upper_bound(starts_, offset, {}, &EpochEntry::start);
  if (after == starts_.begin()) return std::nullopt;
  return std::prev(after)->epoch;
}

EpochEndOffset LeaderEpochCache::end_offset_for(LeaderEpoch epoch, Offset log_end) const {
  if (epoch == kNoLeaderEpoch || starts_.empty()) return {};
  if (starts_.back().epoch == epoch) return {epoch, log_end};
  const auto higher = std::ranges::upper_bound(starts_, epoch, {}, &EpochEntry::epoch);
  if (higher == starts_.end()) return {};
  // Below the first known epoch: what is asked for was removed already; it ended where ours begins.
  if (higher == starts_.begin()) return {epoch, higher->start};
  return {std::prev(higher)->epoch, higher->start};
}

bool LeaderEpochCache::truncate_from_end(Offset end) {
  const std::size_t before = starts_.size();
  while (!starts_.empty() && starts_.back().start >= end) starts_.pop_back();
  return note(starts_.size() != before);
}

bool LeaderEpochCache::truncate_from_start(Offset start) {
  const auto after = std::ranges::upper_bound(starts_, start, {}, &EpochEntry::start);
  if (after == starts_.begin()) return false;
  const auto holder = std::prev(after);
  const bool changed = starts_.front().start != start;
  holder->start = start;
  starts_.erase(starts_.begin(), holder);
  return note(changed);
}

bool LeaderEpochCache::clear() {
  const bool changed = !starts_.empty();
  starts_.clear();
  return note(changed);
}

std::vector<EpochEntry> LeaderEpochCache::entries() const { return {starts_.begin(), starts_.end()}; }

bool LeaderEpochCache::is_ascending() const {
  const auto is_out_of_order = [](const auto& a, const auto& b) { return a.epoch >= b.epoch || a.start >= b.start; };
  return std::ranges::adjacent_find(starts_, is_out_of_order) == starts_.end();
}

std::optional<WholeFile> LeaderEpochCache::prepare_write(const std::string& directory) {
  if (!std::exchange(is_unwritten_, false)) return std::nullopt;
  DOHLE_INVARIANT(is_ascending());
  return WholeFile{.path = runtime::join_path(directory, kLeaderEpochFile),
                   .content = format_checksummed_epoch_checkpoint(entries()),
                   .replaces = true};
}

}  // namespace dohle::storage
