#include "source/cut_finder.h"

#include <algorithm>

#include <base/collections.h>

namespace dohle::backup {
namespace {

std::uint64_t bit_of_round(std::size_t round) { return std::uint64_t{1} << round; }

}  // namespace

void CutFinder::add_records(std::size_t partition, std::int64_t producer, std::int16_t epoch, std::int64_t first,
                            std::int64_t last) {
  Part& part = open_.try_emplace({partition, producer}, Part{partition, producer, epoch, first}).first->second;
  part.epoch = epoch;
  part.last = last;
}

void CutFinder::add_commit(std::size_t partition, std::optional<std::int64_t> producer, OffsetCommit commit) {
  if (producer) {
    open_.at({partition, *producer}).commits.push_back(std::move(commit));
  } else if (commit.position < rounds_.ends.front()[partition]) {
    apply(commit);
  }
}

void CutFinder::add_marker(std::size_t partition, std::int64_t producer, std::int16_t epoch, std::int64_t offset,
                           bool is_commit) {
  auto ended = open_.extract({partition, producer});
  if (ended.empty()) return;
  Part& part = ended.mapped();
  if (!is_commit) return cut_.hidden.push_back({partition, producer, part.first, offset});
  part.marker = offset;
  part.has_own_epoch = epoch > part.epoch;
  if (!part.has_own_epoch) cut_.ambiguous_partitions.insert(partition);
  Producer& state = producers_[producer];
  std::uint64_t since_last_seen = 0;
  for (part.round = 0; part.round < rounds_.ends.size(); ++part.round) {
    since_last_seen |= bit_of_round(part.round);
    const std::int64_t end = rounds_.ends[part.round][partition];
    if (end > offset) break;
    if (end >= 0) since_last_seen = 0;
  }
  state.busy |= since_last_seen;
  if (part.round > 0) return parts_.push_back(std::move(part));
  // It is certain to be included. A long window has many such parts, so only their effects are kept.
  for (const OffsetCommit& commit : part.commits) apply(commit);
  if (part.has_own_epoch) state.epoch = std::max(state.epoch, part.epoch);
  state.needs_boundary |= !part.has_own_epoch;
}

void CutFinder::apply(const OffsetCommit& commit) {
  OffsetCommit& latest = cut_.offsets.try_emplace(commit.key, commit).first->second;
  if (commit.position > latest.position) latest = commit;
}

// A round is a boundary of a producer if none of its markers appeared since the round before, and it was not committing
// in between. Then each of its transactions has all its markers before that moment, or none.
void CutFinder::move_boundary(std::int64_t producer, std::size_t after_round) {
  Producer& state = producers_[producer];
  const std::uint64_t boundaries = find_or(rounds_.idle, producer) & ~state.busy;
  for (std::size_t round = after_round + 1; round < rounds_.ends.size(); ++round) {
    if ((boundaries & bit_of_round(round)) == 0) continue;
    state.boundary = std::max(state.boundary, round);
    return;
  }
  cut_.unresolved.insert(producer);
}

bool CutFinder::is_covered(const Part& part) const {
  const Producer& state = producers_.at(part.producer);
  // Its marker is late. An open part of an earlier epoch belongs to no transaction.
  if (!part.is_committed()) return part.epoch == state.epoch;
  return part.epoch <= state.epoch || part.round < state.boundary;
}

bool CutFinder::is_required(const Part& part) const {
  // The dependencies of the first round's parts had their markers before the second.
  if (part.round <= 1 || part.first < find_or(consumed_, part.partition)) return true;
  // Only where it costs no boundary: producers that share a partition would push theirs beyond the last round.
  if (part.has_own_epoch && part.marker < find_or(written_, part.partition)) return true;
  return std::ranges::any_of(part.commits, [this](const OffsetCommit& commit) {
    const auto latest = cut_.offsets.find(commit.key);
    return latest != cut_.offsets.end() && latest->second.position > commit.position;
  });
}

void CutFinder::include(Part& part) {
  if (!is_covered(part)) {
    // All records of a transaction were there before its first marker, so the next round has seen them.
    const bool is_whole = part.has_own_epoch && part.round + 1 < rounds_.ends.size();
    if (is_whole) producers_.at(part.producer).epoch = part.epoch;
    if (!is_whole) move_boundary(part.producer, part.round);
  }
  part.is_included = true;
  written_[part.partition] = std::max(written_[part.partition], part.last);
  for (const OffsetCommit& commit : part.commits) {
    apply(commit);
    consumed_[commit.key.second] = std::max(consumed_[commit.key.second], commit.value.offset);
  }
}

Cut CutFinder::finish() {
  for (auto& [key, part] : open_) parts_.push_back(std::move(part));
  for (const Part& part : parts_) {
    // Unless it was idle before the first round, the transaction may have committed parts that precede the windows.
    const bool may_be_older =
        (find_or(rounds_.idle, part.producer) & 1U) == 0 && part.first < rounds_.ends.front()[part.partition];
    if (producers_[part.producer].needs_boundary || may_be_older) move_boundary(part.producer, 0);
  }
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    for (Part& part : parts_) {
      if (part.is_included || !(is_covered(part) || (part.is_committed() && is_required(part)))) continue;
      include(part);
      has_grown = true;
    }
  }
  for (const Part& part : parts_) {
    if (!part.is_included) cut_.hidden.push_back({part.partition, part.producer, part.first, part.marker});
  }
  return std::move(cut_);
}

}  // namespace dohle::backup
