// A connection through unixODBC and a vendor's driver.
#include <algorithm>
#include <span>
#include <utility>

#include <base/text_encoding.h>
#include <runtime/duration.h>

#include "sql/drivers/drivers.h"
#include "sql/drivers/odbc_statement.h"

namespace dohle::connect {
namespace {

class OdbcDatabase final : public Database {
 public:
  OdbcDatabase(std::shared_ptr<void> connection, OdbcVendor vendor, CallLimits limits)
      : connection_(std::move(connection)), vendor_(vendor), limits_(limits) {}
  ~OdbcDatabase() override {
    query_.reset();
    // Some drivers commit when they disconnect, and others stay connected.
    if (is_in_transaction_) odbc_library()->end_transaction(SQL_HANDLE_DBC, connection_.get(), SQL_ROLLBACK);
    odbc_library()->disconnect(connection_.get());
  }
  OdbcDatabase(const OdbcDatabase&) = delete;
  OdbcDatabase& operator=(const OdbcDatabase&) = delete;

  Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters) override {
    DOHLE_TRY(open(sql, parameters));
    DOHLE_ASSIGN(SqlPart all, fetch_part(SIZE_MAX, SIZE_MAX));
    return std::move(all.rows);
  }

  Result<> begin() override {
    DOHLE_TRY(set_autocommit(SQL_AUTOCOMMIT_OFF));
    is_in_transaction_ = true;
    return {};
  }
  Result<> commit() override { return end_transaction(SQL_COMMIT); }
  Result<> roll_back() override { return end_transaction(SQL_ROLLBACK); }

  Result<> run_batch(const SqlBatch& batch) override {
    for (std::span<const SqlParameters> left(batch.runs); !left.empty();) {
      // A driver does not say which rows of an array were unmatched.
      const auto runs = batch.if_unmatched.empty() ? left : left.first(1);
      DOHLE_ASSIGN(OdbcParameters parameters, OdbcParameters::of(vendor_, runs, batch.bindings));
      left = left.subspan(parameters.rows);
      DOHLE_ASSIGN(const bool is_unmatched, write(batch.sql, std::move(parameters)));
      if (!is_unmatched || batch.if_unmatched.empty()) continue;
      DOHLE_ASSIGN(parameters, OdbcParameters::of(vendor_, runs, batch.bindings));
      DOHLE_TRY(write(batch.if_unmatched, std::move(parameters)));
    }
    return {};
  }

  Result<> open(const std::string& query, const SqlParameters& parameters) override {
    query_.reset();
    DOHLE_ASSIGN(OdbcParameters arrays, OdbcParameters::of(vendor_, {&parameters, 1}, {}));
    DOHLE_ASSIGN(query_, OdbcStatement::execute(connection_, vendor_, limits_, query, std::move(arrays)));
    return {};
  }

  Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override {
    auto part = query_->fetch(max_rows, max_bytes);
    if (!part || part->is_last) query_.reset();
    return part;
  }

  [[nodiscard]] const Dialect& dialect() const override {
    if (vendor_ == OdbcVendor::kPostgres) return odbc_postgres_dialect();
    return vendor_ == OdbcVendor::kOracle ? oracle_dialect() : sql_server_dialect();
  }

 private:
  // Returns whether no row was matched. The rows that a trigger may return are discarded.
  Result<bool> write(const std::string& sql, OdbcParameters parameters) {
    DOHLE_ASSIGN(const auto statement,
                 OdbcStatement::execute(connection_, vendor_, limits_, sql, std::move(parameters)));
    for (bool is_last = false; !is_last;) {
      DOHLE_ASSIGN(const SqlPart part, statement->fetch(1, 1));
      is_last = part.is_last;
    }
    return statement->is_unmatched();
  }

  [[nodiscard]] Result<> check(SQLRETURN status) const {
    if (SQL_SUCCEEDED(status)) return {};
    return fail(odbc_error(vendor_, odbc_diagnostics(SQL_HANDLE_DBC, connection_.get())));
  }
  Result<> set_autocommit(std::uint64_t mode) {
    return check(
        odbc_library()->set_connection(connection_.get(), SQL_ATTR_AUTOCOMMIT, odbc_number(mode), SQL_IS_UINTEGER));
  }
  Result<> end_transaction(SQLSMALLINT outcome) {
    DOHLE_TRY(check(odbc_library()->end_transaction(SQL_HANDLE_DBC, connection_.get(), outcome)));
    is_in_transaction_ = false;
    return set_autocommit(SQL_AUTOCOMMIT_ON);
  }

