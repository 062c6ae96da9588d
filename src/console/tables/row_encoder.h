// RowEncoder: turns the cells of a row into the fields of a schema, or without one into a JSON object of texts. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/time/time.h>
#include <base/json.h>
#include <registry/registry_client.h>

#include "tables/csv_reader.h"

namespace dohle::console {

// A field of a schema, and what its cells may become.
struct CellType {
  enum Kind : std::uint8_t {
    kNull = 1,
    kBoolean = 2,
    kInteger = 4,
    kFraction = 8,
    kText = 16,
    kJson = 32,
    kInstant = 64,
    kSymbol = 128
  };
  std::string name;
  unsigned kinds = 0;
  bool is_required = false;
  std::string alias = {};  // Protobuf's JSON name
  std::optional<std::size_t> column = {};
};

struct RowTarget {
  registry::RegisteredSchema schema;        // `parsed` is null for none
  std::string message;                      // of Protobuf; empty: the first
  std::optional<absl::TimeZone> time_zone;  // of instants that have none
  bool has_decimal_comma = false;
};

// Errors begin with the line and, if it is known, the column.
class RowEncoder {
 public:
  // Columns with an empty name are left out. So is `optional_column`, if the schema does not have it.
  [[nodiscard]] static Result<RowEncoder> make(RowTarget target, std::span<const std::string> names,
                                               std::int64_t header_line, std::optional<std::size_t> optional_column);

  // Replaces `out`. The row has a cell for each name.
  [[nodiscard]] Result<> encode(const CsvRow& row, std::string& out) const;

 private:
  [[nodiscard]] Result<std::optional<Json>> value_of(const CellType& type, const CsvRow& row) const;
  [[nodiscard]] Result<> encode_avro(const CsvRow& row, std::string& out) const;

  RowTarget target_;
  std::string prefix_;
  std::vector<CellType> fields_;  // for Avro, those of the record
};

// Whether the cell has an exponent although the schema's numbers are integers. A spreadsheet rounds long ones so.
[[nodiscard]] bool is_rounded_integer(const registry::ParsedSchema& schema, std::string_view cell);

// Whether values of the schema are objects, whose members can be columns.
[[nodiscard]] bool has_fields(const registry::ParsedSchema& schema);

}  // namespace dohle::console
