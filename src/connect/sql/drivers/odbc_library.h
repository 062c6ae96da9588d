// unixODBC's driver manager, which is opened when a connector first needs it.
#pragma once

#include <sql.h>
#include <sqlext.h>
#include <sqlucode.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sql/drivers/odbc_types.h"

namespace dohle::connect {

struct OdbcLibrary {
  decltype(&SQLAllocHandle) allocate = nullptr;
  decltype(&SQLFreeHandle) free = nullptr;
  decltype(&SQLSetEnvAttr) set_environment = nullptr;
  decltype(&SQLDriversW) drivers = nullptr;
  decltype(&SQLSetConnectAttrW) set_connection = nullptr;
  decltype(&SQLDriverConnectW) connect = nullptr;
  decltype(&SQLDisconnect) disconnect = nullptr;
  decltype(&SQLEndTran) end_transaction = nullptr;
  decltype(&SQLSetStmtAttrW) set_statement = nullptr;
  decltype(&SQLBindParameter) bind = nullptr;
  decltype(&SQLExecDirectW) execute = nullptr;
  decltype(&SQLRowCount) row_count = nullptr;
  decltype(&SQLMoreResults) more_results = nullptr;
  decltype(&SQLNumResultCols) column_count = nullptr;
  decltype(&SQLDescribeColW) describe = nullptr;
  decltype(&SQLColAttributeW) column_attribute = nullptr;
  decltype(&SQLFetch) fetch = nullptr;
  decltype(&SQLGetData) get_data = nullptr;
  decltype(&SQLCancel) cancel = nullptr;
  decltype(&SQLGetDiagRecW) diagnostic = nullptr;
};

// It stays open as long as the process lives. Null if it is not installed.
[[nodiscard]] const OdbcLibrary* odbc_library();

// A new handle, which keeps its parent alive. Null on failure.
[[nodiscard]] std::shared_ptr<void> odbc_handle(SQLSMALLINT type, std::shared_ptr<void> parent);
// Of the last call with this handle.
[[nodiscard]] std::vector<OdbcDiagnostic> odbc_diagnostics(SQLSMALLINT type, SQLHANDLE handle);

// ODBC passes a number as an attribute in place of a pointer.
[[nodiscard]] inline SQLPOINTER odbc_number(std::uint64_t number) {
  return reinterpret_cast<SQLPOINTER>(number);  // NOLINT(performance-no-int-to-ptr)
}
[[nodiscard]] inline SQLWCHAR* odbc_text(std::u16string& text) {
  static_assert(sizeof(SQLWCHAR) == sizeof(char16_t));
  return reinterpret_cast<SQLWCHAR*>(text.data());
}
// Of a buffer that a driver has filled, up to the first zero.
[[nodiscard]] std::string odbc_result_text(const std::u16string& buffer);

}  // namespace dohle::connect
