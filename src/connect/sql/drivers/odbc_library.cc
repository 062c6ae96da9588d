#include "sql/drivers/odbc_library.h"

#include <utility>

#include <base/text_encoding.h>

namespace dohle::connect {

const OdbcLibrary* odbc_library() {
  static const OdbcLibrary kLibrary;
  return kLibrary.is_complete() ? &kLibrary : nullptr;
}

std::shared_ptr<void> odbc_handle(SQLSMALLINT type, std::shared_ptr<void> parent) {
  SQLHANDLE handle = nullptr;
  if (!SQL_SUCCEEDED(odbc_library()->allocate(type, parent.get(), &handle))) return nullptr;
  return {handle, [type, parent = std::move(parent)](SQLHANDLE own) { odbc_library()->free(type, own); }};
}

std::string odbc_result_text(const std::u16string& buffer) {
  return utf8_of(std::u16string_view(buffer).substr(0, buffer.find(u'\0')));
}

std::vector<OdbcDiagnostic> odbc_diagnostics(SQLSMALLINT type, SQLHANDLE handle) {
  constexpr SQLSMALLINT kMaxMessage = 1024;
  std::vector<OdbcDiagnostic> out;
  for (SQLSMALLINT record = 1; record < INT16_MAX; ++record) {
    std::u16string state(SQL_SQLSTATE_SIZE + 1, u'\0');
    std::u16string message(kMaxMessage, u'\0');
    SQLINTEGER number = 0;
    SQLSMALLINT length = 0;
    if (!SQL_SUCCEEDED(odbc_library()->diagnostic(type, handle, record, odbc_text(state), &number, odbc_text(message),
                                                  kMaxMessage, &length)))
      break;
    out.push_back({odbc_result_text(state), number, odbc_result_text(message)});
  }
  return out;
}

}  // namespace dohle::connect
