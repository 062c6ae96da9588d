#include "raft_log.h"

#include <algorithm>
#include <limits>

#include <base/log.h>
#include <fmt/format.h>

#include <records/batch.h>
#include <runtime/contiguous.h>
#include <storage/invariant.h>

namespace dohle::raft {

namespace {

// As for segments of ordinary logs: who still reads a snapshot may finish.
constexpr runtime::Duration kFileDeleteDelay = std::chrono::minutes(1);

storage::LogConfig log_config(const RaftConfig& config) {
  storage::LogConfig out;
  out.segment_bytes =
      static_cast<std::int32_t>(std::min<std::int64_t>(config.segment_bytes, std::numeric_limits<std::int32_t>::max()));
  out.segment_ms = config.segment_ms;
  out.retention_bytes = -1;  // only snapshots move the log's start
  out.retention_ms = -1;
  out.max_message_bytes = kMaxBatchBytes;
  out.flush_messages = 1;
  return out;
}

// A truncation that ran out of space may be half done, so it cannot be retried like an append.
template <typename T>
Result<T> as_final(Result<T> truncated) {
  if (!truncated && truncated.error().code == Errc::kNoSpace) truncated.error().code = Errc::kStorage;
  return truncated;
}

}  // namespace

Result<std::unique_ptr<RaftLog>> RaftLog::open(const RaftConfig& config, Surroundings around) {
  // A node that can never vote does not flush its log, so a power loss may damage any part. It fetches the rest again.
  storage::LogSetup setup{.path = runtime::join_path(around.directory.path(), kMetadataDirectory),
                          .partition = {kMetadataTopic, 0},
                          .topic_id = TopicId{kMetadataTopicUuid},
                          .config = log_config(config),
                          .had_clean_shutdown = false,  // as Kafka: the whole log is checked at every start
                          .journal = around.directory.journal(),
                          .refuse_rot = config.can_vote,
                          .directory_was_clean = around.directory.had_clean_shutdown()};
  DOHLE_ASSIGN(auto log, around.logs.open_unmanaged(around.directory, std::move(setup)));
  std::unique_ptr<RaftLog> out(new RaftLog(config, around, std::move(log)));
  DOHLE_TRY(out->load_snapshots());
  // A follower that died after it had fetched a snapshot, before it had cut its log.
  DOHLE_TRY(out->truncate_to_latest_snapshot());
  return out;
}

Result<> RaftLog::load_snapshots() {
  DOHLE_ASSIGN(const auto entries, files().list(log_->path()));
  std::vector<std::string> leftovers;
  for (const auto& entry : entries) {
    const auto snapshot = parse_snapshot_file_name(entry.name);
    if (!snapshot) continue;
    if (snapshot->kind == SnapshotFileKind::kComplete && snapshot->id.offset >= log_->log_start()) {
      snapshots_.insert(snapshot->id);
    } else {
      leftovers.push_back(runtime::join_path(log_->path(), entry.name));
    }
  }
  if (log_->log_start() > Offset(0) && snapshots_.empty()) {
    return fail(Errc::kCorrupt,
                fmt::format("{} starts at offset {} and has no snapshot of what came before: it is damaged",
                            log_->path(), log_->log_start().value()));
  }
  for (const std::string& path : leftovers) DOHLE_TRY(files().remove_file(path));
  return {};
}

OffsetAndEpoch RaftLog::end() const {
  if (has_unwritten()) return unwritten_.end();
  const Offset offset = log_->log_end();
  if (const auto epoch = log_->latest_epoch()) return {offset, *epoch};
  const auto snapshot = latest_snapshot();
  if (snapshot && snapshot->offset == offset && snapshot->offset == log_->log_start()) return *snapshot;
  return {offset, LeaderEpoch(0)};
}

Offset RaftLog::flushed() const { return log_->flushed_end(); }

OffsetAndEpoch RaftLog::end_offset_for_epoch(LeaderEpoch epoch) const {
  if (has_unwritten()) {
    if (const auto unwritten = unwritten_.end_offset_for_epoch(epoch)) return *unwritten;
    const LeaderEpoch last = log_->latest_epoch().value_or(latest_snapshot().value_or(SnapshotId{}).epoch);
    if (last <= epoch) return {written_end(), last};
  }
  const storage::EpochEndOffset found = log_->end_offset_for_epoch(epoch);
  if (found.epoch == kNoLeaderEpoch || found.end_offset == kNoOffset) return end();
  const auto earliest = earliest_snapshot();
  if (earliest && found.end_offset == earliest->offset && found.epoch == epoch) return *earliest;
  return {found.end_offset, found.epoch};
}

std::optional<SnapshotId> RaftLog::earliest_snapshot() const {
  return snapshots_.empty() ? std::nullopt : std::optional(*snapshots_.begin());
}

std::optional<SnapshotId> RaftLog::latest_snapshot() const {
  return snapshots_.empty() ? std::nullopt : std::optional(*snapshots_.rbegin());
}

Result<> RaftLog::append_as_leader(Slice batch, LeaderEpoch epoch) {
  auto appended = log_->append_as_leader(std::move(batch), epoch, {.origin = storage::AppendOrigin::kRaftLeader});
  if (!appended) return after_failed_append(std::move(appended.error().error));
  DOHLE_INVARIANT(appended->bytes == 0 || log_->latest_epoch() == epoch);
  return {};
}

// The epochs of batches that were not written must not count as the log's last epoch.
Result<> RaftLog::after_failed_append(Error error) {
  if (error.code == Errc::kNoSpace) DOHLE_TRY(log_->truncate_to(written_end()));
  return fail(std::move(error));
}

Result<> RaftLog::append_as_follower(const Slice& batches, LeaderEpoch epoch, bool in_memory) {
  if (!has_unwritten() && !in_memory) {
    const auto appended = log_->append_as_follower(batches, epoch);
    if (appended) return {};
    auto failed = after_failed_append(appended.error());
    if (failed.error().code != Errc::kNoSpace) return failed;
  }
  return unwritten_.append(batches.bytes(), end().offset, epoch);
}

Result<> RaftLog::write_next_unwritten() {
  const UnwrittenBatches::Batch& batch = unwritten_.front();
  const auto appended = log_->append_as_follower(Slice::copy_of(batch.bytes), batch.end.epoch);
  if (!appended) return after_failed_append(appended.error());
  unwritten_.pop_front();
  return {};
}

Result<> RaftLog::truncate_to(Offset offset) {
  unwritten_.truncate_to(offset);
  DOHLE_TRY(as_final(log_->truncate_to(offset)));
  return {};
}

runtime::Task<Result<runtime::Fragments>> RaftLog::read(Offset from, Offset upper_bound, std::uint32_t max_bytes) {
  if (from >= written_end() && has_unwritten()) {
    runtime::Fragments out;
    const UnwrittenBatches::Batch* batch = unwritten_.find(from);
    if (batch != nullptr && from < upper_bound) out.emplace_back(Slice::copy_of(batch->bytes));
    co_return out;
  }
  const storage::ReadLimits limits{.max_bytes = max_bytes, .upper_bound = upper_bound, .min_one_batch = true};
  auto read = log_->read(from, limits);
  if (!read && read.error().code == Errc::kWouldBlock) read = co_await log_->read_cold(from, limits);
  if (!read) co_return fail(std::move(read.error()));
  co_return std::move(read->records);
}

runtime::Task<Result<Slice>> RaftLog::read_bytes(Offset from, Offset upper_bound, std::uint32_t max_bytes) {
  DOHLE_CO_ASSIGN(const runtime::Fragments fragments, co_await read(from, upper_bound, max_bytes));
  co_return runtime::contiguous(fragments);
}

// True as well when that part of the log is not in memory: callers pass the ends of batches that they were handed.
Result<bool> RaftLog::begins_batch(Offset offset) {
  if (offset >= log_->log_end()) return true;
  const auto read = log_->read(offset, {.max_bytes = 1, .min_one_batch = true});
  if (!read && read.error().code == Errc::kWouldBlock) return true;
  if (!read) return fail(read.error());
  DOHLE_ASSIGN(const auto bytes, runtime::contiguous(read->records));
  DOHLE_ASSIGN(const auto batch, records::BatchView::parse(bytes.bytes()));
  return batch.base_offset() == offset;
}

Result<std::unique_ptr<SnapshotWriter>> RaftLog::create_snapshot(SnapshotId id, SnapshotOptions options) {
  if (id.offset < start() || snapshots_.contains(id)) return std::unique_ptr<SnapshotWriter>();
  if (id.offset > log_->high_watermark()) {
    return fail(Errc::kInvalidRequest, fmt::format("a snapshot up to {} would reach beyond the high watermark {}",
                                                   id.offset.value(), log_->high_watermark().value()));
  }
  if (check_position(*this, id.offset, id.epoch).kind != PositionCheck::Kind::kValid) {
    return fail(Errc::kInvalidRequest, fmt::format("snapshot {} does not match the log", snapshot_name(id)));
  }
  // A follower that loads the snapshot fetches from there.
  DOHLE_ASSIGN(const bool aligned, begins_batch(id.offset));
  if (!aligned) return fail(Errc::kInvalidRequest, fmt::format("offset {} is inside a batch", id.offset.value()));
  return SnapshotWriter::create(files(), log_->path(), id, std::move(options));
}

runtime::Task<Result<>> RaftLog::finish_snapshot(std::unique_ptr<SnapshotWriter> writer) {
  DOHLE_CO_ASSIGN(const runtime::FileRef file, writer->complete());
  DOHLE_CO_TRY(co_await disk().commit_log().commit({.files = {file}}));
  DOHLE_CO_TRY(writer->publish());
  DOHLE_CO_TRY(co_await disk().commit_log().commit({.directories = {log_->path()}}));
  snapshots_.insert(writer->id());
  log::info("raft", "wrote snapshot {}, {} bytes", snapshot_name(writer->id()), writer->size_bytes());
  co_return Result<>();
}

Result<bool> RaftLog::truncate_to_latest_snapshot() {
  const auto latest = latest_snapshot();
  if (!latest) return false;
  const LeaderEpoch epoch = log_->latest_epoch().value_or(LeaderEpoch(0));
  const bool beyond = latest->epoch > epoch || (latest->epoch == epoch && latest->offset > log_->log_end());
  if (!beyond) return false;
  unwritten_.truncate_to(Offset(0));
  DOHLE_TRY(as_final(log_->truncate_fully_and_start_at(latest->offset)));
  DOHLE_TRY(forget_snapshots_before(*latest));
  return true;
}

Result<std::unique_ptr<SnapshotReader>> RaftLog::open_snapshot(SnapshotId id) {
  return SnapshotReader::open(files(), path_of(id), id);
}

Result<runtime::FileRef> RaftLog::snapshot_file(SnapshotId id) {
  return files().open(path_of(id), runtime::OpenMode::kRead);
}

Result<> RaftLog::forget_snapshots_before(SnapshotId id) {
  while (!snapshots_.empty() && *snapshots_.begin() < id) {
    const SnapshotId old = *snapshots_.begin();
    const std::string path = path_of(old);
    DOHLE_TRY(files().rename(path, path + ".deleted"));
    snapshots_.erase(snapshots_.begin());
    deleted_.push_back({path + ".deleted", around_.shard.clock().now() + kFileDeleteDelay});
    log::info("raft", "abandoned snapshot {}", snapshot_name(old));
  }
  return {};
}

Result<> RaftLog::clean() {
  while (snapshots_.size() > 1) {
    const SnapshotId second = *std::next(snapshots_.begin());
    DOHLE_ASSIGN(const bool exceeds, exceeds_retention());
    if (!exceeds || start() >= second.offset) break;
    DOHLE_ASSIGN(const bool moved, log_->delete_records_before(second.offset));
    if (!moved) break;
    DOHLE_TRY(log_->delete_old_segments(around_.shard.clock().wall_ms()));
    DOHLE_TRY(forget_snapshots_before(second));
  }
  return {};
}

Result<bool> RaftLog::exceeds_retention() {
  if (config_.retention_bytes >= 0) {
    std::uint64_t total = log_->size_bytes();
    for (const SnapshotId& id : snapshots_) {
      DOHLE_ASSIGN(const std::uint64_t size, files().file_size(path_of(id)));
      total += size;
    }
    if (total > static_cast<std::uint64_t>(config_.retention_bytes)) return true;
  }
  if (config_.retention_ms < 0) return false;
  DOHLE_ASSIGN(const auto oldest, open_snapshot(*snapshots_.begin()));
  return around_.shard.clock().wall_ms() - oldest->last_contained_log_timestamp_ms() > config_.retention_ms;
}

void RaftLog::delete_due_files() {
  const runtime::MonotonicTime now = around_.shard.clock().now();
  while (!deleted_.empty() && deleted_.front().due <= now) {
    disk().run_in_background(
        [&files = files(), path = deleted_.front().path] { static_cast<void>(files.remove_file(path)); });
    deleted_.pop_front();
  }
  log_->delete_due_files();
}

}  // namespace dohle::raft
