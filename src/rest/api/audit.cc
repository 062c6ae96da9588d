// The audit events of requests, in the form of a broker's events for the same changes.
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <security/rest_audit.h>

#include "api/cluster_queries.h"

namespace dohle::rest {
namespace {

using security::ResourceUse;

// A client cannot tell which settings of a broker's plug-ins are secret, so only harmless kinds are shown.
bool is_harmless_broker_config(std::string_view name, std::string_view value) {
  constexpr std::array kSecretWords{"pass", "secret", "key", "token", "credential"};
  constexpr std::array kPublicPrefixes{"advertised.", "compression.", "cordoned.", "listeners", "log.", "max."};
  if (std::ranges::any_of(kSecretWords, [&](const char* word) { return ascii_lower(name).contains(word); }))
    return false;
  return std::ranges::any_of(kPublicPrefixes, [&](const char* prefix) { return name.starts_with(prefix); }) ||
         value == "true" || value == "false" || value.find_first_not_of("-.0123456789") == std::string::npos;
}

// A rejected value may be a secret under the wrong name.
Json audited_configs(const Call& call, bool is_accepted) {
  Json configs = Json::array();
  for (const auto& [name, value, operation] : config_changes(call)) {
    Json change =
        Json::object({{"name", name}, {"operation", operation == ConfigEditType::kDelete ? "DELETE" : "SET"}});
    if (value) {
      const bool is_public = config_scope(call) == ConfigScope::kTopic || is_harmless_broker_config(name, *value);
      change.add("value", is_accepted && is_public ? value->get() : "[hidden]");
    }
    configs.add(std::move(change));
  }
  return configs;
}

ResourceUse topic_or_broker_change(const Call& call, bool is_accepted) {
  ResourceUse use{.type = security::kTopicType, .name = call.topic, .details = Json::object()};
  if (call.route.path.ends_with("/topics")) use.name = call.body.text_of("topic_name");
  if (config_scope(call) == ConfigScope::kBroker) use = {"BROKER", call.parameter("broker"), {}, {}, Json::object()};
  const auto add_number = [&](const char* member, const char* detail) {
    if (const Json& number = call.body.member(member); number.is_integer()) use.details.add(detail, number);
  };
  add_number("partitions_count", "partition_count");
  add_number("replication_factor", "replication_factor");
  const Json& assignments = call.body.member("replicas_assignments");
  if (is_accepted && !assignments.is_null()) use.details.add("assignments", assignments);
  Json configs = audited_configs(call, is_accepted);
  if (!configs.items().empty()) use.details.add("configs", std::move(configs));
  return use;
}

// The ACLs to create, or those that were deleted; the filter if it deleted none.
security::ResourceUses acl_changes(const Call& call, const Payload& response) {
  const bool is_deletion = call.route.method == "DELETE";
  const Json list = is_deletion ? parse_json(response.text).value_or(Json()) : call.body;
  std::vector<Json> acls = list.member("data").items();
  if (acls.empty()) acls.push_back(is_deletion ? call.query : call.body);
  security::ResourceUses uses;
  for (const Json& acl : acls) {
    Json details = Json::object({{"pattern", ascii_upper(acl.text_of("pattern_type"))},
                                 {"principal", acl.text_of("principal")},
                                 {"host", acl.text_of("host")},
                                 {"operation", ascii_upper(acl.text_of("operation"))},
                                 {"permission", ascii_upper(acl.text_of("permission"))}});
    const auto type = static_cast<security::AclResource>(acl_code<security::AclResource>(acl, "resource_type"));
    uses.push_back({.type = acl_name(type), .name = acl.text_of("resource_name"), .details = std::move(details)});
  }
  return uses;
}

}  // namespace

void audit_call(security::AuditLog& log, const Call& call, const Payload& response) {
  const Route& route = call.route;
  const bool is_change = !route.is_v2() && route.method != "GET" && route.body_use != BodyUse::kUnparsed &&
                         !call.body.member("validate_only").as_bool();
  if (!is_change && response.status != 401 && response.status != 403) return;
  security::RestOutcome outcome{is_change ? security::AuditCategory::kChange : security::AuditCategory::kDenial,
                                response.status};
  security::ResourceUses uses;  // none stands for the path
  if (call.identity != nullptr) {
    outcome.user = call.identity->user();
    if (is_change && route.path.contains("/acls")) {
      uses = acl_changes(call, response);
    } else if (is_change) {
      uses.push_back(topic_or_broker_change(call, response.status < 400));
    }
  }
  security::record_rest_request(log, call.request, outcome, uses);
}

}  // namespace dohle::rest
