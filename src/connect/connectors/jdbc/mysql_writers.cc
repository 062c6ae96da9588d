#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>

#include "connectors/jdbc/table_writers.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kMetadataLocksRemedy =
    "GRANT SELECT ON performance_schema.metadata_locks, on a server with performance_schema=ON, "
    "performance_schema_instrument='wait/lock/metadata/sql/mdl=ON' and "
    "performance_schema_consumer_events_statements_current=ON";

// Returns no rows if the server rejects the statement.
Result<SqlRows> run_if_supported(Database& database, std::string_view sql) {
  auto rows = database.run(std::string(sql));
  if (!rows && is_rejected_statement(rows.error())) return SqlRows();
  return rows;
}

std::string mysql_relation(std::string_view schema, std::string_view name) {
  return ascii_lower(fmt::format("{}.{}", schema, name));
}

bool has_unknown_tables(const WriterScope& scope) {
  return scope.tables.empty() || std::ranges::count(scope.tables, "VIEW", &SourceTable::type) > 0;
}

// A metadata lock covers all partitions. Pending locks count, because their statements already have a timestamp.
Result<std::vector<ListedLock>> list_metadata_locks(Database& database) {
  DOHLE_ASSIGN(const SqlRows locks,
               database.run("SELECT object_schema, object_name, owner_thread_id, owner_event_id, object_instance_begin "
                            "FROM performance_schema.metadata_locks WHERE object_type = 'TABLE' AND (lock_type LIKE "
                            "'SHARED_WRITE%' OR lock_type = 'SHARED_NO_READ_WRITE' OR object_schema = "
                            "'performance_schema')"));
  // This query's own lock is the evidence. Without event ids, a session's consecutive transactions look like one.
  bool is_instrumented = false;
  std::vector<ListedLock> out;
  for (std::size_t row = 0; row < locks.size(); ++row) {
    if (locks.text(row, 0) == "performance_schema") {
      is_instrumented = is_instrumented || locks.number(row, 3) > 1;
    } else {
      out.push_back({{.id = fmt::format("{}/{}/{}", locks.text(row, 2), locks.text(row, 3), locks.text(row, 4)),
                      .name = fmt::format("thread {} (see performance_schema.threads)", locks.text(row, 2))},
                     mysql_relation(locks.text(row, 0), locks.text(row, 1))});
    }
  }
  if (!is_instrumented) return fail(Errc::kInvalidRequest, "the server does not record metadata locks");
  return out;
}

// The placeholder is true for a timestamp cursor, because a SELECT can call a function that writes the SELECT's start
// time. Those of the connector's user are taken for other sources.
constexpr std::string_view kRunningStatementsSql = R"(
SELECT id, query_id FROM information_schema.processlist
WHERE id <> CONNECTION_ID() AND info IS NOT NULL AND (({} AND user <> SUBSTRING_INDEX(USER(), '@', 1))
  OR LOWER(LEFT(info, 1000)) NOT REGEXP '^([[:space:](]|/[*][^*]*[*]/)*(select|with|show|alter|create|optimize|check)')
)";

// InnoDB assigns an id before it starts the transaction, so the running statements are listed first.
// information_schema.innodb_trx is unsuitable: it is a cache that stays stale while it is read every 100 ms.
Result<std::vector<ListedLock>> list_innodb_writers(Database& database, bool is_timestamp) {
  DOHLE_ASSIGN(const SqlRows statements, database.run(fmt::format(kRunningStatementsSql, is_timestamp)));
  DOHLE_ASSIGN(const SqlRows status, database.run("SHOW ENGINE INNODB STATUS"));
  DOHLE_ASSIGN(std::vector<OpenTransaction> out,
               parse_innodb_transactions(status.columns().size() > 2 ? status.text(0, 2) : ""));
  for (OpenTransaction& transaction : out) transaction.may_hold_values = false;
  for (std::size_t row = 0; row < statements.size(); ++row) {
    // In functions and triggers, a statement's query_id and age change, but NOW() does not. So with a timestamp
    // cursor, a statement has ended only when its connection is seen idle.
    out.push_back({.id = "statement " + statements.text(row, is_timestamp ? 0 : 1),
                   .name = "connection " + statements.text(row, 0),
                   .session = statements.text(row, 0),
                   .is_statement = true,
                   .locks_table = false});
  }
  return to_vector(out, [](const OpenTransaction& transaction) { return ListedLock{transaction}; });
}

