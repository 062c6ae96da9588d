#include <storage/log_manager.h>

#include <algorithm>

#include <base/collections.h>
#include <base/log.h>
#include <fmt/format.h>
#include <runtime/turn.h>
#include <storage/directory_identity.h>

#include "directories/log_manager_state.h"
#include "files/log_files.h"

namespace dohle::storage {

LogManager::State::State(runtime::Shards& all_shards, LogManagerConfig manager_config)
    : shards(all_shards), config(std::move(manager_config)), names(all_shards.at(0)), locks(all_shards.at(0)) {}

LogManager::LogManager(std::unique_ptr<State> state) : state_(std::move(state)) {}
LogManager::~LogManager() = default;

Result<std::unique_ptr<LogManager>> LogManager::open(runtime::Shards& shards, LogManagerConfig config) {
  auto state = std::make_unique<State>(shards, std::move(config));
  auto paths = state->config.log_dirs;
  const std::string& metadata = state->config.metadata_log_dir;
  if (!metadata.empty() && std::ranges::find(paths, metadata) == paths.end()) paths.push_back(metadata);
  if (paths.empty()) return fail(Errc::kInvalidConfig, "log.dirs names no directory");
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (std::ranges::count(paths, paths[i]) > 1) {
      return fail(Errc::kInvalidConfig, fmt::format("log.dirs names {} twice", paths[i]));
    }
    auto opened = LogDirectory::open(paths[i], shards, i % shards.size());
    if (!opened) {
      const Errc code = opened.error().code;
      const bool disk = code == Errc::kIo || code == Errc::kPermissionDenied || code == Errc::kNoSpace;
      const bool metadata_here = metadata.empty() ? i == 0 : paths[i] == metadata;
      if (!disk || metadata_here || paths.size() == 1) return fail(opened.error());
      log::error("storage", "continuing without a log directory: {}", opened.error().message);
      state->failed.push_back(paths[i]);
      continue;
    }
    auto directory = std::move(*opened);
    directory->make_room_to_start(state->config.reserve_bytes);
    if (paths[i] == metadata) state->metadata_index = state->directories.size();
    const bool holds_logs = std::ranges::find(state->config.log_dirs, paths[i]) != state->config.log_dirs.end();
    if (holds_logs) {
      state->slots.push_back(std::make_unique<DirectorySlot>());
      state->slots.back()->directory = directory.get();
      state->slots.back()->truncated =
          std::make_shared<TruncatedFiles>(directory->path(), state->config.truncation_guard);
    }
    state->directories.push_back(std::move(directory));
  }
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    state->shard_logs.push_back(
        std::make_unique<ShardLogsImpl>(shards, shard, state->config, state->slots, state->names, state->locks));
  }
  return std::unique_ptr<LogManager>(new LogManager(std::move(state)));
}

const std::vector<std::unique_ptr<LogDirectory>>& LogManager::directories() const { return state_->directories; }
LogDirectory& LogManager::metadata_directory() { return *state_->directories[state_->metadata_index]; }

std::vector<LogDirectory*> LogManager::log_directories() const {
  return to_vector(state_->slots, [](const auto& slot) { return slot->directory; });
}

LogDirectory* LogManager::directory(const Uuid& id) {
  for (const auto& slot : state_->slots) {
    if (slot->directory->id() == id) return slot->directory;
  }
  return nullptr;
}

Result<> check_and_complete_identity(LogDirectory& directory, const std::string& cluster_id, std::int32_t node_id,
                                     runtime::Random& random) {
  MetaProperties meta = directory.meta().value_or(MetaProperties{});
  const std::string file = runtime::join_path(directory.path(), kMetaPropertiesFile);
  if (meta.cluster_id && *meta.cluster_id != cluster_id) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{}: cluster.id is {}, but this node's cluster is {}: name another directory in log.dirs",
                            file, *meta.cluster_id, cluster_id));
  }
  if (meta.node_id && *meta.node_id != node_id) {
    return fail(Errc::kInvalidConfig, fmt::format("{}: node.id is {}, but node.id is configured as {}: use the "
                                                  "directory's node.id or name another directory in log.dirs",
                                                  file, *meta.node_id, node_id));
  }
  if (directory.meta() && meta.version == 1 && meta.directory_id) return {};
  meta.version = 1;
  meta.cluster_id = cluster_id;
  meta.node_id = node_id;
  if (!meta.directory_id) meta.directory_id = random.uuid();
  return directory.write_meta(meta);
}

