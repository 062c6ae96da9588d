// Writes CSV that a spreadsheet opens safely. No I/O.
#pragma once

#include <string>
#include <string_view>

namespace dohle::console {

// Whether a cell is written with a leading apostrophe: a spreadsheet would run it as a formula or change it by reading
// it as a number, or it looks like such a cell that already has one.
[[nodiscard]] bool needs_text_escape(std::string_view text);

// Appends one row to a text.
class CsvRowWriter {
 public:
  explicit CsvRowWriter(std::string& out) : out_(out), start_(out.size()) {}

  // See needs_text_escape(). An empty text is quoted.
  void add_text(std::string_view text);
  // The text of a JSON value. Null or nothing gives an empty cell without quotes, and a number is never escaped.
  void add_json(std::string_view json);
  void finish();

 private:
  void begin_cell();

  std::string& out_;
  std::size_t start_;
  bool is_first_ = true;
};

}  // namespace dohle::console
