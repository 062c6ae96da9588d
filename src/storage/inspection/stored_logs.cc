#include <storage/stored_logs.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include <storage/batch_scan.h>

#include "files/checkpoint_file.h"
#include "files/clean_marker.h"
#include "files/log_files.h"
#include "files/partition_metadata.h"

namespace dohle::storage {

namespace {

Result<StoredLog> describe_log(runtime::FileSystem& files, const std::string& path, TopicPartition partition) {
  StoredLog out{.partition = std::move(partition), .path = path, .topic_id = {}, .segments = {}};
  DOHLE_ASSIGN(const auto entries, files.list(path));
  for (const auto& entry : entries) {
    const auto base = offset_in_name(entry.name, kLogSuffix);
    if (base) out.segments.push_back({runtime::join_path(path, entry.name), *base, entry.size});
  }
  const auto id = read_partition_metadata(files, path);
  if (id) out.topic_id = *id;  // a damaged one is written anew by the next start
  return out;
}

// Reads until the segment ends or cannot be used from some place on.
class SegmentReading {
 public:
  SegmentReading(runtime::FileRef file, const StoredSegment& segment, StoredLogState& state)
      : file_(std::move(file)), reader_(file_, 0, segment.size_bytes), segment_(segment), state_(state) {}

  // False where nothing that can be used is left, and something else is.
  Result<bool> run(const BatchVisitor& visit) {
    while (reader_.position() < segment_.size_bytes) {
      const std::uint64_t position = reader_.position();
      const auto batch = reader_.next();
      if (!batch && batch.error().code == Errc::kIo) return fail(batch.error());
      if (!batch || !*batch || !(*batch)->crc_ok() || (*batch)->last_offset() < state_.end) {
        DOHLE_ASSIGN(const bool is_room, BatchFileReader(file_, position, segment_.size_bytes).skip_filler());
        DOHLE_ASSIGN(const bool goes_on, is_room ? false : reader_.skip_damage(position, state_.end));
        bad_ = {segment_.path, position, state_.end};
        if (!goes_on) return false;
        state_.damage.push_back(bad_);
        continue;
      }
      state_.end = (*batch)->next_offset();
      if (is_placeholder(**batch)) state_.lost.push_back({(*batch)->base_offset(), state_.end});
      state_.has_old_formats |= !(*batch)->is_v2();
      if (visit) DOHLE_TRY(visit(**batch));
    }
    return true;
  }
  [[nodiscard]] const DamagedPlace& last_bad() const { return bad_; }

 private:
  runtime::FileRef file_;
  BatchFileReader reader_;
  const StoredSegment& segment_;
  StoredLogState& state_;
  DamagedPlace bad_;
};

}  // namespace

std::uint64_t StoredLog::size_bytes() const {
  return std::accumulate(segments.begin(), segments.end(), std::uint64_t{0},
                         [](std::uint64_t sum, const StoredSegment& segment) { return sum + segment.size_bytes; });
}

Result<StoredDirectory> look_into(runtime::FileSystem& files, const std::string& path) {
  StoredDirectory out{.path = path};
  DOHLE_ASSIGN(const auto entries, files.list(path));
  auto meta = read_meta_properties(files, path);
  if (!meta && meta.error().code != Errc::kNotFound) return fail(meta.error());
  if (meta) out.meta = std::move(*meta);
  const auto recovery_points = read_offset_checkpoint(files, runtime::join_path(path, kRecoveryPointFile));
  for (const auto& entry : entries) {
    out.was_stopped_cleanly |= entry.name == kCleanMarkerFile;
    out.has_files_of_dohle |= entry.name.starts_with(".dohle-");
    if (!entry.is_directory || entry.name == "lost+found" || entry.name == "remote-log-index-cache") continue;
    auto parsed = parse_partition_directory(entry.name);
    if (!parsed) {
      out.unwanted.push_back(entry.name);
      continue;
    }
    if (parsed->kind != DirectoryKind::kLive) continue;
    DOHLE_ASSIGN(auto log, describe_log(files, runtime::join_path(path, entry.name), std::move(parsed->partition)));
    if (recovery_points) {
      const auto at = recovery_points->find(log.partition);
      if (at != recovery_points->end()) log.durable_end = at->second;
    }
    out.logs.push_back(std::move(log));
  }
  std::ranges::sort(out.logs, {}, &StoredLog::partition);
  return out;
}

Result<StoredLogState> read_stored_log(runtime::FileSystem& files, const StoredLog& log, bool was_stopped_cleanly,
                                       const BatchVisitor& visit) {
  StoredLogState out;
  for (const StoredSegment& segment : log.segments) {
    out.end = std::max(out.end, segment.base);
    DOHLE_ASSIGN(const auto file, files.open(segment.path, runtime::OpenMode::kRead));
    SegmentReading reading(file, segment, out);
    DOHLE_ASSIGN(const bool is_whole, reading.run(visit));
    if (is_whole) continue;
    out.has_torn_end = !was_stopped_cleanly && out.end >= log.durable_end;
    if (out.has_torn_end) return out;
    out.damage.push_back(reading.last_bad());
  }
  return out;
}

}  // namespace dohle::storage
