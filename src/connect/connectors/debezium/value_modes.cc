#include "connectors/debezium/value_modes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <base/base64.h>
#include <base/hex.h>

#include "connectors/debezium/shared_settings.h"

namespace dohle::connect::debezium {
namespace {

// `names` are in the order of the enumeration. The first one is the default.
template <typename Mode>
Mode mode_of(const Config& config, std::string_view key, std::initializer_list<std::string_view> names) {
  const auto* const at = std::ranges::find(names, word(config, key));
  return static_cast<Mode>(at == names.end() ? 0 : at - names.begin());
}

}  // namespace

ValueModes ValueModes::of(const Config& config) {
  return {.numbers = mode_of<Numbers>(config, "decimal.handling.mode", {"precise", "double", "string"}),
          .times = mode_of<Times>(
              config, "time.precision.mode",
              {"adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"}),
          .binary = mode_of<Binary>(config, "binary.handling.mode", {"bytes", "base64", "base64-url-safe", "hex"}),
          .intervals_as_text = word(config, "interval.handling.mode") == "string",
          .approximates_months = word(config, "interval.handling.mode") == "numeric",
          .hstore_as_map = word(config, "hstore.handling.mode") == "map",
          .unknown_types = mode_of<UnknownTypes>(config, "include.unknown.datatypes", {"false", "true", "text", ""}),
          .money_digits = static_cast<std::int32_t>(config.number("money.fraction.digits")),
          .placeholder = config.text("unavailable.value.placeholder"),
          .has_precise_unsigned = config.is("bigint.unsigned.handling.mode", "precise"),
          .adjusts_years = config.flag("enable.time.adjuster"),
          .tolerates_failures = !config.is("event.converting.failure.handling.mode", "fail"),
          .zero_dates = mode_of<ZeroDates>(config, "zero.date.handling.mode", {"fail", "null", "epoch"})};
}

Schema semantic_schema(Type type, std::string_view name) {
  return {.type = type, .name = std::string(name), .version = 1};
}

Schema numeric_schema(ValueModes::Numbers mode, std::int32_t precision, std::int32_t scale) {
  if (mode == ValueModes::Numbers::kDouble) return {.type = Type::kFloat64};
  if (mode == ValueModes::Numbers::kString) return {.type = Type::kString};
  Schema out = *decimal_schema(scale);
  out.parameters.emplace_back("connect.decimal.precision", std::to_string(precision));
  return out;
}

Schema bits_schema(std::int32_t length) {
  if (length == 1) return {.type = Type::kBoolean};
  Schema out = semantic_schema(Type::kBytes, "io.debezium.data.Bits");
  out.parameters = {{"length", std::to_string(length)}};
  return out;
}

Schema spatial_schema(bool is_point) {
  Schema out = semantic_schema(Type::kStruct,
                               is_point ? "io.debezium.data.geometry.Point" : "io.debezium.data.geometry.Geometry");
  out.doc = is_point ? "Geometry (POINT)" : "Geometry";
  if (is_point) out.fields = {{"x", schema_of(Type::kFloat64)}, {"y", schema_of(Type::kFloat64)}};
  out.fields.push_back({"wkb", schema_of(Type::kBytes, is_point)});
  out.fields.push_back({"srid", schema_of(Type::kInt32, true)});
  return out;
}

Schema date_schema(ValueModes::Times mode) {
  if (mode == ValueModes::Times::kIso) return semantic_schema(Type::kString, "io.debezium.time.IsoDate");
  return semantic_schema(Type::kInt32, mode == ValueModes::Times::kConnect ? kDate : "io.debezium.time.Date");
}

Schema local_time_schema(ValueModes::Times mode, bool has_date, std::int32_t digits) {
  using Times = ValueModes::Times;
  const std::string kind = has_date ? "Timestamp" : "Time";
  if (mode == Times::kConnect) return *logical_schema(has_date ? kTimestamp : kTime);
  if (mode == Times::kIso) return semantic_schema(Type::kString, "io.debezium.time.Iso" + kind);
  if (mode == Times::kNanos) return semantic_schema(Type::kInt64, "io.debezium.time.Nano" + kind);
  const bool in_millis = digits <= 3 && (mode == Times::kAdaptive || (mode == Times::kMicroTime && has_date));
  if (in_millis) return semantic_schema(has_date ? Type::kInt64 : Type::kInt32, "io.debezium.time." + kind);
  return semantic_schema(Type::kInt64, "io.debezium.time.Micro" + kind);
}

Value binary_value(std::string bytes, ValueModes::Binary mode) {
  if (mode == ValueModes::Binary::kBytes) return Value::Octets{std::move(bytes)};
  if (mode == ValueModes::Binary::kHex) return hex_encode(bytes);
  std::string out = (mode == ValueModes::Binary::kBase64 ? base64_encode : base64url_encode)(as_bytes(bytes));
  out.resize((out.size() + 3) / 4 * 4, '=');  // the URL form is padded too
  return out;
}

}  // namespace dohle::connect::debezium
