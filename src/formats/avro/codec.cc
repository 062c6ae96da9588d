#include <formats/avro/codec.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/plain_json.h>

#include "field_path.h"

namespace dohle::registry::avro {
namespace {

// Takes the place of Json where a value is only validated.
struct Discarded {
  static Discarded array() { return {}; }
  static Discarded object() { return {}; }
};

// `Value` is Json, or Discarded for validation, which allocates nothing and also rejects what readers tolerate.
template <typename Value>
class Decoder {
 public:
  Decoder(Bytes bytes, std::size_t& values_left) : reader_(bytes), values_left_(values_left) {}

  Result<Value> take(const Schema& schema, std::size_t depth) {
    // An array of nulls takes no bytes, and a record may contain itself.
    if (values_left_ == 0 || depth > kMaxNesting) {
      return fail(Errc::kMalformed, kValidates ? "the value is too complex to validate" : "the value is too large");
    }
    --values_left_;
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
        return take_items(schema, depth);
      case Type::kUnion:
        return take_branch(schema, depth);
      case Type::kRecord:
        return take_record(schema, depth);
    }
    return fail(Errc::kMalformed, "an invalid type");
  }

  [[nodiscard]] Bytes left() const { return reader_.left(); }
  [[nodiscard]] const FieldPath& error_path() const { return error_path_; }

 private:
  static constexpr bool kValidates = std::is_same_v<Value, Discarded>;
  static constexpr std::size_t kMaxNesting = kValidates ? 1000 : kMaxJsonDepth;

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

  Result<Value> take_items(const Schema& schema, std::size_t depth) {
    const bool is_map = schema.type == Type::kMap;
    Value out = is_map ? Value::object() : Value::array();
    for (std::size_t index = 0;;) {
      DOHLE_ASSIGN(std::int64_t count, reader_.take_block());
      if (count == 0) return out;
      for (; count > 0; --count, ++index) {
        const Result<std::string_view> key = is_map ? take_string() : std::string_view();
        Result<Value> item = key ? take(*schema.items, depth + 1) : fail(key.error());
        if (!item) return fail_at(fmt::format("[{}]", index), item.error());
        if constexpr (!kValidates) is_map ? out.add(std::string(*key), std::move(*item)) : out.add(std::move(*item));
      }
    }
  }

  Result<Value> take_branch(const Schema& schema, std::size_t depth) {
    DOHLE_ASSIGN(const std::size_t at, reader_.take_index(schema.branches.size()));
    const Schema& branch = *schema.branches[at];
    DOHLE_ASSIGN(Value value, take(branch, depth + 1));
    if (branch.type == Type::kNull) return value;
    Value out = Value::object();
    if constexpr (!kValidates) out.add(union_tag(branch), std::move(value));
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

  std::unexpected<Error> fail_at(std::string_view step, const Error& error) {
    error_path_.prepend(step);
    return fail(error);
  }

  BinaryReader reader_;
  std::size_t& values_left_;
  FieldPath error_path_;
};

}  // namespace

Result<std::vector<std::uint8_t>> encode(const Schema& schema, const Json& value, EncodeOptions options) {
  std::string bytes;
  DOHLE_TRY(append_encoded(bytes, schema, value, options));
  return std::vector<std::uint8_t>(bytes.begin(), bytes.end());
}

Result<Json> decode(const Schema& schema, Bytes bytes) {
  std::size_t values_left = 1000 + 16 * bytes.size();
  return Decoder<Json>(bytes, values_left).take(schema, 0);
}

Result<> validate(const Schema& schema, Bytes bytes, std::size_t& steps_left) {
  Decoder<Discarded> decoder(bytes, steps_left);
  if (const auto value = decoder.take(schema, 0); !value) return decoder.error_path().annotate(fail(value.error()));
  if (decoder.left().empty()) return {};
  return fail(Errc::kMalformed, fmt::format("{} bytes follow the value", decoder.left().size()));
}

}  // namespace dohle::registry::avro
