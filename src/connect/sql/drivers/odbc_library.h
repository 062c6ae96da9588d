// unixODBC's driver manager, which is opened when a connector first needs it.
#pragma once

#include <sql.h>
#include <sqlext.h>
#include <sqlucode.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <base/library_functions.h>

#include "sql/drivers/odbc_types.h"

namespace dohle::connect {

struct OdbcLibrary : LibraryFunctions {
  OdbcLibrary() : LibraryFunctions("libodbc.so.2") {}

  decltype(&SQLAllocHandle) allocate = symbol("SQLAllocHandle");
  decltype(&SQLFreeHandle) free = symbol("SQLFreeHandle");
  decltype(&SQLSetEnvAttr) set_environment = symbol("SQLSetEnvAttr");
  decltype(&SQLDriversW) drivers = symbol("SQLDriversW");
  decltype(&SQLSetConnectAttrW) set_connection = symbol("SQLSetConnectAttrW");
  decltype(&SQLDriverConnectW) connect = symbol("SQLDriverConnectW");
  decltype(&SQLDisconnect) disconnect = symbol("SQLDisconnect");
  decltype(&SQLEndTran) end_transaction = symbol("SQLEndTran");
  decltype(&SQLSetStmtAttrW) set_statement = symbol("SQLSetStmtAttrW");
  decltype(&SQLBindParameter) bind = symbol("SQLBindParameter");
  decltype(&SQLExecDirectW) execute = symbol("SQLExecDirectW");
  decltype(&SQLRowCount) row_count = symbol("SQLRowCount");
  decltype(&SQLMoreResults) more_results = symbol("SQLMoreResults");
  decltype(&SQLNumResultCols) column_count = symbol("SQLNumResultCols");
  decltype(&SQLDescribeColW) describe = symbol("SQLDescribeColW");
  decltype(&SQLColAttributeW) column_attribute = symbol("SQLColAttributeW");
  decltype(&SQLFetch) fetch = symbol("SQLFetch");
  decltype(&SQLGetData) get_data = symbol("SQLGetData");
  decltype(&SQLCancel) cancel = symbol("SQLCancel");
  decltype(&SQLGetDiagRecW) diagnostic = symbol("SQLGetDiagRecW");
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
