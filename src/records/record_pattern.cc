#include <records/record_pattern.h>

#include <cstdint>
#include <cstring>

#include "record_walker.h"

namespace dohle::records {
namespace {

// Skips a key or value. Prefixes have a few bytes, for which a call of memcmp() would cost more than all the rest.
[[gnu::always_inline]] inline bool skip_matching_field(const std::uint8_t*& at, const std::uint8_t* end, Bytes prefix) {
  std::int32_t size = 0;
  if (end - at < kShortVarintBytes || !read_short_varint(at, size)) return false;
  if (size < 0) return true;
  if (size > end - at || size < std::ssize(prefix)) return false;
  constexpr std::size_t kWordBytes = 4;
  std::size_t index = prefix.size() < kWordBytes ? 0 : kWordBytes;
  if (index > 0 && std::memcmp(at, prefix.data(), kWordBytes) != 0) return false;
  for (; index < prefix.size(); ++index) {
    if (at[index] != prefix[index]) return false;
  }
  at += size;
  return true;
}

}  // namespace

bool all_records_match(const BatchView& batch, const RecordPattern& pattern) {
  constexpr std::size_t kMaxHeadersWithShortCount = 63;
  // A record's length, attributes and two deltas.
  constexpr std::ptrdiff_t kHeadBytes = 3 * kShortVarintBytes + 1;
  if (!batch.is_v2() || batch.is_compressed() || pattern.headers.size() > kMaxHeadersWithShortCount) return false;
  const Bytes headers = pattern.headers.encoded();
  const std::size_t header_count = 2 * pattern.headers.size();  // in zig-zag encoding
  const std::uint8_t* at = batch.records_section().data();
  const std::uint8_t* const end = at + batch.records_section().size();
  while (at != end) {
    std::int32_t length = 0;
    if (end - at < kHeadBytes || !read_short_varint(at, length) || length < 1 || length > end - at) return false;
    const std::uint8_t* const record_end = at + length;
    ++at;
    std::int32_t timestamp_delta = 0;
    std::int32_t offset_delta = 0;
    if (!read_short_varint(at, timestamp_delta) || !read_short_varint(at, offset_delta)) return false;
    if (!skip_matching_field(at, end, pattern.key_prefix)) return false;
    if (!skip_matching_field(at, end, pattern.value_prefix)) return false;
    if (record_end - at != 1 + std::ssize(headers) || *at != header_count) return false;
    if (!headers.empty() && std::memcmp(at + 1, headers.data(), headers.size()) != 0) return false;
    at = record_end;
  }
  return true;
}

}  // namespace dohle::records
