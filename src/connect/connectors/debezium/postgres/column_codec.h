// ColumnCodec: what Debezium makes of a column of PostgreSQL: its schema, and values from the text that the server
// writes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/schema.h>

#include "connectors/debezium/value_modes.h"

namespace dohle::connect::debezium {

// A type in the database's catalog.
struct PostgresType {
  std::string name;
  std::uint32_t element = 0;             // of an array
  std::uint32_t base = 0;                // of a domain
  std::int32_t base_modifier = -1;       // of a domain
  std::vector<std::string> labels = {};  // of an enumeration
};
using TypeCatalog = std::map<std::uint32_t, PostgresType>;

class ColumnCodec {
 public:
  // Nothing for a type that Debezium leaves out.
  [[nodiscard]] static std::optional<ColumnCodec> make(std::uint32_t type, std::int32_t modifier,
                                                       const TypeCatalog& types, const ValueModes& modes);

  // Neither optional nor with a default.
  [[nodiscard]] const Schema& schema() const { return schema_; }
  [[nodiscard]] Result<Value> read(std::string_view text) const;
  // For a large value that an update has left as it was.
  [[nodiscard]] Value unchanged() const;
  // For a column that is never null, in a row of which the server has sent the key alone.
  [[nodiscard]] Value zero() const;
  // By the expression that the catalog has for it; null where Debezium knows none.
  [[nodiscard]] Value default_value(std::string_view expression) const;

  // How the server's text is parsed.
  enum class Kind : std::uint8_t {
    kBoolean,
    kInteger,
    kFraction,
    kText,
    kBytes,
    kBit,
    kBits,
    kDecimal,
    kDay,
    kTime,
    kMoment,
    kZonedTime,
    kZonedMoment,
    kInterval,
    kPairs,
    kPoint,
    kArray,
  };

 private:
  ColumnCodec(Kind kind, Schema schema, const ValueModes& modes)
      : kind_(kind), schema_(std::move(schema)), modes_(modes) {}
  static std::optional<ColumnCodec> make_known(std::uint32_t type, std::int32_t modifier, const ValueModes& modes);
  static std::optional<ColumnCodec> make_named(std::string_view name, const ValueModes& modes);
  static ColumnCodec make_text(const ValueModes& modes, std::string_view name = {});
  static ColumnCodec make_numeric(std::int32_t modifier, const ValueModes& modes);
  static ColumnCodec make_money(const ValueModes& modes);
  static ColumnCodec make_bytes(const ValueModes& modes);

  [[nodiscard]] Result<Value> read_money(std::string_view text) const;
  [[nodiscard]] Result<Value> read_decimal(std::string_view text) const;
  [[nodiscard]] Result<Value> read_bytes(std::string_view text) const;
  [[nodiscard]] Result<Value> read_temporal(std::string_view text) const;
  [[nodiscard]] Result<Value> read_pairs(std::string_view text) const;
  [[nodiscard]] Result<Value> read_array(std::string_view text) const;

  Kind kind_;
  Schema schema_;
  ValueModes modes_;
  std::string type_name_;
  std::int32_t digits_ = 6;  // of seconds, after the point
  std::int32_t scale_ = 0;   // of a decimal
  bool is_money_ = false;
  bool is_enumeration_ = false;
  bool is_unknown_text_ = false;
  std::shared_ptr<const ColumnCodec> element_;  // of an array
};

}  // namespace dohle::connect::debezium
