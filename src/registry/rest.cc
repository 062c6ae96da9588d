#include "rest.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <ranges>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/log.h>
#include <fmt/format.h>
#include <formats/parsed_schema.h>
#include <formats/schema_parser.h>

#include "monitoring.h"
#include "queries.h"
#include "registration.h"
#include "schema_lookup.h"
#include "settings_of_scope.h"
#include "subject_access.h"
#include "subject_requests.h"

namespace dohle::registry {

using runtime::Task;
using security::Role;

namespace {

constexpr std::string_view kOwnType = "application/vnd.schemaregistry.v1+json";
constexpr std::array<std::string_view, 3> kTypes = {kOwnType, "application/vnd.schemaregistry+json",
                                                    "application/json"};

// A request as the functions below read it. Lives no longer than the request.
struct Call {
  const http::Request* request = nullptr;
  Json body = Json::object();
  Defaults defaults;
  SubjectAccess* access = nullptr;

  [[nodiscard]] std::string parameter(const std::string& name) const { return find_or(request->parameters, name); }
  [[nodiscard]] std::string context() const {
    const std::string named = parameter("context");
    return named.empty() ? std::string(kDefaultContext) : context_named(named);
  }
  [[nodiscard]] Subject subject() const { return Subject::parse(parameter("subject"), context()); }
  // The same with its alias resolved, as all paths but /config and /mode take it.
  [[nodiscard]] Subject subject(const Catalog& catalog) const {
    const Subject named = subject();
    const Subject stored{std::string(kDefaultContext), ":" + named.context};  // see context_of_stored()
    return named.name.empty() && catalog.has_subject(stored.name, true) ? stored : resolve_alias(catalog, named);
  }
  // Where an id is looked for: the query may name a subject.
  [[nodiscard]] Subject scope(const Catalog& catalog) const {
    return resolve_alias(catalog, Subject::parse(text("subject"), context()));
  }
  // All values of a query parameter that may be repeated.
  [[nodiscard]] std::vector<std::string> texts(std::string_view name) const {
    std::vector<std::string> out;
    http::Request single;
    for (const auto part : std::views::split(request->query, '&')) {
      single.query.assign(part.begin(), part.end());
      if (auto value = single.find_query(name)) out.push_back(std::move(*value));
    }
    return out;
  }
  [[nodiscard]] std::string text(std::string_view name) const { return request->find_query(name).value_or(""); }
  [[nodiscard]] bool flag(std::string_view name) const { return ascii_lower(text(name)) == "true"; }
  // A negative number, as clients send it for "all", is none.
  [[nodiscard]] std::size_t number(std::string_view name, std::size_t otherwise) const {
    return parse_number<std::size_t>(text(name)).value_or(otherwise);
  }
  [[nodiscard]] ListOptions list() const {
    return {.prefix = text("subjectPrefix"),
            .deleted = flag("deleted"),
            .deleted_only = flag("deletedOnly"),
            .latest_only = flag("latestOnly"),
            .offset = number("offset", 0),
            .limit = number("limit", SIZE_MAX),
            .deleted_as_negative = flag("deletedAsNegative"),
            .aliases = flag("aliases"),
            .rule_type = text("ruleType"),
            .may_see = [this](std::string_view subject) { return access->may_see(subject); }};
  }
  [[nodiscard]] ViewOptions view() const {
    return {text("format"), text("referenceFormat") == "qualified", texts("findTags")};
  }
};

Defaults defaults_of(const RegistryConfig& config) {
  return {config.compatibility_level, config.validate_fields, config.validate_new_schemas, config.mode_is_mutable};
}

using Read = Checked<std::string> (*)(const Catalog& catalog, const Call& call);
using Write = Checked<Decision> (*)(const Catalog& catalog, const Call& call);

Checked<std::string> text_of(const Checked<Json>& json) {
  if (!json) return std::unexpected(json.error());
  return json->dump();
}

http::Response respond(const http::Request& request, int status, std::string_view body) {
  const std::string* accept = request.find_header("accept");
  std::string_view type = kOwnType;
  if (accept != nullptr && !accept->contains(kOwnType) && !accept->contains("*/*")) {
    const auto known = std::ranges::find_if(kTypes, [&](std::string_view one) { return accept->contains(one); });
    if (known != kTypes.end()) type = *known;
  }
  return {.status = status, .content_type = std::string(type), .body = {Slice::copy_of(as_bytes(body))}};
}

std::string error_body(int code, std::string_view message) {
  return Json::object().add("error_code", code).add("message", message).dump();
}

http::Response respond(const http::Request& request, const Checked<std::string>& answer) {
  if (answer) return respond(request, 200, *answer);
  return respond(request, answer.error().status(), error_body(answer.error().code, answer.error().message));
}

Checked<Json> read_body(const http::Request& request) {
  const std::string* type = request.find_header("content-type");
  const bool known = type == nullptr || type->starts_with("application/octet-stream") ||
                     std::ranges::any_of(kTypes, [&](std::string_view one) { return type->starts_with(one); });
  if (!known) return refuse(415, fmt::format("The body is {}, and {} is expected", type->substr(0, 100), kOwnType));
  auto body = parse_json(request.body);
  if (!body) return refuse(400, fmt::format("The body cannot be read: {}", body.error().message));
  if (!body->is_object()) return refuse(400, "The body has to be a JSON object");
  return std::move(*body);
}

// Exactly one of `read` and `write` is set.
struct Route {
  Read read = nullptr;
  Write write = nullptr;
  Role role = Role::kViewer;
  bool settled = false;  // see Service::ask
};

// Checks what the path and the body name. Lists filter themselves, and a lookup checks the version that it finds.
Checked<> authorize(const Catalog& catalog, const Call& call, const Route& route) {
  SubjectAccess& access = *call.access;
  access.uses.clear();  // a request may be decided several times
  const Subject named = call.subject();
  if (route.read != nullptr && call.parameter("subject").empty()) return access.require_any_role();
  const bool follows_alias = call.request->route.contains("/subjects/");
  const Subject subject = follows_alias ? call.subject(catalog) : named;
  // `force` skips the compatibility check, as a change of the level would.
  const Role role = route.write != nullptr && call.flag("force") ? Role::kAdministrator : route.role;
  if (subject.qualified() != named.qualified()) DOHLE_TRY(access.require(role, named));
  DOHLE_TRY(access.require(role, subject, change_details(call.body)));
  // Clients with more rights, such as the console, follow an alias too.
  if (const std::string alias = call.body.text_of("alias"); route.write != nullptr && !alias.empty())
    DOHLE_TRY(access.require(role, Subject::parse(alias, subject.context)));
  // An import chooses ids, which belong to the whole context.
  if (route.write != nullptr && ascii_upper(call.body.text_of("mode")) == "IMPORT")
    DOHLE_TRY(access.require(role, {subject.context, ""}));
  return access.require_references(catalog, read_references(call.body).value_or(std::vector<SchemaReference>()),
                                   subject.context);
}

Task<http::Response> serve(Service* service, const security::RestAccess* rest, const http::Request* request,
                           Route route) {
  SubjectAccess access{rest->rights_of(*request)};
  Call call{request, Json::object(), defaults_of(service->config()), &access};
  auto body = request->method == "POST" || request->method == "PUT" ? read_body(*request) : Json::object();
  if (body) call.body = std::move(*body);
  Checked<std::string> done;
  bool has_records = false;
  if (!body) {
    done = std::unexpected(body.error());
  } else if (route.write != nullptr) {
    const auto change = [&](const Catalog& catalog) -> Checked<Decision> {
      DOHLE_TRY(authorize(catalog, call, route));
      DOHLE_ASSIGN(Decision decision, route.write(catalog, call));
      has_records |= !decision.records.empty();
      access.note_answer(decision.answer);
      return decision;
    };
    done = co_await service->change(change);
  } else {
    const auto question = [&](const Catalog& catalog) -> Checked<std::string> {
      DOHLE_TRY(authorize(catalog, call, route));
      return route.read(catalog, call);
    };
    // With a subject, the response depends on aliases and on other contexts, which may have changed.
    done = co_await service->ask(question, route.settled && call.text("subject").empty());
  }
  const int status = done ? 200 : done.error().status();
  // Producers register their schemas at each start, which changes nothing.
  if (has_records || !done) rest->record(*request, route.write != nullptr, status, access.uses);
  if (route.write != nullptr && status >= 500) {
    log::warn("registry", "{} {}: {}", request->method, request->path.substr(0, 200), done.error().message);
  }
  if (route.write != nullptr && done && *done == "null") co_return http::Response{.status = 204};
  co_return respond(*request, done);
}

Task<http::Response> counted(Service* service, Task<http::Response> pending) {
  const runtime::MonotonicTime start = service->cluster().now();
  http::Response response = co_await std::move(pending);
  const runtime::MonotonicTime now = service->cluster().now();
  RestTraffic& traffic = service->traffic();
  ++traffic.responses[response.status];
  traffic.requests.record(1, now.ms());
  traffic.errors.record(response.status >= 400 ? 1 : 0, now.ms());
  traffic.latency_ms.record(std::chrono::duration<double, std::milli>(now - start).count(), now.ms());
  co_return response;
}

// Adds each path but those of the contexts twice: alone, and below a context.
class Table {
 public:
  Table(Service& service, const security::RestAccess& access, http::Routes& routes)
      : service_(&service), access_(&access), routes_(routes) {}

