#include "data/json_payload.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <connect/json_text.h>

#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

// Values follow each other without spaces, and fields in the order of their schema.
class PayloadReader {
 public:
  PayloadReader(std::string_view text, const JsonDataOptions& options) : left_(text), options_(options) {}

  std::optional<Value> read(const Schema& schema) {
    if (takes("null")) return checked(schema, {});
    switch (schema.type) {
      case Type::kStruct:
        return read_struct(schema);
      case Type::kString:
      case Type::kBytes:
        return read_text(schema);
      case Type::kBoolean:
        if (takes("true")) return true;
        if (takes("false")) return false;
        return std::nullopt;
      case Type::kArray:
      case Type::kMap:
        return std::nullopt;
      default:
        return read_number(schema);
    }
  }
  [[nodiscard]] bool is_at_end() const { return left_.empty(); }

 private:
  bool takes(std::string_view word) { return take_prefix(left_, word); }

  [[nodiscard]] std::optional<Value> checked(const Schema& schema, Value json) const {
    auto out = read_data(&schema, std::move(json), options_);
    if (!out) return std::nullopt;
    return std::move(*out);
  }

  // The rare ones: fractions, and texts with signs that are written in another way.
  std::optional<Value> read_any(const Schema& schema, std::size_t size) {
    auto json = parse_json(left_.substr(0, size), Fractions::kExact);
    left_.remove_prefix(size);
    if (!json) return std::nullopt;
    return checked(schema, std::move(*json));
  }

  std::optional<Value> read_struct(const Schema& schema) {
    if (!takes("{")) return std::nullopt;
    Value::Struct out;
    out.fields.reserve(schema.fields.size());
    for (const Field& field : schema.fields) {
      if (!out.fields.empty() && !takes(",")) return std::nullopt;
      if (!takes("\"") || !takes(field.name) || !takes("\":")) return std::nullopt;
      auto value = read(*field.schema);
      if (!value) return std::nullopt;
      out.fields.push_back(std::move(*value));
    }
    if (!takes("}")) return std::nullopt;
    return Value(std::move(out));
  }

  std::optional<Value> read_text(const Schema& schema) {
    if (!left_.starts_with('"')) return std::nullopt;
    bool is_plain = true;
    std::size_t end = 1;
    for (; end < left_.size() && left_[end] != '"'; ++end) {
      const auto byte = static_cast<std::uint8_t>(left_[end]);
      if (byte >= 0x20 && byte < 0x80 && byte != '\\') continue;
      is_plain = false;
      if (byte == '\\') ++end;
    }
    if (end >= left_.size()) return std::nullopt;
    if (!is_plain) return read_any(schema, end + 1);
    Value text(left_.substr(1, end - 1));
    left_.remove_prefix(end + 1);
    if (schema.type == Type::kString) return text;
    return checked(schema, std::move(text));
  }

  std::optional<Value> read_number(const Schema& schema) {
    if (left_.starts_with('"')) return read_text(schema);  // NaN and its kin
    const std::size_t size = std::min(left_.find_first_not_of("0123456789+-.eE"), left_.size());
    if (size == 0) return std::nullopt;
    const std::string_view digits = left_.substr(0, size);
    const auto number = parse_number<std::int64_t>(digits);
    if (!number || digits.front() == '0' || digits.front() == '-') return read_any(schema, size);
    left_.remove_prefix(size);
    return checked(schema, *number);
  }

  std::string_view left_;
  const JsonDataOptions& options_;
};

}  // namespace

std::optional<Value> read_payload(const Schema& schema, std::string_view text, const JsonDataOptions& options) {
  PayloadReader reader(text, options);
  auto out = reader.read(schema);
  if (!out || !reader.is_at_end()) return std::nullopt;
  return out;
}

}  // namespace dohle::connect
