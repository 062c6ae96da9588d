// A connection to MariaDB or MySQL through MariaDB's client library.
#include <algorithm>
#include <array>
#include <optional>
#include <span>

#include <base/collections.h>
#include <fmt/format.h>

#include "sql/drivers/drivers.h"
#include "sql/drivers/mariadb_library.h"

namespace dohle::connect {
namespace {

// Numbers of errors, as in the manuals of MariaDB and MySQL.
constexpr unsigned kNotPreparable = 1295;
constexpr unsigned kFirstOfClient = 2000;  // the library's own: no connection, or one that broke
constexpr unsigned kLastOfClient = 2999;

// Too many connections, a shutdown, locks, a lost connection, a full disk, or a primary that has become read-only.
bool is_transient(unsigned number, std::string_view state) {
  constexpr std::array<unsigned, 20> kTransient{1021, 1040, 1053, 1114, 1158, 1203, 1205, 1213,
                                                1226, 1290, 1317, 1615, 1836, 1927, 1969, 3024, 3032, 3100, 3572, 4031};
  return (number >= kFirstOfClient && number <= kLastOfClient) ||
         std::ranges::find(kTransient, number) != kTransient.end() || state.starts_with("08") ||
         state.starts_with("40");
}

// Values that a column rejects, constraints, missing partitions, and errors that a trigger signals.
bool is_about_data(unsigned number, std::string_view state) {
  constexpr std::array<unsigned, 21> kData{1118, 1153, 1172, 1265, 1292, 1300, 1301, 1364, 1366, 1369,
                                           1411, 1423, 1526, 1643, 1644, 1977, 3643, 3819, 3854, 3988, 4025};
  constexpr std::array<std::string_view, 6> kClasses{"01", "02", "21", "22", "23", "44"};
  return std::ranges::find(kData, number) != kData.end() ||
         std::ranges::find(kClasses, state.substr(0, 2)) != kClasses.end();
}

Error error_of(unsigned number, std::string_view state, std::string_view why) {
  Errc code = is_about_data(number, state) ? Errc::kMalformed : Errc::kInvalidRequest;
  if (is_transient(number, state)) code = Errc::kClosed;
  if (state.starts_with("45")) code = Errc::kMalformed;  // SIGNAL, which may set any error number
  constexpr unsigned kConnectionLost = 2013;
  constexpr unsigned kSeveralRows = 1242;  // also raised on purpose, by the dialect's upsert
  std::string_view hint;
  if (number == kConnectionLost) hint = " (or no response came within socketTimeout)";
  if (number == kSeveralRows) hint = " (in an upsert: a row with another key has the same value in a unique index)";
  return {code, fmt::format("the database says: {}{}", why, hint)};
}

SqlType mariadb_sql_type(const MYSQL_FIELD& field, const MariaDbTypeOptions& options) {
  const bool is_unsigned = (field.flags & UNSIGNED_FLAG) != 0;
  constexpr unsigned kBinary = 63;
  switch (field.type) {
    case MYSQL_TYPE_TINY:
      if (options.tiny_is_boolean && field.length == 1) return SqlType::kBoolean;
      return is_unsigned ? SqlType::kInt16 : SqlType::kInt8;
    case MYSQL_TYPE_SHORT:
      return is_unsigned ? SqlType::kInt32 : SqlType::kInt16;
    case MYSQL_TYPE_INT24:
      return SqlType::kInt32;
    case MYSQL_TYPE_LONG:
      return is_unsigned ? SqlType::kInt64 : SqlType::kInt32;
    case MYSQL_TYPE_LONGLONG:
      return SqlType::kInt64;
    case MYSQL_TYPE_FLOAT:
      return SqlType::kFloat32;
    case MYSQL_TYPE_DOUBLE:
      return SqlType::kFloat64;
    case MYSQL_TYPE_DECIMAL:
    case MYSQL_TYPE_NEWDECIMAL:
      return SqlType::kDecimal;
    case MYSQL_TYPE_DATE:
    case MYSQL_TYPE_NEWDATE:
      return SqlType::kDate;
    case MYSQL_TYPE_YEAR:
      return options.year_is_date ? SqlType::kDate : SqlType::kInt16;
    case MYSQL_TYPE_TIME:
      return SqlType::kTime;
    case MYSQL_TYPE_DATETIME:
    case MYSQL_TYPE_TIMESTAMP:
      return SqlType::kTimestamp;
    case MYSQL_TYPE_BIT:
      return field.length == 1 ? SqlType::kInt8 : SqlType::kBytes;
    default:
      return field.charsetnr == kBinary && field.type != MYSQL_TYPE_JSON ? SqlType::kBytes : SqlType::kText;
  }
}

SqlRows::Column column_of(const MYSQL_FIELD& field, const MariaDbTypeOptions& options) {
  SqlRows::Column out{.name = {field.name, field.name_length},
                      .type = mariadb_sql_type(field, options),
                      .is_local = field.type == MYSQL_TYPE_DATETIME || field.type == MYSQL_TYPE_TIME,
                      .is_in_session_zone = field.type == MYSQL_TYPE_TIMESTAMP,
                      .has_microseconds = field.decimals > 3};
  if (out.type != SqlType::kDecimal) return out;
  const unsigned long signs = ((field.flags & UNSIGNED_FLAG) != 0 ? 0U : 1U) + (field.decimals > 0 ? 1U : 0U);
  out.modifier = numeric_modifier(static_cast<std::int32_t>(field.length - std::min(signs, field.length)),
                                  static_cast<std::int32_t>(field.decimals));
  return out;
}

// Where the library puts a value of one column.
struct Slot {
  enum_field_types kind = MYSQL_TYPE_STRING;
  bool is_unsigned = false;
  bool is_bit = false;
  std::int64_t integer = 0;
  float single = 0;
  double number = 0;
  MYSQL_TIME time{};
  unsigned long length = 0;
  my_bool is_null = 0;

