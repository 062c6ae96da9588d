#include "handlers/config_resources.h"

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <fmt/format.h>

#include "shard/broker_shard.h"

namespace dohle::broker {
namespace {

// In the order of log::Level.
constexpr std::array<std::string_view, 6> kLevels = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};
static_assert(kLevels.size() == static_cast<std::size_t>(log::Level::kOff) + 1);

}  // namespace

ConfigSource config_source(RequestContext& ctx) {
  return {.image = ctx.here.image(), .started_with = ctx.broker.config(), .node_id = ctx.broker.id().value()};
}

config::NodeConfig current_config(const ConfigSource& source) {
  using metadata::ConfigResourceType;
  const auto& configs = source.image->configs();
  return source.started_with.with_dynamic(configs.of(ConfigResourceType::kBroker, ""),
                                          configs.of(ConfigResourceType::kBroker, std::to_string(source.node_id)));
}

std::optional<ApiError> not_this_broker(const ConfigSource& source, std::string_view name) {
  using protocol::ErrorCode;
  const auto id = parse_number<std::int32_t>(name);
  if (!id) {
    return ApiError{ErrorCode::kInvalidRequest,
                    fmt::format("a broker resource name must be a broker id, not '{}'", name)};
  }
  if (id == source.node_id) return std::nullopt;
  return ApiError{ErrorCode::kInvalidRequest, fmt::format("this is broker {}, not {}", source.node_id, *id)};
}

std::string_view level_name(log::Level level) { return kLevels.at(static_cast<std::size_t>(level)); }

std::optional<log::Level> level_named(std::string_view name) {
  const auto found = std::ranges::find(kLevels, name);
  if (found == kLevels.end()) return std::nullopt;
  return static_cast<log::Level>(found - kLevels.begin());
}

}  // namespace dohle::broker
