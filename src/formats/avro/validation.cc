#include "avro/validation.h"

#include <cstdint>
#include <utility>

#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>

#include "field_path.h"

namespace dohle::registry::avro {
namespace {

class BinaryValidator {
 public:
  BinaryValidator(Bytes bytes, std::size_t& steps_left) : reader_(bytes), steps_left_(steps_left) {}

  Result<> run(const Schema& schema) {
    DOHLE_TRY(path_.annotate(check(schema, 0)));
    if (reader_.left().empty()) return {};
    return fail(Errc::kMalformed, fmt::format("{} bytes follow the value", reader_.left().size()));
  }

 private:
  static constexpr int kMaxNesting = 1000;

  Result<> check(const Schema& schema, int depth) {
    // An array of nulls takes no bytes, and a record may contain itself.
    if (steps_left_ == 0 || depth > kMaxNesting) return fail(Errc::kMalformed, "the value is too complex to validate");
    --steps_left_;
    switch (schema.type) {
      case Type::kNull:
        return {};
      case Type::kBoolean: {
        DOHLE_ASSIGN(const Bytes byte, reader_.take_bytes(1));
        return byte[0] <= 1 ? Result<>() : fail(Errc::kMalformed, "a boolean is neither 0 nor 1");
      }
      case Type::kInt: {
        DOHLE_ASSIGN(const std::int64_t value, reader_.take_long());
        return std::in_range<std::int32_t>(value) ? Result<>() : fail(Errc::kMalformed, "an int is out of range");
      }
      case Type::kLong:
        return without_value(reader_.take_long());
      case Type::kFloat:
        return without_value(reader_.take_bytes(sizeof(float)));
      case Type::kDouble:
        return without_value(reader_.take_bytes(sizeof(double)));
      case Type::kFixed:
        return without_value(reader_.take_bytes(schema.size));
      case Type::kBytes:
        return without_value(reader_.take_counted());
      case Type::kString:
        return check_string();
      case Type::kEnum:
        return without_value(reader_.take_index(schema.symbols.size()));
      case Type::kUnion: {
        DOHLE_ASSIGN(const std::size_t branch, reader_.take_index(schema.branches.size()));
        return check(*schema.branches[branch], depth + 1);
      }
      case Type::kArray:
      case Type::kMap:
        return check_items(schema, depth);
      case Type::kRecord:
        return check_fields(schema, depth);
    }
    return {};
  }

  template <typename T>
  static Result<> without_value(const Result<T>& result) {
    return result ? Result<>() : fail(result.error());
  }

  Result<> check_string() {
    DOHLE_ASSIGN(const Bytes text, reader_.take_counted());
    if (valid_utf8_size(as_text(text)) == text.size()) return {};
    return fail(Errc::kMalformed, "a string is not valid UTF-8");
  }

  Result<> check_items(const Schema& schema, int depth) {
    for (std::size_t index = 0;;) {
      DOHLE_ASSIGN(std::int64_t count, reader_.take_block());
      if (count == 0) return {};
      for (; count > 0; --count, ++index) {
        Result<> item = schema.type == Type::kMap ? check_string() : Result<>();
        if (item) item = check(*schema.items, depth + 1);
        if (item) continue;
        path_.prepend(fmt::format("[{}]", index));
        return item;
      }
    }
  }

  Result<> check_fields(const Schema& schema, int depth) {
    for (const Field& field : schema.fields) {
      Result<> value = check(*field.type, depth + 1);
      if (value) continue;
      path_.prepend(field.name);
      return value;
    }
    return {};
  }

  BinaryReader reader_;
  std::size_t& steps_left_;
  FieldPath path_;
};

}  // namespace

Result<> validate(const Schema& schema, Bytes bytes, std::size_t& steps_left) {
  return BinaryValidator(bytes, steps_left).run(schema);
}

}  // namespace dohle::registry::avro