  Slot(const MYSQL_FIELD& field, SqlType type)
      : is_unsigned((field.flags & UNSIGNED_FLAG) != 0), is_bit(field.type == MYSQL_TYPE_BIT && field.length == 1) {
    if (type == SqlType::kFloat32 || type == SqlType::kFloat64 || type == SqlType::kTime ||
        field.type == MYSQL_TYPE_YEAR) {
      kind = field.type;
    } else if (type == SqlType::kDate || type == SqlType::kTimestamp) {
      kind = type == SqlType::kDate ? MYSQL_TYPE_DATE : MYSQL_TYPE_DATETIME;
    } else if (type != SqlType::kText && type != SqlType::kBytes && type != SqlType::kDecimal && !is_bit) {
      kind = MYSQL_TYPE_LONGLONG;
    }
  }

  [[nodiscard]] MYSQL_BIND bind() {
    MYSQL_BIND out{};
    out.buffer_type = kind == MYSQL_TYPE_YEAR ? MYSQL_TYPE_LONGLONG : kind;
    out.is_unsigned = is_unsigned ? 1 : 0;
    out.length = &length;
    out.is_null = &is_null;
    if (kind == MYSQL_TYPE_LONGLONG || kind == MYSQL_TYPE_YEAR) out.buffer = &integer;
    if (kind == MYSQL_TYPE_FLOAT) out.buffer = &single;
    if (kind == MYSQL_TYPE_DOUBLE) out.buffer = &number;
    if (kind == MYSQL_TYPE_DATE || kind == MYSQL_TYPE_DATETIME || kind == MYSQL_TYPE_TIME) out.buffer = &time;
    return out;
  }

