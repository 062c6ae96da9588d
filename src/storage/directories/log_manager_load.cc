// Loading all logs at start: what lies in the directories, whose it is, which shard opens it.
#include <algorithm>
#include <bit>
#include <deque>
#include <map>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/live/file_reuse.h>
#include <runtime/start_all.h>
#include <storage/meta_properties.h>

#include "directories/log_manager_state.h"
#include "files/log_files.h"
#include "files/partition_metadata.h"
#include "files/settled_clock_file.h"

namespace dohle::storage {

namespace {

constexpr std::int64_t kReportMs = 1000;

bool is_no_partition(std::string_view name) {
  return name == "lost+found" || name == "remote-log-index-cache" || name == "__cluster_metadata-0";
}

// The log files that a recovery from `recovery_point` reads.
std::uint64_t bytes_from(const std::vector<runtime::DirectoryEntry>& entries, Offset recovery_point) {
  std::uint64_t total = 0;
  std::uint64_t floor = 0;
  for (const auto& entry : entries) {
    const auto base = offset_in_name(entry.name, kLogSuffix);
    if (!base) continue;
    if (*base <= recovery_point) {
      floor = entry.size;
    } else {
      total += entry.size;
    }
  }
  return total + floor;
}

// Two topics' ids are further from each other than six bits.
bool differ_by_a_letter(const TopicId& a, const TopicId& b) {
  return std::popcount(a.uuid.high ^ b.uuid.high) + std::popcount(a.uuid.low ^ b.uuid.low) <= 6;
}

// What a map says of the partitions found in one directory, both sorted. There may be very many: a search for each
// would take longer than to look at all.
template <typename FoundList, typename Value, typename Take>
void look_up_all(const FoundList& found, std::size_t directory, const std::map<TopicPartition, Value>& map, Take take) {
  auto at = map.begin();
  for (const auto& each : found) {
    if (each->directory != directory) continue;
    while (at != map.end() && at->first < each->partition) ++at;
    if (at == map.end()) return;
    if (at->first == each->partition) take(*each, at->second);
  }
}

bool is_replicated(const TopicPartition& partition, const LoadOptions& options) {
  return options.directory_of && options.directory_of(partition).has_value();
}

// Another log with the name of `log` in a sorted list, or null.
template <typename Found>
const Found* other_copy(const std::vector<std::unique_ptr<Found>>& logs, const Found& log) {
  for (const auto& each : std::ranges::equal_range(logs, log.partition, {}, &Found::partition)) {
    if (each.get() != &log) return each.get();
  }
  return nullptr;
}

std::unexpected<Error> duplicate_partition(const std::string& path, const std::string& other_path) {
  return fail(Errc::kMalformed,
              fmt::format("{} and {} hold the same partition: move one of them away", path, other_path));
}

// A buffered append is accepted before it is written, so its write must not find the disk full.
runtime::Task<bool> reserves_space(runtime::FileSystem& files, LogDirectory& directory) {
  co_return co_await runtime::run_on(directory.disk().background(), [&] {
    const auto file = files.open(runtime::join_path(directory.path(), kMetaPropertiesFile), runtime::OpenMode::kRead);
    return file && ((*file)->descriptor() < 0 || runtime::overwrites_in_place((*file)->descriptor()));
  });
}

}  // namespace

// On a thread of a directory: the shard has other work meanwhile.
runtime::Task<Result<>> LogManager::State::scan(State* self) {
  DOHLE_CO_ASSIGN(self->scanned, co_await runtime::run_on(self->directories.front()->disk().writes(),
                                                          [self] { return self->scan_directories(); }));
  for (const auto& [directory, path] : self->scanned->deleted) {
    self->shard_logs[0]->remove_later(*directory, path, LogConfig{}.file_delete_delay_ms);
  }
  co_return Result<>{};
}

Result<LogManager::State::Scanned> LogManager::State::scan_directories() {
  Scanned out;
  checkpoints.resize(slots.size());
  summaries.resize(slots.size());
  for (std::size_t i = 0; i < slots.size(); ++i) DOHLE_TRY(scan_directory(i, out));
  std::ranges::sort(out.found, {}, &Found::partition);
  for (std::size_t i = 0; i < slots.size(); ++i) add_checkpoints(i, out.found);
  for (std::size_t i = 0; i < slots.size(); ++i) find_missing_logs(i, out.found);
  for (const auto& found : out.found) compare_with_summary(*found);
  return out;
}

// A clean stop lists exactly the logs that it leaves. One may have been moved to another directory since.
void LogManager::State::find_missing_logs(std::size_t index, const FoundList& found) {
  if (!slots[index]->directory->had_clean_shutdown()) return;
  auto at = found.begin();
  for (const auto& [partition, end] : checkpoints[index].recovery_points) {
    while (at != found.end() && (*at)->partition < partition) ++at;
    if (end == Offset(0) || (at != found.end() && (*at)->partition == partition)) continue;
    log::warn("storage", "{} is missing from {}; it ended at offset {} when the node stopped",
              partition_directory_name(partition), slots[index]->directory->path(), end.value());
    lost_records = true;
  }
}

// A checkpointed high watermark without a log, also after a crash. The entry of a deleted log stays for a few seconds.
void LogManager::State::find_lost_replicas(const Scanned& all, const LoadOptions& options) {
  for (std::size_t i = 0; i < slots.size() && options.directory_of; ++i) {
    for (const auto& [partition, high_watermark] : checkpoints[i].high_watermarks) {
      const bool is_found = std::ranges::binary_search(all.found, partition, {}, &Found::partition);
      if (high_watermark == Offset(0) || is_found) continue;
      if (options.directory_of(partition) != slots[i]->directory->id()) continue;
      const std::string prefix = partition_directory_name(partition) + ".";
      const auto is_deleted = [&prefix](const auto& log) { return name_in(log.second).starts_with(prefix); };
      if (std::ranges::any_of(all.deleted, is_deleted)) continue;
      log::warn("storage", "{} has lost {}, which had committed records up to offset {}", slots[i]->directory->path(),
                partition_directory_name(partition), high_watermark.value());
      slots[i]->has_lost_records.store(true);
    }
  }
}

// Segments of an unchanged directory are not examined here: their logs keep their end offsets, and reads find the rest.
void LogManager::State::compare_with_summary(Found& found) {
  if (found.written_down == nullptr) return;
  const bool is_unchanged = is_known(found);
  auto& files = shards.at(0).files();
  for (const runtime::DirectoryEntry& file : found.written_down->files) {
    const auto aborted_in = offset_in_name(file.name, kTxnIndexSuffix);
    if (!aborted_in && (is_unchanged || !file.name.ends_with(kLogSuffix))) continue;
    const std::string path = runtime::join_path(found.path, file.name);
    if (files.file_size(path).value_or(0) >= file.size) continue;
    log::warn("storage", "{} is missing, or shorter than when the node stopped", path);
    if (!aborted_in) {
      lost_records = true;
      continue;
    }
    // All indexes of a segment without an offset index are rebuilt, also if this start is interrupted.
    static_cast<void>(files.remove_file(runtime::join_path(found.path, file_name(*aborted_in, kIndexSuffix))));
    found.summary.reset();
  }
}

void LogManager::State::add_checkpoints(std::size_t index, const FoundList& found) const {
  const DirectoryCheckpoints& offsets = checkpoints[index];
  const auto add = [&](const OffsetMap& file, Offset LogCheckpoint::* entry) {
    look_up_all(found, index, file, [entry](Found& to, Offset offset) { to.checkpoint.*entry = offset; });
  };
  add(offsets.recovery_points, &LogCheckpoint::recovery_point);
  add(offsets.log_starts, &LogCheckpoint::log_start);
  add(offsets.high_watermarks, &LogCheckpoint::high_watermark);
  add(offsets.cleaned_ends, &LogCheckpoint::cleaned_end);
  look_up_all(found, index, *summaries[index], [](Found& to, const LogSummary& of) { to.written_down = &of; });
}

Result<> LogManager::State::scan_directory(std::size_t index, Scanned& into) {
  LogDirectory& directory = *slots[index]->directory;
  auto& files = shards.at(0).files();
  DOHLE_ASSIGN(checkpoints[index], directory.read_checkpoints());
  slots[index]->recovery_points_damaged = checkpoints[index].recovery_points_damaged;
  summaries[index] = std::make_shared<const LogSummaries>(directory.take_log_summaries());
  DOHLE_ASSIGN(const auto entries, files.list(directory.path()));
  into.found.reserve(into.found.size() + entries.size());
  for (const auto& entry : entries) {
    if (!entry.is_directory || is_no_partition(entry.name)) continue;
    const auto parsed = parse_partition_directory(entry.name);
    if (!parsed) return fail(parsed.error().code, fmt::format("{}: {}", directory.path(), parsed.error().message));
    std::string path = runtime::join_path(directory.path(), entry.name);
    if (parsed->kind == DirectoryKind::kDelete) {
      into.deleted.emplace_back(&directory, std::move(path));
    } else if (parsed->kind == DirectoryKind::kStray) {
      strays.emplace_back(&directory, std::move(path));
    } else {
      FoundList& list = parsed->kind == DirectoryKind::kLive ? into.found : into.copies;
      list.push_back(std::make_unique<Found>(Found{
          .path = std::move(path), .partition = parsed->partition, .slot = slots[index].get(), .directory = index}));
    }
  }
  return {};
}

// A log that was on its way to another directory is copied anew. Where the stop came between the names of the two, the
// copy is whole (see shard_moves.cc).
Result<> LogManager::State::settle_moves(Scanned& all) {
  for (auto& copy : std::exchange(all.copies, {})) {
    LogDirectory& directory = *slots[copy->directory]->directory;
    if (std::ranges::binary_search(all.found, copy->partition, {}, &Found::partition)) {
      unfinished_moves.insert_or_assign(copy->partition, directory.id());
      shard_logs[0]->remove_later(directory, copy->path, 0);
      continue;
    }
    const std::string original = retired_as(name_in(copy->path), DirectoryKind::kDelete);
    const bool was_finished = std::ranges::any_of(
        all.deleted, [&original](const auto& deleted) { return name_in(deleted.second) == original; });
    if (!was_finished) {
      log::warn("storage", "{} is left as it is: its source log is missing", copy->path);
      continue;
    }
    DOHLE_MARK("storage.move_finished_at_start");
    std::string path = runtime::join_path(directory.path(), partition_directory_name(copy->partition));
    DOHLE_TRY(shards.at(0).files().rename(copy->path, path));
    copy->path = std::move(path);
    const auto place = std::ranges::lower_bound(all.found, copy->partition, {}, &Found::partition);
    all.found.insert(place, std::move(copy));
  }
  return {};
}

// Whether its directory is as a clean stop left it, and what is in there was written down.
bool LogManager::State::is_known(Found& found) const {
  const LogSummary* before = found.written_down;
  if (before == nullptr) return false;
  const auto changed = shards.at(0).files().last_change(found.path);
  if (!changed || *changed != before->last_change) return false;
  found.topic_id = before->topic_id;
  found.summary = {summaries[found.directory], before};
  return true;
}

// Topic ids, and after an unclean stop sizes. On any thread.
Result<LogManager::State::FoundList> LogManager::State::identify_part(FoundList part) const {
  auto& reader = shards.at(0).files();
  for (const auto& each : part) {
    Found& found = *each;
    if (found.summary) continue;
    auto id = read_partition_metadata(reader, found.path);
    const bool was_clean = found.slot->directory->had_clean_shutdown();
    if (!id && (was_clean || id.error().code != Errc::kMalformed)) {
      return fail(id.error().code, fmt::format("{}: {}", found.path, id.error().message));
    }
    if (!id) log::warn("storage", "{}: {}; the partition waits for its topic id", found.path, id.error().message);
    found.topic_id = id.value_or(std::nullopt);
    if (was_clean) continue;
    DOHLE_ASSIGN(found.entries, reader.list(found.path, begins_with_an_offset));
    found.bytes_to_recover = bytes_from(*found.entries, found.checkpoint.recovery_point);
  }
  return part;
}

// On all shards at once, and on a thread of a directory: one shard alone would leave the other cores idle.
runtime::Task<Result<LogManager::State::FoundList>> LogManager::State::identify(State* self, FoundList found) {
  const std::size_t count = found.size();
  std::vector<FoundList> parts(self->shards.size() + 1);
  for (auto& part : parts) part.reserve(count / parts.size() + 1);
  for (std::size_t i = 0; i < count; ++i) parts[i % parts.size()].push_back(std::move(found[i]));
  std::vector<runtime::Task<Result<FoundList>>> tasks;
  tasks.push_back(runtime::run_on(
      self->directories.front()->disk().writes(),
      [self, part = std::move(parts.front())]() mutable { return self->identify_part(std::move(part)); }));
  for (std::size_t shard = 0; shard < self->shards.size(); ++shard) {
    auto work = [self, part = std::move(parts[shard + 1])]() mutable { return self->identify_part(std::move(part)); };
    tasks.push_back(runtime::submit_to(self->shards.at(shard), std::move(work)));
  }
  auto results = co_await runtime::start_all(std::move(tasks));
  for (const auto& result : results) {
    if (!result) co_return fail(result.error());
  }
  FoundList all;
  all.reserve(count);
  for (std::size_t i = 0; i < count; ++i) all.push_back(std::move(results[i % parts.size()]->at(i / parts.size())));
  co_return all;
}

// A log's first commit is noted in the journal under its topic id. So an entry with the present id of the topic shows
// that the directory is that topic's, whatever happened to its partition.metadata.
void LogManager::State::restore_topic_ids(const FoundList& found, const LoadOptions& options) {
  for (const auto& each : found) {
    if (each->topic_id || !options.topic_id_of) continue;
    const auto id = options.topic_id_of(each->partition.topic);
    const auto journal = each->slot->directory->journal();
    if (!id || !journal || !journal->contains(partition_directory_name(each->partition), *id)) continue;
    const std::string path = runtime::join_path(each->path, kPartitionMetadataFile);
    if (!runtime::write_file_atomically(shards.at(0).files(), path, format_partition_metadata(*id))) continue;
    log::warn("storage", "{} was missing or damaged, and is restored from the journal", path);
    each->topic_id = id;
  }
}

Result<> LogManager::State::set_aside(const Found& log) {
  DOHLE_ASSIGN(std::string stray, shard_logs[0]->rename_to_stray(*log.slot->directory, log.partition));
  strays.emplace_back(log.slot->directory, std::move(stray));
  return {};
}

// As after a restore of the controllers, or with a disk of another installation: these may be the only copies.
bool LogManager::State::is_of_unknown_topic(const std::string& stray, const LoadOptions& options) const {
  if (!options.has_topic) return false;
  auto& files = shards.at(0).files();
  const auto entries = files.list(stray, begins_with_an_offset);
  if (entries && bytes_from(*entries, Offset(-1)) == 0) return false;
  if (const auto id = read_partition_metadata(files, stray).value_or(std::nullopt)) {
    return !options.has_topic(*id) && !deleted_topics.contains(*id);
  }
  const auto name = parse_partition_directory(name_in(stray));
  return !name || !options.topic_id_of || !options.topic_id_of(name->partition.topic);
}

void LogManager::State::settle_strays(const LoadOptions& options) {
  for (auto& [directory, path] : std::exchange(strays, {})) {
    // A later start may no longer see the topic's deletion in the metadata log.
    if (shard_logs[0]->is_stray_removal_scheduled(path) || !is_of_unknown_topic(path, options)) {
      shard_logs[0]->schedule_stray_removal(*directory, std::move(path));
      continue;
    }
    log::warn("storage",
              "{} has records of a topic that this cluster does not have, and is not known to have deleted. "
              "It is kept until you remove it",
              path);
  }
}

// A replica that was created again while the directory of its old log was offline has two logs of one topic.
// After a crash, both can still lack their topic ids.
Result<> LogManager::State::drop_unassigned_copies(FoundList& found, const LoadOptions& options) {
  for (auto first = found.begin(); first != found.end() && options.directory_of;) {
    const auto end =
        std::find_if(first, found.end(), [&](const auto& log) { return log->partition != (*first)->partition; });
    const auto directory = end - first > 1 ? options.directory_of((*first)->partition) : std::nullopt;
    const auto used =
        std::find_if(first, end, [&](const auto& log) { return log->slot->directory->id() == directory; });
    for (; first != end; ++first) {
      if (used == end || first == used || (*first)->topic_id != (*used)->topic_id) continue;
      DOHLE_TRY(set_aside(**first));
      first->reset();
    }
  }
  std::erase(found, nullptr);
  return {};
}

// `found` is sorted. A name can occur twice when its log was created while another directory was offline.
Result<LogManager::State::FoundList> LogManager::State::drop_strays(FoundList found, const LoadOptions& options) {
  restore_topic_ids(found, options);
  DOHLE_TRY(drop_unassigned_copies(found, options));
  FoundList kept;
  FoundList unidentified;
  for (auto& each : found) {
    const LogCheckpoint& stored = each->checkpoint;
    // Records that survived a power loss without their topic id were never committed, and may be a deleted topic's.
    const bool was_flushed = !each->topic_id && stored.high_watermark > Offset(0) && options.config_for &&
                             options.config_for(each->partition.topic).flush_before_ack();
    const bool is_anonymous = !each->topic_id && each->bytes_to_recover > 0 && stored.recovery_point == Offset(0) &&
                              !was_flushed && partition_metadata_is_incomplete(shards.at(0).files(), each->path);
    if (!options.is_stray || (!is_anonymous && !options.is_stray(each->partition, each->topic_id))) {
      // A directory without a topic id waits for who knows it: get_or_create() opens it on the right shard.
      if (const Found* other = other_copy(kept, *each); other != nullptr && each->topic_id) {
        return duplicate_partition(other->path, each->path);
      }
      FoundList& list = each->topic_id ? kept : unidentified;
      list.push_back(std::move(each));
      continue;
    }
    if (each->topic_id && options.topic_id_of) {
      const auto known = options.topic_id_of(each->partition.topic);
      if (known && *known != *each->topic_id && differ_by_a_letter(*known, *each->topic_id)) {
        return fail(
            Errc::kMalformed,
            fmt::format("{}/{} is damaged: it has topic id {}, and the topic's is {}: correct the file", each->path,
                        kPartitionMetadataFile, each->topic_id->uuid.to_string(), known->uuid.to_string()));
      }
    }
    DOHLE_TRY(set_aside(*each));
  }
  // A creation that failed with its directory leaves no topic id, and no records.
  std::vector<const Found*> empty_copies;
  for (const auto& each : unidentified) {
    if (is_replicated(each->partition, options)) {
      each->slot->unidentified_replicas.insert(each->partition);
      // It has lost a file, and is opened too late for the controller to learn whether it has lost records too.
      if (each->checkpoint.high_watermark > Offset(0)) each->slot->has_lost_records.store(true);
    }
    const Found* other = other_copy(kept, *each);
    if (other == nullptr) other = other_copy(unidentified, *each);
    if (other == nullptr) continue;
    DOHLE_ASSIGN(const auto entries, shards.at(0).files().list(each->path, begins_with_an_offset));
    if (bytes_from(entries, Offset(-1)) > 0) return duplicate_partition(other->path, each->path);
    empty_copies.push_back(each.get());
  }
  for (const Found* copy : empty_copies) DOHLE_TRY(set_aside(*copy));
  return kept;
}

LogSetup LogManager::State::setup_for(Found& found, const LogConfig& log_config, const LoadOptions& options,
                                      Progress* progress) {
  LogSetup setup{.path = found.path,
                 .partition = found.partition,
                 .topic_id = found.topic_id,
                 .topic_id_was_read = true,
                 .entries = std::exchange(found.entries, std::nullopt),
                 .summary = std::move(found.summary),
                 .synced_together = !found.slot->directory->had_clean_shutdown(),
                 .config = log_config,
                 .had_clean_shutdown = found.slot->directory->had_clean_shutdown(),
                 .journal = found.slot->directory->journal(),
                 .cut_at_holes = !found.slot->recovery_points_damaged,
                 .checkpoint = found.checkpoint,
                 .checkpointed_in = found.slot->directory};
  setup.is_replicated = is_replicated(found.partition, options);
  if (found.written_down != nullptr && !setup.summary) setup.files_at_stop = found.written_down->files;
  setup.on_recovered_bytes = [this, progress, &options](std::uint64_t bytes) {
    progress->bytes_recovered.fetch_add(bytes, std::memory_order_relaxed);
    report(*progress, options, false);
  };
  return setup;
}

// Not where a log could not be opened yet: what the journal knows of it is needed once more.
runtime::Task<void> LogManager::State::begin_journals(State* self) {
  for (const auto& directory : self->directories) {
    const auto slot =
        std::ranges::find_if(self->slots, [&](const auto& each) { return each->directory == directory.get(); });
    const bool needed = slot != self->slots.end() && (*slot)->unopened.load() > 0 && !directory->had_clean_shutdown();
    if (directory->offline()) continue;
    const auto guarded = co_await directory->set_kafka_guard(true);
    if (!guarded) {
      log::warn("storage", "log directory {} runs without a journal: {}", directory->path(), guarded.error().message);
    }
    if (slot != self->slots.end() && co_await reserves_space(self->shards.at(0).files(), *directory))
      directory->disk().write_buffers().set_capacity(self->config.write_buffer_bytes / self->slots.size());
    if (!needed && !directory->offline()) co_await directory->begin_journal(guarded ? self->config.journal_bytes : 0);
  }
}

// Some entries may have been rejected, and recovery may have left logs shorter than others say. On a full disk the
// periodic checkpoint tries again.
runtime::Task<void> LogManager::State::repair_checkpoints(State* self) {
  for (const auto& logs : self->shard_logs) {
    co_await runtime::submit_to(logs->shard(), [logs = logs.get()] { return logs->lower_checkpoints(); });
  }
  for (const auto& slot : self->slots) {
    if (slot->directory->offline()) continue;
    const auto written = co_await slot->directory->write_checkpoints({});
    if (!written) log::warn("storage", "checkpoints of {}: {}", slot->directory->path(), written.error().message);
  }
}

// Does nothing on shards other than 0.
void LogManager::State::report(Progress& progress, const LoadOptions& options, bool last) {
  if (!options.on_progress || !shards.at(0).executor().is_current()) return;
  const std::int64_t now = shards.at(0).clock().now().ms();
  if (!last && now - progress.reported_ms < kReportMs) return;
  progress.reported_ms = now;
  LoadProgress seen{.partitions_done = progress.partitions_done.load(),
                    .partitions_total = progress.partitions_total,
                    .bytes_recovered = progress.bytes_recovered.load(),
                    .bytes_to_recover = progress.bytes_to_recover,
                    .elapsed_ms = now - progress.began_ms};
  const double done = seen.share_done();
  seen.finished = last;
  if (last) {
    seen.left_ms = 0;
  } else if (done > 0) {
    seen.left_ms = static_cast<std::int64_t>(static_cast<double>(seen.elapsed_ms) * (1 - done) / done);
  }
  options.on_progress(seen);
}

// The logs of a shard in one directory. The shard loads them one by one from the front, the directory's thread some at
// a time from the back.
class LogManager::State::Loading {
 public:
  Loading(State& manager, ShardLogsImpl& logs, const LoadOptions& options, Progress& progress)
      : manager_(manager), logs_(logs), options_(options), progress_(progress) {}
  void add(std::unique_ptr<Found> found) { left_.push_back(std::move(found)); }

