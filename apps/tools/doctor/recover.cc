#include "doctor/recover.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <broker/config/module_settings.h>
#include <broker/config/node_config.h>
#include <fmt/format.h>
#include <raft/replica_key.h>
#include <runtime/live/system.h>
#include <storage/log_manager.h>
#include <storage/stored_logs.h>

#include "cli/tool.h"
#include "doctor/offline_shards.h"
#include "storage/metadata_reading.h"
#include "storage/storage.h"

namespace dohle::app {
namespace {

OptionParser recover_parser() {
  return {
      "Recovers the directories of a node that did not stop cleanly: copies the records that are only in the commit "
      "journal into their segments, and lets Apache Kafka start on the directories. Run it as the node's user. Dohle "
      "itself does not need it. See docs/MIGRATING.md.",
      {{"config", Takes::kText, "file", "REQUIRED: The properties of the node."}}};
}

// The node's own metadata may be behind the cluster's. So no log becomes stray for its sake, and the log of an unknown
// topic counts as compacted and replicated, which keeps the most.
storage::LoadOptions recovery_options(const metadata::ImageRef& image, const broker::config::ServerConfig& config) {
  storage::LoadOptions options;
  options.config_for = [image, &config](const std::string& topic) {
    using metadata::ConfigResourceType;
    const broker::config::NodeConfig node(config);
    const auto& configs = image->configs();
    const auto values = node.topic_under(configs.of(ConfigResourceType::kBroker, ""),
                                         configs.of(ConfigResourceType::kBroker, std::to_string(config.node_id())),
                                         configs.of(ConfigResourceType::kTopic, topic));
    storage::LogConfig out = values ? broker::config::log_config(*values) : storage::LogConfig{};
    out.cleanup_compact |= !values || image->topics().find(topic) == nullptr;
    return out;
  };
  options.topic_id_of = [image](const std::string& name) {
    const auto* topic = image->topics().find(name);
    return topic == nullptr ? std::nullopt : std::optional(topic->id);
  };
  options.has_topic = [image](const TopicId& id) { return image->topics().find(id) != nullptr; };
  options.directory_of = [image, node = config.node_id()](const TopicPartition& name) -> std::optional<Uuid> {
    const auto* partition = image->topics().find(name.topic, name.partition);
    if (partition == nullptr) return metadata::kDirectoryUnassigned;
    return partition->replicas.size() < 2 ? std::nullopt : std::optional(partition->directory(node));
  };
  return options;
}

runtime::Task<Result<metadata::ImageRef>> recover_metadata(runtime::FileSystem* files, storage::LogManager* logs,
                                                           bool is_voter) {
  storage::LogDirectory& directory = logs->metadata_directory();
  const std::string path = runtime::join_path(directory.path(), raft::kMetadataDirectory);
  if (!files->exists(path)) co_return metadata::MetadataImage::empty();
  storage::LogSetup setup{.path = path,
                          .partition = {raft::kMetadataTopic, 0},
                          .topic_id = TopicId{kMetadataTopicUuid},
                          .had_clean_shutdown = false,
                          .journal = directory.journal(),
                          .refuse_rot = is_voter,
                          .directory_was_clean = directory.had_clean_shutdown()};
  DOHLE_CO_ASSIGN(const auto log, logs->on(0).open_unmanaged(directory, std::move(setup)));
  DOHLE_CO_TRY(co_await log->close());
  DOHLE_CO_ASSIGN(const auto stored, storage::look_into(*files, directory.path()));
  const auto found = std::ranges::find(stored.logs, path, &storage::StoredLog::path);
  if (found == stored.logs.end()) co_return metadata::MetadataImage::empty();
  co_return read_metadata_log(*files, *found, false);
}

// It leaves no clean shutdown marker: the controller must still learn that this node has crashed.
runtime::Task<Result<>> recover_directories(runtime::Shards* shards, const broker::config::ServerConfig* config) {
  storage::LogManagerConfig manager = broker::config::log_manager_config(*config);
  manager.open_segments_per_shard = 64;
  manager.journal_bytes = 0;
  DOHLE_CO_ASSIGN(const auto logs, storage::LogManager::open(*shards, std::move(manager)));
  const auto image = co_await recover_metadata(&shards->at(0).files(), logs.get(), config->is_controller());
  Result<> loaded = image ? Result<>{} : fail(image.error());
  if (loaded) loaded = co_await logs->load(recovery_options(*image, *config));
  const Result<> stopped = co_await logs->shutdown(std::nullopt);
  co_return loaded ? stopped : loaded;
}

Checked<int> recover(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"config"}));
  DOHLE_ASSIGN(const auto config, load_server_config(options.text("config", "")));
  DOHLE_ASSIGN(const bool was_needed, recover_node(*runtime::make_system_files(), config));
  fmt::print("Node {} {}. Apache Kafka can start on its directories.\n", config.node_id(),
             was_needed ? "is recovered" : "needs no recovery");
  return 0;
}

}  // namespace

Result<bool> recover_node(runtime::FileSystem& files, const broker::config::ServerConfig& config) {
  std::set<std::string> paths{config.metadata_log_dir()};
  for (const std::string& path : config.log_dirs()) {
    if (config.is_broker() || files.exists(path)) paths.insert(path);
  }
  bool is_needed = false;
  for (const std::string& path : paths) {
    DOHLE_ASSIGN(const auto directory, storage::look_into(files, path));
    if (!directory.meta || directory.meta->node_id != config.node_id()) {
      return fail(Errc::kInvalidConfig, fmt::format("{} is not a directory of node {}.", path, config.node_id()));
    }
    // Release 1.3 and earlier left no guard.
    is_needed |= directory.keeps_kafka_out || (directory.has_files_of_dohle && !directory.was_stopped_cleanly);
  }
  if (!is_needed) return false;
  OfflineShards shards(files);
  shards.set_wall_ms(runtime::make_system_clock()->wall_ms());
  DOHLE_TRY(shards.run([&] { return recover_directories(&shards, &config); }));
  for (const std::string& path : paths) {
    DOHLE_ASSIGN(const auto directory, storage::look_into(files, path));
    if (!directory.keeps_kafka_out) continue;
    return fail(Errc::kStorage, fmt::format("{} is not recovered: its disk has failed or is full.", path));
  }
  return true;
}

int run_recover(const Arguments& arguments) { return run_dohle_tool(recover_parser(), arguments, recover); }

}  // namespace dohle::app
