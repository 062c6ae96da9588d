#include "connectors/jdbc/source_rows.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include "api/lossless_offset.h"
#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

// Of an integer, or of a NUMERIC that holds one.
std::optional<std::int64_t> cursor_number(std::string_view text) {
  return parse_number<std::int64_t>(without_fraction_zeros(text));
}

bool shows_wall_clock(const SqlRows::Column& column) { return column.is_local || column.is_in_session_zone; }

// Adds the column's precision to a Decimal, unless Avro cannot express it or a value exceeds it, as SQLite allows.
SchemaRef with_precision(SchemaRef decimal, const SqlRows::Column& column, std::int64_t integer_digits) {
  const std::int32_t precision = (column.modifier - numeric_modifier(0, 0)) >> 16;
  if (precision <= 0 || decimal->scale() < 0 || integer_digits + decimal->scale() > precision) return decimal;
  Schema out = *decimal;
  out.parameters.emplace_back("connect.decimal.precision", std::to_string(precision));
  return std::make_shared<const Schema>(std::move(out));
}

std::unexpected<Error> finer_than_milliseconds() {
  return fail(Errc::kMalformed,
              "the value is finer than the milliseconds of its schema; timestamp.granularity=lossless changes the "
              "schema of columns with such a type, and connect_logical truncates the value");
}

SchemaRef iso_schema(std::string_view name, bool optional) {
  return std::make_shared<const Schema>(Schema{
      .type = Type::kString, .optional = optional, .name = fmt::format("io.debezium.time.{}", name), .version = 1});
}

SchemaRef timestamp_schema(TimestampForm form, bool optional) {
  if (form == TimestampForm::kLogical || form >= TimestampForm::kLossless) return logical_schema(kTimestamp, optional);
  const bool is_number = form == TimestampForm::kMicrosLong || form == TimestampForm::kNanosLong;
  return schema_of(is_number ? Type::kInt64 : Type::kString, optional);
}

// `moment` is in microseconds since 1970, and `nanos` is 0 to 999. An ISO string has the local time of `zone`.
Result<Value> timestamp_value(TimestampForm form, std::int64_t moment, const TimeZone& zone, std::int64_t nanos) {
  switch (form) {
    case TimestampForm::kMicrosLong:
      return moment;
    case TimestampForm::kNanosLong:
      if (moment <= (INT64_MAX - nanos) / 1000 && moment >= INT64_MIN / 1000) return moment * 1000 + nanos;
      return fail(Errc::kMalformed, "nanoseconds in 64 bits only cover the years 1678 to 2262");
    case TimestampForm::kMicrosString:
      return std::to_string(moment);
    case TimestampForm::kNanosString:
      return fmt::format("{}", __int128_t{moment} * 1000 + nanos);
    case TimestampForm::kIsoString:
    case TimestampForm::kMicrosIsoString: {
      std::string out = timestamp_text(zone.local_of(moment)) +
                        (form == TimestampForm::kIsoString ? fmt::format("{:03}", nanos) : "");
      std::ranges::replace(out, ' ', 'T');
      return out;
    }
    case TimestampForm::kLossless:
    case TimestampForm::kCheckedLogical:
      if (moment % 1000 != 0 || nanos != 0) return finer_than_milliseconds();
      break;
    case TimestampForm::kLogical:
      break;
  }
  return ms_of(moment);
}

}  // namespace

SourceRows::SourceRows(Options options, Origin origin, SourceQuery query, SourcePosition position,
                       const Dialect& dialect)
    : options_(options),
      origin_(std::move(origin)),
      query_(std::move(query)),
      dialect_(&dialect),
      has_nanoseconds_(dialect.traits().has_nanoseconds),
      position_(position) {}

Value SourceRows::offset() const {
  Value out = position_.offset();
  if (is_lossless()) mark_lossless(out);
  return out;
}

Result<std::vector<SourceRecord>> SourceRows::convert_missed(const SqlRows& rows, const DeliveredWindow& window) {
  DOHLE_ASSIGN(const std::vector<SourcePosition> positions, positions_of(rows));
  if (rows.size() > 0) update_schema(rows);
  std::vector<SourceRecord> out;
  for (std::size_t row = 0; row < rows.size(); ++row) {
    if (window.may_be_missed(positions[row].cursor())) out.emplace_back(record_of(rows, row)).offset = {};
  }
  return out;
}

