#include "schema_registry/avro_data.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/format.h>

#include <formats/avro/binary.h>
#include <formats/avro/resolution.h>

#include "data/record_budget.h"

namespace dohle::connect {
namespace {

// The fields of kAnything, in their order.
constexpr std::array kAnythingFields{avro::Type::kBoolean, avro::Type::kBytes, avro::Type::kDouble,
                                     avro::Type::kFloat,   avro::Type::kInt,   avro::Type::kLong,
                                     avro::Type::kString,  avro::Type::kArray, avro::Type::kMap};

// The Avro type of a number, string or bytes that may be promoted; otherwise kUnion, which has no promotion.
avro::Type promotable_type(const Schema& schema) {
  if (schema.type <= Type::kInt32) return avro::Type::kInt;
  if (schema.type == Type::kInt64) return avro::Type::kLong;
  if (schema.type == Type::kString) return avro::Type::kString;
  return schema.type == Type::kBytes && !schema.is(kDecimal) ? avro::Type::kBytes : avro::Type::kUnion;
}

// Whether `as` would give a date, time or timestamp another unit.
bool changes_unit(const avro::Schema& as, const Schema& schema) {
  if (!schema.is(kDate) && !schema.is(kTime) && !schema.is(kTimestamp)) return false;
  const std::string_view logical = avro::logical_type(as);
  return !logical.empty() && !logical.ends_with(schema.is(kDate) ? "date" : "-millis");
}

class Writer {
 public:
  Writer(std::string& to, const AvroOptions& options) : to_(to), options_(options) {}

  Result<> put(const avro::Schema& as, const Schema& schema, const Value& value) {
    if (value.is_null()) return put_null(as, schema);
    if (schema.type == Type::kStruct && schema.is(kAvroUnion)) return put_union(as, schema, value);
    if (as.type == avro::Type::kUnion) {
      const std::size_t branch = find_branch(as, schema, value);
      if (branch == avro::kNoMatch) return refuse(as, schema);
      avro::append_long(to_, static_cast<std::int64_t>(branch));
      return put(*as.branches[branch], schema, value);
    }
    switch (as.type) {
      case avro::Type::kArray:
        return schema.type == Type::kMap ? put_entries(as, schema, value) : put_elements(as, schema, value);
      case avro::Type::kMap:
        return put_map(as, schema, value);
      case avro::Type::kRecord:
        return put_record(as, schema, value);
      default:
        return put_single(as, schema, value);
    }
  }

  // Without a schema: a record with a field for each type, of which one is set.
  Result<> put_anything(const Value& value) {
    avro::Type type = avro::Type::kNull;
    if (value.as<bool>() != nullptr) type = avro::Type::kBoolean;
    if (value.as<Value::Octets>() != nullptr) type = avro::Type::kBytes;
    if (value.as<double>() != nullptr) type = avro::Type::kDouble;
    if (value.as<std::int64_t>() != nullptr) type = avro::Type::kLong;
    if (value.as<std::string>() != nullptr) type = avro::Type::kString;
    if (value.as<Value::List>() != nullptr) type = avro::Type::kArray;
    if (value.as<Value::Map>() != nullptr) type = avro::Type::kMap;
    if (type == avro::Type::kNull && !value.is_null())
      return fail(Errc::kMalformed, "a value without a schema has a type that needs one");
    for (const avro::Type field : kAnythingFields) {
      avro::append_long(to_, field == type ? 1 : 0);
      if (field == type) DOHLE_TRY(put_plain(value));
    }
    return {};
  }

 private:
  static std::unexpected<Error> refuse(const avro::Schema& as, const Schema& schema) {
    return fail(Errc::kMalformed,
                fmt::format("a value that is {} does not fit the type {}",
                            schema.name ? *schema.name : std::string(to_string(schema.type)), as.described()));
  }

