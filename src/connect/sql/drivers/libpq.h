// PostgreSQL's own library, which is opened when a connector first needs it.
#pragma once

#include <libpq-fe.h>

#include <string>
#include <string_view>

#include <base/library_functions.h>
#include <base/result.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect {

// The functions that are used here.
struct Libpq : LibraryFunctions {
  Libpq() : LibraryFunctions("libpq.so.5") {}

  decltype(&PQconnectdbParams) connect = symbol("PQconnectdbParams");
  decltype(&PQstatus) status = symbol("PQstatus");
  decltype(&PQerrorMessage) error = symbol("PQerrorMessage");
  decltype(&PQfinish) finish = symbol("PQfinish");
  decltype(&PQexec) run_plain = symbol("PQexec");  // the only one that a connection for replication takes
  decltype(&PQgetResult) result = symbol("PQgetResult");
  decltype(&PQresultStatus) result_status = symbol("PQresultStatus");
  decltype(&PQresultErrorField) error_field = symbol("PQresultErrorField");
  decltype(&PQclear) clear = symbol("PQclear");
  decltype(&PQntuples) rows = symbol("PQntuples");
  decltype(&PQnfields) columns = symbol("PQnfields");
  decltype(&PQfname) name = symbol("PQfname");
  decltype(&PQftype) type = symbol("PQftype");
  decltype(&PQfmod) modifier = symbol("PQfmod");
  decltype(&PQgetvalue) value = symbol("PQgetvalue");
  decltype(&PQgetlength) length = symbol("PQgetlength");
  decltype(&PQgetisnull) is_null = symbol("PQgetisnull");
  decltype(&PQgetCopyData) get_copy = symbol("PQgetCopyData");
  decltype(&PQputCopyData) put_copy = symbol("PQputCopyData");
  decltype(&PQflush) flush = symbol("PQflush");
  decltype(&PQfreemem) free = symbol("PQfreemem");
  decltype(&PQsocket) socket = symbol("PQsocket");
  decltype(&PQconsumeInput) consume = symbol("PQconsumeInput");
  decltype(&PQsendQueryParams) send = symbol("PQsendQueryParams");
  decltype(&PQsendPrepare) send_prepare = symbol("PQsendPrepare");
  decltype(&PQsendQueryPrepared) send_prepared = symbol("PQsendQueryPrepared");
  decltype(&PQsetSingleRowMode) single_row_mode = symbol("PQsetSingleRowMode");
  decltype(&PQisBusy) is_busy = symbol("PQisBusy");
  decltype(&PQserverVersion) server_version = symbol("PQserverVersion");
  decltype(&PQsendQuery) send_script = symbol("PQsendQuery");
  decltype(&PQbackendPID) backend_pid = symbol("PQbackendPID");
  decltype(&PQtransactionStatus) transaction_status = symbol("PQtransactionStatus");
};

// Incomplete before libpq 14.
struct LibpqPipeline : LibraryFunctions {
  LibpqPipeline() : LibraryFunctions("libpq.so.5") {}

  decltype(&PQenterPipelineMode) enter = symbol("PQenterPipelineMode");
  decltype(&PQpipelineSync) sync = symbol("PQpipelineSync");
  decltype(&PQexitPipelineMode) exit = symbol("PQexitPipelineMode");
};

// It stays open as long as the process lives. Null when there is none.
[[nodiscard]] const Libpq* libpq();

// A connection, for Libpq::finish. kClosed when nobody answers, or the server is starting; kPermissionDenied for a user
// who may not. Settings without sslmode get default_sslmode(), and then by default the system's certificates.
[[nodiscard]] Result<PGconn*> connect_libpq(const ConnectionSettings& settings);
// The library's sentences have line ends in them.
[[nodiscard]] std::string one_line(std::string_view text);
// By SQLSTATE: connections, resources, an operator's hand, serialization and deadlocks come and go.
[[nodiscard]] bool passes(std::string_view state);

}  // namespace dohle::connect
