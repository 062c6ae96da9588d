#include "connectors/debezium/postgres/copy_connection.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <runtime/live/readable.h>

#include "sql/drivers/libpq.h"

namespace dohle::connect::debezium {
namespace {

// By SQLSTATE.
Errc kind_of(std::string_view state) {
  if (state == "55006") return Errc::kWouldBlock;  // in use
  if (state == "42501") return Errc::kPermissionDenied;
  return passes(state) ? Errc::kClosed : Errc::kInvalidRequest;
}

using Answer = std::unique_ptr<PGresult, decltype(&PQclear)>;

}  // namespace

Result<std::unique_ptr<CopyConnection>> CopyConnection::connect(ConnectionSettings settings, Purpose purpose,
                                                                runtime::Cancellation& canceller) {
  if (purpose == Purpose::kReplication) settings.emplace_back("replication", "database");
  // Values come in these forms.
  settings.emplace_back("options",
                        "-c timezone=UTC -c datestyle=ISO -c intervalstyle=postgres -c extra_float_digits=1 "
                        "-c bytea_output=hex -c lc_monetary=C -c statement_timeout=0");
  DOHLE_ASSIGN(PGconn* const open, connect_libpq(settings));
  return std::unique_ptr<CopyConnection>(new CopyConnection(open, canceller));
}

CopyConnection::CopyConnection(PGconn* connection, runtime::Cancellation& canceller)
    : connection_(connection, libpq()->finish),
      watch_(canceller, libpq()->socket(connection)),
      piece_(nullptr, libpq()->free) {}

std::unexpected<Error> CopyConnection::failure(const PGresult* result) const {
  const Libpq& pq = *libpq();
  const char* state = result == nullptr ? nullptr : pq.error_field(result, PG_DIAG_SQLSTATE);
  const char* message = result == nullptr ? nullptr : pq.error_field(result, PG_DIAG_MESSAGE_PRIMARY);
  const char* hint = result == nullptr ? nullptr : pq.error_field(result, PG_DIAG_MESSAGE_HINT);
  std::string why = one_line(message == nullptr ? pq.error(connection_.get()) : message);
  if (hint != nullptr) why += fmt::format(" ({})", one_line(hint));
  return fail(kind_of(state == nullptr ? "" : state), "PostgreSQL says: " + why);
}

Result<std::shared_ptr<PGresult>> CopyConnection::execute(const std::string& sql, std::initializer_list<int> expected) {
  std::shared_ptr<PGresult> result(libpq()->run_plain(connection_.get(), sql.c_str()), libpq()->clear);
  if (std::ranges::count(expected, libpq()->result_status(result.get())) == 0) return failure(result.get());
  return result;
}

Result<std::vector<std::string>> CopyConnection::run(const std::string& sql) {
  DOHLE_ASSIGN(const auto result, execute(sql, {PGRES_COMMAND_OK, PGRES_TUPLES_OK}));
  std::vector<std::string> out;
  if (libpq()->rows(result.get()) == 0) return out;
  for (int i = 0; i < libpq()->columns(result.get()); ++i) out.emplace_back(libpq()->value(result.get(), 0, i));
  return out;
}

Result<std::vector<std::string>> CopyConnection::column_names(const std::string& sql) {
  DOHLE_ASSIGN(const auto result, execute(sql, {PGRES_TUPLES_OK}));
  std::vector<std::string> out(static_cast<std::size_t>(libpq()->columns(result.get())));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = libpq()->name(result.get(), static_cast<int>(i));
  return out;
}

Result<> CopyConnection::start(const std::string& sql) {
  DOHLE_TRY(execute(sql, {PGRES_COPY_OUT, PGRES_COPY_BOTH}));
  return {};
}

Result<CopyConnection::Piece> CopyConnection::next(runtime::Duration at_most) {
  const Libpq& pq = *libpq();
  auto* connection = connection_.get();
  piece_.reset();
  constexpr int kDoNotWait = 1;
  char* data = nullptr;
  int size = pq.get_copy(connection, &data, kDoNotWait);
  if (size == 0) {
    if (!runtime::wait_until_readable(pq.socket(connection), at_most)) return Piece{};
    if (pq.consume(connection) == 0) return failure(nullptr);
    size = pq.get_copy(connection, &data, kDoNotWait);
  }
  piece_.reset(data);
  if (size > 0) return Piece{Piece::Kind::kData, {data, static_cast<std::size_t>(size)}};
  if (size == 0) return Piece{};
  if (size == -2) return failure(nullptr);
  // It has ended, or failed; then the answer says why.
  std::optional<Error> error;
  for (Answer answer(pq.result(connection), pq.clear); answer != nullptr; answer.reset(pq.result(connection))) {
    const ExecStatusType status = pq.result_status(answer.get());
    if (status == PGRES_COPY_BOTH || status == PGRES_COPY_OUT) break;
    if (status != PGRES_COMMAND_OK && !error) error = failure(answer.get()).error();
  }
  if (error) return fail(std::move(*error));
  return Piece{Piece::Kind::kEnd, {}};
}

Result<> CopyConnection::send(std::string_view data) {
  const Libpq& pq = *libpq();
  auto* connection = connection_.get();
  if (pq.put_copy(connection, data.data(), static_cast<int>(data.size())) != 1 || pq.flush(connection) < 0) {
    return failure(nullptr);
  }
  return {};
}

}  // namespace dohle::connect::debezium
