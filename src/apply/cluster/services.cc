#include "cluster/services.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/ranges.h>

namespace dohle::apply {
namespace {

using client::Answer;
using protocol::ErrorCode;
using runtime::Task;

// Null for something that does not exist.
Task<Answer<Json>> get_if_present(const RestCall& api, std::string target) {
  Answer<Json> response = co_await api("GET", std::move(target), Json());
  if (!response && response.error().code == ErrorCode::kResourceNotFound) co_return Json();
  co_return response;
}

Task<Answer<std::vector<std::int64_t>>> list_versions(const RestCall& registry, std::string target) {
  DOHLE_CO_ASSIGN(const Json listed, co_await get_if_present(registry, std::move(target)));
  auto versions = to_vector(listed.items(), &Json::as_integer);
  std::ranges::sort(versions);
  co_return versions;
}

Task<Answer<>> observe_subject(const RestCall& registry, const DeclaredState& declared, const std::string& name,
                               ObservedSubject& out) {
  const std::string versions = subject_path(name) + "/versions";
  if (name != kDefaultEntityName) {
    DOHLE_CO_ASSIGN(out.versions, co_await list_versions(registry, versions));
  }
  if (declared.edit && find_or(declared.edit->removed_schemas, name).is_permanent) {
    DOHLE_CO_ASSIGN(out.deleted_versions, co_await list_versions(registry, versions + "?deleted=true"));
    std::erase_if(out.deleted_versions,
                  [&](std::int64_t version) { return std::ranges::count(out.versions, version) > 0; });
  }
  const Subject* wanted = find_or_null(declared.subjects, name);
  if (wanted == nullptr) co_return Answer<>{};
  if (!declared.edit || !wanted->compatibility.empty()) {
    DOHLE_CO_ASSIGN(const Json config, co_await get_if_present(registry, subject_config_path(name)));
    out.compatibility = config.text_of("compatibilityLevel");
  }
  if (wanted->schema.empty() || out.versions.empty()) co_return Answer<>{};
  DOHLE_CO_ASSIGN(const Json latest, co_await get_if_present(registry, versions + "/latest"));
  out.latest_schema = latest.text_of("schema");
  // Only the registry knows which texts are the same schema. It rejects one whose references are yet to be registered.
  const Answer<Json> found = co_await registry("POST", subject_path(name), wanted->request_body());
  if (found) out.declared_version = found->integer_of("version", -1);
  if (!found && found.error().is_retriable()) co_return std::unexpected(found.error());
  co_return Answer<>{};
}

// Of the response to a compatibility check, or to the validation of a connector.
Messages validation_errors(const Json& response) {
  Messages errors;
  if (const Json* is_compatible = response.find("is_compatible");
      is_compatible != nullptr && !is_compatible->as_bool()) {
    errors.emplace_back("the schema is not compatible");
    for (const Json& message : response.member("messages").items()) errors.push_back(message.as_string());
  }
  for (const Json& setting : response.member("configs").items()) {
    const Json& value = setting.member("value");
    for (const Json& error : value.member("errors").items())
      errors.push_back(fmt::format("{}: {}", value.text_of("name"), error.as_string()));
  }
  return errors;
}

}  // namespace

Task<Answer<>> observe_subjects(const Platform& platform, const DeclaredState& declared, const Scope& scope,
                                ObservedState& out) {
  std::set<std::string> names;
  for (const auto& [name, subject] : declared.subjects) names.insert(name);
  if (declared.edit) {
    for (const auto& [name, deletion] : declared.edit->removed_schemas) names.insert(name);
  }
  if (names.empty() && !scope.has_any("subject:")) co_return Answer<>{};
  if (!platform.registry)
    co_return client::failure(ErrorCode::kInvalidConfig,
                              "schemas need the address of a Schema Registry; pass --registry");
  if (scope.has_any("subject:")) {
    DOHLE_CO_ASSIGN(const Json listed, co_await platform.registry("GET", "/subjects", Json()));
    for (const Json& name : listed.items()) {
      if (scope.contains(subject_owner(name.as_string()))) names.insert(name.as_string());
    }
  }
  for (const std::string& name : names) {
    DOHLE_CO_TRY(co_await observe_subject(platform.registry, declared, name, out.subjects[name]));
  }
  co_return Answer<>{};
}

Task<Answer<>> observe_connectors(const Platform& platform, const DeclaredState& declared, const Scope& scope,
                                  ObservedState& out) {
  const bool is_edited = declared.edit && !declared.edit->names_of("connector:").empty();
  if (declared.connectors.empty() && !is_edited && !scope.has_any("connector:")) co_return Answer<>{};
  if (!platform.connect)
    co_return client::failure(ErrorCode::kInvalidConfig, "connectors need the address of Connect; pass --connect");
  DOHLE_CO_ASSIGN(const Json listed, co_await platform.connect("GET", "/connectors", Json()));
  for (const Json& item : listed.items()) {
    const std::string& name = item.as_string();
    Connector& connector = out.connectors[name];
    if (!declared.connectors.contains(name)) continue;
    DOHLE_CO_ASSIGN(connector.config, co_await platform.connect("GET", connector_path(name) + "/config", Json()));
    DOHLE_CO_ASSIGN(const Json status, co_await get_if_present(platform.connect, connector_path(name) + "/status"));
    // The API does not show the target state. One that has failed or is not assigned is meant to run.
    const std::string state = status.member("connector").text_of("state");
    connector.state = state == "PAUSED" || state == "STOPPED" ? state : "RUNNING";
  }
  co_return Answer<>{};
}

Task<Answer<>> call_service(const Platform& platform, const CallService& action, bool validate_only) {
  if (validate_only && !action.validation) co_return Answer<>{};
  const RestCall& api = action.service == CallService::Service::kRegistry ? platform.registry : platform.connect;
  const RestRequest& request = validate_only ? *action.validation : action.request;
  DOHLE_CO_ASSIGN(const Json response, co_await api(request.method, request.target, request.body));
  const Messages errors = validate_only ? validation_errors(response) : Messages();
  if (errors.empty()) co_return Answer<>{};
  co_return client::failure(ErrorCode::kInvalidConfig, fmt::to_string(fmt::join(errors, "; ")));
}

}  // namespace dohle::apply
