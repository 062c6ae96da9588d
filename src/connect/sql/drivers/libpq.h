// PostgreSQL's own library, which is opened when a connector first needs it.
#pragma once

#include <libpq-fe.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect {

// The functions that are used here.
struct Libpq {
  decltype(&PQconnectdbParams) connect = nullptr;
  decltype(&PQstatus) status = nullptr;
  decltype(&PQerrorMessage) error = nullptr;
  decltype(&PQfinish) finish = nullptr;
  decltype(&PQexecParams) run = nullptr;
  decltype(&PQexec) run_plain = nullptr;  // the only one that a connection for replication takes
  decltype(&PQgetResult) result = nullptr;
  decltype(&PQresultStatus) result_status = nullptr;
  decltype(&PQresultErrorField) error_field = nullptr;
  decltype(&PQclear) clear = nullptr;
  decltype(&PQntuples) rows = nullptr;
  decltype(&PQnfields) columns = nullptr;
  decltype(&PQfname) name = nullptr;
  decltype(&PQftype) type = nullptr;
  decltype(&PQfmod) modifier = nullptr;
  decltype(&PQgetvalue) value = nullptr;
  decltype(&PQgetlength) length = nullptr;
  decltype(&PQgetisnull) is_null = nullptr;
  decltype(&PQgetCopyData) get_copy = nullptr;
  decltype(&PQputCopyData) put_copy = nullptr;
  decltype(&PQflush) flush = nullptr;
  decltype(&PQfreemem) free = nullptr;
  decltype(&PQsocket) socket = nullptr;
  decltype(&PQconsumeInput) consume = nullptr;
  decltype(&PQsendQueryParams) send = nullptr;
  decltype(&PQsendPrepare) send_prepare = nullptr;
  decltype(&PQsendQueryPrepared) send_prepared = nullptr;
  decltype(&PQsetSingleRowMode) single_row_mode = nullptr;
  decltype(&PQisBusy) is_busy = nullptr;
  decltype(&PQserverVersion) server_version = nullptr;
  // Null before libpq 14.
  decltype(&PQenterPipelineMode) enter_pipeline = nullptr;
  decltype(&PQpipelineSync) sync_pipeline = nullptr;
  decltype(&PQexitPipelineMode) exit_pipeline = nullptr;
};

// It stays open as long as the process lives. Null when there is none.
[[nodiscard]] const Libpq* libpq();

// A connection, for Libpq::finish. kClosed when nobody answers, or the server is starting; kPermissionDenied for a user
// who may not.
[[nodiscard]] Result<PGconn*> connect_libpq(const ConnectionSettings& settings);
// The library's sentences have line ends in them.
[[nodiscard]] std::string one_line(std::string_view text);
// By SQLSTATE: connections, resources, an operator's hand, serialization and deadlocks come and go.
[[nodiscard]] bool passes(std::string_view state);

}  // namespace dohle::connect