  void reads(const std::string& method, const std::string& path, Read read, bool settled = false) {
    add(method, path, {.read = read, .settled = settled});
  }
  void writes(const std::string& method, const std::string& path, Write write, Role role = Role::kAdministrator) {
    add(method, path, {.write = write, .role = role});
  }

 private:
  void add(const std::string& method, const std::string& path, Route route) {
    const auto handler = [service = service_, access = access_, route](const http::Request& request) {
      return counted(service, serve(service, access, &request, route));
    };
    routes_.add(method, path, handler);
    if (!path.starts_with("/contexts")) routes_.add(method, "/contexts/{context}" + path, handler);
  }
  Service* service_;
  const security::RestAccess* access_;
  http::Routes& routes_;
};

// A lookup may end in another context than the one that the request names.
Checked<Json> checked_view(const Catalog& catalog, const Call& call, const SchemaVersion& found) {
  const Subject subject = Subject::parse(found.subject);
  if (!call.access->may_see(found.subject)) DOHLE_TRY(call.access->require(Role::kViewer, subject));
  const ViewOptions view = call.view();
  if (!view.format.empty() || !view.tags_to_find.empty())
    DOHLE_TRY(call.access->require_references(catalog, found.content.references, subject.context));
  return view_of(catalog, found, view);
}

void add_subjects(Table& table) {
  table.reads("GET", "/subjects", [](const Catalog& catalog, const Call& call) -> Checked<std::string> {
    ListOptions options = call.list();
    if (call.parameter("context").empty() && call.texts("subjectPrefix").empty()) options.prefix = ":*:";
    return list_subjects(catalog, call.context(), options).dump();
  });
  table.reads("POST", "/subjects/{subject}", [](const Catalog& catalog, const Call& call) -> Checked<std::string> {
    DOHLE_ASSIGN(const SchemaVersion* found,
                 look_up_schema(catalog, call.subject(catalog), call.body, call.flag("normalize"), call.flag("deleted"),
                                call.defaults));
    return text_of(checked_view(catalog, call, *found));
  });
  table.writes("DELETE", "/subjects/{subject}", [](const Catalog& catalog, const Call& call) {
    return delete_subject(catalog, call.subject(catalog), call.flag("permanent"));
  });
  table.reads("GET", "/subjects/{subject}/versions", [](const Catalog& catalog, const Call& call) {
    return text_of(list_versions(catalog, call.subject(catalog), call.list()));
  });
  table.writes("POST", "/subjects/{subject}/versions", [](const Catalog& catalog, const Call& call) {
    return register_schema(catalog, call.subject(catalog), call.body, {call.flag("normalize"), call.flag("force")},
                           call.defaults);
  }, Role::kOperator);
  table.reads("GET", "/subjects/{subject}/metadata",
              [](const Catalog& catalog, const Call& call) -> Checked<std::string> {
                const std::vector<std::string> keys = call.texts("key");
                const std::vector<std::string> values = call.texts("value");
                std::vector<std::pair<std::string, std::string>> properties;
                for (std::size_t at = 0; at < keys.size() && at < values.size(); ++at)
                  properties.emplace_back(keys[at], values[at]);
                DOHLE_ASSIGN(const SchemaVersion* found,
                             find_with_metadata(catalog, call.subject(catalog), properties, call.flag("deleted")));
                return text_of(checked_view(catalog, call, *found));
              });
}

Checked<Json> view_by_version(const Catalog& catalog, const Call& call) {
  DOHLE_ASSIGN(const SchemaVersion* found, find_version_in_contexts(catalog, call.subject(catalog),
                                                                    call.parameter("version"), call.flag("deleted")));
  return checked_view(catalog, call, *found);
}

// By id or GUID. A subject and a version are shown only where the request names a subject.
Checked<Json> view_by_id(const Catalog& catalog, const Call& call) {
  const Subject scope = call.scope(catalog);
  const std::string guid = call.parameter("guid");
  DOHLE_ASSIGN(const SchemaVersion* found,
               guid.empty() ? find_id(catalog, scope, call.parameter("id")) : find_guid(catalog, guid));
  DOHLE_ASSIGN(found, call.access->readable_version(catalog, *found, !guid.empty()));
  DOHLE_ASSIGN(const Json view, checked_view(catalog, call, *found));
  Json out = Json::object();
  for (const auto& [name, value] : view.members()) {
    const bool is_place = name == "subject" || name == "version";
    if (is_place ? !call.text("subject").empty() : name != "id" && name != "deleted") out.add(name, value);
  }
  if (call.flag("fetchMaxId")) out.add("maxId", catalog.next_id(Subject::parse(found->subject).context) - 1);
  return out;
}

Checked<std::string> schema_text_of(const Checked<Json>& view) {
  if (!view) return std::unexpected(view.error());
  return view->text_of("schema");
}

void add_versions(Table& table) {
  constexpr const char* kVersion = "/subjects/{subject}/versions/{version}";
  table.reads("GET", kVersion,
              [](const Catalog& catalog, const Call& call) { return text_of(view_by_version(catalog, call)); });
  table.reads("GET", fmt::format("{}/schema", kVersion),
              [](const Catalog& catalog, const Call& call) { return schema_text_of(view_by_version(catalog, call)); });
  table.reads("GET", fmt::format("{}/referencedby", kVersion), [](const Catalog& catalog, const Call& call) {
    return text_of(list_referring(catalog, call.subject(catalog), call.parameter("version"), call.list()));
  });
  table.writes("POST", fmt::format("{}/tags", kVersion), [](const Catalog& catalog, const Call& call) {
    // The version may be found in another context, which is then the one that changes.
    const Subject named = call.subject(catalog);
    const auto found = find_version_in_contexts(catalog, named, call.parameter("version"));
    if (found && (*found)->subject != named.qualified()) {
      call.access->uses.clear();
      const auto allowed = call.access->require(Role::kOperator, Subject::parse((*found)->subject), change_details(call.body));
      if (!allowed) return Checked<Decision>(std::unexpected(allowed.error()));
    }
    return modify_tags(catalog, named, call.parameter("version"), call.body, call.defaults);
  }, Role::kOperator);
  table.writes("DELETE", kVersion, [](const Catalog& catalog, const Call& call) {
    return delete_version(catalog, call.subject(catalog), call.parameter("version"), call.flag("permanent"));
  });
  const Read compare = [](const Catalog& catalog, const Call& call) {
    return text_of(test_compatibility(catalog, call.subject(catalog), call.parameter("version"), call.body,
                                      call.flag("normalize"), call.flag("verbose"), call.defaults));
  };
  table.reads("POST", "/compatibility/subjects/{subject}/versions", compare);
  table.reads("POST", "/compatibility/subjects/{subject}/versions/{version}", compare);
}

void add_schemas(Table& table) {
  table.reads("GET", "/schemas", [](const Catalog& catalog, const Call& call) -> Checked<std::string> {
    return list_schemas(catalog, call.context(), call.list()).dump();
  });
  const Read types = [](const Catalog&, const Call&) { return text_of(Json::array_of(schema_types())); };
  table.reads("GET", "/schemas/types", types, true);
  const Read by_id = [](const Catalog& catalog, const Call& call) { return text_of(view_by_id(catalog, call)); };
  table.reads("GET", "/schemas/ids/{id}", by_id, true);
  table.reads("GET", "/schemas/guids/{guid}", by_id, true);
  table.reads(
      "GET", "/schemas/ids/{id}/schema",
      [](const Catalog& catalog, const Call& call) { return schema_text_of(view_by_id(catalog, call)); }, true);
  table.reads("GET", "/schemas/ids/{id}/subjects", [](const Catalog& catalog, const Call& call) {
    return text_of(list_places(catalog, call.scope(catalog), call.parameter("id"), true, call.list()));
  });
  table.reads("GET", "/schemas/ids/{id}/versions", [](const Catalog& catalog, const Call& call) {
    return text_of(list_places(catalog, call.scope(catalog), call.parameter("id"), false, call.list()));
  });
  table.reads("GET", "/schemas/guids/{guid}/ids", [](const Catalog& catalog, const Call& call) {
    return text_of(list_ids(catalog, call.parameter("guid"), call.list()));
  });
}

void add_settings(Table& table) {
  for (const char* path : {"/config", "/config/{subject}"}) {
    table.reads("GET", path, [](const Catalog& catalog, const Call& call) {
      return text_of(get_config(catalog, call.subject(), call.flag("defaultToGlobal"), call.defaults));
    });
    table.writes("PUT", path, [](const Catalog& catalog, const Call& call) {
      return put_config(catalog, call.subject(), call.body);
    });
    table.writes("DELETE", path, [](const Catalog& catalog, const Call& call) {
      return delete_config(catalog, call.subject(), call.defaults);
    });
  }
  for (const char* path : {"/mode", "/mode/{subject}"}) {
    table.reads("GET", path, [](const Catalog& catalog, const Call& call) {
      return text_of(get_mode(catalog, call.subject(), call.flag("defaultToGlobal")));
    });
    table.writes("PUT", path, [](const Catalog& catalog, const Call& call) {
      return put_mode(catalog, call.subject(), call.body, call.flag("force"), call.defaults);
    });
    table.writes("DELETE", path, [](const Catalog& catalog, const Call& call) {
      return delete_mode(catalog, call.subject(), call.flag("recursive"), call.defaults);
    });
  }
}

Task<http::Response> answer_text(const http::Request* request, std::string text) {
  co_return respond(*request, 200, text);
}

void add_about(Service& service, http::Routes& routes, const std::string& version) {
  routes.add("GET", "/", [](const http::Request& request) { return answer_text(&request, "{}"); });
  routes.add("GET", "/v1/metadata/version", [version](const http::Request& request) {
    return answer_text(&request, Json::object().add("version", version).add("commitId", "").dump());
  });
  routes.add("GET", "/v1/metadata/id", [&service](const http::Request& request) {
    Json clusters = Json::object();
    clusters.add("kafka-cluster", service.cluster().metadata().cluster_id);
    clusters.add("schema-registry-cluster", service.config().group_id);
    Json scope = Json::object();
    scope.add("path", Json::array());
    scope.add("clusters", std::move(clusters));
    return answer_text(&request, Json::object().add("scope", std::move(scope)).add("id", "").dump());
  });
}

}  // namespace

http::Routes make_routes(Service& service, const security::RestAccess& access, std::string version) {
  http::Routes routes;
  routes.refuse = [](int status, std::string_view why) { return respond({}, status, error_body(status, why)); };
  Table table(service, access, routes);
  add_subjects(table);
  add_versions(table);
  add_schemas(table);
  add_settings(table);
  table.reads("GET", "/contexts", [](const Catalog& catalog, const Call& call) -> Checked<std::string> {
    ListOptions options = call.list();
    options.prefix = call.text("contextPrefix");
    return list_contexts(catalog, options).dump();
  });
  table.writes("DELETE", "/contexts/{context}",
               [](const Catalog& catalog, const Call& call) { return delete_context(catalog, call.context()); });
  add_about(service, routes, version);
  add_monitoring_routes(service, routes);
  return routes;
}

}  // namespace dohle::registry
