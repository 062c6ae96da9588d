// The records, and parts of records, that both the controller and the snapshot writer build. They own their text.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <metadata/image.h>
#include <protocol/metadata_records.h>

namespace dohle::metadata {

// Without a value, the record removes the setting.
[[nodiscard]] inline protocol::ConfigRecord config_record(const ConfigResource& resource, std::string_view name,
                                                          std::optional<std::string_view> value) {
  return {.resource_type = static_cast<std::int8_t>(resource.type),
          .resource_name = resource.name,
          .name = name,
          .value = value};
}

// Without a value, the record removes the quota.
[[nodiscard]] inline protocol::ClientQuotaRecord quota_record(const QuotaEntity& entity, std::string_view key,
                                                              std::optional<double> value) {
  protocol::ClientQuotaRecord record{.key = key, .value = value.value_or(0), .remove = !value};
  for (const auto& [type, name] : entity) record.entity.push_back({.entity_type = type, .entity_name = name});
  return record;
}

[[nodiscard]] inline protocol::FeatureLevelRecord feature_level_record(std::string_view name, std::int16_t level) {
  return {.name = name, .feature_level = level};
}

// Advances the next producer id without assigning a block to a broker.
[[nodiscard]] inline protocol::ProducerIdsRecord next_producer_id_record(std::int64_t next) {
  return {.broker_id = -1, .broker_epoch = -1, .next_producer_id = next};
}

// From and to the listeners of a registration request or record.
template <typename Listener>
[[nodiscard]] std::vector<EndpointImage> endpoints_of(const std::vector<Listener>& listeners) {
  std::vector<EndpointImage> out;
  out.reserve(listeners.size());
  for (const Listener& e : listeners) out.push_back({e.name.str(), e.host.str(), e.port, e.security_protocol});
  return out;
}

template <typename Listener>
void add_listeners(std::vector<Listener>& to, const std::vector<EndpointImage>& endpoints) {
  for (const EndpointImage& e : endpoints) {
    to.push_back({.name = e.listener, .host = e.host, .port = e.port, .security_protocol = e.security_protocol});
  }
}

// Adds to the features of a registration request or record.
template <typename SupportedFeature>
void add_feature(std::vector<SupportedFeature>& to, std::string_view name, VersionRange range) {
  to.push_back({.name = name, .min_supported_version = range.min, .max_supported_version = range.max});
}

}  // namespace dohle::metadata
