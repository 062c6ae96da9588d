#include "connectors/jdbc/debezium_columns.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include <connect/json_text.h>

#include "connectors/jdbc/sink_table.h"
#include "data/text_syntax.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

using ValueForm = DebeziumColumn::Form;

struct SemanticType {
  std::string_view name;
  ValueForm form;
  std::string_view in_postgres;  // empty: the field stays as it is
  std::string_view in_mariadb;
  std::int64_t nanos_per_unit = 1;
};

// Times without a zone are written as they were read, whatever use.time.zone is.
constexpr auto kSemanticTypes = std::to_array<SemanticType>({
    {kTimestamp, ValueForm::kTimestamp, "TIMESTAMP(6)", "DATETIME(6)", 1'000'000},
    {"io.debezium.time.Timestamp", ValueForm::kTimestamp, "TIMESTAMP(6)", "DATETIME(6)", 1'000'000},
    {"io.debezium.time.MicroTimestamp", ValueForm::kTimestamp, "TIMESTAMP(6)", "DATETIME(6)", 1000},
    {"io.debezium.time.NanoTimestamp", ValueForm::kTimestamp, "TIMESTAMP(6)", "DATETIME(6)"},
    {kTime, ValueForm::kTime, "TIME(6)", "TIME(6)", 1'000'000},
    {"io.debezium.time.Time", ValueForm::kTime, "TIME(6)", "TIME(6)", 1'000'000},
    {"io.debezium.time.MicroTime", ValueForm::kTime, "TIME(6)", "TIME(6)", 1000},
    {"io.debezium.time.NanoTime", ValueForm::kTime, "TIME(6)", "TIME(6)"},
    {"io.debezium.time.ZonedTimestamp", ValueForm::kUnchanged, "TIMESTAMPTZ(6)", "DATETIME(6)"},
    {"io.debezium.time.IsoTimestamp", ValueForm::kUnchanged, "TIMESTAMP(6)", "DATETIME(6)"},
    {"io.debezium.time.IsoTime", ValueForm::kIsoTime, "TIME(6)", "TIME(6)"},
    {"io.debezium.time.ZonedTime", ValueForm::kZonedTime, "TIMETZ(6)", "TIME(6)"},
    {"io.debezium.time.MicroDuration", ValueForm::kDuration, "INTERVAL", ""},
    {"io.debezium.time.Interval", ValueForm::kUnchanged, "INTERVAL", ""},
    {"io.debezium.time.Year", ValueForm::kUnchanged, "", "YEAR"},
    {"io.debezium.data.VariableScaleDecimal", ValueForm::kDecimalStruct, "NUMERIC", "DECIMAL(65,30)"},
    {"io.debezium.data.Bits", ValueForm::kBits, "BIT VARYING", "VARBINARY(256)"},
    {"io.debezium.data.Json", ValueForm::kUnchanged, "JSON", "JSON"},
    {"io.debezium.data.Uuid", ValueForm::kUnchanged, "UUID", ""},
    {"io.debezium.data.Xml", ValueForm::kUnchanged, "XML", ""},
    {"io.debezium.data.Ltree", ValueForm::kUnchanged, "LTREE", ""},
    {"io.debezium.data.geometry.Point", ValueForm::kPoint, "POINT", ""},
});
constexpr SemanticType kMapType{"", ValueForm::kMap, "HSTORE", "JSON"};

