#include <mirror/preserving/topic_links.h>

#include <algorithm>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>
#include <mirror/describing/cluster_admin.h>
#include <protocol/mirror_produce.h>

namespace dohle::mirror {
namespace {

constexpr std::int8_t kTopicConfigResource = 2;
constexpr std::string_view kCleanupPolicyConfig = "cleanup.policy";

runtime::Task<client::Answer<bool>> has_offsets(client::Admin& admin, std::string name) {
  std::map<TopicPartition, std::int64_t> wanted;
  if (const client::TopicInfo* topic = admin.cluster().metadata().topic(name)) {
    for (const auto& partition : topic->partitions) wanted[{name, partition.index}] = client::kLatestTimestamp;
  }
  for (const auto& [partition, end] : co_await admin.list_offsets(std::move(wanted))) {
    if (!end) co_return std::unexpected(end.error());
    if (end->offset > 0) co_return true;
  }
  co_return false;
}

runtime::Task<client::Answer<LinkDecision>> link_topic(client::Admin& admin, std::string name, LinkedTopic source,
                                                       LinkedTopic target, bool may_fail_back) {
  DOHLE_CO_ASSIGN(target.has_offsets, co_await has_offsets(admin, name));
  const LinkDecision decision = decide_link(source, target, may_fail_back);
  if (decision.mirror_source.empty()) co_return decision;
  const auto linked = co_await set_link(admin, name, decision.mirror_source, target.promoted_from);
  if (!linked && linked.error().code == protocol::ErrorCode::kInvalidConfig) {
    co_return LinkDecision{.problem = "cannot keep its offsets: the target is not Dohle, or an older version"};
  }
  DOHLE_CO_TRY(linked);
  if (target.has_offsets)
    log::warn("mirror", "The topic {} is now read-only on the target, and is mirrored back", name);
  co_return decision;
}

}  // namespace

runtime::Task<client::Answer<LinkedTopics>> describe_links(client::Admin& admin, std::vector<std::string> names,
                                                           std::optional<std::int32_t> broker) {
  LinkedTopics topics;
  if (names.empty()) co_return topics;
  const std::vector<Text> keys{Text(protocol::kMirrorSourceConfig), Text(protocol::kMirrorPromotedFromConfig),
                               Text(kCleanupPolicyConfig)};
  protocol::DescribeConfigsRequest request;
  for (std::string& name : names) request.resources.push_back({kTopicConfigResource, std::move(name), keys});
  DOHLE_CO_ASSIGN(const auto reply, co_await (broker ? admin.call_node(*broker, request) : admin.call(request)));
  const client::ClusterMetadata& metadata = admin.cluster().metadata();
  for (const auto& result : reply->results) {
    const client::TopicInfo* known = metadata.topic(result.resource_name.get());
    if (known == nullptr || result.error_code == number(protocol::ErrorCode::kUnknownTopicOrPartition)) continue;
    if (result.error_code != 0) {
      co_return client::failure(
          result.error_code,
          fmt::format("{} (topic {})", protocol::message(protocol::error_code_from(result.error_code)), known->name));
    }
    LinkedTopic& topic = topics[known->name];
    topic.identity = topic_identity(metadata.cluster_id, known->id);
    for (const auto& config : result.configs) {
      const std::string value = config.value ? config.value->str() : "";
      if (config.name.get() == protocol::kMirrorSourceConfig) topic.mirror_source = value;
      if (config.name.get() == protocol::kMirrorPromotedFromConfig) topic.promoted_from = value;
      if (config.name.get() == kCleanupPolicyConfig) topic.is_compacted = value.contains("compact");
    }
  }
  co_return topics;
}

runtime::Task<client::Answer<>> set_link(client::Admin& admin, std::string name, std::string mirror_source,
                                         std::string promoted_from) {
  std::map<std::string, SettingChanges> changes;
  for (const auto& [key, value] : {std::pair(protocol::kMirrorSourceConfig, mirror_source),
                                   std::pair(protocol::kMirrorPromotedFromConfig, promoted_from)})
    changes[name][std::string(key)] = value.empty() ? std::nullopt : std::optional(value);
  co_return co_await alter_settings(admin, ConfigResource::kTopic, std::move(changes));
}

runtime::Task<client::Answer<Links>> link_topics(client::Admin& source, client::Admin& target,
                                                 std::vector<std::string> names, bool may_fail_back) {
  Links links;
  DOHLE_CO_ASSIGN(LinkedTopics unlinked, co_await describe_links(target, names));
  std::vector<std::string> unlinked_names;
  for (const std::string& name : names) {
    const client::ClusterMetadata& metadata = source.cluster().metadata();
    const client::TopicInfo* original = metadata.topic(name);
    const auto copy = unlinked.find(name);
    if (original != nullptr && copy != unlinked.end() &&
        names_topic(copy->second.mirror_source, topic_identity(metadata.cluster_id, original->id))) {
      links.copied.insert(unlinked.extract(copy));
    } else {
      unlinked_names.push_back(name);
    }
  }
  DOHLE_CO_ASSIGN(const LinkedTopics originals, co_await describe_links(source, unlinked_names));
  for (const std::string& name : unlinked_names) {
    client::Answer<LinkDecision> decision = LinkDecision{.problem = "is not known to every broker yet"};
    if (originals.contains(name) && unlinked.contains(name)) {
      decision = co_await link_topic(target, name, originals.at(name), unlinked.at(name), may_fail_back);
    }
    if (!decision) decision = LinkDecision{.problem = "cannot be made a mirror topic: " + decision.error().message};
    if (decision->mirror_source.empty()) {
      links.problems.push_back(fmt::format("The topic {} {}", name, decision->problem));
    } else {
      links.copied.insert(unlinked.extract(name)).position->second.mirror_source = decision->mirror_source;
    }
  }
  co_return links;
}

}  // namespace dohle::mirror
