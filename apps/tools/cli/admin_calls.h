// The admin requests that several tools send, and the errors in their responses.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <client/admin_results.h>
#include <protocol/admin_requests.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <protocol/messages/list_config_resources_request.h>

#include "cli/tool.h"

namespace dohle::app {

using client::check_items;
using client::outcome_of;
using protocol::ConfigScope;

// Turns the top-level error of a response into a failure.
template <typename Response>
[[nodiscard]] client::Answer<client::Reply<Response>> check_reply(client::Answer<client::Reply<Response>> reply) {
  if (reply) DOHLE_TRY(outcome_of(reply->body));
  return reply;
}

// Sends a request about one group to its coordinator.
[[nodiscard]] auto call_group(client::Admin& admin, const std::string& group, auto request) {
  const auto error_of = [](const auto& body) -> std::int16_t {
    if constexpr (requires { body.groups; }) {
      return body.groups.empty() ? 0 : body.groups.front().error_code;
    } else {
      return body.error_code;
    }
  };
  return admin.call_coordinator(client::CoordinatorType::kGroup, group, std::move(request), error_of);
}

// The names of the resources of one type that have settings.
[[nodiscard]] inline Task<Answer<Names>> list_config_resources(client::Admin& admin, ConfigScope type) {
  protocol::ListConfigResourcesRequest request{.resource_types = {std::to_underlying(type)}};
  DOHLE_CO_ASSIGN(const auto reply, check_reply(co_await admin.call(std::move(request))));
  co_return to_vector(reply->config_resources, [](const auto& resource) { return resource.resource_name.str(); });
}

[[nodiscard]] inline protocol::ApiVersionsRequest api_versions_request() {
  return {.client_software_name = "dohle", .client_software_version = kKafkaVersion};
}

[[nodiscard]] inline protocol::DeleteTopicsRequest deletion_request(const std::vector<std::string>& topics,
                                                                    std::int64_t timeout_ms = 30'000) {
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(timeout_ms);
  request.topic_names.assign(topics.begin(), topics.end());
  for (const std::string& topic : topics) request.topics.emplace_back().name = topic;
  return request;
}

}  // namespace dohle::app
