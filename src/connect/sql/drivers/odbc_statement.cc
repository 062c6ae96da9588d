#include "sql/drivers/odbc_statement.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/format.h>
#include <runtime/duration.h>

#include "sql/dialects/strict_value.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

std::string timestamp_struct_text(const SQL_TIMESTAMP_STRUCT& time) {
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:09}{}", std::abs(time.year), time.month, time.day,
                     time.hour, time.minute, time.second, time.fraction, time.year < 0 ? " BC" : "");
}

// "2026-12-23 01:02:03.1234567 +02:00" in UTC.
Result<std::string> utc_text(const std::string& text) {
  auto time = IsoTime::parse(text);
  if (!time) return fail(Errc::kInvalidRequest, "the ODBC driver returned a datetimeoffset in an unknown format");
  DOHLE_ASSIGN(const std::int64_t local, parse_timestamp(time->date + " " + time->clock));
  const std::string utc = timestamp_text(local - std::int64_t{time->offset_seconds.value_or(0)} * 1'000'000);
  time->fraction.resize(9, '0');
  return utc.substr(0, utc.find('.') + 1) + time->fraction;
}

// Oracle's driver writes ".5" and "1.0E+125", with the decimal sign of the worker's locale.
std::string plain_decimal(std::string text) {
  std::ranges::replace(text, ',', '.');
  if (text.find_first_of("eE") == std::string::npos) return text;
  const auto number = Decimal::parse(text);
  return number ? number->to_plain_string() : text;
}

}  // namespace

OdbcStatement::OdbcStatement(std::shared_ptr<void> handle, OdbcVendor vendor, runtime::Cancellation* cancellation,
                             OdbcParameters parameters)
    : vendor_(vendor), cancellation_(cancellation), parameters_(std::move(parameters)), handle_(std::move(handle)) {}

OdbcStatement::~OdbcStatement() {
  if (cancellation_ != nullptr) cancellation_->set_action(nullptr);
  if (has_rows_) odbc_library()->cancel(handle_.get());  // otherwise a driver may read the rest of the result first
}

Result<std::unique_ptr<OdbcStatement>> OdbcStatement::execute(const std::shared_ptr<void>& connection,
                                                              OdbcVendor vendor, CallLimits limits,
                                                              const std::string& sql, OdbcParameters parameters) {
  std::shared_ptr<void> handle = odbc_handle(SQL_HANDLE_STMT, connection);
  if (!handle) return fail(odbc_error(vendor, odbc_diagnostics(SQL_HANDLE_DBC, connection.get())));
  SQLHANDLE raw = handle.get();
  std::unique_ptr<OdbcStatement> out(
      new OdbcStatement(std::move(handle), vendor, limits.cancellation, std::move(parameters)));
  if (limits.cancellation != nullptr && !limits.cancellation->set_action([raw] { odbc_library()->cancel(raw); })) {
    return fail(Errc::kCancelled, "the task was cancelled");
  }
  const auto timeout_s = static_cast<std::uint64_t>((runtime::from_ms(limits.timeout_ms).ms() + 999) / 1000);
  DOHLE_TRY(out->check(odbc_library()->set_statement(raw, SQL_ATTR_QUERY_TIMEOUT, odbc_number(timeout_s), 0)));
  DOHLE_TRY(out->bind());
  DOHLE_TRY(out->start(sql));
  return out;
}

// A batch in which only some rows have failed counts as a success with information.
Result<> OdbcStatement::check(SQLRETURN status) const {
  if (status == SQL_SUCCESS || status == SQL_NO_DATA) return {};
  const auto diagnostics = odbc_diagnostics(SQL_HANDLE_STMT, handle_.get());
  if (status == SQL_SUCCESS_WITH_INFO && std::ranges::none_of(diagnostics, &OdbcDiagnostic::is_error)) return {};
  return fail(odbc_error(vendor_, diagnostics));
}

