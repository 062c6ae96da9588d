// What goes into a statement and what comes back, whichever database it is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <connect/value.h>

namespace dohle::connect {

// Bound values: null, text, bytes, and numbers.
using SqlParameters = Value::List;

// The bytes of a text or a binary value; 0 for any other.
[[nodiscard]] inline std::size_t variable_size(const Value& parameter) {
  if (const auto* text = parameter.as<std::string>()) return text->size();
  const auto* octets = parameter.as<Value::Octets>();
  return octets != nullptr ? octets->bytes.size() : 0;
}

struct SqlStatement {
  std::string sql;
  SqlParameters parameters = {};
};

// For drivers that send a type with each parameter, also with NULL.
enum class BindAs : std::uint8_t { kUnicode, kDatabaseText, kBytes };

// One statement that runs once for each of these.
struct SqlBatch {
  std::string sql;
  std::vector<SqlParameters> runs;
  // Only for ODBC.
  std::vector<BindAs> bindings = {};  // by parameter; kUnicode where it ends
  std::string if_unmatched = {};      // runs with the same parameters when `sql` has changed no row
};

// The type of a column in a result. Each driver maps the types of its database to these.
enum class SqlType : std::uint8_t {
  kText,
  kBytes,
  kBoolean,
  kInt8,
  kInt16,
  kInt32,
  kInt64,
  kFloat32,
  kFloat64,
  kDecimal,
  kDate,
  kTime,
  kTimestamp,
  kUndeclared,  // within the SQLite driver, until it has seen a value
};

// The rows of an answer.
class SqlRows {
 public:
  struct Column {
    std::string name;
    SqlType type = SqlType::kText;
    std::int32_t modifier = -1;       // of a NUMERIC: how many digits it has, as PostgreSQL says it
    bool is_local = false;            // a time without a zone
    bool is_in_session_zone = false;  // an instant, written without an offset in the session's time zone
    bool stays_decimal = false;       // numeric.mapping does not apply
    bool is_rounded = false;          // the text is not the stored value, so it cannot be a cursor
    bool has_microseconds = false;    // a time or timestamp with more than three fractional digits
  };
  using Cells = std::vector<std::optional<std::string>>;

  SqlRows() = default;
  explicit SqlRows(std::vector<Column> columns, const Cells& cells = {}) : columns_(std::move(columns)) {
    for (const auto& cell : cells) add_cell(cell);
  }

  // Copies the next cell, row by row. Invalidates the views that at() has returned.
  void add_cell(std::optional<std::string_view> text) {
    cells_.emplace_back(data_.size(), text ? text->size() : kNullSize);
    if (text) data_.insert(data_.end(), text->begin(), text->end());
  }
  void set_columns(std::vector<Column> columns) { columns_ = std::move(columns); }

  [[nodiscard]] std::size_t size() const { return columns_.empty() ? 0 : cells_.size() / columns_.size(); }
  [[nodiscard]] std::size_t bytes() const { return data_.size(); }
  [[nodiscard]] const std::vector<Column>& columns() const { return columns_; }
  // The column's times are in UTC, although its type has no zone.
  void mark_as_instant(std::size_t column) { columns_[column].is_local = false; }
  // As text; nothing: NULL. Lives as long as the rows.
  [[nodiscard]] std::optional<std::string_view> at(std::size_t row, std::size_t column) const {
    const auto [offset, length] = cells_[row * columns_.size() + column];
    if (length == kNullSize) return std::nullopt;
    return length == 0 ? "" : std::string_view(&data_[offset], length);
  }
  // For catalog queries: NULL and a missing row are an empty text, or 0.
  [[nodiscard]] std::string text(std::size_t row, std::size_t column) const {
    return std::string(row < size() ? at(row, column).value_or("") : "");
  }
  template <typename Integer = std::int64_t>
  [[nodiscard]] Integer number(std::size_t row, std::size_t column) const {
    return parse_number<Integer>(text(row, column)).value_or(0);
  }

 private:
  static constexpr std::size_t kNullSize = SIZE_MAX;

  std::vector<Column> columns_;
  std::vector<char> data_;  // not a string, so that views survive a move
  std::vector<std::pair<std::size_t, std::size_t>> cells_;  // offset and size
};

// A part of a query's result.
struct SqlPart {
  SqlRows rows;
  bool is_last = false;
};

}  // namespace dohle::connect
