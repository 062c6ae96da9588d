#include "api/cluster_queries.h"

#include <algorithm>
#include <utility>

#include <base/topic_name.h>
#include <fmt/format.h>

namespace dohle::rest {

using runtime::Task;

ConfigScope config_scope(const Call& call) {
  return call.route.path.contains("/topics") ? ConfigScope::kTopic : ConfigScope::kBroker;
}

std::vector<ConfigChange> config_changes(const Call& call) {
  if (call.route.path.ends_with("/{name}")) {
    return {{call.parameter("name"), call.route.method == "DELETE", scalar_text(member_of(call.body, "value"))}};
  }
  std::vector<ConfigChange> changes;
  for (const Json& item : member_of(call.body, call.route.path.ends_with(":alter") ? "data" : "configs").items()) {
    const bool is_deletion = ascii_upper(item.text_of("operation")) == "DELETE";
    changes.push_back(
        {item.text_of("name"), is_deletion, is_deletion ? std::nullopt : scalar_text(member_of(item, "value"))});
  }
  return changes;
}

Task<Outcome<client::Reply<protocol::MetadataResponse>>> describe_topics(const Call& call, int missing_topic_code) {
  const auto missing = reject(missing_topic_code, fmt::format("The topic {} does not exist", call.topic));
  std::optional<std::vector<std::string>> names;
  if (!call.topic.empty()) names = {call.topic};
  if (names && !is_valid_topic_name(call.topic)) co_return missing;
  DOHLE_CO_ASSIGN(auto reply, co_await call.admin().describe_topics(names));
  auto& topics = reply.body.topics;
  if (names) {
    if (topics.empty() || topics.front().error_code == number(protocol::ErrorCode::kUnknownTopicOrPartition))
      co_return missing;
    DOHLE_CO_TRY(check_kafka_code(topics.front().error_code));
  }
  std::erase_if(topics, [](const auto& topic) { return topic.error_code != 0; });
  std::ranges::sort(topics, {}, &protocol::MetadataResponse::MetadataResponseTopic::name);
  for (auto& topic : topics) {
    std::ranges::sort(topic.partitions, {}, &protocol::MetadataResponse::MetadataResponsePartition::partition_index);
    if (call.partition < 0) continue;
    std::erase_if(topic.partitions,
                  [&call](const auto& partition) { return partition.partition_index != call.partition; });
    if (topic.partitions.empty()) {
      co_return reject(kPartitionNotFound, fmt::format("The topic {} has no partition {}", call.topic, call.partition));
    }
  }
  co_return reply;
}

Task<Outcome<std::vector<client::Reply<protocol::DescribeConfigsResponse>>>> describe_configs(
    const Call& call, ConfigScope scope, std::vector<std::string> names) {
  protocol::DescribeConfigsRequest request;
  request.include_synonyms = true;
  for (std::string& name : names) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = std::to_underlying(scope);
    resource.resource_name = std::move(name);
    resource.configuration_keys.reset();
  }
  DOHLE_CO_ASSIGN(auto replies, co_await call.admin().describe_configs(std::move(request)));
  for (const auto& reply : replies) {
    for (const auto& result : reply->results) DOHLE_CO_TRY(check_kafka_code(result.error_code, result.error_message));
  }
  co_return replies;
}

Task<Outcome<Json>> partition_offsets(const Call& call, std::string first, std::string end) {
  const TopicPartition partition{call.topic, call.partition};
  auto firsts = co_await call.admin().list_offsets({{partition, client::kEarliestTimestamp}});
  DOHLE_CO_ASSIGN(const client::ListedOffset first_offset, firsts[partition]);
  auto ends = co_await call.admin().list_offsets({{partition, client::kLatestTimestamp}});
  DOHLE_CO_ASSIGN(const client::ListedOffset end_offset, ends[partition]);
  co_return Json::object({{std::move(first), first_offset.offset}, {std::move(end), end_offset.offset}});
}

Json nullable_text(const std::optional<Text>& text) { return text ? Json(text->get()) : Json(); }

}  // namespace dohle::rest
