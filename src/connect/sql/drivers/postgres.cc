#include "sql/drivers/postgres.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <runtime/live/readable.h>

#include "sql/drivers/libpq.h"

namespace dohle::connect {
namespace {

// SQLSTATE classes that concern the statement, the session or the server. A row can cause any other error.
bool is_about_statement(std::string_view state) {
  constexpr std::array<std::string_view, 14> kClasses{"0A", "0L", "25", "26", "28", "2B", "34",
                                                      "3D", "3F", "42", "55", "58", "F0", "XX"};
  return std::ranges::find(kClasses, state.substr(0, 2)) != kClasses.end();
}

// By the OIDs of pg_type. UUIDs, JSON, enumerations, arrays and the rest are the text that the server writes.
SqlRows::Column postgres_column(std::uint32_t oid) {
  if (oid == 16) return {.type = SqlType::kBoolean};
  if (oid == 17) return {.type = SqlType::kBytes};
  if (oid == 20 || oid == 26) return {.type = SqlType::kInt64};  // bigint and oid
  if (oid == 21) return {.type = SqlType::kInt16};
  if (oid == 23) return {.type = SqlType::kInt32};
  if (oid == 700) return {.type = SqlType::kFloat32};
  if (oid == 701) return {.type = SqlType::kFloat64};
  if (oid == 1082) return {.type = SqlType::kDate};
  if (oid == 1083) return {.type = SqlType::kTime, .is_local = true};
  if (oid == 1114) return {.type = SqlType::kTimestamp, .is_local = true};
  if (oid == 1184) return {.type = SqlType::kTimestamp};
  if (oid == 1700) return {.type = SqlType::kDecimal};
  return {.type = SqlType::kText};
}

std::vector<SqlRows::Column> columns_of_result(const PGresult* result) {
  const Libpq& pq = *libpq();
  std::vector<SqlRows::Column> columns;
  for (int i = 0; i < pq.columns(result); ++i) {
    SqlRows::Column& column = columns.emplace_back(postgres_column(pq.type(result, i)));
    column.name = pq.name(result, i);
    column.modifier = pq.modifier(result, i);
    column.has_microseconds = column.modifier < 0 || column.modifier > 3;
  }
  return columns;
}

// Copies the row, because even a result with a single row occupies several kilobytes.
void add_postgres_row(SqlRows& rows, const PGresult* result, int row) {
  const Libpq& pq = *libpq();
  const int width = pq.columns(result);
  for (int i = 0; i < width; ++i) {
    const std::string_view text(pq.value(result, row, i), static_cast<std::size_t>(pq.length(result, row, i)));
    rows.add_cell(text.empty() && pq.is_null(result, row, i) != 0 ? std::nullopt : std::optional(text));
  }
}

// Parameters as C strings, which point into `parameters` and into this object.
class PostgresParameters {
 public:
  explicit PostgresParameters(const SqlParameters& parameters) {
    texts_.reserve(parameters.size());
    for (const Value& parameter : parameters) {
      const auto* text = parameter.as<std::string>();
      if (text == nullptr && !parameter.is_null()) text = &texts_.emplace_back(to_text({{}, parameter}));
      values_.push_back(text == nullptr ? nullptr : text->c_str());
    }
  }
  [[nodiscard]] int count() const { return static_cast<int>(values_.size()); }
  [[nodiscard]] const char* const* values() const { return values_.data(); }

