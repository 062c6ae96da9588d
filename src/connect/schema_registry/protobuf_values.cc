#include "schema_registry/protobuf_values.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <formats/protobuf/convertible.h>
#include <google/protobuf/descriptor.h>

#include "data/record_budget.h"

namespace dohle::connect {

namespace pb = google::protobuf;
using FieldType = pb::FieldDescriptor;

namespace {

constexpr std::int64_t kMsADay = 86'400'000;
constexpr std::int64_t kMsASecond = 1000;
constexpr std::int64_t kSecondsAMinute = 60;
constexpr std::int64_t kNanosAMs = 1'000'000;

std::int64_t floor_div(std::int64_t a, std::int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

std::unexpected<Error> mismatch(const pb::FieldDescriptor& field) {
  return fail(Errc::kMalformed, fmt::format("a value does not fit the type {}", field.type_name()));
}

// A type with a wrapper's name has other fields if its import is missing, or if the schema defines it itself.
Result<const pb::FieldDescriptor*> wrapped_field(const pb::Descriptor& wrapper) {
  if (wrapper.field_count() > 0 && !wrapper.field(0)->is_repeated()) return wrapper.field(0);
  return fail(Errc::kMalformed, fmt::format("{} has no field for a single value; the schema must import "
                                            "google/protobuf/wrappers.proto",
                                            wrapper.full_name()));
}

template <typename T>
using Setter = void (pb::Reflection::*)(pb::Message*, const pb::FieldDescriptor*, T) const;

// Sets a singular field, or adds to a repeated one.
template <typename T>
Result<> set_or_add(pb::Message& to, const pb::FieldDescriptor& field, Setter<T> set, Setter<T> add, auto value) {
  (to.GetReflection()->*(field.is_repeated() ? add : set))(&to, &field, static_cast<T>(std::move(value)));
  return {};
}

Result<> put_integer(pb::Message& to, const pb::FieldDescriptor& field, std::int64_t number) {
  switch (field.cpp_type()) {
    case FieldType::CPPTYPE_INT32:
      if (!std::in_range<std::int32_t>(number)) return mismatch(field);
      return set_or_add(to, field, &pb::Reflection::SetInt32, &pb::Reflection::AddInt32, number);
    case FieldType::CPPTYPE_UINT32:
      if (!std::in_range<std::uint32_t>(number)) return mismatch(field);
      return set_or_add(to, field, &pb::Reflection::SetUInt32, &pb::Reflection::AddUInt32, number);
    case FieldType::CPPTYPE_INT64:
      return set_or_add(to, field, &pb::Reflection::SetInt64, &pb::Reflection::AddInt64, number);
    case FieldType::CPPTYPE_UINT64:  // Connect has no unsigned numbers
      return set_or_add(to, field, &pb::Reflection::SetUInt64, &pb::Reflection::AddUInt64, number);
    default:
      return mismatch(field);
  }
}

pb::Message& submessage(pb::Message& to, const pb::FieldDescriptor& field) {
  const pb::Reflection& reflection = *to.GetReflection();
  return *(field.is_repeated() ? reflection.AddMessage(&to, &field) : reflection.MutableMessage(&to, &field));
}

void set_part(pb::Message& message, const char* name, std::int64_t number) {
  const pb::FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(name);
  if (field != nullptr && !field->is_repeated() && number != 0) (void)put_integer(message, *field, number);
}

Result<> fill_decimal(pb::Message& to, const Decimal& number) {
  const pb::FieldDescriptor* bytes = to.GetDescriptor()->FindFieldByName("value");
  if (bytes == nullptr || bytes->type() != FieldType::TYPE_BYTES || bytes->is_repeated()) {
    return fail(Errc::kMalformed, fmt::format("{} cannot hold a decimal", to.GetDescriptor()->full_name()));
  }
  to.GetReflection()->SetString(&to, bytes, number.unscaled());
  set_part(to, "precision", static_cast<std::int64_t>(number.precision()));
  set_part(to, "scale", number.scale());
  return {};
}

Result<> fill_time(pb::Message& to, const Schema& schema, std::int64_t number) {
  if (schema.is(kTimestamp)) {
    const std::int64_t seconds = floor_div(number, kMsASecond);
    set_part(to, "seconds", seconds);
    set_part(to, "nanos", (number - seconds * kMsASecond) * kNanosAMs);
  } else if (schema.is(kTime)) {
    if (number < 0 || number >= kMsADay) return fail(Errc::kMalformed, "a time is not a valid time of day");
    const std::int64_t seconds = number / kMsASecond;
    set_part(to, "hours", seconds / kSecondsAMinute / kSecondsAMinute);
    set_part(to, "minutes", seconds / kSecondsAMinute % kSecondsAMinute);
    set_part(to, "seconds", seconds % kSecondsAMinute);
    set_part(to, "nanos", number % kMsASecond * kNanosAMs);
  } else {
    constexpr std::int64_t kMostDays = 10'000'000;  // what a calendar here can count
    if (number < -kMostDays || number > kMostDays) return fail(Errc::kMalformed, "a date is out of range");
    const std::chrono::year_month_day day{std::chrono::sys_days(std::chrono::days(number))};
    set_part(to, "year", static_cast<int>(day.year()));
    set_part(to, "month", static_cast<unsigned>(day.month()));
    set_part(to, "day", static_cast<unsigned>(day.day()));
  }
  return {};
}

class Filler {
 public:
  explicit Filler(const ProtobufOptions& options) : options_(options) {}

  Result<> fill(pb::Message& to, const Schema& schema, const Value& value) const {
    const auto* decimal = value.as<Decimal>();
    if (is_wrapper(*to.GetDescriptor())) {
      DOHLE_ASSIGN(const pb::FieldDescriptor* field, wrapped_field(*to.GetDescriptor()));
      if (decimal != nullptr) return put(to, *field, schema, Value::Octets{decimal->unscaled()});
      return put(to, *field, schema, value);
    }
    if (decimal != nullptr) return fill_decimal(to, *decimal);
    if (schema.is(kDate) || schema.is(kTime) || schema.is(kTimestamp)) {
      const auto* number = value.as<std::int64_t>();
      if (number == nullptr) return fail(Errc::kMalformed, "a date or a time is not a number");
      return fill_time(to, schema, *number);
    }
    const auto* fields = value.as<Value::Struct>();
    if (fields == nullptr || fields->fields.size() != schema.fields.size()) {
      return fail(Errc::kMalformed, fmt::format("a value is not a valid {}", to.GetDescriptor()->full_name()));
    }
    for (std::size_t at = 0; at < schema.fields.size(); ++at) {
      const Field& field = schema.fields[at];
      auto done = fill_field(to, field, fields->fields[at]);
      if (done && options_.keeps_nulls && fields->fields[at].is_null()) done = check_null(to, schema, field);
      if (!done) {
        return fail(done.error().code, fmt::format("{}: {}", schema.fields[at].name, done.error().message));
      }
    }
    return {};
  }

 private:
  [[nodiscard]] bool takes_default(const Schema& schema) const {
    return !schema.default_value.is_null() && (options_.replaces_nulls || !schema.optional);
  }

  // Debezium's descriptions of its source and tables have no values of the database.
  Result<> check_null(const pb::Message& in, const Schema& parent, const Field& field) const {
    if (takes_default(*field.schema) || (parent.name && parent.name->starts_with("io.debezium.connector."))) return {};
    const pb::FieldDescriptor* place = in.GetDescriptor()->FindFieldByName(proto_name(field.name, options_));
    if (place == nullptr || place->has_presence()) return {};
    return fail(Errc::kMalformed,
                place->is_repeated()
                    ? "Protobuf cannot tell null from an empty array or map; the converter's setting "
                      "optional.for.nullables=true accepts that"
                    : "the subject's schema cannot hold null; the converter's setting optional.for.nullables=true "
                      "registers one that can, and false writes zero or an empty value");
  }

  Result<> fill_field(pb::Message& to, const Field& field, const Value& given) const {
    const Value& value = given.is_null() && takes_default(*field.schema) ? field.schema->default_value : given;
    if (value.is_null()) {
      if (field.schema->optional) return {};
      return fail(Errc::kMalformed, "there is no value, and the schema does not allow that");
    }
    if (field.schema->name && field.schema->name->starts_with(kProtobufUnion)) {
      const auto* parts = value.as<Value::Struct>();
      if (parts == nullptr) return fail(Errc::kMalformed, "a value is not a union");
      const auto set = std::ranges::find_if(parts->fields, [](const Value& part) { return !part.is_null(); });
      if (set == parts->fields.end()) return fail(Errc::kMalformed, "no part of a union has a value");
      return fill_field(to, field.schema->fields.at(static_cast<std::size_t>(set - parts->fields.begin())), *set);
    }
    const pb::FieldDescriptor* place = to.GetDescriptor()->FindFieldByName(proto_name(field.name, options_));
    if (place == nullptr) {
      return fail(Errc::kMalformed, fmt::format("message {} has no such field", to.GetDescriptor()->full_name()));
    }
    if (!place->is_repeated()) return put(to, *place, *field.schema, value);
    return field.schema->type == Type::kMap ? fill_map(to, *place, *field.schema, value)
                                            : fill_list(to, *place, *field.schema, value);
  }

  Result<> fill_list(pb::Message& to, const pb::FieldDescriptor& place, const Schema& schema,
                     const Value& value) const {
    const auto* list = value.as<Value::List>();
    if (list == nullptr || !schema.values) return mismatch(place);
    for (const Value& element : *list) {
      if (element.is_null()) return fail(Errc::kMalformed, "a null in an array, which Protobuf cannot have");
      DOHLE_TRY(put(to, place, *schema.values, element));
    }
    return {};
  }

  Result<> fill_map(pb::Message& to, const pb::FieldDescriptor& place, const Schema& schema, const Value& value) const {
    const auto* map = value.as<Value::Map>();
    if (map == nullptr || !is_map(place)) return mismatch(place);
    for (const auto& [key, held] : *map) {
      pb::Message& entry = submessage(to, place);
      DOHLE_TRY(fill_field(entry, {"key", schema.keys}, key));
      DOHLE_TRY(fill_field(entry, {"value", schema.values}, held));
    }
    return {};
  }

  Result<> put(pb::Message& to, const pb::FieldDescriptor& field, const Schema& schema, const Value& value) const {
    using pb::Reflection;
    if (registry::protobuf::has_undefined_type(field)) return registry::protobuf::undefined_type(field);
    if (field.cpp_type() == FieldType::CPPTYPE_MESSAGE) return fill(submessage(to, field), schema, value);
    const FieldType::Type type = field.type();
    if (type == FieldType::TYPE_ENUM) return put_enum(to, field, value);
    if (const auto* integer = value.as<std::int64_t>()) {
      const bool is_fraction = type == FieldType::TYPE_FLOAT || type == FieldType::TYPE_DOUBLE;
      return is_fraction ? put(to, field, schema, static_cast<double>(*integer)) : put_integer(to, field, *integer);
    }
    if (const auto* text = value.as<std::string>(); text != nullptr && type == FieldType::TYPE_STRING) {
      return set_or_add(to, field, &Reflection::SetString, &Reflection::AddString, *text);
    }
    if (const auto* octets = value.as<Value::Octets>(); octets != nullptr && type == FieldType::TYPE_BYTES) {
      return set_or_add(to, field, &Reflection::SetString, &Reflection::AddString, octets->bytes);
    }
    if (const auto* truth = value.as<bool>(); truth != nullptr && type == FieldType::TYPE_BOOL) {
      return set_or_add(to, field, &Reflection::SetBool, &Reflection::AddBool, *truth);
    }
    if (const auto* number = value.as<double>(); number != nullptr && type == FieldType::TYPE_FLOAT) {
      return set_or_add(to, field, &Reflection::SetFloat, &Reflection::AddFloat, *number);
    }
    if (const auto* number = value.as<double>(); number != nullptr && type == FieldType::TYPE_DOUBLE) {
      return set_or_add(to, field, &Reflection::SetDouble, &Reflection::AddDouble, *number);
    }
    return mismatch(field);
  }

  static Result<> put_enum(pb::Message& to, const pb::FieldDescriptor& field, const Value& value) {
    const pb::EnumDescriptor& type = *field.enum_type();
    const auto* text = value.as<std::string>();
    const auto* number = value.as<std::int64_t>();
    const pb::EnumValueDescriptor* found = text != nullptr ? type.FindValueByName(*text)
                                           : number != nullptr && std::in_range<int>(*number)
                                               ? type.FindValueByNumber(static_cast<int>(*number))
                                               : nullptr;
    if (found == nullptr) return fail(Errc::kMalformed, fmt::format("enum {} has no such value", type.full_name()));
    return set_or_add(to, field, &pb::Reflection::SetEnumValue, &pb::Reflection::AddEnumValue, found->number());
  }

  const ProtobufOptions& options_;
};

class Reader {
 public:
  explicit Reader(const ProtobufOptions& options) : options_(options) {}

  Result<Value> read(const pb::Message& message, const Schema& schema) const {
    if (schema.is(kDecimal)) return read_decimal(message);
    if (schema.is(kDate) || schema.is(kTime) || schema.is(kTimestamp)) return read_time(message, schema);
    const pb::Descriptor& type = *message.GetDescriptor();
    if (schema.type != Type::kStruct) {
      DOHLE_ASSIGN(const pb::FieldDescriptor* field, wrapped_field(type));
      return value_at(message, *field, -1, schema);
    }
    DOHLE_TRY(RecordBudget::charge_values(schema.fields.size()));
    Value::Struct out;
    out.fields.reserve(schema.fields.size());
    for (int at = 0; at < type.real_oneof_decl_count(); ++at) DOHLE_TRY(add_oneof(out, message, at, schema));
    for (int at = 0; at < type.field_count(); ++at) {
      const pb::FieldDescriptor& field = *type.field(at);
      if (field.real_containing_oneof() != nullptr) continue;
      DOHLE_ASSIGN(Value value, field_value(message, field, *schema.fields.at(out.fields.size()).schema));
      out.fields.push_back(std::move(value));
    }
    return Value(std::move(out));
  }

 private:
  // As from_message_type() has them: a struct with a field for each member, or those fields.
  Result<> add_oneof(Value::Struct& to, const pb::Message& message, int place, const Schema& schema) const {
    const pb::OneofDescriptor& oneof = *message.GetDescriptor()->oneof_decl(place);
    const pb::FieldDescriptor* set = message.GetReflection()->GetOneofFieldDescriptor(message, &oneof);
    const std::size_t first = to.fields.size();
    to.fields.resize(first + (options_.flattens_unions ? static_cast<std::size_t>(oneof.field_count()) : 1));
    if (set == nullptr) return {};
    const auto index = static_cast<std::size_t>(set->index_in_oneof());
    if (options_.flattens_unions) {
      DOHLE_ASSIGN(to.fields[first + index], value_at(message, *set, -1, *schema.fields.at(first + index).schema));
      return {};
    }
    const std::vector<Field>& members = schema.fields.at(first).schema->fields;
    DOHLE_TRY(RecordBudget::charge_values(members.size()));
    Value::Struct one{Value::List(members.size())};
    DOHLE_ASSIGN(one.fields.at(index), value_at(message, *set, -1, *members.at(index).schema));
    to.fields[first] = std::move(one);
    return {};
  }

  [[nodiscard]] Result<Value> field_value(const pb::Message& message, const pb::FieldDescriptor& field,
                                          const Schema& schema) const {
    const pb::Reflection& reflection = *message.GetReflection();
    if (!field.is_repeated()) {
      const bool is_message = field.cpp_type() == FieldType::CPPTYPE_MESSAGE;
      const bool is_old = field.file()->syntax() != pb::FileDescriptor::SYNTAX_PROTO3;
      const bool may_be_missing = is_message ? !options_.makes_missing
                                             : field.has_optional_keyword() &&
                                                   (!is_old || options_.labels_count_in_old) && !options_.makes_missing;
      if (may_be_missing && !reflection.HasField(message, &field)) return Value();
      return value_at(message, field, -1, schema);
    }
    const int count = reflection.FieldSize(message, &field);
    if (schema.type == Type::kMap) return read_map(message, field, count, schema);
    Value::List out;
    for (int at = 0; at < count; ++at) {
      DOHLE_ASSIGN(Value value, value_at(message, field, at, *schema.values));
      out.push_back(std::move(value));
    }
    return Value(std::move(out));
  }

  // One key may come twice: the last value counts.
  [[nodiscard]] Result<Value> read_map(const pb::Message& message, const pb::FieldDescriptor& field, int count,
                                       const Schema& schema) const {
    const pb::Descriptor& type = *field.message_type();
    Value::Map out;
    for (int at = 0; at < count; ++at) {
      const pb::Message& entry = message.GetReflection()->GetRepeatedMessage(message, &field, at);
      DOHLE_ASSIGN(Value key, value_at(entry, *type.field(0), -1, *schema.keys));
      DOHLE_ASSIGN(Value value, value_at(entry, *type.field(1), -1, *schema.values));
      out.push_back({std::move(key), std::move(value)});
    }
    return Value(std::move(out));
  }

  // `index` is -1 for a field that does not repeat.
  [[nodiscard]] Result<Value> value_at(const pb::Message& message, const pb::FieldDescriptor& field, int index,
                                       const Schema& schema) const {
    const pb::Reflection& r = *message.GetReflection();
    const bool many = index >= 0;
    switch (field.cpp_type()) {
      case FieldType::CPPTYPE_INT32:
        return Value(many ? r.GetRepeatedInt32(message, &field, index) : r.GetInt32(message, &field));
      case FieldType::CPPTYPE_UINT32:
        return Value(many ? r.GetRepeatedUInt32(message, &field, index) : r.GetUInt32(message, &field));
      case FieldType::CPPTYPE_INT64:
        return Value(many ? r.GetRepeatedInt64(message, &field, index) : r.GetInt64(message, &field));
      case FieldType::CPPTYPE_UINT64:
        return Value(many ? r.GetRepeatedUInt64(message, &field, index) : r.GetUInt64(message, &field));
      case FieldType::CPPTYPE_FLOAT:
        return Value(double{many ? r.GetRepeatedFloat(message, &field, index) : r.GetFloat(message, &field)});
      case FieldType::CPPTYPE_DOUBLE:
        return Value(many ? r.GetRepeatedDouble(message, &field, index) : r.GetDouble(message, &field));
      case FieldType::CPPTYPE_BOOL:
        return Value(many ? r.GetRepeatedBool(message, &field, index) : r.GetBool(message, &field));
      case FieldType::CPPTYPE_STRING: {
        std::string text = many ? r.GetRepeatedString(message, &field, index) : r.GetString(message, &field);
        DOHLE_TRY(RecordBudget::charge(text.size()));  // it may be a default
        return field.type() == FieldType::TYPE_STRING ? Value(std::move(text)) : Value(Value::Octets{std::move(text)});
      }
      case FieldType::CPPTYPE_ENUM: {
        const int number = many ? r.GetRepeatedEnumValue(message, &field, index) : r.GetEnumValue(message, &field);
        if (schema.type != Type::kString) return Value(number);
        const pb::EnumValueDescriptor* known = field.enum_type()->FindValueByNumber(number);
        DOHLE_TRY(RecordBudget::charge(known != nullptr ? known->name().size() : field.enum_type()->name().size()));
        // Java's library gives a number that is new to the schema such a name.
        if (known != nullptr) return Value(known->name());
        return Value(fmt::format("UNKNOWN_ENUM_VALUE_{}_{}", field.enum_type()->name(), number));
      }
      case FieldType::CPPTYPE_MESSAGE:
        return read(many ? r.GetRepeatedMessage(message, &field, index) : r.GetMessage(message, &field), schema);
    }
    return mismatch(field);
  }

  static std::int64_t part(const pb::Message& message, const char* name) {
    const pb::FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(name);
    if (field == nullptr || field->is_repeated()) return 0;
    switch (field->cpp_type()) {
      case FieldType::CPPTYPE_INT32:
        return message.GetReflection()->GetInt32(message, field);
      case FieldType::CPPTYPE_UINT32:
        return message.GetReflection()->GetUInt32(message, field);
      case FieldType::CPPTYPE_INT64:
        return message.GetReflection()->GetInt64(message, field);
      default:
        return 0;
    }
  }

  static Result<Value> read_decimal(const pb::Message& message) {
    const pb::FieldDescriptor* bytes = message.GetDescriptor()->FindFieldByName("value");
    if (bytes == nullptr || bytes->cpp_type() != FieldType::CPPTYPE_STRING || bytes->is_repeated()) {
      return fail(Errc::kMalformed, "a decimal has no value");
    }
    const std::string unscaled = message.GetReflection()->GetString(message, bytes);
    return Decimal::from_unscaled(as_bytes(unscaled), static_cast<std::int32_t>(part(message, "scale")));
  }

  static Result<Value> read_time(const pb::Message& message, const Schema& schema) {
    const std::int64_t seconds = part(message, "seconds");
    const std::int64_t ms = part(message, "nanos") / kNanosAMs;
    if (schema.is(kTimestamp)) {
      constexpr std::int64_t kMost = std::numeric_limits<std::int64_t>::max() / kMsASecond - 1;
      if (seconds > kMost || seconds < -kMost) return fail(Errc::kMalformed, "a timestamp is out of range");
      return Value(seconds * kMsASecond + ms);
    }
    if (schema.is(kTime)) {
      const std::int64_t minutes = part(message, "hours") * kSecondsAMinute + part(message, "minutes");
      const std::int64_t out = (minutes * kSecondsAMinute + seconds) * kMsASecond + ms;
      if (out < 0 || out > kMsADay) return fail(Errc::kMalformed, "a time is not a valid time of day");
      return Value(out);
    }
    const std::int64_t year = part(message, "year");
    const auto month = static_cast<unsigned>(part(message, "month"));
    const auto day = static_cast<unsigned>(part(message, "day"));
    const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(year)), std::chrono::month(month),
                                           std::chrono::day(day));
    constexpr std::int64_t kLastYear = 32'767;
    if (year < 0 || year > kLastYear || !date.ok())
      return fail(Errc::kMalformed, "a date is not a valid calendar date");
    return Value(std::int64_t{std::chrono::sys_days(date).time_since_epoch().count()});
  }

  const ProtobufOptions& options_;
};

}  // namespace

Result<> fill_message(pb::Message& to, const Schema& schema, const Value& value, const ProtobufOptions& options) {
  return Filler(options).fill(to, schema, value);
}

Result<Value> read_message(const pb::Message& message, const Schema& schema, const ProtobufOptions& options) {
  return Reader(options).read(message, schema);
}

}  // namespace dohle::connect
