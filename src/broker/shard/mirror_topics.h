// Mirror topics: copies that keep their source's offsets, and take records only from their mirror.
#pragma once

#include <string_view>

#include <metadata/image.h>
#include <protocol/mirror_produce.h>

namespace dohle::broker {

// The settings of the topic itself, in `image`.
[[nodiscard]] inline const metadata::ConfigMap& topic_configs_of(const metadata::MetadataImage& image,
                                                                 std::string_view topic) {
  // Every append calls this, so the key keeps its buffer.
  thread_local metadata::ConfigResource key{metadata::ConfigResourceType::kTopic, {}};
  key.name = topic;
  return image.configs().of(key);
}

// The topic's mirror.source, as a view of `configs`. Empty for an ordinary topic.
[[nodiscard]] inline std::string_view mirror_source_of(const metadata::ConfigMap& configs) {
  const auto found = configs.find(protocol::kMirrorSourceConfig);
  return found == configs.end() ? std::string_view() : found->second;
}

}  // namespace dohle::broker
