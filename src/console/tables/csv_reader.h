// CsvReader: the rows of a file that a spreadsheet or a database has saved, read with libcsv. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

struct csv_parser;

namespace dohle::console {

class CsvRow {
 public:
  [[nodiscard]] std::size_t size() const { return cells_.size(); }
  [[nodiscard]] std::string_view text(std::size_t at) const {
    return std::string_view(text_).substr(cells_[at].start, cells_[at].size);
  }
  // Empty without quotes.
  [[nodiscard]] bool is_null(std::size_t at) const { return cells_[at].is_null; }
  [[nodiscard]] std::size_t filled_cells() const;
  [[nodiscard]] std::int64_t line() const { return line_; }  // where it begins

 private:
  friend class CsvReader;
  struct Cell {
    std::size_t start;
    std::size_t size;
    bool is_null;
  };
  std::string text_;
  std::vector<Cell> cells_;
  std::int64_t line_ = 0;
};

// The errors of this header begin with a position, as in "Line 3, column 2 (total): ".
[[nodiscard]] std::unexpected<Error> cell_error(std::int64_t line, std::size_t column, std::string_view name,
                                                std::string_view message);

class CsvReader {
 public:
  // With `is_padded`, the spaces around a cell are not part of it. With `is_escaped`, neither is the apostrophe that
  // CsvRowWriter puts before a formula.
  explicit CsvReader(char delimiter, bool is_padded = false, bool is_escaped = false);
  ~CsvReader();
  CsvReader(const CsvReader&) = delete;
  CsvReader& operator=(const CsvReader&) = delete;

  // Invalidates the earlier rows. An empty text ends the input.
  void add(std::string_view text);
  // Null if more input is needed. Skips rows whose cells are all empty. An error follows the rows before it.
  [[nodiscard]] Result<const CsvRow*> next();

 private:
  static void on_cell(void* text, std::size_t size, void* self);
  static void on_row_end(int character, void* self);
  void fail_at_cell(std::string_view message);

  std::unique_ptr<csv_parser> parser_;
  bool is_escaped_;
  std::vector<CsvRow> rows_{1};  // the one at `complete_` is being read; their memory is reused
  std::size_t complete_ = 0;
  std::size_t taken_ = 0;
  std::int64_t line_ = 1;
  bool follows_return_ = false;
  std::optional<Error> error_;
};

struct CsvLayout {
  char delimiter = ',';
  std::int64_t header_line = 1;
  bool is_padded = false;  // the header has a space after each delimiter
};
// The delimiter is the one that gives most rows of `start` the same number of cells, or that of Excel's "sep=" line.
// Rows with one filled cell above the header are a title. Arguments that are set take precedence.
[[nodiscard]] CsvLayout find_csv_layout(std::string_view start, std::optional<char> delimiter,
                                        std::optional<std::int64_t> header_line);

}  // namespace dohle::console
