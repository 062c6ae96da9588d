#include "connectors/mysql/binlog/transaction_scan.h"

#include <iterator>

#include <fmt/format.h>

#include "connectors/mysql/ddl/sql_tokens.h"

namespace dohle::connect::debezium::mysql {
namespace {

// The server quotes the name as the session's settings say, which may change within a transaction. It compares names
// by utf8mb3_general_ci, which ignores case and accents.
std::string savepoint_name(std::string_view text) {
  constexpr std::string_view kBaseLetters = "saaaaaa.ceeeeiiii.nooooo..uuuuy.y";  // U+00DF to U+00FF
  constexpr std::size_t kFirstTrailByte = 0x9F;
  std::string out = lower_name(SqlTokens(text, {.sql_mode = kAnsiQuotes}).next().text);
  for (std::size_t i = 0; i + 1 < out.size(); ++i) {
    const std::size_t index = static_cast<std::uint8_t>(out[i + 1]) - kFirstTrailByte;
    if (out[i] != '\xC3' || index >= kBaseLetters.size() || kBaseLetters[index] == '.') continue;
    out.replace(i, 2, 1, kBaseLetters[index]);
  }
  return out;
}

}  // namespace

Result<> TransactionScan::take(const BinlogEvent& event) {
  if (event.kind != EventKind::kPayload) return take_plain(event);
  DOHLE_ASSIGN(TransactionPayload payload, TransactionPayload::open(event.body));
  while (!is_complete_) {
    DOHLE_ASSIGN(const std::string_view bytes, payload.next());
    if (bytes.empty()) return fail(Errc::kMalformed, "the binlog has a compressed transaction without an end");
    DOHLE_ASSIGN(const BinlogEvent inner, parse_event(bytes, false));
    DOHLE_TRY(take_plain(inner));
  }
  return {};
}

Result<> TransactionScan::take_plain(const BinlogEvent& event) {
  if (event.kind == EventKind::kRows) {
    ++rows_events_;
  } else if (event.kind == EventKind::kQuery) {
    DOHLE_ASSIGN(const QueryEvent query, parse_query_event(event));
    take_statement(query.sql);
  } else if (event.kind == EventKind::kCommit) {
    // After XA END, this is a prepare event, whose first byte says whether it commits in one phase.
    constexpr std::uint8_t kXaPrepare = 38;
    is_prepared_ = event.type == kXaPrepare && event.body.starts_with('\0');
    is_complete_ = true;
  } else if (event.kind == EventKind::kGtid || event.kind == EventKind::kRotate) {
    roll_back_to(0);
    is_complete_ = true;
  }
  return {};
}

// The server writes these statements itself, so their spelling is fixed.
void TransactionScan::take_statement(const std::string& sql) {
  constexpr std::string_view kSavepoint = "SAVEPOINT ";
  constexpr std::string_view kRollbackTo = "ROLLBACK TO ";
  if (sql.starts_with(kSavepoint)) {
    savepoints_[savepoint_name(std::string_view(sql).substr(kSavepoint.size()))] = rows_events_;
  } else if (sql.starts_with(kRollbackTo)) {
    // A savepoint that was set before the first change is not logged.
    roll_back_to(savepoints_[savepoint_name(std::string_view(sql).substr(kRollbackTo.size()))]);
  } else if (sql == "ROLLBACK" || sql.starts_with("XA ROLLBACK")) {
    roll_back_to(0);
    is_complete_ = true;
  } else if (sql == "COMMIT" || sql.starts_with("XA COMMIT")) {
    is_complete_ = true;
  }
}

void TransactionScan::roll_back_to(std::int64_t rows_event) {
  rolled_back_.erase(rolled_back_.lower_bound(rows_event), rolled_back_.end());
  rolled_back_[rows_event] = rows_events_;
}

bool TransactionScan::is_rolled_back(std::int64_t rows_event) const {
  const auto after = rolled_back_.upper_bound(rows_event);
  return after != rolled_back_.begin() && rows_event < std::prev(after)->second;
}

bool EventsFrom::is_start(const BinlogEvent& event) const {
  if (start_.gtid.empty()) {
    return event.end_pos != 0 && event.end_pos - event.size == static_cast<std::uint32_t>(start_.pos);
  }
  if (event.kind != EventKind::kGtid) return false;
  const auto group = parse_gtid_event(event);
  return group && group->gtid && group->gtid->text() == start_.gtid;
}

Result<std::optional<BinlogEvent>> EventsFrom::next() {
  for (;;) {
    DOHLE_ASSIGN(const std::string_view bytes, payload_ ? payload_->next() : source_());
    if (bytes.empty() && payload_) {
      payload_.reset();
      continue;
    }
    if (bytes.empty() && has_started_) return std::nullopt;
    if (bytes.empty()) {
      return fail(Errc::kOffsetOutOfRange,
                  fmt::format("the server no longer has the transaction at {}:{}", start_.file, start_.pos));
    }
    DOHLE_ASSIGN(const BinlogEvent event, parse_event(bytes, has_checksums_ && !payload_));
    if (event.kind == EventKind::kFormat) {
      has_checksums_ = announces_checksums(event);
    } else if (!has_started_) {
      has_started_ = is_start(event);
    } else if (event.kind == EventKind::kPayload && !payload_) {
      DOHLE_ASSIGN(payload_, TransactionPayload::open(event.body));
    } else {
      return event;
    }
  }
}

Result<TransactionScan> EventsFrom::scan_transaction() {
  TransactionScan out;
  while (!out.is_complete()) {
    DOHLE_ASSIGN(const std::optional<BinlogEvent> event, next());
    if (!event) return fail(Errc::kClosed, "the binlog ends within a transaction");
    DOHLE_TRY(out.take(*event));
  }
  return out;
}

}  // namespace dohle::connect::debezium::mysql
