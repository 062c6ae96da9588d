// OdbcDialect: what the dialects of databases behind ODBC have in common. No I/O.
#pragma once

#include <string>
#include <string_view>

#include "sql/dialects/dialect.h"

namespace dohle::connect {

class OdbcDialect : public Dialect {
 public:
  [[nodiscard]] Result<Value> value_of(const Schema& schema, std::string_view text) const override;

 protected:
  // "varchar" of "VARCHAR(20) CP1252"
  [[nodiscard]] static std::string type_name(std::string_view declared);
  // typed_place() with a literal instead of the parameter.
  [[nodiscard]] std::string typed_literal(const Value& value, std::string_view type) const;
  // All of a MERGE from " ON (" on, for tables with the aliases target and incoming.
  [[nodiscard]] static std::string merge_actions(const SqlTarget& into);
  // "? AS a, ? AS b"
  [[nodiscard]] std::string incoming_row(const SqlTarget& into) const;
  // The seconds to go back from the current whole second in UTC, for settled_time().
  [[nodiscard]] static std::int64_t seconds_back(std::int64_t delay_ms, std::optional<std::int64_t> zone_offset_ms);
};

}  // namespace dohle::connect
