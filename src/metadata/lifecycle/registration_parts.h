// What a broker and a controller both say of themselves when they register.
#pragma once

#include <image/record_builders.h>
#include <metadata/features.h>

namespace dohle::metadata {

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
