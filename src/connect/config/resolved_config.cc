#include "config/resolved_config.h"

#include <base/property_lists.h>
#include <base/trim.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

constexpr std::size_t kShortestSecret = 4;  // what is shorter stands in other words too

// The next "${provider:key}" or "${provider:path:key}"; empty when there is none.
std::string_view find_reference(std::string_view text) {
  for (std::size_t begin = text.find("${"); begin != std::string_view::npos; begin = text.find("${", begin + 2)) {
    const std::size_t end = text.find('}', begin);
    if (end == std::string_view::npos) break;
    const std::string_view found = text.substr(begin, end + 1 - begin);
    if (found.find(':') != std::string_view::npos) return found;
  }
  return {};
}

// The setting that would limit the worker's provider `name`; empty if it is set, or if the class is not Kafka's.
std::string missing_provider_limit(const PropertyMap& worker, const std::string& name) {
  const std::string prefix = fmt::format("config.providers.{}.", name);
  const std::string_view type = setting_text(worker, prefix + "class");
  if (!type.starts_with("org.apache.kafka.common.config.provider.")) return "";
  const std::string limit =
      prefix + (type.ends_with(".EnvVarConfigProvider") ? "param.allowlist.pattern" : "param.allowed.paths");
  return setting_text(worker, limit).empty() ? limit : "";
}

}  // namespace

Result<> check_provider_limits(const PropertyMap& settings, const PropertyMap& worker) {
  constexpr std::string_view kAutomaticProviders = "-Dorg.apache.kafka.automatic.config.providers";
  const bool may_declare =
      !worker.contains("plugin.path") || setting_text(worker, "java.options").contains(kAutomaticProviders);
  const std::vector<std::string> providers = list_items(setting_text(worker, "config.providers"));
  for (const auto& [key, value] : settings) {
    if (value.contains(kMemoryReference)) {
      return fail(Errc::kInvalidConfig, key + " refers to a secret of the MirrorMaker file; send the value itself");
    }
    if (!may_declare && key.ends_with("config.providers") && !trimmed(value).empty()) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("{} could read any file of the worker; declare the provider in the worker's settings, or "
                              "list its class in {} in java.options",
                              key, kAutomaticProviders));
    }
    for (const std::string& name : providers) {
      if (!value.contains(fmt::format("${{{}:", name))) continue;
      const std::string limit = missing_provider_limit(worker, name);
      if (limit.empty()) continue;
      return fail(Errc::kInvalidConfig,
                  fmt::format("{} refers to the config provider '{}', which has no limit; set {} on the worker", key,
                              name, limit));
    }
  }
  return {};
}

ResolvedConfig::ResolvedConfig(const PropertyMap& settings, const ConfigLookup& look_up) {
  for (const auto& [key, value] : settings) {
    auto resolved = look_up ? resolve(key, value, look_up) : value;
    if (!resolved) errors_.push_back({key, resolved.error().message});
    // Addresses may hold a password, and errors quote them.
    std::vector<std::string> addresses = list_items(value);
    addresses.insert(addresses.begin(), value);
    for (const std::string& address : addresses) {
      std::string harmless = address.contains("://") || address.starts_with("jdbc:") ? shown({}, key, address) : address;
      if (harmless != address) found_.emplace_back(address, std::move(harmless));
    }
    const std::string_view text = resolved ? *resolved : value;
    // The S3 sink's separator is usually white space.
    values_.emplace(key, key == "format.bytearray.separator" ? text : trimmed(text));
  }
}

Result<std::string> ResolvedConfig::resolve(const std::string& key, std::string_view value,
                                            const ConfigLookup& look_up) {
  std::string out;
  for (auto found = find_reference(value); !found.empty(); found = find_reference(value)) {
    const std::string reference(found);
    DOHLE_ASSIGN(std::string held, look_up(key, reference));
    const auto begin = static_cast<std::size_t>(found.data() - value.data());
    out += value.substr(0, begin);
    out += held;
    value.remove_prefix(begin + found.size());
    if (held != reference) found_.emplace_back(trimmed(held), reference);
  }
  return out.append(value);
}

std::string ResolvedConfig::concealed(std::string text) const {
  for (const auto& [value, reference] : found_) {
    if (value.size() < kShortestSecret) continue;
    for (std::size_t at = text.find(value); at != std::string::npos; at = text.find(value, at + reference.size())) {
      text.replace(at, value.size(), reference);
    }
  }
  return text;
}

bool is_reference(std::string_view value) { return !value.empty() && find_reference(value).size() == value.size(); }

}  // namespace dohle::connect
