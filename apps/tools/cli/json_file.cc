#include "cli/json_file.h"

#include <algorithm>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/core.h>

namespace dohle::app {
namespace {

// Columns count characters, not bytes.
std::unexpected<Complaint> json_syntax_error(std::string_view text, std::size_t offset) {
  const auto starts_character = [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) != 0x80U; };
  const std::string_view before = text.substr(0, offset);
  const std::string_view line = before.substr(before.rfind('\n') + 1);
  const std::string_view rest = text.substr(offset);
  std::string why = "the text ends too early";
  if (!rest.empty()) {
    const auto end = std::find_if(rest.begin() + 1, rest.end(), starts_character);
    why = fmt::format("unexpected '{}'", std::string_view(rest.begin(), end));
  }
  return complain(fmt::format("JSON does not parse at line {}, column {}: {}", 1 + std::ranges::count(before, '\n'),
                              1 + std::ranges::count_if(line, starts_character), why));
}

}  // namespace

Checked<Json> parse_json_file(std::string_view bytes) {
  constexpr std::size_t kMaxDepth = 64;
  const auto checked = utf8_text(bytes);
  if (!checked) return complain("JSON does not parse: " + checked.error().message);
  const std::string_view text = *checked;
  auto json = read_json_tree(text, {.max_depth = kMaxDepth}, RepeatedKeys::kKeepAll);
  if (!json && json.error().cause == JsonError::Cause::kTooDeep) {
    return complain(fmt::format("JSON does not parse: it is nested more than {} levels deep", kMaxDepth));
  }
  if (!json) return json_syntax_error(text, json.error().offset);
  return std::move(*json);
}

std::unexpected<Complaint> JsonPlace::is_not(std::string_view what) const {
  constexpr std::size_t kMostShown = 60;
  std::string shown = value_->dump();
  if (shown.size() > kMostShown) shown = shown.substr(0, kMostShown) + "...";
  return complain(fmt::format("{} must be {}, and is {}", path_.empty() ? "The whole text" : path_, what, shown));
}

Checked<std::optional<JsonPlace>> JsonPlace::find(std::string_view name) const {
  if (!value_->is_object()) return is_not("an object in braces");
  const Json* found = value_->find(name);
  if (found == nullptr) return std::nullopt;
  return JsonPlace(*found, path_.empty() ? std::string(name) : fmt::format("{}.{}", path_, name));
}

Checked<JsonPlace> JsonPlace::member(std::string_view name) const {
  DOHLE_ASSIGN(auto found, find(name));
  if (found) return std::move(*found);
  return complain(fmt::format("{} has no \"{}\"", path_.empty() ? "The object" : path_, name));
}

Checked<std::vector<JsonPlace>> JsonPlace::elements() const {
  if (!value_->is_array()) return is_not("a list in brackets");
  std::vector<JsonPlace> out;
  out.reserve(value_->items().size());
  for (const Json& element : value_->items()) {
    out.push_back(JsonPlace(element, fmt::format("{}[{}]", path_, out.size())));
  }
  return out;
}

Checked<std::string> JsonPlace::text() const {
  if (value_->is_string()) return value_->as_string();
  return is_not("a quoted string");
}

Checked<std::int32_t> JsonPlace::number() const {
  if (!value_->is_integer() || !std::in_range<std::int32_t>(value_->as_integer())) return is_not("an integer");
  return static_cast<std::int32_t>(value_->as_integer());
}

Checked<std::vector<std::int32_t>> JsonPlace::numbers() const {
  DOHLE_ASSIGN(const auto items, elements());
  return parse_each(items, &JsonPlace::number);
}

Checked<Names> JsonPlace::texts() const {
  DOHLE_ASSIGN(const auto items, elements());
  return parse_each(items, &JsonPlace::text);
}

Checked<TopicPartition> partition_of(const JsonPlace& object) {
  DOHLE_ASSIGN(const auto topic, object.member("topic"));
  DOHLE_ASSIGN(const auto partition, object.member("partition"));
  DOHLE_ASSIGN(auto name, topic.text());
  DOHLE_ASSIGN(const auto index, partition.number());
  return TopicPartition{std::move(name), index};
}

}  // namespace dohle::app