  // Nothing stands for NULL. A zero date is returned as it is for ZeroDate::kError, and fails to parse.
  [[nodiscard]] std::optional<std::string> text(const MariaDbTypeOptions& options) const {
    const bool is_date = kind == MYSQL_TYPE_DATE || kind == MYSQL_TYPE_DATETIME;
    const bool is_zero = is_date ? time.year == 0 && time.month == 0 && time.day == 0
                                 : kind == MYSQL_TYPE_YEAR && options.year_is_date && integer == 0;
    if (is_zero && options.zero_date == MariaDbTypeOptions::ZeroDate::kNull) return std::nullopt;
    if (is_zero) return options.zero_date == MariaDbTypeOptions::ZeroDate::kRound ? "0001-01-01" : "0000-00-00";
    switch (kind) {
      case MYSQL_TYPE_LONGLONG:
        return is_unsigned ? std::to_string(static_cast<std::uint64_t>(integer)) : std::to_string(integer);
      case MYSQL_TYPE_FLOAT:
        return fmt::format("{}", single);
      case MYSQL_TYPE_DOUBLE:
        return fmt::format("{}", number);
      case MYSQL_TYPE_YEAR:
        return options.year_is_date ? fmt::format("{:04}-01-01", integer) : std::to_string(integer);
      case MYSQL_TYPE_TIME:
        return fmt::format("{}{:02}:{:02}:{:02}.{:06}", time.neg != 0 ? "-" : "", time.hour, time.minute, time.second,
                           time.second_part);
      case MYSQL_TYPE_DATE:
        return fmt::format("{:04}-{:02}-{:02}", time.year, time.month, time.day);
      default:
        return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:06}", time.year, time.month, time.day, time.hour,
                           time.minute, time.second, time.second_part);
    }
  }
};

MYSQL_BIND bind_buffer(enum_field_types type, const void* data, std::size_t size) {
  MYSQL_BIND out{};
  out.buffer_type = type;
  out.buffer = const_cast<void*>(data);
  out.buffer_length = size;
  return out;
}

// `value` must outlive the result.
MYSQL_BIND bound(const Value& value) {
  if (const auto* integer = value.as<std::int64_t>()) return bind_buffer(MYSQL_TYPE_LONGLONG, integer, sizeof *integer);
  if (const auto* number = value.as<double>()) return bind_buffer(MYSQL_TYPE_DOUBLE, number, sizeof *number);
  if (const auto* text = value.as<std::string>()) return bind_buffer(MYSQL_TYPE_STRING, text->data(), text->size());
  const auto* octets = value.as<Value::Octets>();
  if (octets != nullptr) return bind_buffer(MYSQL_TYPE_BLOB, octets->bytes.data(), octets->bytes.size());
  return bind_buffer(MYSQL_TYPE_NULL, nullptr, 0);
}

class MariaDbStatement {
 public:
  MariaDbStatement(MYSQL* connection, std::string sql, MariaDbTypeOptions types)
      : sql_(std::move(sql)), types_(types), connection_(connection), statement_(lib_.stmt_init(connection)) {}
  ~MariaDbStatement() { lib_.stmt_close(statement_); }
  MariaDbStatement(const MariaDbStatement&) = delete;
  MariaDbStatement& operator=(const MariaDbStatement&) = delete;

  [[nodiscard]] const std::string& sql() const { return sql_; }
  [[nodiscard]] unsigned error_number() const { return lib_.stmt_number(statement_); }
  [[nodiscard]] Error error() const {
    if (error_number() == 0) {  // the library leaves the error of a fetch on the connection
      return error_of(lib_.number(connection_), lib_.state(connection_), lib_.error(connection_));
    }
    return error_of(lib_.stmt_number(statement_), lib_.stmt_state(statement_), lib_.stmt_error(statement_));
  }

  [[nodiscard]] Result<> prepare() {
    if (lib_.stmt_prepare(statement_, sql_.data(), sql_.size()) != 0) return fail(error());
    return {};
  }

  [[nodiscard]] Result<> execute(const SqlParameters& parameters) {
    if (lib_.stmt_parameters(statement_) != parameters.size()) {
      return fail(Errc::kInvalidRequest, fmt::format("the statement has {} placeholders, but {} values",
                                                     lib_.stmt_parameters(statement_), parameters.size()));
    }
    std::vector<MYSQL_BIND> binds = to_vector(parameters, bound);
    if (!binds.empty() && lib_.stmt_bind(statement_, binds.data()) != 0) return fail(error());
    if (lib_.stmt_execute(statement_) != 0) return fail(error());
    return bind_columns();
  }

