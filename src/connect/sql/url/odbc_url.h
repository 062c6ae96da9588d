// The syntax of the JDBC URLs whose databases are reached through ODBC. No I/O.
#pragma once

#include <optional>
#include <string_view>

#include <base/result.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect {

// Nothing for another kind of URL. All that a URL of SQL Server says becomes properties, under their main names; so do
// the user and password of Oracle's. Errors do not quote passwords.
[[nodiscard]] std::optional<Result<JdbcUrl>> parse_odbc_url(std::string_view url);

}  // namespace dohle::connect
