// DescribeShareGroupOffsets (90): the start offset and the lag of share partitions (KIP-932, KIP-1226).
#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <string_view>

#include <fmt/format.h>
#include <metadata/error_responses.h>
#include <protocol/messages/describe_share_group_offsets_request.h>

#include "handlers/group_request.h"
#include "handlers/share_request.h"
#include "share/request_limits.h"
#include "share/share_state_client.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using ShareOffsetsResponse = protocol::DescribeShareGroupOffsetsResponse;
using GroupShareOffsets = ShareOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using TopicShareOffsets = ShareOffsetsResponse::DescribeShareGroupOffsetsResponseTopic;
using PartitionShareOffset = ShareOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;
using SummaryRequest = protocol::ReadShareGroupStateSummaryRequest;
using StateSummary = protocol::ReadShareGroupStateSummaryResponse::PartitionResult;
using TopicPartitionSets = coordinator::SharePartitionList::value_type;

constexpr std::chrono::seconds kEndOffsetTimeout{10};

// A topic that does not exist, or that the client may not describe.
template <typename Topic>
TopicShareOffsets without_share_offsets(const Topic& topic, ErrorCode error) {
  TopicShareOffsets out;
  out.topic_name = topic.topic_name;
  for (const std::int32_t partition : topic.partitions) {
    auto& row = out.partitions.emplace_back();
    row.partition_index = partition;
    row.start_offset = -1;
    if (error == ErrorCode::kNone) continue;
    row.error_code = number(error);
    row.error_message = Text::view(protocol::message(error));
  }
  return out;
}

bool has_lag(const StateSummary& summary) {
  return summary.error_code == 0 && summary.start_offset != -1 && summary.delivery_complete_count != -1;
}

// As in Kafka, a partition whose state cannot be read is reported as one without state.
PartitionShareOffset share_offset_of(const Uuid& topic, const StateSummary& summary, const EndOffsets::Found& ends) {
  PartitionShareOffset row;
  row.partition_index = summary.partition;
  if (has_lag(summary)) {
    const auto& end = ends.at({TopicId{topic}, summary.partition});
    if (!end) {
      metadata::set_error(row, end.error());
      return row;
    }
    // Unsigned, because AlterShareGroupOffsets accepts any start offset.
    row.lag = static_cast<std::int64_t>(static_cast<std::uint64_t>(*end - summary.delivery_complete_count) -
                                        static_cast<std::uint64_t>(summary.start_offset));
  }
  row.start_offset = summary.error_code == 0 ? summary.start_offset : -1;
  row.leader_epoch = summary.error_code == 0 ? summary.leader_epoch : 0;
  return row;
}

// Appends the topics of `partitions` to `group`. They must exist in the current image.
runtime::Task<void> read_share_offsets(RequestContext& ctx, TopicPartitionSets partitions, GroupShareOffsets& group,
                                       ShardGroups& groups, ShareStateClient& share_state) {
  if (partitions.empty()) co_return;
  const metadata::ImageRef image = ctx.here.image();
  const auto exists = [&](const Uuid& topic, std::int32_t partition) {
    return image->topics().find(TopicIdPartition{TopicId{topic}, partition}) != nullptr;
  };
  SummaryRequest request;
  request.group_id = Text(group.group_id.get());
  for (const auto& [topic, numbers] : partitions) {
    auto& row = request.topics.emplace_back();
    row.topic_id = topic;
    for (const std::int32_t partition : numbers) {
      if (exists(topic, partition)) row.partitions.emplace_back().partition = partition;
    }
  }
  auto summaries = co_await share_state.read_summary(std::move(request));
  std::vector<TopicIdPartition> with_lag;
  for (auto& topic : summaries.results) {
    for (const std::int32_t partition : partitions.at(topic.topic_id)) {
      if (exists(topic.topic_id, partition)) continue;
      topic.partitions.push_back(
          coordinator::state_error<SummaryRequest>(partition, ErrorCode::kUnknownTopicOrPartition));
    }
    for (const StateSummary& summary : topic.partitions) {
      if (has_lag(summary)) with_lag.push_back({TopicId{topic.topic_id}, summary.partition});
    }
  }
  const auto ends = co_await groups.end_offsets().look_up(std::move(with_lag), kEndOffsetTimeout);
  for (const auto& topic : summaries.results) {
    auto& out = group.topics.emplace_back();
    out.topic_id = topic.topic_id;
    out.topic_name = Text(image->topics().find(TopicId{topic.topic_id})->name);
    for (const StateSummary& summary : topic.partitions) {
      out.partitions.push_back(share_offset_of(topic.topic_id, summary, ends));
    }
  }
}

