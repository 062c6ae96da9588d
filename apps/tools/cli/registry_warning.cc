#include "cli/registry_warning.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/ranges.h>

#include "cli/admin_calls.h"

namespace dohle::app {
namespace {

constexpr std::string_view kRegistryUrl = "confluent.schema.registry.url";

bool turns_on_validation(const client::Properties& configs) {
  const auto is_on = [&configs](std::string_view name) { return ascii_lower(setting_text(configs, name)) == "true"; };
  return is_on("confluent.key.schema.validation") || is_on("confluent.value.schema.validation");
}

Task<Answer<std::set<std::string>>> brokers_without_registry(client::Admin& admin) {
  DOHLE_CO_ASSIGN(const auto ids, co_await admin.brokers());
  std::set<std::string> brokers;
  protocol::DescribeConfigsRequest request;
  for (const auto id : ids) {
    brokers.insert(std::to_string(id));
    add_resource(request, ConfigScope::kBroker, std::to_string(id), {Text(kRegistryUrl)});
  }
  // A broker describes this setting only if it is set, and hides its value.
  DOHLE_CO_TRY(co_await client::for_each_config(admin, std::move(request), [&brokers](const auto& broker, const auto&) {
    brokers.erase(broker.resource_name.str());
  }));
  co_return brokers;
}

}  // namespace

Task<void> warn_of_brokers_without_registry(client::Admin& admin, client::Properties configs) {
  if (!turns_on_validation(configs)) co_return;
  const auto brokers = co_await brokers_without_registry(admin);
  if (!brokers) {
    fmt::print(stderr,
               "WARNING: It is unknown whether every broker has {}, because their settings cannot be described: {}\n",
               kRegistryUrl, brokers.error().message);
    co_return;
  }
  if (brokers->empty()) co_return;
  fmt::print(stderr,
             "WARNING: These brokers have no {}: {}. They cannot validate this topic, so they reject all of its new "
             "records unless it has schema.validation.mode=count. Add the setting to their files, and restart them.\n",
             kRegistryUrl, fmt::join(*brokers, ", "));
}

}  // namespace dohle::app
