// What the handlers of configurations (32, 33, 44, 74) share.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <base/log.h>
#include <broker/config/node_config.h>
#include <metadata/error_responses.h>
#include <metadata/image.h>
#include <protocol/error_code.h>
#include <runtime/task.h>
#include <security/authorizer.h>

#include "handlers/request_context.h"

namespace dohle::protocol {
struct DescribeConfigsRequest;
struct DescribeConfigsResponse;
}  // namespace dohle::protocol

namespace dohle::broker {

using metadata::ApiError;
class EncodedDescriptions;

// The node whose settings are asked for, a broker or a controller.
struct ConfigSource {
  metadata::ImageRef image;
  const config::NodeConfig& started_with;
  std::int32_t node_id = -1;
};
[[nodiscard]] ConfigSource config_source(RequestContext& ctx);

// The node's settings with what the metadata of this moment lays over them.
[[nodiscard]] config::NodeConfig current_config(const ConfigSource& source);
// Why `name` is not this node's number.
[[nodiscard]] std::optional<ApiError> not_this_broker(const ConfigSource& source, std::string_view name);
// DescribeConfigs (32), on any listener.
[[nodiscard]] protocol::DescribeConfigsResponse describe_configs(const protocol::DescribeConfigsRequest& request,
                                                                 const ConfigSource& source,
                                                                 const security::Access& access);
// The same on a broker's listener. Unlike the handlers in handlers.h, it encodes its response.
[[nodiscard]] runtime::Task<std::optional<EncodedDescriptions>> handle_describe_configs(
    RequestContext& ctx, const protocol::DescribeConfigsRequest& request, const security::Access& access);
// Log levels by Kafka's names; FATAL stands for nothing at all.
[[nodiscard]] std::string_view level_name(log::Level level);
[[nodiscard]] std::optional<log::Level> level_named(std::string_view name);

}  // namespace dohle::broker
