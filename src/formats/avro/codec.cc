#include <formats/avro/codec.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/plain_json.h>
#include <formats/avro/resolution.h>

#include "field_path.h"

namespace dohle::registry::avro {
namespace {

// Takes the place of Json where a value is only validated.
struct Discarded {
  static Discarded array() { return {}; }
  static Discarded object() { return {}; }
};

// An estimate of the memory that `value` takes.
std::size_t bytes_in_memory(const Json& value) {
  std::size_t bytes = sizeof(Json::Member) + value.as_string().size();
  for (const Json& item : value.items()) bytes += bytes_in_memory(item);
  for (const Json::Member& member : value.members()) bytes += member.name.size() + bytes_in_memory(member.value);
  return bytes;
}

// `Value` is Json, or Discarded for validation, which allocates nothing and also rejects what readers tolerate.
template <typename Value>
class Decoder {
 public:
  Decoder(Bytes bytes, std::size_t& values_left, JsonForm form = JsonForm::kEncoding)
      : reader_(bytes), values_left_(values_left), form_(form) {}

  Result<Value> take(const Schema& schema, std::size_t depth) {
    if (!count_value(depth)) return too_large();
    switch (schema.type) {
      case Type::kNull:
        return Value();
      case Type::kBoolean:
        return value_of(take_boolean());
      case Type::kInt:
        return value_of(take_int());
      case Type::kLong:
        return value_of(reader_.take_long());
      case Type::kFloat:
        return value_of(reader_.take_float(), [](float value) { return fraction_json(value); });
      case Type::kDouble:
        return value_of(reader_.take_double(), [](double value) { return fraction_json(value); });
      case Type::kFixed:
        return value_of(reader_.take_bytes(schema.size), bytes_json);
      case Type::kBytes:
        return value_of(reader_.take_counted(), bytes_json);
      case Type::kString:
        return value_of(take_string());
      case Type::kEnum:
        return value_of(reader_.take_index(schema.symbols.size()), [&](std::size_t at) { return schema.symbols[at]; });
      case Type::kArray:
      case Type::kMap:
        return take_items(schema, [&] { return take(*schema.items, depth + 1); });
      case Type::kUnion:
        return take_branch(schema, depth);
      case Type::kRecord:
        return take_record(schema, depth);
    }
    return fail(Errc::kMalformed, "an invalid type");
  }

  // Schema resolution.
  Result<Json> take_as(const Schema& writer, const Schema& reader, std::size_t depth) {
    if (&writer == &reader) return take(writer, depth);
    if (writer.type == Type::kUnion) {
      if (!count_value(depth)) return too_large();
      DOHLE_ASSIGN(const std::size_t at, reader_.take_index(writer.branches.size()));
      return take_as(*writer.branches[at], reader, depth + 1);
    }
    if (const std::size_t at = reader_branch(reader, writer); at != kNoMatch)
      return in_union(*reader.branches[at], take_as(writer, *reader.branches[at], depth));
    if (!matches(reader, writer)) return fail(Errc::kMalformed, describe_mismatch(reader, writer));
    if (reader.type != Type::kRecord && reader.items == nullptr) return take_scalar_as(writer, reader, depth);
    if (!count_value(depth)) return too_large();
    if (reader.type == Type::kRecord) return take_record_as(writer, reader, depth + 1);
    return take_items(writer, [&] { return take_as(*writer.items, *reader.items, depth + 1); });
  }

  [[nodiscard]] Bytes left() const { return reader_.left(); }
  [[nodiscard]] const FieldPath& error_path() const { return error_path_; }

 private:
  static constexpr bool kValidates = std::is_same_v<Value, Discarded>;
  static constexpr std::size_t kMaxNesting = kValidates ? 1000 : kMaxJsonDepth;
  // Defaults can contain other defaults, so a small schema could describe a huge value.
  static constexpr std::size_t kMaxDefaultBytes = std::size_t{256} << 20U;

  static std::unexpected<Error> too_large() {
    return fail(Errc::kMalformed, kValidates ? "the value is too complex to validate" : "the value is too large");
  }

