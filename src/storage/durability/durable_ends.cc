#include "durability/durable_ends.h"

#include <algorithm>

#include <storage/invariant.h>

namespace dohle::storage {

Offset DurableEnds::synced(JournalGeneration cleared) {
  while (!journaled_.empty() && journaled_.front().generation <= cleared) {
    synced_ = std::max(synced_, journaled_.front().end);
    journaled_.erase(journaled_.begin());
  }
  return synced_;
}

void DurableEnds::note_all_synced(std::uint64_t active_bytes) {
  synced_ = flushed_;
  active_bytes_ = active_bytes;
}

void DurableEnds::note_cut(Place place) {
  cut_at_ = std::min(cut_at_.value_or(place), place);
  active_bytes_ = 0;
}

void DurableEnds::cut_to(Offset end, Place place, JournalGeneration cleared) {
  synced_ = std::min(synced(cleared), end);
  flushed_ = std::min(flushed_, end);
  for (auto& entry : journaled_) entry.end = std::min(entry.end, end);
  note_cut(place);
}

void DurableEnds::start_anew_at(Offset start) {
  flushed_ = start;
  synced_ = start;
  journaled_.clear();
  note_cut({start, 0});
}

std::optional<DurableEnds::Stretch> DurableEnds::take_stretch(Place active_end) {
  const auto [segment, size] = active_end;
  const std::uint64_t from = std::exchange(active_bytes_, size);
  if (const auto cut = std::exchange(cut_at_, std::nullopt)) return Stretch{cut->first, cut->second, cut->second};
  return from < size ? std::optional(Stretch{segment, from, size}) : std::nullopt;
}

void DurableEnds::note_durable(const Extent& extent, JournalGeneration in, JournalGeneration cleared) {
  flushed_ = std::max(flushed_, extent.end);
  if (in == 0) {
    journaled_.clear();
    synced_ = std::max(synced_, extent.end);
  } else if (!journaled_.empty() && journaled_.back().generation == in) {
    journaled_.back().end = extent.end;
  } else {
    static_cast<void>(synced(cleared));
    journaled_.push_back({in, extent.end});
  }
  DOHLE_INVARIANT(synced_ <= flushed_);
}

}  // namespace dohle::storage
