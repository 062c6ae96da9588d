#include "sql/dialects/odbc_dialect.h"

#include <utility>

#include <base/ascii.h>
#include <base/hex.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

// PostgreSQL through psqlODBC. It exists so that the ODBC code runs against a real driver and database.
class OdbcPostgresDialect final : public OdbcDialect {
 public:
  std::string literal(std::string_view text) const override { return native_.literal(text); }
  std::string unquoted(std::string_view name) const override { return native_.unquoted(name); }
  bool same_name(std::string_view a, std::string_view b) const override { return a == b; }
  ColumnType describe(std::string_view declared) const override { return native_.describe(declared); }
  SqlStatement tables(std::string_view catalog_pattern, std::string_view schema_pattern) const override {
    return positional(native_.tables(catalog_pattern, schema_pattern));
  }
  SqlStatement columns(const TableName& table) const override { return positional(native_.columns(table)); }
  std::string settled_time(std::int64_t delay_ms, std::optional<std::int64_t> zone_offset_ms) const override {
    return native_.settled_time(delay_ms, zone_offset_ms);
  }
  std::string time_place(std::size_t number) const override { return typed_place(number, "timestamp"); }
  std::string isolation_sql(std::string_view level) const override { return native_.isolation_sql(level); }
  Result<std::string> column_type(const Schema& schema, bool is_key) const override {
    return native_.column_type(schema, is_key);
  }
  Result<Value> bound(const Schema& schema, const Value& value) const override {
    const bool is_native = value.as<Value::Octets>() != nullptr || value.as<double>() != nullptr ||
                           (value.as<std::int64_t>() != nullptr && !schema.name);
    return is_native ? value : native_.bound(schema, value);
  }
  std::string default_sql(const Value& value, std::string_view type) const override {
    const auto* octets = value.as<Value::Octets>();
    return octets != nullptr ? literal("\\x" + hex_encode(octets->bytes)) : Dialect::default_sql(value, type);
  }

 protected:
  std::string typed_place(std::size_t /*number*/, std::string_view type) const override {
    return fmt::format("CAST(? AS {})", type);
  }
  BindAs binding(std::string_view type) const override { return type == "bytea" ? BindAs::kBytes : BindAs::kUnicode; }
  // Tables with bytes take the path of Oracle's LOBs.
  SqlBatch upsert_each(const SqlTarget& into, std::vector<SqlParameters> rows) const override {
    if (into.types.back() == "bytea" && into.keys < into.types.size()) return update_or_insert(into, std::move(rows));
    return Dialect::upsert_each(into, std::move(rows));
  }

 private:
  // $1 and $2 become ?.
  static SqlStatement positional(const SqlStatement& numbered) {
    SqlStatement out{numbered.sql};
    for (std::size_t at = out.sql.find('$'); at != std::string::npos; at = out.sql.find('$', at)) {
      out.parameters.push_back(numbered.parameters[static_cast<std::size_t>(out.sql[at + 1] - '1')]);
      out.sql.replace(at, 2, "CAST(? AS text)");
    }
    return out;
  }

  const Dialect& native_ = postgres_dialect();
};

}  // namespace

Result<Value> OdbcDialect::value_of(const Schema& schema, std::string_view text) const {
  if (schema.type == Type::kString && !looks_like_utf8(text))
    return fail(Errc::kMalformed, "the value is not valid UTF-16");
  return Dialect::value_of(schema, text);
}

std::string OdbcDialect::type_name(std::string_view declared) {
  return ascii_lower(declared.substr(0, declared.find_first_of("( ")));
}

std::string OdbcDialect::typed_literal(const Value& value, std::string_view type) const {
  std::string out = typed_place(1, type);
  return out.replace(out.find('?'), 1, Dialect::default_sql(value, type));
}

std::string OdbcDialect::incoming_row(const SqlTarget& into) const {
  return joined(0, into.columns.size(), ", ",
                [&](std::size_t i) { return typed_place(i + 1, into.types[i]) + " AS " + into.columns[i]; });
}

std::string OdbcDialect::merge_actions(const SqlTarget& into) {
  const std::size_t count = into.columns.size();
  const auto incoming = [&](std::size_t i) { return "incoming." + into.columns[i]; };
  const auto assigned = [&](std::size_t i) { return into.columns[i] + " = " + incoming(i); };
  std::string out =
      " ON (" + joined(0, into.keys, " AND ", [&](std::size_t i) { return "target." + assigned(i); }) + ")";
  if (into.keys < count) out += " WHEN MATCHED THEN UPDATE SET " + joined(into.keys, count, ", ", assigned);
  return fmt::format("{} WHEN NOT MATCHED THEN INSERT ({}) VALUES ({})", out, fmt::join(into.columns, ", "),
                     joined(0, count, ", ", incoming));
}

std::int64_t OdbcDialect::seconds_back(std::int64_t delay_ms, std::optional<std::int64_t> zone_offset_ms) {
  return delay_ms / 1000 + (delay_ms % 1000 != 0 ? 1 : 0) - zone_offset_ms.value_or(0) / 1000;
}

const Dialect& odbc_postgres_dialect() {
  static const OdbcPostgresDialect kDialect;
  return kDialect;
}

}  // namespace dohle::connect