// Oracle and SQL Server get the counterpart of MariaDB's type, unless they can keep an offset or more digits.
std::string_view type_in(DebeziumColumn::Target::Kind database, const SemanticType& type) {
  using enum DebeziumColumn::Target::Kind;
  if (database == kPostgres) return type.in_postgres;
  if (database == kMariaDb) return type.in_mariadb;
  if (database == kSqlite) {
    if (type.form == ValueForm::kUnchanged && type.in_mariadb == "DATETIME(6)") return "TIMESTAMP";
    return type.form == ValueForm::kIsoTime ? "TIME" : "";
  }
  const auto either = [&](std::string_view oracle, std::string_view sql_server) {
    return database == kOracle ? oracle : sql_server;
  };
  if (type.name.ends_with("ZonedTimestamp")) return either("TIMESTAMP(6) WITH TIME ZONE", "datetimeoffset");
  if (type.in_mariadb == "DATETIME(6)") return either("TIMESTAMP(6)", "datetime2");
  if (type.in_mariadb == "TIME(6)") return either("TIMESTAMP(6)", "time(7)");
  if (type.in_mariadb == "JSON" || type.in_postgres == "XML") return either("CLOB", "nvarchar(max)");
  if (type.form == ValueForm::kDecimalStruct) return either("NUMBER", "decimal(38,18)");
  return type.form == ValueForm::kBits ? either("RAW(2000)", "varbinary(900)") : "";
}

std::string_view schema_parameter(const Schema& schema, std::string_view name) {
  const auto at = std::ranges::find(schema.parameters, name, &std::pair<std::string, std::string>::first);
  return at == schema.parameters.end() ? std::string_view() : at->second;
}

template <typename T>
const T* struct_field(const Schema& schema, const Value& value, std::string_view name) {
  const auto index = schema.field(name);
  const auto* fields = value.as<Value::Struct>();
  return index && fields != nullptr && *index < fields->fields.size() ? fields->fields[*index].as<T>() : nullptr;
}

std::unexpected<Error> invalid_for(const Schema& schema) {
  return fail(Errc::kMalformed, fmt::format("the value is not a valid {}", schema.name.value_or("map")));
}

Result<Value> decimal_of_struct(const Schema& schema, const Value& value) {
  const auto* scale = struct_field<std::int64_t>(schema, value, "scale");
  const auto* digits = struct_field<Value::Octets>(schema, value, "value");
  if (scale == nullptr || digits == nullptr || *scale < INT32_MIN || *scale > INT32_MAX) return invalid_for(schema);
  const auto number = Decimal::from_unscaled(as_bytes(digits->bytes), static_cast<std::int32_t>(*scale));
  if (!number) return invalid_for(schema);
  return number->to_plain_string();
}

// PostgreSQL's point has no reference system.
Result<Value> point_of_struct(const Schema& schema, const Value& value) {
  const auto* x = struct_field<double>(schema, value, "x");
  const auto* y = struct_field<double>(schema, value, "y");
  const auto* srid = struct_field<std::int64_t>(schema, value, "srid");
  if (x == nullptr || y == nullptr) return invalid_for(schema);
  if (srid != nullptr && *srid != 0) return fail(Errc::kMalformed, "a point with an SRID is not supported");
  return fmt::format("({},{})", *x, *y);
}

std::string hstore_text(const Value::Map& map) {
  const auto in_quotes = [](const Value& value) {
    if (value.is_null()) return std::string("NULL");
    std::string out;
    append_backslash_quoted(out, to_text(SchemaAndValue{{}, value}));
    return out;
  };
  return joined(0, map.size(), ",",
                [&](std::size_t i) { return in_quotes(map[i].key) + "=>" + in_quotes(map[i].value); });
}

// "12:00:00.5Z" as the time of day in `zone`.
Result<Value> time_in_zone(const Schema& schema, std::string_view text, const TimeZone& zone) {
  const auto end = std::min(text.find_first_of("Z+-"), text.size());
  const auto offset = TimeZone::fixed_offset_seconds(text.substr(end));
  const auto micros = parse_timestamp("1970-01-01 " + std::string(text.substr(0, end)));
  if (!offset || !micros) return invalid_for(schema);
  const std::int64_t shift = zone.local_of(0) - (std::int64_t{*offset} * 1'000'000);
  if (shift == 0) return text.substr(0, end);  // also 24:00:00
  constexpr std::size_t kThroughMicros = std::string_view("00:00:00.000000").size();
  DOHLE_ASSIGN(std::string out, time_of_day_text(*micros + shift - (day_of(*micros + shift) * kMicrosOfDay)));
  return out.append(text.substr(0, end).substr(std::min(end, kThroughMicros)));
}

