#include "node/dynamic_config.h"

#include <string>
#include <utility>

namespace dohle::broker {

DynamicConfig::DynamicConfig(const config::NodeConfig& node, metadata::ShardMetadata& metadata, Apply apply)
    : node_(node), metadata_(metadata), apply_(std::move(apply)) {
  apply_(node_.from_file());
  metadata_.add_listener(this);
}

void DynamicConfig::close() { metadata_.remove_listener(this); }

void DynamicConfig::on_metadata_update(const metadata::MetadataUpdate& update) {
  constexpr auto kType = metadata::ConfigResourceType::kBroker;
  const auto& changed = update.changes->configs;
  if (changed.empty()) return;
  const std::string id = std::to_string(node_.from_file().node_id());
  if (!changed.contains({kType, ""}) && !changed.contains({kType, id})) return;
  const auto& configs = update.image->configs();
  apply_(node_.with_dynamic(configs.of(kType, ""), configs.of(kType, id)).current());
}

}  // namespace dohle::broker
