// Generates the OpenAPI description from the route table.
#include <map>
#include <utility>
#include <vector>

#include <base/ascii.h>

#include "api/call.h"

namespace dohle::rest {
namespace {

Json openapi_content(const std::vector<std::string>& media_types, const Json& schema) {
  Json content = Json::object();
  for (const std::string& type : media_types) content.add(type, Json::object({{"schema", schema}}));
  return content;
}

// `has_records`: the body has keys and values.
std::vector<std::string> media_types_of(const Route& route, bool has_records) {
  if (!route.has_formats() || !has_records) return {std::string(route.is_v2() ? kV2MediaType : kJsonMediaType)};
  std::vector<std::string> types;
  for (int format = 0; format <= std::to_underlying(Format::kProtobuf); ++format) {
    types.push_back(media_type_of(static_cast<Format>(format)));
  }
  return types;
}

Json openapi_parameters(const Route& route) {
  Json parameters = Json::array();
  const auto add = [&parameters](std::string_view name, const char* place, bool is_required, const Json& shape) {
    parameters.add(
        Json::object({{"name", name}, {"in", place}, {"required", is_required}, {"schema", openapi_schema(shape)}}));
  };
  for (std::size_t open = 0; (open = route.path.find('{', open)) != std::string::npos; ++open) {
    const std::string name = route.path.substr(open + 1, route.path.find('}', open) - open - 1);
    add(name, "path", true, name == "partition" || name == "broker" ? "int32" : "string");
  }
  const Json query = parse_shape(route.query);
  for (const Json::Member& member : query.members()) {
    add(member_name(member), "query", !member.name.ends_with('?'), member.value);
  }
  return parameters;
}

Json openapi_operation(const Route& route) {
  Json success = Json::object({{"description", "Success"}});
  if (!route.response.empty()) {
    Json content =
        openapi_content(media_types_of(route, route.method == "GET"), openapi_schema(parse_shape(route.response)));
    if (route.summary.contains(kEventsMediaType)) content.add(std::string(kEventsMediaType), Json::object());
    success.add("content", std::move(content));
  }
  Json responses = Json::object({{route.status == 201 ? "2XX" : std::to_string(route.status), std::move(success)},
                                 {"default", Json::object({{"$ref", "#/components/responses/Error"}})}});
  const char* tag = route.name.empty() ? "monitoring" : (route.is_v2() ? "v2" : "v3");
  Json operation = Json::object({{"summary", route.summary},
                                 {"tags", Json::array({tag})},
                                 {"parameters", openapi_parameters(route)},
                                 {"responses", std::move(responses)}});
  if (!route.name.empty()) operation.add("x-route-name", route.name + (route.has_formats() ? "{format}" : ""));
  if (!route.body.empty() && route.method != "GET") {
    Json content = openapi_content(media_types_of(route, true), openapi_schema(parse_shape(route.body), true));
    operation.add("requestBody",
                  Json::object({{"required", route.body_use != BodyUse::kOptional}, {"content", std::move(content)}}));
  }
  return operation;
}

}  // namespace

Json openapi_description(const RouteTable& routes, const std::string& server_url) {
  std::map<std::string, Json> by_path;
  for (const Route& route : routes) {
    by_path.try_emplace(route.path, Json::object())
        .first->second.add(ascii_lower(route.method), openapi_operation(route));
  }
  Json paths = Json::object();
  for (auto& [path, operations] : by_path) paths.add(path, std::move(operations));
  const Json error_schema = openapi_schema(parse_shape(R"({"error_code": "int32", "message": "string"})"));
  const Json error = Json::object(
      {{"description", "The first three digits of error_code are the HTTP status"},
       {"content", openapi_content({std::string(kJsonMediaType), std::string(kV2MediaType)}, error_schema)}});
  return Json::object({{"openapi", "3.0.3"},
                       {"info", Json::object({{"title", "Dohle REST proxy"}, {"version", "3"}})},
                       {"servers", Json::array({Json::object({{"url", server_url}})})},
                       {"paths", std::move(paths)},
                       {"components", Json::object({{"responses", Json::object({{"Error", error}})}})}});
}

}  // namespace dohle::rest