  [[nodiscard]] static runtime::Task<Result<>> load_here(Loading* self) {
    while (!self->left_.empty()) {
      const auto found = std::move(self->left_.front());
      self->left_.pop_front();
      if (auto setup = self->begin(*found)) {
        DOHLE_CO_TRY(self->end(*found, self->logs_.load(*found->slot, std::move(*setup))));
      }
      self->manager_.report(self->progress_, self->options_, false);
      co_await runtime::yield();
    }
    co_return Result<>{};
  }

  [[nodiscard]] static runtime::Task<Result<>> load_elsewhere(Loading* self) {
    while (self->left_.size() > kFew) {
      FoundList some;
      std::vector<LogSetup> setups;
      for (std::size_t most = std::max(kFew, self->left_.size() / kShare); most > 0; --most) {
        if (auto setup = self->begin(*self->left_.back())) {
          setups.push_back(std::move(*setup));
          some.push_back(std::move(self->left_.back()));
        }
        self->left_.pop_back();
      }
      if (some.empty()) continue;
      const auto opened = co_await self->logs_.load_waiting(*some.front()->slot, std::move(setups));
      for (std::size_t i = 0; i < some.size(); ++i) DOHLE_CO_TRY(self->end(*some[i], opened[i]));
    }
    co_return Result<>{};
  }

