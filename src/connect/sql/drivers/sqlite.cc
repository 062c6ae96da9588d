// A database in a local file, through SQLite's library.
#include <sqlite3.h>

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/library_functions.h>
#include <fmt/format.h>

#include "sql/drivers/drivers.h"
#include "sql/url/url_parameters.h"

namespace dohle::connect {
namespace {

// The functions of the library that are used here.
struct Library : LibraryFunctions {
  Library() : LibraryFunctions("libsqlite3.so.0") {}

  decltype(&sqlite3_open_v2) open = symbol("sqlite3_open_v2");
  decltype(&sqlite3_close_v2) close = symbol("sqlite3_close_v2");
  decltype(&sqlite3_db_config) config = symbol("sqlite3_db_config");
  decltype(&sqlite3_busy_timeout) busy_timeout = symbol("sqlite3_busy_timeout");
  decltype(&sqlite3_progress_handler) progress_handler = symbol("sqlite3_progress_handler");
  decltype(&sqlite3_create_function_v2) create_function = symbol("sqlite3_create_function_v2");
  decltype(&sqlite3_errcode) code = symbol("sqlite3_errcode");
  decltype(&sqlite3_errmsg) error = symbol("sqlite3_errmsg");
  decltype(&sqlite3_prepare_v2) prepare = symbol("sqlite3_prepare_v2");
  decltype(&sqlite3_finalize) finalize = symbol("sqlite3_finalize");
  decltype(&sqlite3_reset) reset = symbol("sqlite3_reset");
  decltype(&sqlite3_bind_parameter_count) parameters = symbol("sqlite3_bind_parameter_count");
  decltype(&sqlite3_bind_null) bind_null = symbol("sqlite3_bind_null");
  decltype(&sqlite3_bind_int64) bind_integer = symbol("sqlite3_bind_int64");
  decltype(&sqlite3_bind_double) bind_number = symbol("sqlite3_bind_double");
  decltype(&sqlite3_bind_text64) bind_text = symbol("sqlite3_bind_text64");
  decltype(&sqlite3_bind_blob64) bind_bytes = symbol("sqlite3_bind_blob64");
  decltype(&sqlite3_step) step = symbol("sqlite3_step");
  decltype(&sqlite3_column_count) columns = symbol("sqlite3_column_count");
  decltype(&sqlite3_column_name) name = symbol("sqlite3_column_name");
  decltype(&sqlite3_column_decltype) declared_type = symbol("sqlite3_column_decltype");
  decltype(&sqlite3_column_type) type = symbol("sqlite3_column_type");
  decltype(&sqlite3_column_double) number = symbol("sqlite3_column_double");
  decltype(&sqlite3_column_blob) bytes = symbol("sqlite3_column_blob");
  decltype(&sqlite3_column_bytes) size = symbol("sqlite3_column_bytes");
  decltype(&sqlite3_column_text) text = symbol("sqlite3_column_text");
  decltype(&sqlite3_value_type) value_type = symbol("sqlite3_value_type");
  decltype(&sqlite3_value_text) value_text = symbol("sqlite3_value_text");
  decltype(&sqlite3_value_bytes) value_size = symbol("sqlite3_value_bytes");
  decltype(&sqlite3_result_int64) result_integer = symbol("sqlite3_result_int64");
  decltype(&sqlite3_result_null) result_null = symbol("sqlite3_result_null");
};

// It stays open as long as the process lives. Null when there is none.
const Library* library() {
  static const Library kLibrary;
  return kLibrary.is_complete() ? &kLibrary : nullptr;
}

Errc sqlite_error_code(int code) {
  constexpr std::array kTransient{SQLITE_BUSY, SQLITE_LOCKED, SQLITE_FULL, SQLITE_IOERR, SQLITE_INTERRUPT};
  constexpr std::array kAboutData{SQLITE_CONSTRAINT, SQLITE_MISMATCH, SQLITE_TOOBIG, SQLITE_RANGE};
  if (std::ranges::find(kTransient, code) != kTransient.end()) return Errc::kClosed;
  return std::ranges::find(kAboutData, code) != kAboutData.end() ? Errc::kMalformed : Errc::kInvalidRequest;
}

// The same reading of a time that rows get, for queries to compare with; null for what is none.
void connect_micros(sqlite3_context* context, int /*count*/, sqlite3_value** values) {
  const Library& lib = *library();
  if (lib.value_type(*values) == SQLITE_NULL) return lib.result_null(context);
  const auto* text = reinterpret_cast<const char*>(lib.value_text(*values));
  const auto size = static_cast<std::size_t>(lib.value_size(*values));
  const auto micros = sqlite_dialect().micros_of(text == nullptr ? "" : std::string_view(text, size));
  return micros ? lib.result_integer(context, *micros) : lib.result_null(context);
}

// What a column was declared as. SQLite takes any word there, and has rules for what it means; those for times and
// decimals are JDBC's. kUndeclared if it has none of these words.
SqlRows::Column declared_column(std::string_view declared) {
  const std::string type = ascii_upper(declared);
  constexpr std::array<std::pair<std::string_view, SqlType>, 15> kWords{{{"INT", SqlType::kInt64},
                                                                         {"CHAR", SqlType::kText},
                                                                         {"CLOB", SqlType::kText},
                                                                         {"TEXT", SqlType::kText},
                                                                         {"BLOB", SqlType::kBytes},
                                                                         {"REAL", SqlType::kFloat64},
                                                                         {"FLOA", SqlType::kFloat64},
                                                                         {"DOUB", SqlType::kFloat64},
                                                                         {"BOOL", SqlType::kBoolean},
                                                                         {"DATETIME", SqlType::kTimestamp},
                                                                         {"TIMESTAMP", SqlType::kTimestamp},
                                                                         {"DATE", SqlType::kDate},
                                                                         {"TIME", SqlType::kTime},
                                                                         {"DEC", SqlType::kDecimal},
                                                                         {"NUMERIC", SqlType::kDecimal}}};
  if (type == kSqliteDecimalText) return {.type = SqlType::kDecimal};
  const auto* known = std::ranges::find_if(kWords, [&](const auto& word) { return type.contains(word.first); });
  SqlRows::Column out{.type = known == kWords.end() ? SqlType::kUndeclared : known->second};
  if (out.type != SqlType::kDecimal) return out;
  const auto [precision, scale] = type_arguments(type);
  if (precision > 0 && precision < 1000) {
    out.modifier = numeric_modifier(*precision, std::clamp(scale.value_or(0), 0, *precision));
  }
  return out;
}

SqlType type_of_cell(int storage) {
  if (storage == SQLITE_INTEGER) return SqlType::kInt64;
  if (storage == SQLITE_FLOAT) return SqlType::kFloat64;
  return storage == SQLITE_BLOB ? SqlType::kBytes : SqlType::kText;
}

std::vector<SqlRows::Column> columns_of(sqlite3_stmt* statement) {
  const Library& lib = *library();
  std::vector<SqlRows::Column> out;
  for (int i = 0; i < lib.columns(statement); ++i) {
    const char* declared = lib.declared_type(statement, i);
    out.push_back(declared_column(declared == nullptr ? "" : declared));
    out.back().name = lib.name(statement, i);
  }
  return out;
}

void add_cell(SqlRows& rows, sqlite3_stmt* statement, int column) {
  const Library& lib = *library();
  const int type = lib.type(statement, column);
  if (type == SQLITE_NULL) return rows.add_cell(std::nullopt);
  // SQLite's own text of a fraction has 15 digits.
  if (type == SQLITE_FLOAT) return rows.add_cell(fmt::format("{}", lib.number(statement, column)));
  const void* data = type == SQLITE_BLOB ? lib.bytes(statement, column) : lib.text(statement, column);
  const auto size = static_cast<std::size_t>(lib.size(statement, column));
  rows.add_cell(std::string_view(static_cast<const char*>(data), size));
}

class Sqlite final : public Database {
 public:
  explicit Sqlite(std::shared_ptr<sqlite3> file) : file_(std::move(file)) {}

  Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters = {}) override {
    if (!statement_ || sql_ != sql) {
      statement_.reset();
      DOHLE_ASSIGN(statement_, prepare(sql));
      sql_ = sql;
    }
    DOHLE_TRY(bind(statement_, parameters));
    auto all = step(statement_, columns_of(statement_.get()), SIZE_MAX, SIZE_MAX);
    lib_.reset(statement_.get());
    if (!all) return fail(all.error());
    return std::move(all->rows);
  }

