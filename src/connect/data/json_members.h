// Accessors for parsed JSON. A member that is absent or has another type is null or empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/properties.h>
#include <connect/value.h>

namespace dohle::connect {

[[nodiscard]] inline const Value& json_member(const Value& json, std::string_view name) {
  static const Value kNull;
  const Value* member = json.find(name);
  return member == nullptr ? kNull : *member;
}

[[nodiscard]] inline std::optional<std::int64_t> json_integer(const Value& json, std::string_view name) {
  const auto* number = json_member(json, name).as<std::int64_t>();
  return number == nullptr ? std::nullopt : std::optional(*number);
}

[[nodiscard]] inline const Value::List& json_items(const Value& json) {
  static const Value::List kEmpty;
  return json.as<Value::List>() == nullptr ? kEmpty : *json.as<Value::List>();
}

[[nodiscard]] inline Value settings_to_json(const PropertyMap& settings) {
  Value::Map out;
  for (const auto& [key, value] : settings) out.push_back({key, value});
  return out;
}

// The members that are strings. Nothing unless `json` is an object.
[[nodiscard]] inline std::optional<PropertyMap> json_strings(const Value& json) {
  const auto* members = json.as<Value::Map>();
  if (members == nullptr) return std::nullopt;
  PropertyMap out;
  for (const auto& [key, value] : *members) {
    if (const auto* text = value.as<std::string>()) out.emplace(*key.as<std::string>(), *text);
  }
  return out;
}

}  // namespace dohle::connect
