// Builders for the admin requests that several clients send. They copy all strings.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <protocol/messages/describe_configs_request.h>
#include <protocol/messages/elect_leaders_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>

namespace dohle::protocol {

enum class ConfigScope : std::int8_t { kNone = 0, kTopic = 2, kBroker = 4, kLogger = 8, kMetrics = 16, kGroup = 32 };
enum class ConfigEditType : std::int8_t { kSet, kDelete, kAppend, kSubtract };

// Without `keys` it asks for all settings of the resource.
inline void add_resource(DescribeConfigsRequest& request, ConfigScope type, std::string_view name,
                         std::vector<Text> keys = {}) {
  auto& resource = request.resources.emplace_back();
  resource.resource_type = std::to_underlying(type);
  resource.resource_name = name;
  resource.configuration_keys = keys.empty() ? std::nullopt : std::optional(std::move(keys));
}

struct ConfigUpdate {
  std::string_view key;
  std::optional<Text> value = {};
  ConfigEditType operation = value ? ConfigEditType::kSet : ConfigEditType::kDelete;
};

// Consecutive calls for one resource extend the same entry.
inline void add_updates(IncrementalAlterConfigsRequest& request, ConfigScope type, std::string_view name,
                        const std::vector<ConfigUpdate>& updates) {
  auto& resources = request.resources;
  const std::int8_t code = std::to_underlying(type);
  if (resources.empty() || resources.back().resource_type != code || resources.back().resource_name != name) {
    resources.push_back({.resource_type = code, .resource_name = name});
  }
  for (const auto& [key, value, operation] : updates) {
    resources.back().configs.push_back(
        {.name = key, .config_operation = std::to_underlying(operation), .value = value});
  }
}

// For the preferred leaders. The partitions of a topic must be adjacent.
[[nodiscard]] ElectLeadersRequest election_request(const auto& partitions, std::int64_t timeout_ms) {
  ElectLeadersRequest request;
  request.timeout_ms = static_cast<std::int32_t>(timeout_ms);
  auto& topics = request.topic_partitions.emplace();
  for (const TopicPartition& partition : partitions) {
    if (topics.empty() || topics.back().topic.get() != partition.topic) topics.emplace_back().topic = partition.topic;
    topics.back().partitions.push_back(partition.partition);
  }
  return request;
}

}  // namespace dohle::protocol