  // The rows are copied aside first: the file is locked for others as long as a query of it is open, and what reads it
  // may wait for brokers in between.
  Result<> open(const std::string& query, const SqlParameters& parameters) override {
    reading_.reset();
    statement_.reset();
    DOHLE_TRY(run("DROP TABLE IF EXISTS temp.connect_rows"));
    // The copy loses the declared types. They are read after it, in the same transaction: SQLite notices a change of
    // the schema only when a statement runs.
    DOHLE_TRY(run("BEGIN"));
    DOHLE_TRY(run("CREATE TEMP TABLE connect_rows AS " + query, parameters));
    DOHLE_ASSIGN(const Statement original, prepare(query));
    read_columns_ = columns_of(original.get());
    DOHLE_TRY(run("COMMIT"));
    DOHLE_ASSIGN(reading_, prepare("SELECT * FROM temp.connect_rows ORDER BY rowid"));
    return {};
  }

  Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override {
    auto part = step(reading_, read_columns_, max_rows, max_bytes);
    if (part && !part->is_last) return part;
    reading_.reset();
    if (part) DOHLE_TRY(run("DROP TABLE temp.connect_rows"));
    return part;
  }

  [[nodiscard]] const Dialect& dialect() const override { return sqlite_dialect(); }

 private:
  using Statement = std::shared_ptr<sqlite3_stmt>;

