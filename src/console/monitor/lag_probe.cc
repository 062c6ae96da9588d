#include "monitor/lag_probe.h"

#include <algorithm>
#include <optional>

#include <base/collections.h>
#include <runtime/start_all.h>

#include "records/partition_fetch.h"

namespace dohle::console {
namespace {

constexpr std::int32_t kProbeBytes = 32 << 10;
// These bound the load on a broker. What is left over is probed with a later snapshot.
constexpr int kMaxFetches = 8;
constexpr std::size_t kMaxPartitionsPerFetch = 256;
constexpr std::size_t kMaxProbedBytes = std::size_t{16} << 20U;
// A timestamp that is further in the future says nothing about the age of its record.
constexpr std::int64_t kMaxClockSkewMs = 60'000;

// A group without any offset may keep them outside Kafka, unless it is a sink's. A share group has an offset for each
// partition that it has been assigned, and starts at the end by default.
void add_uncommitted_partitions(const Snapshot& snapshot, std::string_view id, GroupState& group) {
  if (group.type == "share" || (group.offsets.empty() && !id.starts_with(kSinkGroupPrefix))) return;
  for (const std::string& name : group.topics()) {
    const TopicState* topic = find_or_null(snapshot.topics, name);
    for (std::int32_t index = 0; topic != nullptr && index < std::ssize(topic->partitions); ++index)
      group.offsets.try_emplace({name, index});
  }
}

// A share group's stored start offset can stay behind the records that it has acknowledged, but its lag does not.
void skip_acknowledged_records(const Snapshot& snapshot, GroupState& group) {
  if (group.type != "share") return;
  for (auto& [partition, offset] : group.offsets) {
    const PartitionState* state = snapshot.partition(partition);
    if (state != nullptr && offset.lag >= 0)
      offset.committed = std::max(offset.committed, state->end_offset - offset.lag);
  }
}

}  // namespace

LagProbe::Positions LagProbe::last_dead_letters(const Snapshot& snapshot) {
  Positions positions;
  for (const auto& [name, topic] : snapshot.topics) {
    if (!topic.retention || !topic.retention->takes_dead_letters) continue;
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      const PartitionState& state = *snapshot.partition({name, index});
      if (state.end_offset > std::max<std::int64_t>(state.start_offset, 0))
        positions.push_back({topic.id, {name, index}, state.end_offset - 1});
    }
  }
  return positions;
}

std::optional<LagProbe::Position> LagProbe::position_of(const Snapshot& snapshot, const TopicPartition& partition,
                                                        const GroupOffset& offset) {
  const PartitionState* state = snapshot.partition(partition);
  if (state == nullptr || state->end_offset < 0 || std::max(offset.committed, state->start_offset) < 0)
    return std::nullopt;
  return Position{snapshot.topics.find(partition.topic)->second.id, partition,
                  std::max(offset.committed, state->start_offset)};
}

void LagProbe::set_lag(const Snapshot& snapshot, GroupState& group) const {
  for (auto& [partition, offset] : group.offsets) {
    const auto position = position_of(snapshot, partition, offset);
    if (!position) continue;
    const NextRecord next = next_record(*position);
    const std::int64_t end = snapshot.partition(partition)->end_offset;
    const std::int64_t unread = std::max(end, next.offset) - next.offset;
    // The broker knows which records a share group has acknowledged.
    if (group.type != "share" || offset.lag < 0 || unread == 0) offset.lag = unread;
    if (offset.lag == 0) {
      offset.lag_ms = 0;
    } else if (next.timestamp_ms >= 0 && next.timestamp_ms <= snapshot.time_ms + kMaxClockSkewMs) {
      offset.lag_ms = std::max<std::int64_t>(snapshot.time_ms - next.timestamp_ms, 1);
    }
  }
}

