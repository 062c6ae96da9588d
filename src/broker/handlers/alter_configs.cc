// AlterConfigs (33) replaces all settings of a resource. IncrementalAlterConfigs (44) changes single ones (KIP-339),
// including log levels (KIP-412). The broker rejects what is malformed or what its own settings do not allow, and
// forwards the rest to the controller.
#include <algorithm>
#include <map>
#include <set>

#include <base/ascii.h>
#include <base/collections.h>
#include <broker/config/alter.h>
#include <broker/config/controller_settings.h>
#include <fmt/format.h>
#include <protocol/messages/alter_configs_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <runtime/turn.h>

#include "authentication/dynamic_settings.h"
#include "authentication/node_security.h"
#include "handlers/config_resources.h"
#include "handlers/controller_forwarding.h"

namespace dohle::broker {
namespace {

using config::Alteration;
using config::AlterOperation;
using metadata::ConfigResourceType;
using protocol::ErrorCode;

ApiError invalid(std::string message) { return {ErrorCode::kInvalidRequest, std::move(message)}; }

std::optional<ApiError> malformed(const std::vector<Alteration>& alterations) {
  std::set<std::string_view> names;
  for (const auto& alteration : alterations) {
    if (!names.insert(alteration.name).second)
      return invalid(fmt::format("configuration {} appears more than once", alteration.name));
  }
  for (const auto& alteration : alterations) {
    if (alteration.operation != AlterOperation::kDelete && !alteration.value) {
      return invalid(fmt::format("configuration {} must have a value", alteration.name));
    }
  }
  return std::nullopt;
}

bool known(AlterOperation operation) {
  return operation >= AlterOperation::kSet && operation <= AlterOperation::kSubtract;
}

// Only a broker itself can validate its settings, but removing a throttle needs no validation, and a cancelled
// reassignment must be able to do that for a broker that is down.
bool only_removes_throttles(const std::vector<Alteration>& alterations) {
  return !alterations.empty() && std::ranges::all_of(alterations, [](const Alteration& alteration) {
    return alteration.operation == AlterOperation::kDelete &&
           (alteration.name == "leader.replication.throttled.rate" ||
            alteration.name == "follower.replication.throttled.rate" ||
            alteration.name == "replica.alter.log.dirs.io.max.bytes.per.second");
  });
}

bool affects_listeners(std::string_view name) {
  return name == "listeners" || name.contains("security.") || name.starts_with("config.providers") ||
         is_authentication_setting(name);
}

// Rejects a new security setting that the node would never read. A stored one may remain.
std::optional<ApiError> check_has_effect(const NodeSecurity& node_security, const config::NodeConfig& node,
                                         const config::NodeConfig& proposed) {
  const config::TextMap& before = node.current().originals();
  const config::TextMap& after = proposed.current().originals();
  const auto unused = node_security.unused_dynamic_settings(proposed);
  for (const auto& [key, value] : proposed.broker()) {
    const auto old = before.find(key);
    if (!is_authentication_setting(key) || (old != before.end() && old->second == value)) continue;
    const std::string lower = ascii_lower(key);
    // Of the spellings of a name, the last in sort order counts.
    for (auto other = after.upper_bound(key); other != after.end(); ++other) {
      if (ascii_lower(other->first) != lower) continue;
      return invalid(fmt::format("{} would have no effect, because {} overrides it; change that instead", key, other->first));
    }
    if (lower.starts_with("listener.name.metrics.") && !node.from_file().protocol_map().contains("METRICS")) {
      return invalid(fmt::format("{} cannot change dynamically; edit the file and restart", key));
    }
    // Kafka's own settings are only logged, because Kafka accepts them. So are ldap.*, which may precede the handler.
    const bool is_own = lower.contains("ssl.crl.") || lower.ends_with("ssl.principal.alternative.name");
    const auto finding = std::ranges::find(unused, key, &security::OptionFinding::option);
    if (is_own && !lower.contains(".ldap.ssl.") && finding != unused.end()) {
      return invalid(fmt::format("{} would have no effect: {}", key, finding->reason));
    }
  }
  return std::nullopt;
}

std::optional<ApiError> check_ports_are_free(runtime::Network& network, const config::NodeConfig& node,
                                             const config::NodeConfig& proposed) {
  const auto& open = node.current().listeners();
  for (const config::Endpoint& endpoint : proposed.current().listeners()) {
    if (std::ranges::count(open, endpoint.port, &config::Endpoint::port) > 0) continue;
    const runtime::Endpoint bind{endpoint.host.value_or(""), static_cast<std::uint16_t>(endpoint.port)};
    if (const auto free = network.listen(bind, 0); !free) {
      return invalid(
          fmt::format("cannot listen on {} for {}: {}", bind.to_string(), endpoint.listener, free.error().message));
    }
  }
  return std::nullopt;
}

// Also when a store is set to the value that it has, which is how Kafka's users have it reloaded.
runtime::Task<std::optional<ApiError>> check_security(RequestContext& ctx, const config::NodeConfig& node,
                                                      const std::vector<Alteration>& alterations,
                                                      const config::TextMap& values, bool per_broker) {
  // AlterConfigs removes the settings that it does not name.
  const auto is_removed = [&](const auto& entry) {
    return affects_listeners(entry.first) && !values.contains(entry.first);
  };
  const bool is_affected = std::ranges::any_of(alterations, affects_listeners, &Alteration::name) ||
                           std::ranges::any_of(per_broker ? node.broker() : node.cluster(), is_removed);
  if (!is_affected || ctx.broker.node_security() == nullptr) co_return std::nullopt;
  const config::NodeConfig proposed =
      per_broker ? node.with_dynamic(node.cluster(), values) : node.with_dynamic(values, node.broker());
  if (auto error = check_ports_are_free(ctx.here.shard().network(), node, proposed)) co_return error;
  if (auto error = check_has_effect(*ctx.broker.node_security(), node, proposed)) co_return error;
  const bool only_deletes =
      std::ranges::count(alterations, AlterOperation::kDelete, &Alteration::operation) == std::ssize(alterations);
  const Result<> valid = co_await ctx.broker.node_security()->validate(proposed, only_deletes ? &node : nullptr,
                                                                       ctx.here.shard().clock().wall_ms());
  co_return valid ? std::nullopt : std::optional(invalid(valid.error().message));
}

runtime::Task<std::optional<ApiError>> check_broker(RequestContext& ctx, std::string_view name,
                                                    const std::vector<Alteration>& alterations, bool incremental) {
  if (!name.empty()) {
    if (incremental && only_removes_throttles(alterations)) co_return std::nullopt;
    if (auto error = not_this_broker(config_source(ctx), name)) co_return error;
  }
  if (!std::ranges::all_of(alterations, known, &Alteration::operation)) co_return invalid("unknown config operation");
  for (const Alteration& alteration : alterations) {
    if (alteration.operation != AlterOperation::kSet && alteration.operation != AlterOperation::kAppend) continue;
    const auto literal = check_variable_allowed(alteration.name, alteration.value.value_or(""));
    if (!literal) co_return invalid(literal.error().message);
  }
  const config::NodeConfig node = current_config(config_source(ctx));
  config::TextMap values;
  if (incremental) values = name.empty() ? node.cluster() : node.broker();
  if (auto applied = config::apply_alterations(config::Table::kServer, alterations, values); !applied)
    co_return config::to_api_error(applied);
  if (auto valid = config::validate_broker(node, values, !name.empty()); !valid) co_return config::to_api_error(valid);
  co_return co_await check_security(ctx, node, alterations, values, !name.empty());
}

std::optional<ApiError> change_level(const Alteration& alteration, bool validate_only) {
  if (alteration.operation != AlterOperation::kSet && alteration.operation != AlterOperation::kDelete) {
    return invalid("a log level can be set or deleted only");
  }
  // Nearly all of a Kafka broker's loggers are below `kafka`.
  const std::string_view name = alteration.name == "kafka" ? "root" : alteration.name;
  const auto modules = log::levels();
  if (std::ranges::find(modules, name, &std::pair<std::string, log::Level>::first) == modules.end()) {
    return ApiError{ErrorCode::kInvalidConfig, fmt::format("there is no logger {}", alteration.name)};
  }
  if (alteration.operation == AlterOperation::kDelete) {
    if (alteration.name == "root") return invalid("the level of the root logger can be set, but not deleted");
    if (!validate_only) log::reset_level(name);
    return std::nullopt;
  }
  const auto level = level_named(*alteration.value);
  if (!level) {
    return ApiError{
        ErrorCode::kInvalidConfig,
        fmt::format("'{}' is not a log level; it must be TRACE, DEBUG, INFO, WARN, ERROR or FATAL", *alteration.value)};
  }
  if (!validate_only) log::set_level(name, *level);
  return std::nullopt;
}

// Levels are this process's own: nothing is stored.
ApiError change_levels(RequestContext& ctx, std::string_view name, const std::vector<Alteration>& alterations,
                       bool validate_only) {
  if (auto error = not_this_broker(config_source(ctx), name)) return std::move(*error);
  for (const auto& alteration : alterations) {
    if (auto error = change_level(alteration, true)) return std::move(*error);
  }
  for (const auto& alteration : alterations) {
    if (!validate_only) (void)change_level(alteration, false);
  }
  return {};
}

// This broker validates or applies changes to these itself, so it authorizes them first. The controller authorizes all
// that are forwarded.
bool is_node_resource(std::int8_t type) {
  const auto resource = static_cast<ConfigResourceType>(type);
  return resource == ConfigResourceType::kBroker || resource == ConfigResourceType::kBrokerLogger;
}

std::vector<Alteration> alterations_of(const auto& resource) {
  std::vector<Alteration> out;
  for (const auto& change : resource.configs) {
    auto& alteration = out.emplace_back();
    alteration.name = change.name;
    if constexpr (requires { change.config_operation; }) {
      alteration.operation = static_cast<AlterOperation>(change.config_operation);
    }
    if (change.value) alteration.value = change.value->get();
  }
  return out;
}

// The result for a resource, or nothing if the controller decides. `incremental` keeps the settings that are not named.
runtime::Task<std::optional<ApiError>> screen_resource(RequestContext& ctx, const Access& access, std::int8_t type,
                                                       std::string_view name, std::vector<Alteration> alterations,
                                                       bool incremental, bool validate_only) {
  if (is_node_resource(type) && !access.allows_cluster(AclOperation::kAlterConfigs)) {
    co_return ApiError(ErrorCode::kClusterAuthorizationFailed);
  }
  if (auto error = malformed(alterations)) co_return error;
  switch (static_cast<ConfigResourceType>(type)) {
    case ConfigResourceType::kBroker:
      co_return co_await check_broker(ctx, name, alterations, incremental);
    case ConfigResourceType::kTopic:
    case ConfigResourceType::kClientMetrics:
    case ConfigResourceType::kGroup:
      // Kafka has no error for this: it fails while it passes the resource on.
      if (!std::ranges::all_of(alterations, known, &Alteration::operation)) {
        co_return ApiError::without_message(ErrorCode::kUnknownServerError);
      }
      co_return std::nullopt;
    case ConfigResourceType::kBrokerLogger:
      if (incremental) co_return change_levels(ctx, name, alterations, validate_only);
      [[fallthrough]];
    default:
      co_return invalid(fmt::format("resource type {} is not known", type));
  }
}

template <typename Request>
Answer<typename Request::Response> alter_configs(RequestContext& ctx, const Request& request, const Access& access,
                                                 bool incremental) {
  using ResourceKey = std::pair<std::int8_t, std::string_view>;
  const auto key_of = [](const auto& resource) { return ResourceKey(resource.resource_type, resource.resource_name); };
  std::map<ResourceKey, int> times_named;
  for (const auto& resource : request.resources) ++times_named[key_of(resource)];
  typename Request::Response out;
  Request forwarded{.validate_only = request.validate_only};
  std::map<ResourceKey, std::size_t> forwarded_rows;
  for (const auto& resource : request.resources) {
    std::optional<ApiError> result = invalid("each resource may appear once");
    if (times_named[key_of(resource)] == 1) {
      result = co_await screen_resource(ctx, access, resource.resource_type, resource.resource_name,
                                        alterations_of(resource), incremental, request.validate_only);
    }
    if (!result) {
      forwarded.resources.push_back(resource);
      forwarded_rows[key_of(resource)] = out.responses.size();
      result = ApiError::without_message(ErrorCode::kUnknownServerError);  // if the controller omits it
    }
    out.responses.push_back({.resource_type = resource.resource_type, .resource_name = resource.resource_name});
    metadata::set_error(out.responses.back(), *result);
  }
  if (forwarded.resources.empty()) co_return out;
  co_await runtime::maybe_yield();  // a controller on this shard decides in the same task
  const auto response = co_await forward_to_controller<Request, AnswerOnce::kCarriedOut>(ctx, forwarded);
  for (const auto& row : response->responses) {
    if (const auto* at = find_or_null(forwarded_rows, key_of(row))) out.responses[*at] = row;
  }
  co_return out;
}

}  // namespace

Answer<protocol::AlterConfigsResponse> handle_alter_configs(RequestContext& ctx,
                                                            const protocol::AlterConfigsRequest& request,
                                                            const Access& access) {
  return alter_configs(ctx, request, access, false);
}

Answer<protocol::IncrementalAlterConfigsResponse> handle_incremental_alter_configs(
    RequestContext& ctx, const protocol::IncrementalAlterConfigsRequest& request, const Access& access) {
  return alter_configs(ctx, request, access, true);
}

}  // namespace dohle::broker