Result<std::vector<SourceRecord>> SourceRows::convert(const SqlPart& part, DeliveredWindow* delivered) {
  const SqlRows& rows = part.rows;
  std::set<std::string_view> names;
  for (const SqlRows::Column& column : rows.columns()) {
    if (names.insert(column.name).second) continue;
    return fail(Errc::kInvalidConfig, fmt::format("the rows for topic {} have two columns named {}; rename one with AS",
                                                  origin_.topic, column.name));
  }
  DOHLE_ASSIGN(const std::vector<SourcePosition> positions, positions_of(rows));
  std::vector<SourceRecord> out;
  if (rows.size() == 0) {
    // The previous part turns out to have ended the result.
    if (const auto last = std::exchange(last_row_, std::nullopt); last && part.is_last && !(*last == position_)) {
      position_ = *last;
      out.push_back({.partition = origin_.partition, .offset = offset(), .topic = ""});
    }
    return out;
  }
  update_schema(rows);
  out.reserve(rows.size());
  for (std::size_t row = 0; row < rows.size(); ++row) {
    // Rows with the same timestamp belong together: the offset moves with the last of them.
    const bool is_last = row + 1 == rows.size() ? part.is_last : !(positions[row + 1] == positions[row]);
    if (query_.mode != SourceMode::kTimestamp || is_last) position_ = positions[row];
    out.push_back(record_of(rows, row));
    if (delivered != nullptr) delivered->add(positions[row].cursor());
  }
  last_row_ = part.is_last ? std::nullopt : std::optional(positions.back());
  return out;
}

Result<std::vector<SourcePosition>> SourceRows::positions_of(const SqlRows& rows) const {
  const auto index_of = [&](const std::string& name) -> Result<std::size_t> {
    for (std::size_t column = 0; column < rows.columns().size(); ++column) {
      if (dialect_->same_name(rows.columns()[column].name, name)) return column;
    }
    return fail(Errc::kInvalidConfig, fmt::format("the rows for topic {} have no column {}", origin_.topic, name));
  };
  std::vector<SourcePosition> out(rows.size());
  if (query_.has_incrementing()) {
    DOHLE_ASSIGN(const std::size_t column, index_of(query_.incrementing));
    for (std::size_t row = 0; row < rows.size(); ++row) {
      const auto text = rows.at(row, column);
      if (!text) continue;
      out[row].incrementing = cursor_number(*text);
      if (out[row].incrementing) continue;
      return fail(
          Errc::kInvalidConfig,
          fmt::format("the incrementing column {} has a value that is not a 64-bit integer", query_.incrementing));
    }
  }
  if (query_.mode < SourceMode::kTimestamp) return out;
  std::vector<std::size_t> columns;
  for (const std::string& name : query_.timestamps) {
    DOHLE_ASSIGN(columns.emplace_back(), index_of(name));
  }
  for (std::size_t row = 0; row < rows.size(); ++row) {
    DOHLE_TRY(read_cursor_time(rows, row, columns, out[row]));
  }
  return out;
}

std::int64_t SourceRows::nanos_of(std::string_view text) const {
  const std::size_t point = has_nanoseconds_ ? text.find('.') : std::string_view::npos;
  if (point == std::string_view::npos || text.size() <= point + 7) return 0;
  std::string digits(text.substr(point + 7));
  digits.resize(3, '0');
  return cursor_number(digits).value_or(0);
}

