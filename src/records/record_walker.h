// RecordWalker: checks the records of a batch as they come out of a decompressor, chunk by chunk, and keeps none of
// them: a record of a gigabyte costs no memory. Held against Kafka's rules for DefaultRecord: where a batch is
// compressed, a record's fields count and its length need not be that of its fields.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

#include <base/bytes.h>
#include <base/result.h>
#include <base/varint.h>

namespace dohle::records {

inline constexpr std::ptrdiff_t kShortVarintBytes = 3;
// A zig-zag varint; false when it is longer than kShortVarintBytes, which can all be read.
[[nodiscard]] inline bool read_short_varint(const std::uint8_t*& at, std::int32_t& value) {
  std::uint32_t raw = at[0];
  if (raw < 0x80) [[likely]] {
    at += 1;
  } else {
    raw = (raw & 0x7fU) | std::uint32_t{at[1]} << 7U;
    if (at[1] < 0x80) {
      at += 2;
    } else {
      raw = (raw & 0x3fffU) | std::uint32_t{at[2]} << 14U;
      if (at[2] >= 0x80) return false;
      at += 3;
    }
  }
  value = static_cast<std::int32_t>(unzigzag(raw));
  return true;
}

inline constexpr const char* kRecordAboveLimit =
    "a decompressed record exceeds the configured maximum record size, max.decompressed.message.bytes";

class RecordWalker {
 public:
  struct Seen {
    std::int32_t index = 0;
    std::int64_t timestamp_delta = 0;
    std::int32_t offset_delta = 0;
    bool has_key = false;
  };

  enum class Lengths : std::uint8_t { kExact, kIgnored };
  // `expected` records must come, no more and no fewer.
  RecordWalker(std::int32_t expected, Lengths lengths,
               std::int32_t max_record_bytes = std::numeric_limits<std::int32_t>::max())
      : expected_(expected), lengths_(lengths), max_record_bytes_(max_record_bytes) {}

  // Walks all of `chunk`, calling `on_record(const Seen&)` at the end of each record. False when it is malformed.
  template <typename OnRecord>
  [[nodiscard]] bool feed(Bytes chunk, OnRecord&& on_record) {
    const std::uint8_t* at = chunk.data();
    const std::uint8_t* const end = at + chunk.size();
    while (at != end) {
      // Only step() compares a record's length with the limit.
      if (field_ == Field::kLength && shift_ == 0 && end - at <= max_record_bytes_) {
        at = plain_records(at, end, on_record);
        if (at == end) break;
        if (whole_record(at, end)) {
          on_record(seen_);
          finish_record();
          continue;
        }
      }
      if (wrong_ != nullptr || !step(at, end)) return false;
      if (field_ == Field::kEnd) {
        on_record(seen_);
        finish_record();
      }
    }
    return true;
  }
  // At the end of the stream. False when records are missing.
  [[nodiscard]] bool finish();
  // After feed() or finish() said false.
  [[nodiscard]] Error error() const { return {code_, wrong_}; }
  [[nodiscard]] std::int32_t records() const { return seen_.index; }

 private:
  enum class Field : std::uint8_t {
    kLength,
    kAttributes,
    kTimestamp,
    kOffset,
    kKeyLength,
    kKey,
    kValueLength,
    kValue,
    kHeaderCount,
    kHeaderKeyLength,
    kHeaderKey,
    kHeaderValueLength,
    kHeaderValue,
    kEnd,
  };

  bool refuse(const char* why, Errc code = Errc::kInvalidRecord) {
    wrong_ = why;
    code_ = code;
    return false;
  }
  [[nodiscard]] bool is_exact() const { return lengths_ == Lengths::kExact; }
  void finish_record() {
    ++seen_.index;
    field_ = Field::kLength;
  }
  // A record that lies in the chunk from end to end. Otherwise leaves `at` where it is.
  bool whole_record(const std::uint8_t*& at, const std::uint8_t* end);
  // The usual case, as far as it goes: whole records without headers, and without a number of more than three bytes.
  // Nothing can be wrong with them. Returns where the first lies that is none.
  template <typename OnRecord>
  const std::uint8_t* plain_records(const std::uint8_t* at, const std::uint8_t* end, OnRecord& on_record) {
    Seen seen = seen_;
    while (seen.index < expected_) {
      const std::uint8_t* const behind = read_plain_record(at, end, seen);
      if (behind == nullptr) break;
      at = behind;
      on_record(std::as_const(seen));
      ++seen.index;
    }
    seen_ = seen;
    return at;
  }
  static const std::uint8_t* read_plain_record(const std::uint8_t* at, const std::uint8_t* end, Seen& seen);
  // One byte, or what can be skipped of a field.
  bool step(const std::uint8_t*& at, const std::uint8_t* end);
  bool varint_byte(std::uint8_t byte);
  bool varint_done(std::int64_t value);
  bool skip_field(std::int64_t length, Field skip, Field after);
  void after_headers() { field_ = headers_left_ > 0 ? Field::kHeaderKeyLength : Field::kEnd; }

  std::int32_t expected_;
  Lengths lengths_;
  std::int32_t max_record_bytes_;
  Field field_ = Field::kLength;
  std::uint64_t value_ = 0;
  unsigned shift_ = 0;
  std::int64_t body_left_ = 0;
  std::int64_t skip_left_ = 0;
  std::int32_t headers_left_ = 0;
  Seen seen_;
  const char* wrong_ = nullptr;
  Errc code_ = Errc::kInvalidRecord;
};

// Lengths only ever lead forwards: when the last byte is where the record ends, none of them led out of it.
inline const std::uint8_t* RecordWalker::read_plain_record(const std::uint8_t* at, const std::uint8_t* end,
                                                           Seen& seen) {
  // A record's length, attributes, two deltas and the length of its key.
  constexpr std::ptrdiff_t kHeadBytes = 4 * kShortVarintBytes + 1;
  if (end - at < kHeadBytes) return nullptr;
  std::int32_t length = 0;
  if (!read_short_varint(at, length) || length < 1 || length > end - at) return nullptr;
  const std::uint8_t* const body_end = at + length;
  ++at;  // attributes
  std::int32_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
  std::int32_t key = 0;
  std::int32_t value = 0;
  if (!read_short_varint(at, timestamp_delta) || !read_short_varint(at, offset_delta) || !read_short_varint(at, key)) {
    return nullptr;
  }
  if (key > end - at - kShortVarintBytes) return nullptr;
  at += std::max(key, 0);
  if (!read_short_varint(at, value) || std::max(value, 0) != body_end - at - 1 || body_end[-1] != 0) return nullptr;
  seen.timestamp_delta = timestamp_delta;
  seen.offset_delta = offset_delta;
  seen.has_key = key >= 0;
  return body_end;
}

}  // namespace dohle::records
