// Debezium's semantic types as plain fields that the JDBC sink can write. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/config.h>
#include <connect/schema.h>

#include "sql/dialects/dialect.h"
#include "sql/types/time_zone.h"

namespace dohle::connect {

// What Debezium sends for a large value that an update did not change.
inline constexpr std::string_view kUnavailableValue = "__debezium_unavailable_value";
// Also in the forms that it has for bytes, arrays and maps.
[[nodiscard]] bool is_unavailable(const Value& value);
// For a sink that has no earlier value to keep: kMalformed if the value, or a row in it, has the placeholder.
[[nodiscard]] Result<> check_available(const Value& value);
// The setting behavior.on.unavailable.values, whose value "write" turns that check off.
[[nodiscard]] ConfigKey unavailable_values_key();

class DebeziumColumn {
 public:
  struct Target {
    enum class Kind : std::uint8_t { kPostgres, kMariaDb, kOracle, kSqlServer, kSqlite };
    Kind kind = Kind::kPostgres;
    TimeZone zone = {};  // use.time.zone

    [[nodiscard]] bool is_postgres() const { return kind == Kind::kPostgres; }
    [[nodiscard]] static Target of(const Dialect& dialect, const TimeZone& zone);
  };

  // Fails if the field's default value cannot be converted.
  [[nodiscard]] static Result<DebeziumColumn> of(const SchemaRef& schema, const Target& target);

  // It names the column's type in the parameter kColumnTypeParameter, where that differs from the usual one.
  [[nodiscard]] const SchemaRef& schema() const { return schema_; }
  // Whether convert() returns each value as it is.
  [[nodiscard]] bool keeps_values() const { return form_ == Form::kUnchanged; }
  // kMalformed for a value that is invalid for its type, or that no column can hold.
  [[nodiscard]] Result<Value> convert(const Value& value) const;

  enum class Form : std::uint8_t {
    kUnchanged,
    kTimestamp,
    kTime,
    kZonedTime,
    kIsoTime,
    kDuration,
    kDecimalStruct,
    kBits,
    kMap,
    kPoint,
    kArray
  };

 private:
  [[nodiscard]] Result<Value> time_value(std::int64_t number) const;
  [[nodiscard]] Value bits_value(const std::string& bytes) const;

  Target target_;
  SchemaRef original_;
  SchemaRef schema_;
  Form form_ = Form::kUnchanged;
  std::int64_t nanos_per_unit_ = 1;  // of a time
  std::size_t bits_ = 0;             // 0: as many as the value has
  std::shared_ptr<const DebeziumColumn> elements_;
};

}  // namespace dohle::connect
