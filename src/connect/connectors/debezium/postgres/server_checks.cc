#include "connectors/debezium/postgres/server_checks.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include <base/collections.h>
#include <base/property_lists.h>

#include "connectors/debezium/shared_settings.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {
namespace {

constexpr const char* kPublishedTables = "SELECT schemaname, tablename FROM pg_publication_tables t WHERE pubname = $1";

// Returns a warning, or an empty text.
Result<std::string> check_published_operations(Postgres& database, const Config& config) {
  const std::string& name = config.text("publication.name");
  DOHLE_ASSIGN(
      const SqlRows flags,
      database.run("SELECT pubinsert, pubupdate, pubdelete, pubtruncate FROM pg_publication WHERE pubname = $1",
                   {name}));
  const auto skipped = list_items(word(config, "skipped.operations"));
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kOperations{
      {{"c", "insert"}, {"u", "update"}, {"d", "delete"}}};
  for (std::size_t i = 0; i < kOperations.size(); ++i) {
    const auto& [letter, operation] = kOperations[i];
    if (flags.text(0, i) != "f" || std::ranges::count(skipped, letter) > 0) continue;
    return fail(Errc::kInvalidConfig, fmt::format("the parameter publish of publication {} lacks {}; add it there, or "
                                                  "add {} to skipped.operations",
                                                  name, operation, letter));
  }
  if (flags.text(0, kOperations.size()) != "f" || std::ranges::count(skipped, "t") > 0) return std::string();
  return fmt::format(
      "The parameter publish of publication {} lacks truncate; add it there, or add t to skipped.operations", name);
}

bool has_plain_snapshot(const Config& config, const CaptureFilter& filter, const TableName& name) {
  return !config.is("snapshot.mode", "no_data") && !config.is("snapshot.mode", "never") &&
         filter.is_in_snapshot(name.schema, name.table) && snapshot_override(config, name.schema, name.table).empty();
}

// A snapshot does not apply the publication's row filters, which PostgreSQL has from version 15 on.
Result<std::string> check_row_filters(Postgres& database, const Config& config, const CaptureFilter& filter) {
  const std::string sql = std::string(kPublishedTables) + " AND to_jsonb(t) ->> 'rowfilter' IS NOT NULL";
  DOHLE_ASSIGN(const auto filtered, query_tables(database, sql, {config.text("publication.name")}));
  for (const TableName& name : filtered) {
    if (!filter.takes(name.schema, name.table) || !has_plain_snapshot(config, filter, name)) continue;
    return fmt::format(
        "The publication has a row filter for {}, so the snapshot has rows whose changes do not arrive; repeat the "
        "filter in snapshot.select.statement.overrides",
        name.text());
  }
  return std::string();
}

struct PublishedColumn {
  std::string name;
  bool is_omitted = false;  // from changes
  bool is_in_primary_key = false;
  bool is_in_identity = false;
};
using PublishedColumns = std::map<TableName, std::vector<PublishedColumn>>;

// Without message.key.columns, only the columns that may cause a warning. OFFSET 0 keeps the server from computing
// a table's list of names again for each column.
Result<PublishedColumns> read_published_columns(Postgres& database, const Config& config, const CaptureFilter& filter) {
  DOHLE_ASSIGN(
      const SqlRows rows,
      database.run(
          "SELECT * FROM (SELECT t.schemaname, t.tablename, a.attname, "
          "(a.attgenerated <> '' AND current_setting('server_version_num')::int < 180000) "
          "OR NOT coalesce(t.names @> to_jsonb(a.attname), true) AS omitted, "
          "a.attnum = ANY ((k.indkey::int2[])[0:k.indnkeyatts - 1]) AS in_key, "
          "coalesce(a.attnum = ANY ((i.indkey::int2[])[0:i.indnkeyatts - 1]), true) AS in_identity "
          "FROM (SELECT schemaname, tablename, to_jsonb(p) -> 'attnames' AS names FROM pg_publication_tables p "
          "WHERE pubname = $1 OFFSET 0) t JOIN pg_namespace n ON n.nspname = t.schemaname "
          "JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = t.tablename "
          "JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped "
          "LEFT JOIN pg_index k ON k.indrelid = c.oid AND k.indisprimary "
          "LEFT JOIN pg_index i ON i.indrelid = c.oid AND "
          "CASE c.relreplident WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END) q "
          "WHERE $2 <> '' OR omitted OR (in_key AND NOT in_identity)",
          {config.text("publication.name"), config.text("message.key.columns")}));
  PublishedColumns out;
  for (std::size_t row = 0; row < rows.size(); ++row) {
    const auto is_true = [&](std::size_t column) { return rows.at(row, column) == "t"; };
    out[{rows.text(row, 0), rows.text(row, 1)}].push_back({rows.text(row, 2), is_true(3), is_true(4), is_true(5)});
  }
  std::erase_if(out, [&filter](const auto& entry) { return !filter.takes(entry.first.schema, entry.first.table); });
  return out;
}

Result<std::string> check_omitted_columns(Postgres& database, const Config& config, const CaptureFilter& filter) {
  DOHLE_ASSIGN(const PublishedColumns tables, read_published_columns(database, config, filter));
  for (const auto& [name, columns] : tables) {
    if (!has_plain_snapshot(config, filter, name)) continue;
    for (const PublishedColumn& column : columns) {
      if (!column.is_omitted || !filter.takes_column(name.schema, name.table, column.name)) continue;
      return fmt::format(
          "The publication omits {}.{}, so it is in the snapshot but in no change; add it to column.exclude.list",
          name.text(), column.name);
    }
  }
  return std::string();
}

}  // namespace