  std::shared_ptr<void> connection_;
  OdbcVendor vendor_;
  CallLimits limits_;
  std::unique_ptr<OdbcStatement> query_;
  bool is_in_transaction_ = false;
};

std::vector<std::string> installed_drivers(SQLHANDLE environment) {
  constexpr SQLSMALLINT kMaxText = 1024;
  std::vector<std::string> out;
  for (SQLUSMALLINT direction = SQL_FETCH_FIRST;; direction = SQL_FETCH_NEXT) {
    std::u16string name(kMaxText, u'\0');
    std::u16string attributes(kMaxText, u'\0');
    SQLSMALLINT length = 0;
    if (!SQL_SUCCEEDED(odbc_library()->drivers(environment, direction, odbc_text(name), kMaxText, &length,
                                               odbc_text(attributes), kMaxText, &length)))
      return out;
    out.push_back(odbc_result_text(name));
  }
}

// What a driver does with text and numbers depends on its version and on the worker's environment.
Result<> check_round_trip(Database& database, OdbcVendor vendor) {
  const std::string text = "\u00e4\u540d\U0001F426";
  const std::string number = "12345678901234567890123456789.25";
  const bool is_oracle = vendor == OdbcVendor::kOracle;
  std::string sql = "SELECT CAST(? AS varchar), CAST(? AS numeric(31,2))";
  if (vendor == OdbcVendor::kSqlServer) sql = "SELECT CAST(? AS nvarchar(9)), CAST(? AS numeric(31,2))";
  // The third column is NULL where the database's own character set lacks these characters.
  if (is_oracle)
    sql =
        "SELECT t, n, CASE WHEN ASCIISTR(TO_CHAR(t)) = ASCIISTR(t) THEN TO_CHAR(t) END FROM (SELECT TO_NCHAR(?) t, "
        "CAST(? AS NUMBER) n FROM DUAL)";
  DOHLE_ASSIGN(const SqlRows rows, database.run(sql, {text, number}));
  if (rows.size() != 1 || rows.columns().size() != (is_oracle ? 3U : 2U))
    return fail(Errc::kUnsupported, "the ODBC driver did not return the test row");
  const std::string advice = is_oracle ? "start the worker with NLS_LANG=.AL32UTF8" : "use its Unicode variant";
  const Error changes_text{Errc::kUnsupported, "the ODBC driver changes Unicode text; " + advice};
  if (rows.at(0, 0) != text || (is_oracle && rows.at(0, 2).value_or(text) != text)) return fail(changes_text);
  if (rows.at(0, 1) != number) return fail(Errc::kUnsupported, "the ODBC driver rounds decimal numbers");
  if (!is_oracle) return {};
  // Oracle's driver may fetch in the character set of NLS_LANG only for a statement without Unicode parameters.
  DOHLE_ASSIGN(const SqlRows fetched, database.run(R"(SELECT UNISTR('\00e4\540d\d83d\dc26') FROM DUAL)"));
  if (fetched.size() != 1 || fetched.at(0, 0) != text) return fail(changes_text);
  return {};
}

}  // namespace

Result<std::unique_ptr<Database>> connect_odbc(const OdbcOptions& options, CallLimits limits) {
  const OdbcLibrary* const lib = odbc_library();
  if (lib == nullptr)
    return fail(Errc::kUnsupported, "unixODBC's library libodbc.so.2 is not on this machine (Debian: libodbc2)");
  const std::shared_ptr<void> environment = odbc_handle(SQL_HANDLE_ENV, nullptr);
  if (environment) lib->set_environment(environment.get(), SQL_ATTR_ODBC_VERSION, odbc_number(SQL_OV_ODBC3), 0);
  const std::shared_ptr<void> connection = environment ? odbc_handle(SQL_HANDLE_DBC, environment) : nullptr;
  if (!connection) return fail(Errc::kIo, "unixODBC could not allocate a connection");
  DOHLE_ASSIGN(const std::string attributes, options.connection_string(installed_drivers(environment.get())));
  auto text = to_utf16(attributes);
  if (!text || text->size() > INT16_MAX)
    return fail(Errc::kInvalidConfig, "the connection's settings are too long, or not valid UTF-8");
  limits = limits.with_timeout(options.call_timeout_ms);
  const std::int64_t call_s = (runtime::from_ms(limits.timeout_ms).ms() + 999) / 1000;
  const std::int64_t login_s = limits.is_fixed ? std::min(call_s, options.login_timeout_s) : options.login_timeout_s;
  lib->set_connection(connection.get(), SQL_ATTR_LOGIN_TIMEOUT, odbc_number(static_cast<std::uint64_t>(login_s)),
                      SQL_IS_UINTEGER);
  if (!SQL_SUCCEEDED(lib->connect(connection.get(), nullptr, odbc_text(*text), static_cast<SQLSMALLINT>(text->size()),
                                  nullptr, 0, nullptr, SQL_DRIVER_NOPROMPT))) {
    Error error = odbc_error(options.vendor, odbc_diagnostics(SQL_HANDLE_DBC, connection.get()));
    error.message += options.tls_hint;
    return fail(std::move(error));
  }
  // For commits and rollbacks. Not every driver has it.
  lib->set_connection(connection.get(), SQL_ATTR_CONNECTION_TIMEOUT, odbc_number(static_cast<std::uint64_t>(call_s)),
                      SQL_IS_UINTEGER);
  std::unique_ptr<Database> out = std::make_unique<OdbcDatabase>(connection, options.vendor, limits);
  for (const std::string& sql : options.session_statements) DOHLE_TRY(out->run(sql));
  DOHLE_TRY(check_round_trip(*out, options.vendor));
  return out;
}

}  // namespace dohle::connect
