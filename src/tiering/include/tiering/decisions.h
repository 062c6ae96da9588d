// What a replica of a tiered partition uploads and deletes, and where its log starts.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include <storage/log_config.h>
#include <storage/tiered_log.h>
#include <tiering/remote_log.h>

namespace dohle::tiering {

struct LocalLog {
  Offset log_start{0};
  Offset local_log_start{0};
  Offset high_watermark{0};
  Offset last_stable_offset{0};
  std::span<const storage::LocalSegment> segments = {};  // the active one last
  storage::LogConfig config = {};
};

// After a crash the checkpointed log start offset may be too low. It passes offsets that no segment holds only with
// evidence that they were deleted: their deletion is recorded, or the leader epochs begin after them.
[[nodiscard]] Offset recovered_log_start(const RemoteLog& remote, const LocalLog& local);

struct RemoteUsage {
  std::uint64_t bytes = 0;  // of finished segments, of any history
  std::uint64_t segments = 0;
  std::uint64_t copy_lag_bytes = 0;  // of closed local segments that are not uploaded
  std::uint64_t copy_lag_segments = 0;
  std::int64_t missing_offsets = 0;  // between the log start and the local log start, in no segment
};
[[nodiscard]] RemoteUsage measure_usage(const RemoteLog& remote, const LocalLog& local);

// The log start offset that retention.ms and retention.bytes allow. Each offset counts once, wherever it is stored, and
// a segment expires whether or not it has been uploaded.
[[nodiscard]] Offset retained_log_start(const RemoteLog& remote, const LocalLog& local, std::int64_t now_ms);

// The offset up to which local retention would delete segments if remote storage had them.
[[nodiscard]] Offset local_retention_end(const LocalLog& local, std::int64_t now_ms);

// Whether `segment` has offsets between the log start and the local log start that no recorded segment holds.
[[nodiscard]] bool fills_gap(const RemoteSegment& segment, const RemoteLog& remote, const LocalLog& local);

// The next segment to upload, without an id. `tiered_end` is RemoteLog::covered_end() from the local log start.
[[nodiscard]] std::optional<RemoteSegment> next_upload(const RemoteLog& remote, const LocalLog& local,
                                                       Offset tiered_end, std::int64_t now_ms);

// Whether the leader in `leader_epoch` deletes `segment`, which it is not uploading itself. The unfinished upload of
// an earlier leader may still finish, and a follower may rely on it at once. It is therefore deleted only when other
// segments hold its offsets.
[[nodiscard]] bool is_deletable(const RemoteSegment& segment, const RemoteLog& remote, const LocalLog& local,
                                LeaderEpoch leader_epoch);

// Whether retention.ms has passed for a segment that is not part of the log, so that no log start offset covers it.
[[nodiscard]] bool is_expired(std::int64_t timestamp_ms, const storage::LogConfig& config, std::int64_t now_ms);

// The objects of an incomplete segment without metadata are deleted only if they start below this offset. If the
// metadata has a gap, none qualifies.
[[nodiscard]] Offset sweep_limit(const RemoteLog& remote, const LocalLog& local);

}  // namespace dohle::tiering
