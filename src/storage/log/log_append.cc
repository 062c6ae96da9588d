// The way of an append: its turn, its checks, its files, and then the log has it.
#include <algorithm>
#include <limits>

#include <base/mark.h>
#include <fmt/format.h>
#include <records/validator.h>
#include <runtime/io_thread.h>
#include <runtime/sync.h>
#include <runtime/turn.h>
#include <storage/invariant.h>

#include "durability/look_until_warm.h"
#include "log/log_state.h"

namespace dohle::storage {

namespace {

// Of decompressed records, between two looks at the rest of the shard: about a millisecond of gzip.
constexpr std::size_t kSliceBytes = std::size_t{512} << 10U;

bool keeps_working_on_a_full_disk(const TopicPartition& partition) { return partition.topic.starts_with("__"); }

std::unexpected<AppendFailure> refuse(Error error) { return std::unexpected(AppendFailure{std::move(error), {}}); }

AppendResult to_append_result(Result<AppendInfo> written) {
  return written ? AppendResult(*written) : refuse(std::move(written.error()));
}

}  // namespace

AppendResult Log::State::append_as_leader(Slice records, LeaderEpoch epoch, AppendOptions options) {
  if (options.origin == AppendOrigin::kRaftLeader || options.origin == AppendOrigin::kReplication) {
    return to_append_result(append_given(std::move(records), epoch, options.origin));
  }
  if (auto online = check_online(); !online) return refuse(std::move(online.error()));
  if (door.is_held() || may_block(records.size())) return refuse({Errc::kWouldBlock, "the disk may be slow"});
  const std::int64_t now_ms = services.clock.wall_ms();
  records::BatchValidator validator(std::move(records), validation_config(config, options, now_ms, epoch, log_end),
                                    &services.decompressor);
  if (!validator.advance(options.inline_bytes)) return refuse({Errc::kWouldBlock, "the batch takes long to validate"});
  DOHLE_ASSIGN(auto validated, validator.take_result());
  Append append = append_of_validated(std::move(validated), options, now_ms);
  if (auto checked = check_append(append); !checked) return refuse(std::move(checked.error()));
  return to_append_result(write(append));
}

runtime::Task<AppendResult> Log::State::append_as_leader_waiting(
    Slice records, LeaderEpoch epoch, AppendOptions options, std::function<bool()> still_wanted) {
  const auto self = shared_from_this();
  if (options.origin == AppendOrigin::kReplication) {
    // From a mirror. The batches keep their offsets, and must begin at the log end, so a retry cannot duplicate them.
    auto append = append_of_given(records, epoch, options.origin, services.clock.wall_ms());
    if (!append) co_return refuse(std::move(append.error()));
    const auto turn = co_await door.lock();
    Result<> ready = check_turn(still_wanted, "mirrored batches were written");
    if (ready && append->info.first_offset != log_end) {
      ready = fail(Errc::kOffsetOutOfRange, fmt::format("The batches begin at offset {}, but the log ends at {}",
                                                        append->info.first_offset.value(), log_end.value()));
    }
    if (ready) ready = check_append(*append);
    if (!ready) co_return refuse(std::move(ready.error()));
    co_return to_append_result(co_await write_in_turn(*append));
  }
  auto rules = validation_config(config, options, services.clock.wall_ms(), epoch, Offset(0));
  rules.max_decompressed_bytes = std::numeric_limits<std::uint64_t>::max();
  records::BatchValidator validator(std::move(records), rules);
  while (!validator.advance(kSliceBytes)) co_await runtime::maybe_yield();
  auto validated = validator.take_result();
  const auto turn = co_await door.lock();
  if (auto ready = check_turn(still_wanted, "a batch was written"); !ready) co_return refuse(std::move(ready.error()));
  if (!validated) co_return std::unexpected(std::move(validated.error()));
  records::place_at(*validated, log_end, epoch);  // the log may have grown meanwhile
  Append append = append_of_validated(std::move(*validated), options, services.clock.wall_ms());
  if (auto checked = check_append(append); !checked) co_return refuse(std::move(checked.error()));
  co_return to_append_result(co_await write_in_turn(append));
}

// Batches that bring their offsets: of a leader elsewhere, or of raft.
Result<AppendInfo> Log::State::append_given(Slice records, LeaderEpoch epoch, AppendOrigin origin) {
  DOHLE_TRY(check_free());
  if (may_block(records.size())) return fail(Errc::kWouldBlock, "the disk may be slow");
  DOHLE_ASSIGN(Append append, append_of_given(records, epoch, origin, services.clock.wall_ms()));
  DOHLE_TRY(check_given(append));
  return write(append);
}

runtime::Task<Result<AppendInfo>> Log::append_as_follower_waiting(Slice records, LeaderEpoch current_epoch,
                                                                  std::function<bool()> still_wanted,
                                                                  Offset leader_high_watermark) {
  const auto state = state_;
  DOHLE_CO_ASSIGN(Append append,
                  append_of_given(records, current_epoch, AppendOrigin::kReplication, state->services.clock.wall_ms()));
  append.is_recent = append.info.last_offset >= leader_high_watermark.prev();
  append.awaits_commit = true;
  const std::uint64_t cuts = state->journaled_log->cuts;
  const auto turn = co_await state->door.lock();
  DOHLE_CO_TRY(state->check_turn(still_wanted, "fetched records were written"));
  if (state->journaled_log->cuts != cuts) {
    co_return fail(
        Errc::kOffsetOutOfRange,
        fmt::format("the log was truncated to offset {} before fetched records were written", state->log_end.value()));
  }
  DOHLE_CO_TRY(state->check_given(append));
  state->release_follower_pages();
  co_return co_await state->write_in_turn(append);
}

// Dirty pages cannot be dropped, and the cleaner reads a compacted log on every replica.
void Log::State::release_follower_pages() {
  if (!config.flush_before_ack() || config.cleanup_compact) return;
  if (!follower_cache) follower_cache = std::make_unique<FollowerCache>();
  Segment& segment = segments.active();
  const auto range = follower_cache->advance({.offset = log_end,
                                              .position = segment.size(),
                                              .segment_bytes = static_cast<std::uint64_t>(config.segment_bytes),
                                              .high_watermark = high_watermark,
                                              .producers = producers.producers()});
  if (!range) return;
  ColdSpot closed;
  if (auto file = segment.file(&closed)) {
    services.disk.run_in_background(
        [file = std::move(*file), pages = *range] { file->drop_cached(pages.position, pages.length); });
  }
}

Result<> Log::State::check_given(Append& append) const {
  append.info.log_start = log_start;
  if (append.bytes.empty()) return {};
  if (append.info.first_offset < log_end) {
    return fail(Errc::kOffsetOutOfRange, fmt::format("append at offset {} below the log end {}",
                                                     append.info.first_offset.value(), log_end.value()));
  }
  return check_append(append);
}

// What is left to check once offsets are known. A duplicate is no error: the answer is that of the original.
Result<> Log::State::check_append(Append& append) const {
  AppendInfo& info = append.info;
  info.log_start = log_start;
  info.bytes = static_cast<std::uint32_t>(append.bytes.size());
  if (!append.bytes.empty() && info.last_offset.next() < info.first_offset) {
    return fail(Errc::kInvalidRecord, fmt::format("the offsets from {} on overflow", info.first_offset.value()));
  }
  // A leader may have taken a batch when segments were larger.
  const bool is_bound = append.origin != AppendOrigin::kReplication;
  if (is_bound && append.bytes.size() > static_cast<std::size_t>(config.segment_bytes)) {
    return fail(Errc::kRecordListTooLarge,
                fmt::format("{} bytes are more than segment.bytes, {}", append.bytes.size(), config.segment_bytes));
  }
  DOHLE_ASSIGN(const ProducerBatch* duplicate,
               producers.prepare_all(append.bytes.bytes(), append.origin, append.update, append.transaction));
  if (duplicate == nullptr) {
    if (append.is_recent) append.update.set_appended_ms(append.now_ms);
    if (!services.disk.space().lives_on_reserve() || keeps_working_on_a_full_disk(setup.partition)) return {};
    services.disk.space().note_rejected();
    return fail(Errc::kNoSpace, fmt::format("the log directory of {} is full", path));
  }
  DOHLE_MARK("storage.duplicate_batch");
  info.first_offset = duplicate->first_offset();
  info.last_offset = duplicate->last_offset;
  info.log_append_time = duplicate->timestamp;
  info.duplicate = true;
  info.bytes = 0;
  return {};
}

bool Log::State::may_use_reserve(const Result<>& placed) const {
  if (placed || placed.error().code != Errc::kNoSpace) return false;
  const bool released = keeps_working_on_a_full_disk(setup.partition) && services.disk.space().release_reserve();
  if (released) DOHLE_MARK("storage.append_on_the_reserve");
  if (!released) services.disk.space().note_rejected();
  return released;
}

// On the shard, as almost all appends are.
Result<AppendInfo> Log::State::write(const Append& append) {
  if (append.info.bytes == 0) return append.info;
  auto placed = place(append);
  if (may_use_reserve(placed)) placed = place(append);
  DOHLE_TRY(guard(std::move(placed)));
  DOHLE_TRY(guard(finish_append(append)));
  return append.info;
}

// With the door held.
runtime::Task<Result<AppendInfo>> Log::State::write_in_turn(const Append& append) {
  if (append.info.bytes == 0) co_return append.info;
  auto placed = co_await place_in_turn(append);
  if (may_use_reserve(placed)) placed = co_await place_in_turn(append);
  DOHLE_CO_TRY(guard(std::move(placed)));
  // Failed meanwhile: what was written is not acknowledged.
  DOHLE_CO_TRY(check_online());
  DOHLE_CO_TRY(guard(finish_append(append)));
  co_return append.info;
}

Result<> Log::State::place(const Append& append) {
  DOHLE_ASSIGN(Placement placement, prepare_placement(append, nullptr));
  auto placed = placement.run_in_memory() ? Result<>{} : placement.run(services.files, services.clock, services.disk);
  finish_placement(placement);
  return placed;
}

bool Log::State::may_block(std::size_t bytes) {
  if (setup.writes_inline) return false;
  return services.disk.slow_writes().is_slow() || segments.active().grows_by_much(bytes, config.segment_bytes);
}

// On the write thread if it may block.
runtime::Task<Result<>> Log::State::place_in_turn(const Append& append) {
  if (!may_block(append.bytes.size())) co_return place(append);
  DOHLE_CO_ASSIGN(Placement placement, co_await look_until_warm(services.disk, [&](Probe probe) {
                    return prepare_placement(append, probe);
                  }));
  Result<> placed;
  if (!placement.run_in_memory()) {
    DOHLE_MARK("storage.append_on_the_thread");
    placed = co_await runtime::run_on(services.disk.writes(), [this, &placement] {
      return placement.run(services.files, services.clock, services.disk);
    });
  }
  finish_placement(placement);
  co_return placed;
}

// Everything that goes to disk for an append. May be done again after it failed.
Result<Placement> Log::State::prepare_placement(const Append& append, Probe probe) {
  DOHLE_TRY(read_end_once());
  DOHLE_TRY(describe_batches(append.bytes.bytes(), batches));
  Placement out;
  out.segment = &segments.active();
  const RollQuestion question{.bytes = append.bytes.size(),
                              .last_offset = append.info.last_offset,
                              .max_timestamp = append.info.max_timestamp,
                              .clock = services.clock};
  out.grows_by_much = out.segment->grows_by_much(append.bytes.size(), config.segment_bytes);
  DOHLE_ASSIGN(bool due, out.segment->should_roll(question, config, probe));
  if (due && out.segment->has_stale_tail() && !out.segment->must_roll(question, config)) {
    // Freeing the rest of the file can take too long for the shard, so the roll waits for fit_file().
    spares->expire_stale_tail();
    due = false;
  }
  if (DOHLE_ODD("storage.early_roll")) due = !out.segment->empty();
  if (due) {
    DOHLE_ASSIGN(out.roll, prepare_roll(append.info.first_offset, probe));
    if (out.roll) out.segment = out.roll->fresh.get();
  }
  const bool may_buffer = append.awaits_commit && config.flush_before_ack() && commits_may_overlap;
  DOHLE_ASSIGN(out.write, out.segment->prepare_append(append.bytes.bytes(), probe,
                                                      may_buffer ? &services.disk.write_buffers() : nullptr));
  out.write.follows_large = out.roll && out.grows_by_much;
  out.write.exact = setup.writes_inline;
  touched = true;
  note_epochs();
  out.metadata = prepare_partition_metadata();
  out.epochs = epochs.prepare_write(path);
  const bool is_full = segments.active().size() + question.bytes > static_cast<std::uint64_t>(config.segment_bytes);
  if (out.roll && is_full) plan_reuse(*out.roll);
  return out;
}

// Whatever became of it.
void Log::State::finish_placement(Placement& placement) {
  if (placement.metadata) finish_partition_metadata(*placement.metadata);
  if (placement.epochs) finish_epochs(*placement.epochs);
  if (placement.roll) {
    finish_roll(*placement.roll);
    if (!placement.roll->files.done) return;
  }
  for (auto& batch : batches) batch.position += placement.write.size;
  placement.segment->finish_append(placement.write, batches, config.index_interval_bytes);
}

void Log::State::note_epochs() {
  for (const auto& batch : batches) {
    if (batch.magic < records::kMagicV2) {
      // Old formats know no epochs: truncation falls back to the high watermark, as in Kafka.
      epochs.clear();
    } else if (batch.leader_epoch.value() >= 0) {
      epochs.assign(batch.leader_epoch, batch.base_offset);
    }
  }
}

Result<> Log::State::finish_append(const Append& append) {
  DOHLE_INVARIANT(append.info.first_offset >= log_end);
  size_bytes += append.bytes.size();
  segments.active().set_written_ms(append.now_ms);
  const std::int64_t unflushed_before = log_end - durable.flushed();
  log_end = append.info.last_offset.next();
  Slice bytes = append.bytes;
  if (config.flush_before_ack() && bytes.size() <= CommitJournal::kMostRunBytes) {
    bytes = to_keep(bytes);
    uncommitted = {{segments.active().base(), batches.front().position}, bytes};
  }
  const bool modern = std::ranges::all_of(batches, [](const auto& batch) { return batch.magic == records::kMagicV2; });
  if (modern) {
    tail.append(bytes, batches, segments.active().base());
  } else {
    tail.clear();
  }
  producers.apply(append.update);
  for (const auto& txn : append.update.completed) {
    if (txn.aborted) {
      may_have_aborted = true;
      DOHLE_TRY(segments.active().transaction_index().append(
          {txn.producer_id, txn.first_offset, txn.last_offset, producers.last_stable_offset(txn)}));
    }
    producers.complete(txn);
  }
  producers.set_end(log_end);
  check_invariants();
  const std::int64_t every = config.flush_messages;
  if (every > 1 && every != kMaxLong && unflushed_before + (log_end - append.info.first_offset) >= every)
    commit_in_background();
  return {};
}

}  // namespace dohle::storage
