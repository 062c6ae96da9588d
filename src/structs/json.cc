#include <dohle/json.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <stdexcept>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/json.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle::v1::structs {
namespace {

const dohle::Json& json_at(const void* node) { return *static_cast<const dohle::Json*>(node); }

// Nothing unless it is a number that fits into T.
template <typename T>
std::optional<T> number_as(const dohle::Json& json) {
  if (json.is_integer()) {
    if (std::is_unsigned_v<T> && json.as_integer() < 0) return std::nullopt;
    return static_cast<T>(json.as_integer());
  }
  return json.kind() == dohle::Json::Kind::kNumber ? parse_number<T>(json.as_string()) : std::nullopt;
}

// JSON has no numbers that are not finite; these are Jackson's strings for them.
template <typename T>
void write_floating(std::string& out, T number) {
  if (std::isfinite(number)) {
    fmt::format_to(std::back_inserter(out), "{}", number);
  } else {
    out += std::isnan(number) ? R"("NaN")" : number > 0 ? R"("Infinity")" : R"("-Infinity")";
  }
}

}  // namespace

bool is_utf8(std::string_view text) { return valid_utf8_size(text) == text.size(); }

void write_json_name(std::string& out, std::string_view name) {
  append_quoted(out, name);
  out += ':';
}

void write_json_text(std::string& out, std::string_view text) {
  if (is_utf8(text)) return append_quoted(out, text);
  out += fmt::format(R"({{"$base64":"{}"}})", base64_encode(as_bytes(text)));
}

void write_json_number(std::string& out, double number) { write_floating(out, number); }
void write_json_number(std::string& out, float number) { write_floating(out, number); }

void JsonValue::require(bool condition, std::string_view expected) const {
  if (condition) return;
  throw std::runtime_error(name_.empty() ? fmt::format("The JSON value is not {}", expected)
                                         : fmt::format("JSON member '{}' is not {}", name_, expected));
}

bool JsonValue::is_null() const { return json_at(node_).is_null(); }

bool JsonValue::boolean() const {
  require(json_at(node_).kind() == dohle::Json::Kind::kBool, "true or false");
  return json_at(node_).as_bool();
}

std::int64_t JsonValue::integer(std::int64_t min, std::int64_t max) const {
  const auto value = number_as<std::int64_t>(json_at(node_));
  require(value && *value >= min && *value <= max, "an integer that fits its field");
  return *value;
}

std::uint64_t JsonValue::unsigned_integer(std::uint64_t max) const {
  const auto value = number_as<std::uint64_t>(json_at(node_));
  require(value && *value <= max, "an integer that fits its field");
  return *value;
}

double JsonValue::number(double max) const {
  const dohle::Json& json = json_at(node_);
  if (json.is_integer()) return static_cast<double>(json.as_integer());
  const std::string& text = json.as_string();
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text == "Infinity" || text == "-Infinity") return text[0] == '-' ? -HUGE_VAL : HUGE_VAL;
  // The shortest text of the largest float is a little larger than it.
  constexpr double kRounding = 1 + 1e-7;
  const auto value = number_as<double>(json);
  require(value && std::abs(*value) / kRounding <= max, "a number that fits its field");
  return std::clamp(*value, -max, max);
}

std::string JsonValue::text() const {
  if (json_at(node_).is_string()) return json_at(node_).as_string();
  const dohle::Json& encoded = json_at(node_).member("$base64");
  const auto bytes = base64_decode(encoded.as_string());
  require(encoded.is_string() && bytes, "a string");
  return std::string(as_text(*bytes));
}

std::optional<JsonValue> JsonValue::member(std::string_view name) const {
  require(json_at(node_).is_object(), "an object");
  const dohle::Json* found = json_at(node_).find(name);
  return found == nullptr ? std::nullopt : std::optional(JsonValue(found, name));
}

void JsonValue::for_each_item(const Visitor& visit) const {
  require(json_at(node_).is_array(), "an array");
  for (const dohle::Json& item : json_at(node_).items()) visit({&item, name_});
}

void JsonValue::for_each_member(const Visitor& visit) const {
  const std::vector<dohle::Json>& items = json_at(node_).items();
  bool has_binary_key = false;
  for (std::size_t at = 0; at < items.size(); at += 2) has_binary_key |= items[at].find("$base64") != nullptr;
  require(json_at(node_).is_object() || (has_binary_key && items.size() % 2 == 0), "an object");
  for (std::size_t at = 0; at < items.size(); at += 2) visit({&items[at + 1], JsonValue(&items[at], name_).text()});
  for (const dohle::Json::Member& member : json_at(node_).members()) visit({&member.value, member.name});
}

Result<> JsonValue::parse(Bytes bytes, const Visitor& visit) {
  const auto json = parse_json(bytes.text());
  if (!json) return Error{ErrorCode::kInvalidRecord, "Not valid JSON: " + json.error().message};
  try {
    visit({&*json, {}});
    return {};
  } catch (const std::exception& failure) {
    return Error{ErrorCode::kInvalidRecord, failure.what()};
  }
}

}  // namespace dohle::v1::structs
