#include "api/request_uses.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <console/secrets.h>
#include <fmt/format.h>
#include <re2/re2.h>
#include <security/acl.h>
#include <security/connector_uses.h>

#include "api/json_fields.h"

namespace dohle::console {
namespace {

using security::kConnectorType;
using security::kGroupType;
using security::kSubjectType;
using security::kTopicType;
using security::ResourceUse;
using security::ResourceUses;
using Scope = ResourceUse::Scope;

// Their handlers show only what the user may see.
constexpr auto kFilteredRoutes = std::to_array<std::string_view>(
    {"/rights", "/overview", "/brokers", "/brokers/{broker}", "/topics", "/groups", "/record-template",
     "/connect/connectors", "/connect/connector-plugins", "/connect/connector-plugins/{plugin}/config",
     "/registry/subjects", "/registry/schemas/ids/{id}/versions", "/registry/config", "/flow", "/clients", "/csv"});

// The members of bodies that hold no secret, with their names in the details.
constexpr auto kDetailNames = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"additional", "additional"},
    {"before", "before"},
    {"command", "command"},
    {"compatibility", "compatibility"},
    {"count", "partition_count"},
    {"create", "create"},
    {"drainedBroker", "drained_broker"},
    {"export", "export"},
    {"initial_state", "initial_state"},
    {"iterations", "iterations"},
    {"mark", "mark"},
    {"maxLagMs", "max_lag_ms"},
    {"name", "name"},
    {"references", "references"},
    {"replicationFactor", "replication_factor"},
    {"schemaType", "schemaType"},
    {"throttle", "throttle"},
    {"topics", "topics"},
});

// Splits rows that have a "topic" into lists that fit into an event.
std::vector<std::pair<std::string, Json>> partitions_by_topic(const Json& rows) {
  constexpr std::size_t kMaxRowsPerEvent = 500;
  std::vector<std::pair<std::string, Json>> lists;
  std::map<std::string, std::size_t> open;
  for (const Json& row : rows.items()) {
    const auto [list, is_new] = open.try_emplace(row.text_of("topic"));
    if (is_new || lists[list->second].second.items().size() == kMaxRowsPerEvent) {
      list->second = lists.size();
      lists.emplace_back(list->first, Json::array());
    }
    Json partition = Json::object();
    for (const auto& [name, value] : row.members()) {
      if (name == "error" && !value.is_null()) partition.add("failed", true);
      if (name != "error" && name != "topic") partition.add(name, value);
    }
    lists[list->second].second.add(std::move(partition));
  }
  return lists;
}

class UseFinder {
 public:
  UseFinder(const http::Request& request, Effect effect, const Json& body, const Json* result)
      : request_(request), body_(body), result_(result), is_change_(effect == Effect::kChanges) {
    constexpr std::string_view kCluster = "{cluster}";
    path_ = std::string_view(request.route).substr(request.route.find(kCluster) + kCluster.size());
    role_ = required_role(request.method, path_, effect);
  }

  [[nodiscard]] ResourceUses run() && {
    if (!is_change_ && std::ranges::count(kFilteredRoutes, path_) > 0) {
      add_target(security::kClusterType, parameter("cluster")).scope = Scope::kAny;
    } else if (path_.starts_with("/connect/")) {
      add_connector();
    } else if (path_.starts_with("/topics")) {
      add_topic();
    } else if (request_.parameters.contains("group")) {
      add_group();
    } else if (request_.parameters.contains("subject")) {
      add_subject();
    } else if (path_.ends_with("/configs")) {
      add_configs(add_target("BROKER", parameter("broker")));
    } else if (request_.parameters.contains("broker")) {
      add_target("BROKER", parameter("broker"));
    } else if (request_.parameters.contains("user")) {
      add_target("USER", parameter("user"));
    } else if (is_change_ && path_ == "/quotas") {
      add_quota();
    } else {
      add_cluster();
    }
    return std::move(uses_);
  }

 private:
  [[nodiscard]] std::string parameter(const std::string& name) const { return find_or(request_.parameters, name); }
  [[nodiscard]] const Json& member(std::string_view name) const { return body_.member(name); }

  // The reference is valid until the next use is added.
  ResourceUse& add_target(std::string_view type, std::string name) {
    Json details = Json::object();
    for (const auto& [from, to] : kDetailNames) {
      if (has(body_, from)) details.add(std::string(to), member(from));
    }
    return uses_.emplace_back(ResourceUse{type, std::move(name), role_, Scope::kName, std::move(details)});
  }

  // A rejected value may be a secret under the wrong name.
  void add_configs(ResourceUse& use) const {
    if (!has(body_, "configs")) return;
    Json configs = Json::array();
    for (const auto& [name, value] : member("configs").members()) {
      const bool is_shown = result_ != nullptr && (use.type != "BROKER" || is_public_broker_setting(name, value));
      Json change = object({{"name", name}, {"operation", value.is_null() ? "DELETE" : "SET"}});
      if (!value.is_null()) change.add("value", is_shown ? value : Json(kHiddenSecret));
      configs.add(std::move(change));
    }
    use.details.add("configs", std::move(configs));
  }

  void add_topic() {
    const bool is_resend = path_.ends_with("/resend");
    const std::string source = path_ == "/topics" ? body_.text_of("name") : parameter("topic");
    ResourceUse& use = add_target(kTopicType, is_resend ? body_.text_of("topic", source) : source);
    add_configs(use);
    if (is_change_ && has(body_, "partitions"))
      use.details.add(path_ == "/topics" ? "partition_count" : "partitions", member("partitions"));
    if (!is_change_ && result_ != nullptr) use.details.add("partitions", result_->member("partitions"));
    if (result_ != nullptr && has(*result_, "offset")) use.details.add("written", *result_);
    if (body_.find("value") != nullptr && member("value").is_null()) use.details.add("tombstone", true);
    if (!is_resend) return;
    Json edited = Json::array();
    for (const char* part : {"key", "value", "headers"}) {
      if (body_.find(part) != nullptr) edited.add(part);
    }
    use.details.add("edited", std::move(edited));
    if (use.name != source) uses_.push_back({kTopicType, source});
  }

