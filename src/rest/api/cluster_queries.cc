#include "api/cluster_queries.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <base/collections.h>
#include <base/topic_name.h>
#include <fmt/format.h>

namespace dohle::rest {

using runtime::Task;

ConfigScope config_scope(const Call& call) {
  return call.route.path.contains("/topics") ? ConfigScope::kTopic : ConfigScope::kBroker;
}

std::vector<protocol::ConfigUpdate> config_changes(const Call& call) {
  const auto change = [](std::string_view name, std::string_view operation, const Json& item) {
    if (ascii_upper(operation) == "DELETE") return protocol::ConfigUpdate{name};
    return protocol::ConfigUpdate{name, scalar_text(item.member("value")), ConfigEditType::kSet};
  };
  const Route& route = call.route;
  if (route.path.ends_with("/{name}")) return {change(call.request.parameters.at("name"), route.method, call.body)};
  const Json& list = call.body.member(route.path.ends_with(":alter") ? "data" : "configs");
  return to_vector(list.items(), [&change](const Json& item) {
    const Json& name = item.member("name");
    return change(name.is_string() ? name.as_string() : std::string_view(), item.text_of("operation"), item);
  });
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
    DOHLE_CO_TRY(outcome_of(topics.front().error_code));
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

Task<Outcome<>> visit_configs(const Call& call, std::vector<std::string> names,
                              std::function<void(std::string_view resource, const DescribedConfig&)> visit) {
  protocol::DescribeConfigsRequest request{.include_synonyms = true};
  for (const std::string& name : names) add_resource(request, config_scope(call), name);
  const auto add = [&](const auto& result, const auto& config) { visit(result.resource_name, config); };
  DOHLE_CO_TRY(co_await for_each_config(call.admin(), std::move(request), add));
  co_return Outcome<>();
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
