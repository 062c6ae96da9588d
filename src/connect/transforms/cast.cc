// Cast: gives fields, or a whole key or value, another type.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>

#include <base/ascii.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "data/java_text.h"
#include "data/text_values.h"
#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

constexpr std::array kTargets{Type::kInt8,    Type::kInt16,   Type::kInt32,   Type::kInt64,
                              Type::kFloat32, Type::kFloat64, Type::kBoolean, Type::kString};

std::optional<Type> type_named(std::string_view name) {
  const auto at =
      std::ranges::find_if(kTargets, [&](Type type) { return ascii_lower(to_string(type)) == ascii_lower(name); });
  return at == kTargets.end() ? std::nullopt : std::optional(*at);
}

std::unexpected<Error> out_of_range(const Value& value) {
  return fail(Errc::kMalformed, fmt::format("'{}' is not a number of the requested type", to_text(SchemaAndValue{{}, value})));
}

// A number of too many bits keeps its lowest, as in Java.
std::int64_t narrowed(std::int64_t number, Type to) {
  if (to == Type::kInt8) return static_cast<std::int8_t>(number);
  if (to == Type::kInt16) return static_cast<std::int16_t>(number);
  return to == Type::kInt32 ? static_cast<std::int32_t>(number) : number;
}

// Without a fraction; what is too large becomes the largest.
std::int64_t whole_of(double number, Type to) {
  const double most = to == Type::kInt64 ? 0x1p63 : 0x1p31;
  if (std::isnan(number)) return 0;
  if (number >= most) return to == Type::kInt64 ? INT64_MAX : INT32_MAX;
  if (number < -most) return to == Type::kInt64 ? INT64_MIN : INT32_MIN;
  return static_cast<std::int64_t>(number);
}

Result<Value> integer_of(const Value& value, Type to) {
  if (const auto* number = value.as<std::int64_t>()) return narrowed(*number, to);
  if (const auto* number = value.as<double>()) return narrowed(whole_of(*number, to), to);
  if (const auto* truth = value.as<bool>()) return *truth ? 1 : 0;
  if (const auto* number = value.as<Decimal>()) {
    DOHLE_ASSIGN(const std::int64_t whole, number->to_int64());
    return narrowed(whole, to);
  }
  const auto* text = value.as<std::string>();
  if (text == nullptr) return out_of_range(value);
  std::string_view digits = *text;
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  const auto number = parse_number<std::int64_t>(digits);
  if (!number || narrowed(*number, to) != *number) return out_of_range(value);
  return *number;
}

// "1e5", "-Infinity", "0.5f"
std::optional<double> read_double(std::string_view text) {
  text = trimmed(text);
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  if (text == "NaN") return std::nan("");
  if (text == "Infinity") return is_negative ? -HUGE_VAL : HUGE_VAL;
  if (!text.empty() && std::string_view("fFdD").find(text.back()) != std::string_view::npos) text.remove_suffix(1);
  if (text.empty() || text.find_first_not_of("0123456789.eE+-") != std::string_view::npos) return std::nullopt;
  const std::string whole(text);
  char* end = nullptr;
  const double out = std::strtod(whole.c_str(), &end);
  if (end != whole.c_str() + whole.size()) return std::nullopt;
  return is_negative ? -out : out;
}

Result<Value> float_of(const Schema* schema, const Value& value, Type to) {
  double out = 0;
  if (const auto* number = value.as<std::int64_t>()) {
    out = static_cast<double>(*number);
  } else if (const auto* real = value.as<double>()) {
    out = schema != nullptr && schema->type == Type::kFloat32 ? double{static_cast<float>(*real)} : *real;
  } else if (const auto* truth = value.as<bool>()) {
    out = *truth ? 1 : 0;
  } else if (const auto* decimal = value.as<Decimal>()) {
    out = decimal->to_double();
  } else if (const auto* text = value.as<std::string>()) {
    const auto read = read_double(*text);
    if (!read) return out_of_range(value);
    out = *read;
  } else {
    return out_of_range(value);
  }
  if (to == Type::kFloat64) return out;
  const auto narrow = static_cast<float>(out);
  if (schema != nullptr || !std::isfinite(narrow)) return double{narrow};
  // Where no schema says that it is a short one, the number that its digits mean is written with no others.
  return std::strtod(java_float(narrow).c_str(), nullptr);
}

Result<Value> boolean_of(const Value& value) {
  if (value.as<bool>() != nullptr) return value;
  if (const auto* text = value.as<std::string>()) return ascii_lower(*text) == "true";
  DOHLE_ASSIGN(const Value number, integer_of(value, Type::kInt64));
  return *number.as<std::int64_t>() != 0;
}

Result<Value> cast_as_java(const Schema* schema, const Value& value, Type to) {
  if (value.is_null()) return Value();
  if (value.as<Value::List>() != nullptr || value.as<Value::Map>() != nullptr || value.as<Value::Struct>() != nullptr) {
    return fail(Errc::kMalformed, "neither a list nor a map or struct can be cast");
  }
  if (to == Type::kString) {
    const auto moment = moment_of(schema, value);
    if (moment) return moment_text(*moment);
    return to_text(SchemaAndValue{schema == nullptr ? SchemaRef() : std::make_shared<const Schema>(*schema), value});
  }
  if (to == Type::kBoolean) return boolean_of(value);
  if (to == Type::kFloat32 || to == Type::kFloat64) return float_of(schema, value, to);
  return integer_of(value, to);
}

