#include "doctor/trial_load.h"

#include <optional>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <fmt/format.h>
#include <raft/replica_key.h>
#include <storage/catch_up_file.h>
#include <storage/log_manager.h>

#include "doctor/file_overlay.h"
#include "doctor/offline_shards.h"

namespace dohle::app {
namespace {

storage::LoadOptions trial_options(const metadata::MetadataImage& image, std::int32_t node) {
  storage::LoadOptions options;
  options.config_for = [&image](const std::string& topic) {
    const auto& values = image.configs().of(metadata::ConfigResourceType::kTopic, topic);
    storage::LogConfig config;
    config.cleanup_compact =
        find_or(values, "cleanup.policy").contains("compact") || image.topics().find(topic) == nullptr;
    config.tiering.enabled = find_or(values, "remote.storage.enable").contains("true");
    return config;
  };
  // Every log counts as replicated, because the loader then follows every sign of a missing file.
  options.directory_of = [&image, node](const TopicPartition& name) {
    const auto* partition = image.topics().find(name.topic, name.partition);
    return std::optional(partition == nullptr ? metadata::kDirectoryUnassigned : partition->directory(node));
  };
  return options;
}

runtime::Task<Result<>> inspect_log(storage::Log* log, MissingData* missing) {
  if (log->has_lost_records()) {
    (*missing)[log->path()] = fmt::format("the records from offset {} on are missing", log->log_end().value());
  }
  if (!log->has_damage()) co_return Result<>{};
  runtime::StopSource stop;
  DOHLE_CO_ASSIGN(const auto ranges, co_await log->find_damage(stop));
  if (ranges.empty()) co_return Result<>{};
  (*missing)[log->path()] = fmt::format("records are missing between offsets {} and {}", ranges.front().first.value(),
                                        ranges.back().end.prev().value());
  co_return Result<>{};
}

// Opens it as a voter does. The loader leaves kCatchUpFile where the log has lost batches.
runtime::Task<void> inspect_metadata_log(runtime::FileSystem* files, storage::LogManager* logs,
                                         storage::LogDirectory* directory, MissingData* missing) {
  const std::string path = runtime::join_path(directory->path(), raft::kMetadataDirectory);
  const std::string catch_up_file = runtime::join_path(path, storage::kCatchUpFile);
  if (!files->exists(path)) co_return;
  static_cast<void>(files->remove_file(catch_up_file));
  const auto log = logs->on(0).open_unmanaged(*directory, {.path = path,
                                                           .partition = {raft::kMetadataTopic, 0},
                                                           .had_clean_shutdown = false,
                                                           .journal = directory->journal(),
                                                           .refuse_rot = true,
                                                           .directory_was_clean = directory->had_clean_shutdown()});
  if (!log || files->exists(catch_up_file)) (*missing)[path] = log ? "batches are missing" : log.error().message;
  if (log) co_await (*log)->quiesce();
}

runtime::Task<Result<MissingData>> inspect_logs(runtime::FileSystem* files, storage::LogManager* logs,
                                                storage::LoadOptions options) {
  MissingData missing;
  for (const auto& directory : logs->directories()) {
    co_await directory->set_lost_records(false);  // only what this load finds counts
    co_await inspect_metadata_log(files, logs, directory.get(), &missing);
  }
  const std::int64_t clean_stop_epoch = logs->previous_broker_epoch();
  DOHLE_CO_TRY(co_await logs->load(std::move(options)));
  for (storage::Log* log : logs->on(0).all()) DOHLE_CO_TRY(co_await inspect_log(log, &missing));
  for (const auto& directory : logs->directories()) {
    const bool has_lost_log = directory->incarnations().value_or(storage::Incarnations{}).has_lost_records ||
                              logs->previous_broker_epoch() != clean_stop_epoch;
    if (has_lost_log && missing.empty()) missing[directory->path()] = "a log that had records is missing or incomplete";
  }
  co_return missing;
}

runtime::Task<Result<MissingData>> open_and_inspect(runtime::Shards* shards, std::vector<std::string> paths,
                                                    storage::LoadOptions options) {
  DOHLE_CO_ASSIGN(const auto logs, storage::LogManager::open(*shards, {.log_dirs = std::move(paths),
                                                                       .open_segments_per_shard = 64,
                                                                       .journal_bytes = 0,
                                                                       .reserve_bytes = 0}));
  auto missing = co_await inspect_logs(&shards->at(0).files(), logs.get(), std::move(options));
  static_cast<void>(co_await logs->shutdown(-1));
  co_return missing;
}

}  // namespace

Result<MissingData> trial_load(runtime::FileSystem& files, const std::vector<std::string>& paths,
                               const metadata::MetadataImage& image, std::int32_t node) {
  const auto overlay = make_file_overlay(files, paths);
  OfflineShards shards(*overlay);
  log::set_level("storage", log::Level::kOff);  // it would announce repairs that do not happen
  auto missing = shards.run([&] { return open_and_inspect(&shards, paths, trial_options(image, node)); });
  log::reset_level("storage");
  return missing;
}

}  // namespace dohle::app
