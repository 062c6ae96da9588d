// What a log writes beside its records: new segments, the epochs' checkpoint, partition.metadata.
#include <algorithm>
#include <utility>

#include <base/log.h>
#include <runtime/io_thread.h>

#include "files/log_files.h"
#include "files/partition_metadata.h"
#include "log/log_state.h"

namespace dohle::storage {

Result<> Log::State::add_empty_segment(Offset base) {
  auto segment = Segment::to_create(segment_setup(base));
  SegmentFiles files = segment->prepare_create();
  DOHLE_TRY(files.run(services.files));
  segment->finish_create(files);
  segments.add(std::move(segment));
  unsynced.directory = true;
  touched = true;
  return {};
}

Result<> Log::State::roll() {
  DOHLE_ASSIGN(const auto roll, prepare_roll(log_end, nullptr));
  if (!roll) return {};
  auto rolled = roll->run(services.files);
  finish_roll(*roll);
  return rolled;
}

// Nothing when the active segment begins there already.
Result<std::unique_ptr<Roll>> Log::State::prepare_roll(Offset expected_next, Probe probe) {
  Segment& old = segments.active();
  const Offset base = std::max(expected_next, log_end);
  if (base == old.base()) return nullptr;
  auto roll = std::make_unique<Roll>();
  roll->base = base;
  DOHLE_ASSIGN(roll->seal, old.prepare_seal(probe));
  roll_jitter_ms = draw_roll_jitter();
  roll->fresh = Segment::to_create(segment_setup(base));
  roll->files = roll->fresh->prepare_create();
  producers.set_end(base);
  roll->snapshot = snapshots.prepare(producers);
  touched = true;
  return roll;
}

void Log::State::finish_roll(Roll& roll) {
  Segment& old = segments.active();
  old.finish_seal(roll.seal);
  if (!roll.files.spare.empty() && roll.files.stale_end == 0) deletes.add({roll.files.spare}, 0);
  if (!roll.files.done) return;
  for (const auto& file : {roll.seal.log.file, roll.seal.offset_index.file.file, roll.seal.time_index.file.file}) {
    unsynced.files.push_back(file);
  }
  if (const auto transactions = old.transaction_file()) unsynced.files.push_back(transactions);
  roll.fresh->finish_create(roll.files);
  segments.add(std::move(roll.fresh));
  durable.note_rolled();
  follower_cache.reset();
  unsynced.directory = true;
  if (roll.snapshot && roll.snapshot->file) {
    snapshots.add_existing(roll.base);
    unsynced.files.push_back(roll.snapshot->file);
  }
  log::debug("storage", "{}: rolled a segment at offset {}", path, roll.base.value());
  // The sealed segment leaves the range that a crash would make us scan.
  commit_in_background();
}

// Not synced here: it goes with the next commit, before anything under the new epoch is acknowledged.
void Log::State::finish_epochs(const WholeFile& checkpoint) {
  epochs.finish_write(checkpoint);
  unsynced.add(checkpoint);
}

Result<> Log::State::write_epochs() {
  auto file = epochs.prepare_write(path);
  if (!file) return {};
  auto written = file->run(services.files);
  finish_epochs(*file);
  return written;
}

runtime::Task<Result<>> Log::State::write_epochs_in_turn() {
  const auto turn = co_await door.lock();
  if (setup.writes_inline || !services.disk.slow_writes().is_slow()) co_return write_epochs();
  auto file = epochs.prepare_write(path);
  if (!file) co_return Result<>{};
  auto written = co_await runtime::run_on(services.disk.writes(), [this, &file] { return file->run(services.files); });
  finish_epochs(*file);
  co_return written;
}

std::optional<WholeFile> Log::State::prepare_partition_metadata() const {
  if (metadata_written || !topic_id) return std::nullopt;
  return WholeFile{.path = runtime::join_path(path, kPartitionMetadataFile),
                   .content = format_partition_metadata(*topic_id),
                   .replaces = true};
}

void Log::State::finish_partition_metadata(const WholeFile& metadata) {
  unsynced.add(metadata);
  metadata_written = metadata_written || metadata.file;
}

Result<> Log::State::write_partition_metadata() {
  auto file = prepare_partition_metadata();
  if (!file) return {};
  auto written = file->run(services.files);
  finish_partition_metadata(*file);
  return written;
}

runtime::Task<Result<>> Log::fit_file() {
  const auto state = state_;
  const auto turn = co_await state->door.lock();
  DOHLE_CO_TRY(state->check_online());
  if (state->abandoned) co_return Result<>{};
  co_return co_await state->fit_file_in_turn();
}

runtime::Task<Result<>> Log::State::fit_file_in_turn() {
  Segment& segment = segments.active();
  WorkFile file = segment.prepare_fit();
  const auto fit = [&, size = segment.size()] { return file.truncate(services.files, size); };
  auto done = co_await runtime::run_on(services.disk.writes(), fit);
  segment.finish_fit(file, done.has_value());
  co_return guard(std::move(done));
}

}  // namespace dohle::storage
