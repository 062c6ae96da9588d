#include "cluster/api_versions_report.h"

#include <algorithm>
#include <map>

#include <base/collections.h>
#include <fmt/core.h>
#include <protocol/api_table.h>

#include "cli/admin_calls.h"

namespace dohle::app {

namespace {

std::string describe(const protocol::ApiVersionsResponse::ApiVersion& api) {
  const protocol::ApiInfo* known = protocol::find_api(api.api_key);
  std::string out = fmt::format("{}({}): {}", known == nullptr ? "UNKNOWN" : known->name, api.api_key, api.min_version);
  if (api.min_version != api.max_version) out += fmt::format(" to {}", api.max_version);
  if (known == nullptr) return out;
  if (known->max_unstable_version < api.min_version) return out + " [unusable: node too new]";
  if (api.max_version < known->min_version) return out + " [unusable: node too old]";
  return out + fmt::format(" [usable: {}]", std::min(known->max_unstable_version, api.max_version));
}

std::string describe(const protocol::ApiVersionsResponse& response) {
  std::map<std::int16_t, std::string> lines;
  for (const auto& api : response.api_keys) lines[api.api_key] = describe(api);
  for (const auto& api : protocol::api_table()) {
    if (api.on_broker) lines.try_emplace(api.key, fmt::format("{}({}): UNSUPPORTED", api.name, api.key));
  }
  return "(\n\t" + join(map_values(lines), ",\n\t") + "\n)";
}

}  // namespace

Task<int> show_api_versions(Admin& admin) {
  const auto brokers = co_await admin.brokers();
  if (!brokers) co_return exit_with(brokers.error().message);
  for (const std::int32_t id : *brokers) {
    const client::NodeInfo node = admin.cluster().metadata().nodes.at(id);
    const std::string title = fmt::format("{}:{} (id: {} rack: {} isFenced: false)", node.endpoint.host,
                                          node.endpoint.port, id, node.rack.value_or("null"));
    const auto answer = check_reply(co_await admin.call_node(id, api_versions_request()));
    fmt::print("{} -> {}\n", title, answer ? describe(answer->body) : "ERROR: " + answer.error().message);
  }
  co_return 0;
}

}  // namespace dohle::app