runtime::Task<runtime::Unit> LagProbe::probe_leader(const Snapshot& snapshot, std::int32_t leader,
                                                    Positions positions) {
  const auto is_settled = [&](const Position& position) {
    const NextRecord next = next_record(position);
    return next.is_found || next.offset >= snapshot.partition(position.partition)->stable_offset;
  };
  const Positions all = positions;
  std::size_t bytes = 0;
  for (int fetches = 0; fetches < kMaxFetches && bytes < kMaxProbedBytes; ++fetches) {
    std::erase_if(positions, is_settled);
    std::map<TopicPartition, Position> asked;
    std::map<TopicPartition, std::int64_t> offsets;
    for (const Position& position : positions) {
      if (asked.size() == kMaxPartitionsPerFetch || !asked.emplace(position.partition, position).second) continue;
      offsets[position.partition] = next_record(position).offset;
    }
    if (asked.empty()) break;
    auto fetched = co_await fetch_partitions(*cluster_, leader, std::move(offsets), {kProbeBytes});
    if (!fetched) co_return runtime::Unit{};
    for (auto& [partition, result] : *fetched) {
      client::ConsumerRecords first;
      if (!result || !result->records->take(1, first)) {
        std::erase(positions, asked.at(partition));
        continue;
      }
      bytes += result->bytes;
      known_[asked.at(partition)] = first.empty() ? NextRecord{result->records->position()}
                                                  : NextRecord{first[0].offset, first[0].timestamp_ms, true};
    }
  }
  co_await probe_blocked(snapshot, leader, all);
  co_return runtime::Unit{};
}

runtime::Task<void> LagProbe::probe_blocked(const Snapshot& snapshot, std::int32_t leader, const Positions& positions) {
  std::map<TopicPartition, Position> asked;
  std::map<TopicPartition, std::int64_t> offsets;
  for (const Position& position : positions) {
    const NextRecord next = next_record(position);
    const PartitionState& state = *snapshot.partition(position.partition);
    if (next.is_found || next.timestamp_ms >= 0 || next.offset < state.stable_offset || next.offset >= state.end_offset)
      continue;
    if (asked.size() < kMaxPartitionsPerFetch && asked.emplace(position.partition, position).second) {
      offsets[position.partition] = next.offset;
    }
  }
  if (asked.empty()) co_return;
  auto fetched =
      co_await fetch_partitions(*cluster_, leader, offsets, {kProbeBytes, client::IsolationLevel::kReadUncommitted});
  if (!fetched) co_return;
  for (auto& [partition, result] : *fetched) {
    client::ConsumerRecords first;
    if (!result || !result->records->take(1, first) || first.empty()) continue;
    known_[asked.at(partition)] = {offsets.at(partition), first[0].timestamp_ms};
  }
}

runtime::Task<void> LagProbe::probe(const Snapshot& snapshot, Positions positions) {
  std::map<std::int32_t, Positions> by_leader;
  for (Position& position : positions) {
    if (!includes(snapshot.topics.at(position.partition.topic).operations, AclOperation::kRead)) continue;
    const std::int32_t leader = snapshot.partition(position.partition)->leader;
    by_leader[leader].push_back(std::move(position));
  }
  const auto probe_one = [&](auto& entry) { return probe_leader(snapshot, entry.first, std::move(entry.second)); };
  co_await runtime::start_all(to_vector(by_leader, probe_one));
}

runtime::Task<void> LagProbe::measure_all(Snapshot& snapshot) {
  Positions wanted;
  Positions moved;
  std::map<Position, NextRecord> still_used;
  const auto use = [&](Position position) {
    if (!still_used.try_emplace(position, next_record(position)).second) return;
    (known_.contains(position) ? wanted : moved).push_back(std::move(position));
  };
  for (auto& [id, group] : snapshot.groups) {
    add_uncommitted_partitions(snapshot, id, group);
    skip_acknowledged_records(snapshot, group);
    for (const auto& [partition, offset] : group.offsets) {
      auto position = position_of(snapshot, partition, offset);
      if (position && position->offset < snapshot.partition(partition)->end_offset) use(std::move(*position));
    }
  }
  const Positions dead_letters = last_dead_letters(snapshot);
  std::ranges::for_each(dead_letters, use);
  // Positions that have not moved come first, so that busy partitions cannot use up the fetches of a stuck one.
  wanted.insert(wanted.end(), moved.begin(), moved.end());
  known_ = std::move(still_used);
  co_await probe(snapshot, std::move(wanted));
  for (auto& [id, group] : snapshot.groups) set_lag(snapshot, group);
  for (const Position& position : dead_letters) {
    std::int64_t& last_ms = snapshot.topics.at(position.partition.topic).last_dead_letter_ms;
    last_ms = std::max(last_ms, next_record(position).timestamp_ms);
  }
}

runtime::Task<void> LagProbe::measure(const Snapshot& snapshot, GroupState& group) {
  Positions wanted;
  for (const auto& [partition, offset] : group.offsets) {
    if (auto position = position_of(snapshot, partition, offset)) wanted.push_back(std::move(*position));
  }
  co_await probe(snapshot, std::move(wanted));
  set_lag(snapshot, group);
}

}  // namespace dohle::console
