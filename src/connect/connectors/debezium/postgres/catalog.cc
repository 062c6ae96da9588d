#include "connectors/debezium/postgres/catalog.h"

#include <algorithm>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/property_lists.h>
#include <connect/connector.h>

#include "connectors/debezium/shared_settings.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {
namespace {

// Whether rows of partitions come as those of the table that has them: the publication decides, once there is one.
Result<bool> come_as_root(Postgres& database, const Config& config) {
  auto rows = database.run("SELECT to_jsonb(p) ->> 'pubviaroot' FROM pg_publication p WHERE pubname = $1",
                           {config.text("publication.name")});
  if (!rows) return fail(rows.error());
  return rows->size() > 0 ? rows->at(0, 0) == "true" : config.flag("publish.via.partition.root");
}

// FROM and WHERE for the rows with the key of `row`. Empty if a part of that key has no value.
std::string key_condition(const TableShape& table, const Row& row, SqlParameters& values) {
  std::string sql = fmt::format("FROM {}.{} WHERE true", quoted_name(table.schema), quoted_name(table.table));
  for (const std::size_t index : table.key_columns()) {
    if (index >= row.size()) continue;
    if (row[index].kind != Cell::Kind::kText) return "";
    values.emplace_back(std::string(row[index].text));
    sql += fmt::format(" AND {} = ${}", quoted_name(table.column_name(index)), values.size());
  }
  return sql;
}

}  // namespace

std::string qualified_name(const TableName& table) {
  return quoted_name(table.schema) + "." + quoted_name(table.table);
}

Result<std::vector<TableName>> query_tables(Postgres& database, const std::string& sql,
                                            const SqlParameters& parameters) {
  DOHLE_ASSIGN(const SqlRows rows, database.run(sql, parameters));
  std::vector<TableName> out(rows.size());
  for (std::size_t row = 0; row < rows.size(); ++row) out[row] = {rows.text(row, 0), rows.text(row, 1)};
  return out;
}

Result<TypeCatalog> read_types(Postgres& database) {
  // Not the rows of tables, of which there are as many as tables.
  auto rows = database.run(
      "SELECT oid, typname, CASE WHEN typcategory = 'A' THEN typelem ELSE 0 END, "
      "CASE WHEN typtype = 'd' THEN typbasetype ELSE 0 END, typtypmod FROM pg_type WHERE typtype <> 'c'");
  if (!rows) return fail(rows.error());
  TypeCatalog out;
  for (std::size_t row = 0; row < rows->size(); ++row) {
    out[rows->number<std::uint32_t>(row, 0)] = {.name = rows->text(row, 1),
                                                .element = rows->number<std::uint32_t>(row, 2),
                                                .base = rows->number<std::uint32_t>(row, 3),
                                                .base_modifier = rows->number<std::int32_t>(row, 4)};
  }
  auto labels = database.run("SELECT enumtypid, enumlabel FROM pg_enum ORDER BY enumtypid, enumsortorder");
  if (!labels) return fail(labels.error());
  for (std::size_t row = 0; row < labels->size(); ++row) {
    out[labels->number<std::uint32_t>(row, 0)].labels.push_back(labels->text(row, 1));
  }
  return out;
}

Result<std::vector<TableId>> list_tables(Postgres& database, const Config& config, const CaptureFilter& filter) {
  // Rows of partitions come as those of one or of the other, never of both.
  DOHLE_ASSIGN(const bool as_root, come_as_root(database, config));
  const std::string kinds = as_root ? "c.relkind IN ('r', 'p') AND NOT c.relispartition" : "c.relkind = 'r'";
  // pg_partition_tree() would wait for locks.
  const std::string tree =
      as_root ? "CASE WHEN c.relkind = 'p' THEN (WITH RECURSIVE tree AS (SELECT c.oid AS member UNION ALL SELECT inhrelid "
                "FROM pg_inherits JOIN tree ON inhparent = member) SELECT string_agg(member::text, ',' ORDER BY member) "
                "FROM tree) END"
              : "NULL";
  auto rows = database.run(
      "SELECT n.nspname, c.relname, c.relkind = 'p', c.oid, c.relreplident IN ('f', 'i') OR "
      "(c.relreplident = 'd' AND EXISTS (SELECT 1 FROM pg_index i WHERE i.indrelid = c.oid AND i.indisprimary "
      "AND i.indimmediate)), c.relreplident, pg_has_role(c.relowner, 'USAGE'), " +
      tree + " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relpersistence = 'p' AND " + kinds);
  if (!rows) return fail(rows.error());
  std::vector<TableId> out;
  for (std::size_t row = 0; row < rows->size(); ++row) {
    TableId table{.name = {rows->text(row, 0), rows->text(row, 1)},
                  .has_partitions = rows->at(row, 2) == "t",
                  .oid = rows->number<std::uint32_t>(row, 3),
                  .replica_identity = rows->text(row, 5),
                  .names_rows = rows->at(row, 4) == "t",
                  .is_owned = rows->at(row, 6) == "t"};
    for (const std::string& oid : list_items(rows->text(row, 7)))
      table.partition_tree.push_back(parse_number<std::uint32_t>(oid).value_or(0));
    if (filter.takes(table.name.schema, table.name.table)) out.push_back(std::move(table));
  }
  std::ranges::sort(out, {}, [&](const TableId& table) {
    return std::pair(filter.rank(table.name.schema, table.name.table), table.name.text());
  });
  return out;
}