  Result<> put_plain(const Value& value) {
    if (const auto* truth = value.as<bool>()) avro::append_byte(to_, *truth ? 1 : 0);
    if (const auto* octets = value.as<Value::Octets>()) avro::append_counted(to_, octets->bytes);
    if (const auto* number = value.as<double>()) avro::append_double(to_, *number);
    if (const auto* integer = value.as<std::int64_t>()) avro::append_long(to_, *integer);
    if (const auto* text = value.as<std::string>()) avro::append_counted(to_, *text);
    if (const auto* list = value.as<Value::List>()) {
      begin_block(list->size());
      for (const Value& element : *list) DOHLE_TRY(put_anything(element));
      end_blocks();
    }
    if (const auto* map = value.as<Value::Map>()) {
      begin_block(map->size());
      for (const auto& [key, held] : *map) {
        DOHLE_TRY(put_anything(key));
        DOHLE_TRY(put_anything(held));
      }
      end_blocks();
    }
    return {};
  }

  void begin_block(std::size_t count) {
    if (count > 0) avro::append_long(to_, static_cast<std::int64_t>(count));
  }
  void end_blocks() { avro::append_long(to_, 0); }

  Result<> put_null(const avro::Schema& as, const Schema& schema) {
    if (!schema.optional) return fail(Errc::kMalformed, "there is no value, and the schema does not allow that");
    if (as.type == avro::Type::kNull) return {};
    const auto at = std::ranges::find(as.branches, avro::Type::kNull, &avro::Schema::type);
    if (at == as.branches.end())
      return fail(Errc::kMalformed, fmt::format("there is no value, and the type is {}", as.described()));
    avro::append_long(to_, at - as.branches.begin());
    return {};
  }

  Result<> put_union(const avro::Schema& as, const Schema& schema, const Value& value) {
    const auto* fields = value.as<Value::Struct>();
    if (fields == nullptr || fields->fields.size() != schema.fields.size()) return refuse(as, schema);
    const auto set = std::ranges::find_if(fields->fields, [](const Value& field) { return !field.is_null(); });
    if (set == fields->fields.end()) return put_null(as, schema);
    const Field& field = schema.fields[static_cast<std::size_t>(set - fields->fields.begin())];
    const auto branch = std::ranges::find_if(
        as.branches, [&](const avro::Schema* one) { return branch_field(*one, options_) == field.name; });
    if (branch == as.branches.end()) {
      // Only its name tells which record of a union it is.
      const bool is_unknown = field.schema->type == Type::kStruct && as.type == avro::Type::kUnion &&
                              named_branch(as, *field.schema) == avro::kNoMatch;
      return is_unknown ? refuse(as, *field.schema) : put(as, *field.schema, *set);
    }
    avro::append_long(to_, branch - as.branches.begin());
    return put(**branch, *field.schema, *set);
  }

  static std::size_t named_branch(const avro::Schema& as, const Schema& schema) {
    if (schema.type != Type::kStruct || !schema.name) return avro::kNoMatch;
    const std::size_t dot = schema.name->rfind('.');
    avro::Schema record;
    record.type = avro::Type::kRecord;
    record.name = schema.name->substr(dot + 1);
    if (dot != std::string::npos) record.space = schema.name->substr(0, dot);
    return avro::reader_branch(as, record);
  }

  // Connect's schemas often have no name, so a branch that can hold the value is also accepted.
  [[nodiscard]] std::size_t find_branch(const avro::Schema& as, const Schema& schema, const Value& value) const {
    if (std::ranges::count(as.branches, avro::Type::kRecord, &avro::Schema::type) > 1) {
      if (const std::size_t named = named_branch(as, schema); named != avro::kNoMatch) return named;
    }
    for (std::size_t index = 0; index < as.branches.size(); ++index) {
      if (can_have(*as.branches[index], schema, value)) return index;
    }
    avro::Schema primitive;
    primitive.type = promotable_type(schema);
    return avro::reader_branch(as, primitive);
  }

