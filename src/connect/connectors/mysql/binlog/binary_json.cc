#include "connectors/mysql/binlog/binary_json.h"

#include <bit>
#include <cmath>

#include <fmt/format.h>

#include <base/base64.h>
#include <base/text_encoding.h>
#include <connect/json_text.h>

#include "connectors/debezium/times.h"
#include "connectors/mysql/binlog/binary_values.h"
#include "data/java_text.h"

namespace dohle::connect::debezium::mysql {
namespace {

enum JsonTag : std::uint8_t {
  kSmallObjectTag = 0,
  kLargeObjectTag = 1,
  kSmallArrayTag = 2,
  kLargeArrayTag = 3,
  kLiteralTag = 4,
  kInt16Tag = 5,
  kUint16Tag = 6,
  kInt32Tag = 7,
  kUint32Tag = 8,
  kInt64Tag = 9,
  kUint64Tag = 10,
  kDoubleTag = 11,
  kStringTag = 12,
  kOpaqueTag = 15,
};

std::string_view read_counted(ByteCursor& in) {
  std::uint64_t size = 0;
  for (unsigned shift = 0; shift < 35; shift += 7) {
    const std::uint8_t byte = in.byte();
    size |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) break;
  }
  return in.bytes(size);
}

// Each method returns whether the bytes were valid.
class BinaryJsonWriter {
 public:
  // Offsets may point to the same bytes many times, so the output is limited.
  explicit BinaryJsonWriter(std::size_t input_size) : max_size_(input_size * 8 + 256) {}

  bool value(std::uint8_t tag, std::string_view bytes, int depth) {
    constexpr int kMaxDepth = 200;  // the server allows 100
    if (depth > kMaxDepth || out.size() > max_size_) return false;
    if (tag <= kLargeArrayTag) return container(tag, bytes, depth);
    ByteCursor in(bytes);
    if (tag == kLiteralTag) {
      const std::uint8_t literal = in.byte();
      out += literal == 0 ? "null" : (literal == 1 ? "true" : "false");
    } else if (tag <= kUint64Tag) {
      const std::string_view number = in.bytes(std::size_t{2} << ((tag - kInt16Tag) / 2U));
      out += tag % 2 == 1 ? std::to_string(signed_little_endian(number)) : std::to_string(little_endian(number));
    } else if (tag == kDoubleTag) {
      const auto number = std::bit_cast<double>(in.number(8));
      if (!std::isfinite(number)) return false;
      out += java_double(number);
    } else if (tag == kStringTag) {
      return text(read_counted(in)) && in.ok();
    } else {
      const auto type = static_cast<FieldType>(in.byte());
      return tag == kOpaqueTag && opaque(type, read_counted(in)) && in.ok();
    }
    return in.ok();
  }

  std::string out;

 private:
  bool text(std::string_view bytes) {
    if (!looks_like_utf8(bytes)) return false;
    append_json_string(out, bytes);
    return true;
  }

  bool container(std::uint8_t tag, std::string_view bytes, int depth) {
    const bool is_object = tag <= kLargeObjectTag;
    const std::size_t width = tag == kLargeObjectTag || tag == kLargeArrayTag ? 4 : 2;
    ByteCursor values(bytes);
    const std::uint64_t count = values.number(width);
    bytes = bytes.substr(0, values.number(width));
    ByteCursor keys(values.bytes(is_object ? count * (width + 2) : 0));
    out += is_object ? '{' : '[';
    for (std::uint64_t i = 0; i < count && values.ok(); ++i) {
      if (i > 0) out += ',';
      if (is_object) {
        ByteCursor key(bytes);
        key.bytes(keys.number(width));
        if (!text(key.bytes(keys.number(2))) || !key.ok()) return false;
        out += ':';
      }
      const std::uint8_t element = values.byte();
      ByteCursor data(values.bytes(width));
      const bool is_inline = element >= kLiteralTag && element <= (width == 4 ? kUint32Tag : kUint16Tag);
      if (!is_inline) {
        const std::uint64_t offset = data.number(width);
        data = ByteCursor(bytes);
        data.bytes(offset);
      }
      if (!value(element, data.rest(), depth + 1)) return false;
    }
    out += is_object ? '}' : ']';
    return values.ok();
  }

  // A value of an SQL type, written as the server writes it.
  bool opaque(FieldType type, std::string_view bytes) {
    using enum FieldType;
    if (type == kDecimal) {
      ByteCursor in(bytes);
      const std::uint8_t precision = in.byte();
      const std::uint8_t scale = in.byte();
      const auto number = decimal_text(in.rest(), precision, scale);
      out += number.value_or("");
      return number.has_value();
    }
    if (type != kDate && type != kOldTime && type != kOldDateTime && type != kOldTimestamp) {
      return text(fmt::format("base64:type{}:{}", static_cast<int>(type), base64_encode(as_bytes(bytes))));
    }
    if (bytes.size() != 8) return false;
    const bool is_negative = signed_little_endian(bytes) < 0;
    const std::uint64_t packed = is_negative ? 0 - little_endian(bytes) : little_endian(bytes);
    const auto fraction = static_cast<std::int64_t>(packed & 0xFFFFFFU);
    const DateTime date = unpack_date_time(packed >> 24U, fraction);
    if (type == kDate) return text(date.date_text());
    const std::int64_t micros = type == kOldTime ? unpack_duration(packed >> 24U, fraction) : date.micros;
    const std::string prefix = type == kOldTime ? (is_negative ? "-" : "") : date.date_text() + " ";
    return text(prefix + time_text(micros, 6));
  }

  std::size_t max_size_;
};

}  // namespace

Result<std::string> binary_json_text(std::string_view bytes) {
  if (bytes.empty()) return "null";  // as the server reads it
  BinaryJsonWriter writer(bytes.size());
  if (!writer.value(static_cast<std::uint8_t>(bytes.front()), bytes.substr(1), 0)) {
    return fail(Errc::kMalformed, "the value is not valid binary JSON");
  }
  return std::move(writer.out);
}

}  // namespace dohle::connect::debezium::mysql
