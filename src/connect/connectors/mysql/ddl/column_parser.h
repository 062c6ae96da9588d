// Parses the definition of a column in CREATE TABLE and ALTER TABLE.
#pragma once

#include <string>

#include "connectors/mysql/ddl/foreign_keys.h"
#include "connectors/mysql/ddl/sql_tokens.h"
#include "connectors/mysql/ddl/table_definition.h"

namespace dohle::connect::debezium::mysql {

struct ParsedColumn {
  ColumnDefinition definition;  // its charset is empty unless the column names one
  bool is_primary = false;
  bool is_unique = false;
  bool is_versioned = false;    // WITH SYSTEM VERSIONING
  ForeignKey foreign_key = {};  // without a parent if the column has none
};

// From the name up to the end of the item, FIRST or AFTER. Failures are left in `in`.
[[nodiscard]] ParsedColumn parse_column(SqlTokens& in);
// What follows DEFAULT. Returns nothing for NULL and for expressions.
[[nodiscard]] std::optional<SqlToken> parse_default(SqlTokens& in);
void set_default(ColumnDefinition& column, const std::optional<SqlToken>& value);
// Consumes CHARACTER SET x, CHARSET = x or COLLATE x if one comes next, and sets `charset` by it.
bool take_charset(SqlTokens& in, std::string& charset);

}  // namespace dohle::connect::debezium::mysql