  [[nodiscard]] bool can_have(const avro::Schema& as, const Schema& schema, const Value& value) const {
    const bool is_bytes = schema.type == Type::kBytes;
    switch (as.type) {
      case avro::Type::kBoolean:
        return schema.type == Type::kBoolean;
      case avro::Type::kInt:
        return schema.type <= Type::kInt32;
      case avro::Type::kLong:
        return schema.type <= Type::kInt64;
      case avro::Type::kFloat:
        return schema.type == Type::kFloat32;
      case avro::Type::kDouble:
        return schema.type == Type::kFloat32 || schema.type == Type::kFloat64;
      case avro::Type::kBytes:
        return is_bytes;
      case avro::Type::kFixed: {
        const auto* octets = value.as<Value::Octets>();
        return is_bytes && (octets == nullptr || std::ssize(octets->bytes) == as.size);
      }
      case avro::Type::kString:
        return schema.type == Type::kString;
      case avro::Type::kEnum: {
        const auto* text = value.as<std::string>();
        return text != nullptr && std::ranges::find(as.symbols, *text) != as.symbols.end();
      }
      case avro::Type::kArray:
        return schema.type == Type::kArray || (schema.type == Type::kMap && has_entry_records(schema, options_));
      case avro::Type::kMap:
        return schema.type == Type::kMap && !has_entry_records(schema, options_);
      case avro::Type::kRecord:
        return schema.type == Type::kStruct;
      default:
        return false;
    }
  }

  Result<> put_single(const avro::Schema& as, const Schema& schema, const Value& value) {
    const auto* integer = value.as<std::int64_t>();
    const auto* number = value.as<double>();
    if (changes_unit(as, schema)) {
      return fail(Errc::kMalformed, fmt::format("{} does not have the unit of {}", *schema.name, avro::logical_type(as)));
    }
    if (as.type == avro::Type::kBoolean && value.as<bool>() != nullptr) {
      avro::append_byte(to_, *value.as<bool>() ? 1 : 0);
    } else if (as.type == avro::Type::kLong && integer != nullptr) {
      avro::append_long(to_, *integer);
    } else if (as.type == avro::Type::kInt && integer != nullptr && std::in_range<std::int32_t>(*integer)) {
      avro::append_long(to_, *integer);
    } else if (as.type == avro::Type::kFloat && number != nullptr) {
      avro::append_float(to_, static_cast<float>(*number));
    } else if (as.type == avro::Type::kDouble && number != nullptr) {
      // A float32 that was parsed from text is not rounded yet.
      avro::append_double(to_, schema.type == Type::kFloat32 ? double{static_cast<float>(*number)} : *number);
    } else if (as.type == avro::Type::kString && value.as<std::string>() != nullptr) {
      avro::append_counted(to_, *value.as<std::string>());
    } else if (as.type == avro::Type::kEnum && value.as<std::string>() != nullptr) {
      // Not the enum's default, which would store another value.
      const std::size_t symbol = avro::find_symbol(as, *value.as<std::string>());
      if (symbol == avro::kNoMatch) return refuse(as, schema);
      avro::append_long(to_, static_cast<std::int64_t>(symbol));
    } else if (avro::is_promoted(as.type, promotable_type(schema)) && avro::logical_type(as).empty()) {
      return put_promoted(as, schema, value);
    } else if (as.type == avro::Type::kBytes || as.type == avro::Type::kFixed) {
      return put_bytes(as, schema, value);
    } else {
      return refuse(as, schema);
    }
    return {};
  }

  // Fails rather than round a number.
  Result<> put_promoted(const avro::Schema& as, const Schema& schema, const Value& value) {
    if (const auto* integer = value.as<std::int64_t>()) {
      const double number = as.type == avro::Type::kFloat ? static_cast<double>(static_cast<float>(*integer))
                                                          : static_cast<double>(*integer);
      if (number >= 0x1p63 || static_cast<std::int64_t>(number) != *integer) return refuse(as, schema);
      return put_single(as, schema, Value(number));
    }
    const auto* octets = value.as<Value::Octets>();
    const std::string* text = octets != nullptr ? &octets->bytes : value.as<std::string>();
    const bool is_text = as.type == avro::Type::kString || as.type == avro::Type::kBytes;
    if (!is_text || text == nullptr || valid_utf8_size(*text) != text->size()) return refuse(as, schema);
    avro::append_counted(to_, *text);
    return {};
  }