// The first column that is not NULL counts.
Result<> SourceRows::read_cursor_time(const SqlRows& rows, std::size_t row, const std::vector<std::size_t>& columns,
                                      SourcePosition& into) const {
  for (const std::size_t index : columns) {
    const auto text = rows.at(row, index);
    if (!text) continue;
    if (text == "-infinity" || text == "0000-00-00") break;
    const SqlRows::Column& column = rows.columns()[index];
    if (column.is_rounded) {
      return fail(Errc::kInvalidConfig,
                  column.name + ": a datetime cannot be compared exactly; the cursor must be a datetime2");
    }
    const auto micros = dialect_->micros_of(*text);
    if (!micros) return fail(Errc::kInvalidConfig, column.name + ": " + micros.error().message);
    into.timestamp_micros = shows_wall_clock(column) ? options_.times.zone.moment_of(*micros) : *micros;
    if (shows_wall_clock(column)) into.gap_micros = options_.times.zone.local_of(*into.timestamp_micros) - *micros;
    into.timestamp_nanos = nanos_of(*text);
    return {};
  }
  into.timestamp_micros = kFirstMicrosAd - kMicrosOfDay;  // -infinity, or a zero date: both sort first
  return {};
}

// The schema changes when a column does, when a NOT NULL column has a NULL after all, and when a NUMERIC without a
// scale has more digits than before.
void SourceRows::update_schema(const SqlRows& rows) {
  const auto& columns = rows.columns();
  const std::size_t count = columns.size() - query_.instants.size();
  scales_.resize(count);
  temporal_.assign(count, Temporal::kNone);
  Schema schema{.type = Type::kStruct};
  if (!origin_.table.empty()) schema.name = origin_.table;
  for (std::size_t index = 0; index < count; ++index) {
    const SqlRows::Column& column = columns[index];
    bool optional = !origin_.not_null.contains(column.name);
    for (std::size_t row = 0; !optional && row < rows.size(); ++row) optional = !rows.at(row, index);
    if (optional) origin_.not_null.erase(column.name);
    const bool has_free_scale = dialect_->has_free_scale(column);
    if (!has_free_scale) scales_[index] = 0;
    std::int64_t integer_digits = 0;
    for (std::size_t row = 0; has_free_scale && row < rows.size(); ++row) {
      const auto number = Decimal::parse(rows.at(row, index).value_or("0"));
      if (!number || *number == Decimal()) continue;
      scales_[index] = std::max(scales_[index], number->scale());
      integer_digits = std::max(integer_digits, static_cast<std::int64_t>(number->precision()) - number->scale());
    }
    SchemaRef type = schema_of_column(column, optional, options_.mapping, scales_[index]);
    if (type->is(kDecimal)) type = with_precision(std::move(type), column, integer_digits);
    if (type->is(kDate)) temporal_[index] = Temporal::kDay;
    const bool is_text = is_lossless() && column.has_microseconds;
    if (std::ranges::count(query_.instants, column.name) > 0) {
      temporal_[index] = Temporal::kServerInstant;
      type = iso_schema("ZonedTimestamp", optional);
    } else if (type->is(kTime) && column.is_local) {
      temporal_[index] = is_text ? Temporal::kClockText : Temporal::kClock;
      if (is_text) type = iso_schema("IsoTime", optional);
    } else if (type->is(kTimestamp)) {
      temporal_[index] = is_text ? Temporal::kInstantText : Temporal::kInstant;
      type = is_text ? iso_schema(shows_wall_clock(column) ? "IsoTimestamp" : "ZonedTimestamp", optional)
                     : timestamp_schema(options_.form, optional);
    }
    schema.fields.push_back({column.name, std::move(type)});
  }
  if (!schema_ || !(*schema_ == schema)) schema_ = std::make_shared<const Schema>(std::move(schema));
}

SourceRecord SourceRows::record_of(const SqlRows& rows, std::size_t row) const {
  SourceRecord out{.partition = origin_.partition, .offset = offset(), .topic = origin_.topic};
  SchemaRef schema = schema_;
  Value::Struct fields;
  fields.fields.reserve(temporal_.size());
  for (std::size_t index = 0; index < temporal_.size(); ++index) {
    const SqlRows::Column& column = rows.columns()[index];
    const auto text = rows.at(row, index);
    const bool is_converted = temporal_[index] == Temporal::kServerInstant;
    auto value = !text ? Value() : (is_converted ? server_instant(rows, row, index) : value_at(column, index, *text));
    if (!value) {
      if (!out.error)
        out.error = Error{Errc::kMalformed, fmt::format("column {}: {}", column.name, value.error().message)};
      Schema with_text = *schema;
      with_text.fields[index].schema = schema_of(Type::kString, true);
      schema = std::make_shared<const Schema>(std::move(with_text));
      value = Value(text.value_or(""));
    }
    fields.fields.push_back(std::move(*value));
  }
  out.value = {std::move(schema), std::move(fields)};
  return out;
}