Result<> check_server_settings(Postgres& database, bool needs_slot) {
  DOHLE_ASSIGN(const SqlRows rows,
               database.run("SELECT current_setting('max_wal_senders'), current_setting('max_replication_slots'), "
                            "(SELECT count(*) FROM pg_replication_slots), pg_is_in_recovery(), "
                            "current_setting('server_version_num'), current_setting('hot_standby_feedback')"));
  if (rows.number(0, 0) == 0) return fail(Errc::kInvalidConfig, "the server has max_wal_senders=0; raise it");
  if (needs_slot && rows.number(0, 2) >= rows.number(0, 1)) {
    return fail(Errc::kInvalidConfig,
                fmt::format("the server has max_replication_slots={}, and no slot is free", rows.number(0, 1)));
  }
  if (rows.text(0, 3) != "t") return {};
  constexpr std::int64_t kDecodesOnStandby = 160'000;
  if (rows.number(0, 4) < kDecodesOnStandby) {
    return fail(
        Errc::kInvalidConfig,
        "the server is a standby, which sends changes only from PostgreSQL 16 on; snapshot.mode=initial_only works");
  }
  if (rows.text(0, 5) == "on") return {};
  return fail(Errc::kInvalidConfig,
              "the server is a standby with hot_standby_feedback=off, so VACUUM on the primary would invalidate the "
              "replication slot; it must be on");
}

std::string check_signal_table(const Config& config, const std::vector<TableId>& tables) {
  const std::string& signals = config.text("signal.data.collection");
  const auto is_signal_table = [&signals](const TableId& table) { return table.name.text() == signals; };
  if (signals.empty() || std::ranges::any_of(tables, is_signal_table)) return "";
  return fmt::format("signal.data.collection names {}, which does not exist", signals);
}

Result<std::string> check_publication(Postgres& database, const Config& config, const CaptureFilter& filter,
                                      const std::vector<TableId>& unpublished) {
  DOHLE_ASSIGN(std::string warning, check_published_operations(database, config));
  std::set<std::string> named{ascii_lower(config.text("signal.data.collection"))};
  for (const std::string& name : filter.tables().plain_names()) named.insert(ascii_lower(name));
  DOHLE_ASSIGN(const SqlRows unlogged,
               database.run("SELECT n.nspname, c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace "
                            "WHERE c.relkind = 'r' AND c.relpersistence = 'u'"));
  const std::string& publication = config.text("publication.name");
  std::vector<std::pair<std::string, std::string>> missing;  // each table, with the cause
  for (std::size_t row = 0; row < unlogged.size(); ++row) {
    if (!filter.takes(unlogged.text(row, 0), unlogged.text(row, 1))) continue;
    missing.emplace_back(unlogged.text(row, 0) + "." + unlogged.text(row, 1), "it is UNLOGGED");
  }
  for (const TableId& table : unpublished) {
    const std::string name = qualified_name(table.name);
    missing.emplace_back(
        table.name.text(),
        table.names_rows
            ? fmt::format("the publication lacks it: ALTER PUBLICATION {} ADD TABLE {}", quoted_name(publication), name)
            : fmt::format("it has no replica identity, so publishing it would make PostgreSQL reject its updates and "
                          "deletes: ALTER TABLE {} REPLICA IDENTITY FULL. publication.autocreate.mode=filtered "
                          "publishes it as it is",
                          name));
  }
  // With no_tables, the user adds tables to the publication later.
  const bool is_filled_later = config.is("publication.autocreate.mode", "no_tables");
  for (const auto& [table, cause] : missing) {
    if (is_filled_later || !named.contains(ascii_lower(table))) continue;
    return fail(Errc::kInvalidConfig, fmt::format("changes of {} would never arrive, because {}", table, cause));
  }
  if (!missing.empty()) {
    return fmt::format("Changes of {} captured tables do not arrive, such as {}, because {}", missing.size(),
                       missing.front().first, missing.front().second);
  }
  if (!warning.empty()) return warning;
  DOHLE_ASSIGN(warning, check_row_filters(database, config, filter));
  if (!warning.empty()) return warning;
  return check_omitted_columns(database, config, filter);
}

