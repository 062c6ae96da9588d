#include "sql/drivers/mariadb_library.h"

#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include <fmt/format.h>

#include <runtime/duration.h>

namespace dohle::connect {
namespace {

using TlsMode = MariaDbTls::Mode;

// A user, a password, a database or a host that the server rejects.
bool is_login_rejected(unsigned number) {
  constexpr std::array<unsigned, 8> kRejections{1044, 1045, 1049, 1130, 1251, 1698, 2059, 3159};
  return std::ranges::find(kRejections, number) != kRejections.end();
}

void set_text_option(MYSQL* connection, mysql_option option, const std::string& value) {
  if (!value.empty()) mariadb_library()->option(connection, option, value.c_str());
}

void set_tls_options(MYSQL* connection, const MariaDbTls& tls, TlsMode mode) {
  const MariaDbLibrary& lib = *mariadb_library();
  // From 3.4 (MariaDB 11.4) on, the library checks the issuer only together with the host name.
  const unsigned long version = lib.version();
  const bool couples_checks = (version >= 30'400 && version < 100'000) || version >= 110'400;
  const my_bool verifies = mode >= (couples_checks ? TlsMode::kVerifyCa : TlsMode::kVerifyIdentity) ? 1 : 0;
  const my_bool encrypts = mode != TlsMode::kDisabled ? 1 : 0;
  lib.option(connection, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
  lib.option(connection, MYSQL_OPT_SSL_ENFORCE, &encrypts);
  if (mode == TlsMode::kDisabled) return;
  // SSL_ENFORCE alone falls back to plain text. With a fingerprint set, the library fails before it sends the
  // credentials instead; an empty one matches any certificate.
  if (mode >= TlsMode::kRequired) lib.option(connection, MARIADB_OPT_TLS_PEER_FP, "");
  if (mode >= TlsMode::kVerifyCa) {
    set_text_option(connection, MYSQL_OPT_SSL_CA, tls.ca_file);
    if (tls.ca_file.empty()) set_text_option(connection, MYSQL_OPT_SSL_CAPATH, X509_get_default_cert_dir());
  }
  set_text_option(connection, MYSQL_OPT_SSL_CERT, tls.certificate_file);
  set_text_option(connection, MYSQL_OPT_SSL_KEY, tls.key_file);
  // Always set, or OpenSSL would prompt on the terminal for the password of an encrypted key.
  lib.option(connection, MARIADB_OPT_TLS_PASSPHRASE, tls.key_password.c_str());
  set_text_option(connection, MARIADB_OPT_TLS_VERSION, tls.versions);
}

std::shared_ptr<MYSQL> unconnected_handle(const MariaDbOptions& options, TlsMode mode, std::int64_t timeout_ms) {
  const MariaDbLibrary& lib = *mariadb_library();
  std::shared_ptr<MYSQL> out(lib.init(nullptr), lib.close);
  const auto set_seconds = [&](mysql_option option, std::int64_t ms) {
    const auto seconds =
        static_cast<unsigned>(std::min<std::int64_t>(runtime::from_ms(ms).ms() + 999, INT32_MAX) / 1000);
    lib.option(out.get(), option, &seconds);
  };
  set_seconds(MYSQL_OPT_CONNECT_TIMEOUT, options.connect_timeout_ms);
  set_seconds(MYSQL_OPT_READ_TIMEOUT, timeout_ms);
  set_seconds(MYSQL_OPT_WRITE_TIMEOUT, timeout_ms);
  const unsigned tcp = MYSQL_PROTOCOL_TCP;  // as in Java, "localhost" does not mean the Unix socket
  lib.option(out.get(), MYSQL_OPT_PROTOCOL, &tcp);
  lib.option(out.get(), MYSQL_SET_CHARSET_NAME, "utf8mb4");
  const unsigned no = 0;  // otherwise a server could request the worker's files
  lib.option(out.get(), MYSQL_OPT_LOCAL_INFILE, &no);
  set_text_option(out.get(), MYSQL_SERVER_PUBLIC_KEY, options.server_public_key_file);
  set_text_option(out.get(), MARIADB_OPT_RESTRICTED_AUTH, options.authentication_plugins);
  const unsigned long max_packet = (1UL << 30U) + (1UL << 20U);
  if (options.reads_binlog) lib.option(out.get(), MYSQL_OPT_MAX_ALLOWED_PACKET, &max_packet);
  set_tls_options(out.get(), options.tls, mode);
  return out;
}

Result<std::shared_ptr<MYSQL>> log_in(const MariaDbOptions& options, const JdbcUrl::Host& host, TlsMode mode,
                                      std::int64_t timeout_ms) {
  const MariaDbLibrary& lib = *mariadb_library();
  unsigned port = 3306;
  std::from_chars(host.port.data(), host.port.data() + host.port.size(), port);
  const std::string name = host.name.empty() ? "localhost" : host.name;
  const bool selects_database = !options.database.empty() && !options.creates_database;
  const Errc tls_error = options.fails_on_tls_errors ? Errc::kInvalidConfig : Errc::kClosed;
  std::shared_ptr<MYSQL> out = unconnected_handle(options, mode, timeout_ms);
  if (lib.connect(out.get(), name.c_str(), options.user.c_str(), options.password.c_str(),
                  selects_database ? options.database.c_str() : nullptr, port, nullptr,
                  options.reads_binlog ? CLIENT_MULTI_RESULTS : 0) == nullptr) {
    constexpr unsigned kTlsError = 2026;
    const unsigned number = lib.number(out.get());
    if (number == kTlsError && mode == TlsMode::kPreferred)
      return log_in(options, host, TlsMode::kDisabled, timeout_ms);
    // The library also reports a connection that breaks under TLS as a TLS error.
    const std::string_view why = lib.error(out.get());
    const bool is_about_tls = number == kTlsError && (why.contains("certificate") || why.contains("not support"));
    Errc code = is_about_tls ? tls_error : Errc::kClosed;
    const bool may_be_default =
        options.tls.mode == TlsMode::kUnset || (mode == TlsMode::kVerifyIdentity && !options.reads_binlog);
    if (number == kTlsError && may_be_default) {
      const std::string_view settings =
          options.reads_binlog
              ? "database.ssl.truststore names its authority, database.ssl.mode=trust (MySqlConnector: required) "
                "skips the check, and preferred"
              : "In connection.url, serverSslCert names its authority, sslMode=VERIFY_CA accepts any host name, "
                "sslMode=REQUIRED skips the check, and PREFERRED";
      return fail(code, fmt::format("MariaDB at {}:{}: {}. By default, a remote server needs TLS and a trusted "
                                    "certificate. {} also allows plain text",
                                    name, port, why, settings));
    }
    if (options.fails_on_tls_errors && why.contains("SSL is required")) code = Errc::kWrongProtocol;
    return fail(is_login_rejected(number) ? Errc::kPermissionDenied : code,
                fmt::format("MariaDB at {}:{}: {}", name, port, why));
  }
  if (mode >= TlsMode::kRequired && lib.cipher(out.get()) == nullptr) {
    return fail(tls_error, fmt::format("MariaDB at {}:{}: TLS is required, but the server lacks it", name, port));
  }
  return out;
}

}  // namespace

const MariaDbLibrary* mariadb_library() {
  static const MariaDbLibrary kLibrary = [] {
    MariaDbLibrary out;
    // The first call initializes the library, which is not thread-safe.
    if (out.is_complete()) out.close(out.init(nullptr));
    return out;
  }();
  return kLibrary.is_complete() ? &kLibrary : nullptr;
}

Result<std::shared_ptr<MYSQL>> connect_mariadb(const MariaDbOptions& options, std::int64_t timeout_ms) {
  if (mariadb_library() == nullptr) {
    return fail(Errc::kUnsupported, "MariaDB's library libmariadb.so.3 is not on this machine (Debian: libmariadb3)");
  }
  Result<std::shared_ptr<MYSQL>> out = fail(Errc::kInvalidConfig, "connection.url has no host");
  for (const JdbcUrl::Host& host : options.hosts) {
    out = log_in(options, host, options.tls.mode_for(host.name), timeout_ms);
    if (out) break;
  }
  return out;
}

}  // namespace dohle::connect