Result<> LogManager::check_and_complete_meta(const std::string& cluster_id, std::int32_t node_id) {
  for (const auto& directory : state_->directories) {
    DOHLE_TRY(check_and_complete_identity(*directory, cluster_id, node_id, state_->shards.at(0).random()));
  }
  return {};
}

// A broker that has lost records registers as after a crash, so that the controller compares its logs with the others'.
std::int64_t LogManager::previous_broker_epoch() const {
  if (state_->lost_records) return -1;
  std::int64_t epoch = -1;
  for (const auto& slot : state_->slots) {
    const std::int64_t here = slot->directory->previous_broker_epoch();
    if (here == -1 || (epoch != -1 && here != epoch)) return -1;
    epoch = here;
  }
  return epoch;
}

void LogManager::on_topic_deleted(TopicId id) { state_->deleted_topics.insert(id); }

void LogManager::stop_making_logs() { state_->names.close(); }

ShardLogs& LogManager::on(std::size_t shard) { return *state_->shard_logs.at(shard); }

void LogManager::on_directory_failed(std::function<void(LogDirectory&, const Error&)> callback) {
  auto& home = state_->shards.at(0).executor();
  for (const auto& directory : state_->directories) {
    auto& owner = state_->shards.at(directory->owner_shard()).executor();
    owner.post([&home, callback, directory = directory.get()] {
      directory->on_offline([&home, callback, directory](const Error& error) {
        home.post([callback, directory, error] { callback(*directory, error); });
      });
    });
  }
}

runtime::Task<Result<>> LogManager::scan() { return State::scan(state_.get()); }
runtime::Task<Result<>> LogManager::load(LoadOptions options) { return State::load(state_.get(), std::move(options)); }

void LogManager::start() {
  for (const auto& logs : state_->shard_logs) {
    logs->shard().executor().post([logs = logs.get()] { logs->start(); });
  }
  runtime::spawn(State::upkeep_loop(state_.get()));
  runtime::spawn(State::checkpoint_loop(state_.get()));
}

std::vector<ProtectionCounts> LogManager::protection_counts() const {
  std::vector<ProtectionCounts> out;
  for (const auto& slot : state_->slots) {
    out.push_back(slot->truncated->counts());
    out.back().scanned_bytes = slot->scanned_bytes.load();
  }
  return out;
}

const std::vector<std::string>& LogManager::failed_directories() const { return state_->failed; }

std::optional<Uuid> LogManager::unfinished_move(const TopicPartition& partition) const {
  const auto at = state_->unfinished_moves.find(partition);
  return at == state_->unfinished_moves.end() ? std::nullopt : std::optional(at->second);
}

runtime::Task<std::vector<DirectoryDescription>> LogManager::describe() {
  State* state = state_.get();
  std::vector<DirectoryDescription> out(state->slots.size());
  for (std::size_t i = 0; i < out.size(); ++i) {
    LogDirectory& directory = *state->slots[i]->directory;
    out[i].path = directory.path();
    out[i].id = directory.id();
    out[i].online = !directory.offline();
    out[i].is_cordoned = directory.is_cordoned();
    if (directory.disk().is_stalled()) continue;  // the call could block this shard
    if (const auto space = directory.space()) {
      out[i].total_bytes = space->total_bytes;
      out[i].usable_bytes = space->usable_bytes;
    }
  }
  for (auto& logs : state->shard_logs) {
    auto replicas = co_await runtime::submit_to(logs->shard(), [logs = logs.get()] { return logs->describe(); });
    for (std::size_t i = 0; i < out.size(); ++i) {
      std::ranges::move(replicas[i], std::back_inserter(out[i].replicas));
    }
  }
  for (const auto& path : state->failed) out.push_back({.path = path, .online = false});
  for (auto& directory : out) std::ranges::sort(directory.replicas, {}, &DirectoryDescription::Replica::partition);
  co_return out;
}

runtime::Task<Result<>> LogManager::shutdown(std::optional<std::int64_t> broker_epoch) {
  return State::shutdown(state_.get(), broker_epoch);
}

