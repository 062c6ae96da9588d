// Steps that the clients share when they build a request, send it, and read its response.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/text.h>
#include <client/admin.h>

namespace dohle::client {

// The partition indexes of each topic, in the order of `partitions`.
[[nodiscard]] inline auto by_topic(const std::vector<TopicPartition>& partitions) {
  std::map<std::string, std::vector<std::int32_t>> out;
  for (const TopicPartition& partition : partitions) out[partition.topic].push_back(partition.partition);
  return out;
}

// For a request whose partitions are added topic by topic: the last entry if it has this name, otherwise a new one.
template <typename Topic>
Topic& topic_entry(std::vector<Topic>& topics, std::string_view name) {
  const auto name_of = [](auto& topic) -> Text& {
    if constexpr (requires { topic.name; }) {
      return topic.name;
    } else if constexpr (requires { topic.topic_name; }) {
      return topic.topic_name;
    } else {
      return topic.topic;
    }
  };
  if (topics.empty() || name_of(topics.back()).get() != name) name_of(topics.emplace_back()) = name;
  return topics.back();
}

// An OffsetCommit or TxnOffsetCommit request that names its topics.
template <typename Request>
[[nodiscard]] Request commit_request(const GroupMetadata& group, const Offsets& offsets) {
  Request request;
  request.group_id = group.group_id;
  request.generation_id_or_member_epoch = group.generation;
  request.member_id = group.member_id;
  request.group_instance_id = group.group_instance_id;
  for (const auto& [partition, offset] : offsets) {
    auto& row = topic_entry(request.topics, partition.topic).partitions.emplace_back();
    row.partition_index = partition.partition;
    row.committed_offset = offset.offset;
    row.committed_leader_epoch = offset.leader_epoch;
    row.committed_metadata = Text(offset.metadata);
  }
  return request;
}

// One attempt on the group's coordinator, which is looked up if it is not known. Fails like Cluster::send().
template <typename Request>
runtime::Task<Answer<Reply<typename Request::Response>>> send_to_group(Cluster& cluster, std::string group,
                                                                       Request request, CallOptions options = {}) {
  DOHLE_CO_ASSIGN(const std::int32_t node, co_await cluster.coordinator(CoordinatorType::kGroup, std::move(group)));
  TypedCall<Request> call(request);
  co_return call.take_reply(co_await cluster.execute(node, call, std::move(options)));
}

// The first error among the partitions of an OffsetCommit or TxnOffsetCommit response; 0 if there is none.
[[nodiscard]] std::int16_t first_commit_error(const auto& response) {
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0) return partition.error_code;
    }
  }
  return 0;
}

// From retry.backoff.ms to retry.backoff.max.ms.
[[nodiscard]] inline Backoff retry_backoff(Cluster& cluster) {
  return {cluster.config().retry_backoff_ms, cluster.config().retry_backoff_max_ms, cluster.shard().random()};
}

}  // namespace dohle::client
