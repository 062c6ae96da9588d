// Lists the offsets of many partitions, and reads ranges of them as they are stored, from the leaders of one moment.
//
// Unlike a consumer, this follows no change of leader and retries nothing: a range that fails gets an error and is left
// alone from then on. So whatever is read is from the log that the caller has checked.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include <backup/stored/meter.h>
#include <client/admin.h>
#include <client/fetched_records.h>

namespace dohle::backup {

struct LogRange {
  TopicPartition partition;
  std::int32_t leader = client::kNoNode;
  std::int32_t leader_epoch = -1;
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::optional<client::KafkaError> error = {};
};
// Those of a topic are adjacent.
using LogRanges = std::vector<LogRange>;

// An empty range at the leader that the cluster's metadata has.
[[nodiscard]] LogRange range_at_leader(const client::Cluster& cluster, TopicPartition partition);
// The error of the first range that has one. `action` follows "Failed to", and the partition follows it.
[[nodiscard]] Result<> check_ranges(const LogRanges& ranges, std::string_view action);
[[nodiscard]] std::int64_t count_offsets(const LogRanges& ranges);

// One ListOffsets request to each leader. The offset is -1 for a range that fails, or that is not `selected`.
[[nodiscard]] runtime::Task<std::vector<std::int64_t>> list_offsets(client::Cluster& cluster, LogRanges& ranges,
                                                                    std::int64_t timestamp,
                                                                    client::IsolationLevel isolation,
                                                                    const std::vector<bool>* selected = nullptr);
// Sets each range to all of its log.
[[nodiscard]] runtime::Task<void> span_logs(client::Cluster& cluster, LogRanges& ranges,
                                            client::IsolationLevel isolation);

// The part of a range in one response. The batches have valid checksums, and live until the visit ends.
struct FetchedPiece {
  std::size_t range = 0;
  std::int64_t from = 0;
  std::int64_t to = 0;
  Bytes batches;
  std::vector<client::AbortedTransaction> aborted = {};
  std::int32_t leader_epoch = -1;  // of the last batch
  bool has_gap = false;            // some offsets have no record, as after compaction
};

struct RangeReading {
  client::IsolationLevel isolation = client::IsolationLevel::kReadCommitted;
  std::int64_t limit_ms = INT64_MAX;  // no request is sent after this much time
  // Several calls may be waiting, but only one for a range. An error ends the reading.
  std::function<runtime::Task<Result<>>(FetchedPiece)> visit = {};
  // If it is set, a range whose next offsets have been deleted continues at the log's start, after a call of this.
  std::function<void(std::size_t range, std::int64_t start)> skip = {};
  // If it is set, the ranges have no end: new records are awaited and read until it is stopped.
  const runtime::StopSource* follows_until = nullptr;
};
// Advances `from` of each range as it reads.
[[nodiscard]] runtime::Task<Result<>> read_ranges(client::Cluster& cluster, LogRanges& ranges, Meter& meter,
                                                  RangeReading reading);

}  // namespace dohle::backup