Result<bool> misses_partitions(Postgres& database, const Config& config, const CaptureFilter& filter,
                               const std::string& table) {
  DOHLE_ASSIGN(const bool as_root, come_as_root(database, config));
  if (as_root) return false;
  constexpr const char* kPartitions =
      "SELECT n.nspname, c.relname FROM pg_class root JOIN pg_namespace r ON r.oid = root.relnamespace "
      "JOIN pg_inherits i ON i.inhparent = root.oid JOIN pg_class c ON c.oid = i.inhrelid JOIN pg_namespace n "
      "ON n.oid = c.relnamespace WHERE root.relkind = 'p' AND r.nspname || '.' || root.relname = $1";
  DOHLE_ASSIGN(const auto partitions, query_tables(database, kPartitions, {table}));
  const auto is_captured = [&filter](const TableName& name) { return filter.takes(name.schema, name.table); };
  return !partitions.empty() && std::ranges::none_of(partitions, is_captured);
}

// ATTACH PARTITION updates the catalog rows of all columns except the system columns. A column whose row is still from
// the same command as theirs proves that the table was created as a partition, so that all of its rows are in the log.
Result<std::string> select_attached_rows(Postgres& database, const TableId& table,
                                         const std::vector<std::uint32_t>& partitions) {
  if (partitions.empty()) return std::string();
  DOHLE_ASSIGN(
      const SqlRows parts,
      database.run("SELECT (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute WHERE attrelid = $1::oid AND "
                   "attnum > 0 AND NOT attisdropped AND has_column_privilege(attrelid, attnum, 'SELECT')), "
                   "string_agg(coalesce(pg_get_partition_constraintdef(id), 'true'), ' OR ') FROM unnest($2::oid[]) id "
                   "WHERE NOT EXISTS (SELECT FROM pg_attribute a JOIN pg_attribute s USING (attrelid) WHERE attrelid = id "
                   "AND a.attnum > 0 AND NOT a.attisdropped AND s.attnum = -1 AND a.xmin = s.xmin AND a.cmin = s.cmin)",
                   {std::to_string(table.oid), fmt::format("{{{}}}", fmt::join(partitions, ","))}));
  if (!parts.at(0, 1)) return std::string();
  return fmt::format("SELECT {} FROM {} WHERE {}", parts.text(0, 0), qualified_name(table.name), parts.text(0, 1));
}

Result<CatalogTable> read_table(Postgres& database, std::uint32_t oid, const TableName& name) {
  const SqlParameters table{std::to_string(oid)};
  auto rows = database.run(
      "SELECT a.attname, a.atttypid, a.atttypmod, a.attnotnull OR t.typnotnull, a.attgenerated <> '', "
      "pg_get_expr(d.adbin, d.adrelid) FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid "
      "LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum "
      "WHERE a.attrelid = $1::oid AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum",
      table);
  if (!rows) return fail(rows.error());
  CatalogTable out{.schema = name.schema, .name = name.table};
  for (std::size_t row = 0; row < rows->size(); ++row) {
    out.columns.push_back({.name = rows->text(row, 0),
                           .type = rows->number<std::uint32_t>(row, 1),
                           .modifier = rows->number<std::int32_t>(row, 2),
                           .never_null = rows->at(row, 3) == "t",
                           .is_generated = rows->at(row, 4) == "t",
                           .default_expression = rows->text(row, 5)});
  }
  auto key = database.run(
      "SELECT a.attname, i.indimmediate FROM (SELECT i.indrelid, i.indkey, i.indnkeyatts, i.indimmediate FROM pg_index i "
      "JOIN pg_class x ON x.oid = i.indexrelid WHERE i.indrelid = $1::oid AND i.indisunique "
      "AND i.indexprs IS NULL AND i.indpred IS NULL ORDER BY i.indisprimary DESC, x.relname LIMIT 1) i, "
      "unnest(i.indkey) WITH ORDINALITY AS k(attnum, place) "
      "JOIN pg_attribute a ON a.attnum = k.attnum WHERE a.attrelid = i.indrelid AND k.place <= i.indnkeyatts "
      "ORDER BY k.place",
      table);
  if (!key) return fail(key.error());
  for (std::size_t row = 0; row < key->size(); ++row) out.key.push_back(key->text(row, 0));
  out.is_key_deferrable = key->size() > 0 && key->at(0, 1) == "f";
  return out;
}