 private:
  std::vector<std::string> texts_;
  std::vector<const char*> values_;
};

}  // namespace

Result<std::unique_ptr<Postgres>> Postgres::connect(const ConnectionSettings& settings, CallLimits limits) {
  DOHLE_ASSIGN(PGconn* const open, connect_libpq(settings));
  std::unique_ptr<Postgres> out(new Postgres({open, libpq()->finish}));
  out->timeout_ms_ = limits.timeout_ms;
  if (limits.cancellation != nullptr) out->watch_.emplace(*limits.cancellation, libpq()->socket(open));
  // A pooler greets its clients with a process id of its own invention.
  const auto process = out->run("SELECT pg_backend_pid()");
  if (!process) return fail(process.error());
  out->is_pooled_ = process->number(0, 0) != libpq()->backend_pid(open);
  // Times are read and written in these forms.
  for (const char* setting : {"timezone = 'UTC'", "datestyle = 'ISO'", "intervalstyle = 'postgres'",
                              "extra_float_digits = 3", "bytea_output = 'hex'"}) {
    DOHLE_TRY(out->configure(fmt::format("SET {}", setting)));
  }
  // Makes the server abort a statement whose client is gone, and release its locks. Some platforms lack this.
  constexpr int kFirstWithConnectionCheck = 140'000;
  if (libpq()->server_version(open) >= kFirstWithConnectionCheck) {
    const auto set = out->configure("SET client_connection_check_interval = 2000");
    if (!set && (set.error().code == Errc::kClosed || set.error().code == Errc::kTimedOut)) return fail(set.error());
  }
  return out;
}

Error Postgres::error_of(const PGresult* failed) const {
  const Libpq& pq = *libpq();
  const auto field = [&](int code) {
    const char* text = failed == nullptr ? nullptr : pq.error_field(failed, code);
    return std::string_view(text == nullptr ? "" : text);
  };
  const std::string_view state = field(PG_DIAG_SQLSTATE);
  const std::string_view message = field(PG_DIAG_MESSAGE_PRIMARY);
  std::string why = "PostgreSQL says: " + one_line(message.empty() ? pq.error(connection_.get()) : message);
  // A primary that has become a standby is left for the URL's other hosts; 55P03 is lock_timeout.
  const bool is_retriable = passes(state) || (state == "25006" && !is_reading_) || state == "55P03";
  if (is_retriable || pq.status(connection_.get()) != CONNECTION_OK) return {Errc::kClosed, std::move(why)};
  // A trigger may raise any state, and row-level security uses that of missing privileges.
  const std::string_view origin = field(PG_DIAG_SOURCE_FUNCTION);
  const bool is_about_row =
      !is_about_statement(state) || origin == "exec_stmt_raise" || origin == "ExecWithCheckOptions";
  return {is_about_row ? Errc::kMalformed : Errc::kInvalidRequest, std::move(why)};
}

Result<std::shared_ptr<PGresult>> Postgres::next_result() {
  const Libpq& pq = *libpq();
  PGconn* connection = connection_.get();
  // Short waits, because the TLS library may hold input that the socket no longer shows.
  constexpr std::int64_t kSliceMs = 100;
  std::int64_t silent_ms = 0;
  while (timeout_ms_ > 0 && pq.is_busy(connection) != 0) {
    if (silent_ms >= timeout_ms_) {
      return fail(Errc::kTimedOut,
                  fmt::format("PostgreSQL has not responded for {} ms; socketTimeout in connection.url sets this limit",
                              timeout_ms_));
    }
    const bool is_readable = runtime::wait_until_readable(pq.socket(connection), std::chrono::milliseconds(kSliceMs));
    silent_ms = is_readable ? 0 : silent_ms + kSliceMs;
    if (pq.consume(connection) == 0) return fail(error_of(nullptr));
  }
  PGresult* result = pq.result(connection);
  if (result == nullptr) return nullptr;
  return std::shared_ptr<PGresult>(result, pq.clear);
}

Result<std::shared_ptr<PGresult>> Postgres::finish_command(std::shared_ptr<PGresult> first) {
  std::shared_ptr<PGresult> last = std::move(first);
  for (;;) {
    const ExecStatusType status = last ? libpq()->result_status(last.get()) : PGRES_COMMAND_OK;
    if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH) {
      return fail(Errc::kInvalidRequest, "COPY is not supported here");
    }
    const bool is_ok = status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK;
    auto next = next_result();
    if (next && *next) {
      if (is_ok) last = std::move(*next);
      continue;
    }
    if (!next && (is_ok || next.error().code == Errc::kTimedOut)) return next;
    if (is_ok && last) return last;
    return fail(error_of(last.get()));
  }
}

Result<> Postgres::configure(const std::string& sql) {
  if (!is_pooled_) return execute(sql);
  constexpr std::string_view kForTransactions = "SET SESSION CHARACTERISTICS AS ";
  const std::string local = sql.starts_with(kForTransactions) ? "SET " + sql.substr(kForTransactions.size())
                                                              : "SET LOCAL" + sql.substr(sql.find(' '));
  DOHLE_TRY(run_script(local + "; SELECT 1"));  // one transaction, which shows whether the server accepts it
  local_settings_ += "; " + local;
  return {};
}

Result<> Postgres::run_script(const std::string& sql) {
  DOHLE_TRY(run_queued());
  if (libpq()->send_script(connection_.get(), sql.c_str()) == 0) return fail(error_of(nullptr));
  DOHLE_TRY(finish_command());
  return {};
}

Result<SqlRows> Postgres::run(const std::string& sql, const SqlParameters& parameters) {
  if (!is_pooled_ || libpq()->transaction_status(connection_.get()) != PQTRANS_IDLE)
    return run_statement(sql, parameters);
  DOHLE_TRY(begin());
  auto rows = run_statement(sql, parameters);
  if (rows) DOHLE_TRY(run_script("COMMIT"));
  if (libpq()->transaction_status(connection_.get()) == PQTRANS_INERROR) DOHLE_TRY(run_script("ROLLBACK"));
  return rows;
}

Result<SqlRows> Postgres::run_statement(const std::string& sql, const SqlParameters& parameters) {
  DOHLE_TRY(run_queued());
  const PostgresParameters bound(parameters);
  if (libpq()->send(connection_.get(), sql.c_str(), bound.count(), nullptr, bound.values(), nullptr, nullptr, 0) == 0) {
    return fail(error_of(nullptr));
  }
  DOHLE_ASSIGN(std::shared_ptr<PGresult> result, finish_command());
  SqlRows rows(columns_of_result(result.get()));
  for (int row = 0; row < libpq()->rows(result.get()); ++row) add_postgres_row(rows, result.get(), row);
  return rows;
}

