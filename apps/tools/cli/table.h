// TextTable: the tables that the tools print, with left-aligned columns.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::app {

struct TextColumn {
  std::string_view heading;
  std::size_t width = 0;  // unless the column grows, a longer cell shifts the rest of its row
  bool is_shown = true;
  bool grows = false;
};

// A column that is as wide as its widest cell. The default minimum is that of Kafka's group tools.
[[nodiscard]] inline TextColumn growing(std::string_view heading, std::size_t min_width = 15, bool is_shown = true) {
  return {heading, min_width, is_shown, true};
}

class TextTable {
 public:
  explicit TextTable(std::vector<TextColumn> columns, std::string_view separator = " ",
                     std::string_view line_end = "\n")
      : columns_(std::move(columns)), separator_(separator), line_end_(line_end), rows_(1) {
    for (const TextColumn& column : columns_) rows_.front().emplace_back(column.heading);
  }

  // Growing columns, each followed by a tab.
  [[nodiscard]] static TextTable tabbed(std::initializer_list<std::string_view> headings) {
    const auto column = [](std::string_view heading) { return growing(heading, heading.size()); };
    return TextTable(to_vector(headings, column), "\t", "\t\n");
  }

  // Takes a string or a number for each column, hidden ones included.
  void add(const auto&... cells) {
    rows_.push_back({fmt::format("{}", cells)...});
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      if (columns_[i].grows) columns_[i].width = std::max(columns_[i].width, rows_.back().at(i).size());
    }
  }

  [[nodiscard]] std::string text() const {
    std::string out;
    for (const auto& row : rows_) {
      for (std::size_t i = 0; i < columns_.size(); ++i) {
        if (columns_[i].is_shown)
          out += fmt::format("{}{:<{}}", i == 0 ? "" : separator_, row.at(i), columns_[i].width);
      }
      out += line_end_;
    }
    return out;
  }

 private:
  std::vector<TextColumn> columns_;
  std::string_view separator_;
  std::string_view line_end_;
  std::vector<std::vector<std::string>> rows_;  // the headings first
};

}  // namespace dohle::app
