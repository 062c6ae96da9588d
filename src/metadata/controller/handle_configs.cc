// Controller: AlterConfigs and IncrementalAlterConfigs. Each resource succeeds or fails by itself; one that is named
// twice fails.
#include <map>

#include <fmt/format.h>

#include <controller/controller_state.h>
#include <controller/core/controller_messages.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

template <typename Response>
void answer(Response& response, std::int8_t type, std::string_view name, const ApiError& error) {
  auto& result = response.responses.emplace_back();
  set_error(result, error);
  result.resource_type = type;
  result.resource_name = name;
}

ApiError check_type(std::int8_t type) {
  switch (static_cast<ConfigResourceType>(type)) {
    case ConfigResourceType::kTopic:
    case ConfigResourceType::kBroker:
    case ConfigResourceType::kClientMetrics:
    case ConfigResourceType::kGroup:
      return {};
    case ConfigResourceType::kBrokerLogger:
      return {ErrorCode::kInvalidRequest, "Unexpected resource type BROKER_LOGGER."};
    default:
      return {ErrorCode::kUnsupportedVersion, fmt::format("Unknown resource type {}.", type)};
  }
}

// Calls `alter` (resource of the request -> ApiError) for each resource that may be altered, and answers for all.
template <typename Response, typename Request, typename Alter>
Response alter_each(const Request& request, Alter alter) {
  std::map<ConfigResource, int> times;
  const auto resource_of = [](const auto& asked) {
    return ConfigResource{static_cast<ConfigResourceType>(asked.resource_type), asked.resource_name.str()};
  };
  for (const auto& asked : request.resources) ++times[resource_of(asked)];
  Response response;
  for (const auto& asked : request.resources) {
    const ConfigResource resource = resource_of(asked);
    ApiError error = check_type(asked.resource_type);
    if (!error.failed() && times[resource] > 1) {
      error = {ErrorCode::kInvalidRequest, "Duplicate resource."};
      times[resource] = 0;  // said once
    } else if (!error.failed() && times[resource] == 0) {
      continue;
    }
    if (!error.failed()) error = alter(resource, asked);
    answer(response, asked.resource_type, asked.resource_name.get(), error);
  }
  return response;
}

}  // namespace

template <typename Request>
runtime::Task<typename Request::Response> Controller::alter_configs(const Request& request, bool forwarded) {
  using Response = Request::Response;
  constexpr bool kIsIncremental = std::is_same_v<Request, protocol::IncrementalAlterConfigsRequest>;
  auto done = co_await write<Response>([&](const Term& term) {
    const auto mode = kIsIncremental ? AlterMode::kIncremental : AlterMode::kReplace;
    RecordList records;
    auto response = alter_each<Response>(request, [&](const ConfigResource& resource, const auto& asked) {
      ConfigChanges changes;
      for (const auto& config : asked.configs) {
        ConfigChange& change = changes[config.name.str()];
        change.value = config.value ? std::optional(config.value->str()) : std::nullopt;
        if constexpr (kIsIncremental) change.operation = static_cast<ConfigOperation>(config.config_operation);
      }
      return managers_->configs.alter(term.view(), resource, changes, mode, forwarded, records);
    });
    return finish_decision<Response>({std::move(records), std::move(response)}, request.validate_only);
  });
  if (done) co_return std::move(*done);
  Response failure;
  for (const auto& asked : request.resources) answer(failure, asked.resource_type, asked.resource_name, done.error());
  co_return failure;
}

runtime::Task<protocol::IncrementalAlterConfigsResponse> Controller::execute(
    const protocol::IncrementalAlterConfigsRequest& request, ControllerRequestContext context) {
  return alter_configs(request, context.forwarded);
}

runtime::Task<protocol::AlterConfigsResponse> Controller::execute(const protocol::AlterConfigsRequest& request,
                                                                  ControllerRequestContext context) {
  return alter_configs(request, context.forwarded);
}

}  // namespace dohle::metadata
