#include "connectors/jdbc/commit_gate.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace dohle::connect {
namespace {

constexpr runtime::Duration kLongTransaction = std::chrono::seconds(3);
constexpr runtime::Duration kDirtyReadDelay = std::chrono::seconds(1);
constexpr std::int64_t kDayEndsEverywhereMs = 36 * 3'600'000;  // after its start in UTC

// For MySQL and MariaDB: compares a dirty read of the cursor values up to `bound` with a normal one. Neither locks
// rows.
Result<bool> has_uncommitted_rows(Database& database, SourceQuery query, const SourcePosition& position,
                                  CursorValue bound) {
  const Dialect& dialect = database.dialect();
  query.bound = bound;
  query.suffix.clear();
  SqlStatement checksum = query.after(position, dialect);
  checksum.sql = fmt::format(
      "SELECT SUM(CRC32({}) + 1) FROM ({}) new_rows",
      query.mode == SourceMode::kIncrementing ? dialect.quoted(query.incrementing) : query.time(dialect), checksum.sql);
  DOHLE_TRY(database.execute("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED"));
  DOHLE_TRY(database.begin());
  DOHLE_ASSIGN(const SqlRows dirty, database.run_query(checksum));
  DOHLE_TRY(database.commit());
  DOHLE_ASSIGN(const SqlRows committed, database.run_query(checksum));
  return dirty.text(0, 0) != committed.text(0, 0);
}

}  // namespace

Result<> CommitGate::inspect(Database& database, const IdentifiedSource& source, const SourceQuery& query) {
  WriterScope scope{source.tables, query.mode == SourceMode::kIncrementing ? query.incrementing : "", source.is_query,
                    query.delay_ms > 0};
  // The tables of a query are guessed from its words, and many words name a system view.
  std::erase_if(scope.tables, [](const SourceTable& table) { return table.type.starts_with("SYSTEM"); });
  DOHLE_ASSIGN(WriterFilter filter, writers_.inspect(database, scope));
  // Another kind of list has other transactions, with other ids.
  if (filter.is_listed != filter_.is_listed || filter.remedy != filter_.remedy ||
      filter.includes_others != filter_.includes_others) {
    reset();
  }
  filter_ = std::move(filter);
  is_expired_ = false;
  return {};
}

// Only for the status, where the query itself compares with the database's clock.
Result<> CommitGate::watch_clock(Database& database, const CursorPoll& poll) {
  if (clock_.now() < next_candidate_at_) return {};
  next_candidate_at_ = clock_.now() + poll_interval_ + std::chrono::seconds(5);
  const auto found = newest_.read(database, poll);
  return found || is_rejected_statement(found.error()) ? Result<>() : fail(found.error());
}

// Stops waiting for the transactions that are proven to have no cursor value up to the new bound.
Result<> CommitGate::skip_unrelated(Database& database, const CursorPoll& poll) {
  CommitHorizon skipped = horizon_;
  skipped.skip_unrelated(clock_.now() + -kDirtyReadDelay);
  const CursorValue bound = skipped.bound();
  if (bound == horizon_.bound() || std::exchange(checked_bound_, bound) == bound) return {};
  DOHLE_ASSIGN(const bool is_written, has_uncommitted_rows(database, poll.query, poll.position, bound));
  if (!is_written) horizon_ = std::move(skipped);
  return {};
}

