#include "tables/csv_reader.h"

#include <algorithm>
#include <utility>

#include <base/check.h>
#include <base/trim.h>
#include <csv.h>
#include <fmt/format.h>

#include "tables/csv_writer.h"

namespace dohle::console {
namespace {

constexpr unsigned char kLenientCsv = CSV_REPALL_NL | CSV_EMPTY_IS_NULL;
constexpr unsigned char kStrictCsv = kLenientCsv | CSV_STRICT | CSV_STRICT_FINI;
constexpr std::size_t kMaxRowBytes = std::size_t{128} << 20U;

std::int64_t count_line_breaks(std::string_view text) {
  if (!text.contains('\n') && !text.contains('\r')) return 0;
  std::int64_t count = 0;
  for (std::size_t at = 0; at < text.size(); ++at)
    count += text[at] == '\r' || (text[at] == '\n' && (at == 0 || text[at - 1] != '\r')) ? 1 : 0;
  return count;
}

struct LayoutEvidence {
  std::int64_t header_line = 0;
  std::size_t equal_rows = 0;  // as wide as the header; 0 if the delimiter does not fit
  std::size_t width = 0;
  bool is_padded = false;
};

LayoutEvidence try_delimiter(std::string_view start, char delimiter, std::optional<std::int64_t> header_line) {
  constexpr std::size_t kMaxTitleRows = 10;
  CsvReader reader(delimiter);
  LayoutEvidence found;
  std::size_t title_rows = 0;
  std::size_t rows = 0;
  for (const std::string_view text : {start, std::string_view()}) {
    reader.add(text);
    while (const CsvRow* row = reader.next().value_or(nullptr)) {
      if (row->line() < header_line.value_or(0)) continue;
      if (found.width == 0 && row->filled_cells() < 2 && !header_line) {
        ++title_rows;
        continue;
      }
      if (found.width == 0) {
        found = {.header_line = row->line(), .width = row->size(), .is_padded = true};
        for (std::size_t at = 1; at < row->size(); ++at) found.is_padded &= row->text(at).starts_with(' ');
      }
      ++rows;
      found.equal_rows += row->size() == found.width ? 1 : 0;
    }
  }
  const bool is_table = title_rows == 0 || (title_rows <= kMaxTitleRows && rows > 1 && 2 * found.equal_rows > rows);
  return is_table && found.width > 1 ? found : LayoutEvidence();
}

}  // namespace

std::size_t CsvRow::filled_cells() const {
  std::size_t count = 0;
  for (std::size_t at = 0; at < size(); ++at) count += trimmed(text(at)).empty() ? 0 : 1;
  return count;
}

std::unexpected<Error> cell_error(std::int64_t line, std::size_t column, std::string_view name,
                                  std::string_view message) {
  const std::string label = name.empty() ? "" : fmt::format(" ({})", name);
  return fail(Errc::kMalformed, fmt::format("Line {}, column {}{}: {}", line, column + 1, label, message));
}

CsvReader::CsvReader(char delimiter, bool is_padded, bool is_escaped)
    : parser_(std::make_unique<csv_parser>()), is_escaped_(is_escaped) {
  DOHLE_CHECK(csv_init(parser_.get(), kStrictCsv) == 0);
  csv_set_delim(parser_.get(), static_cast<unsigned char>(delimiter));
  if (!is_padded) csv_set_space_func(parser_.get(), [](unsigned char) { return 0; });
  csv_set_blk_size(parser_.get(), std::size_t{1} << 20U);
}

CsvReader::~CsvReader() { csv_free(parser_.get()); }

void CsvReader::on_cell(void* text, std::size_t size, void* self) {
  auto& reader = *static_cast<CsvReader*>(self);
  CsvRow& row = reader.rows_[reader.complete_];
  std::string_view cell(static_cast<const char*>(text), size);
  if (reader.is_escaped_ && cell.starts_with('\'') && needs_text_escape(cell)) cell.remove_prefix(1);
  row.cells_.push_back({row.text_.size(), cell.size(), text == nullptr});
  row.text_ += cell;
}

void CsvReader::on_row_end(int character, void* self) {
  auto& reader = *static_cast<CsvReader*>(self);
  CsvRow& row = reader.rows_[reader.complete_];
  const bool follows_return = std::exchange(reader.follows_return_, character == '\r');
  if (follows_return && character == '\n' && row.cells_.empty()) return;
  row.line_ = reader.line_;
  reader.line_ += 1 + count_line_breaks(row.text_);
  if (!trimmed(row.text_).empty() && ++reader.complete_ == reader.rows_.size()) reader.rows_.emplace_back();
  reader.rows_[reader.complete_].text_.clear();
  reader.rows_[reader.complete_].cells_.clear();
}

void CsvReader::fail_at_cell(std::string_view message) {
  error_ = cell_error(line_, rows_[complete_].size(), "", message).error();
}

void CsvReader::add(std::string_view text) {
  std::swap(rows_.front(), rows_[complete_]);
  complete_ = taken_ = 0;
  if (error_) return;
  if (text.empty() && csv_fini(parser_.get(), on_cell, on_row_end, this) != 0)
    return fail_at_cell("the quote that begins this cell is never closed");
  while (!text.empty()) {
    text.remove_prefix(csv_parse(parser_.get(), text.data(), text.size(), on_cell, on_row_end, this));
    if (text.empty()) break;
    if (parser_->quoted != 0 || text.front() != '"')
      return fail_at_cell("text follows the closing quote; write a quote inside a quoted cell as \"\"");
    // A quote in a cell that does not begin with one, as in 5" nails, is text.
    csv_set_opts(parser_.get(), kLenientCsv);
    text.remove_prefix(csv_parse(parser_.get(), text.data(), 1, on_cell, on_row_end, this));
    csv_set_opts(parser_.get(), kStrictCsv);
  }
  const CsvRow& open = rows_[complete_];
  if (parser_->entry_pos + open.text_.size() + (open.size() * sizeof(CsvRow::Cell)) > kMaxRowBytes)
    fail_at_cell("the row is longer than 128 MiB; a quote may not be closed");
}

Result<const CsvRow*> CsvReader::next() {
  if (taken_ < complete_) return &rows_[taken_++];
  if (error_) return std::unexpected(*error_);
  return nullptr;
}

CsvLayout find_csv_layout(std::string_view start, std::optional<char> delimiter,
                          std::optional<std::int64_t> header_line) {
  if (start.size() > 5 && start.starts_with("sep=") && (start[5] == '\r' || start[5] == '\n'))
    return {delimiter.value_or(start[4]), header_line.value_or(2)};
  CsvLayout layout{delimiter.value_or(',')};
  LayoutEvidence best;
  for (const char candidate : delimiter ? std::string(1, *delimiter) : ",;\t|") {
    const LayoutEvidence found = try_delimiter(start, candidate, header_line);
    if (std::pair(found.equal_rows, found.width) <= std::pair(best.equal_rows, best.width)) continue;
    best = found;
    layout = {candidate, found.header_line, found.is_padded};
  }
  layout.header_line = header_line.value_or(layout.header_line);
  return layout;
}

}  // namespace dohle::console
