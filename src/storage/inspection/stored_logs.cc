#include <storage/stored_logs.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include <storage/batch_scan.h>

#include "files/checkpoint_file.h"
#include "files/clean_marker.h"
#include "files/kafka_guard.h"
#include "files/log_files.h"

namespace dohle::storage {

namespace {

Result<StoredLog> describe_log(runtime::FileSystem& files, const std::string& path, TopicPartition partition) {
  StoredLog out{.partition = std::move(partition), .path = path, .segments = {}};
  DOHLE_ASSIGN(const auto entries, files.list(path));
  for (const auto& entry : entries) {
    const auto base = offset_in_name(entry.name, kLogSuffix);
    if (base) out.segments.push_back({runtime::join_path(path, entry.name), *base, entry.size});
  }
  return out;
}

// Adds the segment to `state`. Returns the place after which no batch is valid, unless that is the segment's end.
Result<std::optional<DamagedPlace>> read_stored_segment(runtime::FileSystem& files, const StoredSegment& segment,
                                                        const BatchVisitor& visit, StoredLogState& state) {
  DOHLE_ASSIGN(const auto file, files.open(segment.path, runtime::OpenMode::kRead));
  BatchFileReader reader(file, 0, segment.size_bytes);
  while (reader.position() < segment.size_bytes) {
    const std::uint64_t position = reader.position();
    const auto batch = reader.next();
    if (!batch && batch.error().code == Errc::kIo) return fail(batch.error());
    if (!batch || !*batch || !(*batch)->crc_ok() || (*batch)->last_offset() < state.end) {
      DOHLE_ASSIGN(const bool is_room, BatchFileReader(file, position, segment.size_bytes).skip_filler());
      DOHLE_ASSIGN(const bool goes_on, is_room ? false : reader.skip_damage(position, state.end));
      DamagedPlace damage{segment.path, position, state.end};
      if (!goes_on) return damage;
      state.damage.push_back(std::move(damage));
      continue;
    }
    state.end = (*batch)->next_offset();
    if (is_placeholder(**batch)) state.lost.push_back({(*batch)->base_offset(), state.end});
    state.has_old_formats |= !(*batch)->is_v2();
    if (visit) DOHLE_TRY(visit(**batch));
  }
  return std::nullopt;
}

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
  out.keeps_kafka_out =
      has_kafka_guard(runtime::read_file(files, runtime::join_path(path, kMetaPropertiesFile)).value_or(""));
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
    if (recovery_points) log.durable_end = offset_of(*recovery_points, log.partition);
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
    DOHLE_ASSIGN(const auto bad_tail, read_stored_segment(files, segment, visit, out));
    if (!bad_tail) continue;
    out.has_torn_end = !was_stopped_cleanly && out.end >= log.durable_end;
    if (out.has_torn_end) return out;
    out.damage.push_back(*bad_tail);
  }
  return out;
}

}  // namespace dohle::storage