// The topics that the client may not describe are left out.
runtime::Task<void> describe_all_share_offsets(RequestContext& ctx, const coordinator::ShareOffsetsGroup& request,
                                               const Access& access, GroupShareOffsets& group, ShardGroups& groups,
                                               ShareStateClient& share_state) {
  auto partitions = co_await ask_coordinator(ctx, groups, &GroupCoordinator::list_share_partitions, request);
  if (!partitions) {
    metadata::set_error(group, partitions.error());
    co_return;
  }
  std::erase_if(*partitions, [&](const auto& entry) {
    const auto* topic = ctx.here.image()->topics().find(TopicId{entry.first});
    return topic == nullptr || !access.allows_topic(AclOperation::kDescribe, topic->name);
  });
  co_await read_share_offsets(ctx, std::move(*partitions), group, groups, share_state);
}

// Any broker serves this: the group coordinator is not involved.
runtime::Task<void> describe_named_share_offsets(RequestContext& ctx, const coordinator::ShareOffsetsGroup& request,
                                                 const Access& access, GroupShareOffsets& group, ShardGroups& groups,
                                                 ShareStateClient& share_state) {
  TopicPartitionSets partitions;
  std::vector<TopicShareOffsets> unknown;
  std::vector<TopicShareOffsets> denied;
  for (const auto& topic : *request.topics) {
    const auto* known = ctx.here.image()->topics().find(topic.topic_name.get());
    if (!access.allows_topic(AclOperation::kDescribe, topic.topic_name)) {
      denied.push_back(without_share_offsets(topic, ErrorCode::kTopicAuthorizationFailed));
    } else if (known == nullptr) {
      unknown.push_back(without_share_offsets(topic, ErrorCode::kNone));
    } else if (request.group_id.empty() || topic.partitions.empty() || std::ranges::min(topic.partitions) < 0) {
      metadata::set_error(group, ErrorCode::kUnknownServerError);  // Kafka's error code
      co_return;
    } else {
      partitions[known->id.uuid].insert(topic.partitions.begin(), topic.partitions.end());
    }
  }
  co_await read_share_offsets(ctx, std::move(partitions), group, groups, share_state);
  std::ranges::move(unknown, std::back_inserter(group.topics));
  std::ranges::move(denied, std::back_inserter(group.topics));
}

}  // namespace

Answer<protocol::DescribeShareGroupOffsetsResponse> handle_describe_share_group_offsets(
    RequestContext& ctx, const protocol::DescribeShareGroupOffsetsRequest& request, const Access& access,
    ShardGroups& groups, ShareStateClient& share_state) {
  ShareOffsetsResponse response;
  std::size_t named_partitions = 0;
  // The offsets of a whole group can be far larger than its id, so they are sent once.
  std::set<std::string_view> fully_described;
  for (const auto& asked : request.groups) {
    if (asked.topics) named_partitions += count_named_partitions(*asked.topics);
    if (!asked.topics && fully_described.contains(asked.group_id.get())) continue;
    auto& group = response.groups.emplace_back();
    group.group_id = asked.group_id;
    const auto error = check_group_request(serves_share_groups(ctx), access, AclOperation::kDescribe, asked.group_id);
    if (error != ErrorCode::kNone) {
      group.error_code = number(error);
    } else if (named_partitions > kMaxPartitionsPerShareRequest) {
      group.error_code = number(ErrorCode::kInvalidRequest);
      group.error_message = Text(fmt::format("A request may name {} partitions.", kMaxPartitionsPerShareRequest));
    } else if (asked.topics) {
      co_await describe_named_share_offsets(ctx, asked, access, group, groups, share_state);
    } else {
      co_await describe_all_share_offsets(ctx, asked, access, group, groups, share_state);
      if (!group.topics.empty()) fully_described.insert(asked.group_id.get());
    }
  }
  co_return response;
}

}  // namespace dohle::broker
