// MariaDbOptions: the parameters of MySQL's Connector/J and of MariaDB's JDBC driver. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect {

struct MariaDbTls {
  // Connector/J's sslMode. From kRequired on, nothing is sent to a server without TLS.
  enum class Mode : std::uint8_t { kDisabled, kUnset, kPreferred, kRequired, kVerifyCa, kVerifyIdentity };
  Mode mode = Mode::kDisabled;
  std::string ca_file = {};           // PEM; empty: the system's certificates
  std::string certificate_file = {};  // the client's, PEM
  std::string key_file = {};
  std::string key_password = {};
  std::string versions = {};  // "TLSv1.2,TLSv1.3"; empty: the library's default
  Mode remote_default = Mode::kVerifyIdentity;

  // `mode`, in which kUnset stands for kPreferred on the loopback interface, and for `remote_default` elsewhere.
  [[nodiscard]] Mode mode_for(std::string_view host) const;
};

// How columns are read.
struct MariaDbTypeOptions {
  enum class ZeroDate : std::uint8_t { kNull, kError, kRound };
  ZeroDate zero_date = ZeroDate::kNull;
  bool year_is_date = true;
  bool tiny_is_boolean = false;  // TINYINT(1)
};

struct MariaDbOptions {
  std::vector<JdbcUrl::Host> hosts = {};
  std::string database = {};
  std::string user = {};
  std::string password = {};
  MariaDbTls tls = {};
  std::string server_public_key_file = {};
  std::string authentication_plugins = {};  // those allowed, comma-separated; empty: all
  std::int64_t connect_timeout_ms = 10'000;
  std::optional<std::int64_t> socket_timeout_ms = {};
  bool creates_database = false;
  bool fails_on_tls_errors = false;                  // instead of waiting for the server to change
  bool reads_binlog = false;                         // accepts packets of 1 GiB and several results
  std::vector<std::string> session_statements = {};  // to run after connecting
  MariaDbTypeOptions types = {};
  bool sends_fractional_seconds = true;
  std::optional<bool> lists_current_database_only = {};  // nullDatabaseMeansCurrent
  std::vector<std::string> ignored = {};                 // names of parameters that have no effect

  // kInvalidConfig for an invalid value, and for an unsupported parameter that affects data or security.
  [[nodiscard]] static Result<MariaDbOptions> of(const JdbcUrl& url);
};

}  // namespace dohle::connect
