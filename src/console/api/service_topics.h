// The topics in which brokers, Connect, MirrorMaker and the Schema Registry keep their state or their audit log. A user
// who may change one can edit connectors, offsets or schemas, or hide a change, so that takes an administrator.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/bytes.h>

#include "monitor/monitor.h"

namespace dohle::console {

[[nodiscard]] bool has_service_topic_name(std::string_view topic, const ClusterConfig& cluster = {});
[[nodiscard]] bool is_service_record(const std::optional<Bytes>& key, const std::optional<Bytes>& value);

enum class TopicOwner : std::uint8_t { kApplication, kService, kUnknown };

// By its name, or by the first records of its partitions: most of these topics can have any name. Those with state are
// compacted, so a compacted topic without a readable record is kUnknown, unless it is empty in a cluster without
// Connect. A topic that does not exist is kApplication.
[[nodiscard]] runtime::Task<TopicOwner> find_topic_owner(Monitor& monitor, std::string topic);

}  // namespace dohle::console
