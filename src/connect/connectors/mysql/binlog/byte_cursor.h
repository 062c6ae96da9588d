// ByteCursor: bounded reads of MySQL's little-endian formats. The first failure sticks, and later reads return zero.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace dohle::connect::debezium::mysql {

// Of at most 8 bytes.
[[nodiscard]] inline std::uint64_t little_endian(std::string_view bytes) {
  std::uint64_t out = 0;
  for (std::size_t i = bytes.size(); i > 0; --i) out = (out << 8U) | static_cast<std::uint8_t>(bytes[i - 1]);
  return out;
}

[[nodiscard]] inline std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t out = 0;
  for (const char byte : bytes) out = (out << 8U) | static_cast<std::uint8_t>(byte);
  return out;
}

// Of 1 to 8 bytes in two's complement.
[[nodiscard]] inline std::int64_t signed_little_endian(std::string_view bytes) {
  if (bytes.empty()) return 0;
  const std::size_t unused_bits = 64 - 8 * bytes.size();
  return static_cast<std::int64_t>(little_endian(bytes) << unused_bits) >> unused_bits;
}

inline void append_little_endian(std::string& out, std::uint64_t number, std::size_t size) {
  for (std::size_t i = 0; i < size; ++i) out += static_cast<char>(number >> (8 * i));
}

class ByteCursor {
 public:
  explicit ByteCursor(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  void set_failed() {
    ok_ = false;
    rest_ = {};
  }

  std::string_view bytes(std::uint64_t size) {
    if (size > rest_.size()) {
      set_failed();
      return {};
    }
    const std::string_view out = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return out;
  }
  std::uint64_t number(std::size_t size) { return little_endian(bytes(size)); }
  std::uint8_t byte() { return static_cast<std::uint8_t>(number(1)); }
  // A length-encoded integer.
  std::uint64_t packed() {
    const std::uint8_t first = byte();
    if (first < 252) return first;
    return number(first == 252 ? 2 : (first == 253 ? 3 : 8));
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace dohle::connect::debezium::mysql