  void add_group() {
    auto lists = partitions_by_topic(member("offsets"));
    if (lists.empty()) lists.emplace_back(body_.text_of("topic"), Json());
    for (auto& [topic, partitions] : lists) {
      ResourceUse& use = add_target(kGroupType, parameter("group"));
      add_configs(use);
      if (topic.empty()) continue;
      use.details.add("topic", topic);
      if (!partitions.is_null()) use.details.add("partitions", std::move(partitions));
      uses_.push_back({kTopicType, topic});
    }
    // A share group writes its dead letters there.
    const std::string dead_letters = member("configs").text_of("errors.deadletterqueue.topic.name");
    if (!dead_letters.empty()) uses_.push_back({kTopicType, dead_letters, Role::kOperator});
  }

  void add_subject() {
    const std::string subject = parameter("subject");
    ResourceUse& use = add_target(kSubjectType, subject);
    // It skips the compatibility check, as a change of the level would.
    if (is_change_ && ascii_lower(request_.find_query("force").value_or("")) == "true") use.role = Role::kAdministrator;
    if (result_ != nullptr && has(*result_, "id")) use.details.add("id", result_->member("id"));
    if (result_ != nullptr && result_->is_array()) use.details.add("versions", *result_);
    for (const Json& reference : member("references").items())
      uses_.push_back({kSubjectType, qualified_subject(reference.text_of("subject"), subject)});
    // These show the schemas that a version refers to.
    if (request_.find_query("format") || request_.find_query("findTags"))
      uses_.push_back({kSubjectType, "", Role::kViewer, Scope::kPrefix});
  }

  void add_connector() {
    // A validation is given the stored secrets of the connector that its settings name.
    const std::string name = request_.parameters.contains("name") ? parameter("name") : body_.text_of("name");
    const bool is_creation = path_ == "/connect/connectors";
    if (!is_creation && !path_.ends_with("/config")) {
      ResourceUse& use = add_target(kConnectorType, name);
      if (name.empty()) use.scope = Scope::kAny;
      if (result_ != nullptr && has(body_, "offsets")) use.details.add("offsets", member("offsets"));
      return;
    }
    PropertyMap settings;
    for (const auto& [key, value] : (is_creation ? member("config") : body_).members()) {
      if (!value.is_null()) settings[key] = value.is_string() ? value.as_string() : value.dump();
    }
    uses_ = security::connector_uses(name, settings, result_ == nullptr ? nullptr : result_->find("config"));
    if (is_creation && has(body_, "initial_state")) uses_.front().details.add("initial_state", member("initial_state"));
  }

  // The name is as in a broker's events.
  void add_quota() {
    std::string name;
    const Json entity = sorted(member("entity"));
    for (const auto& [type, value] : entity.members())
      name += fmt::format("{}{}={}", name.empty() ? "" : ",", type, value.is_null() ? "<default>" : value.as_string());
    Json quotas = Json::array();
    for (const auto& [key, value] : member("values").members()) quotas.add(object({{"name", key}, {"value", value}}));
    add_target("CLIENT_QUOTA", name).details.add("quotas", std::move(quotas));
  }

  void add_cluster() {
    ResourceUse& cluster = add_target(security::kClusterType, parameter("cluster"));
    if (!is_change_) return;
    if (!member("acls").items().empty()) cluster.details = Json();
    for (const Json& acl : member("acls").items()) {
      std::int8_t type = 1;
      const auto type_name = [&type] { return acl_name(security::AclResource{type}); };
      while (type_name() != "UNKNOWN" && type_name() != acl.text_of("resourceType")) ++type;
      Json& details = add_target(type_name(), acl.text_of("resourceName")).details;
      details.add("pattern", acl.text_of("patternType"));
      for (const char* field : {"principal", "host", "operation", "permission"}) details.add(field, acl.text_of(field));
    }
    const bool has_rows = result_ != nullptr && has(*result_, "partitions");
    for (auto& [topic, partitions] : partitions_by_topic((has_rows ? *result_ : body_).member("partitions")))
      uses_.push_back({kTopicType, topic, role_, Scope::kName, object({{"partitions", std::move(partitions)}})});
  }

  const http::Request& request_;
  const Json& body_;
  const Json* result_;
  bool is_change_;
  std::string_view path_;  // as in Api::add()
  Role role_ = Role::kAdministrator;
  ResourceUses uses_;
};

}  // namespace

ResourceUses request_uses(const http::Request& request, Effect effect, const Json& body, const Json* result) {
  return UseFinder(request, effect, body, result).run();
}

// The console cannot tell which settings of a broker's plug-ins are secret.
bool is_public_broker_setting(const std::string& name, const Json& value) {
  static const re2::RE2 kPublicName(R"(^(advertised|balancer|compression|cordoned|listeners|log|max|metric)\b)");
  static const re2::RE2 kPlainValue(R"(-?[\d.]+|true|false)");
  const Json setting = Json::object({{name, value}});
  return with_hidden_secrets(setting) == setting &&
         (re2::RE2::PartialMatch(name, kPublicName) || re2::RE2::FullMatch(value.as_string(), kPlainValue));
}

std::string qualified_subject(const std::string& name, const std::string& subject) {
  const bool takes_context = subject.starts_with(":.") && !name.starts_with(":.");
  return takes_context ? subject.substr(0, subject.find(':', 1) + 1) + name : name;
}

}  // namespace dohle::console
