#include "cli/json_text.h"

#include <algorithm>
#include <vector>

#include <base/ascii.h>
#include <fmt/format.h>

#include "cli/options.h"

namespace dohle::app {
namespace {

using Escape = std::string (*)(std::string_view);

std::string json_cell(const Json& value, Escape escape) {
  std::string text = value.is_string() ? escape(value.as_string()) : value.dump();
  if (value.is_array()) text = join(value.items(), ",", [escape](const Json& item) { return json_cell(item, escape); });
  if (value.is_object())
    text = join(value.members(), "-", [escape](const Json::Member& member) { return json_cell(member.value, escape); });
  return value.is_null() || text.empty() ? "-" : text;
}

std::string json_table(const Json& items, Escape escape) {
  if (items.items().empty()) return "";
  std::vector<Names> rows{
      to_vector(items.items().front().members(), [](const Json::Member& member) { return ascii_upper(member.name); })};
  for (const Json& item : items.items()) {
    rows.push_back(
        to_vector(item.members(), [escape](const Json::Member& member) { return json_cell(member.value, escape); }));
  }
  std::vector<std::size_t> widths(rows.front().size());
  for (const Names& row : rows) {
    for (std::size_t i = 0; i + 1 < row.size(); ++i) widths.at(i) = std::max(widths.at(i), row[i].size() + 2);
  }
  std::string text;
  for (const Names& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) text += fmt::format("{:<{}}", row[i], widths.at(i));
    text += '\n';
  }
  return text;
}

}  // namespace

std::string json_as_text(const Json& json, Escape escape) {
  if (json.is_array()) return json_table(json, escape);
  std::string lines;
  std::string sections;
  for (const auto& [name, value] : json.members()) {
    if (!value.items().empty() && value.items().front().is_object()) {
      sections += fmt::format("\n{}:\n{}", name, json_table(value, escape));
    } else if (!value.members().empty()) {
      sections += fmt::format("\n{}:\n", name);
      for (const auto& [key, item] : value.members())
        sections += fmt::format("{}={}\n", escape(key), item.is_string() ? escape(item.as_string()) : item.dump());
    } else {
      lines += fmt::format("{}: {}\n", name, json_cell(value, escape));
    }
  }
  return lines + sections;
}

}  // namespace dohle::app