  Result<> put_bytes(const avro::Schema& as, const Schema& schema, const Value& value) {
    std::string unscaled;
    std::string_view bytes;
    if (const auto* decimal = value.as<Decimal>()) {
      if (decimal->scale() != schema.scale()) {
        return fail(Errc::kMalformed, fmt::format("{} does not have the {} digits after the point that its schema says",
                                                  decimal->to_string(), schema.scale()));
      }
      if (avro::changes_scale(as, schema.scale())) {
        return fail(Errc::kMalformed, fmt::format("{} does not have the scale {} of the registered schema",
                                                  decimal->to_string(), as.integer_property("scale", 0)));
      }
      unscaled = decimal->unscaled();
      const auto size = static_cast<std::size_t>(as.size);
      if (as.type == avro::Type::kFixed && unscaled.size() < size) {
        const bool is_negative = static_cast<signed char>(unscaled.front()) < 0;
        unscaled.insert(0, size - unscaled.size(), is_negative ? '\xFF' : '\0');
      }
      bytes = unscaled;
    } else if (const auto* octets = value.as<Value::Octets>()) {
      bytes = octets->bytes;
    } else {
      return refuse(as, schema);
    }
    if (as.type == avro::Type::kBytes) {
      avro::append_counted(to_, bytes);
      return {};
    }
    if (std::ssize(bytes) != as.size) {
      return fail(Errc::kMalformed,
                  fmt::format("a value has {} bytes, and the type {} has {}", bytes.size(), as.described(), as.size));
    }
    to_ += bytes;
    return {};
  }

  Result<> put_elements(const avro::Schema& as, const Schema& schema, const Value& value) {
    const auto* list = value.as<Value::List>();
    if (list == nullptr || !schema.values) return refuse(as, schema);
    begin_block(list->size());
    for (const Value& element : *list) DOHLE_TRY(put(*as.items, *schema.values, element));
    end_blocks();
    return {};
  }

  Result<> put_map(const avro::Schema& as, const Schema& schema, const Value& value) {
    const auto* map = value.as<Value::Map>();
    if (map == nullptr || !schema.values) return refuse(as, schema);
    begin_block(map->size());
    for (const auto& [key, held] : *map) {
      const auto* text = key.as<std::string>();
      if (text == nullptr) return fail(Errc::kMalformed, "a map key is not a string");
      avro::append_counted(to_, *text);
      DOHLE_TRY(put(*as.items, *schema.values, held));
    }
    end_blocks();
    return {};
  }

  Result<> put_entries(const avro::Schema& as, const Schema& schema, const Value& value) {
    const auto* map = value.as<Value::Map>();
    if (map == nullptr || !schema.keys || !schema.values || as.items->fields.size() != 2) return refuse(as, schema);
    begin_block(map->size());
    for (const auto& [key, held] : *map) {
      DOHLE_TRY(put(*as.items->fields[0].type, *schema.keys, key));
      DOHLE_TRY(put(*as.items->fields[1].type, *schema.values, held));
    }
    end_blocks();
    return {};
  }

  Result<> put_record(const avro::Schema& as, const Schema& schema, const Value& value) {
    const auto* fields = value.as<Value::Struct>();
    if (fields == nullptr || fields->fields.size() != schema.fields.size()) return refuse(as, schema);
    for (std::size_t at = 0; at < as.fields.size(); ++at) {
      const avro::Field& field = as.fields[at];
      const std::size_t own = find_field(schema, field, at);
      auto done = own == avro::kNoMatch ? put_default(field)
                                        : put_field(*field.type, *schema.fields[own].schema, fields->fields[own]);
      if (!done) return fail(done.error().code, fmt::format("{}: {}", field.name, done.error().message));
    }
    return {};
  }
  Result<> put_field(const avro::Schema& as, const Schema& schema, const Value& value) {
    const bool takes_default = value.is_null() && (options_.replaces_nulls || !schema.optional);
    return put(as, schema, takes_default ? schema.default_value : value);
  }
  Result<> put_default(const avro::Field& field) {
    const auto bytes = avro::encode_default(field, default_bytes_left_);
    if (default_bytes_left_ == 0) return fail(Errc::kMalformed, "the defaults are too large");
    if (!bytes) return put_null(*field.type, Schema{.optional = true});
    to_ += *bytes;
    return {};
  }
  // Mostly it is at the same place in both.
  [[nodiscard]] std::size_t find_field(const Schema& schema, const avro::Field& wanted, std::size_t at) const {
    if (at < schema.fields.size() && schema.fields[at].name == wanted.name) return at;
    if (!options_.scrubs_names) return avro::writer_field(wanted, schema.fields, &Field::name);
    const auto scrubbed = [&](const Field& field) {
      return field.name == wanted.name ? field.name : avro_name(field.name, options_);
    };
    if (at < schema.fields.size() && scrubbed(schema.fields[at]) == wanted.name) return at;
    return avro::writer_field(wanted, schema.fields, scrubbed);
  }

