// What a broker and a controller both say of themselves when they register.
#pragma once

#include <string_view>

#include <image/record_builders.h>
#include <metadata/features.h>

namespace dohle::metadata {

// A broker reports the min.insync.replicas of its file as the highest version that it supports of this feature, which is
// never enabled, or 0 if the file has none. Releases up to 1.3 report the default instead of 0. Controllers of Apache
// Kafka store it with the registration too, so it survives every failover.
inline constexpr std::string_view kFileMinIsrFeature = "dohle.min.insync.replicas";
// The same for default.replication.factor.
inline constexpr std::string_view kFileReplicationFactorFeature = "dohle.default.replication.factor";

// Every feature with the versions that this program knows.
template <typename Request>
void add_features(Request& request) {
  const auto add = [&request](std::string_view name) {
    const auto range = supported_range(name);
    add_feature(request.features, name, {range->min, range->max});
  };
  add(kMetadataVersionFeature);
  for (const Feature& feature : features()) add(feature.name);
}

}  // namespace dohle::metadata
