#include <security/secret_addresses.h>

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/property_lists.h>

namespace dohle::security {
namespace {

// The prefix of the component that a setting configures; empty for the connector itself.
std::string_view component_prefix(std::string_view key) {
  constexpr auto kPrefixes =
      std::to_array<std::string_view>({"key.converter.", "value.converter.", "header.converter.", "producer.override.",
                                       "consumer.override.", "admin.override."});
  constexpr std::string_view kTransforms = "transforms.";
  for (const std::string_view prefix : kPrefixes) {
    if (key.starts_with(prefix)) return prefix;
  }
  return key.starts_with(kTransforms) ? key.substr(0, key.find('.', kTransforms.size())) : std::string_view();
}

bool is_address_setting(std::string_view key, std::string_view value) {
  constexpr auto kEndings = std::to_array<std::string_view>({"url", "uri", "host", "hostname", ".port", "_port",
                                                             "server", "endpoint", "address", "addresse", "controller",
                                                             "broker", "contactpoint", "connection.string"});
  std::string name = "." + ascii_lower(key);
  if (name.ends_with('s')) name.pop_back();
  return key == "connector.class" || value.contains("://") ||
         std::ranges::any_of(kEndings, [&name](std::string_view ending) { return name.ends_with(ending); });
}

}  // namespace

std::optional<std::string> changed_address(std::string_view secret, const PropertyMap& before,
                                           const PropertyMap& after) {
  for (const PropertyMap* settings : {&after, &before}) {
    for (const auto& [key, value] : *settings) {
      if (component_prefix(key) != component_prefix(secret) || !is_address_setting(key, value)) continue;
      if (setting_text(before, key) != setting_text(after, key)) return key;
    }
  }
  return std::nullopt;
}

}  // namespace dohle::security
