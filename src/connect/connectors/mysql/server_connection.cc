#include "connectors/mysql/server_connection.h"

#include <algorithm>
#include <initializer_list>

#include <fmt/format.h>

#include <runtime/live/readable.h>

#include "connectors/debezium/shared_settings.h"
#include "sql/drivers/mariadb_library.h"

namespace dohle::connect::debezium::mysql {
namespace {

MYSQL* handle_of(const std::shared_ptr<void>& handle) { return static_cast<MYSQL*>(handle.get()); }

// By the numbers in the manuals of MySQL and MariaDB.
Errc server_error_code(unsigned number, std::string_view message) {
  const auto is = [number](std::initializer_list<unsigned> numbers) {
    return std::ranges::find(numbers, number) != numbers.end();
  };
  // The binlog cannot be sent. The same number reports a second replica with this server_id.
  if (is({1236})) return message.contains("same server") ? Errc::kInvalidRequest : Errc::kOffsetOutOfRange;
  if (is({1044, 1045, 1130, 1142, 1143, 1227, 1251, 1698, 2059, 3159})) return Errc::kPermissionDenied;
  if (is({1049, 1146})) return Errc::kNotFound;
  // Too many connections, a shutdown, the network, locks, a killed query, and a table that was altered.
  if (is({1040, 1053, 1158, 1159, 1160, 1161, 1203, 1205, 1213, 1226, 1317, 1412, 1927, 4031})) return Errc::kClosed;
  return number >= 2000 && number < 3000 ? Errc::kClosed : Errc::kInvalidRequest;
}

MariaDbOptions login_options(const Config& config) {
  using Mode = MariaDbTls::Mode;
  const std::string& mode = config.text("database.ssl.mode");
  MariaDbTls tls{.mode = Mode::kRequired,
                 .ca_file = config.text("database.ssl.truststore"),
                 .certificate_file = config.text("database.ssl.keystore"),
                 .key_file = config.text("database.ssl.keystore"),
                 .key_password = config.text("database.ssl.keystore.password")};
  if (mode.empty()) tls.mode = Mode::kUnset;
  if (mode.starts_with("disable")) tls.mode = Mode::kDisabled;
  if (mode == "preferred") tls.mode = Mode::kPreferred;
  if (mode.starts_with("verify"))
    tls.mode = mode.ends_with("ca") && !tls.ca_file.empty() ? Mode::kVerifyCa : Mode::kVerifyIdentity;
  return {.hosts = {{config.text("database.hostname"), std::to_string(config.number("database.port"))}},
          .user = config.text("database.user"),
          .password = config.text("database.password"),
          .tls = std::move(tls),
          // A server may not ask for the password in clear text.
          .authentication_plugins = "mysql_native_password,caching_sha2_password,client_ed25519,parsec",
          .connect_timeout_ms = config.number("connect.timeout.ms"),
          .fails_on_tls_errors = true,
          .reads_binlog = true};
}

}  // namespace

Result<std::unique_ptr<ServerConnection>> ServerConnection::open(const Config& config, Purpose purpose,
                                                                 runtime::Cancellation& canceller) {
  const std::int64_t silence_ms = purpose == Purpose::kBinlog
                                      ? std::max<std::int64_t>(config.number("connect.keep.alive.interval.ms"), 2000)
                                      : config.number("database.query.timeout.ms");
  const auto handle = connect_mariadb(login_options(config), silence_ms);
  if (!handle && handle.error().code == Errc::kWrongProtocol) {
    return fail(Errc::kInvalidConfig, fmt::format("database.ssl.mode is {}, but the server does not offer TLS",
                                                  config.text("database.ssl.mode")));
  }
  if (!handle) return fail(handle.error());
  std::unique_ptr<ServerConnection> out(new ServerConnection(*handle));
  out->watch_.emplace(canceller, mariadb_library()->socket(handle->get()));
  // These come first, because a time zone or a character set of theirs would change the values of a snapshot.
  if (purpose != Purpose::kBinlog) {
    for (const std::string& statement : initial_statements(config)) DOHLE_TRY(out->query(statement));
    DOHLE_TRY(out->query("SET NAMES utf8mb4"));
  }
  // The server waits for as long as the task is paused or Kafka is slow.
  DOHLE_TRY(out->query("SET net_write_timeout = 86400, wait_timeout = 2147483, autocommit = 1"));
  if (purpose == Purpose::kBinlog) return out;
  // A global sql_select_limit would silently drop rows, and DEFAULT means the global value.
  DOHLE_TRY(
      out->query("SET time_zone = '+00:00', sql_mode = '', sql_quote_show_create = 1, sql_big_selects = 1, "
                 "sql_select_limit = 18446744073709551615, character_set_results = binary"));
  // Only some servers have these.
  for (const char* setting :
       {"max_statement_time = 0", "max_execution_time = 0", "show_gipk_in_create_table_and_information_schema = ON"}) {
    const auto set = out->query(fmt::format("SET {}", setting));
    if (!set && set.error().code == Errc::kClosed) return fail(set.error());
  }
  return out;
}

ServerConnection::~ServerConnection() {
  const MariaDbLibrary& library = *mariadb_library();
  if (result_ != nullptr) {
    library.cancel(handle_of(handle_));  // freeing a result would read all its remaining rows
    library.free_result(static_cast<MYSQL_RES*>(result_));
  }
}

std::unexpected<Error> ServerConnection::last_error() const {
  const MariaDbLibrary& library = *mariadb_library();
  const unsigned number = library.number(handle_of(handle_));
  const std::string_view message = library.error(handle_of(handle_));
  return fail(server_error_code(number, message), fmt::format("MySQL error {}: {}", number, message));
}

Result<> ServerConnection::open_result() {
  const MariaDbLibrary& library = *mariadb_library();
  result_ = library.use_result(handle_of(handle_));
  if (result_ == nullptr && library.number(handle_of(handle_)) != 0) return last_error();
  return {};
}

Result<std::vector<std::string>> ServerConnection::start(const std::string& sql) {
  const MariaDbLibrary& library = *mariadb_library();
  if (library.query(handle_of(handle_), sql.data(), sql.size()) != 0) return last_error();
  DOHLE_TRY(open_result());
  std::vector<std::string> out;
  auto* const result = static_cast<MYSQL_RES*>(result_);
  for (unsigned i = 0; result != nullptr && i < library.columns(result); ++i)
    out.emplace_back(library.fields(result)[i].name);
  return out;
}

Result<bool> ServerConnection::next_row(TextRow& row) {
  const MariaDbLibrary& library = *mariadb_library();
  auto* const result = static_cast<MYSQL_RES*>(result_);
  if (result == nullptr) return false;
  char** const cells = library.row(result);
  if (cells == nullptr) {
    Result<bool> end = false;
    if (library.number(handle_of(handle_)) != 0) end = last_error();
    library.free_result(result);
    result_ = nullptr;
    return end;
  }
  const unsigned long* const lengths = library.lengths(result);
  row.assign(library.columns(result), std::nullopt);
  for (std::size_t i = 0; i < row.size(); ++i) {
    if (cells[i] != nullptr) row[i].emplace(cells[i], lengths[i]);
  }
  return true;
}

Result<ServerConnection::Rows> ServerConnection::query(const std::string& sql, std::size_t min_columns) {
  DOHLE_TRY(start(sql));
  Rows out;
  for (TextRow row;;) {
    DOHLE_ASSIGN(const bool has_row, next_row(row));
    if (has_row) {
      std::vector<std::string>& copy = out.emplace_back(std::max(row.size(), min_columns));
      for (std::size_t i = 0; i < row.size(); ++i) copy[i] = row[i].value_or("");
      continue;
    }
    const int status = mariadb_library()->next_result(handle_of(handle_));
    if (status > 0) return last_error();
    if (status < 0) return out;
    DOHLE_TRY(open_result());
  }
}

Result<> ServerConnection::run_statements(const std::string& sql) {
  const MariaDbLibrary& library = *mariadb_library();
  if (library.server_option(handle_of(handle_), MYSQL_OPTION_MULTI_STATEMENTS_ON) != 0) return last_error();
  const auto rows = query(sql);
  const bool is_reset = library.server_option(handle_of(handle_), MYSQL_OPTION_MULTI_STATEMENTS_OFF) == 0;
  if (!rows) return fail(rows.error());
  if (!is_reset) return last_error();
  return {};
}

// The library's own replication API also parses events, and has no COM_BINLOG_DUMP_GTID.
Result<> ServerConnection::send_command(std::uint8_t command, std::string_view arguments) {
  MYSQL* const handle = handle_of(handle_);
  constexpr my_bool kSkipResponse = 1;
  if (handle->methods->db_command(handle, static_cast<enum_server_command>(command), arguments.data(), arguments.size(),
                                  kSkipResponse, nullptr) != 0) {
    return last_error();
  }
  return {};
}

Result<std::string_view> ServerConnection::read_packet() {
  MYSQL* const handle = handle_of(handle_);
  const unsigned long size = mariadb_library()->read_packet(handle);
  if (size == packet_error) return last_error();
  return std::string_view(reinterpret_cast<const char*>(handle->net.read_pos), size);
}

Result<std::string_view> ServerConnection::read_event() {
  DOHLE_ASSIGN(const std::string_view packet, read_packet());
  if (!packet.starts_with('\0')) return fail(Errc::kClosed, "the server has stopped sending its binlog");
  return packet.substr(1);
}

bool ServerConnection::is_readable() const {
  return runtime::wait_until_readable(mariadb_library()->socket(handle_of(handle_)), runtime::Duration(0));
}

}  // namespace dohle::connect::debezium::mysql
