// MariaDB's client library, which is opened when a connector first needs it, and connections made with it.
#pragma once

#include <mysql.h>

#include <cstdint>
#include <memory>

#include <base/library_functions.h>
#include <base/result.h>

#include "sql/url/mariadb_options.h"

namespace dohle::connect {

// The functions of the library that are used here.
struct MariaDbLibrary : LibraryFunctions {
  MariaDbLibrary() : LibraryFunctions("libmariadb.so.3") {}

  decltype(&mysql_init) init = symbol("mysql_init");
  decltype(&mysql_optionsv) option = symbol("mysql_optionsv");
  decltype(&mysql_real_connect) connect = symbol("mysql_real_connect");
  decltype(&mysql_close) close = symbol("mysql_close");
  decltype(&mysql_errno) number = symbol("mysql_errno");
  decltype(&mysql_error) error = symbol("mysql_error");
  decltype(&mysql_sqlstate) state = symbol("mysql_sqlstate");
  decltype(&mysql_real_query) query = symbol("mysql_real_query");
  decltype(&mysql_get_ssl_cipher) cipher = symbol("mysql_get_ssl_cipher");
  decltype(&mysql_get_socket) socket = symbol("mysql_get_socket");
  decltype(&mysql_get_client_version) version = symbol("mysql_get_client_version");
  decltype(&mariadb_cancel) cancel = symbol("mariadb_cancel");
  decltype(&mysql_store_result) store_result = symbol("mysql_store_result");
  decltype(&mysql_fetch_fields) fields = symbol("mysql_fetch_fields");
  decltype(&mysql_free_result) free_result = symbol("mysql_free_result");
  decltype(&mysql_set_server_option) server_option = symbol("mysql_set_server_option");
  decltype(&mysql_use_result) use_result = symbol("mysql_use_result");
  decltype(&mysql_next_result) next_result = symbol("mysql_next_result");
  decltype(&mysql_num_fields) columns = symbol("mysql_num_fields");
  decltype(&mysql_fetch_row) row = symbol("mysql_fetch_row");
  decltype(&mysql_fetch_lengths) lengths = symbol("mysql_fetch_lengths");
  decltype(&mysql_net_read_packet) read_packet = symbol("mysql_net_read_packet");
  decltype(&mysql_stmt_init) stmt_init = symbol("mysql_stmt_init");
  decltype(&mysql_stmt_prepare) stmt_prepare = symbol("mysql_stmt_prepare");
  decltype(&mysql_stmt_param_count) stmt_parameters = symbol("mysql_stmt_param_count");
  decltype(&mysql_stmt_bind_param) stmt_bind = symbol("mysql_stmt_bind_param");
  decltype(&mysql_stmt_execute) stmt_execute = symbol("mysql_stmt_execute");
  decltype(&mysql_stmt_field_count) stmt_columns = symbol("mysql_stmt_field_count");
  decltype(&mysql_stmt_result_metadata) stmt_metadata = symbol("mysql_stmt_result_metadata");
  decltype(&mysql_stmt_bind_result) stmt_bind_result = symbol("mysql_stmt_bind_result");
  decltype(&mysql_stmt_fetch) stmt_fetch = symbol("mysql_stmt_fetch");
  decltype(&mysql_stmt_fetch_column) stmt_fetch_column = symbol("mysql_stmt_fetch_column");
  decltype(&mysql_stmt_free_result) stmt_free_result = symbol("mysql_stmt_free_result");
  decltype(&mysql_stmt_close) stmt_close = symbol("mysql_stmt_close");
  decltype(&mysql_stmt_errno) stmt_number = symbol("mysql_stmt_errno");
  decltype(&mysql_stmt_error) stmt_error = symbol("mysql_stmt_error");
  decltype(&mysql_stmt_sqlstate) stmt_state = symbol("mysql_stmt_sqlstate");
};

// It stays open as long as the process lives. Null if it is not installed.
[[nodiscard]] const MariaDbLibrary* mariadb_library();

// Logs in to the first host that accepts, with the TLS that `options` demand. Runs no statement. Reads and writes fail
// after `timeout_ms` of silence; 0 is no limit. kPermissionDenied if the login is rejected, kInvalidConfig if the
// server or its certificate does not meet the TLS mode and `options.fails_on_tls_errors`, otherwise kClosed. With that
// option, kWrongProtocol if the server offers no TLS and the mode is set.
[[nodiscard]] Result<std::shared_ptr<MYSQL>> connect_mariadb(const MariaDbOptions& options, std::int64_t timeout_ms);

}  // namespace dohle::connect