// Whether `result` has the meaning of `value`. A cast may drop a fraction or the last digits of a float.
bool keeps_meaning(const Value& value, const Value& result, Type to) {
  if (value.is_null() || to == Type::kString) return true;
  const auto* text = value.as<std::string>();
  if (text != nullptr && to == Type::kBoolean) return ascii_lower(*text) == "true" || ascii_lower(*text) == "false";
  const double number = *float_of(nullptr, value, Type::kFloat64).value_or(0.0).as<double>();
  if (const auto* truth = result.as<bool>()) return !std::isnan(number) && *truth == (number != 0);
  if (const auto* real = result.as<double>()) {
    const bool was_infinite = std::isinf(number) && (value.as<double>() != nullptr || (text && text->contains("Inf")));
    return !std::isinf(*real) || was_infinite;
  }
  if (value.as<double>() != nullptr && !(number >= -0x1p63 && number < 0x1p63)) return false;
  return integer_of(value, Type::kInt64).value_or(Value()) == result;
}

class Cast final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    for (const std::string& one : config.list("spec")) {
      const std::size_t colon = one.find(':');
      const std::string_view name = trimmed(std::string_view(one).substr(colon == std::string::npos ? 0 : colon + 1));
      const auto type = type_named(name);
      if (!type) {
        return fail(Errc::kInvalidConfig, fmt::format("spec has the type '{}'; valid types are int8, int16, int32, "
                                                      "int64, float32, float64, boolean and string",
                                                      name));
      }
      if (colon == std::string::npos) {
        whole_ = type;
      } else {
        casts_.emplace_back(trimmed(std::string_view(one).substr(0, colon)), *type);
      }
    }
    if (whole_ && !casts_.empty()) {
      return fail(Errc::kInvalidConfig, "spec cannot have both a type for the whole value and types for fields");
    }
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (data.value.is_null()) return {};
    if (!data.schema) return change_without_schema(data);
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& from) { return schema_for(from); }));
    if (whole_) {
      DOHLE_ASSIGN(data.value, cast_value(data.schema.get(), data.value, *whole_));
    } else {
      DOHLE_ASSIGN(const Value::Struct* from, struct_of(data));
      const auto cast_field = [&](const Field& field, const Value& value) {
        const auto type = cast_of(field.name);
        return type ? cast_value(field.schema.get(), value, *type) : value;
      };
      DOHLE_ASSIGN(data.value, convert_fields(*data.schema, *from, cast_field));
    }
    data.schema = std::move(schema);
    return {};
  }

 private:
  [[nodiscard]] Result<Value> cast_value(const Schema* schema, const Value& value, Type to) const {
    DOHLE_ASSIGN(Value result, cast_as_java(schema, value, to));
    if (is_lenient_ || keeps_meaning(value, result, to)) return result;
    return fail(Errc::kMalformed,
                fmt::format("'{}' is not a valid {}; the transform's setting lenient=true makes it {}",
                            to_text(SchemaAndValue{{}, value}), ascii_lower(to_string(to)),
                            to_text(SchemaAndValue{{}, result})));
  }

  [[nodiscard]] std::optional<Type> cast_of(std::string_view field) const {
    const auto at = std::ranges::find(casts_, field, &std::pair<std::string, Type>::first);
    return at == casts_.end() ? std::nullopt : std::optional(at->second);
  }

  Result<> change_without_schema(SchemaAndValue& data) {
    if (whole_) {
      DOHLE_ASSIGN(data.value, cast_value(nullptr, data.value, *whole_));
      return {};
    }
    DOHLE_ASSIGN(Value::Map * map, map_of(data));
    for (const auto& [field, type] : casts_) {
      const Value* value = data.value.find(field);
      DOHLE_ASSIGN(Value changed, cast_value(nullptr, value == nullptr ? Value() : *value, type));
      put_entry(*map, field, std::move(changed));
    }
    return {};
  }

  [[nodiscard]] Result<Schema> schema_for(const Schema& from) const {
    Schema out = empty_struct(from);
    out.optional = from.optional;
    if (whole_) {
      out.type = *whole_;
      DOHLE_ASSIGN(out.default_value, cast_value(&from, from.default_value, *whole_));
      return out;
    }
    if (from.type != Type::kStruct) return fail(Errc::kMalformed, "a value without fields can only be cast as a whole");
    for (const Field& field : from.fields) {
      const auto type = cast_of(field.name);
      if (!type) {
        out.fields.push_back(field);
        continue;
      }
      Schema changed{.type = *type, .optional = field.schema->optional};
      DOHLE_ASSIGN(changed.default_value, cast_value(field.schema.get(), field.schema->default_value, *type));
      out.fields.push_back({field.name, std::make_shared<const Schema>(std::move(changed))});
    }
    if (!from.default_value.is_null()) return fail(Errc::kMalformed, "a struct with a default value cannot be cast");
    return out;
  }

  std::optional<Type> whole_;
  std::vector<std::pair<std::string, Type>> casts_;
};

}  // namespace

TransformPlugin cast(Part part) {
  const ConfigKeys keys{{.name = "spec", .type = KeyType::kList, .about = "field:type, ... or one type for the whole."},
                        lenient_key("Whether a number that does not fit wraps around, and any other text than true is "
                                    "false, as in Kafka."),
                        kWithDefaultsKey};
  return part_plugin<Cast>("Cast", part, keys);
}

}  // namespace dohle::connect
