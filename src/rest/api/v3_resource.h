// The resources of v3. A kind of resource is a table row and a function that lists its items; the routes that read
// it, its links and its shape follow from those.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/call.h"

namespace dohle::rest {

inline constexpr const char* kClusterPath = "/v3/clusters/{cluster}";

// Objects with a resource's own members. Those whose names begin with an underscore appear only in links.
using Items = runtime::Task<Outcome<std::vector<Json>>>;

using ItemVisitor = std::function<void(const Json& item)>;
// Passes each item to the visitor, so that a long list is never one tree. It may pass more than the path selects.
using ItemSource = runtime::Task<Outcome<>> (*)(const Call& call, ItemVisitor visit);

// The source of a short list.
template <Items (*kList)(const Call&)>
runtime::Task<Outcome<>> each_item(const Call& call, ItemVisitor visit) {
  DOHLE_CO_ASSIGN(const std::vector<Json> items, co_await kList(call));
  for (const Json& item : items) visit(item);
  co_return Outcome<>();
}

// In a pattern, {member} stands for that member of an item. Paths are below the cluster's.
struct Resource {
  std::string_view kind;
  ItemSource list;
  std::string_view path;           // a pattern
  std::string_view resource_name;  // a pattern for the end of its CRN
  std::string members;             // of its shape
  // Names and patterns. A link is left out if a member in its pattern is null.
  std::vector<std::pair<std::string_view, std::string_view>> links;
};

[[nodiscard]] Json resource_json(const Call& call, const Resource& resource, const Json& item);
[[nodiscard]] std::string resource_shape(const Resource& resource);

// The items of which each parameter in the path equals the corresponding member. `resource` is static.
[[nodiscard]] Route list_route(std::string_view path, std::string_view name, std::string_view summary,
                               const Resource& resource, std::string_view query = {});
// The same for one item, or 404.
[[nodiscard]] Route item_route(std::string_view path, std::string_view name, std::string_view summary,
                               const Resource& resource, std::string_view query = {});
// A route that changes something.
[[nodiscard]] Route change_route(std::string_view method, std::string_view path, std::string_view name,
                                 std::string_view summary, Handled (*handler)(Call&), int status, std::string body = {},
                                 std::string response = {});

}  // namespace dohle::rest
