// Lists the transactions that may commit rows to a source's tables, and finds the cases that such a list cannot cover.
// The functions that take a database block, but take no lock that conflicts with a writer's.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <connect/connector.h>

#include "connectors/jdbc/commit_horizon.h"
#include "connectors/jdbc/source_tables.h"

namespace dohle::connect {

// In the order of the values of transaction.wait.mode.
enum class TransactionWait : std::uint8_t { kAll, kNone, kWriters };

struct WriterScope {
  std::vector<SourceTable> tables;  // empty if they are unknown; all tables are then watched
  std::string id_column;            // in mode=incrementing
  bool is_query = false;
  bool has_delay = false;  // timestamp.delay.interval.ms is above 0
};

// Which transactions the rows of one table or `query` wait for.
struct WriterFilter {
  bool is_listed = false;                // the writers can be listed
  std::set<std::string> relations = {};  // as in ListedLock
  bool includes_others = false;          // also those without a lock on one of these
  bool hides_rows = false;               // a join or a condition can hide an uncommitted row from a dirty read
  std::string risk = {};                 // why rows can still be missed, with the remedy
  std::string_view remedy = {};          // how to wait only for the table's writers; static text
};

struct ListedLock {
  OpenTransaction transaction;
  std::string relation = {};  // empty if there is none, or it is unknown
};

// What one kind of server shows of its transactions. An object may cache what applies to all tables.
class WriterCatalog {
 public:
  virtual ~WriterCatalog() = default;
  [[nodiscard]] virtual Result<WriterFilter> inspect(Database& database, const WriterScope& scope) = 0;
  // For all tables. Only after inspect() has found that the writers can be listed.
  [[nodiscard]] virtual Result<std::vector<ListedLock>> list(Database& database) = 0;
};

// The list that all tables of a task share.
class TableWriters {
 public:
  // `clock` outlives this object.
  TableWriters(const runtime::Clock& clock, TransactionWait wait, bool is_timestamp, runtime::Duration poll_interval);

  // A statement that the server rejects is not an error, but a risk.
  [[nodiscard]] Result<WriterFilter> inspect(Database& database, const WriterScope& scope);
  // When list() should be called for a list that is not older than `since`.
  [[nodiscard]] runtime::MonotonicTime available_at(runtime::MonotonicTime since) const;
  // If the server rejects the statement, the list is empty, and `filter` gets the risk.
  [[nodiscard]] Result<std::vector<OpenTransaction>> list(Database& database, WriterFilter& filter,
                                                          runtime::MonotonicTime since);
  // Forgets what is known of the server. Each table must be inspected again.
  void expire();

 private:
  const runtime::Clock& clock_;
  TransactionWait wait_;
  bool is_timestamp_;
  runtime::Duration min_interval_;
  std::unique_ptr<WriterCatalog> catalog_;
  std::vector<ListedLock> locks_;
  std::optional<runtime::MonotonicTime> listed_at_;  // before the statement was sent
};

inline constexpr std::string_view kReplicaRisk =
    "a replica does not show the open transactions of its primary; connect to the primary";

// Whether the server has rejected a statement, as it does without a privilege or in another version.
[[nodiscard]] inline bool is_rejected_statement(const Error& error) {
  return !is_worth_another_try(error) && error.code != Errc::kCancelled;
}

// With `awaits_start_times`, rows also wait for transactions that may yet write the time of their start.
[[nodiscard]] std::unique_ptr<WriterCatalog> postgres_writers(bool awaits_start_times);
// For MySQL and MariaDB.
[[nodiscard]] std::unique_ptr<WriterCatalog> mysql_writers(bool is_timestamp);

// The read-write transactions in the output of SHOW ENGINE INNODB STATUS. kWouldBlock if the server has truncated the
// list, and kMalformed if the text has none.
[[nodiscard]] Result<std::vector<OpenTransaction>> parse_innodb_transactions(std::string_view status);

}  // namespace dohle::connect
