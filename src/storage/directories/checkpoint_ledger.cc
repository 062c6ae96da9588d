#include "directories/checkpoint_ledger.h"

#include <algorithm>
#include <utility>

namespace dohle::storage {

namespace {

constexpr std::size_t kLogStarts = 1;

void add_limit(OffsetMap& limits, const TopicPartition& partition, Offset limit) {
  Offset& known = limits.try_emplace(partition, limit).first->second;
  known = std::min(known, limit);
}

void apply_limit(OffsetMap& offsets, const TopicPartition& partition, Offset limit) {
  const auto entry = offsets.find(partition);
  if (entry == offsets.end() || entry->second <= limit) return;
  entry->second = limit;
  if (limit == Offset(0)) offsets.erase(entry);
}

}  // namespace

Offset CheckpointLedger::File::initial_entry(const TopicPartition& partition) const {
  const auto limit = initial_limits.find(partition);
  return limit == initial_limits.end() ? offset_of(*initial, partition) : limit->second;
}

void CheckpointLedger::load(std::size_t file, OffsetMap offsets, bool needs_rewrite) {
  File& state = files_.at(file);
  state.initial = std::make_shared<const OffsetMap>(std::move(offsets));
  state.written = state.initial;
  state.needs_rewrite = needs_rewrite;
}

LogCheckpoint CheckpointLedger::initial(const TopicPartition& partition) const {
  const auto entry = [&](std::size_t file) { return files_.at(file).initial_entry(partition); };
  return {.recovery_point = entry(0), .log_start = entry(1), .high_watermark = entry(2), .cleaned_end = entry(3)};
}

bool CheckpointLedger::lower(const TopicPartition& partition, const LogCheckpoint& limits) {
  const Offsets by_file{limits.recovery_point, limits.log_start, limits.high_watermark, limits.cleaned_end};
  Offsets& collecting = limits_while_collecting_.try_emplace(partition, by_file).first->second;
  bool needs_write = false;
  for (std::size_t file = 0; file < kFiles; ++file) {
    File& state = files_.at(file);
    const Offset limit = by_file.at(file);
    const auto exceeds = [&](const Content& content) { return content && offset_of(*content, partition) > limit; };
    collecting.at(file) = std::min(collecting.at(file), limit);
    apply_limit(state.floors, partition, limit);
    if (exceeds(state.initial)) add_limit(state.initial_limits, partition, limit);
    if (!exceeds(state.written) && !exceeds(state.writing)) continue;
    add_limit(state.limits, partition, limit);
    needs_write = true;
  }
  return needs_write;
}

void CheckpointLedger::raise_log_start(const TopicPartition& partition, Offset start) {
  File& state = files_.at(kLogStarts);
  state.floors.insert_or_assign(partition, std::max(start, offset_of(state.floors, partition)));
  state.has_new_floors = true;
}

void CheckpointLedger::begin_collecting() {
  limits_while_collecting_.clear();
  File& starts = files_.at(kLogStarts);
  if (!starts.has_new_floors && !starts.needs_rewrite && starts.writing == nullptr) starts.floors.clear();
}

std::shared_ptr<const OffsetMap> CheckpointLedger::begin_write(std::size_t file, std::optional<OffsetMap> collected,
                                                               std::span<const TopicPartition> unopened) {
  File& state = files_.at(file);
  if (!collected && state.limits.empty() && !state.has_new_floors && !state.needs_rewrite) return nullptr;
  state.has_new_floors = false;
  state.writing_limits = std::exchange(state.limits, {});
  OffsetMap next;
  if (collected) {
    // Earlier limits are obsolete: the logs reported these offsets afterwards.
    next = std::move(*collected);
    for (const TopicPartition& partition : unopened) {
      if (const Offset entry = state.initial_entry(partition); entry > Offset(0)) next.emplace(partition, entry);
    }
    for (const auto& [partition, limits] : limits_while_collecting_) apply_limit(next, partition, limits.at(file));
  } else {
    next = *state.written;
    for (const auto& [partition, limit] : state.writing_limits) apply_limit(next, partition, limit);
  }
  for (const auto& [partition, floor] : state.floors) {
    next.insert_or_assign(partition, std::max(floor, offset_of(next, partition)));
  }
  if (!state.needs_rewrite && next == *state.written) return nullptr;
  state.writing = std::make_shared<const OffsetMap>(std::move(next));
  return state.writing;
}

void CheckpointLedger::end_write(std::size_t file, bool succeeded) {
  File& state = files_.at(file);
  Content attempted = std::exchange(state.writing, nullptr);
  const OffsetMap limits = std::exchange(state.writing_limits, {});
  state.needs_rewrite = !succeeded;
  if (succeeded) {
    state.written = std::move(attempted);
    return;
  }
  // The file has either content.
  OffsetMap larger = *state.written;
  for (const auto& [partition, offset] : *attempted) {
    larger.insert_or_assign(partition, std::max(offset, offset_of(larger, partition)));
  }
  state.written = std::make_shared<const OffsetMap>(std::move(larger));
  for (const auto& [partition, limit] : limits) add_limit(state.limits, partition, limit);
}

}  // namespace dohle::storage
