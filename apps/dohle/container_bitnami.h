// The variables and defaults of Bitnami's Kafka image.
#pragma once

#include <string>
#include <vector>

#include "dohle/container_draft.h"
#include "dohle/container_settings.h"

namespace dohle::app {

// Whether the environment has a variable that only this image reads.
[[nodiscard]] bool is_bitnami(const PropertyMap& environment);

// Applies KAFKA_CFG_*, the image's defaults, its users and its certificates. Unlike that image, it has no default
// passwords: kInvalidConfig if a SASL listener has no users.
[[nodiscard]] Result<> apply_bitnami(const ContainerInput& input, DraftSettings& settings);

// The options of kafka-storage.sh that create the SCRAM users for a node with `settings`.
[[nodiscard]] Result<std::vector<std::string>> bitnami_scram_options(const PropertyMap& environment,
                                                                     const PropertyMap& settings);

}  // namespace dohle::app