 private:
  static constexpr std::size_t kFew = 16;
  static constexpr std::size_t kShare = 3;  // less each time, so that both come to the end together

  // Nothing where the directory has failed meanwhile: its partitions' names are given back, for whoever asks for such a
  // log is to hear that there is none, and not to wait for it.
  std::optional<LogSetup> begin(Found& found) {
    if (found.slot->directory->offline()) {
      manager_.names.give_back(found.partition);
      return std::nullopt;
    }
    const std::string& topic = found.partition.topic;
    if (!config_ || config_->first != topic) {
      config_.emplace(topic, options_.config_for ? options_.config_for(topic) : LogConfig{});
    }
    return manager_.setup_for(found, config_->second, options_, &progress_);
  }

  // A log that has no room to be opened is made by who asks for it.
  Result<> end(const Found& found, const Result<>& opened) {
    progress_.partitions_done.fetch_add(1);
    if (opened) return {};
    manager_.names.give_back(found.partition);
    if (opened.error().code == Errc::kNoSpace) {
      logs_.open_later(*found.slot, found.partition, is_replicated(found.partition, options_));
      log::warn("storage", "{} will be opened when there is space: {}", found.path, opened.error().message);
      return {};
    }
    if (found.slot->directory->offline()) return {};
    left_.clear();
    return fail(opened.error().code, fmt::format("{}: {}", found.path, opened.error().message));
  }

