// The part of ServerSession that reads chunks of tables for incremental snapshots.
#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <base/hex.h>
#include <fmt/format.h>

#include "connectors/mysql/server_session.h"

namespace dohle::connect::debezium::mysql {
namespace {

// These are sorted by their numbers, but compared with a string as text.
bool is_ordered_by_number(ColumnKind kind) {
  return kind == ColumnKind::kEnum || kind == ColumnKind::kSet || kind == ColumnKind::kBit;
}

std::string order_expression(const ColumnDefinition& column) {
  if (column.kind == ColumnKind::kFloat) return backquoted(column.name) + " * 1e0";
  return backquoted(column.name) + (is_ordered_by_number(column.kind) ? " + 0" : "");
}

std::string key_literal(const ColumnDefinition& column, const std::string& text) {
  using enum ColumnKind;
  const bool is_number = is_ordered_by_number(column.kind) || column.integer_bytes > 0 || column.kind == kDecimal ||
                         column.kind == kFloat || column.kind == kDouble;
  const bool looks_like_number = Decimal::parse(text).has_value();
  if (is_number && looks_like_number) return text;
  std::string out = "_" + (column.kind == kText ? column.charset : (column.kind == kBytes ? "binary" : "ascii"));
  std::erase_if(out, [](char c) { return c != '_' && (c < '0' || c > '9') && (c < 'a' || c > 'z'); });
  return out + " X'" + hex_encode(text) + "'";
}

// The row has the table's columns, then those of the key.
Result<> add_to_chunk(const TextRow& row, const CapturedTable& table, Chunk& chunk) {
  DOHLE_ASSIGN(RowImage image, table.read_text(row));
  chunk.rows.push_back(std::move(image));
  chunk.last_key.clear();
  for (std::size_t i = table.definition()->columns.size(); i < row.size(); ++i) {
    const std::optional<std::string_view>& part = row[i];
    if (!part) return fail(Errc::kInvalidRequest, std::string(kNullKeyProblem));
    chunk.last_key.emplace_back(*part);
  }
  return {};
}

}  // namespace

Result<std::vector<TableName>> ServerSession::captured_tables() {
  return list_server_tables(*connection, rules.filter, true);
}

Result<Chunk> ServerSession::read_chunk(const ChunkQuery& query) {
  DOHLE_ASSIGN(const auto table, CapturedTable::make(query.table, catalog.find(query.table), rules));
  const std::vector<ColumnDefinition>& columns = table->definition()->columns;
  const std::vector<std::string> names = to_vector(columns, &ColumnDefinition::name);
  DOHLE_ASSIGN(const auto key, chunk_key_columns(query, names, table->definition()->key, *table));
  const auto order = to_vector(key, [&columns](std::size_t column) { return order_expression(columns[column]); });
  const auto literal_of = [&](std::size_t part, const std::string& text) {
    return key_literal(columns[key[part]], text);
  };
  DOHLE_ASSIGN(const std::string clauses, chunk_clauses(query, order, literal_of));
  // The alias keeps ORDER BY unambiguous although a key column is selected twice.
  std::vector<std::string> selected = table->select_list();
  for (std::size_t i = 0; i < order.size(); ++i) selected.push_back(fmt::format("{} AS `chunk key {}`", order[i], i));
  DOHLE_TRY(
      connection->start(fmt::format("SELECT {} FROM {} {}", fmt::join(selected, ", "), quoted(query.table), clauses)));
  const auto is_required = [&](std::size_t column) { return !columns[column].is_nullable; };
  Chunk out{.table = table,
            .is_key_unique = query.surrogate_key.empty() && !table->definition()->key.empty(),
            .may_have_null_keys = !std::ranges::all_of(key, is_required)};
  Result<> added;
  std::size_t bytes = 0;
  for (TextRow row;;) {
    DOHLE_ASSIGN(const bool has_row, connection->next_row(row));
    if (!has_row) break;
    out.is_cut = bytes >= query.max_bytes;
    if (!added || out.is_cut) continue;
    bytes += size_of_row(row);
    added = add_to_chunk(row, *table, out);
  }
  DOHLE_TRY(added);
  return out;
}

}  // namespace dohle::connect::debezium::mysql
