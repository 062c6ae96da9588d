// TimestampConverter: times as texts, numbers, Dates, Times and Timestamps.
#include <array>

#include <absl/time/time.h>
#include <fmt/format.h>

#include <runtime/live/system.h>

#include "data/simple_date_format.h"
#include "data/text_values.h"
#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

enum class Form : std::uint8_t { kText, kUnix, kDate, kTime, kTimestamp };
constexpr std::array<std::string_view, 5> kForms{"string", "unix", "Date", "Time", "Timestamp"};

struct Precision {
  std::string_view name;
  absl::Duration unit;
};
constexpr std::array kPrecisions{
    Precision{"seconds", absl::Seconds(1)}, Precision{"milliseconds", absl::Milliseconds(1)},
    Precision{"microseconds", absl::Microseconds(1)}, Precision{"nanoseconds", absl::Nanoseconds(1)}};

std::int64_t floor_to_day(std::int64_t ms) { return (ms >= 0 ? ms : ms - kDayMs + 1) / kDayMs * kDayMs; }

class TimestampConverter final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    field_ = config.text("field");
    for (std::size_t i = 0; i < kForms.size(); ++i) {
      if (config.is("target.type", kForms[i])) target_ = static_cast<Form>(i);
    }
    for (const Precision& precision : kPrecisions) {
      if (config.is("unix.precision", precision.name)) unit_ = precision.unit;
    }
    const std::string& format = config.text("format");
    if (format.find_first_not_of(" \t") != std::string::npos) {
      DOHLE_ASSIGN(format_, SimpleDateFormat::make(format));
    } else if (target_ == Form::kText) {
      return fail(Errc::kInvalidConfig, "target.type=string needs a format");
    }
    now_ms_ = runtime::make_system_clock()->wall_ms();
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (!data.schema) {
      if (field_.empty() || data.value.is_null()) {
        DOHLE_ASSIGN(data.value, convert(nullptr, data.value));
        return {};
      }
      DOHLE_ASSIGN(Value::Map * map, map_of(data));
      const Value* value = data.value.find(field_);
      DOHLE_ASSIGN(Value converted, convert(nullptr, value == nullptr ? Value() : *value));
      put_entry(*map, field_, std::move(converted));
      return {};
    }
    if (field_.empty()) {
      DOHLE_ASSIGN(data.value, convert(data.schema.get(), data.value));
      data.schema = target_schema(data.schema->optional);
      return {};
    }
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& from) { return schema_for(from); }));
    if (!data.value.is_null()) {
      DOHLE_ASSIGN(const Value::Struct* from, struct_of(data));
      DOHLE_ASSIGN(data.value, convert_field(*data.schema, *from));
    }
    data.schema = std::move(schema);
    return {};
  }

 private:
  [[nodiscard]] SchemaRef target_schema(bool optional) const {
    switch (target_) {
      case Form::kText:
        return schema_of(Type::kString, optional);
      case Form::kUnix:
        return schema_of(Type::kInt64, optional);
      case Form::kDate:
        return logical_schema(kDate, optional);
      case Form::kTime:
        return logical_schema(kTime, optional);
      default:
        return logical_schema(kTimestamp, optional);
    }
  }

  [[nodiscard]] Result<Schema> schema_for(const Schema& from) const {
    if (from.type != Type::kStruct) return fail(Errc::kMalformed, "it requires a struct when a field is named");
    Schema out = from;
    for (Field& field : out.fields) {
      if (field.name == field_) field.schema = target_schema(field.schema->optional);
    }
    if (const auto* otherwise = from.default_value.as<Value::Struct>()) {
      DOHLE_ASSIGN(out.default_value, convert_field(from, *otherwise));
    }
    return out;
  }

  [[nodiscard]] Result<Value::Struct> convert_field(const Schema& schema, const Value::Struct& fields) const {
    return convert_fields(schema, fields, [&](const Field& field, const Value& value) {
      return field.name == field_ ? convert(field.schema.get(), value) : value;
    });
  }

  [[nodiscard]] Result<Value> convert(const Schema* schema, const Value& value) const {
    const bool can_be_time = schema == nullptr || schema->type == Type::kInt64 || schema->type == Type::kString ||
                             schema->is(kDate) || schema->is(kTime);
    if (!can_be_time) return fail(Errc::kMalformed, "a 64-bit integer, a string or a time is required");
    if (value.is_null()) return Value();
    DOHLE_ASSIGN(const absl::Time time, time_of(schema, value));
    DOHLE_ASSIGN(const std::int64_t ms, units_since_epoch(time, absl::Milliseconds(1)));
    switch (target_) {
      case Form::kText:
        return is_lenient_ ? format_->format(ms) : format_->format_with_fraction(time);
      case Form::kUnix:
        return units_since_epoch(time, unit_);
      // Without a schema that says that it counts days, a date is a moment.
      case Form::kDate:
        return schema == nullptr ? floor_to_day(ms) : floor_to_day(ms) / kDayMs;
      case Form::kTime:
        return ms - floor_to_day(ms);
      default:
        return ms;
    }
  }

  [[nodiscard]] Result<absl::Time> time_of(const Schema* schema, const Value& value) const {
    if (const auto moment = moment_of(schema, value)) return absl::FromUnixMillis(*moment);
    const auto* number = value.as<std::int64_t>();
    if (number != nullptr && (schema == nullptr || schema->type == Type::kInt64)) {
      const absl::Duration since_epoch = unit_ * *number;
      return absl::UnixEpoch() + (is_lenient_ ? absl::Trunc(since_epoch, absl::Milliseconds(1)) : since_epoch);
    }
    const auto* text = value.as<std::string>();
    if (text == nullptr) return fail(Errc::kMalformed, "a 64-bit integer, a string or a time is required");
    if (!format_) return fail(Errc::kMalformed, "a string can only be parsed with a format");
    if (const auto time = is_lenient_ ? std::nullopt : format_->parse_strictly(*text, now_ms_)) return *time;
    const auto ms = format_->parse(*text, now_ms_);
    if (ms && is_lenient_) return absl::FromUnixMillis(*ms);
    return fail(Errc::kMalformed, fmt::format("'{}' does not match the time format{}", *text,
                                              ms ? "; the transform's setting lenient=true accepts it" : ""));
  }

  // Saturates if the transform is lenient.
  [[nodiscard]] Result<std::int64_t> units_since_epoch(absl::Time time, absl::Duration unit) const {
    const absl::Duration since_epoch = time - absl::UnixEpoch();
    if (is_lenient_) return since_epoch / unit;
    const absl::Duration whole = absl::Floor(since_epoch, unit);
    if (const std::int64_t count = whole / unit; unit * count == whole) return count;
    return fail(Errc::kMalformed, "the time does not fit into 64 bits; check unix.precision");
  }

  std::string field_;
  Form target_ = Form::kTimestamp;
  absl::Duration unit_ = absl::Milliseconds(1);
  std::optional<SimpleDateFormat> format_;
  std::int64_t now_ms_ = 0;
};

}  // namespace

TransformPlugin timestamp_converter(Part part) {
  const ConfigKeys keys{
      {.name = "field", .otherwise = "", .about = "The field; if unset, the whole key or value is converted."},
      {.name = "target.type", .about = "The target type.", .allowed = {"string", "unix", "Date", "Time", "Timestamp"}},
      {.name = "format", .otherwise = "", .about = "The format of strings, as a SimpleDateFormat pattern: yyyy-MM-dd."},
      {.name = "unix.precision",
       .otherwise = "milliseconds",
       .about = "The precision of Unix times.",
       .allowed = {"seconds", "milliseconds", "microseconds", "nanoseconds"}},
      lenient_key("Whether S counts milliseconds, and invalid dates and trailing text are accepted, as in Kafka."),
      kWithDefaultsKey};
  return part_plugin<TimestampConverter>("TimestampConverter", part, keys);
}

}  // namespace dohle::connect
