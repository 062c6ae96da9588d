// The values of Java's internal topics for regrouped tables, foreign-key joins and outer joins. Decoders return views,
// and fail the record if the bytes are malformed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <dohle/record.h>
#include <dohle/streams/serde.h>

namespace dohle::v1::streams::detail {

// A regrouped row: old value and 0; or new value and 1; or the new value's size as a varint, new, old and 2.
struct ChangeBytes {
  Bytes new_value = {};
  Bytes old_value = {};

  void encode(std::string& out) const;
  [[nodiscard]] static ChangeBytes decode(std::string_view bytes);
};

// What a sink receives for it.
struct Change {
  const void* new_value;
  const void* old_value;
};
[[nodiscard]] DataType change_type(const DataType& value);

// Bytes that an operator has encoded, and the partition that they belong to, or -1.
struct RoutedBytes {
  std::string_view bytes;
  std::int32_t partition = -1;
};
[[nodiscard]] DataType routed_bytes_type();

// MurmurHash3 x64 128 with Java's seed, as two big-endian numbers.
void append_value_hash(std::string& out, std::string_view bytes);

// From the left table of a foreign-key join to the right: version, instruction, hash, primary key, its partition.
struct Subscription {
  enum class Instruction : std::uint8_t { kDelete, kDeleteAndRespond, kRespondAlways, kRespondIfFound };

  Instruction instruction = Instruction::kDelete;
  std::string_view hash = {};  // of the left value; empty if that is null
  std::string_view primary_key = {};
  std::int32_t primary_partition = -1;

  void encode(std::string& out) const;
  [[nodiscard]] static Subscription decode(std::string_view bytes);
};

// And back: version, hash, the right value. An empty value stands for null.
struct SubscriptionResponse {
  std::string_view hash = {};
  Bytes value = {};

  void encode(std::string& out) const;
  [[nodiscard]] static SubscriptionResponse decode(std::string_view bytes);
};

// The unmatched values of one key, side and time: 1, a count, then for each its size, 1 if left, and its bytes.
void append_unmatched(std::string& list, bool is_left, std::string_view value);
[[nodiscard]] std::vector<std::string_view> decode_unmatched(std::string_view list);

}  // namespace dohle::v1::streams::detail
