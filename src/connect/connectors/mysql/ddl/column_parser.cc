#include "connectors/mysql/ddl/column_parser.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include "connectors/mysql/ddl/charsets.h"
#include "data/text_syntax.h"

namespace dohle::connect::debezium::mysql {
namespace {

// java.sql.Types
enum JdbcType : std::int16_t {
  kJdbcNchar = -15,
  kJdbcNvarchar = -9,
  kJdbcBit = -7,
  kJdbcBigint = -5,
  kJdbcVarbinary = -3,
  kJdbcBinary = -2,
  kJdbcChar = 1,
  kJdbcNumeric = 2,
  kJdbcDecimal = 3,
  kJdbcInteger = 4,
  kJdbcSmallint = 5,
  kJdbcFloat = 6,
  kJdbcReal = 7,
  kJdbcDouble = 8,
  kJdbcVarchar = 12,
  kJdbcBoolean = 16,
  kJdbcDate = 91,
  kJdbcTime = 92,
  kJdbcTimestamp = 93,
  kJdbcOther = 1111,
  kJdbcBlob = 2004,
  kJdbcZonedTimestamp = 2014,
};

struct TypeNames {
  std::string_view names;  // separated by commas
  ColumnKind kind;
  JdbcType jdbc_type;
  std::uint8_t integer_bytes = 0;
};

// A name comes before those that are a prefix of it.
constexpr auto kTypeNames = std::to_array<TypeNames>({
    {"TINYINT,INT1", ColumnKind::kInteger, kJdbcSmallint, 1},
    {"SMALLINT,INT2", ColumnKind::kInteger, kJdbcSmallint, 2},
    {"MEDIUMINT,INT3,MIDDLEINT", ColumnKind::kInteger, kJdbcInteger, 3},
    {"INT,INTEGER,INT4", ColumnKind::kInteger, kJdbcInteger, 4},
    {"BIGINT,INT8,SERIAL", ColumnKind::kInteger, kJdbcBigint, 8},
    {"BOOL,BOOLEAN", ColumnKind::kBoolean, kJdbcBoolean, 1},
    {"FLOAT,FLOAT4", ColumnKind::kFloat, kJdbcFloat},
    {"DOUBLE PRECISION,DOUBLE,FLOAT8", ColumnKind::kDouble, kJdbcDouble},
    {"REAL", ColumnKind::kDouble, kJdbcReal},
    {"DECIMAL,DEC,FIXED,NUMBER", ColumnKind::kDecimal, kJdbcDecimal},
    {"NUMERIC", ColumnKind::kDecimal, kJdbcNumeric},
    {"BIT", ColumnKind::kBit, kJdbcBit},
    {"YEAR,SQL_TSI_YEAR", ColumnKind::kYear, kJdbcInteger},
    {"DATE", ColumnKind::kDate, kJdbcDate},
    {"TIME", ColumnKind::kTime, kJdbcTime},
    {"DATETIME", ColumnKind::kDateTime, kJdbcTimestamp},
    {"TIMESTAMP", ColumnKind::kTimestamp, kJdbcZonedTimestamp},
    {"BINARY", ColumnKind::kBytes, kJdbcBinary},
    {"VARBINARY,RAW", ColumnKind::kBytes, kJdbcVarbinary},
    {"TINYBLOB,BLOB,MEDIUMBLOB,LONGBLOB,LONG VARBINARY", ColumnKind::kBytes, kJdbcBlob},
    {"NATIONAL VARCHAR,NATIONAL CHAR VARYING,NATIONAL CHARACTER VARYING,NCHAR VARCHAR,NCHAR VARYING,NVARCHAR",
     ColumnKind::kText, kJdbcNvarchar},
    {"NATIONAL CHAR,NATIONAL CHARACTER,NCHAR", ColumnKind::kText, kJdbcNchar},
    {"VARCHAR,VARCHARACTER,VARCHAR2,CHAR VARYING,CHARACTER VARYING,TINYTEXT,TEXT,MEDIUMTEXT,LONGTEXT,CLOB,"
     "LONG VARCHAR,LONG",
     ColumnKind::kText, kJdbcVarchar},
    {"CHAR,CHARACTER", ColumnKind::kText, kJdbcChar},
    {"ENUM", ColumnKind::kEnum, kJdbcChar},
    {"SET", ColumnKind::kSet, kJdbcChar},
    {"JSON", ColumnKind::kJson, kJdbcOther},
    {"POINT", ColumnKind::kPoint, kJdbcOther},
    {"GEOMETRY,LINESTRING,POLYGON,MULTIPOINT,MULTILINESTRING,MULTIPOLYGON,GEOMETRYCOLLECTION,GEOMCOLLECTION",
     ColumnKind::kGeometry, kJdbcOther},
    {"VECTOR", ColumnKind::kVector, kJdbcOther},
    {"UUID", ColumnKind::kUuid, kJdbcOther},
    {"INET4,INET6", ColumnKind::kInet, kJdbcOther},
});

void parse_type_name(SqlTokens& in, ColumnDefinition& column) {
  for (const TypeNames& type : kTypeNames) {
    for (std::string_view rest = type.names; !rest.empty();) {
      const std::string_view name = take_until(rest, ',');
      if (!in.take(name)) continue;
      column.type_name = name;
      column.kind = type.kind;
      column.jdbc_type = type.jdbc_type;
      column.integer_bytes = type.integer_bytes;
      return;
    }
  }
  column.type_name = ascii_upper(in.name());
  column.jdbc_type = kJdbcOther;
}

// In MariaDB, sql_mode or a prefix such as oracle_schema decides what a few names mean.
void parse_qualified_type_name(SqlTokens& in, ColumnDefinition& column) {
  bool is_oracle = in.dialect().has_mariadb_mode(kOracleMode);
  bool is_maxdb = in.dialect().has_mariadb_mode(kMaxDbMode);
  if (in.peek(1).kind == SqlToken::Kind::kSymbol && in.peek(1).text == ".") {
    const std::string schema = in.name();
    in.next();
    is_oracle = schema == "oracle_schema";
    is_maxdb = schema == "maxdb_schema";
  }
  parse_type_name(in, column);
  if ((is_oracle && column.kind == ColumnKind::kDate) || (is_maxdb && column.kind == ColumnKind::kTimestamp)) {
    column.type_name = "DATETIME";
    column.kind = ColumnKind::kDateTime;
    column.jdbc_type = kJdbcTimestamp;
  } else if (column.type_name == "NUMBER" && !in.at("(")) {
    column.kind = ColumnKind::kDouble;
    column.jdbc_type = kJdbcDouble;
  }
}

std::int32_t parse_size(SqlTokens& in) {
  if (in.peek().kind != SqlToken::Kind::kNumber) in.fail("a number");
  const std::string text = in.next().text;
  std::int32_t out = INT32_MAX;  // stays for the 4 GiB of a LONGTEXT
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

// Of a hexadecimal or a bit literal.
std::string literal_bytes(const SqlToken& token) {
  const bool is_hex = token.kind == SqlToken::Kind::kHex;
  const std::size_t width = is_hex ? 2 : 8;
  const std::string digits = std::string((width - token.text.size() % width) % width, '0') + token.text;
  std::string out;
  for (std::size_t i = 0; i < digits.size(); i += width) {
    std::uint8_t byte = 0;
    std::from_chars(digits.data() + i, digits.data() + i + width, byte, is_hex ? 16 : 2);
    out += static_cast<char>(byte);
  }
  return out;
}

// A string, possibly after a character set like _utf8mb4 and in several parts, or a hexadecimal literal.
std::optional<SqlToken> take_string(SqlTokens& in) {
  using enum SqlToken::Kind;
  const bool has_introducer = in.peek().kind == kWord && in.peek().text.starts_with('_');
  const SqlToken::Kind kind = in.peek(has_introducer ? 1 : 0).kind;
  if (kind != kString && kind != kHex) return std::nullopt;
  if (has_introducer) in.next();
  SqlToken out = in.next();
  while (kind == kString && in.peek().kind == kString) out.text += in.next().text;
  return out;
}

void parse_labels(SqlTokens& in, ColumnDefinition& column) {
  do {
    std::optional<SqlToken> token = in.peek().kind == SqlToken::Kind::kBits ? in.next() : take_string(in);
    if (!token) return in.fail("a string");
    std::string& label = token->text;
    if (token->kind == SqlToken::Kind::kString) {
      if (label.contains(kReplacementCharacter) || (token->has_backslash && in.dialect().has_unknown_escapes)) {
        column.lossy_labels.insert(column.labels.size());
      } else if (in.dialect().has_binary_strings) {
        column.binary_labels.push_back(column.labels.size());
      }
    } else {
      column.binary_labels.push_back(column.labels.size());
      label = literal_bytes(*token);
    }
    column.labels.push_back(std::move(label));
  } while (in.take(","));
  column.length = column.kind == ColumnKind::kEnum ? 1 : static_cast<std::int32_t>(column.labels.size() * 2 - 1);
}

void parse_type(SqlTokens& in, ColumnDefinition& column) {
  parse_qualified_type_name(in, column);
  if (column.kind == ColumnKind::kUnsupported) return;
  if (in.take("(")) {
    if (column.kind == ColumnKind::kEnum || column.kind == ColumnKind::kSet) {
      parse_labels(in, column);
    } else {
      column.length = parse_size(in);
      if (in.take(",")) column.scale = parse_size(in);
    }
    in.expect(")");
  }
  constexpr std::int32_t kFloatBits = 24;
  if (column.kind == ColumnKind::kFloat && !column.scale && column.length > kFloatBits)
    column.kind = ColumnKind::kDouble;
  if (column.jdbc_type == kJdbcReal && (in.dialect().sql_mode & kRealAsFloat) != 0) column.kind = ColumnKind::kFloat;
  if (column.kind == ColumnKind::kDecimal) {
    constexpr std::int32_t kDefaultPrecision = 10;
    column.length = column.length.value_or(kDefaultPrecision);
    column.scale = column.scale.value_or(0);
  }
  if (column.kind == ColumnKind::kBit) column.length = std::max(column.length.value_or(1), 1);
  if (column.jdbc_type == kJdbcNchar || column.jdbc_type == kJdbcNvarchar) column.charset = "utf8";
  while (in.at("SIGNED") || in.at("UNSIGNED") || in.at("ZEROFILL")) {
    column.is_unsigned = column.is_unsigned || !in.at("SIGNED");
    column.type_name += " " + ascii_upper(in.next().text);
  }
}

void make_serial(ParsedColumn& out) {
  out.definition.is_nullable = false;
  out.definition.is_auto_increment = true;
  out.is_unique = true;
}

// Attributes that do not change how values are read are skipped.
void parse_attribute(SqlTokens& in, ParsedColumn& out) {
  ColumnDefinition& column = out.definition;
  if (take_charset(in, column.charset)) return;
  if (in.take("COLUMN_FORMAT DEFAULT") || in.take("STORAGE DEFAULT")) return;
  if (in.take("NOT NULL")) {
    column.is_nullable = false;
  } else if (in.take("NULL")) {
    column.is_nullable = true;
  } else if (in.take("DEFAULT")) {
    set_default(column, parse_default(in));
  } else if (in.take("AUTO_INCREMENT")) {
    column.is_auto_increment = true;
  } else if (in.take("SERIAL DEFAULT VALUE")) {
    make_serial(out);
  } else if (in.take("UNIQUE KEY") || in.take("UNIQUE")) {
    out.is_unique = true;
  } else if (in.take("PRIMARY KEY") || in.take("KEY")) {
    out.is_primary = true;
  } else if (in.take("ASCII")) {
    column.charset = "latin1";
  } else if (in.take("UNICODE")) {
    column.charset = "ucs2";
  } else if (in.take("BYTE")) {
    column.charset = "binary";
  } else if (in.take("WITH SYSTEM VERSIONING")) {
    out.is_versioned = true;
  } else if (in.take("AS ROW END")) {
    column.is_row_end = true;
  } else if (in.take("REFERENCES")) {
    parse_reference(in, out.foreign_key);
  } else if (in.take("CONSTRAINT")) {
    if (!in.at("CHECK") && !in.at("REFERENCES")) out.foreign_key.name = in.name();
  } else {
    in.skip();
  }
}

}  // namespace

bool take_charset(SqlTokens& in, std::string& charset) {
  const bool is_collation = in.take("COLLATE");
  if (!is_collation && !in.take("CHARACTER SET") && !in.take("CHAR SET") && !in.take("CHARSET")) return false;
  in.take("=");
  const std::string name = ascii_lower(in.name());
  if (!is_collation) {
    charset = name;
  } else if (name != "default" && !name.starts_with("uca")) {  // MariaDB's uca1400_ai_ci fits several character sets
    charset = name.substr(0, name.find('_'));
  }
  return true;
}

std::optional<SqlToken> parse_default(SqlTokens& in) {
  using enum SqlToken::Kind;
  if (auto text = take_string(in)) return text;
  if (in.peek().kind == kBits) return in.next();
  const bool is_negative = in.take("-");
  in.take("+");
  if (in.peek().kind == kNumber) return SqlToken{kNumber, (is_negative ? "-" : "") + in.next().text};
  if (in.at("TRUE") || in.at("FALSE")) return SqlToken{kNumber, same_name(in.next().text, "TRUE") ? "1" : "0"};
  const bool is_now = in.at("CURRENT_TIMESTAMP") || in.at("NOW") || in.at("LOCALTIME") || in.at("LOCALTIMESTAMP");
  if (in.take("NEXT VALUE FOR") || in.take("PREVIOUS VALUE FOR")) {
    static_cast<void>(in.table_name({}));
  } else if (!in.at_item_end()) {
    in.skip();
  }
  if (is_now) return SqlToken{kString, "1970-01-01 00:00:00"};  // as in Debezium
  return std::nullopt;
}

void set_default(ColumnDefinition& column, const std::optional<SqlToken>& value) {
  using enum SqlToken::Kind;
  column.default_value.reset();
  if (!value) return;
  const bool is_bit = column.kind == ColumnKind::kBit;
  if (value->kind == kHex && (column.kind == ColumnKind::kBytes || column.has_charset())) {
    column.default_value = literal_bytes(*value);
  } else if (value->kind == kHex || value->kind == kBits || is_bit) {
    std::uint64_t number = 0;
    const int base = value->kind == kHex ? 16 : (value->kind == kBits ? 2 : 10);
    if (std::from_chars(value->text.data(), value->text.data() + value->text.size(), number, base).ec != std::errc())
      return;
    column.default_value = is_bit ? fmt::format("{:b}", number) : std::to_string(number);
  } else {
    column.default_value = value->text;
  }
}

ParsedColumn parse_column(SqlTokens& in) {
  ParsedColumn out{.definition = {.name = in.column_name()}};
  parse_type(in, out.definition);
  if (out.definition.type_name == "SERIAL") {
    out.definition.type_name = "BIGINT UNSIGNED";
    out.definition.is_unsigned = true;
    make_serial(out);
  }
  while (!in.at_item_end() && !in.at("FIRST") && !in.at("AFTER") && !in.at("PARTITION")) parse_attribute(in, out);
  if (!out.definition.has_charset()) out.definition.charset.clear();
  return out;
}

}  // namespace dohle::connect::debezium::mysql
