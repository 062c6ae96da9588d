#include "metadata.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/format.h>

namespace dohle::registry {
namespace {

constexpr const char* kVersionProperty = "confluent:version";

bool is_empty(const Json& json) { return json.items().empty() && json.members().empty(); }

Json merged_members(const Json& older, const Json& newer) {
  Json out = Json::object(newer.members());
  for (const Json::Member& one : older.members()) {
    if (newer.find(one.name) == nullptr) out.add(one.name, one.value);
  }
  return sorted(out);
}

// Each once. Rules are told apart by their names.
Json merged_items(const Json& older, const Json& newer) {
  const auto same = [](const Json& a, const Json& b) {
    return a.is_object() ? a.text_of("name") == b.text_of("name") : a == b;
  };
  Json out = Json::array();
  for (const Json& one : older.items()) {
    if (std::ranges::none_of(newer.items(), [&](const Json& other) { return same(one, other); })) out.add(one);
  }
  for (const Json& one : newer.items()) out.add(one);
  return out;
}

}  // namespace

Json with_string_values(const Json& metadata) {
  if (metadata.is_null() || metadata.is_string()) return metadata;
  if (!metadata.is_array() && !metadata.is_object()) return metadata.dump();
  Json out = metadata.is_array() ? Json::array() : Json::object();
  for (const Json& item : metadata.items()) out.add(with_string_values(item));
  for (const Json::Member& one : metadata.members()) out.add(one.name, with_string_values(one.value));
  return out;
}

Json merged(const Json& older, const Json& newer) {
  if (older.is_null() || newer.is_null()) return older.is_null() ? newer : older;
  Json out = Json::object();
  const auto add = [&](const std::string& name) {
    const Json& before = older.member(name);
    const Json& after = newer.member(name);
    if (out.find(name) != nullptr) return;
    if (is_empty(before) || is_empty(after)) {
      out.add(name, after.is_null() || (is_empty(after) && !is_empty(before)) ? before : after);
    } else {
      out.add(name, after.is_array() ? merged_items(before, after) : merged_members(before, after));
    }
  };
  for (const Json::Member& one : older.members()) add(one.name);
  for (const Json::Member& one : newer.members()) add(one.name);
  return out;
}

void complete(SchemaContent& content, const SchemaVersion* previous, const Json* config) {
  if (previous != nullptr) {
    if (content.metadata.is_null()) content.metadata = previous->content.metadata;
    if (content.rule_set.is_null()) content.rule_set = previous->content.rule_set;
  }
  if (config == nullptr) return;
  const auto configured = [&](const std::string& name, const Json& own) {
    return merged(merged(config->member("default" + name), own), config->member("override" + name));
  };
  content.metadata = with_string_values(configured("Metadata", content.metadata));
  content.rule_set = configured("RuleSet", content.rule_set);
}

bool adds_metadata(const Json* config) {
  if (config == nullptr) return false;
  return std::ranges::any_of(config->members(), [](const Json::Member& one) {
    return (one.name.ends_with("Metadata") || one.name.ends_with("RuleSet")) && !one.value.is_null();
  });
}

Checked<> validate_rules(const Json& rule_set) {
  std::set<std::string> names;
  for (const auto& [list, rules] : rule_set.members()) {
    for (const Json& rule : rules.items()) {
      const std::string name = rule.text_of("name");
      const auto invalid = [&](std::string_view why) {
        return refuse(kInvalidRuleSet, fmt::format("Invalid rule '{}': {}", name.substr(0, 100), why));
      };
      if (name.empty() || rule.text_of("type").empty()) return invalid("it needs a name and a type");
      if (!names.insert(name).second) return invalid("another rule has the same name");
      const std::string mode = rule.text_of("mode", "WRITEREAD");
      const bool migrates = mode == "UPGRADE" || mode == "DOWNGRADE" || mode == "UPDOWN";
      if (list == "migrationRules" ? migrates : mode == "WRITE" || mode == "READ" || mode == "WRITEREAD") continue;
      return invalid(fmt::format("{} cannot have the mode {}", list.substr(0, 100), mode.substr(0, 100)));
    }
  }
  return {};
}

Json canonical(const Json& json) {
  Json out = Json::object();
  for (const Json::Member& one : json.members()) {
    const bool is_container = one.value.is_null() || one.value.is_array() || one.value.is_object();
    if (!is_container || !is_empty(one.value)) out.add(one.name, one.value);
  }
  return out.members().empty() ? Json() : sorted(out);
}

std::optional<std::int64_t> expected_version(const Json& metadata) {
  return parse_number<std::int64_t>(metadata.member("properties").text_of(kVersionProperty));
}

Json with_expected_version(const Json& metadata, std::optional<std::int64_t> version) {
  Json properties = Json::object();
  for (const Json::Member& one : metadata.member("properties").members()) {
    if (one.name != kVersionProperty) properties.add(one.name, one.value);
  }
  if (version) properties.add(kVersionProperty, std::to_string(*version));
  Json out = Json::object();
  for (const Json::Member& one : metadata.members()) {
    if (one.name != "properties") out.add(one.name, one.value);
  }
  out.add("properties", sorted(properties));
  return out;
}

std::set<std::string> reserved_fields(const Json& metadata) {
  std::set<std::string> out;
  const std::string text = metadata.member("properties").text_of("confluent:reserved");
  for (const auto part : std::views::split(text, ',')) {
    if (const std::string_view name = trimmed(std::string_view(part), " "); !name.empty()) out.emplace(name);
  }
  return out;
}

}  // namespace dohle::registry