  // An array of nulls takes no bytes, and a record may contain itself.
  bool count_value(std::size_t depth) {
    if (values_left_ == 0 || depth > kMaxNesting) return false;
    --values_left_;
    return true;
  }

  template <typename T, typename Convert = std::identity>
  static Result<Value> value_of(const Result<T>& taken, Convert convert = {}) {
    if (!taken) return fail(taken.error());
    if constexpr (!kValidates) return Json(convert(*taken));
    return Value();
  }

  static Json bytes_json(Bytes bytes) { return text_of_bytes(as_text(bytes)); }

  Result<bool> take_boolean() {
    DOHLE_ASSIGN(const Bytes byte, reader_.take_bytes(1));
    if (kValidates && byte[0] > 1) return fail(Errc::kMalformed, "a boolean is neither 0 nor 1");
    return byte[0] != 0;
  }

  Result<std::int64_t> take_int() {
    DOHLE_ASSIGN(const std::int64_t value, reader_.take_long());
    if (kValidates && !std::in_range<std::int32_t>(value)) return fail(Errc::kMalformed, "an int is out of range");
    return value;
  }

  Result<std::string_view> take_string() {
    DOHLE_ASSIGN(const Bytes text, reader_.take_counted());
    if (!kValidates || valid_utf8_size(as_text(text)) == text.size()) return as_text(text);
    return fail(Errc::kMalformed, "a string is not valid UTF-8");
  }

  Result<Value> take_items(const Schema& schema, const auto& take_item) {
    const bool is_map = schema.type == Type::kMap;
    Value out = is_map ? Value::object() : Value::array();
    for (std::size_t index = 0;;) {
      DOHLE_ASSIGN(std::int64_t count, reader_.take_block());
      if (count == 0) return out;
      for (; count > 0; --count, ++index) {
        const Result<std::string_view> key = is_map ? take_string() : std::string_view();
        Result<Value> item = key ? take_item() : fail(key.error());
        if (!item) return fail_at(fmt::format("[{}]", index), item.error());
        if constexpr (!kValidates) is_map ? out.add(std::string(*key), std::move(*item)) : out.add(std::move(*item));
      }
    }
  }

  Result<Value> take_branch(const Schema& schema, std::size_t depth) {
    DOHLE_ASSIGN(const std::size_t at, reader_.take_index(schema.branches.size()));
    return in_union(*schema.branches[at], take(*schema.branches[at], depth + 1));
  }

  Result<Value> in_union(const Schema& branch, Result<Value> value) const {
    if (!value || branch.type == Type::kNull || form_ != JsonForm::kEncoding) return value;
    Value out = Value::object();
    if constexpr (!kValidates) out.add(union_tag(branch), std::move(*value));
    return out;
  }

  Result<Value> take_record(const Schema& schema, std::size_t depth) {
    Value out = Value::object();
    for (const Field& field : schema.fields) {
      Result<Value> value = take(*field.type, depth + 1);
      if (!value) return fail_at(field.name, value.error());
      if constexpr (!kValidates) out.add(field.name, std::move(*value));
    }
    return out;
  }

  Result<Json> take_scalar_as(const Schema& writer, const Schema& reader, std::size_t depth) {
    if (logical_type(writer) == "decimal" && changes_scale(reader, writer.integer_property("scale", 0)))
      return fail(Errc::kMalformed, "a decimal cannot be read with another scale");
    // The shortest text of a float is another number when it is read as a double.
    if (writer.type == Type::kFloat && reader.type == Type::kDouble)
      return value_of(reader_.take_float(), [](float value) { return fraction_json(static_cast<double>(value)); });
    // Strings and bytes have the same encoding.
    const bool is_text = reader.type == Type::kString || reader.type == Type::kBytes;
    DOHLE_ASSIGN(Json value, take(is_text ? reader : writer, depth));
    const std::string& text = value.as_string();
    if (writer.type == Type::kBytes && valid_utf8_size(text) != text.size())
      return fail(Errc::kMalformed, "the string is not valid UTF-8");
    return reader.type == Type::kEnum ? symbol_of(reader, text) : std::move(value);
  }

