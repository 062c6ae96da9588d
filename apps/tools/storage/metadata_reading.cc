#include "storage/metadata_reading.h"

#include <optional>
#include <vector>

#include <fmt/core.h>
#include <metadata/delta.h>
#include <raft/snapshot_reader.h>
#include <records/reader.h>

namespace dohle::app {

namespace {

Result<> replay_snapshot(runtime::FileSystem& files, const std::string& path, raft::SnapshotId id,
                         metadata::MetadataReplayer& replayer) {
  DOHLE_ASSIGN(const auto snapshot, raft::SnapshotReader::open(files, path, id));
  replayer.begin_snapshot();
  for (;;) {
    DOHLE_ASSIGN(const auto batch, snapshot->next());
    if (!batch) break;
    DOHLE_TRY(replayer.add_to_snapshot(batch->records));
  }
  static_cast<void>(replayer.finish_snapshot(
      {id.offset.prev(), id.epoch, snapshot->last_contained_log_timestamp_ms(), snapshot->kraft_version()}));
  return {};
}

Result<> replay_batch(const records::BatchView& batch, records::Decompressor& decompressor,
                      metadata::MetadataReplayer& replayer) {
  std::vector<std::vector<std::uint8_t>> records;
  DOHLE_TRY(records::for_each(
      batch,
      [&](const records::RecordView& record) -> Result<> {
        if (!record.value) return fail(Errc::kCorrupt, fmt::format("no value at offset {}", record.offset.value()));
        records.emplace_back(record.value->begin(), record.value->end());
        return {};
      },
      &decompressor));
  const std::vector<Bytes> views(records.begin(), records.end());
  DOHLE_TRY(replayer.replay_batch(batch.base_offset(), views,
                                  {batch.last_offset(), batch.leader_epoch(), batch.max_timestamp(), 0}));
  return {};
}

// Batches from the offset `begin` on.
Result<> replay_log(runtime::FileSystem& files, const storage::StoredLog& log, bool was_stopped_cleanly, Offset begin,
                    metadata::MetadataReplayer& replayer) {
  records::Decompressor decompressor;
  const auto visit = [&](const records::BatchView& batch) -> Result<> {
    if (batch.is_control() || batch.last_offset() < begin) return {};
    return replay_batch(batch, decompressor, replayer);
  };
  DOHLE_ASSIGN(const auto state, storage::read_stored_log(files, log, was_stopped_cleanly, visit));
  if (state.damage.empty()) return {};
  const auto& place = state.damage.front();
  return fail(Errc::kCorrupt, fmt::format("{} is damaged at position {}", place.file, place.position));
}

}  // namespace

Result<metadata::ImageRef> read_metadata_log(runtime::FileSystem& files, const storage::StoredLog& log,
                                             bool was_stopped_cleanly) {
  metadata::MetadataReplayer replayer;
  std::optional<raft::SnapshotId> newest;
  DOHLE_ASSIGN(const auto entries, files.list(log.path));
  for (const auto& entry : entries) {
    const auto snapshot = raft::parse_snapshot_file_name(entry.name);
    if (!snapshot || snapshot->kind != raft::SnapshotFileKind::kComplete) continue;
    if (snapshot->id != raft::kBootstrapSnapshotId && (!newest || snapshot->id.offset > newest->offset)) {
      newest = snapshot->id;
    }
  }
  if (newest) DOHLE_TRY(replay_snapshot(files, raft::snapshot_path(log.path, *newest), *newest, replayer));
  const Offset begin = newest ? newest->offset : Offset(0);
  if (!log.segments.empty() && log.segments.front().base > begin) {
    return fail(Errc::kCorrupt, fmt::format("{} starts at offset {}, and has no snapshot of what came before", log.path,
                                            log.segments.front().base.value()));
  }
  DOHLE_TRY(replay_log(files, log, was_stopped_cleanly, begin, replayer));
  return replayer.image();
}

Result<metadata::ImageRef> read_metadata_file(runtime::FileSystem& files, const std::string& path) {
  DOHLE_ASSIGN(const std::uint64_t size, files.file_size(path));
  storage::StoredLog log{.partition = {}, .path = path, .segments = {{path, Offset(0), size}}};
  metadata::MetadataReplayer replayer;
  DOHLE_TRY(replay_log(files, log, false, Offset(0), replayer));
  return replayer.image();
}

}  // namespace dohle::app
