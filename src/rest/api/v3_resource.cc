#include "api/v3_resource.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

namespace dohle::rest {
namespace {

constexpr std::array<std::pair<const char*, const char*>, 4> kMembersByParameter{
    {{"topic", "topic_name"}, {"group", "consumer_group_id"}, {"consumer", "consumer_id"}, {"name", "name"}}};

std::optional<std::string> expand_pattern(std::string_view pattern, const Json& item) {
  std::string out;
  for (std::size_t open = 0; (open = pattern.find('{')) != std::string_view::npos;) {
    const std::size_t close = pattern.find('}');
    const auto value = scalar_text(item.member(pattern.substr(open + 1, close - open - 1)));
    if (!value) return std::nullopt;
    out.append(pattern.substr(0, open)).append(http::encode_percent(*value));
    pattern.remove_prefix(close + 1);
  }
  return out.append(pattern);
}

bool matches_path(const Call& call, const Json& item) {
  const auto is_equal = [&](const auto& names) {
    const std::string wanted = call.parameter(names.first);
    return wanted.empty() || item.text_of(names.second) == wanted;
  };
  return std::ranges::all_of(kMembersByParameter, is_equal) &&
         (call.partition < 0 || item.integer_of("partition_id", -1) == call.partition) &&
         (call.broker < 0 || item.integer_of("broker_id", -1) == call.broker);
}

Handled read_item(const Call& call, const Resource& resource) {
  std::optional<Payload> found;
  const auto keep_first = [&](const Json& item) {
    if (!found && matches_path(call, item)) found = Payload(resource_json(call, resource, item));
  };
  DOHLE_CO_TRY(co_await resource.list(call, keep_first));
  if (!found) co_return reject(kNotFound, fmt::format("There is no such {}", resource.kind));
  co_return std::move(*found);
}

Handled read_list(const Call& call, const Resource& resource) {
  const std::string self =
      call.base_url + call.request.path + (call.request.query.empty() ? "" : "?") + call.request.query;
  std::string text = fmt::format(R"({{"kind":"{}List","metadata":{{"self":{},"next":null}},"data":[)", resource.kind,
                                 Payload(Json(self)).text);
  const auto append = [&](const Json& item) {
    if (!matches_path(call, item)) return;
    text.append(text.ends_with('[') ? "" : ",").append(Payload(resource_json(call, resource, item)).text);
  };
  DOHLE_CO_TRY(co_await resource.list(call, append));
  text += "]}";
  co_return Payload(200, std::move(text));
}

Route read_route(std::string_view path, std::string_view name, std::string_view summary, const Resource& resource,
                 std::string_view query, bool is_list) {
  std::string shape = resource_shape(resource);
  if (is_list)
    shape = R"({"kind": "string", "metadata": {"self": "string", "next?": "string"}, "data": [)" + shape + "]}";
  const auto handler = [&resource, is_list](const Call& call) {
    return is_list ? read_list(call, resource) : read_item(call, resource);
  };
  return {"GET", kClusterPath + std::string(path), std::string(name), summary, handler, 200, shape, "", query};
}

}  // namespace

Json resource_json(const Call& call, const Resource& resource, const Json& item) {
  const std::string& cluster_id = call.admin().cluster().metadata().cluster_id;
  const std::string cluster_url = call.base_url + "/v3/clusters/" + http::encode_percent(cluster_id);
  Json metadata = Json::object({{"self", cluster_url + expand_pattern(resource.path, item).value_or("")}});
  if (resource.kind != "KafkaAcl") {
    metadata.add("resource_name",
                 "crn:///kafka=" + cluster_id + expand_pattern(resource.resource_name, item).value_or(""));
  }
  Json out = Json::object({{"kind", resource.kind}, {"metadata", std::move(metadata)}, {"cluster_id", cluster_id}});
  for (const Json::Member& member : item.members()) {
    if (!member.name.starts_with('_')) out.add(member.name, member.value);
  }
  for (const auto& [name, pattern] : resource.links) {
    const auto path = expand_pattern(pattern, item);
    if (path) out.add(std::string(name), Json::object({{"related", cluster_url + *path}}));
  }
  return out;
}

std::string resource_shape(const Resource& resource) {
  std::string shape =
      R"({"kind": "string", "metadata": {"self": "string", "resource_name?": "string"}, "cluster_id": "string")";
  if (!resource.members.empty()) shape += ", " + resource.members;
  for (const auto& [name, pattern] : resource.links) {
    shape += fmt::format(R"(, "{}{}": {{"related": "string"}})", name, pattern.contains("{_") ? "?" : "");
  }
  return shape + "}";
}

Route list_route(std::string_view path, std::string_view name, std::string_view summary, const Resource& resource,
                 std::string_view query) {
  return read_route(path, name, summary, resource, query, true);
}

Route item_route(std::string_view path, std::string_view name, std::string_view summary, const Resource& resource,
                 std::string_view query) {
  return read_route(path, name, summary, resource, query, false);
}

Route change_route(std::string_view method, std::string_view path, std::string_view name, std::string_view summary,
                   Handled (*handler)(Call&), int status, std::string body, std::string response) {
  const std::string full_path = kClusterPath + std::string(path);
  return {method, full_path, std::string(name), summary, handler, status, std::move(response), std::move(body)};
}

}  // namespace dohle::rest