  [[nodiscard]] Error last_error() const {
    return {sqlite_error_code(lib_.code(file_.get())), fmt::format("SQLite says: {}", lib_.error(file_.get()))};
  }

  Result<Statement> prepare(const std::string& sql) const {
    sqlite3_stmt* out = nullptr;
    const char* rest = nullptr;
    if (lib_.prepare(file_.get(), sql.c_str(), static_cast<int>(sql.size()) + 1, &out, &rest) != SQLITE_OK) {
      return fail(last_error());
    }
    Statement statement(out, lib_.finalize);
    if (std::string_view(rest).find_first_not_of(" \t\r\n;") != std::string_view::npos) {
      return fail(Errc::kInvalidRequest, fmt::format("there is more than one statement in: {}", sql));
    }
    return statement;
  }

  Result<> bind(const Statement& statement, const SqlParameters& parameters) const {
    sqlite3_stmt* to = statement.get();
    if (static_cast<std::size_t>(lib_.parameters(to)) != parameters.size()) {
      return fail(Errc::kInvalidRequest, fmt::format("the statement has {} placeholders, but {} values",
                                                     lib_.parameters(to), parameters.size()));
    }
    // The values outlive the statement's run.
    int place = 0;
    for (const Value& value : parameters) {
      ++place;
      int status = SQLITE_OK;
      if (const auto* integer = value.as<std::int64_t>()) {
        status = lib_.bind_integer(to, place, *integer);
      } else if (const auto* number = value.as<double>()) {
        status = lib_.bind_number(to, place, *number);
      } else if (const auto* text = value.as<std::string>()) {
        status = lib_.bind_text(to, place, text->data(), text->size(), SQLITE_STATIC, SQLITE_UTF8);
      } else if (const auto* octets = value.as<Value::Octets>()) {
        status = lib_.bind_bytes(to, place, octets->bytes.data(), octets->bytes.size(), SQLITE_STATIC);
      } else {
        status = lib_.bind_null(to, place);
      }
      if (status != SQLITE_OK) return fail(last_error());
    }
    return {};
  }

  // Columns that were not declared have the type of their first value.
  Result<SqlPart> step(const Statement& statement, std::vector<SqlRows::Column> columns, std::size_t max_rows,
                       std::size_t max_bytes) const {
    sqlite3_stmt* from = statement.get();
    SqlRows out;
    bool is_last = false;
    for (std::size_t row = 0; row < max_rows && out.bytes() < max_bytes; ++row) {
      const int status = lib_.step(from);
      is_last = status == SQLITE_DONE;
      if (is_last) break;
      // The statement compiled, so a value has caused this: malformed JSON, an overflow.
      if (status == SQLITE_ERROR && lib_.parameters(from) > 0) return fail(Errc::kMalformed, last_error().message);
      if (status != SQLITE_ROW) return fail(last_error());
      for (std::size_t i = 0; i < columns.size(); ++i) {
        const int column = static_cast<int>(i);
        const int storage = lib_.type(from, column);
        if (columns[i].type == SqlType::kUndeclared && storage != SQLITE_NULL) {
          columns[i].type = type_of_cell(storage);
        }
        add_cell(out, from, column);
      }
    }
    for (SqlRows::Column& column : columns) {
      if (column.type == SqlType::kUndeclared) column.type = SqlType::kText;
    }
    out.set_columns(std::move(columns));
    return SqlPart{std::move(out), is_last};
  }