Result<> OdbcStatement::bind() {
  const OdbcLibrary& lib = *odbc_library();
  if (parameters_.rows > 1) {
    statuses_.assign(parameters_.rows, SQL_PARAM_SUCCESS);
    // A driver that would take fewer rows says so with a warning.
    if (lib.set_statement(handle_.get(), SQL_ATTR_PARAMSET_SIZE, odbc_number(parameters_.rows), 0) != SQL_SUCCESS) {
      return fail(Errc::kUnsupported, "the ODBC driver does not take arrays of parameters; set batch.size=1");
    }
    DOHLE_TRY(check(lib.set_statement(handle_.get(), SQL_ATTR_PARAM_STATUS_PTR, statuses_.data(), 0)));
  }
  SQLUSMALLINT number = 0;
  for (OdbcParameters::Array& array : parameters_.arrays) {
    DOHLE_TRY(check(lib.bind(handle_.get(), ++number, SQL_PARAM_INPUT, array.c_type, array.sql_type, array.column_size,
                             0, array.elements.data(), static_cast<SQLLEN>(array.width), array.lengths.data())));
  }
  return {};
}

Result<> OdbcStatement::start(const std::string& sql) {
  auto text = to_utf16(sql);
  if (!text || text->contains(u'\0'))
    return fail(Errc::kMalformed, "a name or a query is not valid UTF-8, or has a zero byte");
  const SQLRETURN status =
      odbc_library()->execute(handle_.get(), odbc_text(*text), static_cast<SQLINTEGER>(text->size()));
  DOHLE_TRY(check(status));
  SQLLEN changed = -1;
  if (status != SQL_NO_DATA) odbc_library()->row_count(handle_.get(), &changed);
  is_unmatched_ = status == SQL_NO_DATA || changed == 0;
  if (status != SQL_NO_DATA) DOHLE_TRY(describe_columns());
  has_rows_ = !columns_.empty();
  if (!has_rows_) {
    DOHLE_ASSIGN(has_rows_, next_result());
  }
  return {};
}

// Each row of parameters and each statement of a trigger may have a result, and an error, of its own.
Result<bool> OdbcStatement::next_result() {
  for (SQLRETURN status = SQL_SUCCESS; (status = odbc_library()->more_results(handle_.get())) != SQL_NO_DATA;) {
    DOHLE_TRY(check(status));
    DOHLE_TRY(describe_columns());
    if (!columns_.empty()) return true;
  }
  const auto has_failed = [](SQLUSMALLINT status) { return status == SQL_PARAM_ERROR || status == SQL_PARAM_UNUSED; };
  if (std::ranges::any_of(statuses_, has_failed))
    return fail(Errc::kMalformed, "the ODBC driver did not write a row, and gave no reason");
  return false;
}

Result<> OdbcStatement::describe_columns() {
  constexpr SQLSMALLINT kMaxName = 512;
  const OdbcLibrary& lib = *odbc_library();
  SQLSMALLINT count = 0;
  DOHLE_TRY(check(lib.column_count(handle_.get(), &count)));
  columns_.clear();
  for (SQLUSMALLINT number = 1; std::cmp_less_equal(number, count); ++number) {
    std::u16string name(kMaxName, u'\0');
    std::u16string type(kMaxName, u'\0');
    SQLSMALLINT length = 0;
    SQLSMALLINT sql_type = 0;
    SQLULEN precision = 0;
    SQLSMALLINT scale = 0;
    SQLSMALLINT is_nullable = 0;
    DOHLE_TRY(check(lib.describe(handle_.get(), number, odbc_text(name), kMaxName, &length, &sql_type, &precision,
                                 &scale, &is_nullable)));
    DOHLE_TRY(check(
        lib.column_attribute(handle_.get(), number, SQL_DESC_TYPE_NAME, type.data(), kMaxName, &length, nullptr)));
    DOHLE_ASSIGN(columns_.emplace_back(),
                 result_column(vendor_, {odbc_result_text(name), sql_type, odbc_result_text(type), precision, scale}));
  }
  return {};
}