  std::string& to_;
  const AvroOptions& options_;
  std::size_t default_bytes_left_ = std::size_t{64} << 20U;
};

class Reader {
 public:
  Reader(Bytes bytes, const AvroOptions& options)
      : reader_(bytes), options_(options), values_left_(1000 + 16 * bytes.size()) {}

  Result<Value> take(const avro::Schema& as, const Schema& schema) {
    DOHLE_TRY(spend());
    switch (as.type) {
      case avro::Type::kEnum: {
        DOHLE_ASSIGN(const std::size_t at, reader_.take_index(as.symbols.size()));
        DOHLE_TRY(RecordBudget::charge(as.symbols[at].size()));
        return Value(as.symbols[at]);
      }
      case avro::Type::kBytes: {
        DOHLE_ASSIGN(const Bytes bytes, reader_.take_counted());
        return bytes_value(schema, bytes);
      }
      case avro::Type::kFixed: {
        DOHLE_ASSIGN(const Bytes bytes, reader_.take_bytes(as.size));
        return bytes_value(schema, bytes);
      }
      case avro::Type::kArray:
        if (schema.type != Type::kMap) return take_list([&] { return take(*as.items, *schema.values); });
        return take_pairs([&] { return take(*as.items->fields[0].type, *schema.keys); },
                          [&] { return take(*as.items->fields[1].type, *schema.values); });
      case avro::Type::kMap:
        return take_map(as, schema);
      case avro::Type::kRecord: {
        Value::Struct out;
        out.fields.reserve(as.fields.size());
        for (std::size_t at = 0; at < as.fields.size(); ++at) {
          DOHLE_ASSIGN(Value value, take(*as.fields[at].type, *schema.fields[at].schema));
          out.fields.push_back(std::move(value));
        }
        return Value(std::move(out));
      }
      case avro::Type::kUnion:
        return take_branch(as, schema);
      default:
        return take_plain(as.type, 0);
    }
  }

  static Result<Value> bytes_value(const Schema& schema, Bytes bytes) {
    if (!schema.is(kDecimal)) return Value(Value::Octets{std::string(as_text(bytes))});
    return Decimal::from_unscaled(bytes, schema.scale());
  }

  Result<Value> take_anything(std::size_t depth) {
    if (depth > dohle::kMaxJsonDepth) return fail(Errc::kMalformed, "the value is nested too deeply");
    DOHLE_TRY(spend());
    Value out;
    for (const avro::Type field : kAnythingFields) {
      DOHLE_ASSIGN(const std::size_t is_set, reader_.take_index(2));
      if (is_set == 0) continue;
      DOHLE_ASSIGN(out, take_plain(field, depth));
    }
    return out;
  }

 private:
  // Some values take no bytes.
  Result<> spend() {
    if (values_left_ == 0) return fail(Errc::kMalformed, "the value is too large");
    --values_left_;
    return RecordBudget::charge_values(1);
  }

