#include "directories/shard_logs.h"

#include <algorithm>
#include <tuple>

#include <base/collections.h>
#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/start_all.h>
#include <runtime/turn.h>

#include "files/log_files.h"

namespace dohle::storage {

ShardLogsImpl::ShardLogsImpl(runtime::Shards& shards, std::size_t id, const LogManagerConfig& config,
                             DirectorySlots& directories, PartitionNames& names, BackgroundLocks& locks)
    : shard_(shards.at(id)),
      config_(config),
      cleaner_config_(config.cleaner),
      directories_(directories),
      names_(names),
      locks_(locks),
      tail_cache_(config.tail_cache_bytes_per_shard, runtime::BufferGauge(shards, config.buffer_bytes)),
      open_files_(config.open_segments_per_shard, config.is_short_of_descriptors),
      settled_clock_(shard_.clock()) {}

LogServices ShardLogsImpl::services(LogDirectory& directory) {
  const auto slot = std::ranges::find(directories_, &directory, [](const auto& each) { return each->directory; });
  return {.files = shard_.files(),
          .clock = shard_.clock(),
          .settled_clock = settled_clock_,
          .random = shard_.random(),
          .disk = directory.disk(),
          .commits = outbox_to(directory.disk().commit_log()),
          .tail_cache = tail_cache_,
          .open_files = open_files_,
          .decompressor = decompressor_,
          .truncated_files = slot == directories_.end() ? nullptr : (*slot)->truncated.get()};
}

CommitOutbox& ShardLogsImpl::outbox_to(CommitLog& log) {
  const auto at = std::ranges::find_if(outboxes_, [&](const auto& outbox) { return &outbox->log() == &log; });
  return at != outboxes_.end() ? **at : *outboxes_.emplace_back(std::make_unique<CommitOutbox>(log));
}

Log* ShardLogsImpl::find(const TopicPartition& partition) {
  const auto at = logs_.find(partition);
  return at == logs_.end() ? nullptr : at->second.log.get();
}

LogDirectory* ShardLogsImpl::directory_of(const TopicPartition& partition) {
  const auto at = logs_.find(partition);
  return at == logs_.end() ? nullptr : at->second.slot->directory;
}

std::vector<Log*> ShardLogsImpl::all() {
  return to_vector(logs_, [](const auto& entry) { return entry.second.log.get(); });
}

std::size_t ShardLogsImpl::index_of(const DirectorySlot* slot) const {
  const auto at = std::ranges::find_if(directories_, [&](const auto& each) { return each.get() == slot; });
  return static_cast<std::size_t>(at - directories_.begin());
}

// Where the partition lies already; else where it is asked to be; else the directory with the fewest logs, among
// those that can take writes and are not cordoned if there are any.
Result<DirectorySlot*> ShardLogsImpl::choose(const TopicPartition& partition, const std::optional<Uuid>& id) {
  const std::string name = partition_directory_name(partition);
  const auto rank = [](const DirectorySlot& slot) {
    const Disk& disk = slot.directory->disk();
    return std::tuple(disk.is_stalled(), disk.space().is_full(), slot.directory->is_cordoned(), slot.logs.load());
  };
  DirectorySlot* best = nullptr;
  for (const auto& slot : directories_) {
    if (slot->directory->offline()) continue;
    if (shard_.files().exists(runtime::join_path(slot->directory->path(), name))) return slot.get();
    if (id && slot->directory->id() != *id) continue;
    if (best == nullptr || rank(*slot) < rank(*best)) best = slot.get();
  }
  if (best == nullptr) return fail(Errc::kStorage, fmt::format("no online log directory for {}", name));
  return best;
}

runtime::Task<Result<Log*>> ShardLogsImpl::get_or_create(TopicPartition partition, TopicId topic_id, LogConfig config,
                                                         std::optional<Uuid> directory, Offset known_at) {
  if (Log* log = find(partition)) {
    const auto hold = co_await log->hold_writes();
    DOHLE_CO_TRY(log->assign_topic_id(topic_id));
    co_return log;
  }
  const auto taken = co_await names_.take(partition, known_at);
  if (taken == PartitionNames::Taken::kSuperseded) co_return nullptr;
  if (taken == PartitionNames::Taken::kClosed) co_return fail(Errc::kClosed, "the node is stopping");
  auto created = co_await create(partition, topic_id, std::move(config), directory);
  if (!created) names_.give_back(partition);
  co_return created;
}

runtime::Task<Result<Log*>> ShardLogsImpl::create(TopicPartition partition, TopicId topic_id, LogConfig config,
                                                  std::optional<Uuid> directory) {
  DOHLE_CO_ASSIGN(DirectorySlot * slot, choose(partition, directory));
  const std::string name = partition_directory_name(partition);
  if (shard_.files().exists(runtime::join_path(slot->directory->path(), name))) {
    DOHLE_CO_ASSIGN(const bool was_set_aside, set_aside_other_topic(*slot->directory, partition, topic_id));
    if (was_set_aside) {
      DOHLE_CO_ASSIGN(slot, choose(partition, directory));
    }
  }
  LogSetup setup{.path = runtime::join_path(slot->directory->path(), name),
                 .partition = partition,
                 .topic_id = topic_id,
                 .config = std::move(config),
                 .journal = slot->directory->journal(),
                 .checkpointed_in = slot->directory};
  // Now, so that those which are made meanwhile find it fuller.
  slot->logs.fetch_add(1);
  Log::Opened log = co_await open_in(slot, std::move(setup));
  if (!log) {
    slot->logs.fetch_sub(1);
    co_return fail(log.error());
  }
  if (const auto waiting = unopened_.extract(partition)) directories_[waiting.mapped()]->unopened.fetch_sub(1);
  unopened_replicas_.erase(partition);
  add(*slot, std::move(*log));
  co_return find(partition);
}

runtime::Task<Result<>> ShardLogsImpl::erase_checkpoints(LogDirectory* directory, TopicPartition partition) {
  co_return co_await directory->lower_checkpoints(std::move(partition), {});
}

runtime::Task<Log::Opened> ShardLogsImpl::open_in(DirectorySlot* slot, LogSetup setup) {
  LogDirectory& directory = *slot->directory;
  // Left over from before, without a topic id or without room when it was loaded: nothing vouches for its tail.
  const bool is_left_over = shard_.files().exists(setup.path);
  if (is_left_over) {
    setup.checkpoint = co_await directory.initial_checkpoint(setup.partition);
    setup.had_clean_shutdown = false;
    setup.is_replicated =
        slot->unidentified_replicas.contains(setup.partition) || unopened_replicas_.contains(setup.partition);
    setup.cut_at_holes = !slot->recovery_points_damaged;
  } else {
    DOHLE_CO_TRY(co_await erase_checkpoints(&directory, setup.partition));
  }
  DOHLE_CO_ASSIGN(auto log, co_await open_log(directory, std::move(setup)));
  if (log->is_behind_checkpoints()) DOHLE_CO_TRY(co_await log->lower_checkpoints());
  co_return std::move(log);
}

runtime::Task<Log::Opened> ShardLogsImpl::open_log(LogDirectory& directory, LogSetup setup) {
  std::vector<LogSetup> setups;
  setups.push_back(std::move(setup));
  auto opened = co_await Log::open_waiting(std::move(setups), services(directory));
  co_return std::move(opened.front());
}

Result<> ShardLogsImpl::load(DirectorySlot& slot, LogSetup setup) {
  return take_in(slot, Log::open(std::move(setup), services(*slot.directory)));
}

runtime::Task<std::vector<Result<>>> ShardLogsImpl::load_waiting(DirectorySlot& slot, std::vector<LogSetup> setups) {
  std::vector<Result<>> out;
  for (auto answers = co_await Log::open_waiting(std::move(setups), services(*slot.directory)); auto& opened : answers) {
    out.push_back(take_in(slot, std::move(opened)));
  }
  co_return out;
}

Result<> ShardLogsImpl::take_in(DirectorySlot& slot, Log::Opened opened) {
  if (!opened) return fail(opened.error());
  if ((*opened)->has_lost_records()) slot.has_lost_records.store(true);
  slot.logs.fetch_add(1);
  add(slot, std::move(*opened));
  return {};
}

void ShardLogsImpl::open_later(DirectorySlot& slot, const TopicPartition& partition, bool is_replicated) {
  slot.unopened.fetch_add(1);
  if (is_replicated) unopened_replicas_.insert(partition);
  unopened_.insert_or_assign(partition, index_of(&slot));
}

runtime::Task<runtime::Unit> ShardLogsImpl::note_recovery_synced() {
  for (auto at = logs_.begin(); at != logs_.end();) {
    auto& [partition, managed] = *at;
    if (!managed.slot->directory->offline()) {
      managed.log->note_recovery_synced();
      ++at;
      continue;
    }
    // Failed while it was loaded: none of its logs is there.
    managed.slot->logs.fetch_sub(1);
    names_.give_back(partition);
    at = logs_.erase(at);
  }
  co_return runtime::Unit{};
}

runtime::Task<runtime::Unit> ShardLogsImpl::lower_checkpoints() {
  std::vector<runtime::Task<Result<>>> lowering;
  for (auto& [partition, managed] : logs_) {
    if (managed.log->is_behind_checkpoints()) lowering.push_back(managed.log->lower_checkpoints());
  }
  static_cast<void>(co_await runtime::start_all(std::move(lowering)));
  co_return runtime::Unit{};
}

void ShardLogsImpl::add(DirectorySlot& slot, std::unique_ptr<Log> log) {
  const TopicPartition partition = log->partition();
  logs_.insert_or_assign(partition,
                         Managed{.log = std::move(log), .slot = &slot, .flushed_ms = shard_.clock().now().ms()});
}

runtime::Task<Result<>> ShardLogsImpl::remove(TopicPartition partition) {
  Log* const log = find(partition);
  if (log == nullptr) co_return fail(Errc::kNotFound, fmt::format("no log of {}", partition_directory_name(partition)));
  static_cast<void>(co_await log->hold_writes());  // appends under way name its files
  auto retired = co_await retire(partition);
  // Only now: until its log is quiet, its files may be written by their old names. Also when it failed, or a new topic
  // of this name would wait for ever.
  names_.give_back(partition);
  co_return retired;
}

runtime::Task<Result<>> ShardLogsImpl::retire(TopicPartition partition) {
  const auto at = logs_.find(partition);
  LogDirectory& directory = *at->second.slot->directory;
  const std::string to = name_for(directory, partition, DirectoryKind::kDelete);
  // The log is dropped even if this fails, or its offsets would be checkpointed for the next topic of that name.
  const Result<> renamed = shard_.files().rename(at->second.log->path(), to);
  at->second.slot->logs.fetch_sub(1);
  const auto pass = gate_.enter();
  const std::unique_ptr<Log> log = std::move(at->second.log);
  logs_.erase(at);
  uncleanable_.erase(partition);
  co_await log->quiesce();
  if (renamed) remove_later(directory, to, log->config().file_delete_delay_ms);
  DOHLE_CO_TRY(co_await directory.disk().commit_log().commit_names(directory.path()));
  DOHLE_CO_TRY(co_await log->erase_from_journal());
  co_return renamed;
}

void ShardLogsImpl::remove_later(LogDirectory& directory, std::string path, std::int64_t after_ms) {
  due_directories_.emplace(shard_.clock().now().ms() + after_ms, DueDirectory{&directory, std::move(path)});
}

Result<std::unique_ptr<Log>> ShardLogsImpl::open_unmanaged(LogDirectory& directory, LogSetup setup) {
  setup.writes_inline = true;
  return Log::open(std::move(setup), services(directory));
}

void ShardLogsImpl::start() {
  last_retention_ms_ = shard_.clock().now().ms();
  last_expiry_ms_ = file_round_ms_ = last_retention_ms_;
  runtime::spawn(housekeeping(this));
  if (config_.cleaner.enabled) runtime::spawn(keep_clean(this));
  if (config_.scan.bytes_per_second > 0) runtime::spawn(keep_scanning(this));
}

runtime::Task<void> ShardLogsImpl::housekeeping(ShardLogsImpl* self) {
  const auto pass = self->gate_.enter();
  const auto pause = std::chrono::milliseconds(self->config_.flush_check_interval_ms);
  while (co_await runtime::sleep_for(pause, &self->stop_)) co_await self->tick();
}

runtime::Task<void> ShardLogsImpl::tick() {
  const std::int64_t now_ms = shard_.clock().now().ms();
  const std::int64_t wall_ms = settled_clock_.wall_ms();
  // On a full disk, a lower retention or a DeleteRecords is the remedy, and must not take minutes.
  constexpr std::int64_t kFullDiskRetentionIntervalMs = 5'000;
  std::int64_t retention_interval_ms = config_.retention_check_interval_ms;
  const bool expires_producers = now_ms - last_expiry_ms_ >= config_.producer_id_expiration_check_interval_ms;
  if (expires_producers) last_expiry_ms_ = now_ms;
  for (auto at = logs_.begin(); at != logs_.end();) {
    Managed& managed = at->second;
    if (managed.log->is_disk_full()) {
      retention_interval_ms = std::min(retention_interval_ms, kFullDiskRetentionIntervalMs);
    }
    flush_due(managed, now_ms);
    rest(managed);
    managed.log->delete_due_files();
    managed.log->write_left_behind();
    if (expires_producers) managed.log->remove_expired_producers(wall_ms);
    if (++at == logs_.end() || !runtime::is_turn_over()) continue;
    const TopicPartition next = at->first;
    co_await runtime::maybe_yield();
    if (stop_.stopped()) co_return;
    at = logs_.lower_bound(next);
  }
  if (shard_.id() == 0) {
    for (const auto& slot : directories_) slot->directory->disk().write_buffers_soon();
  }
  remove_due_directories(now_ms);
  start_file_checks(now_ms);
  if (now_ms - last_retention_ms_ >= retention_interval_ms) {
    last_retention_ms_ = now_ms;
    if (!std::exchange(retention_running_, true)) runtime::spawn(run_retention(this, wall_ms));
  }
}

void ShardLogsImpl::rest(Managed& managed) {
  const bool grows = managed.log->log_end() != std::exchange(managed.seen_end, managed.log->log_end());
  const bool rests = std::exchange(managed.has_grown, grows) && !grows;
  if ((rests && managed.log->grew_ahead()) || managed.log->has_expired_tail()) {
    runtime::spawn(run_logged("trim", managed.log->partition(), managed.log->fit_file()));
  }
}

void ShardLogsImpl::flush_due(Managed& managed, std::int64_t now_ms) {
  if (managed.log->flushed_end() == managed.log->log_end()) {
    managed.flushed_ms = now_ms;
    return;
  }
  const std::int64_t flush_ms = managed.log->config().flush_ms;
  if (flush_ms == kMaxLong || now_ms - managed.flushed_ms < flush_ms) return;
  managed.flushed_ms = now_ms;
  runtime::spawn(run_logged("flush", managed.log->partition(), managed.log->commit(managed.log->log_end())));
}

runtime::Task<void> ShardLogsImpl::run_logged(const char* action, TopicPartition partition,
                                              runtime::Task<Result<>> work) {
  const auto pass = gate_.enter();
  const auto done = co_await std::move(work);
  if (!done) log::warn("storage", "{} of {}: {}", action, partition_directory_name(partition), done.error().message);
}

// One log after the other. Each may wait for its appends and for the disk; meanwhile logs come and go.
runtime::Task<void> ShardLogsImpl::run_retention(ShardLogsImpl* self, std::int64_t wall_ms) {
  const auto pass = self->gate_.enter();
  std::optional<TopicPartition> done;
  for (;;) {
    co_await runtime::maybe_yield();
    const auto next = done ? self->logs_.upper_bound(*done) : self->logs_.begin();
    if (next == self->logs_.end() || self->stop_.stopped()) break;
    done = next->first;
    if (next->second.slot->directory->offline()) continue;
    const auto deleted = co_await next->second.log->delete_old_segments_waiting(wall_ms);
    if (!deleted) log::warn("storage", "retention of {}: {}", partition_directory_name(*done), deleted.error().message);
  }
  self->retention_running_ = false;
  if (!self->stop_.stopped() && !std::exchange(self->erasure_running_, true)) runtime::spawn(run_erasure(self));
}

// Apart from retention, which must not wait while segments are copied.
runtime::Task<void> ShardLogsImpl::run_erasure(ShardLogsImpl* self) {
  const auto pass = self->gate_.enter();
  std::optional<TopicPartition> done;
  for (;;) {
    co_await runtime::maybe_yield();
    const auto next = done ? self->logs_.upper_bound(*done) : self->logs_.begin();
    if (next == self->logs_.end() || self->stop_.stopped()) break;
    done = next->first;
    const Disk& disk = next->second.slot->directory->disk();
    if (disk.offline() || disk.is_stalled()) continue;
    const auto erased = co_await next->second.log->erase_deleted_records(self->config_.erase_delay_ms, self->stop_);
    if (!erased) log::warn("storage", "erasure in {}: {}", partition_directory_name(*done), erased.error().message);
  }
  self->erasure_running_ = false;
}

void ShardLogsImpl::remove_due_directories(std::int64_t now_ms) {
  while (!due_directories_.empty() && due_directories_.begin()->first <= now_ms) {
    auto due = std::move(due_directories_.begin()->second);
    due_directories_.erase(due_directories_.begin());
    due.directory->disk().run_in_background([&files = shard_.files(), path = std::move(due.path)] {
      const auto removed = files.remove_all(path);
      if (!removed) log::warn("storage", "could not remove {}: {}", path, removed.error().message);
    });
  }
}

// Where many logs have something to write, their files are very many, and one sync of the whole file system is quicker.
// Not for a few: others' data may lie there too.
void ShardLogsImpl::choose_closed_unsynced() {
  std::vector<std::size_t> closing(directories_.size());
  for (const auto& [partition, managed] : logs_) {
    if (managed.log->has_to_close()) ++closing[index_of(managed.slot)];
  }
  for (std::size_t i = 0; i < closing.size(); ++i) {
    const bool many = closing[i] > config_.logs_closed_one_by_one;
    if (many || (closing[i] > 0 && DOHLE_ODD("storage.closed_unsynced"))) directories_[i]->closed_unsynced.store(true);
  }
}

runtime::Task<Result<>> ShardLogsImpl::close_logs() {
  stop_.stop();
  if (cleaner_pause_ != nullptr) cleaner_pause_->stop();
  co_await gate_.wait_empty();
  co_await end_moves();
  choose_closed_unsynced();
  // Many at a time, so that they share syncs; not all, as each keeps its files open meanwhile.
  constexpr std::size_t kTogether = 100;
  Result<> result;
  const std::vector<Log*> logs = all();
  for (std::size_t begin = 0; begin < logs.size(); begin += kTogether) {
    if (begin > 0) co_await runtime::maybe_yield();
    std::vector<runtime::Task<Result<>>> closing;
    const std::size_t end = std::min(begin + kTogether, logs.size());
    for (std::size_t i = begin; i < end; ++i) {
      const bool unsynced = logs_.at(logs[i]->partition()).slot->closed_unsynced.load();
      closing.push_back(unsynced ? logs[i]->close_unsynced() : logs[i]->close());
    }
    auto closed = co_await runtime::start_all(std::move(closing));
    for (std::size_t i = begin; i < end; ++i) {
      auto& each = closed[i - begin];
      if (each) continue;
      log::error("storage", "closing {}: {}", logs[i]->path(), each.error().message);
      if (!directory_of(logs[i]->partition())->offline()) result = std::move(each);
    }
  }
  co_return result;
}

runtime::Task<runtime::Unit> ShardLogsImpl::drop_logs() {
  for (auto& [partition, managed] : logs_) {
    if (managed.slot->directory->offline()) continue;
    managed.log->note_close_synced();
    auto files = managed.log->transaction_index_files();
    if (!files.empty()) managed.slot->transaction_indexes.emplace(partition, std::move(files));
  }
  stopped_offsets_ = co_await offsets();
  logs_.clear();  // on their own shard: so are the buffers they hold
  co_return runtime::Unit{};
}

runtime::Task<std::vector<CollectedOffsets>> ShardLogsImpl::offsets() {
  if (stopped_offsets_) co_return *stopped_offsets_;
  // Copied first: a log that is opened behind the loop must keep its entries.
  auto unopened = unopened_;
  std::vector<CollectedOffsets> out(directories_.size());
  const auto add_last = [](OffsetMap& to, const TopicPartition& partition, Offset offset) {
    to.emplace_hint(to.end(), partition, offset);
  };
  for (auto at = logs_.begin(); at != logs_.end();) {
    const auto& [partition, managed] = *at;
    unopened.erase(partition);
    auto& mine = out[index_of(managed.slot)];
    Log& log = *managed.log;
    add_last(mine.recovery_points, partition, log.synced_end());
    // A follower hears what others have committed before it has flushed that itself.
    add_last(mine.high_watermarks, partition, std::min(log.high_watermark(), log.acknowledged_end()));
    if (log.cleaned_end() > Offset(0)) add_last(mine.cleaned_ends, partition, log.cleaned_end());
    if (log.log_start() > log.first_segment_base() || log.config().tiering.enabled) {
      add_last(mine.log_starts, partition, log.log_start());
    }
    if (++at == logs_.end() || !runtime::is_turn_over()) continue;
    const TopicPartition next = at->first;
    co_await runtime::maybe_yield();
    at = logs_.lower_bound(next);
  }
  for (const auto& [partition, directory] : unopened) out[directory].unopened.push_back(partition);
  co_return out;
}

std::vector<std::vector<DirectoryDescription::Replica>> ShardLogsImpl::describe() {
  std::vector<std::vector<DirectoryDescription::Replica>> out(directories_.size());
  for (auto& [partition, managed] : logs_) {
    out[index_of(managed.slot)].push_back({.partition = partition,
                                           .size_bytes = managed.log->size_bytes(),
                                           .log_end = managed.log->log_end(),
                                           .high_watermark = managed.log->high_watermark()});
  }
  for (auto& [partition, copy] : copies_) {
    const Log* const log = find(partition);
    if (copy.log == nullptr || log == nullptr) continue;
    // It lacks what there is, replicated or not.
    out[index_of(copy.slot)].push_back({.partition = partition,
                                        .size_bytes = copy.log->size_bytes(),
                                        .log_end = copy.log->log_end(),
                                        .high_watermark = log->log_end(),
                                        .is_copy = true});
  }
  return out;
}

}  // namespace dohle::storage
