#include "remote/tiered_storage.h"

#include <chrono>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/log.h>
#include <fmt/format.h>
#include <runtime/live/background_thread.h>

namespace dohle::broker {
namespace {

Result<> load_key_pairs(runtime::FileSystem& files, TieredStorage& tiered) {
  for (const auto& [name, paths] : tiered.config.key_pairs) {
    DOHLE_ASSIGN(const std::string public_key, runtime::read_file(files, paths.public_key));
    DOHLE_ASSIGN(const std::string private_key, runtime::read_file(files, paths.private_key));
    DOHLE_TRY(tiered.keys.add(name, public_key, private_key));
  }
  return {};
}

std::unique_ptr<runtime::IoThread> make_tiering_thread(runtime::Shards& shards, std::string name) {
  auto thread = shards.make_io_thread(std::move(name));
  runtime::run_in_background(*thread);
  return thread;
}

Result<> open_configured_store(runtime::Shards& shards, std::size_t index, const config::RemoteStorageConfig& config,
                               TieredStorage::ShardResources& resources) {
  runtime::Shard& shard = shards.at(index);
  if (const auto* const directory = std::get_if<objects::DirectoryOptions>(&config.store)) {
    resources.directory = make_tiering_thread(shards, "tier-store");
    resources.store =
        objects::make_directory_store(*directory, shard.files(), *resources.directory, shards.at(0).random());
    return {};
  }
  std::vector<std::unique_ptr<runtime::IoThread>> threads(kMaxUploads + kMaxDownloads + kMaxDeletions);
  for (auto& thread : threads) thread = make_tiering_thread(shards, "tier-store");
  if (const auto* const gcs = std::get_if<objects::GcsOptions>(&config.store)) {
    DOHLE_ASSIGN(resources.store, objects::make_gcs_store(*gcs, std::move(threads), shard.files(), shard.clock()));
  } else if (const auto* const azure = std::get_if<objects::AzureOptions>(&config.store)) {
    DOHLE_ASSIGN(resources.store, objects::make_azure_store(*azure, std::move(threads), shard.files(), shard.clock()));
  } else {
    DOHLE_ASSIGN(resources.store, objects::make_s3_store(std::get<objects::S3Options>(config.store), std::move(threads),
                                                         shard.files(), shard.clock()));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<TieredStorage>> TieredStorage::open(runtime::Shards& shards, const config::ServerConfig& server,
                                                           Memory memory, const StoreFactory& make_store) {
  DOHLE_ASSIGN(auto config, config::remote_storage_config(server));
  if (!config) return nullptr;
  auto tiered = std::make_unique<TieredStorage>();
  tiered->config = std::move(*config);
  DOHLE_TRY(load_key_pairs(shards.at(0).files(), *tiered));
  const config::Values& values = server.values();
  tiered->cache_bytes = memory.cache_bytes;
  tiered->buffers.emplace(shards, memory.buffer_bytes);
  tiered->copy_quota.set_window(
      std::chrono::seconds(values.get_int("remote.log.manager.copy.quota.window.size.seconds")));
  tiered->fetch_quota.set_window(
      std::chrono::seconds(values.get_int("remote.log.manager.fetch.quota.window.size.seconds")));
  for (std::size_t index = 0; index < shards.size(); ++index) {
    ShardResources& resources = tiered->shards.emplace_back();
    resources.encoder = make_tiering_thread(shards, "tier-encode");
    resources.decoder = make_tiering_thread(shards, "tier-decode");
    if (make_store) {
      resources.store = make_store(shards.at(index));
    } else {
      DOHLE_TRY(open_configured_store(shards, index, tiered->config, resources));
    }
  }
  log::info("tiering", "Tiered storage uses {}/{}", tiered->shards.front().store->location(), tiered->config.prefix);
  return tiered;
}

Result<> check_no_tiered_replica(const metadata::MetadataImage& image, std::int32_t broker) {
  for (const auto& [name, topic] : image.topics().by_name()) {
    const auto& configs = image.configs().of(metadata::ConfigResourceType::kTopic, name);
    const auto setting = configs.find("remote.storage.enable");
    if (setting == configs.end() || ascii_lower(config::trim(setting->second)) != "true") continue;
    for (const auto& [index, partition] : topic->partitions) {
      if (!partition->is_replica(broker)) continue;
      return fail(Errc::kInvalidConfig,
                  fmt::format("topic {} has remote.storage.enable=true, but this broker has no tiered storage: set "
                              "remote.log.storage.url, or the plug-in's settings, as on the other brokers",
                              name));
    }
  }
  return {};
}

}  // namespace dohle::broker
