// What the handlers of group requests share.
#pragma once

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include <coordinator/group/request_context.h>
#include <metadata/features.h>
#include <security/ip_address.h>

#include "groups/shard_groups.h"
#include "handlers/handlers.h"

namespace dohle::broker {

using coordinator::GroupCoordinator;

// A member's address as Java's InetAddress prints it: "/192.0.2.1", "/2001:db8:0:0:0:0:0:1".
[[nodiscard]] inline std::string client_host(const std::string& address) {
  const auto ipv6 = address.contains(':') ? security::IpAddress::parse(address) : std::nullopt;
  return "/" + (ipv6 ? ipv6->to_string() : address);
}

[[nodiscard]] inline coordinator::RequestContext group_context(const RequestContext& ctx) {
  return {.client_id = std::string(ctx.client_id()),
          .client_host = client_host(ctx.peer().host),
          .api_version = ctx.version(),
          .may_describe_topic = access_of(ctx).detached(AclOperation::kDescribe, AclResource::kTopic)};
}

// The error of a request for a kind of group that may be disabled.
[[nodiscard]] inline protocol::ErrorCode check_group_request(bool is_served, const Access& access,
                                                             AclOperation operation, std::string_view group_id) {
  using protocol::ErrorCode;
  if (!is_served) return ErrorCode::kUnsupportedVersion;
  return access.allows_group(operation, group_id) ? ErrorCode::kNone : ErrorCode::kGroupAuthorizationFailed;
}

// The result for one group of a request that names several.
template <typename Row>
void add_group_error(std::vector<Row>& rows, std::string_view group_id, protocol::ErrorCode error) {
  Row& row = rows.emplace_back();
  row.group_id = Text(group_id);
  row.error_code = number(error);
}

// Returns the groups of a describe request that go to the coordinator, and adds an error to `rows` for each other one.
template <typename Row>
[[nodiscard]] std::vector<std::string> describable_groups(const std::vector<Text>& requested, bool is_served,
                                                          const Access& access, std::vector<Row>& rows) {
  std::vector<std::string> group_ids;
  for (const Text& group : requested) {
    const auto error = check_group_request(is_served, access, AclOperation::kDescribe, group);
    if (error != protocol::ErrorCode::kNone) {
      add_group_error(rows, group, error);
    } else if (group.empty()) {
      add_group_error(rows, group, protocol::ErrorCode::kInvalidGroupId);
    } else {
      group_ids.push_back(group.str());
    }
  }
  return group_ids;
}

// Adds a group from the coordinator to the response of `request`, or an error if its topics are not visible.
template <typename Row>
void add_described_group(std::vector<Row>& rows, Row group, bool is_visible, const auto& request, const Access& access,
                         std::string_view denial = "The group is assigned topics that the client may not describe.") {
  if (!is_visible) {
    add_group_error(rows, group.group_id, protocol::ErrorCode::kTopicAuthorizationFailed);
    rows.back().error_message = denial;
    return;
  }
  if (request.include_authorized_operations && group.error_code == 0) {
    group.authorized_operations = access.operations(AclResource::kGroup, group.group_id);
  }
  rows.push_back(std::move(group));
}

// Whether the client may describe all topics of an assignment in a group's description.
[[nodiscard]] bool may_describe_assignment(const Access& access, const auto& assignment) {
  return std::ranges::all_of(assignment.topic_partitions, [&](const auto& topic) {
    return access.allows_topic(AclOperation::kDescribe, topic.topic_name);
  });
}

// The consumer protocol (KIP-848) needs group.version 1, and may be switched off.
[[nodiscard]] inline bool serves_consumer_protocol(RequestContext& ctx, ShardGroups& groups) {
  return groups.serves_consumer_protocol() && ctx.here.image()->features().level(metadata::kGroupFeature) >= 1;
}

// Calls `method` of the coordinator of the request's group. `request` must outlive the task.
[[nodiscard]] auto ask_coordinator(const RequestContext& ctx, ShardGroups& groups, auto method, const auto& request,
                                   auto... more) {
  return groups.router().call(request.group_id, method, group_context(ctx), request, more...);
}

// The handler of a request that goes to the group coordinator unchanged.
template <typename Request, auto kMethod>
Answer<typename Request::Response> handle_in_group(RequestContext& ctx, const Request& request, ShardGroups& groups) {
  co_return co_await ask_coordinator(ctx, groups, kMethod, request);
}

}  // namespace dohle::broker
