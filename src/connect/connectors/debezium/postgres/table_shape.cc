#include "connectors/debezium/postgres/table_shape.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::connect::debezium {
namespace {

// Of a column of type "char", char or varchar; of others, none.
std::size_t length_of(const Relation::Column& column) {
  constexpr std::uint32_t kOneByte = 18;
  constexpr std::uint32_t kChar = 1042;
  constexpr std::uint32_t kVarchar = 1043;
  constexpr std::int32_t kHead = 4;
  if (column.type == kOneByte) return 1;
  const bool has_length = (column.type == kChar || column.type == kVarchar) && column.modifier > kHead;
  return has_length ? static_cast<std::size_t>(column.modifier - kHead) : std::string::npos;
}

// The catalog has the order of the key, but the key may have changed since these columns were logged.
std::vector<std::string> key_of(const CatalogTable& table, const std::vector<Relation::Column>& columns) {
  std::vector<std::string> logged;
  for (const Relation::Column& column : columns) {
    if (column.is_in_primary_key) logged.push_back(column.name);
  }
  return logged.empty() || std::ranges::is_permutation(logged, table.key) ? table.key : logged;
}

using LengthAndScale = std::pair<std::int32_t, std::int32_t>;

LengthAndScale length_and_scale(std::string_view type, std::int32_t modifier) {
  constexpr auto kFixed = std::to_array<std::pair<std::string_view, LengthAndScale>>({{"int2", {5, 0}},
                                                                                      {"int4", {10, 0}},
                                                                                      {"int8", {19, 0}},
                                                                                      {"oid", {10, 0}},
                                                                                      {"float4", {8, 8}},
                                                                                      {"float8", {17, 17}},
                                                                                      {"bool", {1, 0}},
                                                                                      {"char", {1, 0}},
                                                                                      {"date", {13, 0}}});
  // The characters without fractional seconds.
  constexpr auto kTimes = std::to_array<std::pair<std::string_view, std::int32_t>>(
      {{"time", 8}, {"timetz", 14}, {"timestamp", 22}, {"timestamptz", 28}});
  constexpr std::int32_t kHeader = 4;
  constexpr std::int32_t kFreeNumeric = 131'089;
  constexpr std::int32_t kInterval = 49;
  for (const auto& [name, fixed] : kFixed) {
    if (type == name) return fixed;
  }
  const std::int32_t digits = modifier < 0 || (modifier & 0xFFFF) > 6 ? 6 : modifier & 0xFFFF;
  for (const auto& [name, length] : kTimes) {
    if (type == name) return {length + (digits == 0 ? 0 : digits + 1), digits};
  }
  if (type == "interval") return {kInterval, digits};
  if (type == "numeric" && modifier < kHeader) return {kFreeNumeric, 0};
  if (type == "numeric") return {(modifier - kHeader) >> 16, (modifier - kHeader) & 0xFFFF};
  if ((type == "varchar" || type == "bpchar") && modifier >= kHeader) return {modifier - kHeader, 0};
  if ((type == "bit" || type == "varbit") && modifier >= 0) return {modifier, 0};
  return {INT32_MAX, 0};
}

// Sets the type, length and scale that the JDBC driver reports, for column.propagate.source.type. Arrays and domains
// have the length and scale of their underlying type.
void describe_type(const Relation::Column& column, const TypeCatalog& types, SourceColumn& out) {
  auto type = types.find(column.type);
  if (type == types.end()) return;
  out.type_name = ascii_upper(type->second.name);
  std::int32_t modifier = column.modifier;
  constexpr int kMaxDepth = 100;
  for (int depth = 0; depth < kMaxDepth; ++depth) {
    const auto inner = types.find(type->second.base != 0 ? type->second.base : type->second.element);
    if (inner == types.end()) break;
    if (type->second.base_modifier != -1) modifier = type->second.base_modifier;
    type = inner;
  }
  std::tie(out.length, out.scale) = length_and_scale(type->second.name, modifier);
}

}  // namespace

