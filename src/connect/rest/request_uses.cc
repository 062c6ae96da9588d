// The resources and operations of a REST request, for authorization and the audit log. No I/O.
#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include <security/connector_uses.h>

#include "rest/rest_face.h"

namespace dohle::connect {
namespace {

using security::kConnectorType;
using security::ResourceUse;
using security::ResourceUses;
using security::Role;

// The body is read by the same functions as in the handlers, so that both see the same settings.
ResourceUses configuration_uses(const http::Request& request, const Json* response) {
  const Json* stored = response == nullptr ? nullptr : response->find("config");
  if (request.route == "/connectors") {
    const ConnectorCreation creation = read_creation(request.body).value_or(ConnectorCreation());
    ResourceUses uses = security::connector_uses(creation.name, creation.config, stored);
    if (creation.name.empty()) uses.front().scope = ResourceUse::Scope::kAny;  // the handler says what is wrong
    if (creation.target && *creation.target != TargetState::kStarted)
      uses.front().details.add("initial_state", *creation.target == TargetState::kPaused ? "PAUSED" : "STOPPED");
    return uses;
  }
  return security::connector_uses(name_of(request), properties_in(request).value_or(PropertyMap()), stored);
}

Json member_as_details(const http::Request& request, const std::string& name) {
  const Json body = dohle::parse_json(request.body).value_or(Json());
  return body.find(name) == nullptr ? Json::object() : Json::object({{name, *body.find(name)}});
}

}  // namespace

bool is_changing_request(const http::Request& request) {
  return request.method != "GET" && request.method != "HEAD" && !request.route.ends_with("/validate");
}

ResourceUses request_uses(const http::Request& request, const Json* response) {
  constexpr auto kOperatorEndings = std::to_array<std::string_view>({"/pause", "/resume", "/stop", "/restart"});
  const std::string& route = request.route;
  const bool is_change = is_changing_request(request);
  if (is_change && (route == "/connectors" || route.ends_with("/config"))) return configuration_uses(request, response);
  ResourceUse use{.type = security::kClusterType,
                  .role = is_change ? Role::kAdministrator : Role::kViewer,
                  .details = Json::object()};
  if (request.parameters.contains("connector")) {
    use.type = kConnectorType;
    use.name = name_of(request);
    const auto is_route = [&route](std::string_view ending) { return route.ends_with(ending); };
    if (std::ranges::any_of(kOperatorEndings, is_route)) use.role = Role::kOperator;
    if (route.ends_with("/offsets") && response != nullptr) use.details = member_as_details(request, "offsets");
  } else if (request.parameters.contains("logger")) {
    use.type = "LOGGER";
    use.name = request.parameters.at("logger");
    use.details = member_as_details(request, "level");
    if (request.find_query("scope") == "cluster") use.details.add("scope", "cluster");
  } else if (route == "/metrics") {
    use.type = kConnectorType;
    use.scope = ResourceUse::Scope::kPrefix;
  } else if (route == "/" || route == "/connectors" || route.starts_with("/connector-plugins")) {
    use.type = kConnectorType;
    use.scope = ResourceUse::Scope::kAny;
    // Validation makes the worker connect to the addresses in the settings.
    if (route.ends_with("/validate")) use.role = Role::kAdministrator;
  }
  return {std::move(use)};
}

}  // namespace dohle::connect