  State& manager_;
  ShardLogsImpl& logs_;
  const LoadOptions& options_;
  Progress& progress_;
  std::deque<std::unique_ptr<Found>> left_;
  std::optional<std::pair<std::string, LogConfig>> config_;  // of the topic whose partitions are being opened
};

runtime::Task<Result<>> LogManager::State::load_on(State* self, ShardLogsImpl* logs, FoundList part,
                                                   const LoadOptions* options, Progress* progress) {
  if (self->settled_ms) logs->settled_clock().remember(*self->settled_ms);
  std::deque<Loading> directories;
  for (std::size_t i = 0; i < self->slots.size(); ++i) directories.emplace_back(*self, *logs, *options, *progress);
  for (auto& found : part) directories[found->directory].add(std::move(found));
  std::vector<runtime::Task<Result<>>> tasks;
  for (auto& directory : directories) {
    tasks.push_back(Loading::load_elsewhere(&directory));
    tasks.push_back(Loading::load_here(&directory));
  }
  for (const auto results = co_await runtime::start_all(std::move(tasks)); const auto& done : results) DOHLE_CO_TRY(done);
  co_return Result<>{};
}

// One sync for all that was recovered in a directory: each log's own would be several, and there may be very many.
runtime::Task<void> LogManager::State::sync_recovered(State* self) {
  for (const auto& slot : self->slots) {
    LogDirectory& directory = *slot->directory;
    if (!directory.had_clean_shutdown() && !directory.offline()) co_await directory.sync_everything();
  }
  std::vector<runtime::Task<runtime::Unit>> tasks;
  for (const auto& logs : self->shard_logs) {
    tasks.push_back(runtime::submit_to(logs->shard(), [logs = logs.get()] { return logs->note_recovery_synced(); }));
  }
  co_await runtime::start_all(std::move(tasks));
}

// For while only other shards have work left; a shard reports itself from inside a long recovery.
runtime::Task<Result<>> LogManager::State::report_until(State* self, const LoadOptions* options, Progress* progress,
                                                        runtime::StopSource* loaded) {
  while (co_await runtime::sleep_for(std::chrono::milliseconds(kReportMs), loaded)) {
    self->report(*progress, *options, false);
  }
  co_return Result<>{};
}

runtime::Task<Result<>> LogManager::State::load(State* self, LoadOptions options) {
  if (!self->scanned) DOHLE_CO_TRY(co_await scan(self));
  DOHLE_CO_TRY(self->settle_moves(*self->scanned));
  self->find_lost_replicas(*self->scanned, options);
  DOHLE_CO_ASSIGN(auto found, co_await identify(self, std::move(self->scanned->found)));
  self->scanned.reset();
  DOHLE_CO_ASSIGN(found, self->drop_strays(std::move(found), options));
  Progress progress;
  progress.began_ms = self->shards.at(0).clock().now().ms();
  progress.reported_ms = progress.began_ms;
  progress.partitions_total = found.size();
  std::vector<FoundList> parts(self->shards.size());
  for (auto& each : found) {
    progress.bytes_to_recover += each->bytes_to_recover;
    self->names.hold(each->partition);
    const std::size_t shard =
        self->config.shard_of ? self->config.shard_of({*each->topic_id, each->partition.partition}) : 0;
    parts.at(shard).push_back(std::move(each));
  }
  if (progress.bytes_to_recover > 0 && options.on_progress) {
    options.on_progress({.partitions_total = progress.partitions_total, .bytes_to_recover = progress.bytes_to_recover});
  }
  for (const auto& directory : self->directories) {
    DOHLE_CO_TRY(directory->begin_use());
    if (auto reserved = directory->disk().space().make_reserve(self->config.reserve_bytes); !reserved) {
      log::warn("storage", "no reserve in {}: {}", directory->path(), reserved.error().message);
    }
  }
  self->settled_ms = read_settled_clock(self->shards.at(0).files(), self->directories[self->metadata_index]->path());
  std::vector<runtime::Task<Result<>>> tasks;
  for (std::size_t shard = 0; shard < parts.size(); ++shard) {
    ShardLogsImpl* logs = self->shard_logs[shard].get();
    auto work = [self, logs, part = std::move(parts[shard]), options = &options, progress = &progress]() mutable {
      return load_on(self, logs, std::move(part), options, progress);
    };
    tasks.push_back(runtime::submit_to(logs->shard(), std::move(work)));
  }
  runtime::StopSource loaded;
  std::vector<runtime::Task<Result<>>> watch;
  watch.push_back(report_until(self, &options, &progress, &loaded));
  auto watching = runtime::start_all(std::move(watch));
  auto results = co_await runtime::start_all(std::move(tasks));
  loaded.stop();
  self->summaries.clear();
  static_cast<void>(co_await std::move(watching));
  // Before the checkpoints, which are the evidence, are lowered.
  for (const auto& slot : self->slots) {
    if (slot->has_lost_records.load()) co_await slot->directory->set_lost_records(true);
  }
  for (auto& result : results) DOHLE_CO_TRY(result);
  self->report(progress, options, true);
  self->checkpoints.clear();
  self->settle_strays(options);
  co_await sync_recovered(self);
  co_await repair_checkpoints(self);
  co_await begin_journals(self);
  self->loaded = true;
  static_cast<void>(co_await keep_clock(self));
  co_return Result<>{};
}

}  // namespace dohle::storage
