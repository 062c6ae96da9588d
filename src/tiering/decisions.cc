#include <tiering/decisions.h>

#include <algorithm>
#include <iterator>

namespace dohle::tiering {
namespace {

using storage::LocalSegment;

// The log below its local start, in the form of local segments. Of a segment that overlaps the one before it or the
// local log, only a share of the size counts.
std::vector<LocalSegment> remote_stretches(const RemoteLog& remote, const LocalLog& local) {
  std::vector<LocalSegment> out;
  for (auto at = remote.next_covered(local.log_start); at && *at < local.local_log_start;
       at = remote.next_covered(out.back().end)) {
    const RemoteRange range = *remote.find(*at);
    const RemoteSegment& segment = *range.segment;
    const Offset end = std::min(range.end, local.local_log_start);
    const double share = static_cast<double>(end - (out.empty() ? segment.start : *at)) /
                         static_cast<double>(segment.end - segment.start);
    out.push_back({.base = *at,
                   .end = end,
                   .size = static_cast<std::uint64_t>(share * segment.size),
                   .largest_timestamp = segment.max_timestamp,
                   .written_ms = segment.uploaded_ms});
  }
  return out;
}

// KIP-1241. A timestamp in the future must not hold a segment back.
bool has_waited_enough(std::span<const LocalSegment> rest, const storage::TieringConfig& config, std::int64_t now_ms) {
  if (config.copy_lag_ms == 0 || config.copy_lag_bytes == 0) return true;
  const std::int64_t written_ms = rest.front().largest_timestamp;
  if (config.copy_lag_ms > 0 && (written_ms > now_ms || written_ms <= now_ms - config.copy_lag_ms)) return true;
  std::uint64_t later_bytes = 0;
  for (const LocalSegment& later : rest.subspan(1)) later_bytes += later.size;
  return config.copy_lag_bytes > 0 && later_bytes >= static_cast<std::uint64_t>(config.copy_lag_bytes);
}

// The end of the leading segments that are past one of the limits, or `start`.
Offset expired_end(std::span<const LocalSegment> segments, Offset start, Offset high_watermark,
                   std::int64_t retention_bytes, std::int64_t retention_ms, std::int64_t now_ms) {
  std::uint64_t bytes = 0;
  for (const LocalSegment& each : segments) bytes += each.size;
  for (const LocalSegment& each : segments) {
    bytes -= each.size;
    if (each.end <= start) continue;
    const bool is_old = each.is_expired(retention_ms, now_ms);
    const bool is_excess = retention_bytes >= 0 && bytes >= static_cast<std::uint64_t>(retention_bytes);
    if (each.end > high_watermark || !(is_old || is_excess)) break;
    start = each.end;
  }
  return start;
}

}  // namespace

Offset recovered_log_start(const RemoteLog& remote, const LocalLog& local) {
  const Offset epochs_start = remote.history().empty() ? Offset(0) : remote.history().front().start;
  Offset start = std::min(std::max(remote.partition().deleted_end(), epochs_start), local.local_log_start);
  for (const RemoteSegment& segment : remote.partition().segments()) {
    if (segment.state != SegmentState::kCopyFinished || segment.end <= local.log_start) continue;
    start = std::min(start, segment.start);
    break;
  }
  return std::max(start, local.log_start);
}

RemoteUsage measure_usage(const RemoteLog& remote, const LocalLog& local) {
  RemoteUsage usage{.missing_offsets = local.local_log_start - local.log_start};
  for (const LocalSegment& stretch : remote_stretches(remote, local))
    usage.missing_offsets -= stretch.end - stretch.base;
  for (const RemoteSegment& segment : remote.partition().segments()) {
    if (segment.state != SegmentState::kCopyFinished) continue;
    usage.bytes += segment.size;
    ++usage.segments;
  }
  const Offset tiered_end = remote.covered_end(local.local_log_start, Match::kWhole);
  for (const LocalSegment& segment : local.segments.first(local.segments.size() - 1)) {
    if (segment.end <= tiered_end) continue;
    usage.copy_lag_bytes += segment.size;
    ++usage.copy_lag_segments;
  }
  return usage;
}

Offset retained_log_start(const RemoteLog& remote, const LocalLog& local, std::int64_t now_ms) {
  const storage::LogConfig& config = local.config;
  if (!config.cleanup_delete) return local.log_start;
  std::vector<LocalSegment> all = remote_stretches(remote, local);
  for (LocalSegment& each : all) {
    // The uploader's clock was far ahead, which must not stop retention.
    if (each.written_ms > now_ms && each.written_ms - now_ms > config.retention_ms) each.written_ms = -1;
  }
  std::ranges::copy(local.segments, std::back_inserter(all));
  return expired_end(all, local.log_start, local.high_watermark, config.retention_bytes, config.retention_ms, now_ms);
}

Offset local_retention_end(const LocalLog& local, std::int64_t now_ms) {
  const storage::TieringConfig& config = local.config.tiering;
  std::vector segments(local.segments.begin(), local.segments.end());
  for (LocalSegment& each : segments) each = each.for_local_retention();
  return expired_end(segments, local.local_log_start, local.high_watermark, config.local_retention_bytes,
                     config.local_retention_ms, now_ms);
}

bool fills_gap(const RemoteSegment& segment, const RemoteLog& remote, const LocalLog& local) {
  const Offset end = std::min(segment.end, local.local_log_start);
  Offset at = std::max(segment.start, local.log_start);
  while (at < end) {
    const auto range = remote.find(at);
    if (!range) return true;
    at = range->end;
  }
  return false;
}

std::optional<RemoteSegment> next_upload(const RemoteLog& remote, const LocalLog& local, Offset tiered_end,
                                         std::int64_t now_ms) {
  const storage::TieringConfig& config = local.config.tiering;
  const std::span rest(std::ranges::upper_bound(local.segments, tiered_end, {}, &LocalSegment::end),
                       local.segments.end());
  if (!config.enabled || config.copy_disabled || rest.size() < 2) return std::nullopt;
  const LocalSegment& due = rest.front();
  if (due.end > local.last_stable_offset || !has_waited_enough(rest, config, now_ms)) return std::nullopt;
  RemoteSegment segment{.start = due.base,
                        .end = due.end,
                        .max_timestamp = due.largest_timestamp,
                        .size = static_cast<std::uint32_t>(due.size)};
  for (const EpochEntry& entry : remote.history()) {
    if (entry.start <= due.base) segment.epochs.clear();
    if (entry.start < due.end) segment.epochs.push_back({entry.epoch, std::max(entry.start, due.base)});
  }
  // Records of the formats before Kafka 0.11 have no epoch, and Kafka requires one.
  if (segment.epochs.empty()) segment.epochs.push_back({LeaderEpoch(0), due.base});
  return segment;
}

bool is_deletable(const RemoteSegment& segment, const RemoteLog& remote, const LocalLog& local,
                  LeaderEpoch leader_epoch) {
  if (segment.state == SegmentState::kDeleteStarted) return true;
  if (segment.last_epoch() > leader_epoch) return false;  // this leader has been replaced
  if (!local.config.tiering.enabled) return local.config.tiering.delete_on_disable;
  if (segment.end <= local.log_start) return true;
  return segment.state == SegmentState::kCopyStarted &&
         remote.covered_end(std::max(segment.start, local.log_start), Match::kWhole) >= segment.end;
}

bool is_expired(std::int64_t timestamp_ms, const storage::LogConfig& config, std::int64_t now_ms) {
  return config.cleanup_delete && config.retention_ms >= 0 && timestamp_ms >= 0 &&
         timestamp_ms < now_ms - config.retention_ms;
}

Offset sweep_limit(const RemoteLog& remote, const LocalLog& local) {
  const Offset covered_end = remote.covered_end(local.log_start, Match::kPrefix);
  return covered_end < local.local_log_start ? Offset(0) : covered_end;
}

}  // namespace dohle::tiering
