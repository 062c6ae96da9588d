// DescribeTopicPartitions (75, KIP-966): topics page by page, with their eligible leader replicas.
#include <algorithm>
#include <set>
#include <string>

#include <base/topic_name.h>
#include <protocol/messages/describe_topic_partitions_request.h>

#include "handlers/handlers.h"
#include "handlers/topic_description.h"

namespace dohle::broker {
namespace {

using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;
using protocol::ErrorCode;

// Adds partitions from `first` on, at most `room`; the number of the next partition, or -1 when all are in.
std::int32_t add_topic(const RequestContext& ctx, const metadata::TopicImage& topic, std::int32_t first,
                       std::size_t room, DescribeTopicPartitionsResponse& out) {
  auto& row = out.topics.emplace_back();
  row.name = Text(topic.name);
  row.topic_id = topic.id.uuid;
  row.is_internal = is_internal_topic(topic.name);
  for (const auto& [index, registration] : topic.partitions) {
    if (index < first) continue;
    if (row.partitions.size() == room) return index;
    auto& partition = add_partition_row(ctx, index, *registration, row.partitions);
    partition.eligible_leader_replicas = registration->elr;
    partition.last_known_elr = registration->last_known_elr;
  }
  return -1;
}

// A cursor names one of the topics that were asked for, if any were, and a partition that can be.
bool cursor_is_valid(const DescribeTopicPartitionsRequest& request) {
  if (!request.cursor) return true;
  const auto is_at = [&](const auto& topic) { return topic.name.get() == request.cursor->topic_name.get(); };
  const bool named = request.topics.empty() || std::ranges::any_of(request.topics, is_at);
  return named && request.cursor->partition_index >= 0;
}

void add_topic_error(DescribeTopicPartitionsResponse& out, std::string_view name, ErrorCode error) {
  out.topics.push_back({.error_code = number(error), .name = name});
}

struct Selection {
  std::set<std::string, std::less<>> names;
  std::set<std::string, std::less<>> denied;  // only of those that the request names
};

// The topics from `from` on. Those that the client may not describe never enter a page or its cursor.
Selection select_topics(const metadata::MetadataImage& image, const Access& access,
                        const DescribeTopicPartitionsRequest& request, std::string_view from) {
  Selection out;
  for (const auto& topic : request.topics) {
    if (topic.name.get() < from) continue;
    (access.allows_topic(AclOperation::kDescribe, topic.name) ? out.names : out.denied).emplace(topic.name.get());
  }
  if (!request.topics.empty()) return out;
  for (const auto& [name, topic] : image.topics().by_name()) {
    if (name >= from && access.allows_topic(AclOperation::kDescribe, name, Audit::kSilent)) out.names.insert(name);
  }
  return out;
}

}  // namespace

Answer<DescribeTopicPartitionsResponse> handle_describe_topic_partitions(RequestContext& ctx,
                                                                         const DescribeTopicPartitionsRequest& request,
                                                                         const Access& access) {
  DescribeTopicPartitionsResponse out;
  if (!cursor_is_valid(request)) {
    for (const auto& topic : request.topics) add_topic_error(out, topic.name, ErrorCode::kInvalidRequest);
    co_return out;
  }
  const auto image = ctx.here.image();
  const std::string_view from = request.cursor ? request.cursor->topic_name.get() : std::string_view();
  const auto [names, denied] = select_topics(*image, access, request, from);
  const auto limit = std::min(ctx.broker.settings().max_request_partition_size_limit, request.response_partition_limit);
  std::size_t room = static_cast<std::size_t>(std::max(limit, 1));
  for (const auto& name : names) {
    if (room == 0) {
      out.next_cursor = {.topic_name = name, .partition_index = 0};
      break;
    }
    const auto* topic = image->topics().find(name);
    if (topic == nullptr) {
      const bool is_valid = is_valid_topic_name(name);
      add_topic_error(out, name, is_valid ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kInvalidTopicException);
      out.topics.back().is_internal = is_internal_topic(name);
      continue;
    }
    const std::int32_t first = request.cursor && name == from ? request.cursor->partition_index : 0;
    const std::int32_t next = add_topic(ctx, *topic, first, room, out);
    if (next != -1) {
      out.next_cursor = {.topic_name = name, .partition_index = next};
      break;
    }
    room -= out.topics.back().partitions.size();
  }
  for (auto& row : out.topics) row.topic_authorized_operations = access.operations(AclResource::kTopic, *row.name);
  for (const auto& name : denied) add_topic_error(out, name, ErrorCode::kTopicAuthorizationFailed);
  co_return out;
}

}  // namespace dohle::broker
