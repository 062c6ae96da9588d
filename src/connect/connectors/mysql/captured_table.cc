#include "connectors/mysql/captured_table.h"

#include <algorithm>

#include <fmt/format.h>

#include <base/log.h>

namespace dohle::connect::debezium::mysql {
namespace {

constexpr std::string_view kHistoryHint =
    "if the table was changed without the binlog, take a new snapshot, or delete the schema history topic and set "
    "snapshot.mode=recovery";

bool bit_at(std::string_view bitmap, std::size_t index) {
  return index / 8 < bitmap.size() && ((static_cast<std::uint8_t>(bitmap[index / 8]) >> (index % 8)) & 1U) != 0;
}

// A row image begins with one bit for each column that is present.
std::string_view read_null_bits(ByteCursor& in, std::size_t columns, std::string_view present) {
  std::size_t count = 0;
  for (std::size_t i = 0; i < columns; ++i) count += bit_at(present, i) ? 1 : 0;
  if (count == 0) in.set_failed();
  return in.bytes((count + 7) / 8);
}

// A current row ends at the last microsecond that a TIMESTAMP(6) can hold: in 2038, or in 2106 since MariaDB 11.5.
bool is_current_row_end(std::string_view bytes) {
  constexpr std::uint64_t kLastMicrosecond = 999'999;
  return bytes.size() == 7 && big_endian(bytes.substr(0, 4)) >= INT32_MAX &&
         big_endian(bytes.substr(4)) == kLastMicrosecond;
}

}  // namespace

std::size_t size_of_row(const TextRow& row) {
  std::size_t out = 0;
  for (const auto& cell : row) out += 1 + cell.value_or("").size();
  return out;
}

Result<std::vector<bool>> changed_columns(const RowsEvent& update, const std::vector<BinlogColumn>& stored) {
  std::string inflated;
  if (update.is_compressed) {
    DOHLE_ASSIGN(inflated, inflate_event_data(update.rows));
  }
  ByteCursor in(update.is_compressed ? std::string_view(inflated) : update.rows);
  const auto read_image = [&](std::string_view present, TextRow& cells) {
    const std::string_view nulls = read_null_bits(in, stored.size(), present);
    for (std::size_t i = 0, read = 0; i < stored.size(); ++i) {
      cells[i].reset();
      if (bit_at(present, i) && !bit_at(nulls, read++)) cells[i] = stored[i].read(in);
    }
  };
  std::vector<bool> out(stored.size());
  TextRow before(stored.size());
  TextRow after(stored.size());
  while (in.ok() && !in.rest().empty()) {
    read_image(update.first_columns, before);
    read_image(update.second_columns, after);
    for (std::size_t i = 0; i < out.size(); ++i) {
      if (bit_at(update.second_columns, i) && before[i] != after[i]) out[i] = true;
    }
  }
  if (!in.ok()) return fail(Errc::kMalformed, "the binlog has a truncated row");
  return out;
}

Result<CaptureRules> CaptureRules::of(const Config& config, bool is_mariadb_connector) {
  DOHLE_ASSIGN(CaptureFilter filter, CaptureFilter::of(config, CaptureFilter::Container::kDatabase));
  const std::vector<Field> source_fields{
      {"table", schema_of(Type::kString, true)}, {"server_id", schema_of(Type::kInt64)},
      {"gtid", schema_of(Type::kString, true)},  {"file", schema_of(Type::kString)},
      {"pos", schema_of(Type::kInt64)},          {"row", schema_of(Type::kInt32)},
      {"thread", schema_of(Type::kInt64, true)}, {"query", schema_of(Type::kString, true)}};
  DOHLE_ASSIGN(NameFilter sources, NameFilter::of(config, "gtid.source.includes", "gtid.source.excludes"));
  return CaptureRules{config, std::move(filter), std::move(sources),
                      RecordStyle::of(config, is_mariadb_connector ? "mariadb" : "mysql", source_fields)};
}

Result<std::shared_ptr<const CapturedTable>> CapturedTable::make(const TableName& name,
                                                                 std::shared_ptr<const TableDefinition> definition,
                                                                 const CaptureRules& rules) {
  if (!definition) {
    return fail(Errc::kMalformed, fmt::format("table {} is not in the schema history; {}", name.text(), kHistoryHint));
  }
  if (!definition->problem.empty()) {
    return fail(Errc::kMalformed, fmt::format("table {} cannot be captured: {}", name.text(), definition->problem));
  }
  std::vector<ColumnConverter> converters;
  std::vector<SourceColumn> sources;
  const bool has_integer_booleans = rules.config.is("boolean.handling.mode", "integer");
  for (ColumnDefinition column : definition->columns) {
    // The server shows a BOOLEAN as TINYINT(1), so a snapshot cannot give it any other type.
    if (has_integer_booleans && column.kind == ColumnKind::kBoolean) column.kind = ColumnKind::kInteger;
    const bool is_bounded = column.kind == ColumnKind::kText && column.length;
    sources.push_back({.name = column.name,
                       .schema = converters.emplace_back(column, rules.style.modes).schema(),
                       .longest = is_bounded ? static_cast<std::size_t>(column.length.value_or(0)) : std::string::npos,
                       .type_name = column.type_name,
                       .length = column.length,
                       .scale = column.scale});
  }
  TableLayout layout(name.schema, name.table, sources, definition->key, rules.filter, rules.style);
  if (!layout.problem.empty()) return fail(Errc::kMalformed, layout.problem);
  return std::make_shared<const CapturedTable>(std::move(layout), std::move(definition), std::move(converters));
}

std::vector<std::string> CapturedTable::select_list() const {
  std::vector<std::string> out(converters_.size());
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = needs(i) ? converters_[i].select_expression() : "NULL";
  return out;
}

std::unexpected<Error> CapturedTable::column_error(std::size_t column, std::string_view cause) const {
  return fail(Errc::kMalformed, fmt::format("{}.{}.{}: {}", schema, table, converters_[column].column().name, cause));
}

Result<> CapturedTable::store(std::size_t column, Result<Value> value, Value::List& cells) const {
  if (value && value->is_null() && !converters_[column].schema().optional) {
    value = fail(Errc::kMalformed, "the value is NULL, but the column is declared NOT NULL");
  }
  if (value) {
    cells[column] = std::move(*value);
    return {};
  }
  auto error = column_error(column, value.error().message);
  if (!converters_[column].tolerates_failures() || is_in_key(column)) return error;
  log::warn("connect", "Replacing a value that cannot be converted: {}", error.error().message);
  cells[column] = converters_[column].substitute();
  return {};
}

Result<RowImage> CapturedTable::read_text(const TextRow& row) const {
  if (row.size() < converters_.size()) return fail(Errc::kMalformed, "the server has sent a row with too few columns");
  Value::List cells(converters_.size());
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const std::optional<std::string_view>& text = row[i];
    if (needs(i)) DOHLE_TRY(store(i, text ? converters_[i].from_text(*text, is_in_key(i)) : Value(), cells));
  }
  return image(std::move(cells));
}

