// DescribeConfigs (32): what settings are, and where each comes from.
#include <algorithm>

#include <fmt/format.h>

#include <base/log.h>
#include <base/topic_name.h>
#include <broker/config/describe.h>
#include <broker/config/stored_settings.h>
#include <metadata/security_requests.h>
#include <protocol/messages/describe_configs_request.h>
#include <runtime/turn.h>

#include "handlers/config_resources.h"
#include "handlers/encoded_descriptions.h"
#include "handlers/handlers.h"

namespace dohle::broker {
namespace {

using config::DescribedConfig;
using metadata::ConfigResourceType;
using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using protocol::ErrorCode;
using Resource = DescribeConfigsRequest::DescribeConfigsResource;
using ResourceResult = DescribeConfigsResponse::DescribeConfigsResult;
using Described = std::expected<std::vector<DescribedConfig>, ApiError>;

Described from(Result<std::vector<DescribedConfig>> configs) {
  if (configs) return std::move(*configs);
  return std::unexpected(ApiError{ErrorCode::kInvalidConfig, configs.error().message});
}

Described describe_topic(const ConfigSource& source, const config::NodeConfig& node, std::string_view name) {
  if (auto valid = validate_topic_name(name); !valid) {
    return std::unexpected(ApiError{ErrorCode::kInvalidTopicException, valid.error().message});
  }
  const auto& image = *source.image;
  if (image.topics().find(name) == nullptr) {
    return std::unexpected(ApiError::without_message(ErrorCode::kUnknownTopicOrPartition));
  }
  Described described = from(config::describe_topic(node, image.configs().of(ConfigResourceType::kTopic, name)));
  if (const auto bytes = config::legacy_segment_bytes(image, source.node_id, name); bytes && described) {
    DescribedConfig& size = *std::ranges::find(*described, "segment.bytes", &DescribedConfig::name);
    size.value = std::to_string(*bytes);
    if (size.source == config::Source::kTopic) size.synonyms.front().value = size.value;
  }
  return described;
}

Described describe_broker(const ConfigSource& source, const config::NodeConfig& node, std::string_view name) {
  if (name.empty()) return config::describe_cluster_default(node);
  if (auto error = not_this_broker(source, name)) return std::unexpected(std::move(*error));
  return config::describe_broker(node);
}

Described describe_loggers(const ConfigSource& source, std::string_view name) {
  if (auto error = not_this_broker(source, name)) return std::unexpected(std::move(*error));
  std::vector<DescribedConfig> out;
  for (const auto& [module, level] : log::levels()) {
    DescribedConfig& logger = out.emplace_back();
    logger.name = module;
    logger.value = std::string(level_name(level));
    logger.source = config::Source::kDynamicBrokerLogger;
  }
  return out;
}

Described describe(const ConfigSource& source, const config::NodeConfig& node, const Access& access,
                   const Resource& resource) {
  const std::string_view name = resource.resource_name;
  const auto type = static_cast<ConfigResourceType>(resource.resource_type);
  if (const auto error = metadata::authorize_config(access, AclOperation::kDescribeConfigs, type, name);
      error != ErrorCode::kNone) {
    return std::unexpected(ApiError(error));
  }
  const auto& configs = source.image->configs();
  const auto unnamed = [](std::string_view what) {
    return std::unexpected(ApiError{ErrorCode::kInvalidRequest, fmt::format("a {} must be named", what)});
  };
  switch (type) {
    case ConfigResourceType::kTopic:
      return describe_topic(source, node, name);
    case ConfigResourceType::kBroker:
      return describe_broker(source, node, name);
    case ConfigResourceType::kBrokerLogger:
      if (name.empty()) return unnamed("broker");
      return describe_loggers(source, name);
    case ConfigResourceType::kClientMetrics:
      if (name.empty()) return unnamed("subscription");
      return from(config::describe_client_metrics(configs.of(ConfigResourceType::kClientMetrics, name)));
    case ConfigResourceType::kGroup:
      if (name.empty()) return unnamed("group");
      return from(config::describe_group(node, configs.of(ConfigResourceType::kGroup, name)));
    default:
      return std::unexpected(
          ApiError{ErrorCode::kInvalidRequest, fmt::format("resource type {} is not known", resource.resource_type)});
  }
}

DescribeConfigsResponse::DescribeConfigsResourceResult to_row(const DescribedConfig& config,
                                                              const DescribeConfigsRequest& request) {
  DescribeConfigsResponse::DescribeConfigsResourceResult row;
  row.name = Text(config.name);
  row.value = config.value;
  row.read_only = config.read_only;
  row.config_source = static_cast<std::int8_t>(config.source);
  row.is_sensitive = config.sensitive;
  row.config_type = static_cast<std::int8_t>(config.type);
  row.documentation.reset();
  if (request.include_documentation && config.documentation) row.documentation = Text(*config.documentation);
  if (!request.include_synonyms) return row;
  for (const auto& synonym : config.synonyms) {
    auto& out = row.synonyms.emplace_back();
    out.name = Text(synonym.name);
    out.value = synonym.value;
    out.source = static_cast<std::int8_t>(synonym.source);
  }
  return row;
}

bool wanted(const Resource& resource, std::string_view name) {
  if (!resource.configuration_keys || resource.configuration_keys->empty()) return true;
  return std::ranges::any_of(*resource.configuration_keys, [&](const Text& key) { return key == name; });
}

// `node` is current_config(source), which costs several times as much as a topic's description.
ResourceResult describe_resource(const DescribeConfigsRequest& request, const Resource& resource,
                                 const ConfigSource& source, const config::NodeConfig& node, const Access& access) {
  ResourceResult result;
  result.resource_type = resource.resource_type;
  result.resource_name = resource.resource_name;
  const Described described = describe(source, node, access, resource);
  if (!described) {
    result.error_code = number(described.error().code);
    if (described.error().message) result.error_message = Text(*described.error().message);
    return result;
  }
  for (const auto& config : *described) {
    if (wanted(resource, config.name)) result.configs.push_back(to_row(config, request));
  }
  return result;
}

}  // namespace

DescribeConfigsResponse describe_configs(const DescribeConfigsRequest& request, const ConfigSource& source,
                                         const Access& access) {
  const config::NodeConfig node = current_config(source);
  DescribeConfigsResponse out;
  for (const auto& resource : request.resources) {
    out.results.push_back(describe_resource(request, resource, source, node, access));
  }
  return out;
}

// Consoles and exporters describe all topics at once, and this shard's followers must keep fetching meanwhile.
Answer<EncodedDescriptions> handle_describe_configs(RequestContext& ctx, const DescribeConfigsRequest& request,
                                                    const Access& access) {
  const std::uint64_t topic_bytes = request.include_documentation ? 20'000 : 5'000;
  if (!co_await ctx.request.reserve_response(request.resources.size() * topic_bytes)) co_return std::nullopt;
  const ConfigSource source = config_source(ctx);
  const config::NodeConfig node = current_config(source);
  EncodedDescriptions out;
  for (const auto& resource : request.resources) {
    out.add(describe_resource(request, resource, source, node, access), ctx.version());
    if (ctx.request.has_reserved_response()) co_await runtime::maybe_yield();
  }
  co_return out;
}

}  // namespace dohle::broker
