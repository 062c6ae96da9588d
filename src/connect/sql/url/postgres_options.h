// PostgresOptions: the parameters of PostgreSQL's JDBC driver, translated for libpq. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect {

// For libpq's list of hosts: "prefer" if each is a loopback address or a Unix socket, and otherwise "verify-full".
[[nodiscard]] std::string_view default_sslmode(std::string_view hosts);

struct PostgresOptions {
  ConnectionSettings settings;  // for connect_libpq()
  std::optional<std::int64_t> socket_timeout_ms;
  std::vector<std::string> session_statements;  // to run after connecting
  std::vector<std::string> ignored;             // names of parameters that have no effect

  // kInvalidConfig for an invalid value, and for an unsupported parameter that affects data or security.
  [[nodiscard]] static Result<PostgresOptions> of(const JdbcUrl& url);
};

}  // namespace dohle::connect