Result<std::string> find_untracked_key(Postgres& database, const Config& config, const CaptureFilter& filter) {
  if (std::ranges::count(list_items(word(config, "skipped.operations")), "d") > 0) return std::string();
  DOHLE_ASSIGN(const PublishedColumns tables, read_published_columns(database, config, filter));
  for (const auto& [name, columns] : tables) {
    const auto custom = filter.key_columns(name.schema, name.table, to_vector(columns, &PublishedColumn::name));
    for (const PublishedColumn& column : columns) {
      const bool is_in_key = custom.empty() ? column.is_in_primary_key : std::ranges::count(custom, column.name) > 0;
      if (!is_in_key || column.is_in_identity) continue;
      return fmt::format(
          "The key column {}.{} is not in the replica identity, so a delete fails the task and its changes go "
          "unnoticed; set REPLICA IDENTITY FULL",
          name.text(), column.name);
    }
  }
  return std::string();
}

Result<std::vector<std::string>> list_table_names(Postgres& database, const CaptureFilter& filter) {
  DOHLE_ASSIGN(auto tables, query_tables(database, "SELECT schemaname, tablename FROM pg_tables"));
  std::erase_if(tables, [&filter](const TableName& name) { return !filter.takes(name.schema, name.table); });
  return to_vector(tables, &TableName::text);
}

Result<WalState> read_wal_state(Postgres& database) {
  DOHLE_ASSIGN(
      const SqlRows rows,
      database.run(
          "SELECT CASE WHEN standby THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0', "
          "CASE WHEN standby THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END - '0/0', "
          "current_setting('wal_block_size'), CASE WHEN standby THEN pg_is_wal_replay_paused() OR NOT EXISTS "
          "(SELECT 1 FROM pg_stat_wal_receiver) END FROM pg_is_in_recovery() AS standby"));
  WalState out{.flushed = rows.number(0, 0), .inserted = rows.number(0, 1)};
  // On an empty page, the insert position is after the header, but the last record ends before it.
  constexpr std::int64_t kLongPageHeader = 40;
  const std::int64_t in_page = out.inserted % std::max<std::int64_t>(rows.number(0, 2), 1);
  if (in_page <= kLongPageHeader) out.inserted -= in_page;
  if (rows.text(0, 3) == "t") out.trouble = "The server is a standby that is not receiving or not replaying WAL";
  return out;
}

Result<bool> are_visible(Postgres& database, const std::deque<std::uint32_t>& transactions) {
  // The first id that is too new for the snapshot, and then those that it counts as running.
  DOHLE_ASSIGN(const SqlRows rows, database.run("SELECT txid_snapshot_xmax(s), txid_snapshot_xip(s) FROM "
                                                "txid_current_snapshot() AS s UNION ALL SELECT txid_snapshot_xmax(s), "
                                                "NULL FROM txid_current_snapshot() AS s"));
  const auto too_new = static_cast<std::uint32_t>(rows.number(0, 0));
  std::set<std::uint32_t> running;
  for (std::size_t row = 0; row < rows.size(); ++row) running.insert(static_cast<std::uint32_t>(rows.number(row, 1)));
  // Ids wrap around.
  return std::ranges::none_of(transactions,
                              [&](std::uint32_t id) { return id - too_new <= INT32_MAX || running.contains(id); });
}

}  // namespace dohle::connect::debezium
