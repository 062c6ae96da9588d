#include <metadata/local_credentials.h>

#include <optional>

#include <image/record_codec.h>
#include <metadata/delta.h>
#include <metadata/storage_format.h>
#include <raft/snapshot_reader.h>
#include <records/reader.h>

namespace dohle::metadata {
namespace {

Result<> replay_if_credential(MetadataDelta& delta, Bytes framed_record) {
  const std::int64_t type = record_type(framed_record);
  if (type != protocol::UserScramCredentialRecord::kType && type != protocol::RemoveUserScramCredentialRecord::kType &&
      type != protocol::ConfigRecord::kType) {
    return {};
  }
  return delta.replay(framed_record);
}

// Replays the batches from `next` on and advances it. The first batch that is torn ends the segment.
Result<> replay_segment_credentials(MetadataDelta& delta, const runtime::File& segment, Offset& next) {
  DOHLE_ASSIGN(const std::uint64_t size, segment.size());
  std::vector<std::uint8_t> bytes;
  for (std::uint64_t position = 0;;) {
    bytes.resize(records::kPrefixBytes);
    DOHLE_ASSIGN(const std::size_t got, segment.read_at(position, bytes));
    const auto prefix = records::peek(Bytes(bytes).first(got)).value_or(std::nullopt);
    if (!prefix || prefix->size_bytes > size - position) return {};
    bytes.resize(prefix->size_bytes);
    DOHLE_TRY(segment.read_at(position, bytes));
    position += bytes.size();
    const auto batch = records::BatchView::parse(bytes);
    if (!batch || !batch->crc_ok()) return {};
    if (batch->last_offset() < next) continue;
    next = batch->next_offset();
    if (batch->is_control()) continue;
    DOHLE_TRY(records::for_each(*batch, [&](const records::RecordView& record) {
      return replay_if_credential(delta, record.value.value_or(Bytes()));
    }));
  }
}

}  // namespace

Result<ImageRef> read_local_credentials(runtime::FileSystem& files, const std::string& metadata_log_dir) {
  const std::string directory = runtime::join_path(metadata_log_dir, raft::kMetadataDirectory);
  DOHLE_ASSIGN(const auto entries, files.list(directory));
  std::optional<raft::SnapshotId> newest;  // the names sort by offset
  for (const auto& entry : entries) {
    const auto file = raft::parse_snapshot_file_name(entry.name);
    if (file && file->kind == raft::SnapshotFileKind::kComplete) newest = file->id;
  }
  MetadataDelta delta(MetadataImage::empty());
  Offset next = newest ? newest->offset : Offset(0);
  if (next == Offset(0)) {
    DOHLE_ASSIGN(const auto bootstrap, read_bootstrap_records(files, metadata_log_dir));
    for (const EncodedRecord& record : bootstrap) DOHLE_TRY(replay_if_credential(delta, record));
  }
  if (newest) {
    DOHLE_ASSIGN(auto reader, raft::SnapshotReader::open(files, raft::snapshot_path(directory, *newest), *newest));
    DOHLE_TRY(reader->for_each([&delta](Bytes record) { return replay_if_credential(delta, record); }));
  }
  for (const auto& entry : entries) {
    if (!entry.name.ends_with(".log")) continue;
    DOHLE_ASSIGN(const auto segment, files.open(runtime::join_path(directory, entry.name), runtime::OpenMode::kRead));
    DOHLE_TRY(replay_segment_credentials(delta, *segment, next));
  }
  return delta.apply({.last_offset = next.prev()});
}

}  // namespace dohle::metadata
