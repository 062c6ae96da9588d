#include <controller/security/resource_authorization.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/topic_name.h>
#include <metadata/error_responses.h>
#include <metadata/security_requests.h>
#include <placement/settings.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using security::Access;
using security::AclOperation;
using security::Audit;

// Removes the items whose key is unique and for which `deny` returns true.
template <typename Item, typename KeyOf, typename Deny>
void erase_denied(std::vector<Item>& items, const KeyOf& key_of, const Deny& deny) {
  std::map<decltype(key_of(items.front())), int> occurrences;
  for (const Item& item : items) ++occurrences[key_of(item)];
  std::erase_if(items, [&](const Item& item) { return occurrences[key_of(item)] == 1 && deny(item); });
}

constexpr auto kTopicName = [](const auto& topic) { return topic.name.str(); };

bool controls_balancer(std::string_view setting) {
  return setting.starts_with("balancer.") && setting != placement::kRecentMovesSetting;
}

bool changes_balancer(const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource,
                      const MetadataImage& /*image*/) {
  return std::ranges::any_of(resource.configs, [](const auto& config) { return controls_balancer(config.name.get()); });
}

// AlterConfigs removes the settings that it does not name.
bool changes_balancer(const protocol::AlterConfigsRequest::AlterConfigsResource& resource, const MetadataImage& image) {
  placement::ConfigValues before = image.configs().of(ConfigResourceType::kBroker, resource.resource_name.str());
  std::erase_if(before, [](const auto& entry) { return !controls_balancer(entry.first); });
  placement::ConfigValues after;
  for (const auto& config : resource.configs) {
    if (!controls_balancer(config.name.get())) continue;
    if (!config.value || !after.emplace(config.name.str(), config.value->str()).second) return true;
  }
  return before != after;
}

template <typename Request>
Request::Response remove_denied_configs(Request& request, const Access& access, const MetadataImage& image) {
  typename Request::Response denied;
  const auto key_of = [](const auto& resource) {
    return std::pair(resource.resource_type, resource.resource_name.str());
  };
  erase_denied(request.resources, key_of, [&](const auto& resource) {
    const auto type = static_cast<ConfigResourceType>(resource.resource_type);
    ErrorCode error = authorize_config(access, AclOperation::kAlterConfigs, type, resource.resource_name);
    // The balancer reassigns partitions and elects leaders, which needs ALTER.
    if (error == ErrorCode::kNone && type == ConfigResourceType::kBroker && changes_balancer(resource, image) &&
        !access.allows_cluster(AclOperation::kAlter)) {
      error = ErrorCode::kClusterAuthorizationFailed;
    }
    if (error == ErrorCode::kNone) return false;
    auto& result = denied.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name.str();
    set_error(result, error);
    return true;
  });
  return denied;
}

}  // namespace

protocol::AlterConfigsResponse remove_denied(protocol::AlterConfigsRequest& request, const Access& access,
                                             const MetadataImage& image) {
  return remove_denied_configs(request, access, image);
}

protocol::IncrementalAlterConfigsResponse remove_denied(protocol::IncrementalAlterConfigsRequest& request,
                                                        const Access& access, const MetadataImage& image) {
  return remove_denied_configs(request, access, image);
}

protocol::CreatePartitionsResponse remove_denied(protocol::CreatePartitionsRequest& request, const Access& access,
                                                 const MetadataImage& /*image*/) {
  protocol::CreatePartitionsResponse denied;
  erase_denied(request.topics, kTopicName, [&](const auto& topic) {
    if (access.allows_topic(AclOperation::kAlter, topic.name)) return false;
    auto& result = denied.results.emplace_back();
    result.name = topic.name.str();
    result.error_code = number(ErrorCode::kTopicAuthorizationFailed);
    return true;
  });
  return denied;
}

protocol::CreateTopicsResponse remove_denied(protocol::CreateTopicsRequest& request, const Access& access,
                                             const MetadataImage& /*image*/) {
  protocol::CreateTopicsResponse denied;
  if (access.allows_cluster(AclOperation::kCreate, Audit::kSilent)) return denied;
  erase_denied(request.topics, kTopicName, [&](const auto& topic) {
    const bool is_never_created = topic.name.get() == kClusterMetadataTopic;
    if (is_never_created || access.allows_topic(AclOperation::kCreate, topic.name)) return false;
    auto& result = denied.topics.emplace_back();
    result.name = topic.name.str();
    set_error(result, {ErrorCode::kTopicAuthorizationFailed, "Authorization failed."});
    return true;
  });
  return denied;
}

// `image` must be the one that the controller decides on: a topic that it lacks is passed on unchecked.
protocol::DeleteTopicsResponse remove_denied(protocol::DeleteTopicsRequest& request, const Access& access,
                                             const MetadataImage& image) {
  protocol::DeleteTopicsResponse denied;
  if (access.allows_cluster(AclOperation::kDelete, Audit::kSilent)) return denied;
  const auto deny = [&denied](std::optional<Text> name, const Uuid& id) {
    denied.responses.push_back({.name = std::move(name), .topic_id = id});
    set_error(denied.responses.back(), ErrorCode::kTopicAuthorizationFailed);
    return true;
  };
  // Whether a topic exists, and the name that belongs to an id, are revealed only with DESCRIBE.
  const auto denies_name = [&](std::string_view name) {
    const bool may_describe = access.allows_topic(AclOperation::kDescribe, name);
    if (may_describe && image.topics().find(name) == nullptr) return false;
    if (may_describe && access.allows_topic(AclOperation::kDelete, name)) return false;
    return deny(Text(name), {});
  };
  const auto denies_id = [&](const Uuid& id) {
    const TopicImage* topic = image.topics().find(TopicId{id});
    if (topic == nullptr || access.allows_topic(AclOperation::kDelete, topic->name)) return false;
    const bool may_describe = access.allows_topic(AclOperation::kDescribe, topic->name, Audit::kSilent);
    return deny(may_describe ? std::optional(Text(topic->name)) : std::nullopt, id);
  };
  erase_denied(request.topic_names, [](const Text& name) { return name.str(); }, denies_name);
  const auto key_of = [](const auto& topic) {
    return std::pair(topic.name ? std::optional(topic.name->str()) : std::nullopt, topic.topic_id);
  };
  erase_denied(request.topics, key_of, [&](const auto& topic) {
    if (!topic.name) return denies_id(topic.topic_id);
    return topic.topic_id.is_zero() && denies_name(*topic.name);  // a name with an id is invalid
  });
  return denied;
}

void add_denied(protocol::CreatePartitionsResponse& response, const protocol::CreatePartitionsResponse& denied,
                const Access& /*access*/) {
  response.results.insert(response.results.end(), denied.results.begin(), denied.results.end());
}

// The settings of a new topic are returned only with DESCRIBE_CONFIGS (KIP-525).
void add_denied(protocol::CreateTopicsResponse& response, const protocol::CreateTopicsResponse& denied,
                const Access& access) {
  for (auto& topic : response.topics) {
    if (topic.error_code != 0 || access.allows_topic(AclOperation::kDescribeConfigs, topic.name, Audit::kSilent))
      continue;
    topic.topic_config_error_code = number(ErrorCode::kTopicAuthorizationFailed);
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    topic.configs.emplace();
  }
  response.topics.insert(response.topics.end(), denied.topics.begin(), denied.topics.end());
}

}  // namespace dohle::metadata