  [[nodiscard]] Result<SqlPart> fetch(std::size_t max_rows, std::size_t max_bytes) {
    SqlRows out(columns_);
    bool is_last = columns_.empty();
    for (std::size_t rows = 0; rows < max_rows && out.bytes() < max_bytes && !is_last; ++rows) {
      const int status = lib_.stmt_fetch(statement_);
      is_last = status == MYSQL_NO_DATA;
      if (is_last) break;
      if (status != 0 && status != MYSQL_DATA_TRUNCATED) return fail(error());
      for (std::size_t column = 0; column < slots_.size(); ++column) {
        DOHLE_ASSIGN(const std::optional<std::string> cell, cell_at(column));
        out.add_cell(cell);
      }
    }
    if (is_last) lib_.stmt_free_result(statement_);
    return SqlPart{std::move(out), is_last};
  }

 private:
  Result<> bind_columns() {
    columns_.clear();
    slots_.clear();
    const unsigned count = lib_.stmt_columns(statement_);
    if (count == 0) return {};
    const std::unique_ptr<MYSQL_RES, decltype(lib_.free_result)> metadata(lib_.stmt_metadata(statement_),
                                                                          lib_.free_result);
    if (metadata == nullptr) return fail(error());
    const std::span<const MYSQL_FIELD> fields(lib_.fields(metadata.get()), count);
    for (const MYSQL_FIELD& field : fields) {
      columns_.push_back(column_of(field, types_));
      slots_.emplace_back(field, columns_.back().type);
    }
    std::vector<MYSQL_BIND> binds = to_vector(slots_, &Slot::bind);
    if (lib_.stmt_bind_result(statement_, binds.data()) != 0) return fail(error());
    return {};
  }

  Result<std::optional<std::string>> cell_at(std::size_t column) {
    Slot& slot = slots_[column];
    if (slot.is_null != 0) return std::nullopt;
    if (slot.kind != MYSQL_TYPE_STRING) return slot.text(types_);
    // Its length is known; the text is fetched into as much.
    std::string out(slot.length, '\0');
    unsigned long length = 0;
    MYSQL_BIND bind = bind_buffer(MYSQL_TYPE_STRING, out.data(), out.size());
    bind.length = &length;
    if (!out.empty() && lib_.stmt_fetch_column(statement_, &bind, static_cast<unsigned>(column), 0) != 0) {
      return fail(error());
    }
    if (slot.is_bit) return std::string(out == "\1" ? "1" : "0");
    return out;
  }

  const MariaDbLibrary& lib_ = *mariadb_library();
  std::string sql_;
  MariaDbTypeOptions types_;
  MYSQL* connection_;
  MYSQL_STMT* statement_;
  std::vector<SqlRows::Column> columns_;
  std::vector<Slot> slots_;
};

class MariaDb final : public Database {
 public:
  MariaDb(std::shared_ptr<MYSQL> connection, MariaDbTypeOptions types, runtime::Cancellation* cancellation)
      : connection_(std::move(connection)), types_(types) {
    if (cancellation != nullptr) watch_.emplace(*cancellation, mariadb_library()->socket(connection_.get()));
  }
  ~MariaDb() override {
    // Closing the statement would read the rest of its result first.
    if (is_streaming_) mariadb_library()->cancel(connection_.get());
  }
  MariaDb(const MariaDb&) = delete;
  MariaDb& operator=(const MariaDb&) = delete;