  const Library& lib_ = *library();
  std::shared_ptr<sqlite3> file_;
  // The last one stays prepared: rows are mostly written by the same.
  std::string sql_;
  Statement statement_;
  Statement reading_;
  std::vector<SqlRows::Column> read_columns_;
};

}  // namespace

Result<SqliteOptions> SqliteOptions::of(const JdbcUrl& url) {
  constexpr auto kUnsupportedBySqlite = std::to_array<UrlParameters::Unsupported>(
      {{"date_class", "integer"}, {"date_precision", "milliseconds"}, {"date_string_format"}, {"open_mode"}, {"key"}});
  UrlParameters parameters(url);
  SqliteOptions out;
  out.busy_timeout_ms = static_cast<int>(parameters.number("busy_timeout").value_or(out.busy_timeout_ms));
  const auto add = [&](std::string_view name, std::initializer_list<std::string_view> allowed) {
    if (const auto value = parameters.word(name, allowed))
      out.pragmas.push_back(fmt::format("PRAGMA {} = {}", name, *value));
  };
  for (const std::string_view name : {"foreign_keys", "recursive_triggers", "case_sensitive_like", "secure_delete"}) {
    add(name, {"true", "false", "on", "off", "1", "0"});
  }
  add("journal_mode", {"delete", "truncate", "persist", "memory", "wal"});
  add("synchronous", {"off", "normal", "full", "extra"});
  parameters.reject_unsupported(kUnsupportedBySqlite);
  DOHLE_ASSIGN(out.ignored, parameters.finish());
  std::erase_if(out.ignored, [](const std::string& name) { return name == "user" || name == "password"; });
  return out;
}

Result<std::unique_ptr<Database>> open_sqlite(const JdbcUrl& url, bool makes_file, CallLimits limits) {
  DOHLE_ASSIGN(const SqliteOptions options, SqliteOptions::of(url));
  const Library* lib = library();
  if (lib == nullptr) {
    return fail(Errc::kUnsupported, "SQLite's library libsqlite3.so.0 is not on this machine (Debian: libsqlite3-0)");
  }
  // A database in memory would be empty for everyone else, and file: has options.
  if (url.base.empty() || url.base.starts_with(':') || url.base.starts_with("file:")) {
    return fail(Errc::kInvalidConfig, "connection.url names no file: expected jdbc:sqlite:/path/of/the/file");
  }
  sqlite3* opened = nullptr;
  const int status =
      lib->open(url.base.c_str(), &opened, SQLITE_OPEN_READWRITE | (makes_file ? SQLITE_OPEN_CREATE : 0), nullptr);
  std::shared_ptr<sqlite3> file(opened, lib->close);
  if (status != SQLITE_OK) {
    const std::string why = opened == nullptr ? "out of memory" : lib->error(opened);
    return fail(Errc::kInvalidConfig, fmt::format("SQLite says of {}: {}", url.base, why));
  }
  // The file may be anybody's: nothing in it gets to call what could do harm.
  lib->config(opened, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
  lib->config(opened, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, nullptr);
  lib->busy_timeout(opened, options.busy_timeout_ms);
  if (limits.cancellation != nullptr) {
    constexpr int kInstructions = 100'000;
    const auto is_cancelled = [](void* held) {
      return static_cast<runtime::Cancellation*>(held)->is_cancelled() ? 1 : 0;
    };
    lib->progress_handler(opened, kInstructions, is_cancelled, limits.cancellation);
  }
  lib->create_function(opened, "connect_micros", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nullptr,
                       connect_micros, nullptr, nullptr, nullptr);
  auto out = std::make_unique<Sqlite>(std::move(file));
  DOHLE_TRY(out->run("SELECT count(*) FROM sqlite_master"));  // whether it is a database at all
  for (const std::string& pragma : options.pragmas) DOHLE_TRY(out->run(pragma));
  return out;
}

}  // namespace dohle::connect
