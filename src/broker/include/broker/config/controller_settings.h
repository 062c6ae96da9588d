// What the controller must know about settings: broker/config behind metadata's interface.
#pragma once

#include <memory>

#include <broker/config/server_config.h>
#include <metadata/config_validator.h>

namespace dohle::broker::config {

// A pure function of the static configuration; belongs to the controller's shard.
[[nodiscard]] std::unique_ptr<metadata::ConfigValidator> make_config_validator(ServerConfig server);

// The outcome of a check in alter.h, with Kafka's error code.
[[nodiscard]] metadata::ApiError to_api_error(const Result<>& result);

}  // namespace dohle::broker::config
