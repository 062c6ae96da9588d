#include "connectors/jdbc/table_writers.h"

#include <algorithm>
#include <chrono>
#include <map>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

WriterFilter rejected_listing(const Error& error) {
  return {.risk = fmt::format("open transactions cannot be listed ({}); grant access or use change data capture",
                              error.message)};
}

std::vector<OpenTransaction> filtered_transactions(const std::vector<ListedLock>& locks, const WriterFilter& filter) {
  std::map<std::string_view, OpenTransaction> found;
  for (const ListedLock& lock : locks) {
    const bool locks_table = filter.relations.contains(lock.relation);
    if (!locks_table && (!filter.includes_others || found.contains(lock.transaction.id))) continue;
    OpenTransaction& transaction = found[lock.transaction.id] = lock.transaction;
    transaction.locks_table = locks_table;
    transaction.may_hold_values = transaction.may_hold_values || filter.hides_rows;
    if (locks_table) transaction.age.reset();
  }
  return map_values(found);
}

}  // namespace

TableWriters::TableWriters(const runtime::Clock& clock, TransactionWait wait, bool is_timestamp,
                           runtime::Duration poll_interval)
    : clock_(clock),
      wait_(wait),
      is_timestamp_(is_timestamp),
      min_interval_(runtime::from_ms(std::min<std::int64_t>(poll_interval.ms() / 4, 500))) {}

Result<WriterFilter> TableWriters::inspect(Database& database, const WriterScope& scope) {
  const Dialect* dialect = &database.dialect();
  if (dialect == &sqlite_dialect()) return WriterFilter();  // it has one writer at a time
  if (wait_ == TransactionWait::kNone) return WriterFilter{.risk = "transaction.wait.mode is none; set it to all"};
  if (dialect != &postgres_dialect() && dialect != &mariadb_dialect()) {
    if (is_timestamp_ && scope.has_delay) return WriterFilter();
    return WriterFilter{.risk =
                            "open transactions are not visible through ODBC; use a timestamp mode with a "
                            "timestamp.delay.interval.ms above the longest transaction"};
  }
  if (!catalog_) {
    catalog_ = dialect == &postgres_dialect() ? postgres_writers(is_timestamp_ && wait_ == TransactionWait::kAll)
                                              : mysql_writers(is_timestamp_);
  }
  auto filter = catalog_->inspect(database, scope);
  if (!filter && is_rejected_statement(filter.error())) return rejected_listing(filter.error());
  return filter;
}

runtime::MonotonicTime TableWriters::available_at(runtime::MonotonicTime since) const {
  return listed_at_ && *listed_at_ <= since ? std::max(since, *listed_at_ + min_interval_) : since;
}

Result<std::vector<OpenTransaction>> TableWriters::list(Database& database, WriterFilter& filter,
                                                        runtime::MonotonicTime since) {
  if (filter.is_listed && listed_at_ <= since) {
    const runtime::MonotonicTime start = clock_.now();
    auto locks = catalog_->list(database);
    if (locks) {
      locks_ = std::move(*locks);
      listed_at_ = start;
    } else if (is_rejected_statement(locks.error())) {
      filter = rejected_listing(locks.error());
    } else {
      return fail(locks.error());
    }
  }
  return filtered_transactions(locks_, filter);
}

void TableWriters::expire() {
  catalog_.reset();
  listed_at_.reset();
}

}  // namespace dohle::connect