// All directories' offsets, over all shards.
runtime::Task<std::vector<CollectedOffsets>> LogManager::State::gather(State* self) {
  std::vector<CollectedOffsets> all(self->slots.size());
  for (auto& logs : self->shard_logs) {
    auto part = co_await runtime::submit_to(logs->shard(), [logs = logs.get()] { return logs->offsets(); });
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto to = all[i].by_file();
      const auto from = part[i].by_file();
      for (std::size_t file = 0; file < to.size(); ++file) {
        if (to[file]->empty()) to[file]->swap(*from[file]);  // faster than a merge
        to[file]->merge(*from[file]);
      }
      std::ranges::move(part[i].unopened, std::back_inserter(all[i].unopened));
    }
  }
  co_return all;
}

namespace {

// What was flushed at the checkpoint before, and still is. A crash so reads at least the last minute again, and knows
// the batches that producers had in flight: their retries must be found, though a segment was rolled and flushed
// meanwhile.
runtime::Task<OffsetMap> a_round_late(const OffsetMap& before, const OffsetMap& now) {
  OffsetMap out;
  for (const auto& [partition, offset] : now) {
    const auto old = before.find(partition);
    if (old != before.end()) out.emplace_hint(out.end(), partition, std::min(old->second, offset));
    co_await runtime::maybe_yield();
  }
  co_return out;
}

}  // namespace

runtime::Task<Result<>> LogManager::State::checkpoint(State* self, Due due) {
  for (const auto& slot : self->slots) co_await slot->directory->begin_collecting_offsets();
  auto all = co_await gather(self);
  self->flushed_before.resize(all.size());
  for (std::size_t i = 0; i < all.size() && !due.at_stop && due.recovery_points; ++i) {
    auto late = co_await a_round_late(self->flushed_before[i], all[i].recovery_points);
    self->flushed_before[i] = std::move(all[i].recovery_points);
    all[i].recovery_points = std::move(late);
  }
  Result<> result;
  for (std::size_t i = 0; i < all.size(); ++i) {
    LogDirectory& directory = *self->slots[i]->directory;
    if (directory.offline()) continue;
    // High watermarks are always due, and the cleaner's offsets go with the recovery points.
    all[i].is_due = {due.recovery_points, due.log_starts, true, due.recovery_points};
    auto done = co_await directory.write_checkpoints(std::move(all[i]));
    if (done) continue;
    log::error("storage", "checkpoints of {}: {}", directory.path(), done.error().message);
    result = std::move(done);
  }
  co_return result;
}

runtime::Task<Result<>> LogManager::State::keep_clock(State* self) {
  const std::int64_t settled_ms = self->shard_logs.front()->settled_clock().wall_ms();
  LogDirectory& directory = *self->directories[self->metadata_index];
  if (directory.offline()) co_return Result<>{};
  co_return co_await directory.write_clock(settled_ms);
}

// A reserve that was used comes back once there is room for it, and for some records beside it.
void LogManager::State::restore_reserves() {
  for (const auto& directory : directories) {
    if (directory->offline()) continue;
    const bool short_of_space = directory->disk().space().is_full();
    directory->disk().run_in_background([directory = directory.get(), bytes = config.reserve_bytes, short_of_space] {
      directory->keep_room_to_start(bytes);
      if (short_of_space) directory->disk().space().recover(bytes);
    });
  }
}

void LogManager::State::sweep_truncated_files() {
  const std::int64_t wall_ms = shard_logs[0]->settled_clock().wall_ms();
  for (const auto& slot : slots) {
    if (slot->directory->offline() || !slot->truncated->may_have_files()) continue;
    slot->directory->disk().run_in_background(
        [truncated = slot->truncated, &files = shards.at(0).files(), wall_ms, deleted = deleted_topics] {
          truncated->sweep(files, wall_ms, deleted);
        });
  }
  deleted_topics.clear();
}

runtime::Task<void> LogManager::State::upkeep_loop(State* self) {
  constexpr std::chrono::seconds kInterval{5};
  const auto pass = self->gate.enter();
  do {
    self->restore_reserves();
    self->sweep_truncated_files();
  } while (co_await runtime::sleep_for(kInterval, &self->stop));
}