TableShape TableShape::make(const CatalogTable& table, const std::vector<Relation::Column>& columns,
                            const TypeCatalog& types, const CaptureFilter& filter, const RecordStyle& style) {
  std::vector<SourceColumn> sources;
  std::vector<Column> readers;
  for (const Relation::Column& column : columns) {
    SourceColumn& source = sources.emplace_back(SourceColumn{.name = column.name, .longest = length_of(column)});
    describe_type(column, types, source);
    const CatalogColumn* known = find_by(table.columns, &CatalogColumn::name, column.name);
    Column reader{.name = column.name,
                  .codec = ColumnCodec::make(column.type, column.modifier, types, style.modes),
                  .is_optional = known == nullptr || !known->never_null};
    if (reader.codec) {
      if (known != nullptr && !known->is_generated && !known->default_expression.empty()) {
        reader.default_value = reader.codec->default_value(known->default_expression);
      }
      source.schema = reader.codec->schema();
      source.schema->optional = reader.is_optional;
      source.schema->default_value = reader.default_value;
    }
    readers.push_back(std::move(reader));
  }
  TableShape out(TableLayout(table.schema, table.name, sources, key_of(table, columns), filter, style),
                 std::move(readers));
  out.has_deferrable_key_ = table.is_key_deferrable && std::ranges::all_of(table.key, [&](const std::string& name) {
    return out.is_in_key(static_cast<std::size_t>(std::ranges::find(columns, name, &Relation::Column::name) - columns.begin()));
  });
  return out;
}

// The columns of a replica identity are never NULL.
const std::string* TableShape::missing_key_column(const Row& identity) const {
  if (identity.size() != columns_.size()) return nullptr;
  for (const std::size_t index : key_columns()) {
    if (identity[index].kind == Cell::Kind::kNull) return &columns_[index].name;
  }
  return nullptr;
}

bool TableShape::changes_known_key_column(const Row& identity, const Row& row) const {
  return std::ranges::any_of(key_columns(), [&](std::size_t i) {
    const bool are_known = i < std::min(identity.size(), row.size()) && identity[i].kind == Cell::Kind::kText &&
                           row[i].kind != Cell::Kind::kUnchanged;
    return are_known && identity[i].text != row[i].text;
  });
}

std::shared_ptr<const TableShape> TableShape::allowing_nulls_of(const Row& row) const {
  std::shared_ptr<TableShape> out;
  for (std::size_t i = 0; i < std::min(row.size(), columns_.size()); ++i) {
    if (row[i].kind != Cell::Kind::kNull || columns_[i].is_optional || !needs(i)) continue;
    if (!out) out = std::make_shared<TableShape>(*this);
    out->columns_[i].is_optional = true;
    out->make_optional(i);
  }
  return out;
}

Value TableShape::placeholders() const {
  Value::List cells(columns_.size());
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (const std::optional<ColumnCodec>& codec = columns_[i].codec) cells[i] = codec->unchanged();
  }
  return image(std::move(cells)).value;
}

Result<RowImage> TableShape::read(const Row& row, const Row* old) const {
  if (row.size() != columns_.size()) {
    return fail(Errc::kMalformed,
                fmt::format("a row of {}.{} has {} columns instead of {}", schema, table, row.size(), columns_.size()));
  }
  Value::List cells(row.size());
  for (std::size_t i = 0; i < row.size(); ++i) {
    const Column& column = columns_[i];
    if (!needs(i) || !column.codec) continue;
    const Cell* cell = &row[i];
    const bool has_old_value = old != nullptr && old->size() == row.size() && (*old)[i].kind == Cell::Kind::kText;
    if (cell->kind == Cell::Kind::kUnchanged && has_old_value) cell = &(*old)[i];
    if (cell->kind == Cell::Kind::kText) {
      auto value = column.codec->read(cell->text);
      if (!value) {
        return fail(value.error().code, fmt::format("{}.{}.{}: {}", schema, table, column.name, value.error().message));
      }
      cells[i] = std::move(*value);
    } else if (cell->kind == Cell::Kind::kUnchanged) {
      cells[i] = column.codec->unchanged();
      if (!cells[i].is_null()) continue;
      return fail(Errc::kMalformed,
                  fmt::format("{}.{}.{}: the server omits a large unchanged value, and its type has no placeholder; "
                              "exclude the column to get past it, and set REPLICA IDENTITY FULL",
                              schema, table, column.name));
    } else if (!column.is_optional) {
      cells[i] = column.default_value.is_null() ? column.codec->zero() : column.default_value;
    }
  }
  return image(std::move(cells));
}

}  // namespace dohle::connect::debezium
