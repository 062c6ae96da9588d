// TieredStorage: what the shards of a broker share for tiered storage. Any shard may use it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <metadata/image.h>
#include <objects/object_store.h>
#include <replication/replication_quota.h>
#include <runtime/buffer_gauge.h>
#include <runtime/shard.h>
#include <tiering/encryption.h>
#include <tiering/store_lease.h>

#include "config/remote_settings.h"

namespace dohle::broker {

// Transfers that one shard runs at a time.
inline constexpr std::size_t kMaxUploads = 2;
inline constexpr std::size_t kMaxDownloads = 6;
inline constexpr std::size_t kMaxDeletions = 2;

class RemoteContext;

struct TieredStorage {
  using StoreFactory = std::function<std::unique_ptr<objects::ObjectStore>(runtime::Shard&)>;

  // Both are for all shards together.
  struct Memory {
    std::uint64_t cache_bytes = 0;
    std::uint64_t buffer_bytes = 0;  // the limit for all buffers of the node, or 0
  };

  // Null if the node has no tiered storage. Reads the key files, and blocks; the store is not contacted.
  // `make_store` may be empty, and otherwise replaces the configured store.
  [[nodiscard]] static Result<std::unique_ptr<TieredStorage>> open(runtime::Shards& shards,
                                                                   const config::ServerConfig& server, Memory memory,
                                                                   const StoreFactory& make_store);

  struct ShardResources {
    std::unique_ptr<runtime::IoThread> encoder;  // reads and encodes segments; writes snapshots of their metadata
    std::unique_ptr<runtime::IoThread> decoder;
    std::unique_ptr<runtime::IoThread> directory;  // for a store in a directory
    std::unique_ptr<objects::ObjectStore> store;
    RemoteContext* context = nullptr;  // set before any shard starts; used only on its own shard
  };

  config::RemoteStorageConfig config;
  tiering::KeyRing keys;
  std::uint64_t cache_bytes = 0;                // of the node
  std::atomic<std::size_t> reading_shards = 0;  // those that divide the cache and the pending reads among them
  std::atomic<std::size_t> pending_reads = 0;
  std::atomic<tiering::LeaseState> lease_state = tiering::LeaseState::kWaiting;  // set by shard 0
  std::optional<runtime::BufferGauge> buffers;                                   // set by open()
  replication::ReplicationQuota copy_quota;
  replication::ReplicationQuota fetch_quota;
  std::vector<ShardResources> shards;
};

// For a broker without tiered storage, which could not serve such a replica's remote records.
[[nodiscard]] Result<> check_no_tiered_replica(const metadata::MetadataImage& image, std::int32_t broker);

}  // namespace dohle::broker