  Result<> set_up_session(const MariaDbOptions& options) {
    if (options.creates_database && !options.database.empty()) {
      const std::string name = mariadb_dialect().quoted(options.database);
      DOHLE_TRY(run_unprepared("CREATE DATABASE IF NOT EXISTS " + name));
      DOHLE_TRY(run_unprepared("USE " + name));
    }
    // A streamed result stalls while the caller waits for brokers.
    DOHLE_TRY(run_unprepared("SET net_write_timeout = CAST(GREATEST(@@net_write_timeout, 600) AS UNSIGNED)"));
    for (const std::string& sql : options.session_statements) DOHLE_TRY(run_unprepared(sql));
    // Last, so that nothing overrides it: a value that does not fit is an error, and a query sees all the latest rows.
    DOHLE_TRY(
        run_unprepared("SET autocommit = 1, sql_select_limit = 18446744073709551615, "
                       "sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES')"));
    DOHLE_ASSIGN(const SqlRows limit, run("SELECT @@max_allowed_packet", {}));
    largest_packet_ = parse_number<std::size_t>(limit.text(0, 0)).value_or(largest_packet_);
    return {};
  }

  Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters) override {
    std::size_t size = sql.size();
    for (const Value& parameter : parameters) size += 16 + variable_size(parameter);
    // The server would end the connection, and nobody would know why.
    if (size > largest_packet_) {
      return fail(
          Errc::kMalformed,
          fmt::format("{} bytes in one statement are more than the server accepts: its max_allowed_packet is {}", size,
                      largest_packet_));
    }
    if (!statement_ || statement_->sql() != sql) {
      statement_ = std::make_unique<MariaDbStatement>(connection_.get(), sql, types_);
      if (const Result<> prepared = statement_->prepare(); !prepared) {
        if (std::exchange(statement_, nullptr)->error_number() != kNotPreparable) return fail(prepared.error());
        DOHLE_TRY(run_unprepared(sql));  // BEGIN, in MySQL; it has no rows
        return SqlRows();
      }
    }
    DOHLE_TRY(statement_->execute(parameters));
    DOHLE_ASSIGN(SqlPart all, statement_->fetch(SIZE_MAX, SIZE_MAX));
    return std::move(all.rows);
  }

  // The result is streamed. With a cursor, the library would buffer a fixed number of rows, however wide they are.
  Result<> open(const std::string& query, const SqlParameters& parameters) override {
    statement_ = std::make_unique<MariaDbStatement>(connection_.get(), query, types_);
    DOHLE_TRY(statement_->prepare());
    DOHLE_TRY(statement_->execute(parameters));
    is_streaming_ = true;
    return {};
  }

  Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override {
    auto part = statement_->fetch(max_rows, max_bytes);
    if (part && !part->is_last) return part;
    statement_.reset();
    is_streaming_ = false;
    return part;
  }

  [[nodiscard]] const Dialect& dialect() const override { return mariadb_dialect(); }

 private:
  // Discards any rows.
  Result<> run_unprepared(const std::string& sql) {
    const MariaDbLibrary& lib = *mariadb_library();
    MYSQL* const connection = connection_.get();
    if (lib.query(connection, sql.data(), sql.size()) != 0) {
      return fail(error_of(lib.number(connection), lib.state(connection), lib.error(connection)));
    }
    lib.free_result(lib.store_result(connection));
    return {};
  }

  std::shared_ptr<MYSQL> connection_;
  std::optional<runtime::Cancellation::Watch> watch_;
  MariaDbTypeOptions types_;
  bool is_streaming_ = false;
  std::size_t largest_packet_ = std::size_t{1} << 20U;  // until the server has said it
  // The last one stays prepared: rows are mostly written by the same.
  std::unique_ptr<MariaDbStatement> statement_;
};

}  // namespace

Result<std::unique_ptr<Database>> connect_mariadb_database(const MariaDbOptions& options, CallLimits limits) {
  DOHLE_ASSIGN(auto connection, connect_mariadb(options, limits.with_timeout(options.socket_timeout_ms).timeout_ms));
  auto out = std::make_unique<MariaDb>(std::move(connection), options.types, limits.cancellation);
  DOHLE_TRY(out->set_up_session(options));
  return out;
}

}  // namespace dohle::connect
