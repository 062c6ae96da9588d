#include "groups/offset_json.h"

#include <utility>

#include <base/text_encoding.h>
#include <fmt/core.h>

#include "cli/json_file.h"
#include "groups/offset_table.h"

namespace dohle::app {

namespace {

// A comma behind the last element, which people leave when they copy lines, says nothing.
std::string without_trailing_commas(std::string_view text) {
  std::string out;
  bool quoted = false;
  bool escaped = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"' && !escaped) quoted = !quoted;
    escaped = c == '\\' && !escaped;
    const auto next = c == ',' && !quoted ? text.find_first_not_of(" \t\r\n", i + 1) : std::string_view::npos;
    const bool is_last = next != std::string_view::npos && (text[next] == ']' || text[next] == '}');
    out += is_last ? ' ' : c;
  }
  return out;
}

Checked<Before> from_table(std::string_view text) {
  const auto rows = parse_offset_table(text);
  if (!rows) return complain("The input string is not a valid JSON\nnor a table: " + rows.error());
  Before out;
  for (const TableRow& row : *rows) {
    if (row.group) return complain(fmt::format("line {}: expected topic, partition and offset", row.line));
    if (out.emplace(row.partition, row.offset).second) continue;
    return complain(fmt::format("line {}: {} is a duplicate", row.line, name_of(row.partition)));
  }
  return out;
}

Checked<Before> from_json(const Json& json) {
  if (const Json* version = json.find("version"); version != nullptr) {
    if (!version->is_integer() || version->as_integer() != 1) {
      return complain("Not supported version field value " + version->dump());
    }
  }
  const Json* partitions = json.find("partitions");
  if (partitions == nullptr || !partitions->is_array()) return complain("Missing partitions field");
  Before out;
  std::vector<std::string> duplicates;
  for (const Json& one : partitions->items()) {
    const Json* topic = one.find("topic");
    const Json* partition = one.find("partition");
    const Json* offset = one.find("offset");
    if (topic == nullptr || !topic->is_string() || partition == nullptr || !partition->is_integer() ||
        offset == nullptr || !offset->is_integer() || !std::in_range<std::int32_t>(partition->as_integer())) {
      return complain("Each partition needs a topic, a partition and an offset: " + one.dump());
    }
    const TopicPartition key{topic->as_string(), static_cast<std::int32_t>(partition->as_integer())};
    if (!out.emplace(key, offset->as_integer()).second) duplicates.push_back(name_of(key));
  }
  if (duplicates.empty()) return out;
  return complain("Offset json file contains duplicate topic partitions: " + join(duplicates, ","));
}

}  // namespace

Checked<Before> parse_offset_json(std::string_view text) {
  text = skip_byte_order_mark(text);
  const auto begin = text.find_first_not_of(" \t\r\n");
  if (begin != std::string_view::npos && text[begin] != '{' && text[begin] != '[') return from_table(text);
  const auto json = parse_json_file(without_trailing_commas(text));
  if (!json) return complain("The input string is not a valid JSON\n" + json.error().message);
  if (!json->is_object()) return complain("The input string is not a valid JSON\nit is not an object");
  return from_json(*json);
}

}  // namespace dohle::app
