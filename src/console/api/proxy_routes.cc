// The calls of Connect's and the Schema Registry's REST APIs that the page needs, under /connect and /registry. Only
// these are forwarded, and only to the addresses in the settings.
#include <array>
#include <chrono>
#include <functional>
#include <ranges>
#include <utility>
#include <vector>

#include <apply/reconcile.h>
#include <base/ascii.h>
#include <base/trim.h>
#include <console/secrets.h>
#include <fmt/format.h>

#include "api/api.h"
#include "api/json_fields.h"
#include "api/request_uses.h"
#include "records/masks.h"

namespace dohle::console {
namespace {

using client::Answer;
using runtime::Task;

struct Forwarded {
  const char* method;
  std::string_view path;
  Effect effect;
  std::string_view shape = "{}";
  PreviewTask (*previewer)(Call&) = nullptr;
};

PreviewTask preview_connector(Call& call);
PreviewTask preview_connector_offsets(Call& call);
PreviewTask preview_subject(Call& call);

// The names of a connector's settings are the worker's to check.
constexpr std::string_view kSettings = "null";
constexpr std::string_view kSchema =
    R"({"schema":"","schemaType":"","references":[{"name":"","subject":"","version":0}],"metadata":{},"ruleSet":{}})";

constexpr std::array kConnectRoutes{
    Forwarded{"GET", "/connectors", Effect::kReads},
    Forwarded{"POST", "/connectors", Effect::kChanges, R"({"name":"","config":{},"initial_state":""})"},
    Forwarded{"GET", "/connectors/{name}", Effect::kReads},
    Forwarded{"DELETE", "/connectors/{name}", Effect::kChanges, "{}", preview_connector},
    Forwarded{"PUT", "/connectors/{name}/config", Effect::kChanges, kSettings, preview_connector},
    Forwarded{"GET", "/connectors/{name}/status", Effect::kReads},
    Forwarded{"GET", "/connectors/{name}/topics", Effect::kReads},
    Forwarded{"PUT", "/connectors/{name}/pause", Effect::kChanges},
    Forwarded{"PUT", "/connectors/{name}/resume", Effect::kChanges},
    Forwarded{"PUT", "/connectors/{name}/stop", Effect::kChanges},
    Forwarded{"POST", "/connectors/{name}/restart", Effect::kChanges},
    Forwarded{"POST", "/connectors/{name}/tasks/{task}/restart", Effect::kChanges},
    Forwarded{"GET", "/connectors/{name}/offsets", Effect::kReads},
    Forwarded{"PATCH", "/connectors/{name}/offsets", Effect::kChanges, R"({"offsets":[{"partition":{},"offset":{}}]})",
              preview_connector_offsets},
    Forwarded{"DELETE", "/connectors/{name}/offsets", Effect::kChanges, "{}", preview_connector_offsets},
    Forwarded{"GET", "/connector-plugins", Effect::kReads},
    Forwarded{"GET", "/connector-plugins/{plugin}/config", Effect::kReads},
    // Validation makes the worker connect to the addresses in the settings.
    Forwarded{"PUT", "/connector-plugins/{plugin}/config/validate", Effect::kChanges, kSettings},
};

constexpr std::array kRegistryRoutes{
    Forwarded{"GET", "/subjects", Effect::kReads},
    Forwarded{"DELETE", "/subjects/{subject}", Effect::kChanges, "{}", preview_subject},
    Forwarded{"GET", "/subjects/{subject}/versions", Effect::kReads},
    Forwarded{"POST", "/subjects/{subject}/versions", Effect::kChanges, kSchema, preview_subject},
    Forwarded{"GET", "/subjects/{subject}/versions/{version}", Effect::kReads},
    Forwarded{"DELETE", "/subjects/{subject}/versions/{version}", Effect::kChanges, "{}", preview_subject},
    Forwarded{"GET", "/schemas/ids/{id}/versions", Effect::kReads},
    Forwarded{"POST", "/compatibility/subjects/{subject}/versions", Effect::kReads, kSchema},
    Forwarded{"GET", "/config", Effect::kReads},
    Forwarded{"GET", "/config/{subject}", Effect::kReads},
    Forwarded{"PUT", "/config/{subject}", Effect::kChanges, R"({"compatibility":""})", preview_subject},
};

Answer<std::string> target_of(const Call& call, std::string_view path) {
  std::string target;
  for (const auto part : std::views::split(path.substr(1), '/')) {
    std::string segment(part.begin(), part.end());
    if (segment.starts_with('{')) segment = call.parameter(segment.substr(1, segment.size() - 2));
    if (segment == "." || segment == "..") return bad_request("A name cannot be . or ..");
    target += "/" + http::encode_percent(segment);
  }
  return call.request.query.empty() ? target : target + "?" + http::encode_percent(call.request.query, "=&%");
}

// Longer than a worker's own 90 s, in which it may start a JVM or wait for a connector's server.
constexpr runtime::Duration kWorkerTimeout = std::chrono::seconds(100);
constexpr runtime::Duration kRegistryTimeout = std::chrono::seconds(30);

std::unexpected<client::KafkaError> hidden_schema() {
  return client::failure(protocol::ErrorCode::kClusterAuthorizationFailed,
                         "This needs the role viewer for a subject that has the schema.");
}

// Their errors take the form of this API's.
Task<Answer<Body>> send(RestClient& service, const char* method, std::string target, std::string body,
                        runtime::Duration timeout = kWorkerTimeout) {
  const std::vector<http::Header> headers{{"Content-Type", "application/json"}, {"Accept", "application/json"}};
  http::ClientRequest request{.method = method, .target = std::move(target), .headers = headers, .body = body};
  request.timeout = timeout;
  DOHLE_CO_ASSIGN(auto response, co_await service.send(std::move(request)));
  const auto json = parse_json(response.body.empty() ? "{}" : response.body);
  if (json && response.status / 100 == 2) co_return Body(json->dump());
  const bool is_about_request = response.status / 100 == 4 && response.status != 401 && response.status != 403;
  const std::string fallback = fmt::format("The service responded with HTTP status {}.", response.status);
  co_return error_body(is_about_request ? response.status : 502, "SERVICE_ERROR",
                       json ? json->text_of("message", fallback) : fallback);
}

// Null if there is no such connector.
Task<Answer<Json>> stored_settings(RestClient& service, std::string name) {
  if (name.empty() || name == "." || name == "..") co_return Json();
  DOHLE_CO_ASSIGN(const Body stored,
                  co_await send(service, "GET", "/connectors/" + http::encode_percent(name) + "/config", ""));
  if (stored.status == 404) co_return Json();
  if (stored.status == 200) co_return parse_json(stored.text).value_or(Json());
  co_return client::failure(protocol::ErrorCode::kNetworkException, "The connector's current settings cannot be read.");
}

// Without the subjects that the user may not see. A lookup may end in another context than the one that it names.
Answer<Json> visible_subjects(const Json& response, const security::Rights& rights) {
  const auto is_visible = [&rights](const Json& item) {
    return rights.may_see(security::kSubjectType, item.is_string() ? item.as_string() : item.text_of("subject"));
  };
  if (has(response, "subject") && !is_visible(response)) return hidden_schema();
  if (!response.is_array()) return response;
  std::vector<Json> items = response.items();
  std::erase_if(items, [&](const Json& item) { return !item.is_integer() && !is_visible(item); });
  return Json::array(std::move(items));
}

// The registry follows an alias with the console's rights, so the user needs `role` for its target too.
Task<Answer<>> check_alias_target(Call& call, std::string subject, Role role) {
  using security::ResourceUse;
  if (call.rights.role_on(security::kSubjectType, "", ResourceUse::Scope::kPrefix) >= role) co_return Answer<>{};
  DOHLE_CO_ASSIGN(const Body config, co_await send(call.monitor.registry_api(), "GET",
                                                   "/config/" + http::encode_percent(subject), "", kRegistryTimeout));
  if (config.status != 200 && config.status != 404)
    co_return client::failure(protocol::ErrorCode::kNetworkException, "The subject's configuration cannot be read.");
  const std::string alias = parse_json(config.text).value_or(Json()).text_of("alias");
  if (alias.empty()) co_return Answer<>{};
  ResourceUse target{security::kSubjectType, qualified_subject(alias, subject), role};
  const auto allowed = call.rights.check({&target, 1});
  if (!allowed) co_return client::failure(protocol::ErrorCode::kClusterAuthorizationFailed, allowed.error().message);
  co_return Answer<>{};
}

Reply forward_to_registry(Forwarded route, Call& call) {
  DOHLE_CO_TRY(co_await check_service_rights(call, route.effect));
  DOHLE_CO_ASSIGN(std::string target, target_of(call, route.path));
  if (route.path.contains("/subjects/")) {
    const Role role = request_uses(call.request, route.effect, call.body, nullptr).front().role;
    DOHLE_CO_TRY(co_await check_alias_target(call, call.parameter("subject"), role));
  }
  call.details = call.request.query;
  DOHLE_CO_ASSIGN(Body response, co_await send(call.monitor.registry_api(), route.method, std::move(target),
                                               call.request.body, kRegistryTimeout));
  if (route.effect == Effect::kChanges || response.status != 200 || !call.rights.is_limited()) co_return response;
  co_return visible_subjects(parse_json(response.text).value_or(Json()), call.rights);
}

// The list is an array of names, or an object by name.
Json visible_connectors(const Json& list, const security::Rights& rights) {
  Json visible = list.is_array() ? Json::array() : Json::object();
  for (const Json& name : list.items()) {
    if (rights.may_see(security::kConnectorType, name.as_string())) visible.add(name);
  }
  for (const auto& [name, entry] : list.members()) {
    if (rights.may_see(security::kConnectorType, name)) visible.add(name, entry);
  }
  return visible;
}

Reply forward_to_connect(Forwarded route, Call& call) {
  DOHLE_CO_TRY(co_await check_service_rights(call, route.effect));
  DOHLE_CO_ASSIGN(std::string target, target_of(call, route.path));
  RestClient& service = call.monitor.connect_api();
  const bool is_named = call.request.parameters.contains("name");
  const std::string name = is_named ? call.parameter("name") : call.body.text_of("name");
  if (!is_named) call.details = "name=" + Json(name).dump();
  std::string body = call.request.body;
  if (const Json* config = call.body.find("config"); config != nullptr) DOHLE_CO_TRY(resolve_masks(*config, Json()));
  if (route.shape == kSettings && needs_stored_settings(call.body)) {
    DOHLE_CO_ASSIGN(const Json stored, co_await stored_settings(service, name));
    DOHLE_CO_ASSIGN(const Json resolved, resolve_masks(call.body, stored));
    body = resolved.dump();
  }
  DOHLE_CO_ASSIGN(Body response, co_await send(service, route.method, std::move(target), std::move(body)));
  if (route.path.ends_with("/offsets")) co_return response;
  Json json = parse_json(response.text).value_or(Json());
  if (route.path == "/connectors" && route.effect == Effect::kReads && response.status == 200)
    json = visible_connectors(json, call.rights);
  const std::vector<MaskConfig>& masks = call.monitor.config().masks;
  Json settings;
  if (!masks.empty() && route.path.ends_with("/status")) {
    DOHLE_CO_ASSIGN(settings, co_await stored_settings(service, name));
  }
  response.text = with_hidden_secrets(with_masked_errors(json, settings, masks)).dump();
  co_return response;
}

Task<Answer<Json>> call_json(RestClient& service, std::string method, std::string target, Json body) {
  using enum protocol::ErrorCode;
  DOHLE_CO_ASSIGN(const Body response, co_await send(service, method.c_str(), std::move(target),
                                                     body.is_null() ? "" : body.dump(), kRegistryTimeout));
  Json json = parse_json(response.text).value_or(Json());
  if (response.status == 200) co_return json;
  const auto code = response.status == 502 ? kNetworkException : kInvalidRequest;
  co_return client::failure(response.status == 404 ? kResourceNotFound : code,
                            with_hidden_secrets(json).text_of("message"));
}

// A worker and a registry validate a change when they make it.
PreviewTask preview_service_edit(Call& call, apply::DeclaredState declared) {
  const apply::Platform platform{nullptr, std::bind_front(call_json, std::ref(call.monitor.registry_api())),
                                 std::bind_front(call_json, std::ref(call.monitor.connect_api()))};
  apply::PlanOptions options = plan_options(call);
  options.checks_edit = true;
  DOHLE_CO_ASSIGN(apply::Plan plan, co_await apply::prepare(platform, declared, options));
  co_return preview_of_plan(std::move(plan));
}

PreviewTask preview_connector(Call& call) {
  const bool is_deletion = call.request.method == "DELETE";
  if (!is_deletion && !call.is_reviewed()) co_return Preview{};
  DOHLE_CO_TRY(co_await check_service_rights(call, Effect::kChanges));
  const std::string& name = call.parameter("name");
  DOHLE_CO_ASSIGN(const Json stored, co_await stored_settings(call.monitor.connect_api(), name));
  // A PUT would create it again.
  if (stored.is_null()) {
    co_return client::failure(protocol::ErrorCode::kResourceNotFound,
                              "There is no such connector. Someone may have deleted it.");
  }
  apply::DeclaredState declared;
  declared.edit.emplace().owners[apply::connector_owner(name)] =
      is_deletion ? apply::Edit::Intent::kDelete : apply::Edit::Intent::kAlter;
  if (!is_deletion) {
    DOHLE_CO_ASSIGN(declared.connectors[name].config, resolve_masks(call.body, stored));
  }
  DOHLE_CO_ASSIGN(Preview preview, co_await preview_service_edit(call, std::move(declared)));
  preview.basis = sorted(stored).dump();
  co_return preview;
}

PreviewTask preview_connector_offsets(Call& call) {
  DOHLE_CO_TRY(co_await check_service_rights(call, Effect::kChanges));
  DOHLE_CO_ASSIGN(const std::string path, target_of(call, "/connectors/{name}"));
  DOHLE_CO_ASSIGN(const Json offsets, co_await call_json(call.monitor.connect_api(), "GET", path + "/offsets", Json()));
  const bool is_reset = call.request.method == "DELETE";
  co_return Preview{
      {{.owner = apply::connector_owner(call.parameter("name")),
        .text = is_reset ? "reset the offsets" : "change the offsets",
        .harm = is_reset ? "the connector copies everything again from the beginning"
                         : "the connector skips data, or copies it again",
        .values = {{"offsets", offsets.dump(), is_reset ? std::nullopt : std::optional(call.body.dump())}}}}};
}

PreviewTask preview_schema_deletion(Call& call, std::string subject) {
  const std::string version = find_or(call.request.parameters, "version");
  apply::DeclaredState declared;
  declared.edit.emplace().removed_schemas[subject] = {
      version == "-1" ? "latest" : version, ascii_lower(call.request.find_query("permanent").value_or("")) == "true"};
  co_return co_await preview_service_edit(call, std::move(declared));
}

PreviewTask preview_compatibility(Call& call, std::string subject) {
  apply::DeclaredState declared;
  declared.edit.emplace();
  declared.subjects[subject].compatibility = call.body.text_of("compatibility");
  DOHLE_CO_ASSIGN(Preview preview, co_await preview_service_edit(call, std::move(declared)));
  DOHLE_CO_ASSIGN(const Json config,
                  co_await call_json(call.monitor.registry_api(), "GET",
                                     apply::subject_config_path(subject) + "?defaultToGlobal=true", Json()));
  for (apply::Change& change : preview.changes) change.values.front().before = config.text_of("compatibilityLevel");
  co_return preview;
}

PreviewTask preview_schema(Call& call, std::string subject) {
  // The same text with other metadata or rules is another version, which the planner cannot tell.
  if (has(call.body, "metadata") || has(call.body, "ruleSet") || call.body.text_of("schema").empty())
    co_return Preview{};
  apply::DeclaredState declared;
  declared.edit.emplace();
  apply::Subject& wanted = declared.subjects[subject];
  wanted = {.schema = call.body.text_of("schema"), .type = call.body.text_of("schemaType", "AVRO")};
  if (has(call.body, "references")) wanted.references = call.body.member("references");
  DOHLE_CO_ASSIGN(Preview preview, co_await preview_service_edit(call, std::move(declared)));
  if (preview.changes.empty()) co_return bad_request("This schema is already the latest version.");
  if (preview.changes.front().sign == '+' && trimmed(subject) != subject)
    co_return bad_request("The name of a subject cannot begin or end with a space.");
  co_return preview;
}

PreviewTask preview_subject(Call& call) {
  const std::string& method = call.request.method;
  if (method != "DELETE" && !call.is_reviewed()) co_return Preview{};
  DOHLE_CO_TRY(co_await check_service_rights(call, Effect::kChanges));
  DOHLE_CO_TRY(target_of(call, "/{subject}"));
  const std::string& subject = call.parameter("subject");
  if (method == "PUT") co_return co_await preview_compatibility(call, subject);
  const Role role = request_uses(call.request, Effect::kChanges, call.body, nullptr).front().role;
  DOHLE_CO_TRY(co_await check_alias_target(call, subject, role));
  co_return co_await (method == "POST" ? preview_schema : preview_schema_deletion)(call, subject);
}

}  // namespace

Task<Answer<>> check_service_rights(Call& call, Effect effect) {
  if (!call.monitor.config().has_kafka_login) co_return Answer<>{};
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.monitor.snapshot());
  const bool is_change = effect == Effect::kChanges;
  if (snapshot->allows(is_change ? AclOperation::kAlter : AclOperation::kDescribeConfigs)) co_return Answer<>{};
  co_return client::failure(protocol::ErrorCode::kClusterAuthorizationFailed,
                            fmt::format("This needs the ACL {} on the cluster.",
                                        is_change ? "operation Alter" : "operations Describe and DescribeConfigs"));
}