bool contains_unavailable(const Value& value) {
  if (is_unavailable(value)) return true;
  if (const auto* row = value.as<Value::Struct>()) return std::ranges::any_of(row->fields, contains_unavailable);
  const auto* map = value.as<Value::Map>();
  return map != nullptr && std::ranges::any_of(*map, contains_unavailable, &Value::Entry::value);
}

}  // namespace

bool is_unavailable(const Value& value) {
  constexpr std::string_view kInHstore = R"({"__debezium_unavailable_value":"__debezium_unavailable_value"})";
  constexpr std::string_view kInUuidArray = "b68a35a7-17ad-35b3-af2a-ae46edb4545a";  // Java's name-based UUID of it
  if (const auto* text = value.as<std::string>()) return *text == kUnavailableValue || *text == kInHstore;
  if (const auto* octets = value.as<Value::Octets>()) return octets->bytes == kUnavailableValue;
  if (const auto* list = value.as<Value::List>()) {
    if (list->size() == 1) return is_unavailable(list->front()) || list->front() == Value(kInUuidArray);
    // An array of integers has one byte in each element.
    return std::ranges::equal(*list, kUnavailableValue,
                              [](const Value& element, char byte) { return element == Value(std::int64_t{byte}); });
  }
  const auto* map = value.as<Value::Map>();
  return map != nullptr && map->size() == 1 && is_unavailable(map->front().key);
}

Result<> check_available(const Value& value) {
  if (!contains_unavailable(value)) return {};
  return fail(Errc::kMalformed,
              "a record has the placeholder for a large value that PostgreSQL did not change; with REPLICA IDENTITY "
              "FULL, later changes have such values, and behavior.on.unavailable.values=write stores the placeholder");
}

ConfigKey unavailable_values_key() {
  return {.name = "behavior.on.unavailable.values",
          .otherwise = "fail",
          .about = "What happens to a record that would store Debezium's placeholder for an unchanged large value.",
          .allowed = {"fail", "write"}};
}

DebeziumColumn::Target DebeziumColumn::Target::of(const Dialect& dialect, const TimeZone& zone) {
  if (&dialect == &mariadb_dialect()) return {Kind::kMariaDb, zone};
  if (&dialect == &sqlite_dialect()) return {Kind::kSqlite, {}};
  if (&dialect == &oracle_dialect()) return {Kind::kOracle, zone};
  return {&dialect == &sql_server_dialect() ? Kind::kSqlServer : Kind::kPostgres, zone};
}

Result<DebeziumColumn> DebeziumColumn::of(const SchemaRef& schema, const Target& target) {
  DebeziumColumn out;
  out.target_ = target;
  out.original_ = schema;
  Schema plain = *schema;
  // The type becomes part of a statement, so it must never come from a topic.
  std::erase_if(plain.parameters, [](const auto& parameter) { return parameter.first == kColumnTypeParameter; });
  const auto* known = std::ranges::find(kSemanticTypes, schema->name.value_or(""), &SemanticType::name);
  if (known == kSemanticTypes.end()) known = schema->type == Type::kMap ? &kMapType : nullptr;
  std::string type(known == nullptr ? "" : type_in(target.kind, *known));
  if (schema->is("io.debezium.time.Date")) {
    plain.name = std::string(kDate);
  } else if (schema->type == Type::kArray && schema->values) {
    DOHLE_ASSIGN(DebeziumColumn elements, of(schema->values, target));
    plain.values = elements.schema();
    const std::string_view element_type = schema_parameter(*plain.values, kColumnTypeParameter);
    if (target.is_postgres() && !element_type.empty()) type = std::string(element_type) + "[]";
    out.form_ = Form::kArray;
    out.elements_ = std::make_shared<const DebeziumColumn>(std::move(elements));
  } else if (known != nullptr && !type.empty()) {
    out.form_ = known->form;
    out.nanos_per_unit_ = known->nanos_per_unit;
  }
  if (out.form_ != Form::kUnchanged && out.form_ != Form::kArray)
    plain = {.type = Type::kString, .optional = schema->optional};
  if (out.form_ == Form::kBits) {
    constexpr std::size_t kMaxFixedBits = 1U << 20U;  // Debezium gives BIT VARYING the largest integer
    const std::string_view length = schema_parameter(*schema, "length");
    std::from_chars(length.data(), length.data() + length.size(), out.bits_);
    if (out.bits_ > kMaxFixedBits) out.bits_ = 0;
    if (out.bits_ > 0 && (target.is_postgres() || (target.kind == Target::Kind::kMariaDb && out.bits_ <= 64)))
      type = fmt::format("BIT({})", out.bits_);
    if (!target.is_postgres()) plain.type = Type::kBytes;
  }
  if (!type.empty()) plain.parameters = {{std::string(kColumnTypeParameter), type}};
  DOHLE_ASSIGN(plain.default_value, out.convert(schema->default_value));
  out.schema_ = std::make_shared<const Schema>(std::move(plain));
  return out;
}

