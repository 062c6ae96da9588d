// jdbc:postgresql://host:5432/base?user=x: where a database is, and how it is reached.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/config.h>

namespace dohle::connect {

using ConnectionSettings = std::vector<std::pair<std::string, std::string>>;
// A value of target_session_attrs that libpq lacks and connect_libpq() implements.
inline constexpr std::string_view kPreferPrimary = "prefer-primary";

struct JdbcUrl {
  struct Host {
    std::string name;  // without brackets; empty: this machine
    std::string port;  // empty: the usual one
  };
  std::string kind;  // postgresql, mariadb (for jdbc:mysql: too), sqlite, sqlserver, oracle, odbc
  std::vector<Host> hosts = {};
  std::string base = {};  // of SQLite: its file; of Oracle: what follows the @; of ODBC: the data source
  ConnectionSettings properties = {};
  bool is_connector_j = false;  // jdbc:mysql:, whose defaults differ from those of jdbc:mariadb:
  bool is_jtds = false;  // jdbc:jtds:sqlserver:, whose parameters differ from those of jdbc:sqlserver:

  // All parts of a SQL Server URL become properties, under their main names; so do the user and password of Oracle's.
  // Errors do not quote passwords.
  [[nodiscard]] static Result<JdbcUrl> parse(std::string_view url);
  // connection.url, with connection.user, connection.password and every other connection.NAME as properties.
  [[nodiscard]] static Result<JdbcUrl> of(const Config& config);
  [[nodiscard]] bool uses_odbc() const { return kind == "sqlserver" || kind == "oracle" || kind == "odbc"; }
  // The last one of that name; empty when there is none.
  [[nodiscard]] std::string_view property(std::string_view name) const;
};

// "a:1,[::1]:2". kInvalidConfig unless each is a host name or address, with an optional port.
[[nodiscard]] Result<std::vector<JdbcUrl::Host>> parse_host_list(std::string_view text);

[[nodiscard]] const ConfigKeys& connection_keys();
// Whether a setting is connection.NAME, which is passed on as the URL parameter NAME.
[[nodiscard]] bool is_driver_property(std::string_view key);
// SQLite's files are the worker's own: plugin.path has to name sqlite-jdbc for them.
[[nodiscard]] ConfigErrors permit_files(const PropertyMap& worker, const Config& config);

}  // namespace dohle::connect
