// DynamicConfig: follows the dynamic broker configuration in the metadata of one shard.
#pragma once

#include <functional>

#include <broker/config/node_config.h>
#include <metadata/publisher.h>

namespace dohle::broker {

class DynamicConfig final : public metadata::MetadataListener {
 public:
  // Receives the effective settings: this broker's dynamic ones, then the cluster's defaults, then the file. Invalid
  // dynamic values are left out. The reference is valid during the call only.
  using Apply = std::function<void(const config::ServerConfig&)>;

  // On the shard of `metadata`. Calls `apply` at once, and after each change. The references must outlive close().
  DynamicConfig(const config::NodeConfig& node, metadata::ShardMetadata& metadata, Apply apply);
  void close();

  void on_metadata_update(const metadata::MetadataUpdate& update) override;

 private:
  const config::NodeConfig& node_;
  metadata::ShardMetadata& metadata_;
  Apply apply_;
};

}  // namespace dohle::broker
