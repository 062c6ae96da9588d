// StreamsGroupHeartbeat (88): a stream thread joins its group with a topology, reports and receives tasks, and leaves.
// Missing internal topics are created in the background.
#include <chrono>
#include <string>
#include <utility>

#include <base/topic_name.h>
#include <fmt/format.h>

#include "handlers/controller_forwarding.h"
#include "handlers/streams_request.h"
#include "shard/auto_topic_creator.h"

namespace dohle::broker {
namespace {

constexpr std::size_t kMaxListBytes = 8'000;  // a message must fit into a protocol string

// Returns an error message, or an empty string if the topology may use all these topics.
std::string check_topology_topics(const std::vector<std::string_view>& topics) {
  std::string internal;
  std::string invalid;
  for (const std::string_view topic : topics) {
    if (!is_internal_topic(topic) && is_valid_topic_name(topic)) continue;
    std::string& list = is_internal_topic(topic) ? internal : invalid;
    if (list.size() < kMaxListBytes) list.append(",").append(topic.substr(0, kMaxListBytes));
  }
  if (!internal.empty()) {
    return fmt::format("Use of Kafka internal topics {} in a Kafka Streams topology is prohibited.",
                       internal.substr(1));
  }
  return invalid.empty() ? "" : fmt::format("Topic names {} are not valid topic names.", invalid.substr(1));
}

// Returns what is to be added to the status about missing topics.
std::string try_to_create(RequestContext& ctx, const Access& access, coordinator::StreamsHeartbeatResult& result,
                          AutoTopicCreator& creator) {
  std::string denied;
  for (const auto& topic : result.missing_topics) {
    if (may_create_topic(access, topic.name)) continue;
    if (denied.size() < kMaxListBytes) denied += fmt::format("{}{}", denied.empty() ? "" : ", ", topic.name.get());
  }
  if (!denied.empty()) return "Unauthorized to CREATE on topics " + denied;
  const std::chrono::milliseconds heartbeat_interval(result.response.heartbeat_interval_ms);
  const std::string failures =
      creator.create_for_streams(std::move(result.missing_topics), on_behalf_of_client(ctx, ctx.version()),
                                 ctx.here.shard().clock(), 2 * heartbeat_interval);
  return failures.empty() ? "" : "Creation failed: " + failures;
}

void create_internal_topics(RequestContext& ctx, const Access& access, coordinator::StreamsHeartbeatResult& result,
                            AutoTopicCreator& creator) {
  const std::string cause = try_to_create(ctx, access, result, creator);
  if (cause.empty()) return;
  for (auto& status : *result.response.status) {
    if (status.status_code != std::to_underlying(coordinator::StreamsStatus::kMissingInternalTopics)) continue;
    status.status_detail = Text(fmt::format("{}; {}.", status.status_detail.get(), cause));
  }
}

}  // namespace

Answer<protocol::StreamsGroupHeartbeatResponse> handle_streams_group_heartbeat(
    RequestContext& ctx, const protocol::StreamsGroupHeartbeatRequest& request, const Access& access,
    ShardGroups& groups, AutoTopicCreator& creator) {
  using protocol::ErrorCode;
  const auto error =
      check_group_request(serves_streams_protocol(ctx, groups), access, AclOperation::kRead, request.group_id);
  if (error != ErrorCode::kNone) co_return reject_request(request, error);
  if (request.topology) {
    const auto topics = topics_of(request.topology->subtopologies);
    if (auto message = check_topology_topics(topics); !message.empty()) {
      co_return metadata::error_response(request, {ErrorCode::kStreamsInvalidTopology, std::move(message)});
    }
    if (!may_describe_all(access, topics)) co_return reject_request(request, ErrorCode::kTopicAuthorizationFailed);
  }
  auto result = co_await ask_coordinator(ctx, groups, &GroupCoordinator::streams_heartbeat, request);
  if (!result.missing_topics.empty()) create_internal_topics(ctx, access, result, creator);
  co_return std::move(result.response);
}

}  // namespace dohle::broker