// The server converts the value, because only it knows its zone, and which of two equal local times is stored.
Result<Value> SourceRows::server_instant(const SqlRows& rows, std::size_t row, std::size_t index) const {
  DOHLE_TRY(dialect_->micros_of(rows.text(row, index)));  // rejects 0000-00-00
  const auto at = std::ranges::find(query_.instants, rows.columns()[index].name);
  const std::size_t appended = temporal_.size() + static_cast<std::size_t>(at - query_.instants.begin());
  const auto micros = parse_number<std::int64_t>(rows.text(row, appended));
  if (!micros) return fail(Errc::kMalformed, "the server cannot convert the value to UTC; set db.timezone");
  std::string out = timestamp_text(*micros);
  out[out.find(' ')] = 'T';
  return out + 'Z';
}

Result<Value> SourceRows::clock_value(Temporal kind, std::string_view text) const {
  static const SchemaRef kClockSchema = logical_schema(kTime);
  DOHLE_ASSIGN(const Value shown, dialect_->value_of(*kClockSchema, text));
  std::string_view fraction = text.substr(std::min(text.find('.'), text.size()));
  const std::int64_t micros = take_prefix(fraction, ".") ? take_fraction_micros(fraction) % 1000 : 0;
  const std::int64_t nanos = nanos_of(text);
  const std::int64_t in_utc = options_.times.read_time((*shown.as<std::int64_t>() * 1000) + micros);
  if (kind == Temporal::kClockText) {
    DOHLE_ASSIGN(const std::string out, time_of_day_text(in_utc));
    return out + (nanos == 0 ? "Z" : fmt::format("{:03}Z", nanos));
  }
  if ((micros != 0 || nanos != 0) && options_.form != TimestampForm::kLogical) return finer_than_milliseconds();
  return ms_of(in_utc);
}

// In UTC. A local time that db.timezone skips names no instant, and stays as it is, without the Z.
Result<Value> SourceRows::instant_text(const SqlRows::Column& column, std::string_view text) const {
  if (text.ends_with("infinity")) return text;
  DOHLE_ASSIGN(const std::int64_t shown, dialect_->micros_of(text));
  const TimeZone zone = shows_wall_clock(column) ? options_.times.zone : TimeZone();
  const std::int64_t moment = zone.moment_of(shown);
  const bool is_instant = zone.local_of(moment) == shown;
  std::string out = timestamp_text(is_instant ? moment : shown);
  out[out.find(' ')] = 'T';
  if (const std::int64_t nanos = nanos_of(text); nanos != 0) out += fmt::format("{:03}", nanos);
  if (is_instant) out += 'Z';
  return out;
}

Result<Value> SourceRows::value_at(const SqlRows::Column& column, std::size_t index, std::string_view text) const {
  const Schema& schema = *schema_->fields[index].schema;
  const TimeRules& times = options_.times;
  if (temporal_[index] == Temporal::kNone) return dialect_->value_of(schema, text);
  if (temporal_[index] == Temporal::kInstantText) return instant_text(column, text);
  if (temporal_[index] == Temporal::kClock || temporal_[index] == Temporal::kClockText)
    return clock_value(temporal_[index], text);
  if (text == "infinity" || text == "-infinity") {
    if (schema.is(kTimestamp)) return text == "infinity" ? kEndlessMs : kBeginlessMs;
    return fail(Errc::kMalformed,
                fmt::format("{} fits only a timestamp with timestamp.granularity=connect_logical", text));
  }
  DOHLE_ASSIGN(std::int64_t micros, dialect_->micros_of(text));
  micros = times.read_date(micros);
  if (temporal_[index] == Temporal::kInstant) {
    return timestamp_value(options_.form, shows_wall_clock(column) ? times.zone.moment_of(micros) : micros, times.zone,
                           nanos_of(text));
  }
  if (micros % kMicrosOfDay != 0) return fail(Errc::kMalformed, fmt::format("the date '{}' has a time of day", text));
  return day_of(micros);
}

}  // namespace dohle::connect