Result<Admission> CommitGate::admit(Database& database, const IdentifiedSource& source, CursorPoll& poll) {
  if (poll.query.mode == SourceMode::kBulk) return Admission::kRead;
  if (is_expired_) DOHLE_TRY(inspect(database, source, poll.query));
  if (poll.query.mode == SourceMode::kIncrementing && !filter_.is_listed) return Admission::kRead;
  if (&database.dialect() != &postgres_dialect() && &database.dialect() != &mariadb_dialect()) {
    if (!source.is_query) DOHLE_TRY(watch_clock(database, poll));
    if (poll.is_date) poll.query.delay_ms += kDayEndsEverywhereMs;
    return Admission::kRead;
  }

  const bool has_moved = std::exchange(last_position_, poll.position) != poll.position;
  // A LIMIT in query.suffix may have left rows well below the last bound.
  const CursorValue reached = poll.query.mode == SourceMode::kIncrementing
                                  ? poll.position.cursor()
                                  : CursorValue::end_of(poll.position.cursor().micros + (poll_interval_.ms() * 1000));
  if (!poll.query.suffix.empty() && has_moved && reached < admitted_bound_) {
    poll.query.bound = admitted_bound_;
    return Admission::kRead;
  }

  // Between two polls only the transactions are listed again, because a `query` may be expensive.
  if (!pending_ && (horizon_.blocker() == nullptr || clock_.now() >= next_candidate_at_)) {
    DOHLE_ASSIGN(const auto candidate, newest_.read(database, poll));
    if (!candidate || candidate->value == kBeforeAllRows) {
      horizon_.clear_candidate();
      return candidate ? Admission::kNoRows : Admission::kRead;
    }
    pending_ = candidate->value;
    checked_bound_ = kBeforeAllRows;
    list_after_ = clock_.now() + candidate->settle;
    next_candidate_at_ = list_after_ + poll_interval_;
    return Admission::kPostponed;  // the other tables that are due read their candidates, and share the list
  }
  return await_writers(database, poll);
}

Result<Admission> CommitGate::await_writers(Database& database, CursorPoll& poll) {
  constexpr runtime::Duration kMinRetryDelay = std::chrono::milliseconds(20);
  constexpr runtime::Duration kMaxRetryDelay = std::chrono::seconds(1);
  if (clock_.now() < next_call()) return Admission::kPostponed;
  DOHLE_ASSIGN(std::vector<OpenTransaction> open, writers_.list(database, filter_, list_after_));
  for (OpenTransaction& transaction : open) {
    if (transaction.age >= kLongTransaction) transaction.min_bound = newest_.before_start(poll, *transaction.age);
  }
  const runtime::MonotonicTime now = clock_.now();
  const bool is_new_poll = pending_.has_value();
  horizon_.observe(std::exchange(pending_, std::nullopt).value_or(horizon_.candidate()), open, now);
  DOHLE_TRY(skip_unrelated(database, poll));

  if (const CommitHorizon::Writer* blocker = horizon_.blocker()) {
    has_long_blocker_ = now - blocker->first_seen >= kLongTransaction;
    list_after_ = now + std::clamp(now - blocker->first_seen, kMinRetryDelay, kMaxRetryDelay);
    // A short transaction is awaited, which saves a query. During a long one, the polls continue below the bound.
    const bool has_advanced = horizon_.bound() != admitted_bound_;
    const bool is_due = has_long_blocker_ ? is_new_poll || has_advanced : is_new_poll && has_advanced;
    if (!is_due) return Admission::kPostponed;
  }
  poll.query.bound = admitted_bound_ = horizon_.bound();
  return Admission::kRead;
}

runtime::MonotonicTime CommitGate::next_call() const {
  return pending_ || horizon_.blocker() != nullptr ? writers_.available_at(list_after_) : clock_.now() + poll_interval_;
}

void CommitGate::reset() {
  horizon_ = {};
  pending_.reset();
  admitted_bound_ = kBeforeAllRows;
  expire();
}

std::string CommitGate::waits_for() const {
  const CommitHorizon::Writer* blocker = horizon_.blocker();
  if (blocker == nullptr || !has_long_blocker_) return newest_.waits_for();
  const bool has_remedy = !blocker->transaction.locks_table && !filter_.remedy.empty();
  return fmt::format(
      "the transaction of {}, which has been open for at least {} s{}", blocker->transaction.name,
      (clock_.now() - blocker->first_seen).ms() / 1000,
      has_remedy ? fmt::format("; end it or, to wait only for the table's writers, {}", filter_.remedy) : "");
}

}  // namespace dohle::connect