Task<Answer<>> check_schema_rights(Call& call, std::int64_t id, std::string subject) {
  if (!call.rights.is_limited()) co_return Answer<>{};
  if (id <= 0 && !call.rights.may_see(security::kSubjectType, subject)) co_return hidden_schema();
  if (id <= 0) co_return co_await check_alias_target(call, std::move(subject), Role::kViewer);
  std::string target = fmt::format("/schemas/ids/{}/versions?subject={}", id, http::encode_percent(subject));
  DOHLE_CO_ASSIGN(const Body places,
                  co_await send(call.monitor.registry_api(), "GET", std::move(target), "", kRegistryTimeout));
  DOHLE_CO_ASSIGN(const Json visible, visible_subjects(parse_json(places.text).value_or(Json()), call.rights));
  co_return visible.items().empty() ? hidden_schema() : Answer<>();
}

void add_proxy_routes(Api& api) {
  const auto add = [&api](std::string_view service, const Forwarded& route, Reply (*forward)(Forwarded, Call&)) {
    const std::string path = fmt::format("/{}{}", service, route.path);
    if (route.previewer != nullptr)
      return api.add(route.method, path, route.previewer, std::bind_front(forward, route), route.shape);
    api.add(route.method, path, route.effect, std::bind_front(forward, route), route.shape);
  };
  for (const Forwarded& route : kConnectRoutes) add("connect", route, forward_to_connect);
  for (const Forwarded& route : kRegistryRoutes) add("registry", route, forward_to_registry);
}

}  // namespace dohle::console
