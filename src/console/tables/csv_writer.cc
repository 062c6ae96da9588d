#include "tables/csv_writer.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/exact_number.h>

#include "records/json_text.h"

namespace dohle::console {
namespace {

bool is_formula(std::string_view text) {
  // Spreadsheets in East Asian locales also take the full-width forms.
  static constexpr auto kSigns = std::to_array<std::string_view>({"=", "+", "-", "@", "＝", "＋", "－", "＠"});
  static constexpr auto kSpaces = std::to_array<std::string_view>({"\u00A0", "\u3000", "\uFEFF"});
  const bool is_letter = !text.empty() && text.front() >= 'A' && text.front() <= 'z';
  if (text.empty() || (text.front() >= '0' && text.front() <= '9') || is_letter) return false;
  if (text.front() == '\t' || text.front() == '\r' || text.front() == '\n') return true;
  if (ExactNumber::parse(text)) return false;
  const auto is_prefix = [&text](std::string_view one) { return text.starts_with(one); };
  while (!text.empty()) {
    const auto* const space = std::ranges::find_if(kSpaces, is_prefix);
    if (space == kSpaces.end() && static_cast<unsigned char>(text.front()) > ' ') break;
    text.remove_prefix(space == kSpaces.end() ? 1 : space->size());
  }
  return std::ranges::any_of(kSigns, is_prefix);
}

// Such as 007, 12E3, or more digits than a spreadsheet keeps.
bool is_changed_as_number(std::string_view text) {
  constexpr std::size_t kMaxExactDigits = 15;
  const auto is_digits = [](std::string_view part) {
    return !part.empty() && std::ranges::all_of(part, [](char c) { return c >= '0' && c <= '9'; });
  };
  if (is_digits(text)) return text.size() > (text.front() == '0' ? 1 : kMaxExactDigits);
  const std::size_t exponent = is_digits(text.substr(0, 1)) ? text.find_first_of("eE") : std::string_view::npos;
  return exponent != std::string_view::npos && is_digits(text.substr(0, exponent)) &&
         is_digits(text.substr(exponent + 1));
}

}  // namespace

bool needs_text_escape(std::string_view text) {
  while (text.starts_with('\'')) text.remove_prefix(1);
  return is_formula(text) || is_changed_as_number(text);
}

void CsvRowWriter::begin_cell() {
  if (!std::exchange(is_first_, false)) out_ += ',';
}

void CsvRowWriter::add_text(std::string_view text) {
  begin_cell();
  // A reader may split at semicolons or tabs, too.
  bool needs_quotes = text.empty();
  for (const char c : text) needs_quotes |= c == ',' || c == '"' || c == ';' || static_cast<unsigned char>(c) < ' ';
  if (needs_quotes) out_ += '"';
  if (needs_text_escape(text)) out_ += '\'';
  for (std::size_t at = 0; needs_quotes && (at = text.find('"')) != std::string_view::npos; text.remove_prefix(at + 1))
    out_.append(text.substr(0, at + 1)).push_back('"');
  out_ += text;
  if (needs_quotes) out_ += '"';
}

void CsvRowWriter::add_json(std::string_view json) {
  if (json.empty() || json == "null") return begin_cell();
  if (json.front() >= '0' && json.front() <= '9' &&
      json.find_first_not_of("0123456789.eE+-") == std::string_view::npos) {
    begin_cell();
    out_ += json;
    return;
  }
  std::string buffer;
  if (looks_like_json(json) && json.contains('\\')) return add_text(unescaped_json(json));
  add_text(json_string_contents(json, buffer));
}

void CsvRowWriter::finish() {
  // Readers skip an empty line.
  out_ += out_.size() == start_ ? "\"\"\r\n" : "\r\n";
}

}  // namespace dohle::console
