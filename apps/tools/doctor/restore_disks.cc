#include "doctor/restore_disks.h"

#include <set>
#include <string>

#include <fmt/format.h>
#include <metadata/restore.h>
#include <raft/replica_key.h>
#include <raft/restore.h>
#include <runtime/live/system.h>
#include <storage/log_directory.h>

#include "cli/tool.h"
#include "doctor/offline_shards.h"
#include "storage/storage.h"

namespace dohle::app {
namespace {

OptionParser restore_disks_parser() {
  return {
      "Checks that a stopped node's directories are complete, and declares that the cluster was restored from copies. "
      "Run it on every node, restored or not, before any of them starts. The cluster then continues with new epochs "
      "and producer ids, and each partition from its most complete replica. See docs/RUNBOOKS.md.",
      {{"config", Takes::kText, "file", "REQUIRED: The properties of the node."},
       {"accept-damage", Takes::kNothing, "",
        "Continue although records are missing or damaged. Other replicas supply those that they have."}}};
}

// The broker then reports the directory as it would a replaced disk, also to a controller that knows of no restore.
runtime::Task<Result<>> mark_lost_records(runtime::Shards* shards, std::string path) {
  {
    DOHLE_CO_ASSIGN(const auto directory, storage::LogDirectory::open(path, *shards, 0));
    co_await directory->set_lost_records(true);  // only logs a failure
  }
  DOHLE_CO_ASSIGN(const auto directory, storage::LogDirectory::open(path, *shards, 0));
  if (directory->incarnations().value_or(storage::Incarnations{}).has_lost_records) co_return Result<>{};
  co_return fail(Errc::kIo, fmt::format("Cannot write to {}.", path));
}

Checked<int> restore_disks(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"config"}));
  DOHLE_ASSIGN(const auto config, load_server_config(options.text("config", "")));
  const auto files = runtime::make_system_files();
  DOHLE_ASSIGN(const auto copy, check_copy(*files, config));
  fmt::print("{}", diagnosis_text(copy));
  if (!copy.can_be_taken_over()) return complain("The node cannot start on this copy. Nothing was changed.");
  if (!copy.is_sound() && !options.has("accept-damage")) {
    return complain("The copy is incomplete. Nothing was changed. Copy it again, or add --accept-damage.");
  }
  DOHLE_TRY(declare_restore(*files, config, copy, runtime::make_system_clock()->wall_ms()));
  fmt::print("Node {} is prepared. Start the nodes when all of them are.\n", config.node_id());
  return 0;
}

}  // namespace

Result<Diagnosis> check_copy(runtime::FileSystem& files, const broker::config::ServerConfig& config) {
  std::set<std::string> paths(config.log_dirs().begin(), config.log_dirs().end());
  if (!config.is_broker()) paths.clear();
  paths.insert(config.metadata_log_dir());
  DOHLE_ASSIGN(Diagnosis copy, diagnose_stopped_node(files, paths, config.is_controller()));
  // The metadata log, which would show that a directory is missing, may have been in that directory.
  for (const storage::StoredDirectory& directory : copy.directories) {
    if (!directory.meta) copy.obstacles.push_back(directory.path + " holds no copy: restore it, or format it");
  }
  if (copy.node_id.value_or(config.node_id()) == config.node_id()) return copy;
  return fail(Errc::kInvalidConfig, fmt::format("This is a copy of node {}, but node.id is {}.",
                                                copy.node_id.value_or(-1), config.node_id()));
}

Result<> declare_restore(runtime::FileSystem& files, const broker::config::ServerConfig& config, const Diagnosis& copy,
                         std::int64_t wall_ms) {
  constexpr std::int64_t kMaxClockSkewMs = 60'000;
  const auto& image = copy.image ? copy.image : metadata::MetadataImage::empty();
  if (wall_ms + kMaxClockSkewMs < image->provenance().last_append_ms) {
    return fail(Errc::kInvalidTimestamp,
                "The copy is from the future. Set the clock: new ids and epochs derive from it.");
  }
  OfflineShards shards(files);
  for (const std::string& path : config.log_dirs()) {
    if (config.is_broker()) DOHLE_TRY(shards.run([&] { return mark_lost_records(&shards, path); }));
  }
  const std::string metadata_log = runtime::join_path(config.metadata_log_dir(), raft::kMetadataDirectory);
  if (config.is_controller()) {
    return raft::declare_restore(files, metadata_log, LeaderEpoch(metadata::epoch_floor(wall_ms)),
                                 metadata::restore_marker(*image));
  }
  // A broker's metadata log may be newer than the controllers'. It fetches theirs.
  if (files.exists(metadata_log)) DOHLE_TRY(files.remove_all(metadata_log));
  return files.sync_directory(config.metadata_log_dir());
}

int run_restore_disks(const Arguments& arguments) {
  return run_dohle_tool(restore_disks_parser(), arguments, restore_disks);
}

}  // namespace dohle::app