Result<SqlPart> OdbcStatement::fetch(std::size_t max_rows, std::size_t max_bytes) {
  SqlRows out(columns_);
  for (std::size_t rows = 0, bytes = 0; has_rows_ && rows < max_rows && bytes < max_bytes; ++rows) {
    const SQLRETURN status = odbc_library()->fetch(handle_.get());
    DOHLE_TRY(check(status));
    // As with JDBC, only the first result counts; but an error may follow it.
    while (status == SQL_NO_DATA && has_rows_) {
      DOHLE_ASSIGN(has_rows_, next_result());
    }
    for (std::size_t column = 0; has_rows_ && column < columns_.size(); ++column) {
      auto cell = read_cell(column);
      if (!cell) return fail(cell.error().code, "column " + columns_[column].name + ": " + cell.error().message);
      bytes += sizeof(Cell) + (*cell ? (*cell)->size() : 0);
      out.add_cell(*cell);
    }
  }
  return SqlPart{std::move(out), !has_rows_};
}

template <typename T, typename Format>
Result<OdbcStatement::Cell> OdbcStatement::read_fixed(std::size_t column, SQLSMALLINT c_type, Format format) {
  T value{};
  SQLLEN length = 0;
  DOHLE_TRY(check(odbc_library()->get_data(handle_.get(), static_cast<SQLUSMALLINT>(column + 1), c_type, &value,
                                           sizeof value, &length)));
  return length == SQL_NULL_DATA ? Cell() : Cell(format(value));
}

// A value of any size comes in pieces; each piece of text ends with a terminator.
Result<OdbcStatement::Cell> OdbcStatement::read_whole(std::size_t column, SQLSMALLINT c_type) {
  constexpr std::size_t kPieceBytes = std::size_t{64} << 10U;
  buffer_.resize(kPieceBytes);
  const std::size_t room = kPieceBytes - (c_type == SQL_C_WCHAR ? sizeof(char16_t) : 0);
  for (std::string out;;) {
    SQLLEN left = 0;
    const SQLRETURN status = odbc_library()->get_data(handle_.get(), static_cast<SQLUSMALLINT>(column + 1), c_type,
                                                      buffer_.data(), kPieceBytes, &left);
    if (status == SQL_NO_DATA) return out;
    const bool has_more = status == SQL_SUCCESS_WITH_INFO && (left == SQL_NO_TOTAL || std::cmp_greater(left, room));
    if (!has_more) DOHLE_TRY(check(status));
    if (left == SQL_NULL_DATA) return Cell();
    out.append(buffer_, 0, has_more ? room : std::min(static_cast<std::size_t>(left), room));
    if (!has_more) return out;
  }
}

Result<OdbcStatement::Cell> OdbcStatement::read_text(std::size_t column) {
  DOHLE_ASSIGN(const Cell bytes, read_whole(column, SQL_C_WCHAR));
  if (!bytes) return Cell();
  std::u16string units(bytes->size() / sizeof(char16_t), u'\0');
  std::memcpy(units.data(), bytes->data(), units.size() * sizeof(char16_t));
  return utf8_of(units);
}

Result<OdbcStatement::Cell> OdbcStatement::read_cell(std::size_t column) {
  const auto type = columns_[column].type;
  const auto shortest = [](auto number) { return fmt::format("{}", number); };
  if (type == SqlType::kBytes) return read_whole(column, SQL_C_BINARY);
  if (type == SqlType::kFloat32) return read_fixed<float>(column, SQL_C_FLOAT, shortest);
  if (type == SqlType::kFloat64) return read_fixed<double>(column, SQL_C_DOUBLE, shortest);
  // As a struct, a datetimeoffset would be in the worker's time zone.
  const bool has_offset =
      type == SqlType::kTimestamp && vendor_ == OdbcVendor::kSqlServer && !columns_[column].is_local;
  if ((type == SqlType::kTimestamp || type == SqlType::kDate) && !has_offset) {
    return read_fixed<SQL_TIMESTAMP_STRUCT>(column, SQL_C_TYPE_TIMESTAMP, timestamp_struct_text);
  }
  DOHLE_ASSIGN(Cell text, read_text(column));
  if (text && type == SqlType::kDecimal) return plain_decimal(std::move(*text));
  if (text && has_offset) {
    DOHLE_ASSIGN(text, utc_text(*text));
  }
  return text;
}

}  // namespace dohle::connect