Result<Value> DebeziumColumn::convert(const Value& value) const {
  if (form_ == Form::kUnchanged || value.is_null()) return value;
  if (form_ == Form::kDecimalStruct) return decimal_of_struct(*original_, value);
  if (form_ == Form::kPoint) return point_of_struct(*original_, value);
  if (const auto* number = value.as<std::int64_t>()) {
    if (form_ == Form::kDuration) return fmt::format("{} microseconds", *number);
    if (form_ == Form::kTimestamp || form_ == Form::kTime) return time_value(*number);
  } else if (const auto* text = value.as<std::string>(); text != nullptr && form_ == Form::kZonedTime) {
    return target_.is_postgres() ? value : time_in_zone(*original_, *text, target_.zone);
  } else if (text != nullptr && form_ == Form::kIsoTime) {
    return time_in_zone(*original_, *text, target_.zone);
  } else if (const auto* octets = value.as<Value::Octets>(); octets != nullptr && form_ == Form::kBits) {
    return bits_value(octets->bytes);
  } else if (const auto* map = value.as<Value::Map>(); map != nullptr && form_ == Form::kMap) {
    return target_.is_postgres() ? hstore_text(*map) : to_json(value);
  } else if (const auto* list = value.as<Value::List>(); list != nullptr && form_ == Form::kArray) {
    Value::List out;
    for (const Value& element : *list) {
      DOHLE_ASSIGN(out.emplace_back(), elements_->convert(element));
    }
    return out;
  }
  return invalid_for(*original_);
}

Result<Value> DebeziumColumn::time_value(std::int64_t number) const {
  // Debezium uses the same two numbers in every unit.
  if (form_ == Form::kTimestamp && (number == kEndlessMs || number == kBeginlessMs)) {
    return number > 0 ? "infinity" : "-infinity";
  }
  if (nanos_per_unit_ == 1 && number % 1000 != 0) {
    return fail(Errc::kMalformed, "the value has nanoseconds, but columns hold microseconds");
  }
  if (!is_in_calendar(number / (1'000'000 / nanos_per_unit_)))
    return fail(Errc::kMalformed, "the value is out of range");
  const std::int64_t micros = nanos_per_unit_ == 1 ? number / 1000 : number * (nanos_per_unit_ / 1000);
  if (form_ == Form::kTimestamp) return sql_timestamp_text(micros);
  // MySQL's TIME may be negative or longer than a day.
  const std::int64_t size = micros < 0 ? -micros : micros;
  return fmt::format("{}{:02}:{:02}:{:02}.{:06}", micros < 0 ? "-" : "", size / 3'600'000'000, size / 60'000'000 % 60,
                     size / 1'000'000 % 60, size % 1'000'000);
}

// Debezium's bytes are little-endian, without leading zeros.
Value DebeziumColumn::bits_value(const std::string& bytes) const {
  if (!target_.is_postgres()) return Value::Octets{std::string(bytes.rbegin(), bytes.rend())};
  std::string out;
  for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte)
    out += fmt::format("{:08b}", static_cast<std::uint8_t>(*byte));
  out.erase(0, out.find('1'));
  return out.insert(0, bits_ - std::min(bits_, out.size()), '0');
}

}  // namespace dohle::connect