Result<std::string> mysql_server_risk(Database& database, bool uses_metadata_locks, bool is_timestamp) {
  struct Check {
    std::string_view sql;  // returns a row if the risk applies
    std::string_view risk;
    bool applies = true;
  };
  const auto checks = std::to_array<Check>({
      {"SHOW GLOBAL VARIABLES WHERE variable_name IN ('read_only', 'innodb_read_only') AND value <> 'OFF'",
       kReplicaRisk},
      {"SHOW GLOBAL STATUS WHERE variable_name = 'Slave_running' AND value = 'ON'", kReplicaRisk},
      {"SELECT 1 FROM performance_schema.replication_applier_status WHERE service_state = 'ON' AND channel_name NOT "
       "LIKE 'group_replication%'",
       kReplicaRisk},
      {"SELECT 1 FROM DUAL WHERE @@global.auto_increment_increment > 1",
       "auto_increment_increment suggests several primaries; write to this server only", !is_timestamp},
      {"SHOW GLOBAL STATUS WHERE variable_name = 'Performance_schema_metadata_lock_lost' AND value <> '0'",
       "the server has not recorded all locks; raise performance_schema_max_metadata_locks", uses_metadata_locks},
  });
  for (const Check& check : checks) {
    if (!check.applies) continue;
    DOHLE_ASSIGN(const SqlRows found, run_if_supported(database, check.sql));
    if (found.size() > 0) return std::string(check.risk);
  }
  return std::string();
}

class MysqlWriters final : public WriterCatalog {
 public:
  explicit MysqlWriters(bool is_timestamp) : is_timestamp_(is_timestamp) {}

  Result<WriterFilter> inspect(Database& database, const WriterScope& scope) override {
    if (!server_) {
      DOHLE_ASSIGN(server_, inspect_server(database));
    }
    WriterFilter out = *server_;
    if (!out.is_listed) return out;
    for (const SourceTable& table : scope.tables) out.relations.insert(mysql_relation(table.schema, table.name));
    out.includes_others = !uses_metadata_locks_ || has_unknown_tables(scope);
    out.hides_rows = scope.is_query || has_unknown_tables(scope);
    return out;
  }

  Result<std::vector<ListedLock>> list(Database& database) override {
    return uses_metadata_locks_ ? list_metadata_locks(database) : list_innodb_writers(database, is_timestamp_);
  }

 private:
  Result<WriterFilter> inspect_server(Database& database) {
    for (const bool uses_metadata_locks : {true, false}) {
      uses_metadata_locks_ = uses_metadata_locks;
      const auto writers = list(database);
      if (!writers && is_rejected_statement(writers.error())) continue;
      if (!writers) return fail(writers.error());
      WriterFilter out{.is_listed = true, .remedy = kMetadataLocksRemedy};
      if (uses_metadata_locks) out.remedy = "read tables, or a query that names them, instead of a view";
      DOHLE_ASSIGN(out.risk, mysql_server_risk(database, uses_metadata_locks, is_timestamp_));
      return out;
    }
    return WriterFilter{
        .risk = fmt::format("open transactions are not visible; {}. On MariaDB, GRANT PROCESS is sufficient",
                            kMetadataLocksRemedy)};
  }

  bool is_timestamp_;
  bool uses_metadata_locks_ = false;
  std::optional<WriterFilter> server_;  // what applies to all tables
};

// The digits after `prefix`, if `line` starts with it.
std::string_view digits_after(std::string_view line, std::string_view prefix) {
  if (!line.starts_with(prefix)) return {};
  line.remove_prefix(prefix.size());
  return line.substr(0, line.find_first_not_of("0123456789"));
}

}  // namespace

Result<std::vector<OpenTransaction>> parse_innodb_transactions(std::string_view status) {
  constexpr std::string_view kHeading = "---TRANSACTION ";
  constexpr std::uint64_t kMaxTransactionId = std::uint64_t{1} << 48U;  // a reader shows an address instead
  if (status.contains("\n... truncated...\n")) {
    return fail(Errc::kWouldBlock, fmt::format("InnoDB's list of transactions is truncated; {}", kMetadataLocksRemedy));
  }
  if (!status.contains("\nLIST OF TRANSACTIONS FOR EACH SESSION:\n")) {
    return fail(Errc::kMalformed, "InnoDB's status has no list of transactions");
  }
  std::vector<OpenTransaction> out;
  bool needs_session = false;
  while (!status.empty()) {
    const std::string_view line = status.substr(0, status.find('\n'));
    status.remove_prefix(std::min(line.size() + 1, status.size()));
    if (line.starts_with(kHeading)) {
      const std::uint64_t id = parse_number<std::uint64_t>(digits_after(line, kHeading)).value_or(0);
      needs_session = id > 0 && id < kMaxTransactionId && !line.contains("not started");
      if (!needs_session) continue;
      out.push_back({.id = std::to_string(id), .name = fmt::format("InnoDB with the id {}", id), .locks_table = false});
    }
    const auto session = digits_after(line, line.starts_with("MySQL") ? "MySQL thread id " : "MariaDB thread id ");
    if (!session.empty() && std::exchange(needs_session, false)) {
      out.back().session = session;
      out.back().name = fmt::format("connection {}", session);
    }
  }
  return out;
}

std::unique_ptr<WriterCatalog> mysql_writers(bool is_timestamp) { return std::make_unique<MysqlWriters>(is_timestamp); }

}  // namespace dohle::connect
