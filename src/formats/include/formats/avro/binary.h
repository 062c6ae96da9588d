// Avro's binary encoding of single numbers and texts, of which codec.h and Connect's converter put values together.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/result.h>

namespace dohle::registry::avro {

// `Out` is a text or a vector of bytes.
template <typename Out>
void append_byte(Out& out, std::uint64_t byte) {
  out.push_back(static_cast<typename Out::value_type>(byte));
}

template <typename Out>
void append_long(Out& out, std::int64_t value) {
  auto left = (static_cast<std::uint64_t>(value) << 1U) ^ static_cast<std::uint64_t>(value >> 63);
  for (; left >= 0x80; left >>= 7U) append_byte(out, left | 0x80U);
  append_byte(out, left);
}

template <typename Out, typename Bits>
void append_little(Out& out, Bits bits) {
  for (std::size_t at = 0; at < sizeof(Bits); ++at) append_byte(out, bits >> (8 * at));
}

template <typename Out>
void append_float(Out& out, float value) {
  append_little(out, std::bit_cast<std::uint32_t>(value));
}

template <typename Out>
void append_double(Out& out, double value) {
  append_little(out, std::bit_cast<std::uint64_t>(value));
}

// With their count in front, as texts and bytes have it.
template <typename Out>
void append_counted(Out& out, std::string_view bytes) {
  append_long(out, static_cast<std::int64_t>(bytes.size()));
  if constexpr (requires { out.append(bytes); }) {
    out.append(bytes);
  } else {
    out.insert(out.end(), bytes.begin(), bytes.end());
  }
}

// Takes what the functions above append. Every error is kMalformed.
class BinaryReader {
 public:
  explicit BinaryReader(Bytes bytes) : left_(bytes) {}

  [[nodiscard]] Result<Bytes> take_bytes(std::int64_t count);
  [[nodiscard]] Result<Bytes> take_counted();
  [[nodiscard]] Result<std::int64_t> take_long();
  [[nodiscard]] Result<bool> take_bool();
  [[nodiscard]] Result<float> take_float();
  [[nodiscard]] Result<double> take_double();
  // Of a symbol or a branch, less than `count`.
  [[nodiscard]] Result<std::size_t> take_index(std::size_t count);
  // How many items of an array or a map come next; none: that was the last of them.
  [[nodiscard]] Result<std::int64_t> take_block();
  [[nodiscard]] Bytes left() const { return left_; }

 private:
  Bytes left_;
};

// Bytes as Avro's JSON has them: a text whose characters are the bytes. Nothing where a character is none.
[[nodiscard]] std::string text_of_bytes(std::string_view bytes);
[[nodiscard]] std::optional<std::string> bytes_of_text(std::string_view text);

}  // namespace dohle::registry::avro
