#include "sql/dialects/dialect.h"

#include <algorithm>

#include <base/collections.h>
#include <fmt/format.h>

#include <connect/schema.h>

namespace dohle::connect {

std::string Dialect::quoted(const TableName& table) const {
  return joined(0, table.size(), ".", [&](std::size_t i) { return quoted(table[i]); });
}

std::string Dialect::any_row(std::string_view from, std::string_view condition) const {
  return fmt::format("SELECT 1 FROM {} WHERE {} LIMIT 1", from, condition);
}

std::string Dialect::place(std::size_t /*number*/) const { return "?"; }

bool Dialect::same_name(std::string_view a, std::string_view b) const {
  const auto small = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  return std::ranges::equal(a, b, {}, small, small);
}

Result<std::string> Dialect::scalar_type(const Schema& schema, const std::array<std::string_view, 9>& names) {
  if (const auto index = static_cast<std::size_t>(schema.type); index < names.size()) return std::string(names[index]);
  return no_column(schema);
}

bool Dialect::has_free_scale(const SqlRows::Column& column) const { return column.type == SqlType::kDecimal; }

Result<Value> Dialect::value_of(const Schema& schema, std::string_view text) const {
  if (schema.is(kDate) || schema.is(kTimestamp)) {
    DOHLE_ASSIGN(const std::int64_t micros, micros_of(text));
    return schema.is(kDate) ? day_of(micros) : ms_of(micros);
  }
  if (schema.type == Type::kBytes && !schema.is(kDecimal)) return Value::Octets{std::string(text)};
  if (schema.type == Type::kBoolean) {
    if (text == "1" || same_name(text, "true")) return true;
    if (text == "0" || same_name(text, "false")) return false;
    return fail(Errc::kMalformed, fmt::format("'{}' is not a boolean", text));
  }
  return plain_value(schema, text);
}

Result<std::int64_t> Dialect::micros_of(std::string_view text) const { return parse_timestamp(text); }

std::string Dialect::time_of(std::string_view column) const { return quoted(column); }
Value Dialect::time_value(std::int64_t micros) const { return timestamp_text(micros); }

Result<Value> Dialect::bound(const Schema& schema, const Value& value) const {
  if (const auto* number = value.as<std::int64_t>()) {
    if (schema.is(kTimestamp) || schema.is(kDate) || schema.is(kTime)) return time_text(schema, *number);
    return value;
  }
  if (const auto* truth = value.as<bool>()) return static_cast<std::int64_t>(*truth);
  if (const auto* decimal = value.as<Decimal>()) return decimal->to_plain_string();
  const bool is_plain = value.is_null() || value.as<double>() != nullptr || value.as<std::string>() != nullptr ||
                        value.as<Value::Octets>() != nullptr;
  return is_plain ? Result<Value>(value) : no_column(schema);
}

std::string Dialect::default_sql(const Value& value, std::string_view /*type*/) const {
  const auto* octets = value.as<Value::Octets>();
  return literal(octets != nullptr ? octets->bytes : to_text({{}, value}));
}

std::vector<BindAs> Dialect::bindings(const SqlTarget& into) const {
  return to_vector(into.types, [this](const std::string& type) { return binding(type); });
}

std::string Dialect::insert_head(const SqlTarget& into) {
  return fmt::format("INSERT INTO {} ({}) ", into.table, fmt::join(into.columns, ", "));
}

std::string Dialect::upsert_tail(const SqlTarget& into) const {
  const std::size_t count = into.columns.size();
  const std::string keys = joined(0, into.keys, ", ", [&](std::size_t i) { return into.columns[i]; });
  if (into.keys == count) return fmt::format(" ON CONFLICT ({}) DO NOTHING", keys);
  return fmt::format(" ON CONFLICT ({}) DO UPDATE SET {}", keys, joined(into.keys, count, ", ", [&](std::size_t i) {
                       return fmt::format("{} = EXCLUDED.{}", into.columns[i], into.columns[i]);
                     }));
}

SqlBatch Dialect::write(InsertMode mode, const SqlTarget& into, std::vector<SqlParameters> rows) const {
  return write_each(mode, into, std::move(rows));
}

SqlBatch Dialect::upsert_each(const SqlTarget& into, std::vector<SqlParameters> rows) const {
  SqlBatch out = Dialect::write_each(InsertMode::kInsert, into, std::move(rows));
  out.sql += upsert_tail(into);
  return out;
}

SqlBatch Dialect::update_or_insert(const SqlTarget& into, std::vector<SqlParameters> rows) const {
  SqlTarget keys_last = into;
  std::ranges::rotate(keys_last.columns, keys_last.columns.begin() + static_cast<std::ptrdiff_t>(into.keys));
  std::ranges::rotate(keys_last.types, keys_last.types.begin() + static_cast<std::ptrdiff_t>(into.keys));
  SqlBatch out = Dialect::write_each(InsertMode::kUpdate, into, std::move(rows));
  out.if_unmatched = Dialect::write_each(InsertMode::kInsert, keys_last, {}).sql;
  return out;
}

SqlBatch Dialect::write_each(InsertMode mode, const SqlTarget& into, std::vector<SqlParameters> rows) const {
  const std::size_t count = into.columns.size();
  if (mode == InsertMode::kUpsert) return upsert_each(into, std::move(rows));
  std::vector<BindAs> kinds = bindings(into);
  if (mode == InsertMode::kInsert) {
    const std::string places = joined(0, count, ",", [&](std::size_t i) { return typed_place(i + 1, into.types[i]); });
    return {insert_head(into) + "VALUES (" + places + ")", std::move(rows), std::move(kinds)};
  }
  if (into.keys == count) return {};  // nothing that could change
  // The keys are bound last: they stand at the end.
  const auto assigned = [&](std::size_t i) {
    return into.columns[i] + " = " +
           typed_place(i < into.keys ? count - into.keys + i + 1 : i - into.keys + 1, into.types[i]);
  };
  for (SqlParameters& row : rows) {
    std::ranges::rotate(row, row.begin() + static_cast<std::ptrdiff_t>(into.keys));
  }
  std::ranges::rotate(kinds, kinds.begin() + static_cast<std::ptrdiff_t>(into.keys));
  return {fmt::format("UPDATE {} SET {} WHERE {}", into.table, joined(into.keys, count, ", ", assigned),
                      joined(0, into.keys, " AND ", assigned)),
          std::move(rows), std::move(kinds)};
}

std::string Dialect::key_condition(const SqlTarget& of) const {
  return joined(0, of.keys, " AND ", [&](std::size_t i) { return of.columns[i] + " = " + typed_place(i + 1, of.types[i]); });
}

SqlBatch Dialect::remove(const SqlTarget& from, std::vector<SqlParameters> rows) const {
  return {fmt::format("DELETE FROM {} WHERE {}", from.table, key_condition(from)), std::move(rows), bindings(from)};
}

}  // namespace dohle::connect