  // A primitive, or the array or map of a kAnything.
  Result<Value> take_plain(avro::Type type, std::size_t depth) {
    const auto take_inner = [&] { return take_anything(depth + 1); };
    switch (type) {
      case avro::Type::kBoolean:
        return reader_.take_bool();
      case avro::Type::kDouble:
        return reader_.take_double();
      case avro::Type::kFloat:
        return Result<double>(reader_.take_float());
      case avro::Type::kInt:
      case avro::Type::kLong:
        return reader_.take_long();
      case avro::Type::kBytes: {
        DOHLE_ASSIGN(const Bytes bytes, reader_.take_counted());
        return Value(Value::Octets{std::string(as_text(bytes))});
      }
      case avro::Type::kString: {
        DOHLE_ASSIGN(const Bytes text, reader_.take_counted());
        return Value(as_text(text));
      }
      case avro::Type::kArray:
        return take_list(take_inner);
      case avro::Type::kMap:
        return take_pairs(take_inner, take_inner);
      default:
        return Value();
    }
  }

  template <typename Take>
  Result<> each_item(Take take) {
    for (;;) {
      DOHLE_ASSIGN(std::int64_t count, reader_.take_block());
      if (count == 0) return {};
      for (; count > 0; --count) DOHLE_TRY(take());
    }
  }

  Result<Value> take_list(const auto& take_element) {
    Value::List out;
    DOHLE_TRY(each_item([&]() -> Result<> {
      DOHLE_ASSIGN(Value element, take_element());
      out.push_back(std::move(element));
      return {};
    }));
    return Value(std::move(out));
  }

  Result<Value> take_map(const avro::Schema& as, const Schema& schema) {
    std::set<std::string_view> seen;  // of the record's bytes
    const auto take_key = [&]() -> Result<Value> {
      DOHLE_ASSIGN(const Bytes key, reader_.take_counted());
      if (!seen.insert(as_text(key)).second) return fail(Errc::kMalformed, "a map has a duplicate key");
      return as_text(key);
    };
    return take_pairs(take_key, [&] { return take(*as.items, *schema.values); });
  }

  Result<Value> take_pairs(const auto& take_key, const auto& take_value) {
    Value::Map out;
    DOHLE_TRY(each_item([&]() -> Result<> {
      DOHLE_ASSIGN(Value key, take_key());
      DOHLE_ASSIGN(Value held, take_value());
      out.push_back({std::move(key), std::move(held)});
      return {};
    }));
    return Value(std::move(out));
  }

  Result<Value> take_branch(const avro::Schema& as, const Schema& schema) {
    DOHLE_ASSIGN(const std::size_t at, reader_.take_index(as.branches.size()));
    const avro::Schema& branch = *as.branches[at];
    if (branch.type == avro::Type::kNull) return Value();
    if (!schema.is(kAvroUnion)) return take(branch, schema);
    const auto field = schema.field(branch_field(branch, options_));
    if (!field) return fail(Errc::kMalformed, "a branch of a union has no field");
    DOHLE_TRY(RecordBudget::charge_values(schema.fields.size()));
    Value::Struct out;
    out.fields.resize(schema.fields.size());
    DOHLE_ASSIGN(out.fields[*field], take(branch, *schema.fields[*field].schema));
    return Value(std::move(out));
  }

  avro::BinaryReader reader_;
  const AvroOptions& options_;
  std::size_t values_left_;
};

}  // namespace

Result<> append_avro(std::string& to, const avro::Schema& as, const SchemaAndValue& data, const AvroOptions& options) {
  Writer writer(to, options);
  if (!data.schema) return writer.put_anything(data.value);
  if (as.type != avro::Type::kBytes) return writer.put(as, *data.schema, data.value);
  // Alone, bytes go without their count.
  if (const auto* octets = data.value.as<Value::Octets>()) {
    to += octets->bytes;
  } else if (const auto* decimal = data.value.as<Decimal>()) {
    to += decimal->unscaled();
  } else {
    return fail(Errc::kMalformed, "a value does not fit the type bytes");
  }
  return {};
}

Result<Value> read_avro(const avro::Schema& as, const SchemaRef& schema, Bytes bytes, const AvroOptions& options) {
  if (schema && as.type == avro::Type::kBytes) return Reader::bytes_value(*schema, bytes);
  Reader reader(bytes, options);
  return schema ? reader.take(as, *schema) : reader.take_anything(0);
}

}  // namespace dohle::connect
