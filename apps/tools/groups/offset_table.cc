#include "groups/offset_table.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <fmt/core.h>

#include <base/property_lists.h>
#include <base/text_encoding.h>

#include "cli/options.h"

namespace dohle::app {
namespace {

constexpr std::string_view kSeparators = ",;\t";
constexpr std::size_t kPlainFields = 3;
constexpr std::size_t kFieldsWithGroup = 4;

// A quote inside quotes is said twice.
std::vector<std::string> fields_of(std::string_view line, char separator) {
  std::vector<std::string> out{""};
  bool quoted = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '"' && quoted && i + 1 < line.size() && line[i + 1] == '"') {
      out.back() += line[++i];
    } else if (c == '"') {
      quoted = !quoted;
    } else if (c == separator && !quoted) {
      out.emplace_back();
    } else {
      out.back() += c;
    }
  }
  for (auto& field : out) field = std::string(trimmed_setting(field));
  while (out.size() > kPlainFields && out.back().empty()) out.pop_back();
  return out;
}

bool is_header(const std::vector<std::string>& fields) {
  const std::size_t count = fields.size();
  return count >= kPlainFields && ascii_lower(fields[count - 2]).contains("partition") &&
         ascii_lower(fields[count - 1]).contains("offset");
}

// Why a text is no table, and how far it seemed to be one.
struct Refusal {
  std::size_t line = 0;
  std::size_t fields = 0;
  std::string why;
};

std::expected<TableRow, std::string> row_of(const std::vector<std::string>& fields) {
  const std::size_t count = fields.size();
  if (count != kPlainFields && count != kFieldsWithGroup) {
    return std::unexpected(
        fmt::format("it has {} field{}; expected topic, partition and offset, and the group before them", count,
                    count == 1 ? "" : "s"));
  }
  const auto partition = parse_number(fields[count - 2]);
  if (!partition || *partition < 0 || !std::in_range<std::int32_t>(*partition)) {
    return std::unexpected(fmt::format("'{}' is not a valid partition: expected a non-negative integer",
                                       fields[count - 2]));
  }
  const auto offset = parse_number(fields[count - 1]);
  if (!offset)
    return std::unexpected(fmt::format("'{}' is not a valid offset: expected an integer", fields[count - 1]));
  if (fields[count - 3].empty()) return std::unexpected("it names no topic");
  TableRow out{.partition = {fields[count - 3], static_cast<std::int32_t>(*partition)}, .offset = *offset};
  if (count == kFieldsWithGroup) out.group = fields.front();
  return out;
}

std::expected<std::vector<TableRow>, Refusal> parse_with(std::string_view text, char separator) {
  std::vector<TableRow> out;
  bool is_first = true;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const auto end = std::min(text.find_first_of("\r\n"), text.size());
    const auto fields = fields_of(text.substr(0, end), separator);
    text.remove_prefix(std::min(end + (text.substr(end).starts_with("\r\n") ? 2 : 1), text.size()));
    if (std::ranges::all_of(fields, [](const std::string& field) { return field.empty(); })) continue;
    if (std::exchange(is_first, false) && is_header(fields)) continue;
    auto row = row_of(fields);
    if (!row) return std::unexpected(Refusal{line, fields.size(), std::move(row).error()});
    row->line = line;
    out.push_back(std::move(*row));
  }
  return out;
}

}  // namespace

std::expected<std::vector<TableRow>, std::string> parse_offset_table(std::string_view text) {
  const auto checked = utf8_text(text);
  if (!checked) return std::unexpected(checked.error().message);
  Refusal furthest;
  for (const char separator : kSeparators) {
    auto rows = parse_with(*checked, separator);
    if (rows) return std::move(*rows);
    const Refusal& refusal = rows.error();
    if (std::pair(furthest.line, furthest.fields) < std::pair(refusal.line, refusal.fields)) furthest = refusal;
  }
  return std::unexpected(fmt::format("line {}: {}", furthest.line, furthest.why));
}

}  // namespace dohle::app