// Each kind of checkpoint has its own interval. One loop writes them all, because they must not overlap.
runtime::Task<void> LogManager::State::checkpoint_loop(State* self) {
  const auto pass = self->gate.enter();
  const auto& config = self->config;
  const auto& clock = self->shards.at(0).clock();
  const auto after = [&clock](std::int64_t interval_ms) {
    return clock.now() + (interval_ms > 0 ? runtime::from_ms(interval_ms) : std::chrono::minutes(1));
  };
  auto gathered = co_await gather(self);
  for (auto& offsets : gathered) self->flushed_before.push_back(std::move(offsets.recovery_points));
  auto recovery_at = after(config.recovery_checkpoint_interval_ms);
  auto start_at = after(config.start_offset_checkpoint_interval_ms);
  for (;;) {
    const auto next = std::min({recovery_at, start_at, after(config.high_watermark_checkpoint_interval_ms)});
    if (!co_await runtime::sleep_for(next - clock.now(), &self->stop)) co_return;
    const Due due{.recovery_points = clock.now() >= recovery_at, .log_starts = clock.now() >= start_at};
    if (due.recovery_points) {
      static_cast<void>(co_await keep_clock(self));
      for (const auto& directory : self->directories) directory->disk().commit_log().end_journal_period();
    }
    static_cast<void>(co_await checkpoint(self, due));
    if (due.recovery_points) recovery_at = after(config.recovery_checkpoint_interval_ms);
    if (due.log_starts) start_at = after(config.start_offset_checkpoint_interval_ms);
  }
}

// Once its logs are closed and its checkpoints are written.
runtime::Task<Result<>> LogManager::State::mark_stopped(State* self, LogDirectory* directory,
                                                        std::optional<std::int64_t> broker_epoch) {
  const auto slot = std::ranges::find(self->slots, directory, &DirectorySlot::directory);
  const bool holds_logs = slot != self->slots.end();
  // The next start must still read the journal, which may have records of a log that there was no space to open.
  if (holds_logs && (*slot)->unopened.load() > 0 && directory->journal()) co_return Result<>{};
  auto written = holds_logs ? std::move((*slot)->transaction_indexes) : TransactionIndexFiles{};
  if (broker_epoch) DOHLE_CO_TRY(co_await directory->write_clean_marker(*broker_epoch, std::move(written)));
  co_return co_await directory->set_kafka_guard(false);
}

runtime::Task<Result<>> LogManager::State::shutdown(State* self, std::optional<std::int64_t> broker_epoch) {
  self->stop.stop();
  self->locks.cleaner.close();
  self->locks.scanner.close();
  co_await self->gate.wait_empty();
  Result<> result;
  for (auto& logs : self->shard_logs) {
    auto closed = co_await runtime::submit_to(logs->shard(), [logs = logs.get()] { return logs->close_logs(); });
    if (!closed) result = std::move(closed);
  }
  for (const auto& slot : self->slots) {
    if (slot->closed_unsynced.load() && !slot->directory->offline()) co_await slot->directory->sync_everything();
  }
  // Of logs that were closed unsynced it may not know where they were cut: it ends before any checkpoint speaks of
  // them.
  for (const auto& directory : self->directories) co_await directory->disk().commit_log().end_journal();
  for (auto& logs : self->shard_logs) {
    co_await runtime::submit_to(logs->shard(), [logs = logs.get()] { return logs->drop_logs(); });
  }
  if (self->loaded) {
    static_cast<void>(co_await keep_clock(self));
    auto written = co_await checkpoint(self, {.recovery_points = true, .log_starts = true, .at_stop = true});
    if (!written) result = std::move(written);
  }
  for (std::size_t i = 0; i < self->directories.size(); ++i) {
    LogDirectory& directory = *self->directories[i];
    if (self->loaded && result && !directory.offline()) {
      result = co_await mark_stopped(self, &directory, broker_epoch);
    }
    directory.release();
    co_await runtime::submit_to(self->shards.at(directory.owner_shard()),
                                [&directory] { return directory.forget_callbacks(); });
  }
  // What was posted to this shard about directories has run when they may go.
  runtime::Promise<> promise;
  auto drained = promise.future();
  self->shards.at(0).executor().post([promise = std::move(promise)]() mutable { promise.set(); });
  co_await drained;
  co_return result;
}

}  // namespace dohle::storage
