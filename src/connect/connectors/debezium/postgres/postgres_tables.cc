#include "connectors/debezium/postgres/postgres_tables.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>

#include "connectors/debezium/postgres/copy_text.h"
#include "connectors/debezium/postgres/settings.h"
#include "connectors/debezium/shared_settings.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {
namespace {

std::string from_clause(const TableId& id) { return (id.has_partitions ? "" : "ONLY ") + qualified_name(id.name); }

// One expression for each column: its name, or NULL where records do not need it.
std::vector<std::string> select_list(const CatalogTable& table, const TableLayout& layout) {
  std::vector<std::string> out(table.columns.size());
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = layout.needs(i) ? quoted_name(table.columns[i].name) : "NULL";
  return out;
}

// Debezium's snapshot has their rows under the parent's name, but their changes would never follow.
Result<> warn_of_uncaptured_children(Postgres& catalog, const CaptureFilter& filter, const TableId& parent) {
  constexpr const char* kChildren =
      "WITH RECURSIVE below (id) AS (SELECT inhrelid FROM pg_inherits WHERE inhparent = $1::oid UNION "
      "SELECT inhrelid FROM pg_inherits JOIN below ON inhparent = id) SELECT n.nspname, c.relname FROM below "
      "JOIN pg_class c ON c.oid = id JOIN pg_namespace n ON n.oid = c.relnamespace";
  DOHLE_ASSIGN(const auto children, query_tables(catalog, kChildren, {std::to_string(parent.oid)}));
  for (const TableName& child : children) {
    if (filter.takes(child.schema, child.table)) continue;
    log::warn("connect", "{} inherits from {} but is not captured, so its rows and changes have no records",
              child.text(), parent.name.text());
  }
  return {};
}

Result<> add_chunk_row(std::string line, const TableShape& shape, const std::vector<std::size_t>& key, Chunk& chunk) {
  DOHLE_ASSIGN(const Row cells, read_copy_row(line));
  DOHLE_ASSIGN(RowImage row, shape.read(cells));
  chunk.rows.push_back(std::move(row));
  chunk.last_key.clear();
  for (const std::size_t column : key) {
    if (cells[column].kind != Cell::Kind::kText) return fail(Errc::kInvalidRequest, std::string(kNullKeyProblem));
    chunk.last_key.emplace_back(cells[column].text);
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<CopyConnection>> PostgresTables::connect_with(std::vector<std::string> statements) {
  DOHLE_ASSIGN(auto out, CopyConnection::connect(database_of(config_), CopyConnection::Purpose::kRows, canceller_));
  for (std::string& statement : initial_statements(config_)) statements.push_back(std::move(statement));
  for (const std::string& statement : statements) DOHLE_TRY(out->run(statement));
  return out;
}

// Changes are not subject to row security. With this setting, a policy that would hide rows is an error.
Result<std::unique_ptr<CopyConnection>> PostgresTables::connect() { return connect_with({"SET row_security = off"}); }

Result<std::shared_ptr<const TableShape>> PostgresTables::shape_of(const CatalogTable& table,
                                                                   const std::vector<Relation::Column>& columns) {
  if (!std::ranges::all_of(columns, [&](const Relation::Column& column) { return types_.contains(column.type); })) {
    DOHLE_ASSIGN(types_, read_types(catalog_));
  }
  auto out = std::make_shared<const TableShape>(TableShape::make(table, columns, types_, filter_, style_));
  if (!out->problem.empty()) return fail(Errc::kInvalidConfig, out->problem);
  return out;
}

Result<std::shared_ptr<const TableShape>> PostgresTables::shape_of_catalog(const CatalogTable& table) {
  const auto as_logged = [](const CatalogColumn& one) { return Relation::Column{one.name, one.type, one.modifier}; };
  return shape_of(table, to_vector(table.columns, as_logged));
}

Result<> PostgresTables::lock(CopyConnection& connection, const TableId& id) const {
  // LOCK TABLE needs a privilege on the whole table, and this on any column.
  const auto locked = connection.run(fmt::format("SELECT FROM {} LIMIT 0", from_clause(id)));
  if (!locked && locked.error().code != Errc::kInvalidRequest) return fail(locked.error());
  if (!locked) return fail(Errc::kClosed, "the snapshot begins again: " + locked.error().message);
  DOHLE_ASSIGN(
      const std::vector<std::string> rewritten,
      connection.run(fmt::format(
          "WITH RECURSIVE parts (id) AS (SELECT {}::oid UNION SELECT inhrelid FROM pg_inherits JOIN parts ON "
          "inhparent = id WHERE {}) SELECT 1 FROM parts JOIN pg_class c ON c.oid = id WHERE c.relkind = 'r' AND "
          "c.relfilenode IS DISTINCT FROM pg_relation_filenode(id)",
          id.oid, id.has_partitions)));
  if (rewritten.empty()) return {};
  return fail(Errc::kClosed, "table " + id.name.text() + " was rewritten during the snapshot, which begins again");
}

Result<std::shared_ptr<const TableShape>> PostgresTables::start_copy(CopyConnection& connection, const TableId& id,
                                                                     const std::string& select) {
  DOHLE_ASSIGN(const CatalogTable table, read_table(catalog_, id.oid, id.name));
  if (table.columns.empty()) return nullptr;
  DOHLE_ASSIGN(auto shape, shape_of_catalog(table));
  if (!id.has_partitions) DOHLE_TRY(warn_of_uncaptured_children(catalog_, filter_, id));
  std::vector<std::string> selected = select_list(table, *shape);
  std::string from = from_clause(id);
  if (!select.empty()) {
    from = fmt::format("({}\n) AS rows", select);
    DOHLE_ASSIGN(const std::vector<std::string> names, connection.column_names("SELECT * FROM " + from + " LIMIT 0"));
    for (std::size_t i = 0; i < selected.size(); ++i) {
      const std::string& name = table.columns[i].name;
      if (std::ranges::find(names, name) != names.end()) continue;
      selected[i] = "NULL";
      if (!shape->is_in_key(i)) continue;
      return fail(Errc::kInvalidConfig,
                  fmt::format("snapshot.select.statement.overrides.{} lacks the key column {}", id.name.text(), name));
    }
  }
  DOHLE_TRY(connection.start(fmt::format("COPY (SELECT {} FROM {}) TO STDOUT", fmt::join(selected, ", "), from)));
  return shape;
}

Result<std::vector<TableName>> PostgresTables::captured_tables() {
  DOHLE_ASSIGN(listed_, list_tables(catalog_, config_, filter_));
  return to_vector(listed_, &TableId::name);
}

Result<Chunk> PostgresTables::read_chunk(const ChunkQuery& query) {
  if (listed_.empty()) DOHLE_TRY(captured_tables());
  const TableId* id = find_by(listed_, &TableId::name, query.table);
  if (id == nullptr) return fail(Errc::kInvalidRequest, "the table is not captured");
  DOHLE_ASSIGN(const CatalogTable table, read_table(catalog_, id->oid, id->name));
  DOHLE_ASSIGN(const auto shape, shape_of_catalog(table));
  const std::vector<std::string> names = to_vector(table.columns, &CatalogColumn::name);
  DOHLE_ASSIGN(const std::vector<std::size_t> key, chunk_key_columns(query, names, table.key, *shape));
  std::vector<std::string> selected = select_list(table, *shape);
  for (const std::size_t column : key) selected[column] = quoted_name(names[column]);
  const auto order = to_vector(key, [&selected](std::size_t column) { return selected[column]; });
  const auto literal_of = [](std::size_t /*column*/, const std::string& text) { return quoted_text(text); };
  DOHLE_ASSIGN(const std::string clauses, chunk_clauses(query, order, literal_of));
  if (!queries_) {
    DOHLE_ASSIGN(queries_, connect());
  }
  DOHLE_TRY(queries_->start(
      fmt::format("COPY (SELECT {} FROM {} {}) TO STDOUT", fmt::join(selected, ", "), from_clause(*id), clauses)));
  const auto is_required = [&table](std::size_t column) { return table.columns[column].never_null; };
  Chunk out{.table = shape,
            .is_key_unique = query.surrogate_key.empty() && !table.key.empty(),
            .may_have_null_keys = !std::ranges::all_of(key, is_required),
            .placeholders = shape->placeholders()};
  Result<> added;
  for (std::size_t bytes = 0;;) {
    DOHLE_ASSIGN(const CopyConnection::Piece piece, queries_->next(std::chrono::seconds(1)));
    if (piece.kind == CopyConnection::Piece::Kind::kEnd) break;
    if (piece.kind != CopyConnection::Piece::Kind::kData) continue;
    out.is_cut = bytes >= query.max_bytes;
    if (!added || out.is_cut) continue;
    bytes += piece.data.size();
    added = add_chunk_row(std::string(piece.data), *shape, key, out);
  }
  DOHLE_TRY(added);
  return out;
}

Result<> PostgresTables::execute(const std::string& sql) {
  if (!writes_) {
    DOHLE_ASSIGN(writes_, connect_with({}));
  }
  DOHLE_TRY(writes_->run(sql));
  return {};
}

}  // namespace dohle::connect::debezium