std::size_t CapturedTable::row_end_column() const {
  if (!definition_->is_versioned) return SIZE_MAX;
  const std::vector<ColumnDefinition>& columns = definition_->columns;
  const auto declared = std::ranges::find(columns, true, &ColumnDefinition::is_row_end);
  return declared == columns.end() ? columns.size() + 1 : static_cast<std::size_t>(declared - columns.begin());
}

Result<> CapturedTable::check(const std::vector<BinlogColumn>& stored, bool is_mariadb) const {
  const std::size_t known = converters_.size();
  const std::size_t row_end = row_end_column();
  const std::size_t required = row_end == known + 1 ? known + 2 : known;
  const std::size_t max_hashes = is_mariadb ? definition_->unique_indexes : 0;
  bool has_same_columns = stored.size() >= required && stored.size() <= required + max_hashes;
  for (std::size_t i = required; i < stored.size(); ++i) has_same_columns &= stored[i].type == FieldType::kLongLong;
  if (row_end < stored.size()) has_same_columns &= stored[row_end].type == FieldType::kTimestamp;
  if (!has_same_columns) {
    return fail(Errc::kMalformed, fmt::format("{}.{} has {} columns in the binlog but {} in the schema history; {}",
                                              schema, table, stored.size(), known, kHistoryHint));
  }
  for (std::size_t i = 0; i < known; ++i) {
    if (!needs(i) || converters_[i].fits(stored[i])) continue;
    return column_error(
        i, fmt::format("the binlog does not store it as {}; {}", converters_[i].column().type_name, kHistoryHint));
  }
  return {};
}

const ColumnDefinition* CapturedTable::find_lossy_label(ByteCursor& in, const std::vector<BinlogColumn>& stored,
                                                        std::string_view present) const {
  const std::string_view nulls = read_null_bits(in, stored.size(), present);
  const ColumnDefinition* out = nullptr;
  for (std::size_t i = 0, read = 0; i < stored.size() && in.ok(); ++i) {
    if (!bit_at(present, i) || bit_at(nulls, read++)) continue;
    const std::string_view bytes = stored[i].read(in);
    if (i >= converters_.size() || !needs(i) || converters_[i].column().lossy_labels.empty()) continue;
    if (converters_[i].has_lossy_label(little_endian(bytes))) out = &converters_[i].column();
  }
  return out;
}

Result<RowImage> CapturedTable::read_binlog(ByteCursor& in, const std::vector<BinlogColumn>& stored,
                                            std::string_view present) const {
  const std::string_view nulls = read_null_bits(in, stored.size(), present);
  Value::List cells(converters_.size());
  const std::size_t row_end = row_end_column();
  bool is_current = true;
  for (std::size_t i = 0, read = 0; i < stored.size() && in.ok(); ++i) {
    const bool is_needed = i < cells.size() && needs(i);
    if (!bit_at(present, i)) {
      if (is_needed) return column_error(i, "the binlog lacks its value; every session needs binlog_row_image=FULL");
      continue;
    }
    const bool is_null = bit_at(nulls, read++);
    const std::string_view bytes = is_null ? std::string_view() : stored[i].read(in);
    if (i == row_end) is_current = is_current_row_end(bytes);
    if (is_needed && in.ok())
      DOHLE_TRY(store(i, is_null ? Value() : converters_[i].from_binlog(stored[i], bytes), cells));
  }
  if (!in.ok()) return fail(Errc::kMalformed, fmt::format("the binlog has a truncated row of {}.{}", schema, table));
  return is_current ? image(std::move(cells)) : RowImage();
}

}  // namespace dohle::connect::debezium::mysql