  static Result<Json> symbol_of(const Schema& reader, std::string_view symbol) {
    if (const std::size_t at = reader_symbol(reader, symbol); at != kNoMatch) return Json(reader.symbols[at]);
    return fail(Errc::kMalformed, fmt::format("{} has no symbol {}", reader.described(), symbol));
  }

  // The result has the reader's order of fields. With aliases, several of them can read one field of the writer.
  Result<Json> take_record_as(const Schema& writer, const Schema& reader, std::size_t depth) {
    const auto sources = to_vector(reader.fields, [&](const Field& one) { return writer_field(one, writer.fields); });
    std::vector<Json> values(sources.size());
    for (std::size_t from = 0; from < writer.fields.size(); ++from) {
      const Schema& written = *writer.fields[from].type;
      const BinaryReader start = reader_;
      if (std::ranges::count(sources, from) == 0) DOHLE_TRY(take(written, depth));
      for (std::size_t to = 0; to < sources.size(); ++to) {
        if (sources[to] != from) continue;
        reader_ = start;
        DOHLE_ASSIGN(values[to], in_field(reader.fields[to], take_as(written, *reader.fields[to].type, depth)));
      }
    }
    Json out = Json::object();
    for (std::size_t to = 0; to < sources.size(); ++to) {
      const Field& field = reader.fields[to];
      if (sources[to] == kNoMatch && !field.default_value) continue;
      DOHLE_ASSIGN(Json value, sources[to] == kNoMatch ? in_field(field, default_of(field)) : std::move(values[to]));
      out.add(field.name, std::move(value));
    }
    return out;
  }

  // Older registries stored defaults that name the type of a union, or that do not fit their type at all.
  Result<Json> default_of(const Field& field) {
    const Schema& type = *field.type;
    std::string bytes;
    bool fits = append_default(bytes, field).has_value();
    if (!fits) bytes.clear();
    fits = fits || append_encoded(bytes, type, *field.default_value, {.uses_defaults = true});
    const bool is_checked = !fits && form_ == JsonForm::kUnwrapped;
    if (is_checked && type.type == Type::kUnion) return fail(Errc::kMalformed, "the default fits no type of the union");
    if (is_checked && type.type == Type::kEnum) return symbol_of(type, field.default_value->as_string());
    DOHLE_ASSIGN(Json value, fits ? decode_as(type, type, as_bytes(bytes), form_) : *field.default_value);
    default_bytes_ += field.name.size() + bytes_in_memory(value);
    if (default_bytes_ > kMaxDefaultBytes) return too_large();
    return value;
  }

  static Result<Json> in_field(const Field& field, Result<Json> value) {
    if (value) return value;
    return fail(Errc::kMalformed, fmt::format("field {}: {}", field.name, value.error().message));
  }

  std::unexpected<Error> fail_at(std::string_view step, const Error& error) {
    error_path_.prepend(step);
    return fail(error);
  }

  BinaryReader reader_;
  std::size_t& values_left_;
  JsonForm form_;
  std::size_t default_bytes_ = 0;
  FieldPath error_path_;
};

}  // namespace

Result<std::vector<std::uint8_t>> encode(const Schema& schema, const Json& value, EncodeOptions options) {
  std::string bytes;
  DOHLE_TRY(append_encoded(bytes, schema, value, options));
  return std::vector<std::uint8_t>(bytes.begin(), bytes.end());
}

Result<Json> decode(const Schema& schema, Bytes bytes) { return decode_as(schema, schema, bytes, JsonForm::kEncoding); }

Result<Json> decode_as(const Schema& writer, const Schema& reader, Bytes bytes, JsonForm form) {
  std::size_t values_left = 1000 + 16 * bytes.size();
  return Decoder<Json>(bytes, values_left, form).take_as(writer, reader, 0);
}

Result<> validate(const Schema& schema, Bytes bytes, std::size_t& steps_left) {
  Decoder<Discarded> decoder(bytes, steps_left);
  if (const auto value = decoder.take(schema, 0); !value) return decoder.error_path().annotate(fail(value.error()));
  if (decoder.left().empty()) return {};
  return fail(Errc::kMalformed, fmt::format("{} bytes follow the value", decoder.left().size()));
}

}  // namespace dohle::registry::avro
