// SourceRows: turns the rows of one table or query into records, and tracks the position after them. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <connect/connector.h>

#include "connectors/jdbc/cursor/delivered_window.h"
#include "connectors/jdbc/source_query.h"
#include "sql/dialects/time_rules.h"

namespace dohle::connect {

// In the order of the values of timestamp.granularity.
enum class TimestampForm : std::uint8_t {
  kLogical,  // Connect's Timestamp, in milliseconds
  kMicrosLong,
  kNanosLong,
  kMicrosString,
  kNanosString,
  kIsoString,        // "2026-12-23T01:02:03.000004000"
  kMicrosIsoString,  // "2026-12-23T01:02:03.000004"
  kLossless,         // kLogical for a column of milliseconds, and Debezium's ISO 8601 strings for a finer one
  kCheckedLogical,   // no value of the setting: kLogical, but a finer value fails its record
};

class SourceRows {
 public:
  struct Options {
    TimeRules times = {};
    TimestampForm form = TimestampForm::kLogical;
    NumericMapping mapping = NumericMapping::kNone;
  };
  struct Origin {
    std::string table;  // the name of the records' schema; empty for a query
    std::string topic;
    Value partition;
    std::set<std::string> not_null = {};  // columns
  };

  SourceRows(Options options, Origin origin, SourceQuery query, SourcePosition position, const Dialect& dialect);

  [[nodiscard]] const SourceQuery& query() const { return query_; }
  [[nodiscard]] const Value& partition() const { return origin_.partition; }
  // Where the next query starts.
  [[nodiscard]] const SourcePosition& position() const { return position_; }
  [[nodiscard]] Value offset() const;
  [[nodiscard]] bool is_lossless() const { return options_.form == TimestampForm::kLossless; }
  // Sets SourceQuery::instants for the rows that follow.
  void set_instants(std::vector<std::string> columns) { query_.instants = std::move(columns); }
  // A row with a value that Connect's types cannot hold becomes a record with an error, in which that value is text.
  // Fails, without moving the position, if a cursor column is missing or has unusable values.
  [[nodiscard]] Result<std::vector<SourceRecord>> convert(const SqlPart& part, DeliveredWindow* delivered = nullptr);
  // The records of those rows that `window` may have missed. They have no offset, and the position stays.
  [[nodiscard]] Result<std::vector<SourceRecord>> convert_missed(const SqlRows& rows, const DeliveredWindow& window);
  // Needs only the cursor columns.
  [[nodiscard]] Result<std::vector<SourcePosition>> positions_of(const SqlRows& rows) const;

 private:
  // Columns that need more than Dialect::value_of().
  enum class Temporal : std::uint8_t { kNone, kDay, kClock, kClockText, kInstant, kInstantText, kServerInstant };

  [[nodiscard]] Result<> read_cursor_time(const SqlRows& rows, std::size_t row, const std::vector<std::size_t>& columns,
                                          SourcePosition& into) const;
  // The seventh to ninth fractional digit of a timestamp.
  [[nodiscard]] std::int64_t nanos_of(std::string_view text) const;
  void update_schema(const SqlRows& rows);
  [[nodiscard]] SourceRecord record_of(const SqlRows& rows, std::size_t row) const;
  [[nodiscard]] Result<Value> value_at(const SqlRows::Column& column, std::size_t index, std::string_view text) const;

  [[nodiscard]] Result<Value> server_instant(const SqlRows& rows, std::size_t row, std::size_t index) const;
  [[nodiscard]] Result<Value> clock_value(Temporal kind, std::string_view text) const;
  [[nodiscard]] Result<Value> instant_text(const SqlRows::Column& column, std::string_view text) const;

  Options options_;
  Origin origin_;
  SourceQuery query_;
  const Dialect* dialect_;
  bool has_nanoseconds_;
  SourcePosition position_;
  std::optional<SourcePosition> last_row_;  // of the previous part, if position_ has not reached it
  SchemaRef schema_;
  std::vector<Temporal> temporal_;    // by column
  std::vector<std::int32_t> scales_;  // by column: the largest seen, where the type has none
};

}  // namespace dohle::connect
