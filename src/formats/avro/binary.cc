#include <formats/avro/binary.h>

#include <limits>

#include <base/text_encoding.h>

namespace dohle::registry::avro {
namespace {

template <typename Float, typename Bits>
Result<Float> take_little(BinaryReader& reader) {
  DOHLE_ASSIGN(const Bytes bytes, reader.take_bytes(sizeof(Bits)));
  Bits out = 0;
  for (std::size_t at = 0; at < sizeof(Bits); ++at) out |= static_cast<Bits>(bytes[at]) << (8 * at);
  return std::bit_cast<Float>(out);
}

}  // namespace

Result<Bytes> BinaryReader::take_bytes(std::int64_t count) {
  if (count < 0 || count > std::ssize(left_)) return fail(Errc::kMalformed, "the value ends too early");
  const Bytes out = left_.first(static_cast<std::size_t>(count));
  left_ = left_.subspan(out.size());
  return out;
}

Result<Bytes> BinaryReader::take_counted() {
  DOHLE_ASSIGN(const std::int64_t size, take_long());
  return take_bytes(size);
}

Result<std::int64_t> BinaryReader::take_long() {
  std::uint64_t out = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    if (left_.empty()) return fail(Errc::kMalformed, "the value ends too early");
    const std::uint8_t byte = left_.front();
    left_ = left_.subspan(1);
    out |= static_cast<std::uint64_t>(byte & 0x7FU) << shift;
    if (byte < 0x80) return static_cast<std::int64_t>((out >> 1U) ^ (0 - (out & 1U)));
  }
  return fail(Errc::kMalformed, "a number is too long");
}

Result<bool> BinaryReader::take_bool() {
  DOHLE_ASSIGN(const Bytes byte, take_bytes(1));
  return byte[0] != 0;
}

Result<float> BinaryReader::take_float() { return take_little<float, std::uint32_t>(*this); }

Result<double> BinaryReader::take_double() { return take_little<double, std::uint64_t>(*this); }

Result<std::size_t> BinaryReader::take_index(std::size_t count) {
  DOHLE_ASSIGN(const std::int64_t at, take_long());
  if (at < 0 || static_cast<std::size_t>(at) >= count) return fail(Errc::kMalformed, "an index is out of range");
  return static_cast<std::size_t>(at);
}

Result<std::int64_t> BinaryReader::take_block() {
  DOHLE_ASSIGN(const std::int64_t count, take_long());
  if (count >= 0) return count;
  DOHLE_TRY(take_long());  // its size in bytes, for who wants to skip it
  if (count == std::numeric_limits<std::int64_t>::min()) return fail(Errc::kMalformed, "the value is too large");
  return -count;
}

std::string text_of_bytes(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x80) {
      out += c;
    } else {
      append_utf8(out, byte);
    }
  }
  return out;
}

std::optional<std::string> bytes_of_text(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text[at]);
    if (byte < 0x80) {
      out += text[at];
    } else if ((byte == 0xC2 || byte == 0xC3) && at + 1 < text.size()) {
      out += static_cast<char>(decode_utf8_unchecked(text.substr(at++)).code);
    } else {
      return std::nullopt;
    }
  }
  return out;
}

}  // namespace dohle::registry::avro
