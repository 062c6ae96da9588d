#include "config/topic_creation.h"

#include <algorithm>

#include <base/ascii.h>
#include <base/java_regex.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

constexpr std::string_view kPrefix = "topic.creation.";
constexpr std::string_view kGroups = "topic.creation.groups";
constexpr std::string_view kDefault = "default";

template <typename Number>
std::optional<Number> number_of(const std::string& text) {
  const auto number = parse_number<Number>(text);
  return number && (*number > 0 || *number == -1) ? number : std::nullopt;
}

PropertyMap settings_of(const PropertyMap& connector, std::string_view group) {
  return settings_under(connector, fmt::format("{}{}.", kPrefix, group));
}

std::vector<std::string> groups_of(const PropertyMap& connector) { return Config({}, connector).list(kGroups); }

bool matches_any(const PropertyMap& group, std::string_view key, const std::string& topic) {
  return std::ranges::any_of(Config({}, group).list(key), [&](const std::string& pattern) {
    const auto regex = JavaRegex::compile(pattern);
    return regex && regex->matches_name(topic);
  });
}

void apply_group(const PropertyMap& group, v1::NewTopic& out) {
  for (const auto& [key, value] : group) {
    if (key == "partitions") {
      out.partitions = number_of<std::int32_t>(value).value_or(-1);
    } else if (key == "replication.factor") {
      out.replication_factor = number_of<std::int16_t>(value).value_or(-1);
    } else if (key != "include" && key != "exclude") {
      out.configs[key] = value;
    }
  }
}

void check_group(const PropertyMap& connector, const std::string& group, ConfigErrors& out) {
  const PropertyMap settings = settings_of(connector, group);
  const auto wrong = [&](std::string_view key, std::string_view why) {
    const std::string name = fmt::format("{}{}.{}", kPrefix, group, key);
    out.push_back({name, fmt::format("{} {}", name, why)});
  };
  for (const auto& [key, value] : settings) {
    const bool is_wrong = (key == "partitions" && !number_of<std::int32_t>(value)) ||
                          (key == "replication.factor" && !number_of<std::int16_t>(value));
    if (is_wrong) wrong(key, fmt::format("is '{}'; expected a positive integer, or -1 for the broker default", value));
    if (key != "include" && key != "exclude") continue;
    for (const std::string& pattern : list_items(value)) {
      if (const auto regex = JavaRegex::compile(pattern); !regex) wrong(key, "has " + regex.error().message);
    }
  }
  if (group != kDefault && !settings.contains("include")) wrong("include", "is missing: which topics the group is for");
}

}  // namespace

std::optional<v1::NewTopic> topic_settings(const PropertyMap& connector, const std::string& topic) {
  if (settings_under(connector, kPrefix).empty()) return std::nullopt;
  v1::NewTopic out{.name = topic};
  apply_group(settings_of(connector, kDefault), out);
  for (const std::string& name : groups_of(connector)) {
    const PropertyMap group = settings_of(connector, name);
    if (!matches_any(group, "include", topic) || matches_any(group, "exclude", topic)) continue;
    // Of the default a group takes the two numbers alone.
    out.configs.clear();
    apply_group(group, out);
    break;
  }
  return out;
}

ConfigErrors check_topic_creation(const PropertyMap& connector) {
  ConfigErrors out;
  check_group(connector, std::string(kDefault), out);
  for (const std::string& group : groups_of(connector)) check_group(connector, group, out);
  return out;
}

bool is_of_topic_creation(std::string_view key) { return key.starts_with(kPrefix); }

}  // namespace dohle::connect
