// MariaDB's client library, which is opened when a connector first needs it, and connections made with it.
#pragma once

#include <mysql.h>

#include <cstdint>
#include <memory>

#include <base/result.h>

#include "sql/url/mariadb_options.h"

namespace dohle::connect {

// The functions of the library that are used here.
struct MariaDbLibrary {
  decltype(&mysql_init) init = nullptr;
  decltype(&mysql_optionsv) option = nullptr;
  decltype(&mysql_real_connect) connect = nullptr;
  decltype(&mysql_close) close = nullptr;
  decltype(&mysql_errno) number = nullptr;
  decltype(&mysql_error) error = nullptr;
  decltype(&mysql_sqlstate) state = nullptr;
  decltype(&mysql_real_query) query = nullptr;
  decltype(&mysql_get_ssl_cipher) cipher = nullptr;
  decltype(&mysql_get_socket) socket = nullptr;
  decltype(&mysql_get_client_version) version = nullptr;
  decltype(&mariadb_cancel) cancel = nullptr;
  decltype(&mysql_store_result) store_result = nullptr;
  decltype(&mysql_fetch_fields) fields = nullptr;
  decltype(&mysql_free_result) free_result = nullptr;
  decltype(&mysql_set_server_option) server_option = nullptr;
  decltype(&mysql_use_result) use_result = nullptr;
  decltype(&mysql_next_result) next_result = nullptr;
  decltype(&mysql_num_fields) columns = nullptr;
  decltype(&mysql_fetch_row) row = nullptr;
  decltype(&mysql_fetch_lengths) lengths = nullptr;
  decltype(&mysql_net_read_packet) read_packet = nullptr;
  decltype(&mysql_stmt_init) stmt_init = nullptr;
  decltype(&mysql_stmt_prepare) stmt_prepare = nullptr;
  decltype(&mysql_stmt_param_count) stmt_parameters = nullptr;
  decltype(&mysql_stmt_attr_set) stmt_option = nullptr;
  decltype(&mysql_stmt_bind_param) stmt_bind = nullptr;
  decltype(&mysql_stmt_execute) stmt_execute = nullptr;
  decltype(&mysql_stmt_field_count) stmt_columns = nullptr;
  decltype(&mysql_stmt_result_metadata) stmt_metadata = nullptr;
  decltype(&mysql_stmt_bind_result) stmt_bind_result = nullptr;
  decltype(&mysql_stmt_fetch) stmt_fetch = nullptr;
  decltype(&mysql_stmt_fetch_column) stmt_fetch_column = nullptr;
  decltype(&mysql_stmt_free_result) stmt_free_result = nullptr;
  decltype(&mysql_stmt_close) stmt_close = nullptr;
  decltype(&mysql_stmt_errno) stmt_number = nullptr;
  decltype(&mysql_stmt_error) stmt_error = nullptr;
  decltype(&mysql_stmt_sqlstate) stmt_state = nullptr;
};

// It stays open as long as the process lives. Null if it is not installed.
[[nodiscard]] const MariaDbLibrary* mariadb_library();

// Logs in to the first host that accepts, with the TLS that `options` demand. Runs no statement. Reads and writes fail
// after `timeout_ms` of silence; 0 is no limit. kPermissionDenied if the login is rejected, kInvalidConfig if the
// server or its certificate does not meet the TLS mode and `options.fails_on_tls_errors`, otherwise kClosed.
[[nodiscard]] Result<std::shared_ptr<MYSQL>> connect_mariadb(const MariaDbOptions& options, std::int64_t timeout_ms);

}  // namespace dohle::connect