Result<bool> may_have_key(Postgres& database, const TableShape& table, const Row& row) {
  SqlParameters values;
  const std::string condition = key_condition(table, row, values);
  if (condition.empty()) return false;  // NULL is never a duplicate
  const auto rows = database.run("SELECT 1 " + condition + " LIMIT 1", values);
  if (!rows && is_worth_another_try(rows.error())) return fail(rows.error());
  return !rows || rows->size() > 0;
}

Result<> reselect_unchanged(Postgres& database, const TableShape& table, Row& row, SqlRows& storage) {
  std::vector<std::size_t> wanted;
  for (std::size_t i = 0; i < row.size(); ++i) {
    if (row[i].kind == Cell::Kind::kUnchanged && table.needs(i)) wanted.push_back(i);
  }
  SqlParameters key;
  const std::string condition = key_condition(table, row, key);
  if (wanted.empty() || condition.empty()) return {};
  const auto name = [&table](std::size_t column) { return quoted_name(table.column_name(column)); };
  auto found = database.run(fmt::format("SELECT {} {} LIMIT 2", fmt::join(to_vector(wanted, name), ", "), condition), key);
  if (!found && is_worth_another_try(found.error())) return fail(found.error());
  if (!found || found->size() != 1) return {};
  storage = std::move(*found);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto text = storage.at(0, i);
    row[wanted[i]] = text ? Cell{.kind = Cell::Kind::kText, .text = *text} : Cell();
  }
  return {};
}

Result<std::optional<SlotState>> read_slot(Postgres& database, const std::string& name) {
  auto rows = database.run(
      "SELECT plugin, restart_lsn - '0/0'::pg_lsn, confirmed_flush_lsn - '0/0'::pg_lsn, database = current_database(), "
      "database FROM pg_replication_slots WHERE slot_name = $1",
      {name});
  if (!rows) return fail(rows.error());
  if (rows->size() == 0) return std::nullopt;
  const auto lsn = [&](std::size_t column) { return parse_number<std::int64_t>(rows->text(0, column)); };
  SlotState out{rows->text(0, 0), lsn(1), lsn(2)};
  if (rows->at(0, 3) == "t" && out.plugin == "pgoutput") return out;
  const std::string what = out.plugin.empty() ? "is not a logical slot" : "uses the plug-in " + out.plugin;
  return fail(
      Errc::kInvalidConfig,
      fmt::format("the replication slot {} {}; choose another slot.name, or remove it with "
                  "SELECT pg_drop_replication_slot('{}')",
                  name, rows->at(0, 3) == "t" || out.plugin.empty() ? what : "belongs to database " + rows->text(0, 4),
                  name));
}

Result<> check_replication(Postgres& database) {
  auto rows = database.run(
      "SELECT current_setting('wal_level'), rolreplication OR rolsuper, current_user FROM pg_roles "
      "WHERE rolname = current_user");
  if (!rows) return fail(rows.error());
  if (rows->size() == 0) return {};
  if (rows->at(0, 0) != "logical") {
    return fail(
        Errc::kInvalidConfig,
        fmt::format("the server has wal_level={}, which has to be logical: ALTER SYSTEM SET wal_level = logical, "
                    "and restart PostgreSQL",
                    rows->text(0, 0)));
  }
  if (rows->at(0, 1) == "t") return {};
  const std::string user = rows->text(0, 2);
  // Where a service has no superusers, a role may stand for the attribute.
  auto roles = database.run(
      "SELECT 1 FROM pg_roles WHERE rolname IN ('rds_replication', 'azure_pg_admin') "
      "AND pg_has_role(current_user, oid, 'member')");
  if (roles && roles->size() > 0) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("user {} may not read changes: ALTER ROLE {} REPLICATION", user, quoted_name(user)));
}

}  // namespace dohle::connect::debezium
