#include "cli/config_providers.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string_view>
#include <vector>

#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <runtime/live/system.h>

#include "cli/name_matcher.h"
#include "cli/options.h"

namespace dohle::app {
namespace {

constexpr std::string_view kProviders = "config.providers";
constexpr std::string_view kPackage = "org.apache.kafka.common.config.provider.";

struct Variable {
  std::string_view provider;
  std::string path;  // may be empty
  std::string key;
};

// The value, or one sentence why there is none.
using Provider = std::function<Result<std::string>(const Variable&)>;

Result<std::string> find_in_environment(const ConfigSources& sources, const NameMatcher& allowed,
                                        const Variable& variable) {
  if (!variable.path.empty()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("the environment provider does not support a path such as '{}'", variable.path));
  }
  if (!allowed(variable.key)) return fail(Errc::kInvalidConfig, "allowlist.pattern does not match its name");
  if (auto value = sources.environment(variable.key)) return std::move(*value);
  return fail(Errc::kNotFound, "the environment has no such variable");
}

Result<std::string> allowed_path(const ConfigSources& sources, const Names& allowed, const std::string& path) {
  if (path.empty()) return fail(Errc::kInvalidConfig, "it names no path, as in ${provider:path:key}");
  if (allowed.empty()) return path;
  const auto real = sources.real_path(path);
  const auto holds = [&real](const std::string& parent) {
    return *real == parent || real->starts_with(parent.ends_with('/') ? parent : parent + "/");
  };
  if (real && std::ranges::any_of(allowed, holds)) return *real;
  return fail(Errc::kInvalidConfig, fmt::format("{} does not exist, or is not within allowed.paths", path));
}

Result<std::string> find_in_directory(const ConfigSources& sources, const Names& allowed, const Variable& variable) {
  DOHLE_ASSIGN(const std::string path, allowed_path(sources, allowed, variable.path));
  if (variable.key.contains('/') || variable.key.starts_with("..")) {
    return fail(Errc::kInvalidConfig, "the key must be the name of a file in the directory");
  }
  return runtime::read_file(sources.files, runtime::join_path(path, variable.key));
}

Result<std::string> find_in_file(const ConfigSources& sources, const Names& allowed,
                                 std::map<std::string, PropertyMap>& cache, const Variable& variable) {
  DOHLE_ASSIGN(const std::string path, allowed_path(sources, allowed, variable.path));
  if (!cache.contains(path)) {
    DOHLE_ASSIGN(const std::string text, runtime::read_file(sources.files, path));
    DOHLE_ASSIGN(cache[path], parse_java_properties(text, PropertiesEncoding::kUtf8));
  }
  if (const std::string* value = find_or_null(cache.at(path), variable.key)) return *value;
  return fail(Errc::kNotFound, fmt::format("{} has no such key", path));
}

Result<std::vector<std::string>> real_paths(const std::string& key, std::string_view text,
                                            const ConfigSources& sources) {
  std::vector<std::string> out;
  for (const std::string& path : split(text, ',')) {
    auto real = path.starts_with('/') ? sources.real_path(path) : std::nullopt;
    if (!real) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("{} contains '{}'; expected absolute paths that exist", key, path));
    }
    out.push_back(std::move(*real));
  }
  return out;
}

Result<Provider> make_provider(const std::string& name, const PropertyMap& properties, const ConfigSources& sources) {
  const std::string prefix = fmt::format("{}.{}.", kProviders, name);
  const auto value = [&](const std::string& key) { return find_or(properties, prefix + key); };
  const std::string type = value("class");
  const std::string known = type.starts_with(kPackage) ? type.substr(kPackage.size()) : "";
  if (known == "EnvVarConfigProvider") {
    const std::string pattern = value("param.allowlist.pattern");
    auto allowed = name_matcher(pattern.empty() ? ".*" : pattern);
    if (!allowed) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("'{}' for {}param.allowlist.pattern is not a valid regular expression", pattern, prefix));
    }
    return std::bind_front(find_in_environment, sources, std::move(*allowed));
  }
  if (known == "FileConfigProvider" || known == "DirectoryConfigProvider") {
    DOHLE_ASSIGN(auto allowed, real_paths(prefix + "param.allowed.paths", value("param.allowed.paths"), sources));
    if (known == "DirectoryConfigProvider") return std::bind_front(find_in_directory, sources, allowed);
    return std::bind_front(find_in_file, sources, allowed, std::map<std::string, PropertyMap>());
  }
  return fail(Errc::kInvalidConfig,
              fmt::format("'{}' for {}class is not allowed; valid values are {}EnvVarConfigProvider, "
                          "FileConfigProvider and DirectoryConfigProvider of the same package",
                          type, prefix, kPackage));
}

using Providers = std::map<std::string, Provider, std::less<>>;

// The variable that begins at `at`, and where it ends; nothing when the text there is none. A path ends at the first
// colon, and the rest is the key.
std::optional<std::pair<Variable, std::size_t>> variable_at(std::string_view text, std::size_t at) {
  const auto end = text.find('}', at);
  if (!text.substr(at).starts_with("${") || end == std::string_view::npos) return std::nullopt;
  std::string_view inner = text.substr(at + 2, end - at - 2);
  const auto colon = inner.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  Variable out{.provider = inner.substr(0, colon), .path = {}, .key = {}};
  inner.remove_prefix(colon + 1);
  if (const auto second = inner.find(':'); second != std::string_view::npos) {
    out.path = inner.substr(0, second);
    inner.remove_prefix(second + 1);
  }
  out.key = inner;
  return std::pair(std::move(out), end + 1);
}

Result<std::string> replace_all(const std::string& key, std::string_view text, const Providers& providers) {
  std::string out;
  for (std::size_t at = 0; at < text.size();) {
    const auto found = text[at] == '$' ? variable_at(text, at) : std::nullopt;
    const auto provider = found ? providers.find(found->first.provider) : providers.end();
    if (provider == providers.end()) {
      out += text[at++];
      continue;
    }
    auto value = provider->second(found->first);
    if (!value) {
      return fail(value.error().code, fmt::format("there is no value for {} in {}: {}",
                                                  text.substr(at, found->second - at), key, value.error().message));
    }
    out += *value;
    at = found->second;
  }
  return out;
}

}  // namespace

Result<PropertyMap> resolve_variables(PropertyMap properties, const ConfigSources& sources) {
  Providers providers;
  for (const std::string& name : trimmed_items(find_or(properties, kProviders))) {
    DOHLE_ASSIGN(providers[name], make_provider(name, properties, sources));
  }
  for (auto& [key, value] : properties) {
    if (key.starts_with(kProviders)) continue;
    DOHLE_ASSIGN(value, replace_all(key, value, providers));
  }
  return properties;
}

Result<PropertyMap> resolve_variables(PropertyMap properties) {
  const auto files = runtime::make_system_files();
  const auto environment = [](const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return value == nullptr ? std::nullopt : std::optional<std::string>(value);
  };
  return resolve_variables(std::move(properties),
                           {.environment = environment, .files = *files, .real_path = runtime::real_path});
}

}  // namespace dohle::app
