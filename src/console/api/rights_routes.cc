// The rights of the user, in the cluster as a whole or for one topic, group, subject or connector.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "api/api.h"
#include "api/json_fields.h"
#include "api/service_topics.h"
#include "monitor/collector.h"

namespace dohle::console {
namespace {

// Without a name: what is allowed on at least one topic.
runtime::Task<std::int32_t> topic_operations(Call& call, std::optional<std::string> name) {
  if (name && name->size() > INT16_MAX) co_return 0;
  std::optional<std::vector<std::string>> names;
  if (name) names.emplace(1, *name);
  const auto reply = co_await call.admin().describe_topics(std::move(names));
  if (!reply) co_return AllowedOperations::kAll;
  std::uint32_t operations = 0;
  for (const auto& topic : reply->body.topics)
    operations |= static_cast<std::uint32_t>(topic.topic_authorized_operations);
  co_return static_cast<std::int32_t>(operations);
}

// Without a name: the highest role for any resource of the type.
Role role_for_query(const Call& call, std::string_view parameter, std::string_view type) {
  using enum security::ResourceUse::Scope;
  const std::string name = call.request.find_query(parameter).value_or("");
  return call.rights.role_on(type, name, name.empty() ? kAny : kName);
}

// What the cluster does not say counts as allowed: it checks each change anyway.
Reply get_rights(Call& call) {
  const bool is_of_subject = call.request.find_query("subject").has_value();
  const Roles roles{.cluster = call.rights.role_on(security::kClusterType, ""),
                    .topic = role_for_query(call, "topic", security::kTopicType),
                    .group = role_for_query(call, "group", security::kGroupType),
                    .service = is_of_subject ? role_for_query(call, "subject", security::kSubjectType)
                                             : role_for_query(call, "connector", security::kConnectorType)};
  AllowedOperations allowed;
  const auto snapshot = co_await call.monitor.snapshot();
  if (snapshot && std::ranges::count((*snapshot)->gaps, "cluster", &Gap::part) == 0) {
    allowed.cluster = (*snapshot)->cluster_operations.value_or(AllowedOperations::kAll);
    // The check of every topic is spared for a principal that may do everything with the cluster.
    const auto topic = call.request.find_query("topic");
    if (topic || !includes(allowed.cluster, AclOperation::kClusterAction)) {
      allowed.topic = co_await topic_operations(call, topic);
    }
    const auto group = (*snapshot)->groups.find(call.request.find_query("group").value_or(""));
    if (group != (*snapshot)->groups.end())
      allowed.group = co_await group_operations(call.monitor.cluster(), group->first, group->second);
  }
  if (const auto topic = call.request.find_query("topic"); topic && roles.topic == Role::kOperator) {
    if (co_await find_topic_owner(call.monitor, *topic) != TopicOwner::kApplication) allowed.topic = 0;
  }
  co_return object({{"rights", Json::array_of(rights_of(call.monitor.config(), roles, allowed))}});
}

}  // namespace

void add_rights_routes(Api& api) { api.add("GET", "/rights", Effect::kReads, get_rights); }

}  // namespace dohle::console
