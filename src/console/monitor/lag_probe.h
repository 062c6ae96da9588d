// LagProbe: the lag of groups. The distance from a committed offset to the end offset includes transaction markers and
// aborted records, which no consumer receives, so the probe reads the first record that the group has yet to get. Its
// offset corrects the lag, and its timestamp gives the lag in time.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include <base/collections.h>
#include <client/cluster.h>

#include "monitor/snapshot.h"

namespace dohle::console {

class LagProbe {
 public:
  explicit LagProbe(client::Cluster& cluster) : cluster_(&cluster) {}

  // Sets the lag of all groups, also in the partitions of their topics without a committed offset. Reads in each
  // partition in which a group has unread records. Also reads the time of the last dead letters of share groups.
  [[nodiscard]] runtime::Task<void> measure_all(Snapshot& snapshot);
  // Sets the lag of `group`, a copy of one of `snapshot`. Reads in all its partitions.
  [[nodiscard]] runtime::Task<void> measure(const Snapshot& snapshot, GroupState& group);

 private:
  struct Position {
    Uuid topic_id;
    TopicPartition partition;
    std::int64_t offset = 0;
    friend auto operator<=>(const Position&, const Position&) = default;
  };
  // There is no record from the position up to `offset`. With a timestamp but without `is_found`, the next record is
  // above the last stable offset, and may yet be aborted.
  struct NextRecord {
    std::int64_t offset = 0;
    std::int64_t timestamp_ms = kUnknown;
    bool is_found = false;
  };
  using Positions = std::vector<Position>;

  // Where the group reads next; nothing if the partition's offsets are unknown.
  [[nodiscard]] static std::optional<Position> position_of(const Snapshot& snapshot, const TopicPartition& partition,
                                                           const GroupOffset& offset);
  [[nodiscard]] static Positions last_dead_letters(const Snapshot& snapshot);
  [[nodiscard]] NextRecord next_record(const Position& at) const { return find_or(known_, at, {at.offset}); }
  [[nodiscard]] runtime::Task<void> probe(const Snapshot& snapshot, Positions positions);
  [[nodiscard]] runtime::Task<runtime::Unit> probe_leader(const Snapshot& snapshot, std::int32_t leader,
                                                          Positions positions);
  // Reads the timestamps for the positions that an open transaction blocks.
  [[nodiscard]] runtime::Task<void> probe_blocked(const Snapshot& snapshot, std::int32_t leader,
                                                  const Positions& positions);
  void set_lag(const Snapshot& snapshot, GroupState& group) const;

  client::Cluster* cluster_;
  std::map<Position, NextRecord> known_;
};

}  // namespace dohle::console
