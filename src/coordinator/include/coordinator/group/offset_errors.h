// The responses to offset requests that fail as a whole.
#pragma once

#include <cstdint>

#include <coordinator/group/group_coordinator.h>

namespace dohle::coordinator {

// For OffsetCommit and TxnOffsetCommit: every partition of the request with the same error.
template <typename Request>
[[nodiscard]] Request::Response commit_error(const Request& request, protocol::ErrorCode error) {
  typename Request::Response response;
  for (const auto& topic : request.topics) {
    auto& result = response.topics.emplace_back();
    result.name = Text(topic.name.get());
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      result.partitions.push_back({.partition_index = partition.partition_index, .error_code = number(error)});
    }
  }
  return response;
}

using FetchedTopic = protocol::OffsetFetchResponse::OffsetFetchResponseTopics;

[[nodiscard]] inline FetchedTopic fetch_error(const protocol::OffsetFetchRequest::OffsetFetchRequestTopics& topic,
                                              protocol::ErrorCode error) {
  FetchedTopic out{.name = topic.name.str(), .topic_id = topic.topic_id};
  for (const std::int32_t partition : topic.partition_indexes) {
    out.partitions.push_back({.partition_index = partition, .committed_offset = -1, .error_code = number(error)});
  }
  return out;
}

// Version 1 of OffsetFetch has no error code for the group.
[[nodiscard]] inline FetchedGroup fetch_error(const FetchGroup& group, protocol::ErrorCode error,
                                              std::int16_t version) {
  if (version >= 2 || !group.topics) return {.group_id = group.group_id.str(), .error_code = number(error)};
  FetchedGroup out{.group_id = group.group_id.str()};
  for (const auto& topic : *group.topics) out.topics.push_back(fetch_error(topic, error));
  return out;
}

}  // namespace dohle::coordinator