Result<> Postgres::run_batch(const SqlBatch& batch) {
  DOHLE_TRY(run_queued());
  return run_pipeline({&batch, 1});
}

Result<> Postgres::queue_batch(SqlBatch&& batch) {
  constexpr std::size_t kMaxQueuedBytes = std::size_t{256} << 10U;
  if (batch.runs.empty()) return {};
  queued_bytes_ += batch.sql.size();
  for (const SqlParameters& parameters : batch.runs) {
    for (const Value& value : parameters) queued_bytes_ += 8 + variable_size(value);
  }
  queued_.push_back(std::move(batch));
  return queued_bytes_ < kMaxQueuedBytes ? Result<>() : run_queued();
}

Result<> Postgres::run_queued() {
  queued_bytes_ = 0;
  return queued_.empty() ? Result<>() : run_pipeline(std::exchange(queued_, {}));
}

Result<> Postgres::roll_back() {
  queued_.clear();
  return Database::roll_back();
}

// One parse for each batch, and one round trip for all.
Result<> Postgres::run_pipeline(std::span<const SqlBatch> batches) {
  const Libpq& pq = *libpq();
  static const LibpqPipeline kPipeline;
  if ((batches.size() == 1 && batches.front().runs.size() < 2) || !kPipeline.is_complete()) {
    for (const SqlBatch& batch : batches) DOHLE_TRY(Database::run_batch(batch));
    return {};
  }
  PGconn* connection = connection_.get();
  bool is_sent = kPipeline.enter(connection) != 0;
  for (const SqlBatch& batch : batches) {
    is_sent = is_sent && pq.send_prepare(connection, "", batch.sql.c_str(), 0, nullptr) != 0;
    for (const SqlParameters& parameters : batch.runs) {
      const PostgresParameters bound(parameters);
      is_sent = is_sent && pq.send_prepared(connection, "", bound.count(), bound.values(), nullptr, nullptr, 0) != 0;
    }
  }
  if (!is_sent || kPipeline.sync(connection) == 0) return fail(error_of(nullptr));
  Result<> out;
  for (;;) {
    DOHLE_ASSIGN(const std::shared_ptr<PGresult> result, next_result());
    const ExecStatusType status = result ? pq.result_status(result.get()) : PGRES_COMMAND_OK;
    if (status == PGRES_PIPELINE_SYNC) break;
    if (status == PGRES_FATAL_ERROR && out) out = fail(error_of(result.get()));
    if (pq.status(connection) != CONNECTION_OK) return fail(error_of(result.get()));
  }
  if (kPipeline.exit(connection) == 0) return fail(error_of(nullptr));
  return out;
}

// A cursor, so that a table of any size is read in parts.
Result<> Postgres::open(const std::string& query, const SqlParameters& parameters) {
  DOHLE_TRY(run_script("BEGIN READ ONLY" + local_settings_));
  is_reading_ = true;
  return execute("DECLARE rows NO SCROLL CURSOR FOR " + query, parameters);
}

// Row by row, because libpq would otherwise hold the whole result, however wide its rows are.
Result<> Postgres::start_fetch(std::size_t rows) {
  const Libpq& pq = *libpq();
  const std::string sql = fmt::format("FETCH FORWARD {} FROM rows", rows);
  if (pq.send(connection_.get(), sql.c_str(), 0, nullptr, nullptr, nullptr, nullptr, 0) == 0 ||
      pq.single_row_mode(connection_.get()) == 0) {
    return fail(error_of(nullptr));
  }
  fetched_ = 0;
  return {};
}

Result<SqlPart> Postgres::fetch_part(std::size_t max_rows, std::size_t max_bytes) {
  if (!fetched_) DOHLE_TRY(start_fetch(max_rows));
  SqlRows rows;
  for (;;) {
    DOHLE_ASSIGN(std::shared_ptr<PGresult> result, next_result());
    if (result && rows.columns().empty()) rows.set_columns(columns_of_result(result.get()));
    if (libpq()->result_status(result.get()) == PGRES_SINGLE_TUPLE) {
      add_postgres_row(rows, result.get(), 0);
      fetched_ = fetched_.value_or(0) + 1;
      if (rows.bytes() >= max_bytes) return SqlPart{std::move(rows)};
      continue;
    }
    const bool is_last = std::exchange(fetched_, std::nullopt) < max_rows;
    DOHLE_TRY(finish_command(std::move(result)));
    if (is_last) {
      is_reading_ = false;
      DOHLE_TRY(run("COMMIT"));
    } else {
      DOHLE_TRY(start_fetch(max_rows));  // the server works while the caller does
    }
    if (is_last || rows.size() > 0) return SqlPart{std::move(rows), is_last};
  }
}

}  // namespace dohle::connect
