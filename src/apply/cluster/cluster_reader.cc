#include <apply/cluster_reader.h>

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <mirror/preserving/acl_probes.h>
#include <mirror/topic_limits.h>

namespace dohle::apply {
namespace {

using client::Admin;
using client::Answer;
using mirror::ConfigResource;
using protocol::ErrorCode;
using runtime::Task;
using TopicNames = std::vector<std::string>;

template <typename T>
Answer<T> while_reading(std::string_view what, std::string_view permission, Answer<T> response) {
  if (response) return response;
  client::KafkaError& error = response.error();
  const bool is_denied = error.code == ErrorCode::kClusterAuthorizationFailed;
  error.message = fmt::format("failed to read {}: {}", what,
                              is_denied ? fmt::format("you need {} on the cluster", permission) : error.message);
  return response;
}

auto topic_denied(const DeclaredState& declared, const std::string& name) {
  const std::string owner = topic_owner(name);
  return client::failure(
      ErrorCode::kTopicAuthorizationFailed,
      located(find_or(declared.locations, owner), owner + ": you need DESCRIBE and DESCRIBE_CONFIGS on the topic"));
}

Task<Answer<>> list_topics(Admin& admin, const DeclaredState& declared, ObservedState& out) {
  DOHLE_CO_TRY(co_await admin.refresh_metadata());
  for (const auto& [name, info] : admin.cluster().metadata().topics) {
    if (mirror::is_broker_topic(name) || info.partitions.empty()) continue;
    const auto sizes = to_vector(info.partitions, [](const auto& partition) { return partition.replicas.size(); });
    out.topics[name] = {static_cast<std::int32_t>(sizes.size()), static_cast<std::int32_t>(std::ranges::min(sizes))};
    const auto in_sync = to_vector(info.partitions, [](const auto& partition) { return partition.isr.size(); });
    out.in_sync[name] = static_cast<std::int32_t>(std::ranges::min(in_sync));
  }
  const std::string probe = mirror::probe_name("");
  TopicNames unlisted{probe};
  for (const auto& [name, topic] : declared.topics) {
    if (!out.topics.contains(name)) unlisted.push_back(name);
  }
  DOHLE_CO_ASSIGN(auto hidden, co_await mirror::find_hidden_topics(admin, std::move(unlisted)));
  out.may_hide_topics = hidden.erase(probe) > 0;
  if (!hidden.empty()) co_return topic_denied(declared, *hidden.begin());
  co_return Answer<>{};
}

// A partition has additional replicas while it is reassigned. Only a caller that may describe the cluster can see that.
Task<Answer<>> discount_reassignments(Admin& admin, TopicNames names, ObservedState& out) {
  const auto factors = co_await mirror::describe_replication_factors(admin, std::move(names));
  if (!factors && factors.error().code == ErrorCode::kClusterAuthorizationFailed) co_return Answer<>{};
  DOHLE_CO_TRY(factors);
  for (const auto& [name, replicas] : *factors) out.topics[name].replicas = replicas;
  co_return Answer<>{};
}

Task<Answer<>> read_settings_batch(Admin& admin, const DeclaredState& declared, TopicNames names, ObservedState& out) {
  const auto described = co_await mirror::describe_exact_settings(admin, ConfigResource::kTopic, names);
  if (!described && described.error().code == ErrorCode::kTopicAuthorizationFailed) {
    if (names.size() == 1) co_return topic_denied(declared, names.front());
    for (const std::string& name : names) DOHLE_CO_TRY(co_await read_settings_batch(admin, declared, {name}, out));
  }
  if (!described) co_return std::unexpected(described.error());
  for (const std::string& name : names) {
    const mirror::EffectiveSettings* settings = find_or_null(*described, name);
    if (settings == nullptr) out.topics.erase(name);
    Topic* topic = find_or_null(out.topics, name);
    if (topic == nullptr) continue;
    PropertyMap& limits = out.limits[name];
    for (const auto& [key, value] : settings->values) {
      if (settings->is_from(key, mirror::SettingOrigin::kOwn)) topic->settings[key] = value;
      if (mirror::is_topic_limit(key)) limits[key] = value;
    }
  }
  co_return Answer<>{};
}

// Topics that do not exist yet are described too, because that checks the permission.
Task<Answer<>> read_topic_settings(Admin& admin, const DeclaredState& declared, TopicNames names, ObservedState& out) {
  constexpr std::ptrdiff_t kTopicsPerRequest = 250;
  for (auto first = names.begin(); first != names.end();) {
    const auto last = first + std::min(kTopicsPerRequest, names.end() - first);
    DOHLE_CO_TRY(co_await read_settings_batch(admin, declared, TopicNames(first, last), out));
    first = last;
  }
  co_return Answer<>{};
}

// Prefers a broker that has just responded, so that one that is down does not delay the run.
Task<Answer<PropertyMap>> read_any_broker(Admin& admin) {
  DOHLE_CO_ASSIGN(auto brokers, co_await admin.brokers());
  std::ranges::partition(brokers, [&admin](std::int32_t id) { return admin.cluster().is_connected(id); });
  if (brokers.empty()) co_return client::failure(ErrorCode::kNetworkException, "no broker is available");
  const std::string name = std::to_string(brokers.front());
  DOHLE_CO_ASSIGN(auto described,
                  co_await mirror::describe_exact_settings(admin, ConfigResource::kBroker, {name}, brokers.front()));
  co_return std::move(described[name].values);
}

Task<Answer<>> read_cluster_resources(Admin& admin, const DeclaredState& declared, const Scope& scope,
                                      ObservedState& out) {
  const auto concerns = [&](const std::string& kind) {
    const auto first = declared.locations.lower_bound(kind);
    if (declared.edit && !declared.edit->names_of(kind).empty()) return true;
    return scope.has_any(kind) || (first != declared.locations.end() && first->first.starts_with(kind));
  };
  const Edit edit = declared.edit.value_or(Edit{});
  if (!declared.defaults.empty() || edit.removed_settings.contains(kClusterOwner) || concerns(kClusterOwner) ||
      concerns(setting_name(kClusterOwner, ""))) {
    auto response = co_await mirror::describe_exact_settings(admin, ConfigResource::kBroker, {std::string()});
    DOHLE_CO_ASSIGN(auto described, while_reading("the cluster's defaults", "DESCRIBE_CONFIGS", std::move(response)));
    out.defaults = std::move(described[""].values);
  }
  if (concerns("user:")) {
    DOHLE_CO_ASSIGN(out.credentials, while_reading("the users", "DESCRIBE", co_await mirror::list_scram_users(admin)));
  }
  if (concerns("user:") || concerns("principal:") || !declared.acls.empty() || !edit.removed_acls.empty()) {
    auto acls = while_reading("the ACLs", "DESCRIBE", co_await mirror::list_acls(admin));
    out.has_authorizer = acls || acls.error().code != ErrorCode::kSecurityDisabled;
    if (out.has_authorizer) {
      DOHLE_CO_ASSIGN(out.acls, std::move(acls));
    }
  }
  // These match both an owner and an entity_text().
  if (concerns("user") || concerns("client") || concerns("ip") || scope.contains(kClusterOwner) ||
      !declared.quotas.empty() || !edit.removed_quotas.empty()) {
    DOHLE_CO_ASSIGN(out.quotas, while_reading("the quotas", "DESCRIBE_CONFIGS", co_await mirror::list_quotas(admin)));
  }
  co_return Answer<>{};
}

}  // namespace

Task<Answer<ObservedState>> observe(Admin& admin, const DeclaredState& declared, const Scope& scope) {
  ObservedState out;
  DOHLE_CO_TRY(co_await list_topics(admin, declared, out));
  TopicNames with_more_replicas;
  for (const auto& [name, topic] : declared.topics) {
    const Topic* present = find_or_null(out.topics, name);
    if (present != nullptr && topic.replicas != kUnspecified && present->replicas > topic.replicas)
      with_more_replicas.push_back(name);
  }
  DOHLE_CO_TRY(co_await discount_reassignments(admin, std::move(with_more_replicas), out));
  DOHLE_CO_TRY(co_await read_topic_settings(admin, declared, map_keys(declared.topics), out));
  DOHLE_CO_TRY(co_await read_cluster_resources(admin, declared, scope, out));
  auto broker = co_await read_any_broker(admin);
  if (broker || broker.error().code != ErrorCode::kClusterAuthorizationFailed) {
    DOHLE_CO_ASSIGN(out.broker, std::move(broker));
  }
  co_return out;
}

Task<Answer<State>> export_state(Admin& admin, const std::optional<Scope>& given, Messages& warnings) {
  const Scope scope = given.value_or(Scope::parse({"all", "topic:_*"}).value());
  const DeclaredState nothing;
  ObservedState out;
  DOHLE_CO_TRY(co_await list_topics(admin, nothing, out));
  if (out.may_hide_topics && scope.has_all("topic:"))
    warnings.emplace_back("topics that you may not describe are not exported");
  std::erase_if(out.topics, [&](const auto& topic) { return !scope.contains(topic_owner(topic.first)); });
  DOHLE_CO_TRY(co_await discount_reassignments(admin, map_keys(out.topics), out));
  DOHLE_CO_TRY(co_await read_topic_settings(admin, nothing, map_keys(out.topics), out));
  DOHLE_CO_TRY(co_await read_cluster_resources(admin, nothing, scope, out));
  std::erase_if(out.credentials, [&](const auto& credential) { return !scope.contains(user_owner(credential.first)); });
  std::erase_if(out.acls, [&](const auto& acl) { return !scope.contains(principal_owner(acl.principal)); });
  std::erase_if(out.quotas, [&](const auto& quota) { return !scope.contains(quota_owner(quota.first.first)); });
  const auto is_left_out = [&warnings](const auto& setting) {
    const bool is_hidden = setting.second == mirror::kHiddenValue;
    if (is_hidden) warnings.push_back(setting.first + " is not exported, because brokers do not return its value");
    return is_hidden || is_operational_setting(setting.first);
  };
  std::erase_if(out.defaults, is_left_out);
  for (auto& [name, topic] : out.topics) std::erase_if(topic.settings, is_left_out);
  if (!out.credentials.empty()) warnings.emplace_back("passwords are not exported, because brokers do not return them");
  State& state = out;
  co_return std::move(state);
}

}  // namespace dohle::apply
